# shellcheck shell=bash
# What place.rb asks about a path. These functions change nothing.
set -o pipefail

# A login script may print too.
fact() { printf '\nonepod %s %s\n' "$1" "$2"; }

# measure PATH: a disk's snapshots lie beside it. An unreadable folder is an error, and not a missing one.
measure() {
  local error bytes
  if ! error=$(LC_ALL=C ls -d "$1" 2>&1); then
    [[ $error == *'No such file'* ]] && return
    echo "$error" >&2
    exit 1
  fi
  [[ -e $1.snap ]] && set -- "$1" "$1.snap"
  bytes=$(du --summarize --total --block-size=1 "$@" | tail --lines=1) || exit
  fact bytes "${bytes%%[!0-9]*}"
}

# identify_folder FOLDER: the STIME of the machine that has booted there.
identify_folder() {
  local document pattern='<STIME>([0-9]+)'
  [[ -e $1/vm.xml ]] || return 0
  document=$(cat "$1/vm.xml") || exit
  [[ ! $document =~ $pattern ]] || fact folder "${BASH_REMATCH[1]}"
}

# identify_domain FOLDER: the same for the running domain with that folder's id, which can be in another datastore.
identify_domain() {
  local pattern='<one:stime>([0-9]+)'
  [[ $(virsh --readonly --connect qemu:///system dumpxml "one-${1##*/}" 2>/dev/null) =~ $pattern ]] || return 0
  fact domain "${BASH_REMATCH[1]}"
}

# find_volumes FOLDER ARGUMENTS...: each further argument has the words of `rbd info` for one volume.
find_volumes() {
  local words
  for words in "${@:2}"; do
    # shellcheck disable=SC2086
    if rbd info $words >/dev/null 2>&1; then fact volume "${words##* }"; fi
  done
}
