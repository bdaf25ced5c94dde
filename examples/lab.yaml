# A lab: one hypervisor, a network on its bridge, and a guest to start. docs/tutorial.md uses this file.
service:
  hypervisors:
    type: NodePort

# The scheduler places a new virtual machine at once. Remove this in a cloud that creates several together: see docs/sizing.md.
config:
  oned:
    SCHED_MAX_WND_LENGTH: 1
    SCHED_RETRY_TIME: 1

cloud:
  hosts:
    # Its name or address. On a machine without /dev/kvm, both drivers are qemu.
    192.0.2.11: {IM_MAD: kvm, VM_MAD: kvm}

  networks:
    guests:
      VN_MAD: bridge
      BRIDGE: br0
      NETWORK_MASK: 255.255.255.0
      GATEWAY: 192.0.2.1
      AR:
        - {TYPE: IP4, IP: 192.0.2.100, SIZE: 10}

  images:
    guest:
      PATH: https://d24fmfybwxpuhu.cloudfront.net/ubuntu2204-7.0.0-0-20250528.qcow2
      DEV_PREFIX: vd

  # The guest has no password. To log in to it, give oneadmin your public key before you start it.
  # users:
  #   oneadmin: {SSH_PUBLIC_KEY: ssh-ed25519 AAAA... you@example.org}

  templates:
    guest:
      CPU: 0.5
      MEMORY: 768
      DISK: {IMAGE: guest}
      NIC: {NETWORK: guests}
      GRAPHICS: {TYPE: VNC, RANDOM_PASSWD: "YES"}
      CONTEXT:
        NETWORK: "YES"
        SET_HOSTNAME: $NAME
        SSH_PUBLIC_KEY: $USER[SSH_PUBLIC_KEY]
        TOKEN: "YES"
        REPORT_READY: "YES"
