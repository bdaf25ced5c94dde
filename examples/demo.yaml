# What `make up` shows: a small cloud that needs no hypervisor and no download. Its host and datastores have OpenNebula's dummy drivers,
# which report success and do nothing: a virtual machine goes through all of its states, but no guest runs.
config:
  oned:
    VM_MAD[NAME=dummy]: {SUNSTONE_NAME: Dummy, EXECUTABLE: one_vmm_dummy, TYPE: xml}
    # The scheduler places a new virtual machine at once.
    SCHED_MAX_WND_LENGTH: 1
    SCHED_RETRY_TIME: 1
  monitord:
    IM_MAD[NAME=dummy]: {SUNSTONE_NAME: Dummy, EXECUTABLE: one_im_sh, ARGUMENTS: "-r 3 -t 15 -w 90 dummy", THREADS: 0}
cloud:
  groups:
    developers: {vdcs: [default]}
  users:
    # Without a password, nobody can log in until `oneuser passwd demo` sets one.
    demo: {groups: [developers]}
  clusters:
    # In the cluster "default", the scheduler could choose the built-in datastores, which need a real host.
    dummy: {}
  hosts:
    dummy-host:
      IM_MAD: dummy
      cluster: dummy
      LABELS: dummy
      DESCRIPTION: A dummy that only pretends to run virtual machines.
  datastores:
    dummy-system: {TYPE: SYSTEM_DS, TM_MAD: dummy, clusters: [dummy]}
    dummy-images: {TYPE: IMAGE_DS, DS_MAD: dummy, TM_MAD: dummy, clusters: [dummy]}
  networks:
    guests:
      VN_MAD: bridge
      BRIDGE: br0
      AR:
        - {TYPE: IP4, IP: 192.0.2.100, SIZE: 50}
      clusters: [default, dummy]
      group: developers
      permissions: "640"
  images:
    dummy-disk: {TYPE: DATABLOCK, SIZE: 16, datastore: dummy-images, group: developers, permissions: "640"}
  templates:
    small:
      CPU: 1
      MEMORY: 512
      DISK: {IMAGE: dummy-disk}
      NIC: {NETWORK: guests}
      group: developers
      permissions: "640"
