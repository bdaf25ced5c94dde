# Values of `cloud` with which a release has run, and a part of their warning.

a user that looks disabled:
  cloud: "{users: {carol: {ENABLED: false}}}"
  warning: "cloud.users.carol.ENABLED has no effect in OpenNebula"

a comma without quotes:
  cloud: "{networks: {a: {VLAN_TAGGED_ID: 100,200}}}"
  warning: "cloud.networks.a.200 has no value"

overlapping networks in a VLAN:
  cloud: "{networks: {a: {VN_MAD: 802.1Q, PHYDEV: bond0, VLAN_ID: 100, AR: {TYPE: IP4, IP: 192.0.2.1, SIZE: 1}}, b: {VN_MAD: 802.1Q, PHYDEV: bond0, VLAN_ID: 100, AR: {TYPE: IP4, IP: 192.0.2.1, SIZE: 1}}}}"
  warning: "cloud.networks.b.AR[0]: overlaps cloud.networks.a.AR[0]"

an undeclared security group:
  cloud: "{networks: {a: {SECURITY_GROUPS: [default, web]}}}"
  warning: 'cloud.networks.a.SECURITY_GROUPS: the security group "web" is not'

a word as a limit:
  cloud: "{groups: {a: {VM_QUOTA: {VMS: many}}}}"
  warning: "cloud.groups.a.VM_QUOTA.VMS: must be a limit"

a fraction of a VM:
  cloud: "{groups: {a: {VM_QUOTA: {VMS: 1.5, CPU: 1.5}}}}"
  warning: "cloud.groups.a.VM_QUOTA.VMS: must be a whole number"

an unknown key of a quota:
  cloud: "{groups: {a: {DATASTORE_QUOTA: {ID: default, SIZES: 1}}}}"
  warning: "cloud.groups.a.DATASTORE_QUOTA.SIZES: must be one of ID, IMAGES, SIZE"

a hexadecimal number:
  cloud: "{templates: {t: {PCI: {VENDOR: 0x10de}}}}"
  warning: "cloud.templates.t.PCI.VENDOR must be in quotes"

a misspelt quota:
  cloud: "{groups: {a: {VM_QOUTA: {VMS: 4}}}}"
  warning: "cloud.groups.a.VM_QOUTA.VMS: is no quota: did you mean VM_QUOTA?"

a decimal comma:
  cloud: "{templates: {half: {CPU: '0,5', MEMORY: 64}}}"
  warning: "cloud.templates.half.CPU"

a space between thousands:
  cloud: "{templates: {a: {CPU: 1, MEMORY: 1 024}}}"
  warning: "must have only digits"
