# An image of 7.0.1 is promoted. `builds`, `release_tag` and `latest` are the images that the registry has before.

the first build:
  image: a
  default_release: "7.0.1"
  changes:
    - "7.0.1-r1: set"
    - "7.0.1: set"
    - "latest: set"

a new build:
  image: c
  default_release: "7.0.1"
  builds: [a, b]
  release_tag: b
  latest: {image: b, release: "7.0.1"}
  changes:
    - "7.0.1-r3: set"
    - "7.0.1: set"
    - "latest: set"

the newest build again:
  image: b
  default_release: "7.0.1"
  builds: [a, b]
  release_tag: b
  latest: {image: b, release: "7.0.1"}
  changes:
    - "7.0.1-r2: unchanged"
    - "7.0.1: unchanged"
    - "latest: unchanged"

an older build again:
  image: a
  default_release: "7.0.1"
  builds: [a, b]
  release_tag: b
  latest: {image: b, release: "7.0.1"}
  changes:
    - "7.0.1-r1: unchanged"
    - "7.0.1: not moved, 7.0.1-r2 is newer"
    - "latest: not moved, 7.0.1-r2 is newer"

another line is the default:
  image: a
  default_release: "7.2.0"
  changes:
    - "7.0.1-r1: set"
    - "7.0.1: set"
    - "latest: not moved, the default line's release is 7.2.0"

an older release of the default line:
  image: a
  default_release: "7.0.2"
  changes:
    - "7.0.1-r1: set"
    - "7.0.1: set"
    - "latest: not moved, the default line's release is 7.0.2"

an outdated versions.json:
  image: a
  default_release: "7.0.1"
  latest: {image: x, release: "7.2.0"}
  changes:
    - "7.0.1-r1: set"
    - "7.0.1: set"
    - "latest: not moved, it points to 7.2.0, which is newer"

an interrupted run is completed:
  image: b
  default_release: "7.0.1"
  builds: [a, b]
  release_tag: a
  latest: {image: x, release: "7.0.0"}
  changes:
    - "7.0.1-r2: unchanged"
    - "7.0.1: set"
    - "latest: set"
