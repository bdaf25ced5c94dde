cloud:
  vdcs:
    east: {clusters: [east], hosts: [kvm-1], datastores: ["*"], networks: [guests]}
  groups:
    developers: {FIREEDGE: {DEFAULT_VIEW: user, VIEWS: "user,cloud"}, vdcs: [east], VM_QUOTA: {VMS: 4, CPU: 2.5}}
    auditors: {vdcs: [default], create: [VM, DOCUMENT]}
  securityGroups:
    web:
      RULE:
        - {PROTOCOL: TCP, RULE_TYPE: inbound, RANGE: [22, "8000:8080"]}
        - {PROTOCOL: ALL, RULE_TYPE: outbound, NETWORK_ID: guests}
  users:
    oneadmin: {SSH_PUBLIC_KEY: ssh-ed25519 AAAA admin@example.org}
    alice:
      groups: [developers, auditors]
      adminOf: [developers]
      DATASTORE_QUOTA: {ID: default, SIZE: 1024}
      password: {secretKeyRef: {name: logins, key: alice}}
      SSH_PASSPHRASE: {secretKeyRef: {name: logins, key: passphrase}}
    bob: {driver: ldap}
  clusters:
    east: {RESERVED_CPU: 100}
    west: {}
  hosts:
    kvm-1: {IM_MAD: dummy, VM_MAD: kvm, cluster: east, RACK: a1}
    kvm-2: {IM_MAD: dummy}
  datastores:
    default: {SAFE_DIRS: /var/tmp /srv, clusters: [default, east]}
    scratch: {id: 100, TYPE: system_ds, TM_MAD: dummy, clusters: [east]}
    pictures: {TYPE: IMAGE_DS, DS_MAD: fs, TM_MAD: local, COMPATIBLE_SYS_DS: scratch, clusters: [east, west], owner: alice, group: developers, permissions: "664"}
  networks:
    guests:
      VN_MAD: bridge
      BRIDGE: br0
      GATEWAY: 192.0.2.1
      AR:
        - {TYPE: IP4, IP: 192.0.2.100, SIZE: 10}
        - {TYPE: IP6_STATIC, IP6: "2001:DB8:0::100", PREFIX_LENGTH: 64, SIZE: 10}
        - {TYPE: ETHER, SIZE: 5}
        - {TYPE: ETHER, SIZE: 6}
      clusters: [east, west]
      permissions: "644"
    tagged: {VN_MAD: 802.1Q, PHYDEV: eth0, AUTOMATIC_VLAN_ID: YES, SECURITY_GROUPS: [default, web], owner: alice}
  images:
    system: {PATH: "http://127.0.0.1:8099/system.img", datastore: pictures, DEV_PREFIX: vd, owner: alice, permissions: "644"}
    blank: {TYPE: DATABLOCK, SIZE: 1, PERSISTENT: YES}
  templates:
    small:
      CPU: 0.5
      MEMORY: 1048576
      DESCRIPTION: "a \"quote\", <b>&amp;</b> $x # ñ\nsecond line \\\" and a backslash\\"
      DISK: [{IMAGE: system}, {TYPE: swap, SIZE: 64}]
      NIC: {NETWORK: guests}
      CONTEXT:
        NETWORK: YES
        PASSWORD: {secretKeyRef: {name: logins, key: passphrase}}
      group: developers
