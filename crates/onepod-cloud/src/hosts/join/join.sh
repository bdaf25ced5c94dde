#!/bin/sh
# Prepares this machine as a hypervisor of one OpenNebula front-end. Run it as root, as often as you like.
# It contains no secrets, and changes no network interface.
# shellcheck disable=SC2154,SC1091
set -eu

# VARIABLES

# Without a repository, the vendor's for this distribution is used.
repository=${ONE_REPOSITORY:-$repository}
repository_key=${ONE_REPOSITORY_KEY:-$repository_key}
vendor=https://downloads.opennebula.io/repo/$release
package=opennebula-node-kvm

fail() { echo "join: $*" >&2; exit 1; }
has() { command -v "$1" >/dev/null; }
# write FILE LINE...
write() { file=$1; shift; printf '%s\n' "$@" | cmp -s - "$file" || printf '%s\n' "$@" >"$file"; }
# append FILE TEXT: on a line of its own.
append() { [ -z "$(tail -c1 "$1")" ] || echo >>"$1"; printf '%s\n' "$2" >>"$1"; }

# add_source FILE LINE...: the file is restored if the installation fails.
add_source() {
  sources=$1 before=$(cat "$1" 2>/dev/null || true)
  trap 'if [ "$before" ]; then write "$sources" "$before"; else rm -f "$sources"; fi' EXIT
  write "$@"
}

installed_deb() { dpkg-query -Wf '${db:Status-Status} ${Version}' $package 2>/dev/null | sed -n 's/^installed //p'; }
install_deb() {
  export DEBIAN_FRONTEND=noninteractive
  apt='apt-get -qy -o DPkg::Lock::Timeout=300 -o Dpkg::Options::=--force-confold'
  if ! has curl || ! has update-ca-certificates; then $apt update; $apt install ca-certificates curl; fi
  key=$(curl -fsSL --max-time 60 "$repository_key") || fail "cannot download $repository_key: see --repository-key"
  mkdir -p /etc/apt/keyrings
  write /etc/apt/keyrings/opennebula.asc "$key"
  add_source /etc/apt/sources.list.d/opennebula.list "deb [signed-by=/etc/apt/keyrings/opennebula.asc] $repository stable opennebula"
  $apt update || fail "apt cannot read all its repositories. If $repository is among them, see --repository"
  version=$(apt-cache madison $package | awk -v prefix="$release-" 'index($3, prefix) == 1 { print $3; exit }')
  [ "$version" ] || fail "$repository has no $package $release: see --repository"
  # The drivers need both, which are only recommended. Without xmllint, guests boot but cannot migrate.
  $apt install "$package=$version" sudo libxml2-utils
}

installed_rpm() { if rpm -q --quiet $package; then rpm -q --qf '%{VERSION}' $package; fi; }
install_rpm() {
  add_source /etc/yum.repos.d/opennebula.repo '[opennebula]' name=OpenNebula "baseurl=$repository" "gpgkey=$repository_key" \
    gpgcheck=1 repo_gpgcheck=1
  dnf -qy --repo=opennebula list "$package-$release" || fail "$repository has no $package $release: see --repository"
  # Some dependencies are in EPEL and CodeReady Builder.
  rpm -q --quiet epel-release || dnf -y install epel-release ||
    dnf -y install "https://dl.fedoraproject.org/pub/epel/epel-release-latest-$major.noarch.rpm"
  if has crb; then crb enable; fi
  dnf -y install "$package-$release"
}

configure_libvirt() {
  for group in kvm libvirt; do
    if getent group $group >/dev/null && ! id -Gn oneadmin | grep -qw $group; then usermod -aG $group oneadmin; fi
  done
  # libvirt refuses migrations between machines with the same UUID, as clones have.
  if ! grep -q '^host_uuid' /etc/libvirt/libvirtd.conf; then
    append /etc/libvirt/libvirtd.conf "host_uuid = \"$(cat /proc/sys/kernel/random/uuid)\""
    restart=yes
  fi
  profile=/etc/apparmor.d/abstractions/libvirt-qemu
  [ ! -f $profile ] || grep -qF /var/lib/one/datastores/ $profile || append $profile '  /var/lib/one/datastores/** rwk,'
  # The package configures libvirtd, not the modular daemon.
  if has virtqemud; then systemctl mask --now virtqemud.service virtqemud.socket virtqemud-ro.socket virtqemud-admin.socket; fi
  systemctl enable libvirtd
  runuser -u oneadmin -- virsh -c qemu:///system version >/dev/null 2>&1 || restart=yes
  [ $restart = no ] || systemctl restart libvirtd
}

configure_ssh() {
  write /etc/ssh/opennebula_known_hosts "$front_end $host_key"
  write /etc/ssh/ssh_config.d/opennebula.conf "Match localuser oneadmin originalhost $front_end" \
    "  HostName $address" "  Port $port" "  HostKeyAlias $front_end" '  UserKnownHostsFile /etc/ssh/opennebula_known_hosts' \
    'Match localuser oneadmin' '  StrictHostKeyChecking accept-new'
  # As oneadmin: root must not follow links in another user's directory.
  # shellcheck disable=SC2016
  printf '%s\n' "$public_keys" | runuser -u oneadmin -- sh -ec 'umask 077; mkdir -p ~/.ssh; cd ~/.ssh
    while read -r key; do grep -qsF "$key" authorized_keys || printf "\n%s\n" "$key" >>authorized_keys; done'
  if has restorecon; then restorecon -R /var/lib/one/.ssh; fi
}

main() {
  [ "$(id -u)" = 0 ] || fail "must run as root: use \"sudo sh\". Nothing was changed"
  export PATH="$PATH:/usr/sbin:/sbin"
  umask 022
  cd /
  ID=unknown ID_LIKE='' VERSION_ID='' restart=no
  [ ! -r /etc/os-release ] || . /etc/os-release
  major=${VERSION_ID%%.*}
  case "$ID $ID_LIKE" in
    'debian '*) format=deb default=$vendor/Debian/$major ;;
    'ubuntu '*) format=deb default=$vendor/Ubuntu/$VERSION_ID ;;
    'rhel '*) format=rpm default=$vendor/RedHat/$major/\$basearch ;;
    *' '*rhel*) format=rpm default=$vendor/AlmaLinux/$major/\$basearch ;;
    *) fail "the distribution \"$ID\" is not supported: use Debian, Ubuntu or one of the RHEL family. Nothing was changed" ;;
  esac
  repository=${repository:-$default}
  installed=$(installed_$format)
  if [ "${installed%%-*}" != "$release" ]; then
    [ -z "$installed" ] || [ "$upgrade" = yes ] ||
      fail "$package $installed is installed, but the front-end has $release: see --upgrade. Nothing was changed"
    install_$format
    trap - EXIT
    restart=yes
  fi
  configure_libvirt
  configure_ssh
  echo "join: this host is ready for OpenNebula $release. Next, on the front-end: onepod host add NAME"
}

# Nothing runs until the whole script has arrived.
main </dev/null
