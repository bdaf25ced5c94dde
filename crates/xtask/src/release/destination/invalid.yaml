# Variables of a fork that are refused, and a part of the error.

a repository without an owner:
  github_repository: cloud
  error: GITHUB_REPOSITORY must be

an image without a host:
  github_repository: a/b
  image: me/opennebula
  error: 'IMAGE_REPOSITORY: "me/opennebula" must be'

an image with a tag:
  github_repository: a/b
  image: a.test/one:7
  error: "IMAGE_REPOSITORY: "

charts without a path:
  github_repository: a/b
  charts: ghcr.io
  error: "CHART_REGISTRY: "

charts in a third registry:
  github_repository: a/b
  image: a.test/one
  charts: b.test/charts
  error: no other credentials

a chart with the name of the image:
  github_repository: a/b
  image: a.test/me/opennebula
  charts: oci://a.test/me
  error: in the image's repository
