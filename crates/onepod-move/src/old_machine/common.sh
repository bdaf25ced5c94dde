#!/bin/sh
# The beginning of each script of a move for the old machine.
# shellcheck disable=SC2034 # The scripts use the variables.
set -eu

# VARIABLES

API_TIMEOUT_SECONDS=180

# Has the id of the move that has stopped this machine, the units that ran, and whether the move has disabled the zone.
state=/var/lib/opennebula-move
# systemd applies the drop-ins of "opennebula-" to each unit whose name begins so.
drop_ins='/etc/systemd/system/opennebula.service.d /etc/systemd/system/opennebula-.service.d /etc/systemd/system/opennebula-.timer.d'
hold=/etc/systemd/system/opennebula.service.d/moved.conf

fail() { echo "$(uname -n): $*" >&2; exit 1; }
is_running() { grep -qsx oned /proc/[0-9]*/comm; }
# Connections that ssh leaves open must not keep the lock.
as_oneadmin() { runuser --login oneadmin --command "$1" 9>&-; }

setting() { sed -nE "s/^[^#]*\\b$1\\s*=\\s*\"?(-?[0-9]+).*/\\1/p" /etc/one/oned.conf | head -n 1; }

# update_zone ATTRIBUTE
update_zone() {
  as_oneadmin "file=\$(mktemp) && trap 'rm \$file' EXIT && echo '$1' >\$file && onezone update $(setting ZONE_ID) --append \$file"
}

# with_oned COMMAND: repeats it while oned starts, or its servers elect a leader.
with_oned() {
  end=$(($(date +%s) + API_TIMEOUT_SECONDS))
  until answer=$("$@" 2>&1); do
    [ "$(date +%s)" -lt $end ] || fail "oned does not answer: see /var/log/one/oned.log, and run the command again. $answer"
    sleep 1
  done
}

# The script of a run that was killed can still be at work.
wait_for_other_scripts() {
  exec 9>/run/lock/opennebula-move
  flock 9
}
