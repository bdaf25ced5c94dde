# Volumes and databases. fields.rs explains the format.

# Claims of a StatefulSet's template could not be changed, and Helm would delete a claim with the release.
Volume claims can grow and survive the release:
  - values: {persistence: {size: 40Gi}}
    objects:
      StatefulSet/opennebula:
        equals:
          /spec/volumeClaimTemplates: null
          /spec/template/spec/volumes/data/persistentVolumeClaim/claimName: opennebula-data
      StatefulSet/opennebula-mariadb:
        equals:
          /spec/volumeClaimTemplates: null
          /spec/template/spec/volumes/data/persistentVolumeClaim/claimName: opennebula-mariadb-data
      PersistentVolumeClaim/opennebula-data:
        equals:
          /metadata/annotations/helm.sh~1resource-policy: keep
          /spec/resources/requests/storage: 40Gi
      PersistentVolumeClaim/opennebula-mariadb-data:
        equals:
          /metadata/annotations/helm.sh~1resource-policy: keep
  - values: {persistence: {retain: false}, mariadb: {persistence: {retain: false}}}
    objects:
      PersistentVolumeClaim/*:
        equals: {/metadata/annotations: null}

The storage class of a volume replaces the global one:
  - values: {global: {storageClass: slow}, persistence: {storageClass: fast}}
    objects:
      PersistentVolumeClaim/opennebula-data:
        equals: {/spec/storageClassName: fast}
      PersistentVolumeClaim/opennebula-mariadb-data:
        equals: {/spec/storageClassName: slow}
  - values: {}
    objects:
      PersistentVolumeClaim/opennebula-data:
        equals: {/spec/storageClassName: null}
  # A dash disables dynamic provisioning.
  - values: {persistence: {storageClass: "-"}}
    objects:
      PersistentVolumeClaim/opennebula-data:
        equals: {/spec/storageClassName: ""}

Existing claims are used:
  - values: {persistence: {existingClaim: mine}, mariadb: {persistence: {existingClaim: mine-too}}}
    objects:
      PersistentVolumeClaim/*: null
      StatefulSet/opennebula:
        equals: {/spec/template/spec/volumes/data/persistentVolumeClaim/claimName: mine}
      StatefulSet/opennebula-mariadb:
        equals: {/spec/template/spec/volumes/data/persistentVolumeClaim/claimName: mine-too}

# A file is on the node's disk while it is uploaded: without a request for the space the pod would be evicted.
The front-end requests the space of an upload:
  - values: {}
    objects:
      StatefulSet/opennebula:
        equals: {/spec/template/spec/containers/0/resources/requests/ephemeral-storage: 10496Mi}
  - values: {uploads: {maxSize: 2Gi}}
    objects:
      StatefulSet/opennebula:
        equals: {/spec/template/spec/containers/0/resources/requests/ephemeral-storage: 2304Mi}
  - values: {fireedge: {enabled: false}}
    objects:
      StatefulSet/opennebula:
        equals: {/spec/template/spec/containers/0/resources/requests/ephemeral-storage: 256Mi}
  - values: {resources: {limits: {ephemeral-storage: 1Gi}}}
    objects:
      StatefulSet/opennebula:
        equals: {/spec/template/spec/containers/0/resources/limits/ephemeral-storage: 11264Mi}

The front-end connects to the server of the release:
  - values: {mariadb: {auth: {database: one, username: nebula}}}
    objects:
      ConfigMap/opennebula:
        equals:
          /data/DB_BACKEND: mysql
          /data/DB_HOST: opennebula-mariadb
          /data/DB_NAME: one
          /data/DB_USER: nebula
      StatefulSet/opennebula-mariadb:
        equals:
          /spec/template/spec/containers/0/env/MARIADB_DATABASE/value: one
          /spec/template/spec/containers/0/env/MARIADB_USER/value: nebula

The exporter logs in with a file:
  - values: {mariadb: {metrics: {enabled: true}}}
    objects:
      StatefulSet/opennebula-mariadb:
        equals:
          /spec/template/spec/containers/metrics/env: null
          /spec/template/spec/volumes/metrics/emptyDir/medium: Memory

A single server of mariadb-operator is not a cluster, and its spec can be changed:
  - values:
      mariadb: {enabled: false}
      mariadbOperator:
        enabled: true
        replicas: 1
        existingSecret: mine
        spec: {metrics: {enabled: true}, username: oneadmin, storage: {size: 1Gi}}
    objects:
      MariaDB/opennebula-db:
        equals:
          /spec/galera: null
          /spec/metrics/enabled: true
          /spec/storage/size: 1Gi
          /spec/passwordSecretKeyRef/name: mine
      ConfigMap/opennebula:
        equals: {/data/DB_HOST: opennebula-db}
      Backup/*: null
      User/*: null

Uploads to a volume need no space on the node:
  - values: {uploads: {maxSize: 50G, volume: {nfs: &uploads {server: nfs.example.org, path: /uploads}}}}
    objects:
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/volumes/var-tmp/nfs: *uploads
          /spec/template/spec/containers/0/resources/requests/ephemeral-storage: 256Mi
      ConfigMap/opennebula-overrides:
        equals: {/data/config.yaml/sunstone/max_upload_file_size: 50000000000}

A shared volume has the datastores, also without a volume for each front-end:
  - values: {persistence: {enabled: false, shared: {enabled: true, existingClaim: images}}}
    objects:
      StatefulSet/opennebula:
        equals:
          /spec/volumeClaimTemplates: null
          /spec/template/spec/volumes/data/emptyDir: {}
          /spec/template/spec/volumes/shared-data/persistentVolumeClaim/claimName: images
        contains:
          /spec/template/spec/containers/0/volumeMounts:
            - '{"mountPath":"/var/lib/one/datastores","name":"shared-data","subPath":"datastores"}'

The server has the options that OpenNebula needs and those of the user:
  - values: {mariadb: {options: {innodb-buffer-pool-size: 1073741824, max-connections: 400, skip-name-resolve: null}}}
    objects:
      StatefulSet/opennebula-mariadb:
        contains:
          /spec/template/spec/containers/0/args:
            - '"--transaction-isolation=READ-COMMITTED"'
            - '"--character-set-server=utf8mb4"'
            - '"--max-connections=400"'
            - '"--innodb-buffer-pool-size=1073741824"'
        lacks:
          /spec/template/spec/containers/0/args: [skip-name-resolve]

The front-end connects to an external server:
  - values:
      mariadb: {enabled: false}
      externalDatabase: &external
        host: db.example.org
        port: 3307
        database: one
        username: nebula
        existingSecret: db
        existingSecretKeys: {password: pw}
    objects:
      "*":
        lacks: {/metadata/name: [mariadb]}
      ConfigMap/opennebula:
        equals:
          /data/DB_HOST: db.example.org
          /data/DB_PORT: "3307"
          /data/DB_NAME: one
          /data/DB_USER: nebula
          /data/DB_TLS: null
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/volumes/database-secret/projected/sources: [{secret: {name: db, items: [{key: pw, path: password}]}}]

The connection to an external server is encrypted with certificates of the user:
  - values:
      mariadb: {enabled: false}
      externalDatabase:
        <<: *external
        tls: {mode: verify, caSecret: company, caSecretKeys: {certificate: root.pem}, clientSecret: nebula-tls}
      upgrade: {rehearse: true}
    objects:
      ConfigMap/opennebula:
        equals: {/data/DB_TLS: verify}
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/volumes/database-secret/projected/sources: &certificates
            - secret: {name: company, items: [{key: root.pem, path: ca.crt}]}
            - secret: {name: db, items: [{key: pw, path: password}]}
            - secret: {name: nebula-tls, items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]}
          /spec/template/spec/containers/0/env/DB_TLS_CA_FILE/value: /run/secrets/database/ca.crt
          /spec/template/spec/containers/0/env/DB_TLS_CERT_FILE/value: /run/secrets/database/tls.crt
          /spec/template/spec/containers/0/env/DB_TLS_KEY_FILE/value: /run/secrets/database/tls.key
      # The pod that takes a dump before an upgrade needs the same files.
      Job/opennebula-rehearsal:
        equals:
          /spec/template/spec/volumes/database-secret/projected/sources: *certificates
          /spec/template/spec/initContainers/dump/env/DB_TLS_CA_FILE/value: /run/secrets/database/ca.crt
          /spec/template/spec/initContainers/dump/env/DB_TLS_CERT_FILE/value: /run/secrets/database/tls.crt
          /spec/template/spec/initContainers/dump/env/DB_TLS_KEY_FILE/value: /run/secrets/database/tls.key

mariadb-operator runs a Galera cluster with Secrets of the Job:
  - values:
      mariadb: {enabled: false}
      mariadbOperator: {enabled: true, backup: {enabled: true}, storage: {size: 20Gi, storageClass: fast}}
    objects:
      "*":
        lacks: {/metadata/name: [opennebula-mariadb]}
      MariaDB/opennebula-db:
        equals:
          /apiVersion: k8s.mariadb.com/v1alpha1
          /spec/replicas: 3
          /spec/galera/enabled: true
          /spec/storage: {size: 20Gi, storageClassName: fast}
          /spec/rootPasswordSecretKeyRef: {name: opennebula-db, key: root-password}
          /spec/username: null
          /spec/database: null
        contains:
          /spec/myCnf: ['transaction-isolation=READ-COMMITTED\n']
      Database/opennebula-db:
        equals: {/spec/name: opennebula, /spec/characterSet: utf8mb4, /spec/cleanupPolicy: Skip}
      User/opennebula-db:
        equals:
          /spec/name: oneadmin
          /spec/passwordSecretKeyRef: {name: opennebula-db, key: password}
          # The user needs at least 200.
          /spec/maxUserConnections: 1000
          /spec/cleanupPolicy: Skip
      Grant/opennebula-db:
        equals: {/spec/username: oneadmin, /spec/database: opennebula, /spec/cleanupPolicy: Skip}
      Backup/opennebula-db:
        equals:
          /spec/mariaDbRef/name: opennebula-db
          /spec/storage/persistentVolumeClaim/storageClassName: fast
      Role/opennebula-secrets:
        contains: {/rules/1/resourceNames: ['"opennebula-db"']}
      ConfigMap/opennebula:
        equals:
          # Galera supports writes to several servers, OpenNebula does not.
          /data/DB_HOST: opennebula-db-primary
          /data/DB_TLS: verify
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/volumes/database-secret/projected/sources:
            - secret: {name: opennebula-db, items: [{key: password, path: password}]}
            - secret: {name: opennebula-db-ca-bundle, items: [{key: ca.crt, path: ca.crt}]}
