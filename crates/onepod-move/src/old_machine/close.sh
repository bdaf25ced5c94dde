# shellcheck shell=sh disable=SC2154 # See common.sh.
# Disables the zone, so that oned refuses new operations while it finishes the others. The imported database has the mark, by which the
# front-end in the cluster enables the zone at its start. A zone that an administrator has disabled stays so.

main() {
  wait_for_other_scripts
  zone=$(as_oneadmin "onezone show $(setting ZONE_ID) --xml")
  case $zone in *'<STATE>1</STATE>'*) return 0 ;; esac
  mkdir -p "$state"
  echo "$move" >"$state/move"
  touch "$state/closed"
  sync "$state/move" "$state/closed"
  update_zone "$mark"
  as_oneadmin "onezone disable $(setting ZONE_ID)"
  echo "$(uname -n): OpenNebula refuses changes"
}
