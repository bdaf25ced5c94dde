# Each rule has a values.yaml, and the path and the description of all its values and groups.

the comment directly above a key is its description:
  file: |
    # About the file.

    # The first
    # in two lines.
    a: 1
    b:
      # Inside.
      c: x

      # Not about d.

      d: y
  values:
    - {path: a, description: The first in two lines.}
    - {path: b, description: ""}
    - {path: b.c, description: Inside.}
    - {path: b.d, description: ""}

examples are not part of descriptions:
  file: |
    config:
      # @schema object
      oned: {}
      #  KEY: 1
      #  OTHER: 2
      # About monitord.
      # @schema object
      monitord: {}
    # @schema object
    route:
      enabled: false
      #  parentRefs: []
    #  more: 1
    last: 1
  values:
    - {path: config, description: ""}
    - {path: config.oned, description: ""}
    - {path: config.monitord, description: About monitord.}
    - {path: route, description: ""}
    - {path: last, description: ""}

a map without a schema is a group:
  file: |
    # @schema resources
    a:
      # inside
      b: {c: 1}
    d:
      e: 1
    f: {g: {h: 1}}
  values:
    - {path: a, description: ""}
    - {path: d, description: ""}
    - {path: d.e, description: ""}
    - {path: f, description: ""}
    - {path: f.g, description: ""}
    - {path: f.g.h, description: ""}

keys inside values are not values:
  file: |
    a:
      - b: 1
        c: 2
    e: |
      f: 1

      g: 2
    k: ["#", '}'] # l: 1
    "m/n": "x # y"
  values:
    - {path: a, description: ""}
    - {path: e, description: ""}
    - {path: k, description: ""}
    - {path: m/n, description: ""}
