# Settings of onepod, and the values of an earlier chart. fields.rs explains the format.

The host name is the name of the pod unless it is set:
  - values: {}
    ConfigMap/opennebula: {/data/OPENNEBULA_HOSTNAME: null}
  - values: {opennebula: {hostname: cloud.example.org}}
    ConfigMap/opennebula: {/data/OPENNEBULA_HOSTNAME: cloud.example.org}

OneForm can be disabled:
  - values: {oneform: {enabled: false}}
    ConfigMap/opennebula: {/data/ONEPOD_DISABLE: oneform}

Exclusions apply to a proxy from a Secret:
  - values: {proxy: {exclude: [.example.org]}}
    StatefulSet/opennebula:
      /spec/template/spec/containers/0/env/NO_PROXY/value: .svc,.cluster.local,.example.org

# The values that the README of 0.2.6 showed, with its defaults where it left them empty.
The values of the README of 0.2.6 work unchanged:
  - values:
      image: {repository: pablodelarco/opennebula, tag: latest, pullPolicy: IfNotPresent}
      opennebula: {adminPassword: your-secure-password}
      mariadb:
        enabled: true
        auth: {database: opennebula, username: oneadmin}
        primary: {persistence: {enabled: true, size: 9Gi}}
      externalDatabase: {host: "", port: 3306, database: opennebula, username: oneadmin, password: ""}
      persistence: {enabled: true, size: 21Gi, accessMode: ReadWriteOnce}
      service: {type: ClusterIP}
      ingress: {enabled: true, className: nginx, hostname: one.example.org, tls: {enabled: true, secretName: of-mine}}
      resources: {limits: {cpu: 2, memory: 4Gi}, requests: {cpu: 500m, memory: 1Gi}}
      nodeSelector: {zone: a}
      tolerations: [{key: dedicated, operator: Exists}]
      affinity: {nodeAffinity: {}}
    Secret/opennebula-admin: {/data/oneadmin-password: eW91ci1zZWN1cmUtcGFzc3dvcmQ=}
    PersistentVolumeClaim/opennebula-mariadb-data: {/spec/resources/requests/storage: 9Gi}
    PersistentVolumeClaim/opennebula-data: {/spec/resources/requests/storage: 21Gi}
    Ingress/opennebula:
      /spec/tls/0/secretName: of-mine
      /spec/rules/0/host: one.example.org
    StatefulSet/opennebula:
      /spec/template/spec/containers/0/image: docker.io/pablodelarco/opennebula:latest
      /spec/template/spec/containers/0/resources/limits/memory: 4Gi
      /spec/template/spec/affinity: {nodeAffinity: {}}
  - values:
      mariadb: {enabled: false}
      externalDatabase: {host: db.example.org, port: 3306, database: one, username: one, password: x}
    ConfigMap/opennebula: {/data/DB_HOST: db.example.org}
    Secret/opennebula-external-database: {}
  - values: {persistence: {enabled: false}, mariadb: {primary: {persistence: {enabled: false}}}}
    PersistentVolumeClaim/*: null

Purge and drivers are settings only when they are chosen:
  - values: {purge: {afterDays: 90}, hypervisors: {drivers: [kvm, qemu]}}
    ConfigMap/opennebula:
      /data/ONEPOD_PURGE_AFTER_DAYS: "90"
      /data/ONEPOD_PURGE_HISTORY: "no"
      /data/ONEPOD_PURGE_SCHEDULE: "0 4 * * *"
      /data/OPENNEBULA_HYPERVISOR_DRIVERS: kvm,qemu
  - values: {purge: {history: true}}
    ConfigMap/opennebula:
      /data/ONEPOD_PURGE_AFTER_DAYS: null
      /data/ONEPOD_PURGE_HISTORY: null
      /data/ONEPOD_PURGE_SCHEDULE: null
      /data/OPENNEBULA_HYPERVISOR_DRIVERS: null
  - values: {purge: {afterDays: 90, schedule: "CRON_TZ=Europe/Madrid 0 4 * * *"}}
    ConfigMap/opennebula:
      /data/ONEPOD_PURGE_SCHEDULE: "CRON_TZ=Europe/Madrid 0 4 * * *"
