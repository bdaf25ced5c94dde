# shellcheck shell=bash
# The shell on a host reads this before a script that defines a guest again from a checkpoint or a snapshot (guard_consoles.rb). Without
# --security-info, libvirt leaves the console's password out of that XML. A console with a weak one moves to the loopback.

virsh() {
  if [[ " $* " != *" save-image-dumpxml "* && " $* " != *" snapshot-dumpxml "* ]]; then
    command virsh "$@"
    return
  fi
  command virsh "$@" --security-info | sed -E \
    -e "/<graphics .* passwd='([0-9a-f]{8}|[0-9a-f]{59,})'/b confine" \
    -e "/<graphics .* passwd='[^']/,/<\/graphics>/b" \
    -e :confine -e "/<(graphics|listen) /s/ (listen|address)='[^']*'/ \1='127.0.0.1'/"
  return "${PIPESTATUS[0]}"
}
export -f virsh
