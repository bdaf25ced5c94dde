#!/bin/sh
# The beginning of each script of a move for the old machine.
# shellcheck disable=SC2034 # The scripts use the variables.
set -eu

# VARIABLES

# Has the id of the move that has stopped this machine, and the units that ran.
state=/var/lib/opennebula-move
# systemd applies the drop-ins of "opennebula-" to each unit whose name begins so.
drop_ins='/etc/systemd/system/opennebula.service.d /etc/systemd/system/opennebula-.service.d /etc/systemd/system/opennebula-.timer.d'
hold=/etc/systemd/system/opennebula.service.d/moved.conf

fail() { echo "$(uname -n): $*" >&2; exit 1; }
is_running() { grep -qsx oned /proc/[0-9]*/comm; }
# Connections that ssh leaves open must not keep the lock.
as_oneadmin() { runuser --login oneadmin --command "$1" 9>&-; }

# The script of a run that was killed can still be at work.
wait_for_other_scripts() {
  exec 9>/run/lock/opennebula-move
  flock 9
}
