#!/bin/sh
# Run this as root on a front-end with OpenNebula's packages. It prints an archive for `onepod import`, which has all passwords.
# It stops no service, and writes only to ~/opennebula-move.
# shellcheck disable=SC2046 # The names of packages are single words.
set -eu

warn() { echo "archive: $*" >&2; }

# owners DIRECTORY: the installed packages of OpenNebula with files there, with their versions.
owners_deb() { dpkg-query --show --showformat '${Package}=${Version}\n' $(dpkg-query --search "$1" | grep -oE '(^| )opennebula[^,:]*' || echo opennebula); }
owners_rpm() { find "$1" -type f -exec rpm --query --file {} + | grep '^opennebula' | sort -u; }

download_deb() { apt-get download -qq -o APT::Sandbox::User=root "$1"; }
download_rpm() { dnf download --quiet "$1"; }

# unpack PACKAGE: its /etc/one, into the current directory.
unpack_deb() { dpkg-deb --fsys-tarfile "$1" | tar --extract ./etc/one; }
unpack_rpm() { rpm2cpio "$1" | cpio --extract --make-directories --unconditional --quiet './etc/one/*'; }

# Without all of the original files, the import could not tell the operator's settings from those of the release.
fetch_defaults() (
  packages=$("owners_$format" /etc/one) || return
  [ "$packages" != "$(cat defaults/packages 2>/dev/null)" ] || return 0
  rm -rf defaults unpacked
  mkdir unpacked
  for package in $packages; do
    folder=$PWD/packages/$package
    mkdir -p "$folder"
    if ! [ "$(ls "$folder")" ] && ! (warn "downloading $package" && cd "$folder" && "download_$format" "$package"); then
      warn "cannot download $package: repair its repository, or put its file into $folder"
      return 1
    fi
    (cd unpacked && "unpack_$format" "$folder"/*) || { rm -r "$folder"; return 1; }
  done
  echo "$packages" >unpacked/packages
  mv unpacked defaults
)

dump() {
  if grep -qiE '^[^#]*BACKEND *= *"?sqlite' /etc/one/oned.conf; then
    # onedb does not wait for a write of oned.
    sqlite3 -readonly -cmd '.timeout 60000' /var/lib/one/one.db '.backup one.db'
  else
    # Its error quotes the command with the password.
    output=$(onedb backup "$PWD/opennebula.sql" 2>&1) || { warn "$(echo "$output" | sed "s/ -p'.*//")"; exit 1; }
  fi
}

# Prints the id, the used KiB, the type and source of the file system, and the folder's path in it.
list_datastores() {
  location=$(sed -nE 's/^\s*DATASTORE_LOCATION\s*=\s*"?([^"#[:space:]]+).*/\1/p' /etc/one/oned.conf | head -n 1)
  for folder in "${location:-/var/lib/one/datastores}"/[0-9]*/; do
    [ -d "$folder" ] || continue
    inside=$(realpath --relative-to="$(df --output=target "$folder" | tail -n 1)" "$folder")
    echo "$(basename "$folder") $(du -sk "$folder" | cut -f 1) $(df --output=fstype,source "$folder" | tail -n 1) $inside"
  done
}

describe_machine() {
  if [ "$format" = deb ]; then
    dpkg --verify opennebula >changed-files.txt || true
    dpkg --listfiles opennebula >packaged-files.txt
  else
    rpm --verify opennebula >changed-files.txt || true
    rpm --query --list opennebula >packaged-files.txt
  fi
  { uname -n; hostname --fqdn || true; hostname --all-ip-addresses || true; } >addresses.txt 2>/dev/null
  cp /etc/hosts hosts.txt
  list_datastores >datastores.txt
}

main() {
  [ ! -t 1 ] || { warn "send the output to a file, such as opennebula.tar.gz"; exit 1; }
  [ -r /var/lib/one/.one/one_auth ] || { warn "cannot read /var/lib/one/.one/one_auth: run this as root on the old front-end"; exit 1; }
  umask 077
  if dpkg-query --status opennebula >/dev/null 2>&1; then format=deb; else format=rpm; fi
  mkdir -p ~/opennebula-move
  cd ~/opennebula-move
  parts=$(mktemp --directory "$PWD/archive.XXXXXX")
  trap 'rm -rf "$parts"' EXIT
  trap 'exit 1' HUP INT PIPE TERM
  if fetch_defaults >&2; then cp -R defaults "$parts"; else warn "the archive will lack the release's original settings"; fi
  cd "$parts"
  if grep -qsx oned /proc/[0-9]*/comm; then touch oned-runs; fi
  warn "dumping the database"
  dump
  describe_machine
  tar --create --gzip . --directory / etc/one var/lib/one/.one var/lib/one/.ssh var/lib/one/remotes
}

# Nothing runs until the whole script has arrived.
main </dev/null
