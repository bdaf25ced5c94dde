# OpenNebula's settings, files and zones. validation.rs explains the fields.

# Settings of OpenNebula that other values of the chart set.
the database server in config:
  values: {config: {oned: {DB/SERVER: db}}}
  refused: ["cannot be set here: set externalDatabase.host instead"]
monitord's port in config:
  values: {config: {monitord: {Network/Port: 4124}}}
  warned: [monitord.port]
the size of uploads in config:
  values: {config: {sunstone: {max_upload_file_size: 1}}}
  warned: [set uploads.maxSize instead]

# Files of the user's own.
a file outside of OpenNebula's directories:
  values: {files: {/etc/passwd: {content: ""}}}
  refused: [/etc/passwd]
a path that leaves /etc/one:
  values: {files: {/etc/one/../passwd: {content: ""}}}
  refused: [/etc/one/../passwd]
a file with two sources:
  values: {files: {/etc/one/a: {content: "", secretKeyRef: {name: a, key: b}}}}
  refused: [~1etc~1one~1a]

# The way to the outside.
a proxy with a password:
  values: {proxy: {url: "http://user:word@proxy:3128"}}
  refused: [/proxy/url]
a proxy without a scheme:
  values: {proxy: {url: "proxy:3128"}}
  refused: [/proxy/url]
a CA without its key in the ConfigMap:
  values: {extraCAs: [{configMapKeyRef: {name: a}}]}
  refused: [/extraCAs/0]
a password in the environment of services:
  values: {services: {environment: {all: [{name: DB_PASSWORD, value: secret123}]}}}
  refused: ["services.environment.all has a password"]

# All spellings of a setting get the same checks.
monitord's port as a nested map:
  values: {config: {monitord: {network: {port: 1}}}}
  warned: [set monitord.port instead]
the size of uploads as a Ruby symbol:
  values: {config: {sunstone: {":max_upload_file_size": 1}}}
  warned: [set uploads.maxSize instead]
guacd's port as Ruby symbols:
  values: {config: {fireedge: {":guacd": {":port": 2633}}}}
  refused: [config.fireedge.guacd.port is 2633]
oned's port in lower case:
  values: {config: {oned: {port: 1}}}
  refused: [cannot be set here]
one setting in two spellings:
  values: {config: {oned: {LOG/DEBUG_LEVEL: 1, log: {debug_level: 2}}}}
  refused: [has LOG/DEBUG_LEVEL twice]

# A federation. onepod checks the combinations.
an unknown role:
  values: {federation: {role: primary}}
  refused: [/federation/role]
a space in a zone's name:
  values: {federation: {name: "zone a"}}
  refused: [/federation/name]
a zone's address without a scheme:
  values: {federation: {address: "a.example.org:2633"}}
  refused: [/federation/address]
a zone's address without a port:
  values: {federation: {address: "http://a.example.org/RPC2"}}
  refused: [/federation/address]
an invalid name of the link's Secret:
  values: {federation: {existingSecret: Link}}
  refused: [/federation/existingSecret]
a peer as text:
  values: {federation: {peers: [192.0.2.0/24]}}
  refused: [/federation/peers/0]
port 0 of a zone:
  values: {federation: {ports: [0]}}
  refused: [/federation/ports/0]
a master with an IPv6 address:
  values: {federation: {role: master, name: A_1.b-c, address: "http://[2001:db8::1]:2633/RPC2"}}
a slave with two front-ends and no key of its own:
  values: {federation: {role: slave}, replicas: 2, persistence: {shared: {enabled: true}}, opennebula: {existingSecret: mine, existingSecretKeys: {oneKey: ""}}}

OneForm's address in config:
  values: {config: {oneform: {server: {bind: 0.0.0.0}}}}
  warned: [config.oneform has server/bind]
no server_cipher:
  values: {config: {oned: {AUTH_MAD/AUTHN-: server_cipher}}}
  warned: [must contain server_cipher]
