# Runs the front-end and MariaDB on one machine with Docker; docs/compose.md has more. For Kubernetes, use the chart.
#
#   mkdir -m 0700 secrets && openssl rand -hex 16 > secrets/database-password && chmod 0644 secrets/database-password
#   docker compose up --build --detach --wait
#   docker compose exec opennebula onepod status --credentials
#
# Then open http://localhost:2616. Both containers read the database password with different uids: the file is world-readable, and only
# the owner can enter its folder.
#
# All ports are on loopback. For hypervisors, set OPENNEBULA_ADVERTISED_ADDRESS to an IPv4 address of this machine that they reach.
# OPENNEBULA_VERSION=X.Y.Z builds another release than the default one.
name: opennebula

services:
  opennebula:
    build:
      context: .
      dockerfile: image/Dockerfile
      # An argument without a value comes from the environment, or else from the Dockerfile.
      args:
        - ONE_VERSION${OPENNEBULA_VERSION:+=}${OPENNEBULA_VERSION:-}
        - ONE_REPOSITORY
        - ONE_REPOSITORY_KEY
        - ONE_REPOSITORY_FINGERPRINT
    platform: linux/amd64 # the only one that is tested
    hostname: opennebula
    restart: unless-stopped
    # Compose stops MariaDB after the front-end, which needs its database to finish running operations.
    depends_on: [mariadb]
    stop_grace_period: 5m # for running operations; an idle front-end stops in seconds
    environment:
      ONEPOD_STOP_TIMEOUT: "295"
      OPENNEBULA_ADVERTISED_ADDRESS: ${OPENNEBULA_ADVERTISED_ADDRESS:-}
      OPENNEBULA_ADVERTISED_SSH_PORT: "2222"
      DB_BACKEND: mysql
      DB_HOST: mariadb
      DB_USER: opennebula
      DB_NAME: opennebula
      DB_PASSWORD_FILE: /run/secrets/database-password
    secrets: [database-password]
    volumes:
      - one:/var/lib/one
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    # runc can ignore the modes below and use those of the image, in which the group 0 can write.
    group_add: ["0"]
    # World-writable, because Podman cannot set the owner of a tmpfs, and the container has one user.
    tmpfs:
      - /etc/one:mode=1777
      - /run:mode=1777
      - /var/log/one:mode=1777
      - /tmp:mode=1777
      - /var/tmp:mode=1777
    ports:
      - "127.0.0.1:2616:2616" # Sunstone
      - "127.0.0.1:2633:2633" # the API
      - "${OPENNEBULA_ADVERTISED_ADDRESS:-127.0.0.1}:4124:4124" # monitoring data of hypervisors
      - "${OPENNEBULA_ADVERTISED_ADDRESS:-127.0.0.1}:4124:4124/udp"
      - "${OPENNEBULA_ADVERTISED_ADDRESS:-127.0.0.1}:2222:2222" # copies from hypervisors
      - "${OPENNEBULA_ADVERTISED_ADDRESS:-127.0.0.1}:5030:5030" # OneGate

  mariadb:
    image: docker.io/library/mariadb:11.8
    restart: unless-stopped
    stop_grace_period: 1m
    # It repeats a first start that was interrupted, after which the image alone would create no user.
    entrypoint: [bash, /usr/local/bin/start.sh]
    command: ["--transaction-isolation=READ-COMMITTED", "--skip-name-resolve"]
    environment:
      MARIADB_RANDOM_ROOT_PASSWORD: "1"
      MARIADB_AUTO_UPGRADE: "1"
      MARIADB_DATABASE: opennebula
      MARIADB_USER: opennebula
      MARIADB_PASSWORD_FILE: /run/secrets/database-password
    secrets: [database-password]
    volumes:
      - database:/var/lib/mysql
      - ./charts/opennebula/charts/mariadb/files/start.sh:/usr/local/bin/start.sh:ro
    healthcheck:
      test: ["CMD", "healthcheck.sh", "--connect", "--innodb_initialized"]
      interval: 10s
      start_period: 1m

secrets:
  database-password:
    file: secrets/database-password

volumes:
  one:
  database:
