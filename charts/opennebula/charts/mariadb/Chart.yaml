apiVersion: v2
name: mariadb
description: One MariaDB server on the official image, as the database of the opennebula chart
type: application
version: 0.3.0
appVersion: "11.8"
kubeVersion: ">=1.30.0-0"
home: https://github.com/pablodelarco/opennebula-kubernetes
icon: https://raw.githubusercontent.com/pablodelarco/opennebula-kubernetes/main/docs/icon.svg
maintainers:
  - name: pablodelarco
    url: https://github.com/pablodelarco
sources:
  - https://github.com/pablodelarco/opennebula-kubernetes
  - https://github.com/MariaDB/mariadb-docker
annotations:
  # Those of the front-end's default image, from versions.json: a subchart cannot read its parent. The node selector follows them.
  opennebula-kubernetes/architectures: '["amd64"]'
