# Configurations as JSON, on which the schema and onepod must agree.

no section:
  config: "{}"
  is_valid: true

a section that is null:
  config: '{"oned": null}'
  is_valid: true

changes of lists:
  config: '{"oned": {"A_ATTR+": ["a"], "VM_MAD-": "lxc", "TM_MAD": {"ARGUMENTS+": "-d a"}, "B/C-": 1}}'
  is_valid: true

a vector and a switch:
  config: '{"oned": {"DB": {"CONNECTIONS": 10}, "RPC_LOG": true}}'
  is_valid: true

a selected vector:
  config: '{"oned": {"VM_MAD[NAME=kvm]": {"TYPE": "kvm", "NEW": "x"}}}'
  is_valid: true

a key of a selected vector:
  config: '{"oned": {"VM_MAD[NAME=kvm]/TYPE": "kvm"}}'
  is_valid: true

unknown keys:
  config: '{"oned": {"SOMETHING_NEW": ["x"], "SOME/THING": 1}}'
  is_valid: true

nested keys of a YAML file:
  config: '{"fireedge": {"guacd": {"port": 4823}, "default_zone/id": 1}}'
  is_valid: true

a decided key as a path:
  config: '{"oned": {"DB/PASSWD": "x"}}'
  is_valid: false

a decided key in another case:
  config: '{"oned": {"db": {"Passwd": "x"}}}'
  is_valid: false

a decided key as symbols:
  config: '{"oneflow": {":log/:system": "syslog"}}'
  is_valid: false

a decided key in a map:
  config: '{"oned": {"DB": {"PASSWD": "x"}}}'
  is_valid: false

text for a selected vector:
  config: '{"oned": {"VM_MAD[NAME=kvm]": "kvm"}}'
  is_valid: false

an empty selected vector:
  config: '{"oned": {"VM_MAD[NAME=kvm]": {}}}'
  is_valid: false

a blank in a key:
  config: '{"oned": {"VM_MAD[NAME=kvm]": {"FULL NAME": "x"}}}'
  is_valid: false

a path that is too deep:
  config: '{"oned": {"VM_MAD/A/B": 1}}'
  is_valid: false

a blank in a name:
  config: '{"oned": {"TWO WORDS": 1}}'
  is_valid: false

a section as a list:
  config: '{"oned": []}'
  is_valid: false

a map that is added to a list:
  config: '{"oned": {"DB+": {"A": 1}}}'
  is_valid: false

the port of FireEdge:
  config: '{"fireedge": {"port": 80}}'
  is_valid: false

the port of OneKS:
  config: '{"oneks": {"server": {"port": 80}}}'
  is_valid: false

a misspelt section:
  config: '{"sunston": {}}'
  is_valid: false
