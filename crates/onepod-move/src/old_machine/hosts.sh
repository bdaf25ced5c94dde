# shellcheck shell=sh disable=SC2154 # See common.sh.
# Gives the hosts this machine's drivers, and restarts their agents, which report to the cluster. An agent restarts when its host has
# been offline. `onehost forceupdate` does that too, but leaves a disabled host enabled.

API_TIMEOUT_SECONDS=180

# set_state COMMAND IDS
set_state() { [ -z "$2" ] || as_oneadmin "onehost $1 $2"; }

restore_states() { set_state enable "$enabled" && set_state disable "$disabled"; }

main() {
  wait_for_other_scripts
  [ "$enabled$disabled" ] || return 0
  systemctl --quiet is-active opennebula.service ||
    fail "opennebula.service does not run. Start it, and run the command again, because the hosts still have the cluster's drivers"
  # A run that was killed can have left hosts offline, and those would get no drivers. This also waits for oned, and for a leader.
  end=$(($(date +%s) + API_TIMEOUT_SECONDS))
  until answer=$(restore_states 2>&1); do
    [ "$(date +%s)" -lt $end ] || fail "oned does not answer: see /var/log/one/oned.log, and run the command again. $answer"
    sleep 1
  done
  as_oneadmin 'onehost sync --force' || is_incomplete=yes
  set_state offline "$enabled"
  set_state offline "$disabled"
  restore_states
  [ -z "${is_incomplete:-}" ] || echo "$(uname -n): some hosts keep the cluster's drivers. Run \"onehost sync --force\" when they answer" >&2
}
