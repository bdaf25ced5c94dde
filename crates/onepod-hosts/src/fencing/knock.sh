#!/bin/sh
# Tries to log in to a host at each of its addresses, because ssh itself reports only the error of the last one. The front-end and
# the witnesses run it with the arguments SSH NAME OPTION... It prints a line for each address: "onepod:", the address, and the last
# words of ssh. The address is "proxy" if ssh does not connect by itself, and "-" if there is none.
export LC_ALL=C
ssh=$1 name=$2
shift 2

say() { printf '\nonepod:%s %s\n' "$1" "$(printf '%s\n' "$2" | tail -n 1 | head -c 500)"; }
setting() { printf '%s\n' "$settings" | sed -n "s/^$1 //p"; }

# knock ADDRESS OPTION...
knock() {
  address=$1
  shift
  say "$address" "$(timeout --foreground 40 "$ssh" -n "$@" -- "$name" 'echo it logs in' 2>&1 | tr -d '\r' | tail -n 5)"
}

settings=$("$ssh" -TG -- "$name" 2>&1) || { say - "$settings"; exit; }
[ -z "$(setting proxyjump)$(setting proxycommand)" ] || { knock proxy "$@"; exit; }

host=$(setting hostname) port=$(setting port) known_as=$(setting hostkeyalias)
# The host's key must be looked up as without the address.
[ "$port" = 22 ] || known_as=${known_as:-[$host]:$port}
addresses=$(timeout --foreground 15 getent ahosts "$host" | awk '{ print $1 }' | sort -u)
[ "$addresses" ] || say - "ssh: Could not resolve hostname $host"
for address in $addresses; do
  # In the name of a host, ssh takes % for the start of a token.
  knock "$address" "-oHostName=$(echo "$address" | sed 's/%/%%/')" "-oHostKeyAlias=${known_as:-$host}" "$@" &
done
wait
