# Overrides of server.conf. The outcome is the value that is written, as JSON, or the error.

a number in quotes:
  entry: 'log/level: "3"'
  outcome: "3"

a number for a map:
  entry: "log: 3"
  outcome: "log must be a map, {KEY: value}"

a switch in quotes:
  entry: 'force: "no"'
  outcome: "false"

a number for a switch:
  entry: "force: 1"
  outcome: force must be true or false, and it is 1

a switch for text:
  entry: "mode: true"
  outcome: '"true"'

a number in a list:
  entry: "actions: [a, 1]"
  outcome: '["a","1"]'

text for a list:
  entry: "attrs: A"
  outcome: 'attrs must be a list, and it is "A"'

a host name for a URL:
  entry: "ssl_server: gate.example"
  outcome: 'ssl_server must be a URL that begins with https://, and it is "gate.example"'

a word for a switch:
  entry: "extended: often"
  outcome: 'extended must be true or false, and it is "often"'

a word for a permission:
  entry: "permissions/vm/update: often"
  outcome: 'permissions/vm/update must be true or false, and it is "often"'
