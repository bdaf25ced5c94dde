#!/bin/sh
# scan.sh DATASTORE_LOCATION MAX_BYTES [domains]: prints the folders of guests and the running domains, one per line. It only reads.
# Each line has the prefix "onepod:", because login scripts may print too.

encode() { head -c "$(($1 + 1))" | base64 -w 0; }

for folder in "$1"/[0-9]*/[0-9]*; do
  name=${folder#"$1"/} kind=empty document='' links='' numbers=''
  case $name in *[!0-9/]*) continue ;; esac
  [ -d "$folder" ] || continue
  for disk in "$folder"/disk.*; do
    [ -e "$disk" ] || [ -L "$disk" ] || continue
    kind=folder
    case ${disk##*/disk.} in *[!0-9]*) ;; *) numbers=$numbers,${disk##*/disk.} ;; esac
    [ ! -L "$disk" ] || links="$links $(readlink -f "$disk" | encode 1024)"
  done
  [ ! -f "$folder/vm.xml" ] || kind=folder document=$(encode "$2" <"$folder/vm.xml")
  echo "onepod:$kind $name$numbers $document$links"
done

if [ -n "${3:-}" ] && command -v virsh >/dev/null; then
  domains=$(virsh --readonly --connect qemu:///system list --uuid </dev/null) || exit
  for domain in $domains; do
    echo "onepod:domain $(virsh --readonly --connect qemu:///system dumpxml "$domain" </dev/null | encode "$2")"
  done
fi
echo onepod:end
