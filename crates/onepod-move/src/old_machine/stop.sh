# shellcheck shell=sh disable=SC2154 # See common.sh.
# Stops OpenNebula, and keeps it from starting after a reboot or an upgrade of its packages. No unit is disabled, so that going back
# has nothing to restore but the units that ran.

main() {
  wait_for_other_scripts
  [ ! -e "$hold" ] || [ "$(cat "$state/move")" = "$move" ] || fail "another move has stopped this machine"
  mkdir -p "$state"
  echo "$move" >"$state/move"
  if [ ! -e "$state/units" ]; then
    systemctl list-units --plain --no-legend --state=active,activating 'opennebula*' | cut -d ' ' -f 1 >"$state/units.new"
    sync "$state/units.new"
    mv "$state/units.new" "$state/units"
  fi
  for folder in $drop_ins; do
    mkdir -p "$folder"
    printf '%s\n' '# This cloud has moved to Kubernetes. "kubectl opennebula move back" removes this file.' \
      '[Unit]' "AssertPathExists=!$hold" >"$folder/moved.conf"
    sync "$folder/moved.conf"
  done
  systemctl daemon-reload
  systemctl stop 'opennebula*'
  ! is_running || fail "oned still runs, and not as a unit of systemd. Stop it, and run the command again"
  echo "$(uname -n): OpenNebula is stopped, and cannot start"
}
