# Every switch turned away from its default: what the charts' tests render beside the defaults.
global:
  imageRegistry: registry.example.org
  imagePullSecrets:
  - one
  - name: two
  storageClass: slow
fullnameOverride: cloud
commonLabels:
  owner: platform
commonAnnotations:
  contact: platform@example.org
opennebula:
  hostname: cloud.example.org
fencing:
  existingSecret: bmc
  silenceSeconds: 60
proxy:
  url: http://proxy.example.org:3128
  exclude: [.example.org]
extraCAs:
  - configMapKeyRef: {name: company-ca, key: ca.crt}
services:
  environment:
    all: [{name: AWS_REGION, value: eu-west-1}]
auth:
  default: ldap
  ldap:
    order: [[main, replica]]
    servers:
      main:
        host: ldap.example.org
        encryption: simple_tls
        base: dc=example,dc=org
        user: cn=opennebula,dc=example,dc=org
        password: {secretKeyRef: {name: ldap, key: password}}
      replica: {host: 192.0.2.7, base: "dc=example,dc=org"}
  saml:
    acs_url: https://cloud.example.org/fireedge/api/auth/acs
    providers:
      okta: {issuer: "http://www.okta.com/a", idp_cert: MIIBAAAA}
files:
  /etc/one/auth/x509_auth.conf:
    secretKeyRef: {name: auth, key: x509_auth.conf}
  /var/lib/one/remotes/hooks/alert.sh:
    configMapKeyRef: {name: hooks, key: alert.sh}
ssh:
  knownHosts: 'node1 ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ

    '
mariadb:
  options:
    innodb-buffer-pool-size: 1G
  persistence:
    size: 50Gi
    storageClass: fast
  metrics:
    enabled: true
    podMonitor:
      enabled: true
  commonLabels:
    owner: platform
replicas: 2
apiProxy:
  enabled: true
persistence:
  accessModes: [ReadWriteMany]
  size: 100Gi
  storageClass: fast
  annotations:
    a: b
oneflow:
  enabled: false
onegate:
  enabled: false
oneform:
  enabled: false
oneks:
  enabled: true
monitord:
  port: 30124
  advertisedAddress: 192.0.2.1
service:
  type: NodePort
  api:
    type: LoadBalancer
    annotations:
      a: b
    loadBalancerSourceRanges:
    - 192.0.2.0/24
  monitord:
    type: NodePort
ingress:
  enabled: true
  className: nginx
  hostname: cloud.example.org
  annotations:
    a: b
  tls:
    enabled: true
    clusterIssuer: letsencrypt
  api:
    hostname: api.example.org
route:
  fireedge:
    enabled: true
    parentRefs:
    - name: gateway
    hostnames:
    - cloud.example.org
  api:
    enabled: true
    kind: TCPRoute
    parentRefs:
    - name: gateway
  grpc:
    enabled: true
    parentRefs:
    - name: gateway
networkPolicy:
  clients:
  - namespaceSelector: {}
  hypervisors:
  - 192.0.2.0/24
  metrics:
  - namespaceSelector: {}
config:
  oned:
    DB/CONNECTIONS: 50
    VM_MAD[NAME=kvm]/ARGUMENTS: -t 15
  monitord:
    DB/CONNECTIONS: 20
log:
  format: json
debug: true
resources:
  limits:
    memory: 4Gi
serviceAccount:
  annotations:
    a: b
podDisruptionBudget:
  maxUnavailable: 0
podAntiAffinityPreset: hard
topologySpreadConstraints:
- maxSkew: 1
  topologyKey: zone
  whenUnsatisfiable: ScheduleAnyway
revisionHistoryLimit: 3
updateStrategy:
  type: OnDelete
terminationGracePeriodSeconds: 90
hostAliases:
- ip: 192.0.2.11
  hostnames:
  - kvm-1
dnsPolicy: ClusterFirst
dnsConfig:
  options:
  - name: ndots
    value: '1'
extraEnv:
- name: TZ
  value: Europe/Madrid
extraEnvFrom:
- configMapRef:
    name: more
    optional: true
extraVolumes:
- name: more
  emptyDir: {}
extraVolumeMounts:
- name: more
  mountPath: /more
  readOnly: true
extraObjects:
- apiVersion: v1
  kind: ConfigMap
  metadata:
    name: '{{ .Release.Name }}-more'
  data:
    a: b
podAnnotations:
  a: b
podLabels:
  team: cloud
priorityClassName: high
nodeSelector:
  zone: a
tolerations:
- key: dedicated
  operator: Exists
metrics:
  opennebula: {enabled: true, port: 8090, vmLabels: [name, host]}
  serviceMonitor:
    enabled: true
  prometheusRule:
    enabled: true
  dashboard:
    enabled: true
