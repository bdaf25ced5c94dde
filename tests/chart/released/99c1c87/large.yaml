# Up to 20,000 virtual machines on 1,250 hosts. See docs/sizing.md.
hypervisors:
  drivers: [kvm]
resources:
  requests:
    cpu: "4"
    memory: 4Gi
config:
  oned:
    MAX_CONN: 240
    DB/CONNECTIONS: 50
  monitord:
    # Sunstone's graphs then show two hours instead of twelve.
    VM_MONITORING_EXPIRATION_TIME: 7200
mariadb:
  options:
    innodb-buffer-pool-size: 4G
  resources:
    requests:
      cpu: "2"
      memory: 6Gi
  persistence:
    size: 32Gi
