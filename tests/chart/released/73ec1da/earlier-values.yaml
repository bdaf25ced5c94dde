# The values of the chart 0.2.6, as its README had them.
image:
  repository: pablodelarco/opennebula
  pullPolicy: IfNotPresent
opennebula:
  adminPassword: of-a-test-and-of-nothing-else
mariadb:
  enabled: true
  auth:
    database: opennebula
    username: oneadmin
  primary:
    persistence:
      enabled: true
      size: 8Gi
persistence:
  enabled: true
  size: 20Gi
  accessMode: ReadWriteOnce
service:
  type: ClusterIP
ingress:
  enabled: true
  className: ""
  hostname: opennebula.local
  tls:
    enabled: false
    secretName: ""
resources:
  requests:
    cpu: 200m
    memory: 768Mi
nodeSelector: {}
tolerations: []
affinity: {}
