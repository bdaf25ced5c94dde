# The front-end's pod and the Jobs. fields.rs explains the format.

Probes never kill a start that waits or migrates:
  - values: {}
    objects:
      StatefulSet/opennebula:
        equals:
          /spec/replicas: 1
          # The largest number that Kubernetes accepts: more seconds than any migration needs.
          /spec/template/spec/containers/0/startupProbe/failureThreshold: 2147483647
          /spec/template/spec/containers/0/startupProbe/httpGet/path: /startupz
          /spec/template/spec/containers/0/readinessProbe/httpGet/path: /readyz
          /spec/template/spec/containers/0/livenessProbe/httpGet/path: /livez

Probes are merged with the defaults:
  - values: {probes: {liveness: {periodSeconds: 60}}}
    objects:
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/containers/0/livenessProbe/periodSeconds: 60
          /spec/template/spec/containers/0/livenessProbe/failureThreshold: 6
          /spec/template/spec/containers/0/livenessProbe/httpGet: {path: /livez, port: health}

Security contexts are merged with the defaults:
  - values:
      podSecurityContext: {fsGroup: 5, supplementalGroups: [7]}
      securityContext: {capabilities: {add: [NET_BIND_SERVICE]}}
    objects:
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/securityContext/fsGroup: 5
          /spec/template/spec/securityContext/supplementalGroups: [7]
          /spec/template/spec/securityContext/runAsUser: 9869
          /spec/template/spec/containers/0/securityContext/capabilities: {add: [NET_BIND_SERVICE], drop: [ALL]}

A digest replaces the tag:
  - values:
      image: &image {tag: ignored, digest: "sha256:0000000000000000000000000000000000000000000000000000000000000000"}
      mariadb: {image: *image}
    objects:
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/containers/0/image: docker.io/pablodelarco/opennebula@sha256:0000000000000000000000000000000000000000000000000000000000000000
      StatefulSet/opennebula-mariadb:
        equals:
          /spec/template/spec/containers/0/image: docker.io/library/mariadb@sha256:0000000000000000000000000000000000000000000000000000000000000000

An existing ServiceAccount is used:
  - values: {serviceAccount: {}}
    objects:
      StatefulSet/opennebula:
        equals: {/spec/template/spec/serviceAccountName: opennebula}
      ServiceAccount/opennebula: {}
  - values: {serviceAccount: {create: false}}
    objects:
      StatefulSet/opennebula:
        equals: {/spec/template/spec/serviceAccountName: default}
      ServiceAccount/default: null
  - values: {serviceAccount: {create: false, name: mine}}
    objects:
      StatefulSet/opennebula:
        equals: {/spec/template/spec/serviceAccountName: mine}
      ServiceAccount/mine: null

Additions are lists or text with templates:
  - values: {extraEnv: [{name: A, value: "{{ .Release.Name }}"}]}
    objects:
      StatefulSet/opennebula:
        equals: {/spec/template/spec/containers/0/env/A/value: opennebula}
  - values: {extraEnv: "- {name: A, value: {{ .Release.Name }}}"}
    objects:
      StatefulSet/opennebula:
        equals: {/spec/template/spec/containers/0/env/A/value: opennebula}
  - values:
      extraInitContainers: [{name: beside, image: "{{ .Chart.Name }}"}]
      extraContainers: [{name: beside, image: "{{ .Chart.Name }}"}]
      extraVolumes: [{name: more, emptyDir: {}}]
      extraVolumeMounts: [{name: more, mountPath: /more}]
      extraEnvFrom: [{secretRef: {name: more}}]
      extraObjects:
        - |
          apiVersion: v1
          kind: ConfigMap
          metadata:
            name: {{ .Release.Name }}-text
        - {apiVersion: v1, kind: ConfigMap, metadata: {name: "{{ .Release.Name }}-map"}}
    objects:
      ConfigMap/opennebula-text: {}
      ConfigMap/opennebula-map: {}
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/initContainers: [{name: beside, image: opennebula}]
          /spec/template/spec/containers/1/name: beside
          /spec/template/spec/volumes/more/emptyDir: {}
          /spec/template/spec/containers/0/volumeMounts/more/mountPath: /more
          /spec/template/spec/containers/0/envFrom/1/secretRef/name: more

Several front-ends are spread, and lost ones are given up early:
  - values: &two {replicas: 2, persistence: {accessModes: [ReadWriteMany]}}
    objects:
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/tolerations/0/key: node.kubernetes.io/not-ready
          /spec/template/spec/tolerations/0/tolerationSeconds: 30
          /spec/template/spec/tolerations/1/key: node.kubernetes.io/unreachable
          /spec/template/spec/tolerations/1/tolerationSeconds: 30
          /spec/template/spec/tolerations/2: null
          /spec/template/spec/topologySpreadConstraints/0/whenUnsatisfiable: ScheduleAnyway
  - values:
      <<: *two
      tolerations: [{key: node.kubernetes.io/unreachable, operator: Exists, tolerationSeconds: 7}]
    objects:
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/tolerations/0/key: node.kubernetes.io/unreachable
          /spec/template/spec/tolerations/0/tolerationSeconds: 7
          /spec/template/spec/tolerations/1/key: node.kubernetes.io/not-ready
          /spec/template/spec/tolerations/1/tolerationSeconds: 30
          /spec/template/spec/tolerations/2: null
  - values:
      <<: *two
      tolerations: [{operator: Exists}]
    objects:
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/tolerations: [{operator: Exists}]
  - values:
      <<: *two
      topologySpreadConstraints: &ownSpread [{maxSkew: 2, topologyKey: rack, whenUnsatisfiable: DoNotSchedule}]
    objects:
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/topologySpreadConstraints: *ownSpread
  - values: {replicas: 1, persistence: {accessModes: [ReadWriteMany]}}
    objects:
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/tolerations: null
          /spec/template/spec/topologySpreadConstraints: null

Nothing keeps tools in two pods apart, so maintenance has one:
  - values: {replicas: 2, maintenance: {enabled: false}, persistence: {accessModes: [ReadWriteMany]}}
    objects:
      StatefulSet/opennebula:
        equals: {/spec/replicas: 2}
  - values: {replicas: 2, maintenance: {enabled: true}, persistence: {accessModes: [ReadWriteMany]}}
    objects:
      StatefulSet/opennebula:
        equals: {/spec/replicas: 1}
  - values: {replicas: 0, maintenance: {enabled: false}, persistence: {accessModes: [ReadWriteMany]}}
    objects:
      StatefulSet/opennebula:
        equals: {/spec/replicas: 0}
  - values: {replicas: 0, maintenance: {enabled: true}, persistence: {accessModes: [ReadWriteMany]}}
    objects:
      StatefulSet/opennebula:
        equals: {/spec/replicas: 0}

A restore keeps the user's memory limit:
  - values:
      backup: &backup {repository: "s3:https://s3.example.org/b", existingSecret: b}
      restore: {snapshot: latest}
      secretsJob: {resources: {limits: {cpu: 1, memory: 2Gi}}}
    objects:
      Job/opennebula-secrets-*:
        equals: {/spec/template/spec/containers/0/resources/limits/memory: 2Gi}
  - values: {backup: *backup, restore: {snapshot: latest}, secretsJob: {resources: {}}}
    objects:
      Job/opennebula-secrets-*:
        equals: {/spec/template/spec/containers/0/resources/limits/memory: 1Gi}

A release with its own Secrets can do without Roles:
  - values: {jobs: {rbac: false}, opennebula: {existingSecret: mine}, mariadb: {auth: {existingSecret: mine}, tls: {existingSecret: mine}}}
    objects:
      Role/*: null
      Job/opennebula-preflight:
        equals: {/spec/template/spec/automountServiceAccountToken: false}

The preflight requires what nothing in the release makes:
  - values:
      ssh: {existingSecret: key}
      files: {/etc/one/d: {configMapRef: {name: directory}}}
      extraEnv:
        - {name: mine, valueFrom: {secretKeyRef: {name: mine, key: k, optional: false}}}
        - {name: optional, valueFrom: {secretKeyRef: {name: optional, key: k, optional: true}}}
        - {name: of-the-store, valueFrom: {secretKeyRef: {name: of-the-store, key: k, optional: false}}}
      extraObjects:
        - {apiVersion: external-secrets.io/v1, kind: ExternalSecret, metadata: {name: a}, spec: {target: {name: of-the-store}}}
    objects:
      Job/opennebula-preflight:
        equals:
          /spec/template/spec/containers/0/args:
            - the key k of Secret mine
            - the key ssh-privatekey of Secret key
            - ConfigMap directory

The preflight does not refuse a driver that it cannot see:
  - values: {extraVolumes: [{name: mine, emptyDir: {}}], extraVolumeMounts: [{name: mine, mountPath: /usr/lib/one/mads/mine}]}
    objects:
      Job/opennebula-preflight: &data-only
        equals: {/spec/template/spec/containers/0/env/PREFLIGHT_OPTIONS/value: --data-only}
  - values: {extraVolumes: [{name: mine, emptyDir: {}}], extraVolumeMounts: [{name: mine, mountPath: /opt/mine}]}
    objects:
      Job/opennebula-preflight: {}

The preflight does not stand in the way of a stop or a repair:
  - values: {maintenance: {enabled: true}}
    objects:
      Job/opennebula-preflight: *data-only
  - values: {replicas: 0}
    objects:
      Job/opennebula-preflight: *data-only
  - values: {upgrade: {preflight: false}}
    objects:
      Job/opennebula-preflight: null
  - values: {secretsJob: {hook: false}}
    objects:
      Job/opennebula-preflight: null

The anti-affinity follows the preset:
  - values: {}
    objects:
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/affinity/podAntiAffinity/preferredDuringSchedulingIgnoredDuringExecution/0/podAffinityTerm/topologyKey: kubernetes.io/hostname
  - values: {podAntiAffinityPreset: hard}
    objects:
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/affinity/podAntiAffinity/requiredDuringSchedulingIgnoredDuringExecution/0/topologyKey: kubernetes.io/hostname
  - values: {podAntiAffinityPreset: ""}
    objects:
      StatefulSet/opennebula:
        equals: {/spec/template/spec/affinity: null}
  - values: {affinity: {podAffinity: {}}}
    objects:
      StatefulSet/opennebula:
        equals: {/spec/template/spec/affinity: {podAffinity: {}}}

A disruption budget can forbid drains, or be left out:
  - values: {podDisruptionBudget: {maxUnavailable: 0}}
    objects:
      PodDisruptionBudget/opennebula:
        equals: {/spec/maxUnavailable: 0}
  - values: {podDisruptionBudget: {enabled: false}, mariadb: {podDisruptionBudget: {enabled: false}}}
    objects:
      PodDisruptionBudget/*: null

In maintenance no service runs and the pod is not ready:
  - values: {maintenance: {enabled: true}}
    objects:
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/containers/0/readinessProbe/exec/command: [/usr/bin/false]
          /spec/template/spec/containers/0/livenessProbe: null
          /spec/template/spec/containers/0/startupProbe: null
        contains:
          /spec/template/spec/containers/0/command: [sleep infinity, "trap 'exit 0' TERM", onepod render]
  - values: {}
    objects:
      StatefulSet/opennebula:
        equals: {/spec/template/spec/containers/0/command: null}

# Kubernetes would create the directories of such a mount as root.
Directories of mounts inside volumes are created by an init container:
  - values:
      extraVolumes: [{name: x, emptyDir: {}}]
      extraVolumeMounts: [{name: x, mountPath: /srv/other}, {name: x, mountPath: /var/lib/one/datastores/100}]
    objects:
      StatefulSet/opennebula: &layout
        equals:
          /spec/template/spec/initContainers/0/name: layout
          /spec/template/spec/initContainers/0/args: [layout]
          /spec/template/spec/initContainers/0/volumeMounts: [{name: data, mountPath: /var/lib/one}, {name: etc, mountPath: /etc/one}]
          /spec/template/spec/initContainers/0/securityContext/readOnlyRootFilesystem: true
          /spec/template/spec/initContainers/1: null
  - values:
      extraVolumes: [{name: x, emptyDir: {}}]
      extraVolumeMounts: [{name: x, mountPath: /srv/other}, {name: x, mountPath: /etc/one/auth/ldap_auth.conf}]
    objects:
      StatefulSet/opennebula: *layout
  - values:
      extraVolumes: [{name: x, emptyDir: {}}]
      extraVolumeMounts: [{name: x, mountPath: /srv/other}, {name: x, mountPath: /var/lib/onedata}]
    objects:
      StatefulSet/opennebula:
        equals: {/spec/template/spec/initContainers: null}
  - values: {extraVolumes: [{name: x, emptyDir: {}}], extraVolumeMounts: []}
    objects:
      StatefulSet/opennebula:
        equals: {/spec/template/spec/initContainers: null}

Null disables a probe and is the default elsewhere:
  - values:
      probes: {liveness: null}
      podSecurityContext: null
      commonLabels: null
      config: {oned: null}
      service: {api: null, type: null}
      persistence: {accessMode: null, annotations: null}
      image: {registry: null}
    objects:
      StatefulSet/opennebula:
        equals:
          /spec/template/spec/containers/0/livenessProbe: null
          /spec/template/spec/containers/0/readinessProbe/httpGet/path: /readyz
        contains:
          /spec/template/spec/containers/0/image: ['"docker.io/pablodelarco/']
