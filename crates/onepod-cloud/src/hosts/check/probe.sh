#!/bin/bash
# Runs on a hypervisor as oneadmin, and prints a line for each probe: "onepod", its name, its exit code and its output, with tabs.
# shellcheck disable=SC2154,SC2016
export LC_ALL=C PATH=$PATH:/usr/sbin:/sbin

# VARIABLES

# probe NAME COMMAND...: in the background, so that blocked paths time out together.
probe() {
  {
    output=$(timeout "$seconds" "${@:2}" 2>&1 </dev/null)
    code=$?
    printf 'onepod\t%s\t%s\t%s\n' "$1" "$code" "$(tr -d '\r' <<<"$output" | tail -n 2 | tr '\t\n' '  ' | head -c 500)"
  } &
}

# Shared connections would hide a path that is blocked now.
ssh=(ssh -o BatchMode=yes -o ConnectTimeout=8 -o ControlMaster=no -o ControlPath=none -o LogLevel=ERROR)
[[ $monitor_address != auto ]] || monitor_address=${SSH_CLIENT%% *}

seconds=25
probe uid id -u
probe version sh -c 'dpkg-query -Wf "\${db:Status-Status} \${Version}" "$0" 2>/dev/null | grep ^installed ||
  rpm -q --qf "installed %{VERSION}" "$0" 2>/dev/null' opennebula-node-kvm
probe libvirt virsh --quiet --connect qemu:///system uri
probe virtualization test -c /dev/kvm -a -r /dev/kvm -a -w /dev/kvm
probe ssh-to-front-end "${ssh[@]}" "$front_end" test -S /run/onepod/control
for peer in $peers; do
  probe "to $peer" "${ssh[@]}" "$peer" true
  probe "from $peer" "${ssh[@]}" -A "$peer" "${ssh[@]}" "$name" true
done

seconds=8
probe monitoring-tcp bash -c 'echo "$1" >"$0"' "/dev/tcp/$monitor_address/$monitor_port" "$message-tcp"
probe monitoring-udp bash -c 'for _ in 1 2 3; do echo "$1" >"$0"; done' "/dev/udp/$monitor_address/$monitor_port" "$message-udp"
case $onegate_scheme in
  # The same request as the readiness probe, which OneGate does not log as an error.
  http) probe onegate bash -c 'exec 3<>"$0" && printf "TRACE /onepod-readiness HTTP/1.0\r\n\r\n" >&3 && grep -qm1 ^HTTP/ <&3' \
    "/dev/tcp/$onegate_address/$onegate_port" ;;
  https) probe onegate bash -c 'exec 3<>"$0"' "/dev/tcp/$onegate_address/$onegate_port" ;;
esac
wait
