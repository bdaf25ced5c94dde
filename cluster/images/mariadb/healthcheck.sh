#!/usr/bin/env bash
# Checks the server of this container. All given checks must pass:
#   --connect              it answers on its port, also if it rejects the login
#   --innodb_initialized   its storage engine is ready
# The official image has more checks, which are errors here.
set -euo pipefail

query() {
  mariadb --defaults-file=/var/lib/mysql/.my-healthcheck.cnf --host 127.0.0.1 --protocol tcp --connect-timeout 3 --skip-column-names --batch "$@"
}

(($#)) || { echo "healthcheck.sh: name at least one check" >&2; exit 1; }
for check; do
  case $check in
  --connect) answer=$(query --execute 'SELECT 1' 2>&1) || [[ $answer == *'(28000)'* ]] || { echo "$answer" >&2; exit 1; } ;;
  --innodb_initialized)
    answer=$(query --execute \
      "SELECT 1 FROM information_schema.ENGINES WHERE engine = 'innodb' AND support IN ('YES', 'DEFAULT', 'ENABLED')")
    [[ $answer == 1 ]]
    ;;
  *) echo "healthcheck.sh: unknown check $check" >&2; exit 1 ;;
  esac
done
