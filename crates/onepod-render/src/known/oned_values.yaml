# Overrides of oned.conf. The outcome is the value that is written, as JSON, or the error.

a word for a number:
  entry: "MAX_CONN: many"
  outcome: 'MAX_CONN must be a whole number, and it is "many"'

a number in quotes:
  entry: 'MAX_CONN: "20"'
  outcome: '"20"'

a fraction for a whole number:
  entry: "DB/CONNECTIONS: 2.5"
  outcome: DB/CONNECTIONS must be a whole number, and it is 2.5

a negative number:
  entry: "DB/ERRORS_LIMIT: -1"
  outcome: "-1"

a number for a vector:
  entry: "DB: 5"
  outcome: "DB must be a map, {KEY: value}"

a fraction for a cost:
  entry: "DEFAULT_COST: {CPU_COST: 0.5}"
  outcome: "0.5"

a switch:
  entry: "RPC_LOG: true"
  outcome: "true"

a switch in quotes:
  entry: "RPC_LOG: 'True'"
  outcome: "true"

a number with a leading zero:
  entry: "MAX_CONN: 010"
  outcome: '"010"'

a word for a switch:
  entry: "RPC_LOG: maybe"
  outcome: 'RPC_LOG must be YES or NO, and it is "maybe"'

a switch for the persistence of images:
  entry: "DEFAULT_IMAGE_PERSISTENT: true"
  outcome: "true"

a switch for a key that also takes words:
  entry: "TM_MAD_CONF[NAME=a]/ALLOW_ORPHANS: false"
  outcome: "false"

a word for a key that also takes switches:
  entry: "TM_MAD_CONF[NAME=a]/ALLOW_ORPHANS: mixed"
  outcome: '"mixed"'

a switch for text:
  entry: "DEFAULT_AUTH: false"
  outcome: DEFAULT_AUTH must be text, and it is false (put words such as yes, no, on and off in quotes, or YAML reads a switch)

a hexadecimal number for text:
  entry: "PCI_PASSTHROUGH_BUS: 0x0a"
  outcome: PCI_PASSTHROUGH_BUS must be text, and it is 10 (put it in quotes, or YAML reads a number)

a misspelt URL with a password:
  entry: 'ONEGATE_ENDPOINT: "htp://u:hunter2@gate.example"'
  outcome: 'ONEGATE_ENDPOINT must be a URL that begins with http://, and it is "htp://***@gate.example"'

an https URL:
  entry: "ONEGATE_ENDPOINT: https://gate.example"
  outcome: '"https://gate.example"'

a list for names with commas:
  entry: "AUTH_MAD/AUTHN: [ssh, server_cipher]"
  outcome: '"ssh,server_cipher"'

a list for text:
  entry: "AUTH_MAD/ARGUMENTS: [a, b]"
  outcome: AUTH_MAD/ARGUMENTS must be text, and it is a list

a list for a repeated attribute:
  entry: "VM_RESTRICTED_ATTR: [A, B]"
  outcome: '["A","B"]'

a list of one:
  entry: "HOST_ENCRYPTED_ATTR: [A]"
  outcome: '["A"]'
