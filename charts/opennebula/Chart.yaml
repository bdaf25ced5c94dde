apiVersion: v2
name: opennebula
description: The OpenNebula front-end (oned, Sunstone, OneFlow, OneGate) in one pod, with its database
type: application
version: 0.3.0
appVersion: "7.4.0"
kubeVersion: ">=1.30.0-0"
home: https://github.com/pablodelarco/opennebula-kubernetes
icon: https://raw.githubusercontent.com/pablodelarco/opennebula-kubernetes/main/docs/icon.svg
maintainers:
  - name: pablodelarco
    url: https://github.com/pablodelarco
sources:
  - https://github.com/pablodelarco/opennebula-kubernetes
  - https://github.com/OpenNebula/one
keywords: [opennebula, cloud, virtualization, kvm]
dependencies:
  # No repository: the chart lies unpacked in charts/mariadb, so a plain checkout installs with no step before.
  - name: mariadb
    version: 0.3.0
    condition: mariadb.enabled
annotations:
  # The architectures of each line's image, from versions.json. The node selector follows them.
  opennebula-kubernetes/architectures: '{"7.0":["amd64"],"7.2":["amd64"],"7.4":["amd64"]}'
  # A package also has its images, its changes from CHANGELOG.md, and whether it is a prerelease.
  artifacthub.io/license: Apache-2.0
  artifacthub.io/links: |
    - name: Documentation
      url: https://github.com/pablodelarco/opennebula-kubernetes/blob/main/docs/operations.md
    - name: Configuration
      url: https://github.com/pablodelarco/opennebula-kubernetes/blob/main/docs/configuration.md
    - name: Changelog
      url: https://github.com/pablodelarco/opennebula-kubernetes/blob/main/CHANGELOG.md
    - name: Report a problem
      url: https://github.com/pablodelarco/opennebula-kubernetes/issues
