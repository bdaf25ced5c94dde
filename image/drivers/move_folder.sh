#!/bin/bash
# Moves a machine's folder from the host that runs this script: FOLDER TARGET_HOST TARGET_FOLDER BYTES.
# At every moment, one of the two folders is whole, and neither exists in part. So the script can be ended, and run again.
# The functions between the first and the last step run on the target, with these variables.
# shellcheck disable=SC2317,SC2329
set -euo pipefail
from=$1 host=$2 to=$3 bytes=$4
id=${from##*/}
arriving=${to%/*}/.arriving-$id
leaving=${from%/*}/.leaving-$id
mark=.mark-$RANDOM$RANDOM$$
# It tells a host's probes to measure the datastore.
monitor=$(cat "${from%/*}/.monitor" 2>/dev/null || true)

fail() {
  echo "$*" >&2
  exit 1
}

# The target's login shell may be another one than bash, so it gets plain quotes.
on_target() {
  local script quoted_quote="'\\''"
  script="$(declare -p to bytes arriving mark monitor disks; declare -f fail "$1"); $1"
  # shellcheck disable=SC2029
  ssh "$host" "bash -euo pipefail -c '${script//\'/"$quoted_quote"}'"
}

# Prints "same" if both names lead to one folder, as on shared storage.
prepare() {
  if [[ -e $to/$mark ]]; then echo same && return; fi
  local disk free
  for disk in "$to"/disk.*; do
    [[ ! -e $disk || $disk == *.snap || $disks == *"/${disk##*/}/"* ]] || fail "$disk exists already, and would be lost."
  done
  rm -rf "$arriving"
  mkdir -p "${to%/*}"
  free=$(df --block-size=1 --output=avail "${to%/*}" | tail --lines=1)
  ((free > bytes)) || fail "The target has room for $((free >> 20)) of the $(((bytes >> 20) + 1)) MiB."
}

receive() {
  mkdir "$arriving"
  tar -C "$arriving" --blocking-factor=1024 --read-full-records -xf -
}

# An earlier folder is the copy of an attempt that was ended before its last step.
commit() {
  find "$arriving" \( -type f -o -type d \) -exec sync {} +
  [[ ! -e $to ]] || mv -T "$to" "$arriving/replaced"
  mv -T "$arriving/${to##*/}" "$to"
  sync "${to%/*}"
  rm -rf "$arriving"
  [[ -z $monitor || -s ${to%/*}/.monitor ]] || echo "$monitor" >"${to%/*}/.monitor"
}

discard() { rm -rf "$arriving"; }

# The attempt of a front-end that was killed can still be running.
lock=/tmp/.onepod-move-$id
exec 9>>"$lock"
flock 9
trap 'rm -f "$from/$mark" "$lock"' EXIT
[[ -d $from ]] || fail "$from has gone, perhaps by an earlier attempt."
disks=/$(cd "$from" && printf '%s/' disk.*)

: >"$from/$mark"
answer=$(on_target prepare </dev/null 9>&-)
rm "$from/$mark"
[[ $answer != *same ]] || exit 0

if ! tar -C "${from%/*}" --blocking-factor=1024 --sparse -cf - "$id" | on_target receive 9>&-; then
  on_target discard </dev/null 2>/dev/null 9>&- || true
  exit 1
fi
on_target commit </dev/null 9>&-
rm -rf "$leaving"
mv -T "$from" "$leaving"
rm -rf "$leaving"
