# GITHUB_REPOSITORY, IMAGE_REPOSITORY, CHART_REGISTRY, and a part of the error.
- [cloud, "", "", "GITHUB_REPOSITORY must be"]
- [a/b, me/opennebula, "", 'IMAGE_REPOSITORY: "me/opennebula" must be']
- [a/b, "a.test/one:7", "", "IMAGE_REPOSITORY: "]
- [a/b, "", ghcr.io, "CHART_REGISTRY: "]
- [a/b, a.test/one, b.test/charts, "no other credentials"]
- [a/b, a.test/me/opennebula, "oci://a.test/me", "in the image's repository"]
