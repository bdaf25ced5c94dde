#!/usr/bin/env bash
# Stands in for `cargo xtask e2e`, which needs Docker for kind, and records its arguments. Everything else is the real cargo.
set -euo pipefail

[[ "${1:-} ${2:-}" == "xtask e2e" ]] || exec "$REHEARSAL_CARGO" "$@"
echo "${*:2}" >>"$REHEARSAL_RECORDS/scenarios"
[[ ! -s $REHEARSAL_RECORDS/failing-scenarios ]]
