#!/bin/bash
# Runs on a hypervisor as oneadmin, before calls of its functions. Prints facts as state.sh does.
# shellcheck disable=SC2154,SC2016

# VARIABLES

read -r machine 2>/dev/null </etc/machine-id
folder=~/.front-end/$machine
[[ $own_address != auto ]] || own_address=${SSH_CLIENT%% *}

fact() { printf '\nonepod\t%s\t0\t%s\n' "$1" "$2"; }

read_record() {
  record=
  IFS= read -r record 2>/dev/null <"$folder/owner"
}

# Prints the process id and the host's id of each monitoring agent, the newest first. The command line is:
# ruby DIRECTORY/im/DRIVER.d/monitord-client.rb DRIVER HOST_ID HOST_NAME
agents() { ps -ww -u "$UID" -o pid=,args= --sort=etimes | awk '$3 ~ /\/monitord-client\.rb$/ { print $1, $5 }'; }

agent_setting() {
  sed -nE "s,.*<NETWORK>(.*)</NETWORK>.*,\1,; T; s,.*<$1>(<!\[CDATA\[)?([^]<]*).*,\2,p" "$agent_config" 2>/dev/null
}

# Sets address, port and id. A front-end of an earlier release or from packages writes no record, but its agent shows where it is.
find_manager() {
  local pid
  read -r _ id address port _ <<<"$record"
  [[ ! $record ]] || return 0
  read -r pid id < <(agents) || return
  address=$(agent_setting MONITOR_ADDRESS) port=$(agent_setting PORT)
  [[ $address != auto ]] || address=$(sed -zn 's/^SSH_CLIENT=\([^ ]*\).*/\1/p' "/proc/$pid/environ" | tr -d '\0')
  [[ $address ]]
}

# ask PURPOSE: sets answer to the manager's reply, or to "listener" if the connection stays open without one, as monitord leaves it.
ask() {
  local output lines
  output=$(timeout 3 bash -c 'exec 3<>"$0" && echo connected && echo "$1" >&3 && head -c 1000 <&3' \
    "/dev/tcp/$address/$port" "ONEPOD $id $1 $run $own_address $own_words" 2>/dev/null </dev/null)
  [[ $? != 124 || $output != connected ]] || output+=$'\nlistener'
  mapfile -t lines <<<"$output"
  answer=${lines[1]}
}

# A front-end from packages that has come back to the host leaves the record of its predecessor as it is.
ask_agents_address() {
  local recorded="$address $port" record=
  find_manager && [[ "$address $port" != "$recorded" ]] && ask "$1"
  [[ $answer == listener ]] || answer=
}

# survey PURPOSE: changes nothing.
survey() {
  local since
  read_record
  fact record "$record"
  fact own-address "$own_address"
  [[ ${record%% *} != "$run" ]] && find_manager || return 0
  fact asked "$address $port"
  ask "$1"
  [[ $answer || ! $record ]] || ask_agents_address "$1"
  fact answer "$answer"
  if [[ -e $folder/unanswered ]] && since=$(stat -c %Y "$folder/unanswered" 2>/dev/null); then fact unanswered $(($(date +%s) - since)); fi
}

# signing HOST_ID KEY: says why the host's reports are not signed with that key. A host without an agent has no such reason.
signing() {
  local pid other
  [[ $(sed -n 2p "$folder/owner" 2>/dev/null) == "$2" ]] || { fact cannot-sign "it lacks its key"; return; }
  while read -r pid other; do
    if [[ $other == "$1" && $(grep -csz ^ONEPOD_SIGNS= "/proc/$pid/environ") == 0 ]]; then
      fact cannot-sign "its agent lacks the code for that"
    fi
  done < <(agents)
}

# claim EXPECTED_RUN REPLACED_RUNS HOST_ID KEY: writes this run's record, unless another front-end has written one since the survey.
# The key is the record's second line, so it goes when any other front-end claims the host.
claim() {
  { mkdir -p "$folder" && exec 9>"$folder/lock"; } 2>/dev/null
  # A home on a file server may have no locks.
  flock --timeout 5 9 2>/dev/null
  read_record
  [[ ${record%% *} == "$1" || ${record%% *} == "$run" ]] || { fact claim lost; exit; }
  write_record "$run $3 $own_address $own_words $2" "$4" 2>/dev/null || { fact claim unwritable; exit; }
  [[ ! -e $folder/unanswered ]] || rm -f "$folder/unanswered"
  exec 9>&-
  fact claim won
}

# write_record LINE...: a full disk has no room for a new file, but the block of the old one can be overwritten.
write_record() {
  install -m 600 /dev/null "$folder/new" && printf '%s\n' "$@" >"$folder/new" && mv "$folder/new" "$folder/owner" && return
  rm -f "$folder/new"
  [[ -s $folder/owner ]] && printf '%s\n' "$@" | dd of="$folder/owner" bs=4096 iflag=fullblock conv=notrunc,fsync status=none
}

# dismiss HOST_ID: follows the claim of another installation's host. monitord replaces only the agent with its own id of the host.
dismiss() {
  local pid other
  ! find_manager || ask has-taken
  agents | while read -r pid other; do [[ $other == "$1" ]] || kill -KILL "$pid"; done
  return 0
}

# guests DATASTORE_LOCATION: prints ID:STIME for the folder of each guest.
guests() {
  local file found=() pattern='<STIME>([0-9]+)'
  for file in "$1"/*/*/vm.xml; do
    [[ -r $file && $(<"$file") =~ $pattern ]] || continue
    file=${file%/*}
    found+=("${file##*/}:${BASH_REMATCH[1]}")
  done
  fact guests "${found[*]}"
}
