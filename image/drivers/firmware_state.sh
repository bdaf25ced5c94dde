# shellcheck shell=bash
# Functions for a host (firmware_state.rb). libvirt has a guest's TPM and its automatic UEFI variables outside of the guest's folder, and
# deletes the TPM when the guest stops. Only libvirt 10.10 and newer could be told another place for it.

readonly NVRAM=/var/lib/libvirt/qemu/nvram SWTPM=/var/lib/libvirt/swtpm
readonly POLL_SECONDS=1

# A reader of the target never sees a part of the file.
replace() {
  local source=$1 target=$2
  cp -- "$source" "$target.$$" && sync -- "$target.$$" && mv -- "$target.$$" "$target" && return
  rm -f -- "$target.$$"
  return 1
}

# Before a boot. The vendor's script does the same for the TPM. The host's file is the newer one if the guest has run without `follow`, as
# after a rollback.
restore_variables() {
  local folder=$1 domain=$2 copy
  for copy in "$folder/nvram/${domain}_VARS".{fd,qcow2}; do
    [[ ! $copy -nt $NVRAM/${copy##*/} ]] || replace "$copy" "$NVRAM/${copy##*/}" || return
  done
}

# Follows the file of a QEMU's process until that ends. A new subfolder appears with its file, because the vendor's script takes an empty
# one for a saved TPM.
follow() {
  local pid=$1 source=$2 subfolder=$3 copied='' version is_running=yes
  while [ "$is_running" ]; do
    [ -d "/proc/$pid" ] || is_running=
    if version=$(stat --format='%i %y' -- "$source") && [ "$version" != "$copied" ]; then
      if [ -d "$subfolder" ]; then
        replace "$source" "$subfolder/${source##*/}"
      else
        mkdir -- "$subfolder.$$" && replace "$source" "$subfolder.$$/${source##*/}" && mv -T -- "$subfolder.$$" "$subfolder"
      fi && copied=$version
      rm -rf -- "$subfolder.$$"
    fi
    sleep "$POLL_SECONDS"
  done
}

# After a domain has begun to run on this host.
keep_state() {
  local domain=$1 xml folder pid variables
  xml=$(virsh --connect qemu:///system --readonly dumpxml "$domain") || return
  value() { xmllint --xpath "string($1)" - <<<"$xml"; }
  folder=$(value "/domain/metadata//*[local-name()='system_datastore']")
  pid=$(pgrep --oldest --full "^[^ ]*(qemu|kvm)[^ ]* -name guest=$domain,") || return
  variables=$(value /domain/os/nvram)
  [[ $variables != "$NVRAM"/* ]] || start_following "$pid" "$variables" "$folder/nvram" || return
  [ "$(value /domain/devices/tpm/backend/@type)" != emulator ] ||
    start_following "$pid" "$SWTPM/$(value /domain/uuid)/tpm2/tpm2-00.permall" "$folder/tpm"
}

start_following() {
  head --bytes=1 -- "$2" >/dev/null || return
  setsid --fork bash -c "POLL_SECONDS=$POLL_SECONDS; $(declare -f replace follow); cd /; follow \"\$@\"" onepod-firmware-state "$@" </dev/null &>/dev/null
}
