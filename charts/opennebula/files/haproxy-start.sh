#!/bin/sh
# Starts the API proxy in front of the Service $1.
set -eu
trap 'exit 0' TERM USR1

# HAProxy's resolver ignores the search domains, so it needs the full name. A new pod may have no DNS at first.
until found=$(getent ahosts "$1"); do
  echo "cannot resolve the Service $1: waiting for DNS"
  sleep 1
done
# shellcheck disable=SC2086 # the first line is ADDRESS STREAM NAME
set -- $found
export SERVICE_ADDRESS="$1" SERVICE_NAME="$3" ANY_ADDRESS=0.0.0.0
if [ -e /proc/net/if_inet6 ]; then
  ANY_ADDRESS=::
fi
exec haproxy -W -db -f /etc/api-proxy/haproxy.cfg
