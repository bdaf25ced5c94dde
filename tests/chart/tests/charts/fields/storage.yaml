# Volumes and databases. fields.rs explains the format.

# Claims of a StatefulSet's template could not be changed, and Helm would delete a claim with the release.
Volume claims can grow and survive the release:
  - values: {persistence: {size: 40Gi}}
    StatefulSet/opennebula:
      /spec/volumeClaimTemplates: null
      /spec/template/spec/volumes/data/persistentVolumeClaim/claimName: opennebula-data
    StatefulSet/opennebula-mariadb:
      /spec/volumeClaimTemplates: null
      /spec/template/spec/volumes/data/persistentVolumeClaim/claimName: opennebula-mariadb-data
    PersistentVolumeClaim/opennebula-data:
      /metadata/annotations/helm.sh~1resource-policy: keep
      /spec/resources/requests/storage: 40Gi
    PersistentVolumeClaim/opennebula-mariadb-data:
      /metadata/annotations/helm.sh~1resource-policy: keep
  - values: {persistence: {retain: false}, mariadb: {persistence: {retain: false}}}
    PersistentVolumeClaim/*: {/metadata/annotations: null}

The storage class of a volume replaces the global one:
  - values: {global: {storageClass: slow}, persistence: {storageClass: fast}}
    PersistentVolumeClaim/opennebula-data: {/spec/storageClassName: fast}
    PersistentVolumeClaim/opennebula-mariadb-data: {/spec/storageClassName: slow}
  - values: {}
    PersistentVolumeClaim/opennebula-data: {/spec/storageClassName: null}
  # A dash disables dynamic provisioning.
  - values: {persistence: {storageClass: "-"}}
    PersistentVolumeClaim/opennebula-data: {/spec/storageClassName: ""}

Existing claims are used:
  - values: {persistence: {existingClaim: mine}, mariadb: {persistence: {existingClaim: mine-too}}}
    PersistentVolumeClaim/*: null
    StatefulSet/opennebula: {/spec/template/spec/volumes/data/persistentVolumeClaim/claimName: mine}
    StatefulSet/opennebula-mariadb: {/spec/template/spec/volumes/data/persistentVolumeClaim/claimName: mine-too}

# A file is on the node's disk while it is uploaded: without a request for the space the pod would be evicted.
The front-end requests the space of an upload:
  - values: {}
    StatefulSet/opennebula: {/spec/template/spec/containers/0/resources/requests/ephemeral-storage: 10496Mi}
  - values: {uploads: {maxSize: 2Gi}}
    StatefulSet/opennebula: {/spec/template/spec/containers/0/resources/requests/ephemeral-storage: 2304Mi}
  - values: {fireedge: {enabled: false}}
    StatefulSet/opennebula: {/spec/template/spec/containers/0/resources/requests/ephemeral-storage: 256Mi}
  - values: {resources: {limits: {ephemeral-storage: 1Gi}}}
    StatefulSet/opennebula: {/spec/template/spec/containers/0/resources/limits/ephemeral-storage: 11264Mi}

The front-end connects to the server of the release:
  - values: {mariadb: {auth: {database: one, username: nebula}}}
    ConfigMap/opennebula:
      /data/DB_BACKEND: mysql
      /data/DB_HOST: opennebula-mariadb
      /data/DB_NAME: one
      /data/DB_USER: nebula
    StatefulSet/opennebula-mariadb:
      /spec/template/spec/containers/0/env/MARIADB_DATABASE/value: one
      /spec/template/spec/containers/0/env/MARIADB_USER/value: nebula

The exporter logs in with a file:
  - values: {mariadb: {metrics: {enabled: true}}}
    StatefulSet/opennebula-mariadb:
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
    MariaDB/opennebula-db:
      /spec/galera: null
      /spec/metrics/enabled: true
      /spec/storage/size: 1Gi
      /spec/passwordSecretKeyRef/name: mine
    ConfigMap/opennebula: {/data/DB_HOST: opennebula-db}
    Backup/*: null
    User/*: null
