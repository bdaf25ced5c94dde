# The architectures of the release 7.0.1, the releases for which the index has all packages, and how the update or its refusal begins.
- before: [amd64]
  index: [[amd64, "7.0.0"]]
  result: "the newest release in the index is 7.0.0: try again later"
- before: [amd64]
  index: []
  result: "the index has no release of this line"
- before: [amd64]
  index: [[amd64, "7.0.1"], [arm64, "7.0.1"]]
  result: "7.0.1 for amd64, arm64"
- before: [amd64, arm64]
  index: [[amd64, "7.0.1"]]
  result: "7.0.1 is no longer complete for arm64: try again later"
# The vendor may stop publishing for an architecture with a new release.
- before: [amd64, arm64]
  index: [[amd64, "7.0.2"], [arm64, "7.0.1"]]
  result: "7.0.1 → 7.0.2 for amd64; no longer for arm64"
