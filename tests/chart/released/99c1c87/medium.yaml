# Up to 2,000 virtual machines on 125 hosts. See docs/sizing.md.
hypervisors:
  drivers: [kvm]
resources:
  requests:
    cpu: "1"
    memory: 1Gi
config:
  oned:
    MAX_CONN: 60
mariadb:
  options:
    innodb-buffer-pool-size: 1G
  resources:
    requests:
      cpu: 500m
      memory: 1536Mi
  persistence:
    size: 16Gi
