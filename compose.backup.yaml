# Adds nightly backups to compose.yaml. docs/compose.md has the commands to set them up and to restore one.
services:
  opennebula:
    environment:
      ONEPOD_BACKUP_REPOSITORY: /backup
      ONEPOD_BACKUP_PASSWORD_FILE: /run/secrets/backup-password
      # By this name, a front-end that has lost its volumes finds its backups, and does not start with an empty cloud.
      OPENNEBULA_INSTALLATION_NAME: compose/${COMPOSE_PROJECT_NAME}
      # A setting without a value comes from the environment.
      ONEPOD_RESTORE_SNAPSHOT:
      ONEPOD_RESTORE_OVERWRITE:
      ONEPOD_RESTORE_TOKEN:
      ONEPOD_START_EMPTY:
    secrets: [backup-password]
    volumes:
      - opennebula-backup:/backup

secrets:
  backup-password:
    file: secrets/backup-password

volumes:
  # `docker compose down --volumes` does not delete an external volume.
  opennebula-backup:
    external: true
