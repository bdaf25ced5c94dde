#!/usr/bin/env bash
# Stands in for sudo: the rehearsal runs as root already.
set -euo pipefail

[[ $1 == --preserve-env ]] || { echo "sudo: only --preserve-env has a stand-in" >&2; exit 1; }
exec "${@:2}"
