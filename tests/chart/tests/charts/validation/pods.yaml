# Images, volumes and replicas. validation.rs explains the fields.

# Images.
a registry with a scheme:
  values: {image: {registry: "https://registry.example.org/"}}
  refused: ['image.registry is "https://registry.example.org/"', 'Use "registry.example.org"']
a global registry with a scheme:
  values: {global: {imageRegistry: "docker://mirror"}}
  refused: ['global.imageRegistry is "docker://mirror"', without a scheme]
a registry with a space:
  values: {image: {registry: registry example}}
  refused: ['image.registry is "registry example"', must be a host name]
a repository with a tag:
  values: {image: {repository: "team/OpenNebula:7.0"}}
  refused: ['image.repository is "team/OpenNebula:7.0"', image.tag]
a tag with a digest:
  values: {image: {tag: "7.0@sha256:aa"}}
  refused: ['image.tag is "7.0@sha256:aa"', image.digest]
a repository that repeats the registry:
  values: {image: {repository: docker.io/pablodelarco/opennebula}}
  refused: [the image would be docker.io/docker.io/pablodelarco/opennebula, 'image.repository to "pablodelarco/opennebula"']
the database's registry with a scheme:
  values: {mariadb: {image: {registry: "http://mirror"}}}
  refused: ['mariadb.image.registry is "http://mirror"', no scheme]
the registry only in the repository:
  values: {image: {registry: "", repository: "registry.example.org:5000/team/one"}}
a global registry with a port and a path:
  values: {global: {imageRegistry: "registry.example.org:5000/mirror"}}
# A mirror with the name of each registry in its paths.
a mirror of several registries:
  values: {global: {imageRegistry: mirror.example.org}, image: {repository: docker.io/team/one}}

# Volumes.
read-only accessModes:
  values: {persistence: {accessModes: [ReadOnlyMany]}}
  warned: ["persistence.accessModes is [ReadOnlyMany]", Add ReadWriteOnce]
a read-only accessMode:
  values: {persistence: {accessMode: ReadOnlyMany}}
  warned: ["persistence.accessModes is [ReadOnlyMany]"]
a claim without persistence:
  values: {persistence: {existingClaim: mine, enabled: false}}
  refused: ['persistence.existingClaim is "mine"', persistence.enabled is false]
a claim of the database without persistence:
  values: {mariadb: {persistence: {existingClaim: mine, enabled: false}}}
  refused: ['mariadb.persistence.existingClaim is "mine"']

# Others.
a short grace period:
  values: {terminationGracePeriodSeconds: 29}
  refused: [terminationGracePeriodSeconds is 29, must be at least 30]
a PodMonitor without metrics:
  values: {mariadb: {metrics: {podMonitor: {enabled: true}}}}
  refused: [mariadb.metrics.podMonitor.enabled is true but mariadb.metrics.enabled is false]
# All errors are reported together.
three errors at once:
  values: {externalDatabase: {host: db.example.org}, terminationGracePeriodSeconds: 29, ingress: {enabled: true, hostname: ""}}
  refused: [Two databases, terminationGracePeriodSeconds is 29, ingress.hostname is empty]

# Several front-ends: what would lose images, keys or writes.
two front-ends without a shared volume:
  values: {replicas: 2}
  refused: ["persistence.accessModes={ReadWriteMany}", persistence.shared.enabled=true]
two front-ends with a shared volume:
  values: {replicas: 2, persistence: {shared: {enabled: true}}}
two front-ends without shared keys:
  values: {replicas: 2, persistence: {shared: {enabled: true}}, opennebula: {existingSecret: mine, existingSecretKeys: {oneKey: "", sshPrivateKey: ""}}}
  refused: [existingSecretKeys.oneKey is empty, existingSecretKeys.sshPrivateKey is empty]
two front-ends with sqlite:
  values: {replicas: 2, persistence: {shared: {enabled: true}}, extraEnv: [{name: DB_BACKEND, value: sqlite}]}
  refused: [extraEnv has DB_BACKEND]
two front-ends with one existing claim:
  values: {replicas: 2, persistence: {existingClaim: a, shared: {enabled: true}}}
  refused: [persistence.existingClaim is set]
two front-ends with a shared claim that is disabled:
  values: {replicas: 2, persistence: {shared: {existingClaim: a}}}
  refused: [persistence.shared.enabled is false]
# The proxy also works without encryption.
two front-ends with an external database without TLS:
  values: {replicas: 2, persistence: {shared: {enabled: true}}, mariadb: {enabled: false}, externalDatabase: {host: db, existingSecret: db}}
two front-ends with the chart's database without TLS:
  values: {replicas: 2, persistence: {shared: {enabled: true}}, mariadb: {tls: {enabled: false}}}

a tag with a whole digest:
  values: {image: {tag: "7.4.0@sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"}}
  warned: [Use image.digest]
