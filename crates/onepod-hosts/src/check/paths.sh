#!/bin/bash
# Follows state.sh, with the probes that only `onepod host check` needs: mostly the paths to other machines.
# shellcheck disable=SC2154,SC2016,SC2034

# VARIABLES

# on HOST COMMAND...
on() {
  if [[ $1 == "$name" ]]; then "${@:2}"; else $peer_ssh "$1" "$(printf '%q ' "${@:2}")"; fi
}

# listen HOST TOKEN: prints "listens NAME PORT", and answers connections with the token until its standard input ends. NAME is the one
# that the host's libvirt tells the source of a migration. PORT is the last free one of migrations, because libvirt takes the first.
listen() {
  local program='port = 49215;
    begin; servers = Socket.tcp_server_sockets(port); rescue Errno::EADDRINUSE; (port -= 1) < 49152 ? raise : retry; end;
    name = `virsh --quiet --connect qemu:///system hostname 2>/dev/null`.split.first || Socket.gethostname;
    Thread.new { Socket.accept_loop(servers) { |client| client.puts(ARGV[0]); client.close } };
    puts "", "listens #{name} #{port}"; $stdout.flush; $stdin.read'
  on "$1" ruby --disable-gems -rsocket -e "${program//$'\n'/}" "$2" 2>&1
}

# migrate SOURCE DESTINATION: connects as QEMU does in a live migration. Only a listener tells an open port from a firewall that rejects.
migrate() {
  local token="$message-$1-$2" line='' reason='' host port answer
  # `read` keeps the coprocess alive after a failure: bash would close its output before the reason is read.
  coproc { listen "$2" "$token"; exec >&-; read -r; }
  until [[ $line == 'listens '* ]]; do
    reason=$line
    read -r line <&"${COPROC[0]}" || { echo "cannot listen on $2: $reason"; return 1; }
  done
  read -r _ host port <<<"$line"
  answer=$(on "$1" env LC_ALL=C timeout 5 bash -c 'head -n 1 <"$0"' "/dev/tcp/$host/$port" 2>&1)
  [[ $answer != *"$token"* ]] || return 0
  reason=$(sed -n '\,^/dev/tcp/,{ s/.*: //p; q }' <<<"$answer")
  echo "$host:$port: ${reason:-no answer of $2}"
  return 1
}

# Prints the datastores on NFS 3, and those whose locks stay on this host.
weak_locks() {
  local directory
  for directory in "$1"/[0-9]*/; do
    if findmnt --noheadings --output FSTYPE,OPTIONS --target "$directory" | grep -Eq '^nfs |^nfs4 .*local_lock=(all|posix)'; then
      printf '%s ' "${directory%/}"
    fi
  done
}

export -f on listen migrate weak_locks
export name message peer_ssh=${ssh[*]}

seconds=25
probe uid id -u
probe clock date +%s
probe weak-locks bash -c 'weak_locks "$1"' - "$datastores"
probe virtualization test -c /dev/kvm -a -r /dev/kvm -a -w /dev/kvm
for peer in $peers; do
  probe "to $peer" "${ssh[@]}" "$peer" true
  probe "from $peer" "${ssh[@]}" -A "$peer" "${ssh[@]}" "$name" true
done

seconds=8
probe monitoring-tcp bash -c 'echo "$1" >"$0"' "/dev/tcp/$monitor_address/$monitor_port" "$message-tcp"
probe monitoring-udp bash -c 'for _ in 1 2 3; do echo "$1" >"$0"; done' "/dev/udp/$monitor_address/$monitor_port" "$message-udp"
# The report of a host with ten guests needs several packets. The pauses let the host learn of a smaller MTU on the way.
probe monitoring-large bash -c 'for _ in 1 2 3; do printf "%-4000s\n" "$1" | dd bs=4001 iflag=fullblock status=none >"$0"; sleep 0.2; done' \
  "/dev/udp/$monitor_address/$monitor_port" "$message-large"
case $onegate_scheme in
  # The same request as the readiness probe, which OneGate does not log as an error.
  http) probe onegate bash -c 'exec 3<>"$0" && printf "TRACE /onepod-readiness HTTP/1.0\r\n\r\n" >&3 && grep -qm1 ^HTTP/ <&3' \
    "/dev/tcp/$onegate_address/$onegate_port" ;;
  https) probe onegate bash -c 'exec 3<>"$0"' "/dev/tcp/$onegate_address/$onegate_port" ;;
esac
wait

# A round of its own: sshd drops logins when more than ten are in progress.
seconds=25
for peer in $peers; do
  probe "migration to $peer" bash -c 'migrate "$@"' - "$name" "$peer"
  probe "migration from $peer" bash -c 'migrate "$@"' - "$peer" "$name"
done
wait
