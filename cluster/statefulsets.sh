#!/usr/bin/env bash
# The StatefulSet controllers of other releases of Kubernetes, which replace pods by other rules. The script `cluster` sources this file.
# shellcheck disable=SC2154 # the variables are those of `cluster`

# Prints the path of the program of statefulset-controller/. It has a digest of its own, so that a change of it does not install
# all other programs again.
statefulset_program() (
  cd "$here/statefulset-controller" || exit
  digest=$({ declare -f build_statefulset_controller && sha256sum main.go go.mod go.sum; } | sha256sum | cut -c1-16)
  echo "$bin/statefulset-controller-$digest"
)

build_statefulset_controller() (
  program=$(statefulset_program)
  mkdir -p "$bin"
  exec 9>"$bin/statefulset-controller.lock" && flock 9
  [[ ! -e $program ]] || return 0
  log "compiling the StatefulSet controller of Kubernetes 1.37"
  CGO_ENABLED=0 GOGC=400 go build -C "$here/statefulset-controller" -trimpath -buildvcs=false \
    -gcflags 'all=-N -l -dwarf=false' -ldflags '-s -w' -o "$program.new" .
  mv "$program.new" "$program"
)

# The next two functions run under `keep`, and read the choice of `switch_statefulset_controller` at each start.

# run_controller_manager OPTION...
run_controller_manager() {
  local release
  read -r release _ <"$state/statefulset-controller"
  case $release in
  1.35.0) set -- "$@" --feature-gates MaxUnavailableStatefulSet=true ;;
  1.37) set -- "$@" --controllers '*,-statefulset' ;;
  esac
  exec "$bin/kube-controller-manager" "$@"
}

run_statefulset_controller() {
  local program
  read -r _ program <"$state/statefulset-controller"
  [[ -n $program ]] || exec sleep infinity
  exec "$program" --kubeconfig "$state/admin.kubeconfig" -v 2
}

# switch_statefulset_controller RELEASE: returns when the controller of that release works.
switch_statefulset_controller() {
  local choice=${1:-} program
  [[ $choice =~ ^(1\.34|1\.35\.0|1\.37)$ ]] || die "the release of the StatefulSet controller must be 1.34, 1.35.0 or 1.37, not \"$choice\""
  running || die "the cluster is not running: run \"$0 up\""
  on_node test -e /run/statefulset-controller.pid || die "an older version of this script has started the cluster: run \"$0 down\" and \"$0 up\""
  if [[ $choice == 1.37 ]]; then
    build_statefulset_controller
    choice+=" $(statefulset_program)"
  fi
  if [[ $(<"$state/statefulset-controller") != "$choice" ]]; then
    echo "$choice" >"$state/statefulset-controller"
    # A slow end would let two controllers work at once.
    for program in statefulset-controller controller-manager; do
      until_true 10 signal KILL "$program" || die "$program does not run: see $state/log/$program.log"
    done
    admin -n kube-system delete lease kube-controller-manager --ignore-not-found >/dev/null
  fi
  wait_for_controllers
}

# The controller manager runs the controller of ReplicaSets with every choice.
wait_for_controllers() {
  local kind object
  for kind in StatefulSet ReplicaSet; do
    object=$(admin -n kube-system create -o name -f - <<END
apiVersion: apps/v1
kind: $kind
metadata: {generateName: probe-}
spec:
  replicas: 0
  selector: {matchLabels: {app: probe}}
  template:
    metadata: {labels: {app: probe}}
    spec: {containers: [{name: pause, image: "localhost/pause:local"}]}
END
    )
    admin -n kube-system wait --for 'jsonpath={.status.observedGeneration}=1' --timeout 120s "$object" >/dev/null ||
      die "no controller has seen a new $kind: see $state/log"
    admin -n kube-system delete "$object" >/dev/null
  done
}
