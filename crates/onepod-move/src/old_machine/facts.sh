# shellcheck shell=sh disable=SC2154 # See common.sh.
# Describes this machine, and changes nothing.

# list COMMAND KIND
list() {
  if rows=$(as_oneadmin "timeout 60 $1 list --csv --no-header --list ID,STAT" 2>/dev/null); then
    echo "$rows" | sed "s/^/$2 /; s/,/ /"
  else
    echo "unlisted $1"
  fi
}

describe_running_cloud() {
  echo running
  server=$(setting SERVER_ID)
  if [ "${server:--1}" -ge 0 ]; then
    echo "server $server"
    as_oneadmin "timeout 60 onezone show $(setting ZONE_ID)" 2>/dev/null | sed 's/^/zone /'
  fi
  list oneimage image
  list onevm VM
}

main() {
  [ ! -e "$state" ] || wait_for_other_scripts
  eval "$identity"
  [ -r /var/lib/one/.one/one_key ] && [ -r /etc/one/oned.conf ] || return 0
  echo "cloud $(sha256sum </var/lib/one/.one/one_key)"
  for address in $(echo "${SSH_CONNECTION:-}" | cut -s -d ' ' -f 3) $(hostname --all-ip-addresses 2>/dev/null); do echo "address $address"; done
  ! command -v rsync >/dev/null || echo rsync
  # oned writes this file at each start.
  [ ! -e /var/lib/one/config ] || echo "started $(stat --format %.Y /var/lib/one/config)"
  [ ! -e "$state/move" ] || echo "stopped-by $(cat "$state/move")"
  [ ! -e "$hold" ] || echo held
  ! is_running || describe_running_cloud
}
