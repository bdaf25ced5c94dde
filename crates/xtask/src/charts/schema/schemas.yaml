# Each rule has the values.yaml of a chart with the dependency `db`, and parts of its schema by their JSON pointers.

types are inferred from defaults:
  file: |
    a: true
    b: 1
    c: x
    d: 0.5
    e: [p, q]
    f: {g: 1}
    # About h.
    h:
      i: ""
  parts:
    /additionalProperties: false
    /properties/a: {type: boolean}
    /properties/b: {type: integer}
    /properties/c: {type: string}
    /properties/d: {type: number}
    /properties/e: {type: array, items: {type: string}}
    /properties/f: {type: object, additionalProperties: false, properties: {g: {type: integer}}}
    /properties/h/description: About h.

schema lines refine types:
  file: |
    # @schema port
    # @schema {"minimum": 1024}
    a: 4124
    # @schema {"enum": ["x", "y"]}
    b: x
    # @schema boolean
    c: null
  parts:
    /properties/a: {type: integer, minimum: 1024, maximum: 65535}
    /properties/b: {type: string, enum: ["x", "y"]}
    /properties/c: {type: [boolean, "null"]}

global and dependencies accept other names:
  file: |
    global:
      a: x
      b:
        c: x
    db:
      auth:
        user: x
  parts:
    /properties/global:
      type: object
      properties:
        a: {type: string}
        b: {type: object, properties: {c: {type: string}}}
    /properties/db:
      type: object
      properties:
        auth: {type: object, properties: {user: {type: string}}}
    /properties/enabled/type: boolean

every chart accepts global:
  file: |
    a: 1
  parts:
    /properties/global: {type: object}
