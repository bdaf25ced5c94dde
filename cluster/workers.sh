#!/usr/bin/env bash
# More nodes for the cluster. The script `cluster` sources this file, and calls `worker` for the command of that name.
#
# The first node is their router, so the machine itself gets only a cgroup for each. Worker N has the address 10.245.N.2, and its pods are
# in 10.244.N.0/24.
# shellcheck disable=SC2154,SC2034 # the variables are those of `cluster`

# select_worker N: points the functions of `cluster` to this worker, and `on_router` to the first node.
select_worker() {
  [[ $1 == [1-9] ]] || die "a worker has a number from 1 to 9, and not \"$1\""
  number=$1 node_name=worker-$1 name=$name-worker-$1
  state=$control/workers/$1 link=10.245.$1 node_ip=10.245.$1.2 pods=10.244.$1.0/24 masquerade=false
}

on_router() { state=$control on_node "$@"; }

# PID 1 of a worker's namespaces. The taint keeps away the pods that do not expect a node to fail.
worker_node() {
  start_node
  start_kubelet --node-labels worker=yes --register-with-taints worker=yes:NoSchedule
  wait
}

# share_images: gives a new worker the first node's images, as copies of containerd's databases and links to the unpacked layers.
# Unpacking the front-end's image again takes more than a minute.
share_images() {
  local from=$control/containerd to=$state/containerd.new
  local metadata=io.containerd.metadata.v1.bolt layers=io.containerd.snapshotter.v1.overlayfs
  rm -rf "$to" && mkdir -p "$to/$layers/snapshots"
  # The databases must match the files, so containerd rests meanwhile. Another worker must not wake it.
  (
    flock 9
    trap 'state=$control signal CONT containerd' EXIT
    state=$control signal STOP containerd
    cp -a "$from/$metadata" "$to"
    cp -a "$from/$layers/metadata.db" "$to/$layers"
    cp -al "$from/io.containerd.content.v1.content" "$to"
    ln -s "$from/$layers"/snapshots/* "$to/$layers/snapshots"
  ) 9>"$control/workers/lock"
  unshare --fork --pid --mount-proc --net "$self" worker "$number" forget
  mv "$to" "$state/containerd"
}

# Removes the first node's containers from the copied databases. The worker's kubelet would delete their logs.
forget_containers() {
  mount -t tmpfs tmpfs /run
  printf 'version = 2\ndisabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]\n' >/run/containerd.toml
  containerd --config /run/containerd.toml --root "$state/containerd.new" 2>>"$state/log/containerd.log" &
  until_true 60 ctr version || die "containerd did not start: see $state/log/containerd.log"
  ctr --namespace k8s.io containers list --quiet | xargs -r ctr --namespace k8s.io containers delete
  kill $! && wait
}

worker_up() {
  state=$control running || die "the cluster does not run: run \"$0 up\""
  if ! running; then
    stop_node
    settings
    (cd "$control/pki" && node_ip=$(<"$control/link").2 client "kubelet-$node_name" "system:node:$node_name" system:nodes)
    mv "$state/kubelet-$node_name.kubeconfig" "$state/kubelet.kubeconfig"
    cp -p "$control/images/pause.tar" "$state/images"
    [[ -d $state/containerd ]] || share_images
    launch worker "$number" node
    connect_worker
  fi
  until_true 60 admin get node "$node_name" || die "$node_name did not register: see $state/log"
  admin wait --for condition=Ready --timeout 120s "node/$node_name" >/dev/null
}

connect_worker() {
  local keep_addresses=(POSTROUTING -s "$all_pods" -d "$all_pods" -j RETURN)
  # The test hosts have no route to pods.
  local to_test_hosts=(POSTROUTING -s "$pods" -d 10.215.0.0/16 -j MASQUERADE)
  on_router ip link delete "$node_name" 2>/dev/null || true
  ip link add name "$node_name" netns "$(cut -d' ' -f1 "$control/pid")" type veth peer name eth0 netns "$(cut -d' ' -f1 "$state/pid")"
  on_router ip address add "$link.1/30" dev "$node_name"
  on_router ip link set "$node_name" up
  on_router ip route replace "$pods" via "$node_ip"
  # Packets for a worker that is gone must not leave for the machine.
  on_router ip route replace blackhole "$all_pods"
  on_router ip route replace blackhole 10.245.0.0/16
  on_router iptables -t nat -C "${keep_addresses[@]}" 2>/dev/null || on_router iptables -t nat -I "${keep_addresses[@]}"
  on_router iptables -t nat -C "${to_test_hosts[@]}" 2>/dev/null || on_router iptables -t nat -A "${to_test_hosts[@]}"
}

# Drops the packets of the worker without an answer, in both directions.
cut_worker() {
  on_router nft -f - <<END
table inet cut-$node_name {
  chain from { type filter hook prerouting priority -300; iifname "$node_name" drop; }
  chain to { type filter hook postrouting priority -300; oifname "$node_name" drop; }
}
END
}

heal_worker() { on_router nft delete table inet "cut-$node_name"; }

# As a power failure: the peers of its connections get no FIN or RST.
kill_worker() {
  cut_worker
  stop_node
  on_router ip link delete "$node_name" 2>/dev/null || true
  heal_worker
}

# copy_images PATTERN: copies the images of the first node whose names match.
copy_images() {
  local images
  mapfile -t images < <(on_router ctr --namespace k8s.io images list --quiet | grep -e "$1")
  ((${#images[@]} > 0)) || die "the first node has no image that matches $1"
  on_router ctr --namespace k8s.io images export - "${images[@]}" | on_node ctr --namespace k8s.io images import -
}

stop_workers() {
  local folder
  for folder in "$control"/workers/*; do
    [[ ! -d $folder ]] || name=$(<"$folder/name") state=$folder stop_node
  done
}

worker() {
  [[ ! -s $control/link ]] || name=k8s-$(tr . - <"$control/link")
  select_worker "${1:-}"
  local command=${2:-}
  shift 2 || usage
  case $command in
  up) worker_up ;;
  node) worker_node ;;
  forget) forget_containers ;;
  kill) kill_worker ;;
  cut) cut_worker ;;
  heal) heal_worker ;;
  copy) copy_images "$@" ;;
  signal) signal "$@" ;;
  exec) on_node "$@" ;;
  *) usage ;;
  esac
}
