# Zones of a federation. fields.rs explains the format; flows.yaml has the NetworkPolicies.

# The preflight reads the installed role from this ConfigMap.
A master has its settings in the ConfigMap, and keeps its own keys:
  - values: {federation: {role: master, name: "007", address: "http://a.example.org:2633/RPC2"}}
    objects:
      ConfigMap/opennebula:
        equals:
          /data/ONEPOD_ZONE_ROLE: master
          /data/ONEPOD_ZONE_NAME: "007"
          /data/ONEPOD_ZONE_ADDRESS: http://a.example.org:2633/RPC2
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/volumes/secrets/projected/sources/0/secret/name: opennebula
          /spec/template/spec/volumes/secrets/projected/sources/1: null

A slave takes the link, the key and the password from the Secret of the link:
  - values: {federation: {role: slave}, upgrade: {rehearse: true}}
    objects:
      ConfigMap/opennebula:
        equals: {/data/ONEPOD_ZONE_ROLE: slave, /data/ONEPOD_ZONE_NAME: null, /data/ONEPOD_ZONE_ADDRESS: null}
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/containers/0/env/ONEPOD_ZONE_LINK_FILE/value: /run/secrets/opennebula/link
          /spec/template/spec/volumes/secrets/projected/sources/1/secret:
            name: opennebula-federation
            items: [{key: oneadmin-password, path: oneadmin-password}, {key: link, path: link}, {key: one-key, path: one-key}]
      Job/opennebula-preflight:
        equals:
          /spec/template/spec/containers/0/env/ONEPOD_ZONE_LINK_FILE/value: /run/secrets/opennebula/link
          /spec/template/spec/containers/0/env/PREFLIGHT_LINK_SOURCE/value: opennebula-federation
          /spec/template/spec/volumes/secrets/projected/sources/1/secret/items/1/key: link
      Job/opennebula-quiesce:
        equals:
          /spec/template/spec/volumes/secrets/secret/secretName: opennebula-federation
      Job/opennebula-rehearsal:
        equals:
          /spec/template/spec/volumes/one-key/projected/sources: [{secret: {name: opennebula-federation, items: [{key: one-key, path: one-key}]}}]
      Pod/opennebula-verify:
        equals:
          /spec/volumes/secrets/projected/sources: [{secret: {name: opennebula-federation, items: [{key: oneadmin-password, path: oneadmin-password}]}}]

The Secret of the link takes precedence over the other sources:
  - values: {federation: {role: slave, existingSecret: zone}, opennebula: {adminPassword: other}}
    objects:
      Pod/opennebula-verify:
        equals: {/spec/volumes/secrets/projected/sources/0/secret/name: zone}
  - values: {federation: {role: slave, existingSecret: zone}, opennebula: {existingSecret: mine, existingSecretKeys: {password: pw, oneKey: ""}}}
    objects:
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/volumes/secrets/projected/sources/1/secret:
            name: zone
            items: [{key: oneadmin-password, path: oneadmin-password}, {key: link, path: link}, {key: one-key, path: one-key}]

A zone that has left keeps the key and the password, but not the link:
  - values: {federation: {name: b, existingSecret: zone}, backup: {repository: "s3:x"}}
    objects:
      ConfigMap/opennebula:
        equals: {/data/ONEPOD_ZONE_ROLE: null, /data/ONEPOD_ZONE_NAME: null}
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/volumes/secrets/projected/sources/1/secret:
            name: zone
            items: [{key: oneadmin-password, path: oneadmin-password}, {key: one-key, path: one-key}]
      CronJob/opennebula-drill:
        equals:
          /spec/jobTemplate/spec/template/spec/volumes/one-key/projected/sources/0/secret/name: zone

# The rehearsal reads the installed ConfigMap, which still has the role while a zone leaves.
The dump of a rehearsal gets no role:
  - values: {federation: {role: slave}, upgrade: {rehearse: true}}
    objects:
      Job/opennebula-rehearsal:
        equals:
          /spec/template/spec/initContainers/dump/envFrom: null
          /spec/template/spec/initContainers/dump/env/DB_HOST/valueFrom/configMapKeyRef: {name: opennebula, key: DB_HOST, optional: true}
  - values: {federation: {existingSecret: zone}, upgrade: {rehearse: true}}
    objects:
      Job/opennebula-rehearsal:
        equals: {/spec/template/spec/initContainers/dump/envFrom: null}

The link may come later if the release brings it:
  - values:
      federation: {role: slave}
      extraObjects: [{apiVersion: bitnami.com/v1alpha1, kind: SealedSecret, metadata: {name: opennebula-federation}, spec: {}}]
    objects:
      Job/opennebula-preflight:
        equals: {/spec/template/spec/containers/0/env/PREFLIGHT_LINK_LATER/value: "yes"}

A zone with a private authority lets onepod give it to oned, also in the preflight:
  - values:
      federation: {role: master, name: main, address: "https://api.example.org/RPC2"}
      extraCAs: [{configMapKeyRef: {name: site, key: ca.crt}}]
    objects:
      ConfigMap/opennebula:
        equals: {/data/ONEPOD_ZONE_ADDRESS: "https://api.example.org/RPC2"}
      StatefulSet/opennebula: &writable
        equals:
          /spec/template/spec/containers/0/volumeMounts/zone-authorities/mountPath: /etc/ssl/onepod
          /spec/template/spec/volumes/zone-authorities/emptyDir: {}
      Job/opennebula-preflight: *writable
  - values: {federation: {role: slave}, maintenance: {enabled: true}, extraCAs: [{configMapKeyRef: {name: site, key: ca.crt}}]}
    objects:
      StatefulSet/opennebula:
        lacks: {/spec/template/spec: [zone-authorities]}
