# What `make up` shows: a small cloud that needs no hypervisor and no download.
cloud:
  groups:
    developers: {}
  users:
    # Without a password, nobody can log in until `oneuser passwd demo` sets one.
    demo: {groups: [developers]}
  networks:
    guests:
      VN_MAD: bridge
      BRIDGE: br0
      AR:
        - {TYPE: IP4, IP: 192.0.2.100, SIZE: 50}
      group: developers
      permissions: "640"
  images:
    blank: {TYPE: DATABLOCK, SIZE: 16, group: developers, permissions: "640"}
  templates:
    small:
      CPU: 1
      MEMORY: 512
      DISK: {IMAGE: blank}
      NIC: {NETWORK: guests}
      group: developers
      permissions: "640"
