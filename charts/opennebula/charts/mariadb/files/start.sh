#!/usr/bin/env bash
# Runs the entrypoint of the official MariaDB image, and repeats a first start that was interrupted.
#
# That entrypoint creates the user and the database only while the folder "mysql" is missing, which it creates first. After an
# interruption the server would therefore run without them for ever. The mark exists until the first start has finished.
set -euo pipefail

data=/var/lib/mysql
mark=$data/.first-start

if [[ -e $mark ]]; then
  table=$(find "$data" -name lost+found -prune -o -regextype posix-extended -regex '.*\.(frm|ibd)' \
    ! -regex "$data/(mysql|performance_schema|sys)/[^/]*" -print -quit)
  if [[ -n $table ]]; then
    echo "start: the server is not initialized again, because it has a table: $table" >&2
    rm "$mark"
  else
    echo "start: the first start was interrupted, and the server has no table yet: initializing it again" >&2
    rm -rf "${data:?}"/{mysql,performance_schema,sys,ibdata1,ibtmp1,ib_*,undo[0-9]*,aria_log*,ddl_recovery*,tc.log,.my-healthcheck.cnf}
  fi
elif [[ ! -e $data/mysql && ! -e $data/ibdata1 ]]; then
  touch "$mark"
  sync "$data"
fi

if [[ -e $mark ]]; then
  # The server listens on its port only after the entrypoint has finished.
  { until healthcheck.sh --connect &>/dev/null; do sleep 1; done && rm "$mark"; } &
fi
exec docker-entrypoint.sh "$@"
