#!/bin/bash
# Runs on a hypervisor as oneadmin. Ends this host's monitoring clients that run from another directory than that of the drivers: they
# would go on reporting with probes that nobody updates. monitord starts a new client when the reports stop.
# shellcheck disable=SC2154

# VARIABLES

for process in /proc/[0-9]*; do
  [[ -O $process ]] || continue
  # The command line is: ruby DIRECTORY/im/DRIVER.d/monitord-client.rb DRIVER HOST_ID HOST_NAME
  mapfile -d '' words 2>/dev/null <"$process/cmdline" || continue
  if [[ ${words[1]} == */im/*/monitord-client.rb && ${words[3]} == "$id" && ! ${words[1]%/im/*} -ef $directory ]]; then
    kill -KILL "${process#/proc/}" || exit
  fi
done
