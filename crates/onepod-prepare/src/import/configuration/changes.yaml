single values and vectors:
  file: oned.conf
  default: &oned |
    PORT = 2633
    MANAGER_TIMER = 15
    DB = [ BACKEND = "sqlite", TIMEOUT = 2500 ]
    VM_MAD = [ NAME = "kvm", ARGUMENTS = "-t 15 kvm", TYPE = "kvm" ]
    VM_MAD = [ NAME = "lxc", TYPE = "xml" ]
    VM_MAD = [ NAME = "qemu", TYPE = "xml" ]
  own: |
    PORT = 2634
    MANAGER_TIMER = 30
    MANAGER_TIMER = 60
    DB = [ BACKEND = "mysql", PASSWD = "hunter2", TIMEOUT = 5000 ]
    VM_MAD = [ NAME = "kvm", ARGUMENTS = "-t 30 kvm" ]
    VM_MAD = [ NAME = "dummy", TYPE = "xml" ]
    VM_MAD = [ NAME = "vcenter", EXECUTABLE = "one_vcenter" ]
    MARKET_MAD_CONF = [ NAME = "x", API_TOKEN = "hunter2" ]
    # end
  release: {oned.conf: *oned}
  values:
    config:
      oned:
        DB/TIMEOUT: "5000"
        MANAGER_TIMER: "30"
        VM_MAD-: [lxc, qemu]
        VM_MAD[NAME=dummy]: {NAME: dummy, TYPE: xml}
        VM_MAD[NAME=kvm]/ARGUMENTS: -t 30 kvm
  comments: [has a secret, does not read it, PORT of oned.conf is left out, TYPE of oned.conf was removed]

lists keep the new entries of this release:
  file: oned.conf
  default: |
    VM_RESTRICTED_ATTR = "A"
    VM_RESTRICTED_ATTR = "B"
    VM_RESTRICTED_ATTR = "VCENTER"
    AUTH_MAD = [ AUTHN = "ssh,x509" ]
    TM_MAD = [ ARGUMENTS = "-t 15 -d ssh,vcenter" ]
    DATASTORE_MAD = [ ARGUMENTS = "-t 15 -d fs,vcenter -s ssh,ceph" ]
  own: |
    VM_RESTRICTED_ATTR = "A"
    VM_RESTRICTED_ATTR = "BILLING_CLASS"
    QUOTA_VM_ATTRIBUTE = "LICENSES"
    AUTH_MAD = [ AUTHN = "ssh,radius" ]
    TM_MAD = [ ARGUMENTS = "-t 15 -d ssh,vcenter,linstor" ]
    DATASTORE_MAD = [ ARGUMENTS = "-t 30 -d fs,vcenter,linstor -s ssh" ]
  release:
    oned.conf: |
      VM_RESTRICTED_ATTR = "A"
      VM_RESTRICTED_ATTR = "B"
      VM_RESTRICTED_ATTR = "NIC/VLAN_TAGGED_ID"
      AUTH_MAD = [ AUTHN = "ssh,x509,saml" ]
      TM_MAD = [ ARGUMENTS = "-t 15 -d ssh,local" ]
      DATASTORE_MAD = [ ARGUMENTS = "-t 15 -d fs,netapp -s ssh,local,ceph" ]
  values:
    config:
      oned:
        VM_RESTRICTED_ATTR+: [BILLING_CLASS]
        VM_RESTRICTED_ATTR-: [B]
        QUOTA_VM_ATTRIBUTE+: [LICENSES]
        AUTH_MAD/AUTHN+: [radius]
        AUTH_MAD/AUTHN-: [x509]
        TM_MAD/ARGUMENTS+: -d linstor
        DATASTORE_MAD/ARGUMENTS: -t 30 -d fs,netapp,linstor -s ssh,local

addresses and Raft become comments, and leave no empty section:
  file: oned.conf
  default: FEDERATION = [ SERVER_ID = -1 ]
  own: |
    HOSTNAME = old.example.org
    ONEGATE_ENDPOINT = "http://192.0.2.5:5030"
    FEDERATION = [ SERVER_ID = 0 ]
    SITE_URL = "http://192.0.2.5/site"
  values: null
  comments: [SITE_URL of oned.conf names the old machine, Raft, docs/hypervisors.md, docs/hypervisors.md]

the address of the hosts' proxy stays:
  file: oned.conf
  default: ""
  own: ONEGATE_ENDPOINT = "http://169.254.16.9:5030"
  values: {config: {oned: {ONEGATE_ENDPOINT: "http://169.254.16.9:5030"}}}

the scheduler of 6.10:
  file: sched.conf
  default: "MAX_HOST = 1\nLIVE_RESCHEDS = 0\nMAX_VM = 5000\nDEFAULT_SCHED = [ POLICY = 1 ]"
  own: "MAX_DISPATCH = 0\nMAX_HOST = 4\nLIVE_RESCHEDS = 1\nMAX_VM = 9\nDEFAULT_SCHED = [ POLICY = 3, RANK = FREE_CPU ]"
  release:
    oned.conf: "MAX_ACTIONS_PER_HOST = 1\nLIVE_RESCHEDS = 0"
    schedulers/rank.conf: "MAX_HOST = 1\nDEFAULT_SCHED = [ POLICY = 1 ]"
  values:
    config:
      oned: {MAX_ACTIONS_PER_CLUSTER: "2147483647", MAX_ACTIONS_PER_HOST: "4", LIVE_RESCHEDS: "1"}
      rank: {MAX_HOST: "4", DEFAULT_SCHED/POLICY: "3", DEFAULT_SCHED/RANK: FREE_CPU}
  comments: ["MAX_VM of sched.conf was changed, but this release does not read it"]

a file of YAML:
  file: oneflow-server.conf
  default: &oneflow ":host: 127.0.0.1\n:log:\n  :level: 2\n:actions: [a]\n:core_auth: cipher"
  own: ":host: 0.0.0.0\n:log:\n  :level: 3\n:actions: [a, b]"
  release: {oneflow-server.conf: *oneflow}
  values: {config: {oneflow: {actions+: [b], log/level: 3}}}
  comments: [core_auth of oneflow-server.conf was removed, it listens on all addresses]

the size of uploads is a value of the chart:
  file: fireedge/sunstone/sunstone-server.conf
  default: "tmpdir: /var/tmp"
  own: "tmpdir: /var/tmp\nmax_upload_file_size: 53687091200"
  values: {uploads: {maxSize: "53687091200"}}

so is the port of monitord:
  file: monitord.conf
  default: ""
  own: NETWORK = [ PORT = 4200 ]
  values: {monitord: {port: 4200}}

a file that the releases share arrives whole:
  file: vmm_exec/vmm_exec_kvm.conf
  default: "# 2024\nOS = [ ARCH = x86_64 ]"
  own: "  # ours: {{ x }}\n\nOS = [ MACHINE = q35 ]"
  release: {vmm_exec/vmm_exec_kvm.conf: "# 2026\nOS = [ ARCH = x86_64 ]"}
  values: {files: {/etc/one/vmm_exec/vmm_exec_kvm.conf: {content: "  # ours: {{ x }}\n\nOS = [ MACHINE = q35 ]\n"}}}

a file that has moved and differs:
  file: fireedge/sunstone/user/vm-tab.yaml
  default: "a: 1"
  own: "a: 2"
  release: {fireedge/sunstone/views/user/vm-tab.yaml: "a: 1\nb: 1"}
  values: null
  comments: [the pod's /etc/one/fireedge/sunstone/views/user/vm-tab.yaml]

a file with a secret:
  file: defaultrc
  default: A=1
  own: PASSWORD=hunter2
  release: {defaultrc: A=1}
  values: null
  comments: [may have a secret]

a file of the old Sunstone:
  file: sunstone-server.conf
  default: ":port: 9869"
  own: ":port: 80"
  values: null
  comments: [this release does not read it]

labels:
  file: sunstone-views.yaml
  default: "labels_groups:\n  default:"
  own: "labels_groups:\n  default:\n  users: [a b/c, a b]"
  values:
    files:
      /etc/one/fireedge/sunstone/default-labels.yaml: {content: "group: {\"users\":{\"a_b\":{\"c\":{}}}}\nuser: {}\n"}
  comments: [Only its labels]

a file that the values already give:
  file: site.conf
  own: "password: hunter2"
  given: [site.conf]
  values: null
