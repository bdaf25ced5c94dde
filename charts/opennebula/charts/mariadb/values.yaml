# MariaDB for OpenNebula: one server with the official image, without root, with a read-only root file system.
# For the opennebula chart, put these values below `mariadb:`.

# @section Image and names

# See the parent chart.
global:
  imageRegistry: ""
  # @schema pullSecrets
  imagePullSecrets: []
  # @schema storageClass
  storageClass: ""
  openshift:
    enabled: false

image:
  registry: docker.io
  # The official image, or one with its docker-entrypoint.sh and healthcheck.sh.
  # @schema notEmpty
  repository: library/mariadb
  # A long-term support series.
  tag: "11.8"
  # sha256:…; takes precedence over the tag.
  # @schema digest
  digest: ""
  # @schema pullPolicy
  pullPolicy: IfNotPresent

# @schema labels
commonLabels: {}
# @schema stringMap
commonAnnotations: {}

# @section Access

auth:
  # Database and its user, created when the volume is empty. A later change creates neither.
  # @schema databaseName
  database: opennebula
  # @schema notEmpty
  username: oneadmin
  # Your own Secret with both passwords. Empty: the opennebula chart's Job creates the Secret <release>-mariadb.
  # @schema secretName
  existingSecret: ""
  # Names of the keys in this Secret.
  existingSecretKeys:
    # @schema secretKey
    password: password
    # @schema secretKey
    rootPassword: root-password

tls:
  # Enable TLS; the front-end verifies the server's certificate. The opennebula chart's Job generates it, unless you name a Secret below.
  enabled: true
  # Your own Secret with tls.crt, tls.key and ca.crt, for example from cert-manager: the certificate must be valid for <release>-mariadb.
  # @schema secretName
  existingSecret: ""

networkPolicy:
  # Allow connections only from the front-end of the same release.
  enabled: true
  # Additional rules, in NetworkPolicy syntax.
  # @schema objects
  extraIngress: []
  #  - from: [{podSelector: {matchLabels: {app: my-backup}}}]
  #    ports: [{port: 3306, protocol: TCP}]
  # Rules for outgoing connections of sidecars. Without any, the pod stays out of Istio and Linkerd, whose proxies could not start.
  # @schema objects
  extraEgress: []

# @section Storage

persistence:
  # false: the database is lost with the pod. For trials only.
  enabled: true
  # Your own PersistentVolumeClaim. Empty: the chart creates <release>-mariadb-data.
  # @schema secretName
  existingClaim: ""
  # Can grow with an upgrade if the StorageClass allows it, but never shrink.
  # @schema quantity
  size: 8Gi
  # Empty: global.storageClass, or the cluster's default class.
  # @schema storageClass
  storageClass: ""
  # @schema accessModes
  accessModes: [ReadWriteOnce]
  # Keep the PVC after `helm uninstall`, for the next installation.
  retain: true
  # @schema stringMap
  annotations: {}
  # Source of a new volume: {apiGroup: snapshot.storage.k8s.io, kind: VolumeSnapshot, name: …}.
  # @schema object
  dataSource: {}

# Names of chart 0.2.6, for compatibility; they take precedence over persistence.
primary:
  persistence:
    # @schema boolean
    enabled: null
    # @schema optionalQuantity
    size: ""
    # @schema storageClass
    storageClass: ""
# This chart runs a single server.
# @schema {"enum": ["standalone"]}
architecture: standalone

# @section Server

# Server options, passed as --name=value. OpenNebula was tested with these defaults; null removes one.
# @schema serverOptions
options:
  transaction-isolation: READ-COMMITTED
  # Fixed, so that the defaults of a newer MariaDB do not change an existing database.
  character-set-server: utf8mb4
  collation-server: utf8mb4_general_ci
  # Enough for the front-end's connections, which docs/databases.md counts.
  max-connections: 200
  # Avoids a DNS query for every login.
  skip-name-resolve: "ON"
  # OpenNebula stores each object as one row, which can be large.
  max-allowed-packet: 64M
  # About half of the memory request.
  innodb-buffer-pool-size: 128M

# The requests fit a small installation. There is no limit, because a database recovers slowly from an out-of-memory kill.
# @schema resources
resources:
  requests:
    cpu: 100m
    memory: 256Mi
    ephemeral-storage: 64Mi

# @section Pod

# null removes a field.
# @schema object
podSecurityContext: {}
# @schema object
securityContext: {}
podDisruptionBudget:
  enabled: true
  # 1: a node drain may evict the database. 0: drains wait until you delete the pod.
  # @schema intOrPercent
  maxUnavailable: 1
# Your labels are added; null removes one. `auto` selects the architecture of the front-end's default image,
# or any if it is multi-arch. MariaDB's own image exists for amd64 and arm64.
# @schema labels
nodeSelector:
  kubernetes.io/os: linux
  kubernetes.io/arch: auto
# @schema objects
tolerations: []
# @schema object
affinity: {}
# @schema objects
topologySpreadConstraints: []
priorityClassName: ""
# Your own ServiceAccount; its token is not mounted. Empty: the namespace's default.
# @schema dnsName
serviceAccountName: ""
# @schema objects
hostAliases: []
# Time to write the buffer pool to disk; otherwise the next start has to recover it slowly.
# @schema {"minimum": 1}
terminationGracePeriodSeconds: 120
# @schema {"minimum": 0}
revisionHistoryLimit: 10
# @schema object
updateStrategy:
  type: RollingUpdate
# @schema stringMap
podAnnotations: {}
# @schema stringMap
podLabels: {}
# Environment variables of the server: [{name: TZ, value: Europe/Madrid}]. This value and the following `extra…` values accept a list
# or text; Helm renders templates in both.
# @schema tplObjects
extraEnv: []
# @schema tplObjects
extraVolumes: []
# @schema tplObjects
extraVolumeMounts: []
# @schema tplObjects
extraContainers: []

# @section Monitoring

metrics:
  # Sidecar with metrics for Prometheus on port 9104. It logs in as the database user.
  enabled: false
  image:
    registry: docker.io
    # @schema notEmpty
    repository: prom/mysqld-exporter
    tag: v0.17.2
    # @schema digest
    digest: ""
    # @schema pullPolicy
    pullPolicy: IfNotPresent
  # @schema resources
  resources:
    requests:
      cpu: 10m
      memory: 32Mi
      ephemeral-storage: 16Mi
    limits:
      memory: 128Mi
  # Clients of the metrics. Empty: all pods in the release's namespace.
  # @schema networkPeers
  from: []
  podMonitor:
    enabled: false
    namespace: ""
    # @schema duration
    interval: 30s
    # @schema labels
    labels: {}
