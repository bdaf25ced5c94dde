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
datastores=/var/lib/one/datastores
migration_ports=49152-49215/tcp
virtqemud_units='virtqemud.service virtqemud.socket virtqemud-ro.socket virtqemud-admin.socket'
other_modular_daemons='virtinterfaced virtnetworkd virtnodedevd virtnwfilterd virtproxyd virtsecretd virtstoraged'

warn() { echo "join: $*" >&2; }
fail() { warn "$@"; exit 1; }
# The echo of dash would interpret the backslashes that quote the plugin's options.
finish() { printf 'join: %s. %s\n' "$1" "$next_step"; }
has() { command -v "$1" >/dev/null; }
# write FILE LINE...
write() { file=$1; shift; printf '%s\n' "$@" | cmp -s - "$file" || printf '%s\n' "$@" >"$file"; }
# append FILE TEXT: on a line of its own.
append() { [ ! -s "$1" ] || [ -z "$(tail -c1 "$1")" ] || echo >>"$1"; printf '%s\n' "$2" >>"$1"; }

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
  # RHEL 10 has moved the modules that filter the guests' traffic into this package.
  modules=kernel-modules-extra-$(uname -r)
  [ "$major" -lt 10 ] || dnf -y install "$modules" || warn "cannot install $modules, which security groups need"
}

# Sets "format" and "repository". "format" stays empty on a distribution for which this script cannot install packages.
read_distribution() {
  ID=unknown ID_LIKE='' VERSION_ID='' format='' default=''
  [ ! -r /etc/os-release ] || . /etc/os-release
  major=${VERSION_ID%%.*}
  case "$ID $ID_LIKE" in
    'debian '*) format=deb default=$vendor/Debian/$major ;;
    'ubuntu '*) format=deb default=$vendor/Ubuntu/$VERSION_ID ;;
    'rhel '*) format=rpm default=$vendor/RedHat/$major/\$basearch ;;
    *' '*rhel*) format=rpm default=$vendor/AlmaLinux/$major/\$basearch ;;
  esac
  repository=${repository:-$default}
}

install_package() {
  installed=$("installed_$format")
  [ "${installed%%-*}" != "$release" ] || return 0
  [ -z "$installed" ] || [ "$upgrade" = yes ] ||
    fail "$package $installed is installed, but the front-end has $release: see --upgrade. Nothing was changed"
  "install_$format"
  trap - EXIT
  restart=yes
}

configure_ssh() {
  mkdir -p /etc/ssh/ssh_config.d
  write /etc/ssh/opennebula_known_hosts "$front_end $host_key"
  write /etc/ssh/ssh_config.d/opennebula.conf "Match localuser oneadmin originalhost $front_end" \
    "  HostName $address" "  Port $port" "  HostKeyAlias $front_end" '  UserKnownHostsFile /etc/ssh/opennebula_known_hosts' \
    'Match localuser oneadmin' '  StrictHostKeyChecking accept-new'
  # As oneadmin: root must not follow links in another user's directory.
  # shellcheck disable=SC2016
  printf '%s\n' "$public_keys" | runuser -u oneadmin -- sh -ec 'umask 077; mkdir -p ~/.ssh; cd ~/.ssh
    while read -r key; do grep -qsF "$key" authorized_keys || printf "\n%s\n" "$key" >>authorized_keys; done'
  if has restorecon; then restorecon -R ~oneadmin/.ssh; fi
  # The file is not needed to reach a front-end by its address on port 22.
  [ "$front_end:$port" = "$address:22" ] || runuser -u oneadmin -- ssh -TG "$front_end" | grep -qi '^hostkeyalias ' ||
    fail "ssh does not read /etc/ssh/ssh_config.d/opennebula.conf: make \"Include /etc/ssh/ssh_config.d/*.conf\" the first line of" \
      "/etc/ssh/ssh_config, and run this script again"
}

sshd_setting() { printf '%s\n' "$sshd_settings" | sed -n "s/^$1 //p"; }

# sshd_lists KEYWORD NAME...: whether a pattern of that keyword matches one of the names.
sshd_lists() (
  set -f
  patterns=$(sshd_setting "$1")
  shift
  for pattern in $patterns; do
    # Only sshd knows from where the front-end's logins will come, so USER@HOST counts as far as it admits.
    case $listing:$pattern in deny:*@*) continue ;; esac
    for name; do
      # shellcheck disable=SC2254
      case $name in ${pattern%@*}) return 0 ;; esac
    done
  done
  return 1
)
sshd_denies() { listing=deny; sshd_lists "$@"; }
sshd_allows() { listing=allow; [ -z "$(sshd_setting "$1")" ] || sshd_lists "$@"; }

# Prints what keeps sshd from letting oneadmin in with a key, and run the drivers' commands.
# shellcheck disable=SC2086
login_obstacles() {
  groups=$(id -Gn oneadmin)
  sshd_allows allowusers oneadmin || echo "add oneadmin to AllowUsers"
  sshd_allows allowgroups $groups || echo "add oneadmin to AllowGroups"
  ! sshd_denies denyusers oneadmin || echo "remove oneadmin from DenyUsers"
  ! sshd_denies denygroups $groups || echo "remove the groups of oneadmin from DenyGroups"
  [ "$(sshd_setting pubkeyauthentication)" != no ] || echo "set PubkeyAuthentication yes"
  sshd_setting authenticationmethods | grep -Eq '(^| )(any|publickey)( |$)' || echo "set AuthenticationMethods publickey"
  sshd_setting authorizedkeysfile | grep -Eq '\.ssh/authorized_keys( |$)' || [ "$(sshd_setting authorizedkeyscommand)" != none ] ||
    sshd_has_keys || echo "add .ssh/authorized_keys to AuthorizedKeysFile"
  [ "$(sshd_setting chrootdirectory)" = none ] || echo "set ChrootDirectory none"
}

# Whether the site has put one of the front-end's keys into a file of its own.
sshd_has_keys() {
  home=$(getent passwd oneadmin | cut -d: -f6)
  for file in $(sshd_setting authorizedkeysfile | sed "s,%u,oneadmin,g; s,%U,$(id -u oneadmin),g; s,%h,$home,g"); do
    case $file in /*) ;; *) file=$home/$file ;; esac
    if printf '%s\n' "$public_keys" | awk 'NF { print $2 }' | grep -qsFf - "$file"; then return 0; fi
  done
  return 1
}

# The same for the logins of this host to the front-end and to other hosts, which use the front-end's agent.
forwarding_obstacles() {
  [ "$(sshd_setting disableforwarding)" != yes ] || echo "set DisableForwarding no"
  [ "$(sshd_setting allowagentforwarding)" != no ] || echo "set AllowAgentForwarding yes"
}

# Warns and fails unless oneadmin can log in and do all that the drivers need. That ends no script, because a Match block can
# admit the front-end by a source address that is not known here.
expect_sshd() {
  # An sshd that a socket starts has not made this directory yet.
  [ "${format:-}" != deb ] || mkdir -p /run/sshd
  source=$(getent ahosts "$address" | awk '{ print $1; exit }')
  sshd_settings=$(sshd -T -C "user=oneadmin,host=$address,addr=${source:-0.0.0.0}" 2>&1) ||
    { warn "it is not known whether oneadmin can log in, because sshd does not show its settings: $sshd_settings"; return 1; }
  case $(getent passwd oneadmin) in
    */nologin | */false) warn "oneadmin cannot log in to this host: run \"usermod --shell /bin/bash oneadmin\", and this script again"; return 1 ;;
  esac
  again="in the settings of sshd, reload it, and run this script again"
  obstacles=$(login_obstacles | paste -sd, | sed 's/,/, /g')
  [ -z "$obstacles" ] || { warn "oneadmin seems unable to log in to this host: $obstacles $again"; return 1; }
  obstacles=$(forwarding_obstacles | paste -sd, | sed 's/,/, /g')
  [ -z "$obstacles" ] || { warn "this host cannot copy disks or migrate guests: $obstacles for oneadmin $again"; return 1; }
}

# Also in permissive mode, so that guests still start when the host enforces later.
configure_selinux() {
  [ "$format" = rpm ] && has selinuxenabled && selinuxenabled || return 0
  has semanage || dnf -y install policycoreutils-python-utils
  runuser -u oneadmin -- mkdir -p $datastores
  semanage fcontext --list --locallist | grep -qF "$datastores(/.*)? " || semanage fcontext --add --type virt_image_t "$datastores(/.*)?"
  # RHEL's policy lets the disks of running guests keep the labels that libvirt gave them. Debian's would reset them.
  restorecon -R $datastores
  semanage boolean --list --locallist | grep -q '^virt_use_nfs .* on)' || setsebool -P virt_use_nfs on
}

# Opens the ports of live migrations in the zone that faces the front-end. Consoles need no port: Sunstone tunnels them over ssh.
configure_firewalld() {
  [ "$keep_firewall" = no ] && has firewall-cmd || return 0
  interface=$(ip route get "$(getent ahosts "$address" | awk '{ print $1; exit }')" 2>/dev/null | sed -n 's/.* dev \([^ ]*\).*/\1/p')
  if firewall-cmd --state >/dev/null 2>&1; then
    # Both configurations are changed, because a reload would drop the rules that others have added at run time.
    set -- firewall-cmd 'firewall-cmd --permanent'
  elif systemctl --quiet is-enabled firewalld; then
    set -- firewall-offline-cmd
  else
    return 0
  fi
  zone=$($1 --get-zone-of-interface="$interface" 2>/dev/null) || zone=$($1 --get-default-zone)
  for tool; do
    $tool --zone="$zone" --query-port=$migration_ports >/dev/null || $tool --zone="$zone" --add-port=$migration_ports >/dev/null
  done
  echo "join: firewalld allows $migration_ports in the zone $zone, for live migrations"
}

is_loaded() { [ "$(systemctl show --property=LoadState --value "$1")" = loaded ]; }
is_running() { systemctl --quiet is-active "$1.service" "$1.socket"; }
is_configured() { grep -qs '^unix_sock_group.*oneadmin' "/etc/libvirt/$1.conf"; }
is_enabled() { systemctl --quiet is-enabled "$1.service" "$1.socket"; }
libvirt_answers() { answer=$(runuser -u oneadmin -- timeout 60 virsh --connect qemu:///system version 2>&1); }

# libvirt runs either as modular daemons or as the monolithic libvirtd, and the node package's choice depends on its release and on
# the distribution. Prints the daemon that runs, else the one that the package has configured, else the one that starts at boot.
libvirt_daemon() {
  for condition in is_running is_configured is_enabled; do
    for daemon in virtqemud libvirtd; do
      if is_loaded $daemon.service && $condition $daemon; then echo $daemon; return; fi
    done
  done
  if has virtqemud; then echo virtqemud; else echo libvirtd; fi
}

# The two kinds of daemon stop each other, so only one kind may start at boot.
disable_daemon() {
  for unit in "$1.service" "$1.socket" "$1-ro.socket" "$1-admin.socket"; do
    if systemctl --quiet is-enabled "$unit" 2>/dev/null; then systemctl disable --now "$unit"; fi
  done
}

enable_virtqemud() {
  # shellcheck disable=SC2086
  systemctl unmask $virtqemud_units
  disable_daemon libvirtd
  systemctl enable virtqemud.service
  for name in virtqemud virtqemud-ro $other_modular_daemons; do
    if is_loaded "$name.socket"; then systemctl enable --now "$name.socket"; fi
  done
}

enable_libvirtd() {
  if has virtqemud; then
    # shellcheck disable=SC2086
    systemctl mask --now $virtqemud_units
    for name in $other_modular_daemons; do disable_daemon "$name"; done
    # virsh prefers these sockets to libvirtd's, even when nothing listens on them.
    rm -f /run/libvirt/virtqemud-sock /run/libvirt/virtqemud-sock-ro /run/libvirt/virtqemud-admin-sock
  fi
  systemctl enable libvirtd.service
}

configure_libvirt() {
  for group in kvm libvirt; do
    if getent group $group >/dev/null && ! id -Gn oneadmin | grep -qw $group; then usermod -aG $group oneadmin; fi
  done
  daemon=$(libvirt_daemon)
  # libvirt refuses migrations between machines with the same UUID, as clones have.
  if ! grep -qs '^host_uuid' "/etc/libvirt/$daemon.conf"; then
    append "/etc/libvirt/$daemon.conf" "host_uuid = \"$(cat /proc/sys/kernel/random/uuid)\""
    restart=yes
  fi
  profile=/etc/apparmor.d/abstractions/libvirt-qemu
  [ ! -f $profile ] || grep -qF $datastores/ $profile || append $profile "  $datastores/** rwk,"
  "enable_$daemon"
  [ $restart = no ] && libvirt_answers || systemctl restart "$daemon.service" ||
    fail "libvirt does not start: see \"journalctl --unit $daemon\", and run this script again"
}

join_fully() {
  restart=no
  install_package
  configure_ssh
  configure_selinux
  configure_firewalld
  configure_libvirt
  libvirt_answers || fail "libvirt does not answer oneadmin: see \"journalctl --unit $daemon\", and run this script again. virsh says: $answer"
  expect_sshd || return 0
  finish "this host is ready for OpenNebula $release, with $daemon"
}

# join_ssh_only REASON
join_ssh_only() {
  id oneadmin >/dev/null 2>&1 ||
    fail "$1, and the user oneadmin does not exist: install $package $release yourself, and run this script again. Nothing was changed"
  configure_ssh
  echo "join: keys and ssh are set up. $package $release, libvirt, SELinux and the firewall are left to you, because $1"
  expect_sshd || true
  if libvirt_answers; then
    finish "libvirt answers"
  else
    warn "this host cannot run guests yet, because libvirt does not answer oneadmin. virsh says: $answer"
  fi
}

main() {
  [ "$(id -u)" = 0 ] || fail "must run as root: use \"sudo sh\". Nothing was changed"
  export PATH="$PATH:/usr/sbin:/sbin"
  umask 022
  cd /
  read_distribution
  if [ "$ssh_only" = yes ]; then
    join_ssh_only "the script was made with --ssh-only"
  elif [ -z "$format" ]; then
    join_ssh_only "this script installs no packages on the distribution \"$ID\""
  else
    join_fully
  fi
}

# Nothing runs until the whole script has arrived.
main </dev/null
