#!/bin/bash
# Runs on a hypervisor as oneadmin, in the same shell as the command that follows it.
# shellcheck disable=SC2154

# VARIABLES

read -r onepod_machine 2>/dev/null </etc/machine-id
onepod_folder=~/.front-end/$onepod_machine
read -r onepod_run _ 2>/dev/null <"$onepod_folder/owner"
if [[ $onepod_runs && $onepod_run && " $onepod_runs " != *" $onepod_run "* ]]; then
  echo "another installation manages this host" >&2
  exit 255
fi

# The drivers send a disk home with `tar | ssh FRONT_END`, and delete it afterwards. Any installation can change where that name leads,
# so the front-end at the other end must prove in the same session that it is the one that gave the order.
# shellcheck disable=SC2317,SC2329
ssh() {
  local OPTIND=1 OPTARG option
  while getopts ":$ONEPOD_SSH_OPTIONS" option; do :; done
  option=${*:OPTIND:1}
  if [[ ${option#*@} == "$ONEPOD_FRONT_END" ]] && ((OPTIND < $#)); then
    set -- "${@:1:OPTIND}" "$ONEPOD_EXPECT_RUN" "${@:OPTIND+1}"
  fi
  command ssh "$@"
}
export -f ssh
export ONEPOD_FRONT_END ONEPOD_EXPECT_RUN ONEPOD_SSH_OPTIONS

# An agent that cannot get this code still works, and only signs nothing.
if [[ $onepod_agent ]] && { mkdir -p "$onepod_folder" && echo "$onepod_agent" >"$onepod_folder/agent.rb"; } 2>/dev/null; then
  # The checks of a host find ONEPOD_SIGNS in the environment of its agent.
  export RUBYOPT="$RUBYOPT -r$onepod_folder/agent.rb" ONEPOD_SIGNS=yes
fi
