#!/bin/bash
# Runs on a hypervisor as oneadmin, and prints a line for each probe: "onepod", its name, its exit code and its output, with tabs.
# These probes concern only this host and the front-end. `onepod host check` appends paths.sh.
# shellcheck disable=SC2154,SC2016
export LC_ALL=C PATH=$PATH:/usr/sbin:/sbin

# VARIABLES

# fact NAME COMMAND...: in the background, so that blocked paths time out together.
fact() {
  {
    output=$("${@:2}" 2>&1 </dev/null)
    code=$?
    printf 'onepod\t%s\t%s\t%s\n' "$1" "$code" "$(tr -d '\r' <<<"$output" | tail -n 2 | tr '\t\n' '  ' | head -c 500)"
  } &
}

# probe NAME PROGRAM...
probe() { fact "$1" timeout "$seconds" "${@:2}"; }

# Shared connections would hide a path that is blocked now.
ssh=(ssh -o BatchMode=yes -o ConnectTimeout=8 -o ControlMaster=no -o ControlPath=none -o LogLevel=ERROR)
[[ $monitor_address != auto ]] || monitor_address=${SSH_CLIENT%% *}

# writable DIRECTORY...: each is writable or can be created. Prints those that are not.
writable() {
  local directory nearest code=0
  for directory; do
    nearest=$directory
    while [[ ! -e $nearest ]]; do nearest=$(dirname -- "$nearest"); done
    [[ -d $nearest && -w $nearest ]] || { echo "$directory"; code=1; }
  done
  return $code
}
export -f writable

# usable DIRECTORY...: does what the drivers do there, or in the nearest directory above: it stores data, and runs a program from the
# first one. Fails with "write" or "run", the directory, and the error.
usable() {
  local wanted directory file error
  for wanted; do
    directory=$wanted
    while [[ ! -e $directory ]]; do directory=$(dirname -- "$directory"); done
    file=$directory/.onepod-probe-$$-$RANDOM
    if ! error=$({ printf '#!/bin/sh\n#%65536s\n' '' >"$file" && chmod u+x "$file"; } 2>&1); then
      error="write $directory: ${error##*: }"
    elif [[ $wanted == "$1" ]] && ! error=$("$file" 2>&1); then
      error="run $directory: ${error##*: }"
      [[ ,$(findmnt --noheadings --output OPTIONS --target "$directory" | tail -n 1), != *,noexec,* ]] ||
        error="run $directory: it is mounted with noexec"
    fi
    rm -f -- "$file"
    [[ ! $error ]] || { echo "$error"; return 1; }
  done
}
export -f usable

# domains OPTION...: prints the ids of the guests that libvirt lists.
domains() {
  local names
  names=$(timeout "$seconds" virsh --readonly --connect qemu:///system list --name "$@") || return
  sed -n 's/^one-//p' <<<"$names" | sort
}

# The guests that OpenNebula takes for running although they have no domain, and the other way round. One line has room for 50 ids.
ended() { local ids; ids=$(domains) && comm -23 <(tr ' ' '\n' <<<"$running" | sort) <(echo "$ids") | head -n 50 | xargs; }
started() { local ids; ids=$(domains --state-running) && comm -12 <(tr ' ' '\n' <<<"$not_running" | sort) <(echo "$ids") | head -n 50 | xargs; }

# Fails unless the host has all of the front-end's remotes. Prints "extra" if it has more files.
drivers() {
  local own version
  own=$(timeout "$seconds" sh -c "$list_remotes" "$drivers_directory" 2>/dev/null)
  if [[ $(comm -13 <(echo "$own") <(echo "$manifest")) ]]; then
    read -r version 2>/dev/null <"$drivers_directory/VERSION"
    echo "${version:-no release}"
    return 1
  fi
  [[ $own == "$manifest" ]] || echo extra
}

# Prints the ssh settings that the join script or the front-end has written last.
route() {
  local file=~/.ssh/opennebula.conf joined=/etc/ssh/ssh_config.d/opennebula.conf
  [[ ! $joined -nt $file ]] || file=$joined
  awk '$1 == "HostName" || $1 == "Port" { print $2 }' "$file"
}

# agent_setting NAME
agent_setting() {
  sed -nE "s,.*<NETWORK>(.*)</NETWORK>.*,\1,; T; s,.*<$1>(<!\[CDATA\[)?([^]<]*).*,\2,p" "$agent_config" 2>/dev/null
}

# agent_target PID: fails unless that agent reports to the front-end.
agent_target() {
  local address port note=${agent_config%/*}/onepod-agent-$id resolved pid earlier
  address=$(agent_setting MONITOR_ADDRESS) port=$(agent_setting PORT)
  [[ $address != auto ]] || address=$(sed -zn 's/^SSH_CLIENT=\([^ ]*\).*/\1/p' "/proc/$1/environ" | tr -d '\0')
  [[ ! $address || "$address $port" == "$monitor_address $monitor_port" ]] || { echo "reports to port $port of $address"; return 1; }
  # An agent resolves a name once and does not show the result, so the note has the addresses at the first sight of this process.
  resolved=$(timeout 5 getent ahosts "$monitor_address" | awk '{ print $1 }' | sort -u | xargs)
  [[ $resolved && $resolved != "$monitor_address" ]] || return 0
  read -r pid earlier 2>/dev/null <"$note"
  [[ $pid == "$1" ]] || { echo "$1 $resolved" >"$note"; return 0; }
  for address in $earlier; do
    [[ " $resolved " != *" $address "* ]] || return 0
  done
  echo "reports to $earlier, which no longer is $monitor_address"
  return 1
}

# Fails with what is wrong with this host's monitoring agent.
agent() {
  local pid age program replaced now machine
  # The command line is: ruby DIRECTORY/im/DRIVER.d/monitord-client.rb DRIVER HOST_ID HOST_NAME
  read -r pid age _ program _ < <(ps -ww -u "$UID" -o pid=,etimes=,args= --sort=-etimes | awk -v id="$id" '$4 ~ /\/monitord-client\.rb$/ && $6 == id')
  [[ $pid ]] || { echo "does not run"; return 1; }
  [[ ${program%/im/*} -ef $drivers_directory ]] || { echo "runs from ${program%/im/*}"; return 1; }
  replaced=$(stat -c %W "$drivers_directory/VERSION" 2>/dev/null)
  now=$(date +%s)
  # Drivers from the future say only that the clock was set back.
  ((${replaced:-0} <= now - age + 1 || replaced > now)) || { echo "is older than its drivers"; return 1; }
  # A host that has no key, or could not store one, gains nothing from a new agent.
  read -r machine 2>/dev/null </etc/machine-id
  if [[ $(sed -n 2p ~/.front-end/"$machine"/owner 2>/dev/null) && $(grep -csz ^ONEPOD_SIGNS= "/proc/$pid/environ") == 0 ]]; then
    echo "does not sign its reports"
    return 1
  fi
  agent_target "$pid"
}

seconds=25
probe version sh -c 'dpkg-query -Wf "\${db:Status-Status} \${Version}" "$0" 2>/dev/null | grep ^installed ||
  rpm -q --qf "installed %{VERSION}" "$0" 2>/dev/null' opennebula-node-kvm
probe remotes bash -c 'writable "$@"' - "$drivers_directory" ${state_directory:+"$state_directory"}
probe libvirt virsh --quiet --connect qemu:///system uri
[[ ! $front_end ]] || probe ssh-to-front-end "${ssh[@]}" "$front_end" "$expect_run"
[[ ! $library ]] || probe library ruby -e 'begin; require ARGV[0]; rescue LoadError; print "missing"; end' "$library"
# One after the other, because the list of the drivers must not have the probe's file.
{
  seconds=8 probe use bash -c 'usable "$@"' - "$drivers_directory" "${agent_config%/*}"
  wait
  [[ ! $manifest ]] || fact drivers drivers
  wait
} &
[[ ! $running ]] || fact ended ended
[[ ! $not_running ]] || fact started started
[[ ! $id ]] || fact agent agent
fact route route
