# A Galera cluster by mariadb-operator, with dumps.
mariadb:
  enabled: false
mariadbOperator:
  enabled: true
  replicas: 3
  backup:
    enabled: true
