# Settings of onepod, and the values of an earlier chart. fields.rs explains the format.

The host name is the name of the pod unless it is set:
  - values: {}
    objects:
      ConfigMap/opennebula:
        equals: {/data/OPENNEBULA_HOSTNAME: null}
  - values: {opennebula: {hostname: cloud.example.org}}
    objects:
      ConfigMap/opennebula:
        equals: {/data/OPENNEBULA_HOSTNAME: cloud.example.org}

An installation without backups has a name too, which tells it from a copy of its namespace:
  - values: {}
    objects:
      StatefulSet/opennebula:
        contains:
          /spec/template/spec/containers/0/env/OPENNEBULA_INSTALLATION_NAME/value: [$(INSTALLATION_NAMESPACE)/]
  - values: {extraEnv: [{name: OPENNEBULA_INSTALLATION_NAME, value: madrid}]}
    objects:
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/containers/0/env/OPENNEBULA_INSTALLATION_NAME/value: madrid

OneForm can be disabled:
  - values: {oneform: {enabled: false}}
    objects:
      ConfigMap/opennebula:
        equals: {/data/ONEPOD_DISABLE: oneform}

Exclusions apply to a proxy from a Secret:
  - values: {proxy: {exclude: [.example.org]}}
    objects:
      StatefulSet/opennebula:
        equals:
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
    objects:
      Secret/opennebula-admin:
        equals: {/data/oneadmin-password: eW91ci1zZWN1cmUtcGFzc3dvcmQ=}
      PersistentVolumeClaim/opennebula-mariadb-data:
        equals: {/spec/resources/requests/storage: 9Gi}
      PersistentVolumeClaim/opennebula-data:
        equals: {/spec/resources/requests/storage: 21Gi}
      Ingress/opennebula:
        equals:
          /spec/tls/0/secretName: of-mine
          /spec/rules/0/host: one.example.org
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/containers/0/image: docker.io/pablodelarco/opennebula:latest
          /spec/template/spec/containers/0/resources/limits/memory: 4Gi
          /spec/template/spec/affinity: {nodeAffinity: {}}
  - values:
      mariadb: {enabled: false}
      externalDatabase: {host: db.example.org, port: 3306, database: one, username: one, password: x}
    objects:
      ConfigMap/opennebula:
        equals: {/data/DB_HOST: db.example.org}
      Secret/opennebula-external-database: {}
  - values: {persistence: {enabled: false}, mariadb: {primary: {persistence: {enabled: false}}}}
    objects:
      PersistentVolumeClaim/*: null

Purge and drivers are settings only when they are chosen:
  - values: {purge: {afterDays: 90}, hypervisors: {drivers: [kvm, qemu]}}
    objects:
      ConfigMap/opennebula:
        equals:
          /data/ONEPOD_PURGE_AFTER_DAYS: "90"
          /data/ONEPOD_PURGE_HISTORY: "no"
          /data/ONEPOD_PURGE_SCHEDULE: "0 4 * * *"
          /data/OPENNEBULA_HYPERVISOR_DRIVERS: kvm,qemu
  - values: {purge: {history: true}}
    objects:
      ConfigMap/opennebula:
        equals:
          /data/ONEPOD_PURGE_AFTER_DAYS: null
          /data/ONEPOD_PURGE_HISTORY: null
          /data/ONEPOD_PURGE_SCHEDULE: null
          /data/OPENNEBULA_HYPERVISOR_DRIVERS: null
  - values: {purge: {afterDays: 90, schedule: "CRON_TZ=Europe/Madrid 0 4 * * *"}}
    objects:
      ConfigMap/opennebula:
        equals:
          /data/ONEPOD_PURGE_SCHEDULE: "CRON_TZ=Europe/Madrid 0 4 * * *"

Overrides are mounted as a file:
  - values:
      config: &everySection
        oned:
          SESSION_EXPIRATION_TIME: 1000000
          "VM_MAD[NAME=kvm]/ARGUMENTS": "-t 15 -r 0 kvm"
          SCHED_MAX_WND_TIME: "10"
          RPC_LOG: true
          USER_ENCRYPTED_ATTR: [SSH_PRIVATE_KEY]
        monitord: {DB/CONNECTIONS: 20}
        rank: {MEMORY_SYSTEM_DS_SCALE: 0.5}
        oneflow: {log/level: 3}
        onegate: {permissions/vm/update: false}
        onehem: {concurrency: 20}
        oneform: {expire_delta: 60}
        oneks: {base_name: k}
        fireedge: {guacd/port: 4823, session_expiration: 60}
        sunstone: {supported_fs: [xfs]}
    objects:
      ConfigMap/opennebula-overrides:
        equals: {/data/config.yaml: *everySection}
      StatefulSet/opennebula: &mountsOverrides
        equals:
          /spec/template/spec/containers/0/env/ONEPOD_CONFIG/value: /etc/onepod/config.yaml
          /spec/template/spec/containers/0/volumeMounts/overrides/mountPath: /etc/onepod
  # A map of attributes adds a driver.
  - values:
      config: &drivers
        oned: {"VM_MAD[NAME=dummy]": {EXECUTABLE: one_vmm_dummy, TYPE: xml}, DB/CONNECTIONS: 50}
        monitord: {"IM_MAD[NAME=dummy]": {EXECUTABLE: one_im_sh, ARGUMENTS: "-r 3 dummy", THREADS: 0}}
    objects:
      ConfigMap/opennebula-overrides:
        equals: {/data/config.yaml: *drivers}
      StatefulSet/opennebula: *mountsOverrides
  - values: {}
    objects:
      ConfigMap/opennebula-overrides: null
      StatefulSet/opennebula:
        lacks: {/spec/template/spec/containers/0/env: ['"ONEPOD_CONFIG"']}

Mirrors of images reach onepod:
  - values: {imageMirrors: [mirror.images.svc, 10.0.8.0/24]}
    objects:
      ConfigMap/opennebula:
        equals: {/data/ONEPOD_IMAGE_MIRRORS: "mirror.images.svc,10.0.8.0/24"}

Changes of lists reach onepod:
  - values:
      config: &lists
        oned: {"VM_RESTRICTED_ATTR+": [VC_POLICY], "VM_MAD-": [lxc], "TM_MAD/ARGUMENTS+": "-d linstor"}
    objects:
      ConfigMap/opennebula-overrides:
        equals: {/data/config.yaml: *lists}

Debug sets log levels that are not set otherwise:
  - values: {debug: true, config: {monitord: {LOG/DEBUG_LEVEL: 1}}}
    objects:
      ConfigMap/opennebula-overrides:
        equals:
          /data/config.yaml: {oned: {LOG/DEBUG_LEVEL: 5}, monitord: {LOG/DEBUG_LEVEL: 1}, rank: {LOG/DEBUG_LEVEL: 5}}

# A file without any password is a ConfigMap, which more people can read.
Overrides with passwords are a Secret:
  - values: {config: {sunstone: {token_remote_support: hunter2hunter2}}}
    objects:
      "*":
        lacks: {/: [hunter2]}
      ConfigMap/opennebula-overrides: null
      Secret/opennebula-overrides:
        contains: {/data: ['"config.yaml":"']}
      StatefulSet/opennebula: &mountsSecret
        equals: {/spec/template/spec/volumes/overrides/secret/secretName: opennebula-overrides}
  - values: {config: {oned: {"VM_MAD[NAME=netapp]": {EXECUTABLE: x, NETAPP_PASSWORD: hunter2hunter2}}}}
    objects:
      "*":
        lacks: {/: [hunter2]}
      ConfigMap/opennebula-overrides: null
      Secret/opennebula-overrides:
        contains: {/data: ['"config.yaml":"']}
      StatefulSet/opennebula: *mountsSecret
  - values: {config: {sunstone: {proxy: "http://me:hunter2hunter2@proxy.example.org:3128"}}}
    objects:
      "*":
        lacks: {/: [hunter2]}
      ConfigMap/opennebula-overrides: null
      Secret/opennebula-overrides:
        contains: {/data: ['"config.yaml":"']}
      StatefulSet/opennebula: *mountsSecret

Host keys of hypervisors are mounted as a file:
  - values: {ssh: {knownHosts: "node1 ssh-ed25519 AAAAC3Nza\n# the second\nnode2,192.0.2.2 ssh-rsa AAAAB3Nza"}}
    objects:
      ConfigMap/opennebula-known-hosts:
        equals:
          /data/known_hosts: &withLineBreak "node1 ssh-ed25519 AAAAC3Nza\n# the second\nnode2,192.0.2.2 ssh-rsa AAAAB3Nza\n"
      StatefulSet/opennebula: &mountsHostKeys
        equals:
          /spec/template/spec/containers/0/env/SSH_KNOWN_HOSTS_FILE/value: /run/config/ssh/known_hosts
          /spec/template/spec/containers/0/volumeMounts/known-hosts/mountPath: /run/config/ssh
  - values: {ssh: {knownHosts: *withLineBreak}}
    objects:
      ConfigMap/opennebula-known-hosts:
        equals: {/data/known_hosts: *withLineBreak}
      StatefulSet/opennebula: *mountsHostKeys
  - values: {}
    objects:
      ConfigMap/opennebula-known-hosts: null
      StatefulSet/opennebula:
        lacks: {/spec/template/spec/containers/0/env: [SSH_KNOWN_HOSTS_FILE]}

Exclusions without a URL leave the user's variable alone:
  - values: {proxy: {exclude: [.example.org]}, extraEnv: [{name: NO_PROXY, value: mine}]}
    objects:
      StatefulSet/opennebula: &noExclusions
        lacks:
          /spec/template/spec/containers/0/env: [".svc,.cluster.local,.example.org"]
  - values: {proxy: {exclude: [.example.org]}, extraEnv: [{name: no_proxy, value: mine}]}
    objects:
      StatefulSet/opennebula: *noExclusions
  - values: {proxy: {exclude: [.example.org]}, jobs: {extraEnv: [{name: NO_PROXY, value: mine}]}}
    objects:
      StatefulSet/opennebula: *noExclusions
  - values: {proxy: {exclude: [.example.org]}, extraEnvFrom: [{secretRef: {name: my-proxy}}]}
    objects:
      StatefulSet/opennebula: *noExclusions

Proxy, authorities and variables reach the front-end:
  - values:
      proxy: {url: "http://proxy:3128", exclude: [.example.org]}
      extraCAs: [{configMapKeyRef: {name: a, key: b}}, {secretKeyRef: {name: a, key: b}}]
      services:
        environment:
          all: [{name: A, value: "1"}]
          oned: [{name: B, valueFrom: {secretKeyRef: {name: a, key: b}}}]
    objects:
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/containers/0/env/HTTPS_PROXY/value: "http://proxy:3128"
          /spec/template/spec/containers/0/env/NO_PROXY/value: .svc,.cluster.local,.example.org
          /spec/template/spec/containers/0/env/ONEPOD_EXTRA_CAS/value: /run/config/ca
          /spec/template/spec/containers/0/env/ONEPOD_ENV_all__A/value: "1"
          /spec/template/spec/containers/0/env/ONEPOD_ENV_oned__B/valueFrom: {secretKeyRef: {name: a, key: b}}
          /spec/template/spec/volumes/extra-cas/projected/sources:
            - configMap: {name: a, items: [{key: b, path: "0.crt"}]}
            - secret: {name: a, items: [{key: b, path: "1.crt"}]}

# Passwords for LDAP are files of the user's Secrets; the URL for answers of SAML providers is that of the Ingress.
Logins are in the configuration without passwords:
  - values:
      auth:
        ldap: {servers: {main: {host: a, base: b, user: c, password: {secretKeyRef: {name: mine, key: word}}}}}
        saml: {providers: {okta: {issuer: i, idp_cert: MIIB}}}
      ingress: {enabled: true, hostname: one.example.org, tls: {enabled: true}}
    objects:
      ConfigMap/opennebula-overrides:
        equals:
          /data/config.yaml/auth/ldap/servers/main: {host: a, base: b, user: c, password_file: /run/secrets/ldap/main}
          /data/config.yaml/auth/saml/acs_url: "https://one.example.org/fireedge/api/auth/acs"
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/volumes/ldap/projected/sources: [{secret: {name: mine, items: [{key: word, path: main}]}}]
          /spec/template/spec/containers/0/volumeMounts/ldap/mountPath: /run/secrets/ldap
  - values: {}
    objects:
      StatefulSet/opennebula:
        lacks: {/spec/template/spec: [ldap]}

# The rehearsal comes before the release's own Secret is changed.
A rehearsal has the new files:
  - values: {files: {/etc/one/vmm_exec/vmm_execrc: {content: "A=1\n"}}, upgrade: {rehearse: true}}
    objects:
      Secret/opennebula-rehearsal-files:
        contains: {/metadata/annotations: [pre-upgrade]}
      Job/opennebula-rehearsal:
        contains: {/spec/template/spec: ['"opennebula-rehearsal-files"', ONEPOD_FILES]}
