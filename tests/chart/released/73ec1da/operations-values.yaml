# A busy platform: placement, disruption, additions, another configuration.
global:
  storageClass: standard
commonLabels: {team: cloud}
podDisruptionBudget: {maxUnavailable: 0}
podAntiAffinityPreset: hard
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      matchLabels:
        app.kubernetes.io/name: opennebula
resources:
  requests: {cpu: "1", memory: 2Gi}
  limits: {memory: 4Gi}
config:
  oned:
    MONITORING_INTERVAL_DATASTORE: 60
    DB/CONNECTIONS: 50
  oneflow:
    wait_timeout: 60
  sunstone:
    default_lang: de
log: {format: json}
extraEnv:
  - {name: TZ, value: Europe/Madrid}
extraVolumes: |
  - name: scratch
    emptyDir: {sizeLimit: 1Gi}
extraVolumeMounts:
  - {name: scratch, mountPath: /scratch}
extraObjects:
  - apiVersion: v1
    kind: ConfigMap
    metadata:
      name: "{{ .Release.Name }}-notes"
    data:
      owner: cloud
mariadb:
  options:
    innodb-buffer-pool-size: 1G
  resources:
    requests: {cpu: 500m, memory: 2Gi}
