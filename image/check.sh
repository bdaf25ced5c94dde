#!/usr/bin/env bash
# Fails the build unless the image has every program and file that `packages` lists. It runs after install.sh and changes nothing.
set -euo pipefail

release=$(</usr/share/onepod/release)
status=0
missing() { echo "check.sh: $1 is missing (image/packages: $2)" >&2; status=1; }

# applies CONDITION: whether it is empty, a release up to that of the image, or an installed package.
applies() {
  case $1 in
  "") ;;
  [0-9]*) dpkg --compare-versions "$release" ge "$1" ;;
  *) dpkg-query --status "$1" &>/dev/null ;;
  esac
}

while read -r kind entry reason; do
  IFS=@ read -r name condition <<<"$entry"
  case $kind in
  program) for program in ${name//,/ }; do [[ -x $(type -P "$program") ]] || missing "$program" "$reason"; done ;;
  file)
    applies "$condition" || continue
    # compgen expands the pattern, and also lists dangling links.
    [[ -e $(compgen -G "${name//LINE/$(cut -d. -f1,2 <<<"$release")}" | head -n 1) ]] || missing "$name" "$reason"
    ;;
  esac
done </mnt/packages
exit $status
