# Valid upgrades and rollbacks, one after the other. Cases that build on each other begin with the same word, for TEST_CASES.
#
# values:   what changes; null removes a value. With "rollback" instead, the case undoes the one before it.
# room:     full-node (the default), full-quota or enough.
# fixture:  see valid_upgrades/fixtures.rs.
# replaces: the only pod that is replaced. Without one, no trial may run and no call may fail.
# trial:    whether Helm's output must say that the trial "runs" or is "skipped".
# refused:  the upgrade is a bad one, and is refused with these words.

nothing changes:
  values: {}
service annotated:
  values: {service: {fireedge: {annotations: {team: cloud}}}}
service rolled back:
  rollback: true

cloud declared:
  values: &cloud {cloud: {users: {alice: {password: {secretKeyRef: {name: opennebula-cloud, key: alice}}}}}}
cloud rolled back:
  rollback: true
cloud declared again:
  values: *cloud
cloud removed:
  values: {cloud: null}

uploads on an ephemeral volume:
  replaces: opennebula-0
  trial: skipped
  values:
    uploads:
      volume:
        ephemeral:
          volumeClaimTemplate: {spec: {storageClassName: e2e-slow, accessModes: [ReadWriteOnce], resources: {requests: {storage: 20Gi}}}}
uploads unchanged:
  values: {}
uploads beside a change with room:
  room: enough
  replaces: opennebula-0
  trial: runs
  values: {log: {format: json}}
uploads beside a rollback without room:
  replaces: opennebula-0
  trial: skipped
  rollback: true

cpu as a fraction:
  replaces: opennebula-0
  trial: skipped
  values: {uploads: null, resources: {requests: {cpu: 0.5}}}
cpu unchanged:
  values: {}

keys moved to a copy:
  fixture: copy-of-keys
  replaces: opennebula-0
  values: {resources: {requests: null}, opennebula: {existingSecret: copy}}
volume moved to a copy:
  fixture: copy-of-volume
  replaces: opennebula-0
  values: {persistence: {existingClaim: copy}}
volume moved back by a forgotten value:
  refused: has only a state from before
  values: {persistence: {existingClaim: ""}}

database option with room:
  room: enough
  replaces: opennebula-mariadb-0
  trial: runs
  values: {mariadb: {options: {max-connections: 201}}}
database option rolled back without room:
  replaces: opennebula-mariadb-0
  rollback: true

bad driver argument with room:
  room: enough
  refused: Unable to start driver 'kvm'
  values: {config: {oned: {"VM_MAD[NAME=kvm]/ARGUMENTS": "--thread-count 30 -r 0 kvm"}}}

sidecar's ConfigMap:
  values:
    extraObjects: [&settings {apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {old: a}}]
sidecar reads a new key:
  room: enough
  replaces: opennebula-0
  trial: runs
  values:
    extraObjects: [{<<: *settings, data: {old: a, new: b}}]
    extraInitContainers:
      - name: native
        restartPolicy: Always
        image: docker.io/library/mariadb:11.8
        command: [sh, -c, 'test "$NEW" = b || exit; trap exit TERM; sleep infinity & wait']
        env: [{name: NEW, valueFrom: {configMapKeyRef: {name: settings, key: new}}}]
        resources: {requests: {memory: 256Mi}}
        securityContext: &restricted {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
sidecar under a full quota:
  room: full-quota
  replaces: opennebula-0
  trial: skipped
  values: {podLabels: {team: cloud}}

one failed pull:
  room: enough
  fixture: late-image
  replaces: opennebula-0
  trial: runs
  values:
    extraInitContainers: [{name: late, image: "127.0.0.1:9/late:1", command: ["true"], securityContext: *restricted}]

# The rule exempts the pods of Jobs, because they have no other node here.
anti-affinity required:
  room: enough
  replaces: opennebula-0
  values:
    extraInitContainers: null
    affinity:
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
          - topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels: {app.kubernetes.io/name: opennebula}
              matchExpressions: [{key: batch.kubernetes.io/job-name, operator: DoesNotExist}]
anti-affinity beside a change:
  room: enough
  replaces: opennebula-0
  values: {podLabels: {team: platform}}
