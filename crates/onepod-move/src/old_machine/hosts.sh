# shellcheck shell=sh disable=SC2154 # See common.sh.
# Gives the hosts this machine's drivers, restarts their agents, which report to the cluster, and removes the cluster's files.
# An agent restarts when its host has been offline. `onehost forceupdate` does that too, but leaves a disabled host enabled.

# The cluster's record and its code for the agent, and the route that it may have repaired. Hosts can share their home.
# shellcheck disable=SC2016
LEAVE='rm -rf ~/.front-end/$(cat /etc/machine-id) ~/.ssh/opennebula.conf ~/.ssh/opennebula_known_hosts; rmdir ~/.front-end 2>/dev/null; true'

# set_state COMMAND IDS
set_state() { [ -z "$2" ] || as_oneadmin "onehost $1 $2"; }

restore_states() { set_state enable "$enabled" && set_state disable "$disabled"; }

leave_hosts() {
  names=$(as_oneadmin 'onehost list --csv --no-header --list ID,NAME' | awk -F, -v ids=",$enabled,$disabled," 'index(ids, "," $1 ",") { print $2 }')
  for name in $names; do
    echo "$LEAVE" | as_oneadmin "ssh -o BatchMode=yes -o ConnectTimeout=10 '$name' sh" ||
      echo "$(uname -n): $name still names the cluster as its manager. Remove ~oneadmin/.front-end there" >&2
  done
}

main() {
  wait_for_other_scripts
  [ "$enabled$disabled" ] || return 0
  systemctl --quiet is-active opennebula.service ||
    fail "opennebula.service does not run. Start it, and run the command again, because the hosts still have the cluster's drivers"
  # A run that was killed can have left hosts offline, and those would get no drivers.
  with_oned restore_states
  as_oneadmin 'onehost sync --force' || is_incomplete=yes
  set_state offline "$enabled"
  set_state offline "$disabled"
  restore_states
  leave_hosts
  [ -z "${is_incomplete:-}" ] || echo "$(uname -n): some hosts keep the cluster's drivers. Run \"onehost sync --force\" when they answer" >&2
}
