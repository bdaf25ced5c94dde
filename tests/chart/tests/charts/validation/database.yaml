# The database. validation.rs explains the fields.

# One database.
two databases:
  values: {externalDatabase: {host: db.example.org}}
  refused: [Two databases are configured, mariadb.enabled, 'externalDatabase.host is "db.example.org"', mariadb.enabled=false disables]
no database:
  values: {mariadb: {enabled: false}}
  refused: [No database is configured, mariadb.enabled and mariadbOperator.enabled are false, externalDatabase.host is empty]
three databases:
  values: {mariadbOperator: {enabled: true}, externalDatabase: {host: db.example.org}}
  refused: [Three databases are configured, mariadbOperator.enabled is true]

# External databases.
a CA without TLS:
  values: {mariadb: {enabled: false}, externalDatabase: {host: db, existingSecret: db, tls: {caSecret: ca}}}
  refused: ['externalDatabase.tls.caSecret is "ca"', mode is prefer]
a CA without verification:
  values: {mariadb: {enabled: false}, externalDatabase: {host: db, existingSecret: db, tls: {mode: require, caSecret: ca}}}
  refused: [mode is require]
a client certificate without TLS:
  values: {mariadb: {enabled: false}, externalDatabase: {host: db, existingSecret: db, tls: {clientSecret: me}}}
  refused: ['externalDatabase.tls.clientSecret is "me"']
the operator's server without TLS:
  values: {mariadb: {enabled: false}, mariadbOperator: {enabled: true, spec: {tls: {enabled: false}}}}
  warned: [mariadbOperator.spec.tls.enabled is false]
a chosen TLS mode for the operator's server without TLS:
  values: {mariadb: {enabled: false}, mariadbOperator: {enabled: true, tls: {mode: require}, spec: {tls: {enabled: false}}}}
  refused: [mariadbOperator.spec.tls.enabled is false]
an unknown TLS mode:
  values: {externalDatabase: {tls: {mode: verify-full}}}
  refused: [/externalDatabase/tls/mode]
an external database without a password:
  values: {mariadb: {enabled: false}, externalDatabase: {host: db.example.org, username: nebula, existingSecretKeys: {password: pw}}}
  refused: [externalDatabase.existingSecret is empty, '"nebula" on "db.example.org"', '"pw"']
a host with a port:
  values: {mariadb: {enabled: false}, externalDatabase: {host: "db:3306", existingSecret: db}}
  refused: ['externalDatabase.host is "db:3306"', externalDatabase.port]
a database on localhost:
  values: {mariadb: {enabled: false}, externalDatabase: {host: localhost, existingSecret: db}}
  refused: ['externalDatabase.host is "localhost"']
a database on localhost in capitals with a final dot:
  values: {mariadb: {enabled: false}, externalDatabase: {host: LOCALHOST., existingSecret: db}}
  warned: ['externalDatabase.host is "LOCALHOST."']
a database on 127.0.0.1:
  values: {mariadb: {enabled: false}, externalDatabase: {host: 127.0.0.1, existingSecret: db}}
  warned: ['externalDatabase.host is "127.0.0.1"']
a database on another loopback address:
  values: {mariadb: {enabled: false}, externalDatabase: {host: 127.1.2.3, existingSecret: db}}
  warned: ['externalDatabase.host is "127.1.2.3"']
a database on the IPv6 loopback address:
  values: {mariadb: {enabled: false}, externalDatabase: {host: "::1", existingSecret: db}}
  warned: ['externalDatabase.host is "::1"']
a database on the IPv6 loopback address in full:
  values: {mariadb: {enabled: false}, externalDatabase: {host: "0:0:0:0:0:0:0:1", existingSecret: db}}
  warned: ['externalDatabase.host is "0:0:0:0:0:0:0:1"']
a database on the unspecified address:
  values: {mariadb: {enabled: false}, externalDatabase: {host: 0.0.0.0, existingSecret: db}}
  warned: ['externalDatabase.host is "0.0.0.0"']
# A proxy beside the front-end listens on 127.0.0.1; with "localhost" the client would use a Unix socket.
a proxy in a sidecar:
  values: {mariadb: {enabled: false}, externalDatabase: {host: 127.0.0.1, existingSecret: db}, extraContainers: [{name: proxy, image: x}]}
a proxy in a sidecar as localhost:
  values: {mariadb: {enabled: false}, externalDatabase: {host: localhost, existingSecret: db}, extraContainers: [{name: proxy, image: x}]}
  refused: [for a proxy in the pod this is 127.0.0.1]
a proxy in a native sidecar:
  values: {mariadb: {enabled: false}, externalDatabase: {host: 127.0.0.1, existingSecret: db}, extraInitContainers: [{name: proxy, image: x, restartPolicy: Always}]}
a proxy in an init container that ends:
  values: {mariadb: {enabled: false}, externalDatabase: {host: 127.0.0.1, existingSecret: db}, extraInitContainers: [{name: proxy, image: x}]}
  warned: ['with restartPolicy: Always']
a proxy in a native sidecar as localhost:
  values: {mariadb: {enabled: false}, externalDatabase: {host: localhost, existingSecret: db}, extraInitContainers: [{name: proxy, image: x, restartPolicy: Always}]}
  refused: [for a proxy in the pod this is 127.0.0.1]

# Accounts and databases that belong to the server itself.
the user root:
  values: {mariadb: {auth: {username: root}}}
  warned: ['mariadb.auth.username is "root"']
the user root in capitals:
  values: {mariadb: {auth: {username: ROOT}}}
  warned: ['mariadb.auth.username is "ROOT"']
the user mariadb.sys:
  values: {mariadb: {auth: {username: mariadb.sys}}}
  warned: ['mariadb.auth.username is "mariadb.sys"']
the user root with the operator:
  values: {mariadb: {enabled: false}, mariadbOperator: {enabled: true, username: root}}
  warned: ['mariadbOperator.username is "root"']
the database mysql:
  values: {mariadb: {auth: {database: mysql}}}
  warned: ['mariadb.auth.database is "mysql"']
the database information_schema:
  values: {mariadb: {enabled: false}, externalDatabase: {host: db, existingSecret: db, database: information_schema}}
  refused: ['externalDatabase.database is "information_schema"']
the user root of an external server:
  values: {mariadb: {enabled: false}, externalDatabase: {host: db, existingSecret: db, username: root}}

# Names that the database has.
the database's name as nameOverride:
  values: {nameOverride: mariadb}
  refused: ['nameOverride is "mariadb"', opennebula-mariadb, Choose another name]
the database's name as fullnameOverride:
  values: {fullnameOverride: opennebula-mariadb}
  refused: ['fullnameOverride is "opennebula-mariadb"']
the database's labels under another full name:
  values: {nameOverride: mariadb, fullnameOverride: cloud}
  warned: [its Service would also select the front-end]
the name of the operator's server:
  values: {fullnameOverride: opennebula-db, mariadb: {enabled: false}, mariadbOperator: {enabled: true}}
  refused: ['fullnameOverride is "opennebula-db"']
