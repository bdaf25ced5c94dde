# shellcheck shell=bash
# bash reads this file before each script that opens a tenant's disk (BASH_ENV, see guard_image.rb). An unpacked disk goes one of
# two ways: qemu-img opens it in the pod, or ssh copies it to a host of BRIDGE_LIST. Both first refuse a disk that refers to another file.

# shellcheck source=/dev/null
source "${BASH_SOURCE[0]%/*}/guard_downloads.sh"

onepod_inspect() {
  local reason
  reason=$(/usr/local/bin/onepod inspect-image -- "$1" 2>&1) && return
  if [[ ${0##*/} == stat ]]; then
    # The estimate of a size opens no backing file, and discards errors.
    [[ $reason != *"a backing file"* ]] || return 0
    echo "$reason" >"$ONEPOD_REFUSAL"
  fi
  # The scripts only log the first line of a failed command, and show the other lines to the user.
  printf '\n%s\n' "$reason" >&2
  return 1
}

# The scripts ask for the format again after a conversion, so its result is inspected too.
qemu-img() {
  local argument
  for argument; do
    [[ $argument != /* || ! -f $argument ]] || onepod_inspect "$argument" || return
  done
  command qemu-img "$@"
}

ssh() {
  if [[ ${2-} == dd && ${3-} == of=* ]]; then onepod_send "$@"; else command ssh "$@"; fi
}

onepod_send() (
  set -o pipefail
  start=$(mktemp) || exit
  trap 'rm -f "$start"' EXIT
  head --bytes 64K >"$start" && onepod_inspect "$start" && cat "$start" - | command ssh "$@"
)
