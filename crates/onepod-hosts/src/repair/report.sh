#!/bin/bash
# Runs on a hypervisor as oneadmin. Sends the host's next report now, with the agent's own probes and client, because the agent has no
# signal for that.
# shellcheck disable=SC2154
set -eu

# VARIABLES

# An agent that is still starting will report by itself.
[[ -e $agent_config ]] || exit 0
# Only the agent encrypts its reports.
if grep -q 'PUBLIC KEY' "$agent_config"; then exit; fi
[[ $address != auto ]] || address=${SSH_CLIENT%% *}
data=$(for probe in "$directory/im/$driver-probes.d/host/monitor"/*; do
  [[ ! -x $probe ]] || LANG=C "$probe" "$driver" "$id" "$name" <"$agent_config" || exit
done)
# The agent's own copy of guard/agent.rb signs the report as it signs the agent's.
read -r machine 2>/dev/null </etc/machine-id || machine=
signer=~/.front-end/$machine/agent.rb
[[ ! -e $signer ]] || export RUBYOPT="${RUBYOPT-} -r$signer"
ruby -r "$directory/im/lib/monitord_client" -e 'MonitorClient.new(*ARGV.values_at(3, 4, 1)).monitor_host_udp(true, STDIN.read.strip)' \
  "$driver" "$id" "$name" "$address" "$port" <<<"$data"
