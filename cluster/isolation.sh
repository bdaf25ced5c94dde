#!/usr/bin/env bash
# Functions that keep a container runtime away from the machine's cgroups, mounts and kernel settings. The scripts of the cluster and of
# the tests' Docker engine source this file. They define the function `log`, `state` (their folder) and `name` (of their cgroups).
# shellcheck disable=SC2154

# until_true SECONDS COMMAND...: repeats the command until it succeeds.
until_true() {
  local end=$((SECONDS + $1)); shift
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < end)) || return 1
    sleep 0.2
  done
}

# Whether the machine has cgroups v2.
unified() { [[ -e /sys/fs/cgroup/cgroup.controllers ]]; }

# Prints the parent cgroups for the node, as CONTROLLERS DIRECTORY. With v2 it is the root, because a cgroup that has
# processes, such as the caller's, cannot delegate controllers.
cgroups() {
  local controllers path
  if unified; then echo unified /sys/fs/cgroup; return; fi
  while IFS=: read -r _ controllers path; do
    [[ -z $controllers ]] || echo "$controllers /sys/fs/cgroup/${controllers#name=}${path%/}"
  done </proc/self/cgroup
}

# delegate DIRECTORY: enables every controller in the child cgroups (v2).
delegate() {
  local controller controllers
  read -ra controllers <"$1/cgroup.controllers"
  for controller in "${controllers[@]}"; do
    echo "+$controller" >"$1/cgroup.subtree_control" || log "cannot delegate the controller $controller"
  done
}

# Moves this process into a new cgroup with every controller.
join_cgroups() {
  local controllers dir
  cgroups >"$state/cgroups"
  while read -r controllers dir; do
    mkdir -p "$dir/$name"
    if [[ $controllers == cpuset ]]; then
      cat "$dir/cpuset.cpus" >"$dir/$name/cpuset.cpus"
      cat "$dir/cpuset.mems" >"$dir/$name/cpuset.mems"
    elif [[ $controllers == unified ]]; then
      delegate "$dir"
      delegate "$dir/$name"
      mkdir -p "$dir/$name/node"
      echo $BASHPID >"$dir/$name/node/cgroup.procs"
      continue
    fi
    echo $BASHPID >"$dir/$name/cgroup.procs"
  done <"$state/cgroups"
}

# Removes the cgroups of join_cgroups, after their processes have ended.
remove_cgroups() {
  local controllers dir
  [[ -e $state/cgroups ]] || return 0
  while read -r controllers dir; do
    [[ ! -d $dir/$name ]] || until_true 20 find "$dir/$name" -depth -type d -exec rmdir {} + || log "cannot remove the cgroup $dir/$name"
  done <"$state/cgroups"
  rm -f "$state/cgroups"
}

# In new namespaces: mounts /proc, /sys, the cgroups and an empty /run.
mount_system() {
  local controllers
  # rslave: mounts do not propagate to the machine. rshared: volumes propagate into containers.
  mount --make-rslave / && mount --make-rshared /
  mount -t proc proc /proc
  mount -t sysfs sysfs /sys
  if grep -q '^unified ' "$state/cgroups"; then
    mount -t cgroup2 cgroup2 /sys/fs/cgroup
  else
    mount -t tmpfs -o mode=755 tmpfs /sys/fs/cgroup
    while read -r controllers _; do
      mkdir "/sys/fs/cgroup/${controllers#name=}"
      mount -t cgroup -o "${controllers/#name=/none,name=}" cgroup "/sys/fs/cgroup/${controllers#name=}"
    done <"$state/cgroups"
  fi
  mount -t tmpfs -o mode=755 tmpfs /run
}

# cover_file PATH FILE: after mount_system, mounts FILE on PATH. PATH can be a link into /run, which is empty now: systemd-resolved and
# NetworkManager make such a link of /etc/resolv.conf.
cover_file() {
  local target
  target=$(readlink --canonicalize-missing "$1")
  [[ $target != /run/* ]] || install -D /dev/null "$target"
  mount --bind "$2" "$target"
}

# With cgroups v1, after mount_system: gives the node's programs one share of the processors together, as systemd does, and as join_cgroups
# does with v2. Otherwise each of their busy threads would weigh half as much as all pods, and could starve a pod for many seconds.
group_node_programs() {
  local shares
  for shares in /sys/fs/cgroup/*/cpu.shares; do
    [[ -e $shares ]] || continue
    mkdir -p "${shares%/*}/node"
    echo $$ >"${shares%/*}/node/cgroup.procs"
  done
}

# shadow_kernel_settings NAME...: covers settings of /proc/sys with files, because the kubelet or dockerd would change them for the whole machine.
shadow_kernel_settings() {
  local file
  for file; do
    mkdir -p "/run/sysctl/${file%/*}"
    cat "/proc/sys/$file" >"/run/sysctl/$file"
    mount --bind "/run/sysctl/$file" "/proc/sys/$file"
  done
}
