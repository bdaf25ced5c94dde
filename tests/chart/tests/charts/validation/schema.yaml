# Names and types of values. validation.rs explains the fields.

# Unknown names.
a misspelt group:
  values: {ingres: {enabled: true}}
  refused: ["'ingres' not allowed"]
hostName with a capital letter:
  values: {opennebula: {hostName: x}}
  refused: ["'hostName' not allowed"]
password for adminPassword:
  values: {opennebula: {password: x}}
  refused: ["'password' not allowed"]
storageClassName for storageClass:
  values: {persistence: {storageClassName: fast}}
  refused: ["'storageClassName' not allowed"]
replicas of the database:
  values: {mariadb: {primary: {replicas: 3}}}
  refused: ["'replicas' not allowed"]
user for username:
  values: {mariadb: {auth: {user: x}}}
  refused: ["'user' not allowed"]
an unknown Service:
  values: {service: {sunstone: {}}}
  refused: ["'sunstone' not allowed"]
request for requests:
  values: {resources: {request: {cpu: 1}}}
  refused: ["'request' not allowed"]
a misspelt section of config:
  values: {config: {fireegde: {}}}
  refused: ["'fireegde' not allowed"]
a space in the name of a setting:
  values: {config: {oned: {DB CONNECTIONS: 1}}}
  refused: ["'DB CONNECTIONS' not allowed"]
a space in the attribute of a driver:
  values: {config: {oned: {"VM_MAD[NAME=dummy]": {FULL NAME: x}}}}
  refused: ["'FULL NAME' not allowed"]

# Types and formats.
an LDAP server without a base:
  values: {auth: {ldap: {servers: {a: {host: a}}}}}
  refused: [base]
an LDAP password as text:
  values: {auth: {ldap: {servers: {a: {host: a, base: b, password: secret}}}}}
  refused: [/auth/ldap/servers/a/password]
a replicaCount of two:
  values: {replicaCount: 2}
  refused: [replicaCount]
a misspelt type of Service:
  values: {service: {type: Nodeport}}
  refused: [/service/type]
a port above the range:
  values: {monitord: {port: 99999}}
  refused: [/monitord/port]
a port as text:
  values: {externalDatabase: {port: "3306"}}
  refused: [/externalDatabase/port]
a database host with a scheme:
  values: {externalDatabase: {host: "mysql://db"}}
  refused: [/externalDatabase/host]
a boolean as text:
  values: {ingress: {enabled: "true"}}
  refused: [/ingress/enabled]
a relative path of the Ingress:
  values: {ingress: {path: one}}
  refused: [/ingress/path]
a tag as a number:
  values: {image: {tag: 7.0}}
  refused: [/image/tag]
a short digest:
  values: {image: {digest: "sha256:abc"}}
  refused: [/image/digest]
a misspelt pull policy:
  values: {image: {pullPolicy: Allways}}
  refused: [/image/pullPolicy]
a size that is not a quantity:
  values: {persistence: {size: 20 GB}}
  refused: [/persistence/size]
no access modes:
  values: {persistence: {accessModes: []}}
  refused: [/persistence/accessModes]
an unknown log format:
  values: {log: {format: xml}}
  refused: [/log/format]
a space in a label:
  values: {commonLabels: {team: a b}}
  refused: [/commonLabels/team]
a hyphen in the name of the database:
  values: {mariadb: {auth: {database: open-nebula}}}
  refused: [/auth/database]
an invalid nameOverride:
  values: {nameOverride: Foo_Bar}
  refused: [/nameOverride, Foo_Bar]
an invalid fullnameOverride:
  values: {fullnameOverride: My_Cloud}
  refused: [/fullnameOverride]
extraEnv as a map:
  values: {extraEnv: {TZ: UTC}}
  refused: [/extraEnv]
extraEnv as the text of a map:
  values: {extraEnv: "TZ: Europe/Madrid"}
  refused: [extraEnv must be a list of maps]
mounts as the text of a list of words:
  values: {extraVolumeMounts: "- a"}
  refused: ["extraVolumeMounts must be a list of maps, and has: a"]
volumes as a list of texts:
  values: {extraVolumes: ["- name: a"]}
  refused: ["extraVolumes must be a list of maps, and has: - name: a"]
a privileged port for FireEdge:
  values: {config: {fireedge: {port: 80}}}
  refused: [/config/fireedge/port]
text for a vector attribute:
  values: {config: {oned: {DB: five}}}
  refused: [/config/oned/DB]
text for a driver:
  values: {config: {oned: {"VM_MAD[NAME=dummy]": xml}}}
  refused: ["/config/oned/VM_MAD[NAME=dummy]"]
a driver without attributes:
  values: {config: {monitord: {"IM_MAD[NAME=dummy]": {}}}}
  refused: ["/config/monitord/IM_MAD[NAME=dummy]"]
a list as the attribute of a driver:
  values: {config: {monitord: {"IM_MAD[NAME=dummy]": {THREADS: []}}}}
  refused: ["/config/monitord/IM_MAD[NAME=dummy]/THREADS"]

# Names of the chart 0.2.6.
former names with values:
  values: {opennebula: {monitorAddress: x}, fireedgeProxy: {publicURL: "https://a"}}
  refused: [monitord.advertisedAddress, fireedgeProxy was removed]
# Its values.yaml had these, empty.
former names without values:
  values: {ssh: null, opennebula: {monitorAddress: ""}, vnm: {}, fireedgeProxy: {}, mariadb: {auth: {password: "", rootPassword: ""}}}
empty ssh keys:
  values: {ssh: {privateKey: "", publicKey: ""}}
