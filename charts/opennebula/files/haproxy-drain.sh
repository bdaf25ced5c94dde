#!/bin/sh
# Waits until the API proxy has no calls on the ports in the arguments. HAProxy's own soft stop also ends its health checks, so a waiting call
# would never find the next front-end.
set -eu

# kube-proxy and ingress controllers send new connections until they have noticed the stop.
sleep 10
ports=$(printf '|%04X' "$@")
# The columns are the local address, the remote address, and the state: 01 is ESTABLISHED.
while grep -Eqs ":(${ports#|}) [0-9A-F:]+ 01 " /proc/net/tcp /proc/net/tcp6; do
  sleep 1
done
