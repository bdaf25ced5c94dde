oned:
  db/connections: 10
  DB: {TIMEOUT: 2500}
  VM_MAD[NAME=kvm]/ARGUMENTS: "-t 15 kvm"
  VM_MAD[NAME=dummy]: {executable: one_vmm_dummy, THREADS: 0}
  VM_MAD[NAME=dummy]/TYPE: xml
  A[B=x]/y=[z]/C: 1
  A[B=]/C: 1
monitord:
  PROBES_PERIOD/BEACON_HOST: "60"
onegate:
  :permissions:
    :vm: {:show: false}
  :log/level: 3
