# A production setup: a standby, a database of your own, backups, TLS and alerts, and a cloud on VLANs and NFS.
# It needs these Secrets: database (password), backup (see docs/backups.md), cloud-tls, and opennebula-cloud (alice).
replicas: 2
persistence:
  shared:
    enabled: true
    storageClass: nfs
mariadb:
  enabled: false
externalDatabase:
  host: database.example.org
  existingSecret: database
  tls:
    mode: verify
backup:
  repository: s3:https://s3.example.org/opennebula
  existingSecret: backup
ingress:
  enabled: true
  hostname: cloud.example.org
  tls:
    enabled: true
    secretName: cloud-tls
service:
  hypervisors:
    type: LoadBalancer
metrics:
  opennebula:
    enabled: true
  podMonitor:
    enabled: true
  prometheusRule:
    enabled: true

cloud:
  clusters:
    production:
      # For the hosts' own systems.
      RESERVED_CPU: 200
      RESERVED_MEM: 5%

  hosts:
    kvm-1.example.org: &host {IM_MAD: kvm, VM_MAD: kvm, cluster: production}
    kvm-2.example.org: *host
    kvm-3.example.org: *host

  datastores:
    # Images stay on the front-end's volume, and are copied to the hosts.
    default:
      clusters: [default, production]
    files:
      clusters: [default, production]
    # The disks of running guests. Each host mounts the export itself: see docs/datastores.md.
    nfs:
      TYPE: SYSTEM_DS
      TM_MAD: shared
      BRIDGE_LIST: kvm-1.example.org kvm-2.example.org
      NFS_AUTO_ENABLE: "YES"
      NFS_AUTO_HOST: nfs.example.org
      NFS_AUTO_PATH: /export/system
      clusters: [production]

  networks:
    services:
      VN_MAD: 802.1Q
      PHYDEV: bond0
      VLAN_ID: 100
      NETWORK_MASK: 255.255.255.0
      GATEWAY: 198.51.100.1
      DNS: 198.51.100.2
      AR:
        - {TYPE: IP4, IP: 198.51.100.10, SIZE: 200}
      clusters: [production]
      group: developers
      permissions: "640"

  images:
    ubuntu-24.04:
      app: Ubuntu 24.04
      marketplace: OpenNebula Public
      permissions: "644"

  templates:
    ubuntu:
      CPU: 1
      VCPU: 2
      MEMORY: 2048
      DISK: {IMAGE: ubuntu-24.04, SIZE: 20480}
      NIC: {NETWORK: services}
      GRAPHICS: {TYPE: VNC, LISTEN: 0.0.0.0, RANDOM_PASSWD: "YES"}
      CONTEXT: {NETWORK: "YES", SSH_PUBLIC_KEY: "$USER[SSH_PUBLIC_KEY]"}
      group: developers
      permissions: "640"

  groups:
    developers: {}

  users:
    alice:
      groups: [developers]
      password: {secretKeyRef: {name: opennebula-cloud, key: alice}}
