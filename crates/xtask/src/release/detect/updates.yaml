# The architectures of the release 7.0.1, the releases for which the index has all packages, and how the update or its refusal begins.

the index has only an older release:
  before: [amd64]
  index: {amd64: "7.0.0"}
  result: "the newest release in the index is 7.0.0: try again later"

the index is empty:
  before: [amd64]
  index: {}
  result: "the index has no release of this line"

the release gains an architecture:
  before: [amd64]
  index: {amd64: "7.0.1", arm64: "7.0.1"}
  result: "7.0.1 for amd64, arm64"

the release loses an architecture:
  before: [amd64, arm64]
  index: {amd64: "7.0.1"}
  result: "7.0.1 is no longer complete for arm64: try again later"

a new release may drop an architecture:
  before: [amd64, arm64]
  index: {amd64: "7.0.2", arm64: "7.0.1"}
  result: "7.0.1 → 7.0.2 for amd64; no longer for arm64"
