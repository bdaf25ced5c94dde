// The modules whose custom resource definitions the cluster installs. They are not compiled.
module github.com/pablodelarco/opennebula-kubernetes/cluster/crds

go 1.27.0

require (
	github.com/mariadb-operator/mariadb-operator v0.38.1
	github.com/prometheus-operator/prometheus-operator v0.85.0
	sigs.k8s.io/gateway-api v1.4.0 // the release that Traefik in ../cluster is made for
)
