#!/bin/bash
# Runs on a hypervisor as oneadmin. Gives oneadmin's ssh the front-end's address, port and host key, if a login with them works.
# shellcheck disable=SC2154
set -eu

# VARIABLES

umask 077
cd ~/.ssh
# Several hosts can share their home.
new=$(mktemp --directory "$PWD/.opennebula.XXXXXX")
trap 'rm -rf "$new"' EXIT

echo "$front_end $host_key" >"$new/opennebula_known_hosts"
# shellcheck disable=SC2086
ssh -n $ssh_options -o "HostName=$address" -o "Port=$port" -o "HostKeyAlias=$front_end" -o StrictHostKeyChecking=yes \
  -o "UserKnownHostsFile=$new/opennebula_known_hosts" "$front_end" test -S /run/onepod/control

cat >"$new/opennebula.conf" <<END
# Written by the OpenNebula front-end. It yields to a later run of the join script, and does not apply on the front-end itself.
Match originalhost $front_end exec "test ! /etc/ssh/ssh_config.d/opennebula.conf -nt '$PWD/opennebula.conf' -a ! -S /run/onepod/control"
  HostName $address
  Port $port
  HostKeyAlias $front_end
  UserKnownHostsFile ~/.ssh/opennebula_known_hosts
END
# At the end, because ssh takes the first value of each setting.
grep -qsx ' *Include opennebula.conf' config || printf '\nHost *\n  Include opennebula.conf\n' >>config
mv "$new/opennebula_known_hosts" "$new/opennebula.conf" .
# shellcheck disable=SC2086
ssh -n $ssh_options "$front_end" test -S /run/onepod/control || { echo "settings in $PWD/config lead elsewhere" >&2; exit 1; }
