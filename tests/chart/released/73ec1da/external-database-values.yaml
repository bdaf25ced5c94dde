# A database and Secrets of the platform team; the Job has nothing to make, and is not there.
mariadb:
  enabled: false
externalDatabase:
  host: mariadb.databases.svc
  database: opennebula
  username: opennebula
  existingSecret: opennebula-database
  existingSecretKeys:
    password: db-password
opennebula:
  existingSecret: opennebula-keys
  existingSecretKeys:
    oneKey: ""
ssh:
  existingSecret: opennebula-ssh
  knownHosts: |
    kvm-1.example.org ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJ9S3vPqBL5V5Q5pX1q0r1d0Zc3j5o8mCkq1Jw5G1x2y
