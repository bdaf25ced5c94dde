# Values of `cloud`, and a part of their one error. The values are text, so that the planner gets them as they are typed.

an unknown section:
  cloud: "{host: {}}"
  error: "cloud.host: must be one of"

a section as a list:
  cloud: "{hosts: [kvm-1]}"
  error: "cloud.hosts: must be a map"

a misspelt cluster:
  cloud: "{hosts: {kvm-1: {cluster: defualt}}}"
  error: 'cloud.hosts.kvm-1.cluster: the cluster "defualt" is not declared: did you mean'

an option of another kind:
  cloud: "{hosts: {kvm-1: {clusters: [default]}}}"
  error: "cloud.hosts.kvm-1.clusters: there is no such option: did you mean cluster?"

a blank in the name of a host:
  cloud: "{hosts: {'a b': {}}}"
  error: "cloud.hosts.a b: the name of a host must not contain ' '"

an undeclared image:
  cloud: "{templates: {t: {DISK: [{SIZE: 1}, {IMAGE: x}]}}}"
  error: 'cloud.templates.t.DISK[1].IMAGE: the image "x" is not declared'

an absent image in use:
  cloud: "{images: {x: {ensure: absent}}, templates: {t: {DISK: {IMAGE: x}}}}"
  error: "cloud.templates.t.DISK[0].IMAGE: cloud.images.x has"

an attribute in lower case:
  cloud: "{templates: {t: {memory: 1}}}"
  error: "cloud.templates.t.memory: must be an attribute of OpenNebula in upper case"

a key in lower case:
  cloud: "{templates: {t: {OS: {arch: x}}}}"
  error: "cloud.templates.t.OS.arch: attributes are in upper case: write ARCH"

a nested vector:
  cloud: "{templates: {t: {OS: {A: {B: 1}}}}}"
  error: "cloud.templates.t.OS.A: must be a single value"

the end of CDATA:
  cloud: "{templates: {t: {A: 'a]]>b'}}}"
  error: "cloud.templates.t.A: OpenNebula cannot store"

a NUL character:
  cloud: '{templates: {t: {A: "\0"}}}'
  error: "cloud.templates.t.A: OpenNebula's API cannot carry the character U+0000"

a number with too many digits:
  cloud: "{templates: {t: {A: 12345678901234567890}}}"
  error: "cloud.templates.t.A: is a number with more digits"

permissions without quotes:
  cloud: "{templates: {t: {permissions: 644}}}"
  error: "cloud.templates.t.permissions: must be in quotes"

permissions with a leading zero:
  cloud: "{templates: {t: {permissions: 0644}}}"
  error: "cloud.templates.t.permissions: must be three octal digits in quotes"

an unknown value of ensure:
  cloud: "{templates: {t: {ensure: deleted}}}"
  error: "cloud.templates.t.ensure: must be present or absent"

names that differ only in case:
  cloud: "{groups: {Dev: {}, dev: {}}}"
  error: "cloud.groups.dev: differs only in case from Dev"

an absent built-in group:
  cloud: "{groups: {users: {ensure: absent}}}"
  error: "cloud.groups.users: OpenNebula cannot delete"

the groups of oneadmin:
  cloud: "{users: {oneadmin: {groups: [users]}}}"
  error: "cloud.users.oneadmin: the front-end manages this user"

serveradmin in another case:
  cloud: "{users: {ServerAdmin: {}}}"
  error: "cloud.users.ServerAdmin: the front-end manages this user"

a password in clear text:
  cloud: "{users: {a: {password: plain}}}"
  error: "cloud.users.a.password: must come from a Secret"

a missing Secret:
  cloud: "{users: {a: {password: {secretKeyRef: {name: other, key: a}}}}}"
  error: "cloud.users.a.password: it is missing"

a path as the key of a Secret:
  cloud: "{users: {a: {password: {secretKeyRef: {name: logins, key: ../a}}}}}"
  error: "cloud.users.a.password: must be {secretKeyRef"

a password with a blank:
  cloud: "{users: {a: {password: {secretKeyRef: {name: logins, key: blank}}}}}"
  error: "cloud.users.a.password: must not contain spaces"

a derived attribute:
  cloud: "{datastores: {d: {SHARED: YES}}}"
  error: "cloud.datastores.d.SHARED: OpenNebula sets this attribute itself"

a size beside a path:
  cloud: "{images: {i: {PATH: 'http://a/b', SIZE: 1}}}"
  error: "cloud.images.i.SIZE: follows from the file"

overlapping ranges of a network:
  cloud: "{networks: {a: {AR: [{TYPE: IP4, IP: 192.0.2.1, SIZE: 10}, {TYPE: IP4, IP: 192.0.2.10, SIZE: 1}]}}}"
  error: "cloud.networks.a.AR[1]: overlaps cloud.networks.a.AR[0]"

overlapping networks on a bridge:
  cloud: "{networks: {a: {BRIDGE: br0, AR: {TYPE: IP4, IP: 192.0.2.1, SIZE: 1}}, b: {BRIDGE: br0, AR: {TYPE: IP4, IP: 192.0.2.1, SIZE: 1}}}}"
  error: "cloud.networks.b.AR[0]: overlaps cloud.networks.a.AR[0]"

an invalid first address:
  cloud: "{networks: {a: {AR: [{TYPE: IP4, IP: 192.0.2.300, SIZE: 1}]}}}"
  error: "cloud.networks.a.AR[0].IP: must be the first address"

a range without a size:
  cloud: "{networks: {a: {AR: [{TYPE: IP4, IP: 192.0.2.1}]}}}"
  error: "cloud.networks.a.AR[0].SIZE: must be a number"

a range without a type:
  cloud: "{networks: {a: {AR: [{IP: 192.0.2.1, SIZE: 1}]}}}"
  error: "cloud.networks.a.AR[0].TYPE: must be one of"

an absent range without an address:
  cloud: "{networks: {a: {AR: [{TYPE: ETHER, ensure: absent}]}}}"
  error: "cloud.networks.a.AR[0].ensure: needs the first address"

a number that Helm reads as octal:
  cloud: "{networks: {a: {VLAN_ID: 0100}}}"
  error: 'cloud.networks.a.VLAN_ID: Helm reads "0100" as the number 64'

a former name that is still declared:
  cloud: "{clusters: {a: {}, b: {renamedFrom: a}}}"
  error: "cloud.clusters.b.renamedFrom: cloud.clusters.a is declared too"

ports in descending order:
  cloud: "{securityGroups: {a: {RULE: {PROTOCOL: TCP, RULE_TYPE: inbound, RANGE: '90:80'}}}}"
  error: "cloud.securityGroups.a.RULE[0].RANGE: must"

a repeated name:
  cloud: "{groups: {a: {}, a: {}}}"
  error: "cloud: not valid YAML"

an unknown key of a rule:
  cloud: "{securityGroups: {a: {RULE: {PROTOCOL: TCP, RULE_TYPE: inbound, PORT: 22}}}}"
  error: "cloud.securityGroups.a.RULE[0].PORT: must be one of"
