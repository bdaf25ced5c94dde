# A production setup: a standby, a database of your own, backups, TLS and alerts, and a cloud on VLANs with two tenants.
# It needs these Secrets: database (password), backup (see docs/backups.md), cloud-tls, and opennebula-cloud (alice, bob).
replicas: 2
# Calls wait during an upgrade or a drain, instead of failing.
apiProxy:
  enabled: true
persistence:
  shared:
    enabled: true
    # With csi-driver-nfs and root_squash, see "NFS" in docs/datastores.md.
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
  existingSecretKeys: {accessKeyId: access-key-id, secretAccessKey: secret-access-key}
  # While the backups succeed, a restore loses at most five minutes of the database. It brings back nothing of a datastore that
  # the hosts share: take snapshots of that storage for its images, and see docs/guest-backups.md.
  schedule: "*/5 * * * *"
# Traefik ends uploads after 60 s, unless you raise its readTimeout: see docs/uploads.md.
ingress:
  enabled: true
  hostname: cloud.example.org
  tls:
    enabled: true
    secretName: cloud-tls
  # For Terraform and the command line: ONE_XMLRPC=https://cloud.example.org/RPC2 and ONEFLOW_URL=https://cloud.example.org
  api: {hostname: cloud.example.org}
  oneflow: {hostname: cloud.example.org}
# Clients come only through the Ingress, which has TLS. Name the namespace of your ingress controller, which is kube-system on k3s
# and RKE2.
networkPolicy:
  clients:
    - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: traefik}}
service:
  hypervisors:
    type: LoadBalancer
hypervisors:
  # A load balancer that uses the addresses of the nodes would take their port 22.
  sshPort: 2222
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
    # The disks of running guests are on their hosts. With shared storage, OpenNebula needs the same TM_MAD for the images too.
    system:
      clusters: [default, production]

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
      # The load balancer has this address, so no guest gets it.
      held: [198.51.100.10]
      SECURITY_GROUPS: [web]
      clusters: [production]
      group: developers
      permissions: "640"
    reports:
      VN_MAD: 802.1Q
      PHYDEV: bond0
      VLAN_ID: 200
      NETWORK_MASK: 255.255.255.0
      GATEWAY: 203.0.113.1
      AR:
        - {TYPE: IP4, IP: 203.0.113.10, SIZE: 200}
      SECURITY_GROUPS: [ssh]
      clusters: [production]
      group: analysts
      permissions: "640"

  securityGroups:
    # This group allows everything, and otherwise every user could add it to a NIC. Each network then needs SECURITY_GROUPS.
    default:
      permissions: "600"
    ssh:
      RULE:
        - {RULE_TYPE: inbound, PROTOCOL: TCP, RANGE: 22}
        - {RULE_TYPE: outbound, PROTOCOL: ALL}
      group: analysts
      permissions: "640"
    web:
      RULE:
        - {RULE_TYPE: inbound, PROTOCOL: TCP, RANGE: "22,443"}
        - {RULE_TYPE: outbound, PROTOCOL: ALL}
      group: developers
      permissions: "640"

  images:
    ubuntu-24.04:
      app: Ubuntu 24.04
      marketplace: OpenNebula Public
      permissions: "644"
    web-data:
      TYPE: DATABLOCK
      SIZE: 10240
      group: developers
      permissions: "640"

  templates:
    web:
      CPU: 1
      VCPU: 2
      MEMORY: 2048
      DISK: [{IMAGE: ubuntu-24.04, SIZE: 20480}, {IMAGE: web-data}]
      NIC: {NETWORK: services}
      GRAPHICS: {TYPE: VNC, RANDOM_PASSWD: "YES"}
      CONTEXT: {NETWORK: "YES", SSH_PUBLIC_KEY: "$USER[SSH_PUBLIC_KEY]"}
      group: developers
      permissions: "640"

  # A VDC gives its groups what it lists. Neither lists the cluster, which would include the other tenant's network.
  vdcs:
    developers: {hosts: ["*"], datastores: [default, system], networks: [services]}
    analysts: {hosts: ["*"], datastores: [default, system], networks: [reports]}

  groups:
    developers:
      vdcs: [developers]
      VM_QUOTA: {VMS: 20, CPU: 20, MEMORY: 65536}
    analysts:
      vdcs: [analysts]
      create: [VM, TEMPLATE]
      VM_QUOTA: {VMS: 5, CPU: 10, MEMORY: 32768}

  users:
    alice:
      groups: [developers]
      adminOf: [developers]
      password: {secretKeyRef: {name: opennebula-cloud, key: alice}}
    bob:
      groups: [analysts]
      password: {secretKeyRef: {name: opennebula-cloud, key: bob}}
