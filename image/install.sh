#!/usr/bin/env bash
# Installs the packages in one RUN of the Dockerfile, so that they are one layer. `packages` lists what is installed and removed.
# Files of packages are moved, copied or deleted, but never edited.
#
# ONE_VERSION                  X.Y.Z or X.Y.Z.N; packages of another version are an error
# ONE_REPOSITORY               apt repository with the suite "stable" and the component "opennebula"
# ONE_REPOSITORY_FINGERPRINT   the only accepted key of those in /mnt/key; empty accepts all
# SOURCE_DATE_EPOCH            time stamp in seconds, instead of the time of the build
set -euo pipefail
export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8 SOURCE_DATE_EPOCH
[[ ! -e /run/secrets/apt ]] || export APT_CONFIG=/run/secrets/apt

die() { echo "install.sh: $*" >&2; exit 1; }
# listed KIND: prints the entries of that kind in `packages`, as NAME REASON.
listed() { sed -n "s/^$1[[:space:]]\+//p" /mnt/packages; }

# upstream VERSION: prints the upstream part of a Debian version.
upstream() { local version=${1#*:}; echo "${version%%[-+~]*}"; }

[[ $ONE_VERSION =~ ^[0-9]+(\.[0-9]+){2,3}$ ]] ||
  die "ONE_VERSION is \"$ONE_VERSION\": must be three numbers such as 7.0.0, or four such as 7.0.0.1"

[[ $ONE_REPOSITORY != file://* || -d ${ONE_REPOSITORY#file://}/dists ]] ||
  die "ONE_REPOSITORY is the folder $ONE_REPOSITORY, which a build cannot read: use \`make push\`, which sends the folder to the build, or an http:// address"

# Files that are removed at the end.
scaffold=(/etc/apt/sources.list.d/opennebula.list /etc/apt/opennebula.asc /etc/dpkg/dpkg.cfg.d/opennebula-image)
install -m 0644 /mnt/key/opennebula.asc /etc/apt/opennebula.asc
[[ ${ONE_REPOSITORY_FINGERPRINT:-} =~ ^([0-9A-F]{40})?$ ]] ||
  die "ONE_REPOSITORY_FINGERPRINT is \"$ONE_REPOSITORY_FINGERPRINT\", must be 40 hexadecimal digits in upper case, or empty"
signed_by=/etc/apt/opennebula.asc${ONE_REPOSITORY_FINGERPRINT:+,$ONE_REPOSITORY_FINGERPRINT}
# Exclude headers, and documentation except for licences.
printf '%s\n' 'path-exclude=/usr/share/doc/*' 'path-include=/usr/share/doc/*/copyright' 'path-exclude=/usr/share/man/*' \
  'path-exclude=/usr/share/info/*' 'path-exclude=/usr/share/locale/*' 'path-exclude=/usr/include/*' \
  >/etc/dpkg/dpkg.cfg.d/opennebula-image
# A build that crashes is discarded, so dpkg need not sync each file.
echo force-unsafe-io >>/etc/dpkg/dpkg.cfg.d/opennebula-image
stand_ins=()
mark='# A stand-in of install.sh'
# stand_in PATH CODE: creates a temporary program that exits with CODE, for the scripts of the packages.
stand_in() {
  [[ ! -e $1 ]] || return 0
  stand_ins+=("$1")
  printf '#!/bin/sh\n%s\nexit %s\n' "$mark" "$2" >"$1"
  chmod 0755 "$1"
}
stand_in /usr/sbin/policy-rc.d 101    # start no services
stand_in /usr/bin/systemd-tmpfiles 0  # onepod creates the directories at each start

# The vendor's packages depend on libzmq3-dev for its link libzmq.so, and so on the headers of the C library and the kernel. Scanners
# report every vulnerability of the kernel for those. An empty package satisfies the dependency, so apt still works in a derived image.
install -d -m 0755 /tmp/no-headers/DEBIAN
cat >/tmp/no-headers/DEBIAN/control <<CONTROL
Package: onepod-no-headers
Version: 1
Architecture: all
Maintainer: opennebula-kubernetes
Provides: libc-dev, libc6-dev, linux-libc-dev
Description: replaces the headers of the C library and the kernel
CONTROL
dpkg-deb --build /tmp/no-headers /tmp/no-headers.deb
dpkg --install /tmp/no-headers.deb

# By default, apt only warns when it cannot connect to a repository.
apt-get update -q --error-on=any || die "cannot read the repositories of the base image: check the network, or set a proxy in the secret apt"
# The base image is pinned by digest, so fixes since its release are installed here.
apt-get upgrade -qy --with-new-pkgs --no-install-recommends
# The base image has no certificate authorities, and the vendor's repository is https.
apt-get install -qy --no-install-recommends ca-certificates
if [[ -s /run/secrets/ca ]]; then
  scaffold+=(/etc/apt/opennebula-ca.crt /etc/apt/apt.conf.d/opennebula-ca)
  cat /etc/ssl/certs/ca-certificates.crt /run/secrets/ca >/etc/apt/opennebula-ca.crt
  echo 'Acquire::https::CaInfo "/etc/apt/opennebula-ca.crt";' >/etc/apt/apt.conf.d/opennebula-ca
fi
if [[ -s /run/secrets/auth ]]; then
  scaffold+=(/etc/apt/auth.conf.d/opennebula.conf)
  ln -sf /run/secrets/auth /etc/apt/auth.conf.d/opennebula.conf
fi
[[ ! $ONE_REPOSITORY =~ ://[^/]*@ ]] ||
  echo "install.sh: the login in ONE_REPOSITORY stays in the image's history: give it as the secret auth instead" >&2
echo "deb [signed-by=$signed_by] $ONE_REPOSITORY stable opennebula" >/etc/apt/sources.list.d/opennebula.list
apt-get update -q --error-on=any ||
  die "cannot read the repository of OpenNebula: check ONE_REPOSITORY and its key, and give a private certificate authority as the secret ca"

# The uid of the chart. The packages use the same, and keep an existing user.
groupadd --gid 9869 oneadmin
useradd --uid 9869 --gid 9869 --home-dir /var/lib/one --no-create-home --shell /bin/bash oneadmin

install=()
versioned=()
while read -r name _; do
  if [[ $name == *\? ]]; then
    name=${name%\?}
    if [[ -z $(apt-cache madison "$name") ]]; then
      echo "$name: not in the repository of $ONE_VERSION, left out"
      continue
    fi
  fi
  versioned+=("$name")
  pin=
  # The newest package of the release. A pattern for apt would also match 7.0.0.1 or 7.0.10.
  while [[ -z $pin ]] && read -r _ _ version _; do
    [[ $(upstream "$version") != "$ONE_VERSION" ]] || pin=$version
  done < <(apt-cache madison "$name")
  [[ $pin ]] || die "the repository $ONE_REPOSITORY has no $name of $ONE_VERSION; it has:
$(apt-cache madison "$name")"
  install+=("$name=$pin")
done < <(listed opennebula)
# The distribution's packages come first: of the alternatives in a dependency, apt takes one that is installed.
mapfile -t system < <(listed system)
apt-get install -qy --no-install-recommends "${system[@]%% *}"
apt-get install -qy --no-install-recommends "${install[@]}"
for path in "${stand_ins[@]}"; do
  # A package may have replaced it with the real program.
  if grep -qxF "$mark" "$path"; then rm "$path"; fi
done

for package in "${versioned[@]}"; do
  version=$(dpkg-query --show --showformat '${Version}' "$package")
  [[ $(upstream "$version") == "$ONE_VERSION" ]] || die "$package $version was installed, but ONE_VERSION asks for $ONE_VERSION"
done
[[ $(dpkg-query --show --showformat '${db:Status-Status}' linux-libc-dev 2>/dev/null) != installed ]] ||
  die "linux-libc-dev was installed: a package needs a certain version of it, which onepod-no-headers must provide"
[[ $(id -u oneadmin):$(id -g oneadmin) == 9869:9869 ]] || die "a package changed the uid or the group of oneadmin"

# In a pod there are volumes on /var/lib/one and /etc/one. onepod copies the packages' files to them at each start.
mkdir -p /usr/share/onepod
mv /var/lib/one /usr/share/onepod/data
# Credentials from a post-install script would be the same in all containers.
rm -rf /usr/share/onepod/data/.one /usr/share/onepod/data/.ssh
cp -a /etc/one /usr/share/onepod/etc
echo "$ONE_VERSION" >/usr/share/onepod/release
# The pod may run as any uid, so all users can read these copies. They contain no secrets.
chown -R root:root /usr/share/onepod/etc /usr/share/onepod/data
chmod -R u+rwX,go+rX,go-w /usr/share/onepod/etc /usr/share/onepod/data
# A real systemd-tmpfiles has made these for oneadmin alone.
rm -rf /run/one /run/lock/one
# Without volumes, oneadmin and the group 0 can write here. An arbitrary uid has the group 0.
install -d -o 9869 -g 0 -m 0775 /var/lib/one /var/log/one /run/lock/one /run/onepod /run/mysqld
install -d -o 9869 -g 0 -m 0770 /etc/one /run/one
# Docker gives an empty volume the owner of the directory that it is mounted on. Without /backup, that owner would be root.
install -d -o 9869 -g 0 -m 0770 /backup
# runc gives a tmpfs the mode of the directory below it, see compose.yaml.
chmod g+w /run
chown -R 9869:0 /etc/one /var/log/one
chmod -R g=u /etc/one /var/log/one

# oned calls other zones with libcurl, which trusts only the system's file of authorities. Two links let onepod replace that file on a
# read-only root, by a volume on /etc/ssl/onepod. The hook makes the links again when a derived image runs update-ca-certificates.
install -d -o 9869 -g 0 -m 0775 /etc/ssl/onepod
install -D -m 0755 /dev/stdin /etc/ca-certificates/update.d/onepod <<'HOOK'
#!/bin/sh
set -e
[ -L /etc/ssl/certs/ca-certificates.crt ] || mv /etc/ssl/certs/ca-certificates.crt /usr/share/onepod/
ln -sfr /usr/share/onepod/ca-certificates.crt /etc/ssl/onepod/
ln -sf ../onepod/ca-certificates.crt /etc/ssl/certs/
HOOK
/etc/ca-certificates/update.d/onepod

# onepod writes the address of the front-end's own SSH server at each start.
echo 'Include /run/onepod/ssh_config' >/etc/ssh/ssh_config.d/onepod.conf
while read -r path _; do
  # shellcheck disable=SC2086 # names can contain *
  rm -rf $path
done < <(listed remove)
# Remove setuid bits and file capabilities. Only packages that depend on libcap2-bin, which has getcap, set capabilities.
find / -xdev -type f -perm /6000 -exec chmod ug-s {} +
if command -v getcap >/dev/null; then
  # `getcap -r /` ends early when a process in /proc exits.
  while read -r file _; do setcap -r "$file"; done < <(find / -xdev -type f -exec getcap {} +)
fi
# Remove files of the installation, and files that differ between builds.
apt-get clean
find /var/log -type f -delete
find /usr/lib/python3* /usr/share/python3 -name __pycache__ -prune -exec rm -r {} +
rm -rf "${scaffold[@]}" /var/lib/apt/lists/* /var/cache/* /var/log/apt /tmp/* /var/tmp/* \
  /etc/passwd- /etc/group- /etc/shadow- /etc/gshadow- /var/lib/dpkg/*-old /var/lib/dpkg/lock* /var/lib/apt/extended_states
