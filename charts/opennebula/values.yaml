# From a checkout, first build and push the image with `make push`, and set the values below `image` that it prints (docs/install.md).
# Only a released chart has a default image.
#
# All other values are optional. A Job generates passwords and keys in the cluster, unless you name a Secret that contains them.
#
# The comment above a value describes it. `@schema` lines define the allowed values and generate values.schema.json. Indented
# comments below a value are examples. null resets a value to its default, and removes entries from lists and maps.

# @section Images and names

# For all images of this chart and its dependency. A parent chart's global values apply as well.
global:
  # Registry for all images, such as registry.example.org for sites without internet access.
  imageRegistry: ""
  # Names of Secrets with registry credentials: [my-registry].
  # @schema pullSecrets
  imagePullSecrets: []
  # StorageClass of all volumes that do not set their own. Empty: the cluster's default class.
  # @schema storageClass
  storageClass: ""
  openshift:
    # Leave user and group ids to OpenShift's security context constraints.
    enabled: false

# Replaces "opennebula" in object names.
# @schema namePart
nameOverride: ""
# Replaces <fullname> in object names.
# @schema fullname
fullnameOverride: ""

image:
  registry: docker.io
  # @schema notEmpty
  repository: pablodelarco/opennebula
  # Empty: the build that this chart was released with, by digest. Another tag is used without a digest.
  tag: ""
  # sha256:…; takes precedence over the tag.
  # @schema digest
  digest: ""
  # @schema pullPolicy
  pullPolicy: IfNotPresent

# Labels for all objects of this chart. The dependency has its own.
# @schema labels
commonLabels: {}
# Annotations for all objects and pods of this chart.
# @schema stringMap
commonAnnotations: {}

# @section OpenNebula

opennebula:
  # Name under which hypervisors reach the front-end (HOSTNAME in oned.conf), because drivers make hypervisors copy images from
  # it over ssh. Empty: it follows from the address for hypervisors (service.hypervisors). Without one it is the pod's host name,
  # <fullname>-0, which only works with shared datastores.
  # @schema address
  hostname: ""
  # Your own Secret with oneadmin's password and the keys. Empty: the Job creates the Secret <fullname>.
  # @schema secretName
  existingSecret: ""
  # Names of the keys in this Secret. Your own Secret only needs the password: set the other names to "", and the front-end
  # generates these keys at its first start and stores them on its volume.
  existingSecretKeys:
    # oneadmin's password. The running front-end applies changes of the Secret to OpenNebula.
    # @schema secretKey
    password: oneadmin-password
    # 64 hexadecimal digits; encrypts secrets in the database, which are lost without it.
    # @schema optionalSecretKey
    oneKey: one-key
    # 32 characters; encrypts sessions of the web interface.
    # @schema optionalSecretKey
    fireedgeKey: fireedge-key
    # 64 hexadecimal digits; Sunstone, OneFlow and OneGate use it to act on behalf of users. It can be changed at any time.
    # @schema optionalSecretKey
    serveradminSecret: serveradmin-secret
    # Private key (OpenSSH format) for the front-end's ssh connections to hypervisors.
    # @schema optionalSecretKey
    sshPrivateKey: ssh-private-key
  # oneadmin's password in clear text, for compatibility with chart 0.2.6. It is readable in the values and in Helm's release
  # Secret: prefer existingSecret, or let the Job generate it.
  # @schema password
  adminPassword: ""

ssh:
  # Your own Secret with only the private key for hypervisors, for example of type kubernetes.io/ssh-auth. Empty: the key is in
  # opennebula.existingSecret or in the Secret of the Job.
  # @schema secretName
  existingSecret: ""
  existingSecretKeys:
    # @schema secretKey
    privateKey: ssh-privatekey
  # Host keys of the hypervisors, in the format of known_hosts (`ssh-keyscan HOST`). Empty: the front-end accepts a host's key at
  # the first connection, and requires the same key afterwards.
  knownHosts: ""

# Job that generates missing passwords and keys before the installation. It never changes existing ones, and is omitted if you
# provide all Secrets.
secretsJob:
  # Run it as a hook of Helm (and Argo CD), which waits for it and removes it. false: a plain Job, for
  # `helm template --no-hooks | kubectl apply`. The pods then wait for their Secrets, and the Job remains; because a Job is
  # immutable, a changed one gets another name.
  hook: true
  # Timeout in seconds of this Job and of the preflight, including the image pull. It must be less than helm's --timeout.
  # @schema {"minimum": 60}
  activeDeadlineSeconds: 480
  # Also applies to the pre-upgrade Jobs, the test pod, and the front-end's init containers and sidecar. During a restore, this Job's
  # memory limit defaults to 1Gi.
  # @schema resources
  resources:
    requests:
      cpu: 10m
      memory: 32Mi
      ephemeral-storage: 16Mi
    limits:
      memory: 128Mi

# For the pods of all Jobs and of `helm test`. hostAliases, nodeSelector and tolerations apply to them too.
jobs:
  # For example {linkerd.io/inject: disabled}, because a mesh sidecar keeps a Job from completing. Helm renders templates in the values.
  # @schema stringMap
  podAnnotations: {}
  # @schema stringMap
  podLabels: {}
  # Create Roles with which the preflight tries new pods, and the pod of `helm test` has itself uninstalled. Set it to false if you may not
  # grant these permissions: see docs/security.md.
  rbac: true
  # Your own ServiceAccount, which must exist before the installation. The Secrets Job, the preflight and the test mount its token.
  # @schema dnsName
  serviceAccountName: ""
  # @schema tplObjects
  extraEnv: []

# Web interface (Sunstone) and console proxy.
fireedge:
  enabled: true

# Multi-VM services.
oneflow:
  enabled: true

# Service through which VMs report to OpenNebula.
onegate:
  enabled: true

# Shows and removes provisions of hosts at cloud providers, since OpenNebula 7.2. It refuses new ones, which cannot work from a pod:
# see docs/oneform.md. It has no Service: the web interface proxies its requests.
oneform:
  enabled: true

# Kubernetes clusters on VMs (OneKS), since OpenNebula 7.4. It requires TPROXY settings and an appliance: see
# docs/oneks.md. The vendor's package does not enable it either.
oneks:
  enabled: false

# Receives monitoring data of the hypervisors, over TCP and UDP on the same port.
monitord:
  # Port of monitord and of its Service. With service.monitord.type=NodePort it is also the node port, so it must be in the
  # cluster's range, such as 30124.
  # @schema port
  port: 4124
  # Address that hypervisors send data to. Empty: the address for hypervisors (service.hypervisors). Without one it depends on
  # service.monitord.type: the address of the load balancer, that of the pod's node with NodePort, and the source address of the
  # front-end's ssh connection with ClusterIP, which only works without address translation.
  # @schema address
  advertisedAddress: ""
  # Timeout for the load balancer's address at startup; the front-end then starts without it.
  # @schema duration
  discoveryTimeout: 2m

# Overrides for OpenNebula's configuration files. The files of the release document their keys, and onepod checks names and types
# against them at the start: docs/configuration.md. They are stored in a ConfigMap, or in a Secret if one of them is a password or
# token. In oned, monitord and rank, a name is an attribute ("LOG_CALL_FORMAT"), an attribute of a vector ("DB/CONNECTIONS"), or an
# attribute of one of several vectors ("VM_MAD[NAME=kvm]/ARGUMENTS"). A map sets a whole vector ("VM_MAD[NAME=dummy]"), and adds it if
# the release does not have it, for example an additional driver. The other files take nested keys or paths ("log/level").
# A name that ends with + adds entries to a list, and one with - removes some. Quote strings that look like numbers: "077".
# @schema config
config:
  oned: {}
  #  MONITORING_INTERVAL_DATASTORE: 60
  #  DB/CONNECTIONS: 50
  #  VM_RESTRICTED_ATTR+: [VC_POLICY]
  #  VM_MAD[NAME=dummy]: {EXECUTABLE: one_vmm_dummy, SUNSTONE_NAME: Testing, TYPE: xml}
  monitord: {}
  #  IM_MAD[NAME=dummy]: {EXECUTABLE: one_im_sh, ARGUMENTS: "-r 3 -t 15 -w 90 dummy", THREADS: 0}
  rank: {}
  #  DEFAULT_SCHED/POLICY: 0
  oneflow: {}
  #  wait_timeout: 60
  onegate: {}
  #  permissions: {vm: {update: false}}
  onehem: {}
  oneform: {}
  oneks: {}
  fireedge: {}
  #  session_expiration: 60
  sunstone: {}
  #  default_lang: de

# Proxy for marketplaces, image downloads, backups and other web requests. With a password, set HTTPS_PROXY in extraEnv from a Secret
# instead.
proxy:
  # http://proxy.example.org:3128, for http and https.
  # @schema {"pattern": "^(http://[^@ ]+)?$"}
  url: ""
  # Hosts that are reached directly, in addition to the pod itself and Services of the cluster: [.example.org, 192.0.2.0/24].
  # @schema strings
  exclude: []

# Servers with private addresses from which tenants may import images: host names as in the URL, addresses or networks, such as
# [mirror.images.svc, 10.0.8.0/24]. The NetworkPolicy opens the addresses, and the namespace of a Service.
# @schema {"items": {"type": "string", "pattern": "^([-A-Za-z0-9._]+|[0-9.]+/[0-9]{1,2}|([0-9A-Fa-f]*:){2}[0-9A-Fa-f:.]*(/[0-9]{1,3})?)$"}}
imageMirrors: []

# Additional CA certificates, in PEM format. All programs of the pod trust them, in addition to those of the image.
# @schema keyRefs
extraCAs: []
#  - {configMapKeyRef: {name: company-ca, key: ca.crt}}

services:
  # Environment variables for OpenNebula's services, in container syntax. Keys are service names from `onepod status`, or all.
  # @schema serviceEnvironment
  environment: {}
  #  all: [{name: AWS_REGION, value: eu-west-1}]
  #  fireedge: [{name: NODE_OPTIONS, value: --max-old-space-size=2048}]

# Logins by LDAP and SAML. Servers and providers have the keys of the release's /etc/one/auth/ldap_auth.conf and saml_auth.conf;
# docs/logins.md has examples.
auth:
  # Authentication driver for unknown users, who are created at their first login: ldap, saml or none. Empty: the one that is
  # configured below.
  # @schema {"enum": ["", "ldap", "saml", "none"]}
  default: ""
  ldap:
    # @schema ldapServers
    servers: {}
    #  main:
    #    host: ldap.example.org
    #    encryption: simple_tls
    #    base: "dc=example,dc=org"
    #    user: "cn=opennebula,dc=example,dc=org"
    #    password: {secretKeyRef: {name: my-ldap, key: password}}
    #    user_field: uid
    # Order in which servers are queried. In a nested list, only the first server that responds is used:
    # [[main, replica], partners]. Empty: all, by name.
    # @schema {"items": {"type": ["string", "array"]}}
    order: []
    # Alternative to order: the first expression that matches the user's name selects the servers.
    # @schema objects
    match_user_regex: []
    #  - {"^(.*)@example.org$": main}
  # Since OpenNebula 7.2.
  saml:
    # Entity ID of this service provider (the audience).
    # @schema notEmpty
    sp_entity_id: opennebula
    # Assertion consumer service URL. Empty: https://<ingress.hostname>/fireedge/api/auth/acs.
    # @schema {"pattern": "^(https?://.+)?$"}
    acs_url: ""
    # @schema samlProviders
    providers: {}
    #  okta: {issuer: "http://www.okta.com/exk1", idp_cert: "-----BEGIN CERTIFICATE-----…", group_field: groups}

# Your own files below /etc/one, /var/lib/one/remotes and /usr/lib/one/fireedge/dist/client/assets, and /var/lib/one/.ssh/config, which replace
# those of the release. Each has text (content) or Base64 (binaryContent), or references a key of a ConfigMap or Secret. A directory gets all
# keys (configMapRef, secretRef). Restart the front-end after a referenced object changes. Names may contain letters, digits and `._-`.
# To override single keys, use config.
# @schema files
files: {}
#  /etc/one/vmm_exec/vmm_execrc: {content: "…"}
#  /etc/one/auth/x509_auth.conf: {secretKeyRef: {name: my-auth, key: x509_auth.conf}}
#  /var/lib/one/remotes/hooks/alert.sh: {configMapKeyRef: {name: my-hooks, key: alert.sh}}
#  /var/lib/one/remotes/tm/linstor: {configMapRef: {name: linstor-tm}}

# Clusters, hosts, datastores, networks, securityGroups, images, templates, vdcs, groups and users, each a map by name. Keys in upper
# case are OpenNebula's attributes.
# The front-end applies changes without a restart, and deletes only what has "ensure: absent". See docs/declared-cloud.md.
# @schema cloud
cloud: {}
#  hosts: {kvm-1: {IM_MAD: kvm, VM_MAD: kvm}}
#  networks: {guests: {VN_MAD: bridge, BRIDGE: br0, AR: [{TYPE: IP4, IP: 192.0.2.100, SIZE: 10}]}}
#  users: {alice: {groups: [users], password: {secretKeyRef: {name: opennebula-cloud, key: alice}}}}

log:
  # text or json.
  # @schema {"enum": ["text", "json"]}
  format: text
  # Log level of onepod: error, warn, info or debug.
  # @schema {"enum": ["error", "warn", "info", "debug"]}
  level: info

# Debug log level for oned, monitord and the scheduler (LOG/DEBUG_LEVEL 5), unless config sets another one.
debug: false

maintenance:
  # Start the pod with its volumes and configuration but without services, for `onedb fsck` or to examine files. It is never
  # ready. `onepod run` in the pod starts the front-end manually.
  enabled: false

move:
  # `kubectl opennebula move` sets this while a cloud moves in; with Argo CD or Flux, it asks you to. import: maintenance mode. trial:
  # one front-end runs, the NetworkPolicy admits only clients of this namespace, and the value cloud waits. Empty: no move.
  # @schema {"enum": ["", "import", "trial"]}
  phase: ""

# OpenNebula keeps terminated virtual machines for ever. See docs/housekeeping.md.
purge:
  # Delete those that were terminated more than this many days ago, with their accounting records, and finished services of
  # OneFlow of the same age. 0: none.
  # @schema {"minimum": 0, "maximum": 10000}
  afterDays: 0
  # Virtual machines that still exist, and were created before that age, lose all but their last two accounting records, which can
  # lower their past showback. Read that page first.
  history: false
  # In the syntax of backup.schedule. It should follow the backup.
  # @schema zonedCron
  schedule: "0 4 * * *"

# @section Database
# Choose exactly one: the dependency `mariadb`, your own server, or mariadb-operator.

mariadb:
  # A MariaDB server beside the front-end. charts/mariadb/values.yaml has all its values.
  enabled: true
  auth:
    # @schema databaseName
    database: opennebula
    # @schema notEmpty
    username: oneadmin
    # Your own Secret with both passwords. Empty: the Job creates the Secret <release>-mariadb.
    # @schema secretName
    existingSecret: ""
  persistence:
    # @schema quantity
    size: 8Gi
    # @schema storageClass
    storageClass: ""

externalDatabase:
  # MySQL or MariaDB server. Requires mariadb.enabled=false.
  # @schema databaseHost
  host: ""
  # @schema port
  port: 3306
  # @schema databaseName
  database: opennebula
  # Needs all privileges on this database, and none elsewhere.
  # @schema notEmpty
  username: oneadmin
  # Your own Secret with the password of this user. Avoid spaces: `onedb` fails with them when you run it manually.
  # @schema secretName
  existingSecret: ""
  existingSecretKeys:
    # @schema secretKey
    password: password
  # Password in clear text, for compatibility with chart 0.2.6. It is readable in the values and in Helm's release Secret: prefer
  # existingSecret.
  # @schema password
  password: ""
  tls:
    # TLS mode: disabled, prefer (if the server can), require (no verification), verify-ca (verifies the CA) or verify (also the host
    # name). Only the last two protect against a man in the middle.
    # @schema tlsMode
    mode: prefer
    # Secret with the CA certificate, for example from cert-manager. Empty: the image's trust store.
    # @schema secretName
    caSecret: ""
    caSecretKeys:
      # @schema secretKey
      certificate: ca.crt
    # Secret of type kubernetes.io/tls with a client certificate, if the server requires one.
    # @schema secretName
    clientSecret: ""
    clientSecretKeys:
      # @schema secretKey
      certificate: tls.crt
      # @schema secretKey
      privateKey: tls.key

# A Galera cluster managed by mariadb-operator (k8s.mariadb.com, 25.8 or newer), which must be installed. Requires
# mariadb.enabled=false. oned always writes to the primary.
mariadbOperator:
  enabled: false
  # Number of servers; 1 disables Galera.
  # @schema {"minimum": 1, "maximum": 9}
  replicas: 3
  # Empty: the operator's default.
  image: ""
  # @schema databaseName
  database: opennebula
  # @schema notEmpty
  username: oneadmin
  # Your own Secret with both passwords. Empty: the Job creates the Secret <release>-db.
  # @schema secretName
  existingSecret: ""
  existingSecretKeys:
    # @schema secretKey
    password: password
    # @schema secretKey
    rootPassword: root-password
  tls:
    # TLS mode of the front-end's connection, as in externalDatabase.tls.mode. The operator issues and renews the certificates.
    # @schema tlsMode
    mode: verify
  storage:
    # @schema quantity
    size: 8Gi
    # @schema storageClass
    storageClass: ""
  # @schema resources
  resources:
    requests:
      cpu: 100m
      memory: 256Mi
  backup:
    # Scheduled dumps by the operator, on a separate volume.
    enabled: false
    # @schema cron
    schedule: "17 3 * * *"
    # Older dumps are deleted.
    # @schema duration
    maxRetention: 720h
    # @schema quantity
    size: 8Gi
    # @schema storageClass
    storageClass: ""
    # Other storage for the dumps, as in the operator's Backup resource: {s3: {bucket: …, endpoint: …, …}}.
    # @schema object
    storage: {}
  # Merged over the spec of the MariaDB resource.
  # @schema object
  spec: {}

# @section Storage

# Volume for /var/lib/one: image datastores, VM directories, credentials.
persistence:
  # false: all data is lost with the pod. For trials only.
  enabled: true
  # Your own PersistentVolumeClaim. Empty: the chart creates <fullname>-data.
  # @schema secretName
  existingClaim: ""
  # Can grow with an upgrade if the StorageClass allows it, but never shrink.
  # @schema quantity
  size: 20Gi
  # Empty: global.storageClass, or the cluster's default class.
  # @schema storageClass
  storageClass: ""
  # @schema accessModes
  accessModes: [ReadWriteOnce]
  # A single mode, for compatibility with chart 0.2.6; takes precedence over accessModes.
  # @schema optionalAccessMode
  accessMode: ""
  # Keep the PVC after `helm uninstall`, for the next installation.
  retain: true
  # @schema stringMap
  annotations: {}
  # Source of a new volume: {apiGroup: snapshot.storage.k8s.io, kind: VolumeSnapshot, name: …}.
  # @schema object
  dataSource: {}
  # A volume that all front-ends share, for datastores, dumps, and the files of VMs, OneForm and OneKS. The values above then apply to a
  # separate volume for each front-end.
  shared:
    enabled: false
    # Your own PersistentVolumeClaim. Empty: the chart creates <fullname>-shared.
    # @schema secretName
    existingClaim: ""
    # @schema quantity
    size: 100Gi
    # A class for volumes that several nodes can mount (ReadWriteMany), such as NFS or CephFS.
    # @schema storageClass
    storageClass: ""

# Temporary storage for uploads in the web interface (/var/tmp in the pod).
uploads:
  # Largest file that FireEdge accepts. On the node's disk, this amount is added to the pod's ephemeral-storage request, so that an
  # upload does not evict the front-end.
  # @schema quantity
  maxSize: 10Gi
  # Volume instead of the node's disk, in pod syntax: {nfs: {server: …, path: …}}, or {ephemeral: {volumeClaimTemplate: {spec:
  # {accessModes: [ReadWriteOnce], resources: {requests: {storage: 20Gi}}}}}}.
  # @schema object
  volume: {}

# @section Backups

# Scheduled backups of the database, the credentials, the configuration and the images with restic. See docs/backups.md.
backup:
  # s3:https://HOST/BUCKET, gs:BUCKET:/, azure:CONTAINER:/, sftp:USER@HOST:/PATH, rest:https://HOST/, or /backup with the volume below. Empty: inCluster.
  # @schema {"pattern": "^(/backup(/.*)?|s3:.+|gs:.+|azure:.+|sftp:.+|rest:.+)?$"}
  repository: ""
  # Volume for a repository at /backup, in pod syntax: {persistentVolumeClaim: {claimName: …}} or {nfs: {server: …, path: …}}.
  # @schema object
  volume: {}
  # The claim <fullname>-local-backup, which has the backups while there is no repository.
  inCluster:
    # false: no backups without a repository.
    enabled: true
    # Empty: that of the volume with the datastores.
    # @schema optionalQuantity
    size: ""
    # Empty: that of the volume with the datastores. Required if that volume is a claim of your own, or has no provisioner.
    # @schema storageClass
    storageClass: ""
  # Your own Secret with the repository's password, which a repository outside of the cluster requires. Keep a copy of the password
  # there too: backups cannot be decrypted without it. Empty: the Job generates one.
  # @schema secretName
  existingSecret: ""
  # Names of the keys in this Secret.
  existingSecretKeys:
    # @schema secretKey
    password: password
    # S3 access key. Empty: the identity of the node or pod.
    # @schema optionalSecretKey
    accessKeyId: ""
    # @schema optionalSecretKey
    secretAccessKey: ""
    # Private key for SFTP, which requires it.
    # @schema optionalSecretKey
    sshPrivateKey: ""
    # Address of the repository instead of the value above, if it contains a password: rest:https://USER:PASSWORD@HOST/.
    # @schema optionalSecretKey
    repository: ""
  # Cron expression. A prefix such as CRON_TZ=Europe/Madrid sets the time zone.
  # @schema zonedCron
  schedule: "0 2 * * *"
  # Retention policy: counts for last, hourly, daily, weekly, monthly and yearly. Every backup is kept for 3 days, a manual one for 90.
  # @schema {"pattern": "^(last|hourly|daily|weekly|monthly|yearly)=[1-9][0-9]*(, *(last|hourly|daily|weekly|monthly|yearly)=[1-9][0-9]*)*$"}
  keep: daily=7,weekly=5,monthly=12
  # Back up the images, and the disks of stopped and undeployed guests, that exist only on the front-end's own volumes.
  disks: true
  # Also back up datastores (all of that folder, also storage that hosts share) or vms (logs and files of virtual machines).
  # @schema strings
  include: []
  # CronJob that test-restores the latest backup into a temporary database in its own pod. Alerts report failed drills.
  drill:
    # Empty: no drills.
    # @schema {"pattern": "^\\s*(@(yearly|annually|monthly|weekly|daily|midnight|hourly)|\\S+(\\s+\\S+){4})?\\s*$"}
    schedule: "0 6 * * SUN"
    # @schema notEmpty
    databaseImage: docker.io/library/mariadb:11.8
    # For each of the two containers.
    # @schema resources
    resources:
      requests:
        cpu: 100m
        memory: 512Mi

# Restores a backup: see docs/restore.md. A restore runs once, so these values can stay.
restore:
  # latest, an id of `onepod backup list`, or a time such as "2026-12-24 18:00". Empty: no restore.
  # @schema {"type": ["string", "integer"]}
  snapshot: ""
  # Change this string to restore again.
  # @schema {"type": ["string", "integer"]}
  token: ""
  # Name of a database that may be replaced although it is not empty.
  overwrite: ""
  # Restore beside a running original: hosts are offline, and hooks, scheduled actions, remote datastores and its ssh key are disabled.
  clone: false
  # Restore the files of the front-end's volume, and keep the database.
  volumeOnly: false
  # Bootstrap an empty database although the volume or repository has data of an earlier one. Applies once: true, then any new string.
  # @schema {"type": ["boolean", "string", "integer"]}
  startEmpty: false

upgrade:
  # Before each installation, upgrade and rollback, validate values, files and Secrets with the new image, check that the cloud keeps its
  # data, and try the new pods beside the running ones. On failure, nothing is changed. Requires Helm hooks (secretsJob.hook).
  preflight: true
  # Let the preflight try the database login, the admission and the start of the new pods. Without that, it still checks values and data.
  trials: true
  # Locations whose data the upgrade may leave behind, as the preflight names them, such as claim/opennebula-data.
  # @schema {"items": {"type": "string"}}
  abandon: []
  # Before each `helm upgrade`, migrate a copy of the database with the new image and values, and start oned on it. If that fails, nothing
  # is changed. The copy comes from the last backup, or else from the running database. A large one requires a longer --timeout.
  rehearse: false
  # Before `helm upgrade` and `helm rollback`, refuse a release that cannot use the database. Before a migration of the database,
  # OpenNebula refuses changes, and the upgrade waits until no driver works on a virtual machine or image. Requires Helm hooks
  # (secretsJob.hook).
  quiesce:
    enabled: true
    # Timeout in seconds. It must be less than helm's --timeout.
    # @schema seconds
    # @schema {"minimum": 0, "maximum": 86400}
    timeout: 240
    # Continue the upgrade after the timeout, instead of failing.
    force: false
    # How long changes stay refused after the last operation, in seconds, unless the pod is replaced sooner. An upgrade that is rejected
    # refuses them for that long too.
    # @schema seconds
    # @schema {"minimum": 0, "maximum": 86400}
    hold: 0

# @section Network

service:
  # Default type of the Services below.
  # @schema {"enum": ["ClusterIP", "NodePort", "LoadBalancer"]}
  type: ClusterIP
  # Node port range of the cluster (--service-node-port-range of the API server). Other ports are rejected.
  # @schema {"pattern": "^[0-9]{1,5}-[0-9]{1,5}$"}
  nodePortRange: 30000-32767
  # oned's APIs: XML-RPC on port 2633, and gRPC on port 2634 since OpenNebula 7.2 (grpcNodePort is its node port). All Services accept:
  # type, annotations, labels, nodePort, clusterIP, loadBalancerClass, loadBalancerIP, loadBalancerSourceRanges, externalTrafficPolicy,
  # ipFamilyPolicy, ipFamilies.
  # @schema apiService
  api: {}
  #  type: LoadBalancer
  #  loadBalancerSourceRanges: [192.0.2.0/24]
  # Sunstone, port 2616.
  # @schema service
  fireedge: {}
  # Port 2474.
  # @schema service
  oneflow: {}
  # Port 5030.
  # @schema service
  onegate: {}
  # One Service for hypervisors: ssh, monitoring and OneGate. It exists when its type or hypervisors.address is
  # set; service.type does not apply. The front-end's name, the monitoring address and ONEGATE_ENDPOINT follow from its address.
  # @schema monitordService
  hypervisors: {}
  #  type: LoadBalancer
  # monitord.port over TCP and UDP. service.type does not apply; the default is ClusterIP. monitord.port is also the node port.
  # @schema monitordService
  monitord: {}
  # hypervisors.sshPort, for image transfers by hypervisors with the drivers "ssh" and "local". opennebula.hostname must resolve to this
  # Service. service.type does not apply; the default is ClusterIP.
  # @schema service
  ssh: {}

# An HAProxy behind the Services of the API, OneFlow and OneGate, in which calls wait while the front-end restarts. See docs/api-proxy.md.
apiProxy:
  # A change restarts the front-end, and fails calls for that time.
  enabled: false
  # How long a call waits for a front-end, before it gets the status 503.
  # @schema {"minimum": 1, "maximum": 1800}
  waitSeconds: 120
  # Calls that wait or run, for each pod and service. Further calls get the status 503 at once.
  # @schema {"minimum": 1, "maximum": 2000}
  maxCalls: 500
  # @schema {"minimum": 1, "maximum": 20}
  replicas: 2
  image:
    registry: docker.io
    # The official image, or one with HAProxy 2.6 or later, a shell, getent and grep.
    # @schema notEmpty
    repository: library/haproxy
    # A long-term support series.
    # @schema notEmpty
    tag: "3.0"
    # sha256:…; takes precedence over the tag.
    # @schema digest
    digest: ""
    # @schema pullPolicy
    pullPolicy: IfNotPresent
  # @schema resources
  resources:
    requests:
      cpu: 50m
      memory: 64Mi
      ephemeral-storage: 16Mi
    limits:
      memory: 512Mi
  # @schema stringMap
  podAnnotations: {}
  # @schema labels
  podLabels: {}

# How hypervisors reach the Service of service.hypervisors.
hypervisors:
  # Address or DNS name that leads to this Service, whose type is then NodePort by default. Empty: the address of the load balancer,
  # or that of the pod's node.
  # @schema address
  address: ""
  # Port for ssh of this Service and of service.ssh. 0 means 22, which a new load balancer on k3s must confirm, because it takes the nodes'
  # own port.
  # @schema {"minimum": 0, "maximum": 65535}
  sshPort: 0
  # Its ports with the type NodePort. With other types they are sshPort, monitord.port and 5030.
  nodePorts:
    # For image transfers.
    # @schema port
    ssh: 30022
    # TCP and UDP. A monitord.port other than 4124 takes precedence.
    # @schema port
    monitord: 30124
    # For guests, or the proxy below.
    # @schema port
    onegate: 30030
  # Guests reach OneGate through a proxy on their hypervisor, and need no route to the front-end.
  onegateProxy: false
  # Drivers that start, such as [kvm]. Empty: all of the release, which are kvm, qemu and lxc. Each one less saves memory, and shortens a
  # start and a failover.
  # @schema {"items": {"type": "string", "pattern": "^[^, ]+$"}}
  drivers: []

# Powers a dead host off by IPMI, and restarts its guests on other hosts. See docs/dead-hosts.md.
fencing:
  # Secret with the login of the hosts' BMCs, in the keys username and password. Empty: no fencing.
  # @schema secretName
  existingSecret: ""
  # How long a host must be silent before it is powered off, at least 30. 0: until it has been in the state ERROR for two minutes.
  # @schema {"minimum": 0, "maximum": 86400}
  silenceSeconds: 0

# Access by host name, to the web interface and the other services.
ingress:
  enabled: false
  # @schema dnsName
  className: ""
  # Host name of the web interface.
  # @schema ingressHost
  hostname: opennebula.local
  # Additional host names with the same path and certificate: [cloud.example.net].
  # @schema ingressHosts
  extraHosts: []
  # FireEdge only works below /fireedge, so OpenNebula needs its own host name and the path "/".
  # @schema {"pattern": "^/"}
  path: /
  # @schema {"enum": ["Prefix", "Exact", "ImplementationSpecific"]}
  pathType: Prefix
  # Largest request body, which limits uploads. "0": no limit; "": the controller's default. Sets annotations of ingress-nginx, NGINX
  # Inc. and haproxy-ingress; Traefik has no limit.
  # @schema {"pattern": "^([0-9]+[kKmMgG]?)?$"}
  bodySize: "0"
  # Idle timeout of connections in seconds, including consoles and uploads. 0: the controller's default. Sets annotations of
  # ingress-nginx, NGINX Inc., HAProxy, haproxy-ingress and Contour; docs/ingress.md says what others need.
  # @schema {"minimum": 0}
  timeoutSeconds: 3600
  # @schema stringMap
  annotations: {}
  # @schema labels
  labels: {}
  tls:
    # A new Ingress must choose. false: passwords cross the network in clear, unless a load balancer in front has the certificate.
    # @schema {"type": ["boolean", "string"], "enum": [true, false, ""]}
    enabled: ""
    # Empty: <fullname>-tls
    # @schema secretName
    secretName: ""
    # ClusterIssuer of cert-manager that issues the certificate.
    # @schema dnsName
    clusterIssuer: ""
    # Issuer of cert-manager in the release's namespace.
    # @schema dnsName
    issuer: ""
  # Certificates for individual host names, in Ingress syntax. All others use the certificate above.
  # @schema ingressTls
  extraTls: []
  #  - {hosts: [cloud.example.net], secretName: cloud-tls}
  # XML-RPC API, at /RPC2. The host name can be that of the web interface. This and the next two accept: hostname, annotations, and
  # secretName for your own certificate (otherwise one of the issuer, or that of the web interface).
  # @schema ingressService
  api: {}
  #  hostname: api.example.org
  # OneFlow, at /service and /service_template. The host name can be that of the web interface.
  # @schema ingressService
  oneflow: {}
  # OneGate. Needs its own host name; set its address for virtual machines in config.oned.ONEGATE_ENDPOINT.
  # @schema ingressService
  onegate: {}

# Routes of the Gateway API, which must be installed. Each accepts: enabled, kind (HTTPRoute or TCPRoute), apiVersion, parentRefs,
# hostnames, annotations, labels, matches, filters, timeouts, additionalRules. A new HTTPRoute must name its listener in parentRefs.
route:
  # Web interface.
  # @schema route
  fireedge:
    enabled: false
  #  parentRefs: [{name: my-gateway, namespace: gateways, sectionName: https}]
  #  hostnames: [opennebula.example.org]
  #  timeouts: {request: 0s}
  # XML-RPC API, by HTTPRoute or TCPRoute.
  # @schema route
  api:
    enabled: false
  # gRPC API, by GRPCRoute or TCPRoute. OpenNebula's own clients need a listener without TLS.
  # @schema grpcRoute
  grpc:
    enabled: false
  # @schema route
  oneflow:
    enabled: false
  # @schema route
  onegate:
    enabled: false

# Allowed connections of the pods. Requires a network plugin that enforces policies: see docs/network-policies.md.
networkPolicy:
  enabled: true
  # Clients of the web interface, the API, OneFlow and OneGate. Empty: everyone.
  # @schema networkPeers
  clients: []
  #  - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: traefik}}
  # Networks of the hypervisors, for ssh, consoles, monitoring and image transfers.
  # @schema cidrs
  hypervisors: [0.0.0.0/0, "::/0"]
  # Networks of the hosts' BMCs, for IPMI. They apply only with fencing.existingSecret.
  # @schema cidrs
  bmcs: [0.0.0.0/0, "::/0"]
  # Clients of the metrics and the status on port 8080. Empty: all pods in the release's namespace.
  # @schema networkPeers
  metrics: []
  # Networks that the front-end may reach on ports 80 and 443, for marketplaces and S3. Cloud metadata addresses are excluded.
  # @schema cidrs
  web: [0.0.0.0/0, "::/0"]
  # Additional rules for the front-end, in NetworkPolicy syntax. The API proxy gets those for ingress too.
  # @schema objects
  extraIngress: []
  # @schema objects
  extraEgress: []
  #  - to: [{ipBlock: {cidr: 192.0.2.53/32}}]
  #    ports: [{port: 636, protocol: TCP}]

# @section Federation

# Makes this release a zone of a federation, whose zones share users, groups, VDCs and ACLs. See docs/federation.md.
federation:
  # A federation has one master, which writes the shared tables. A slave joins with the Secret that `onepod zone link` prints on the
  # master. Empty: no federation, and only existingSecret below has an effect.
  # @schema {"enum": ["", "master", "slave"]}
  role: ""
  # Name of this zone: up to 63 letters, digits and `._-`. A master requires it. A slave takes its name from the link, and only
  # compares this value with that name.
  # @schema {"pattern": "^[A-Za-z0-9._-]{0,63}$"}
  name: ""
  # URL at which the other zones reach this zone's API: http://HOST:PORT/RPC2 (service.api), or https://HOST/RPC2 (ingress.api or
  # route.api). A master requires it. A slave takes its address from the link, and only compares this value with that address.
  # @schema {"pattern": "^(http://[^/@ ]+:[0-9]{1,5}/RPC2|https://[^/@ ]+/RPC2)?$"}
  address: ""
  # Secret that `onepod zone link` printed, with the keys link, one-key and oneadmin-password. The last two take precedence over
  # opennebula.existingSecret and opennebula.adminPassword. Empty: opennebula-federation for a slave, and no Secret otherwise. A zone
  # that leaves the federation must name the Secret here, because its database is encrypted with that one-key.
  # @schema secretName
  existingSecret: ""
  # The other zones, for the NetworkPolicies. The front-end and the preflight may connect to them, and they may connect to port 2633 in
  # addition to networkPolicy.clients. Empty: everyone.
  # @schema networkPeers
  peers: []
  #  - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: zone-b}}
  #  - ipBlock: {cidr: 198.51.100.0/24}
  # Ports in the addresses of the other zones, such as 443 or node ports, for the NetworkPolicies. 2633 and the port of federation.address are
  # always allowed.
  # @schema {"items": {"type": "integer", "minimum": 1, "maximum": 65535}}
  ports: []

# @section Pods

# The requests fit an idle front-end; memory usage grows with the number of VMs. uploads.maxSize is added to ephemeral-storage.
# There is no limit, because an out-of-memory kill leaves no error message.
# @schema resources
resources:
  requests:
    cpu: 200m
    memory: 768Mi
    ephemeral-storage: 256Mi

serviceAccount:
  # Its token is mounted only into the containers discover and route, never into the front-end's container.
  create: true
  # Empty: <fullname>, or "default" if create is false.
  # @schema dnsName
  name: ""
  # @schema stringMap
  annotations: {}

# Merged over the restricted defaults of pods and containers. null removes a field.
# @schema object
podSecurityContext: {}
# @schema object
securityContext: {}

# Number of front-ends: one is active, and the others are standbys. More than one require ReadWriteMany storage:
# see docs/high-availability.md. 0 stops OpenNebula.
# @schema {"minimum": 0, "maximum": 5}
replicas: 1

podDisruptionBudget:
  enabled: true
  # 1: a node drain may evict a front-end; with several replicas, only if another one can take over. 0: drains wait until you delete the pod.
  # @schema intOrPercent
  maxUnavailable: 1

# Schedule front-ends on different nodes, also those of other releases: "soft", "hard", or "" to disable.
# @schema {"enum": ["", "soft", "hard"]}
podAntiAffinityPreset: soft
# Takes precedence over the preset.
# @schema object
affinity: {}
# Empty: several front-ends prefer different zones.
# @schema objects
topologySpreadConstraints: []
# For all pods. Your labels are added; null removes one. `auto` selects the architecture of the published image,
# or any if it is multi-arch. Set it for an image of your own.
# @schema labels
nodeSelector:
  kubernetes.io/os: linux
  kubernetes.io/arch: auto
# For all pods. With several front-ends, Kubernetes evicts a pod from a lost node after 30 s instead of 5 min, unless you set a toleration for
# node.kubernetes.io/unreachable or node.kubernetes.io/not-ready.
# @schema objects
tolerations: []
priorityClassName: ""
runtimeClassName: ""
schedulerName: ""
# For all pods.
# @schema objects
hostAliases: []
#  - {ip: 192.0.2.11, hostnames: [kvm-1]}
dnsPolicy: ""
# @schema object
dnsConfig: {}

# Running operations, such as image transfers and migrations, get 30 s less than this to finish.
# With OneForm (7.2 and later), set 1800 or more: a stop also waits for running Terraform processes within this time.
# @schema {"minimum": 1}
terminationGracePeriodSeconds: 300
# @schema {"minimum": 0}
revisionHistoryLimit: 10
# @schema object
updateStrategy:
  type: RollingUpdate

# Periods, timeouts and thresholds of the chart's probes. null removes a probe.
probes:
  # Never restarts the pod, because the start may wait for its database, or migrate or restore it. A restart would only repeat the
  # work, and a restore that exceeds the limit would never complete. The log and /readyz report the progress.
  # @schema probe
  startup:
    periodSeconds: 1
    timeoutSeconds: 2
    failureThreshold: 2147483647
  # Every second, so that Services route to the front-end again as soon as its database responds.
  # @schema probe
  readiness:
    periodSeconds: 1
    timeoutSeconds: 3
    failureThreshold: 10
  # Checks only the event loop of PID 1, never the database.
  # @schema probe
  liveness:
    periodSeconds: 10
    timeoutSeconds: 5
    failureThreshold: 6

# Environment variables of the front-end's container. Its services get only those for proxies, CAs, time zone and locale
# (docs/configuration.md); see also services.environment. Use valueFrom for passwords, such as in the URL of a proxy.
# This value and the following `extra…` values accept a list or text; Helm renders templates in both.
# @schema tplObjects
extraEnv: []
#  - {name: TZ, value: Europe/Madrid}
#  - {name: HTTPS_PROXY, valueFrom: {secretKeyRef: {name: my-proxy, key: url}}}
# @schema tplObjects
extraEnvFrom: []
# @schema tplObjects
extraVolumes: []
# @schema tplObjects
extraVolumeMounts: []
# @schema tplObjects
extraInitContainers: []
# A sidecar must end on SIGTERM: see "Your own containers" in docs/upgrading.md.
# @schema tplObjects
extraContainers: []
# Additional objects of the release.
# @schema tplObjects
extraObjects: []

# Helm renders templates in the values.
# @schema stringMap
podAnnotations: {}
# @schema stringMap
podLabels: {}

# @section Monitoring

metrics:
  # Create a Service for the front-end's metrics.
  enabled: true
  # Metrics of hosts, virtual machines, datastores and networks at /metrics/opennebula, with the names of OpenNebula's own exporter. The
  # monitors below scrape them too.
  opennebula:
    enabled: false
    # Polling interval in seconds.
    # @schema seconds
    # @schema {"minimum": 10, "maximum": 86400}
    interval: 60
    # Port of these metrics. The default shares the port with the status and the pod's metrics.
    # @schema {"minimum": 1024, "maximum": 65535}
    port: 8080
    # Labels of the metric onepod_vm_info: name, user, group, host. Empty: no such metric. It adds a time series for each virtual machine, and
    # one more for each change.
    # @schema {"items": {"enum": ["name", "user", "group", "host"]}}
    vmLabels: []
  # ServiceMonitor for Prometheus Operator.
  serviceMonitor:
    enabled: false
    # Empty: the release's namespace.
    namespace: ""
    # @schema duration
    interval: 30s
    # @schema optionalDuration
    scrapeTimeout: ""
    # Labels that your Prometheus selects, such as {release: kube-prometheus-stack}.
    # @schema labels
    labels: {}
    # @schema stringMap
    annotations: {}
    # @schema objects
    relabelings: []
    # @schema objects
    metricRelabelings: []
  # PodMonitor, as an alternative without a Service.
  podMonitor:
    enabled: false
    namespace: ""
    # @schema duration
    interval: 30s
    # @schema optionalDuration
    scrapeTimeout: ""
    # @schema labels
    labels: {}
    # @schema stringMap
    annotations: {}
    # @schema objects
    relabelings: []
    # @schema objects
    metricRelabelings: []
  # Alerts for Prometheus Operator; each has a runbook in docs/runbooks.
  prometheusRule:
    enabled: false
    namespace: ""
    # @schema labels
    labels: {}
    # @schema stringMap
    annotations: {}
    # Names of alerts to omit.
    # @schema strings
    disabled: []
    # Additional labels for all alerts.
    # @schema stringMap
    alertLabels: {}
    # Base URL of the runbooks; the alert's name and .md are appended.
    # @schema url
    runbookUrl: https://github.com/pablodelarco/opennebula-kubernetes/blob/main/docs/runbooks
    # @schema objects
    additionalGroups: []
  # Grafana dashboard, in a ConfigMap for Grafana's sidecar.
  dashboard:
    enabled: false
    namespace: ""
    # @schema labels
    labels:
      grafana_dashboard: "1"
    # @schema stringMap
    annotations: {}
