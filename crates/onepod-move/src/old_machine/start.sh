# shellcheck shell=sh disable=SC2154 # See common.sh.
# Undoes close.sh and stop.sh, as far as those have come.

main() {
  wait_for_other_scripts
  [ -e "$state/move" ] || return 0
  [ "$(cat "$state/move")" = "$move" ] || fail "another move has stopped this machine"
  for folder in $drop_ins; do
    rm -f "$folder/moved.conf"
    [ ! -d "$folder" ] || rmdir --ignore-fail-on-non-empty "$folder"
  done
  systemctl daemon-reload
  if [ -s "$state/units" ]; then
    # A unit whose stop was killed counts as failed.
    systemctl reset-failed 'opennebula*'
    xargs systemctl start <"$state/units"
  fi
  if [ -e "$state/closed" ]; then
    with_oned as_oneadmin "onezone enable $(setting ZONE_ID)"
    update_zone "$no_mark"
  fi
  rm -r "$state"
  echo "$(uname -n): the units of OpenNebula run as before"
}
