#!/usr/bin/env bash
# Stands in for the tests of a candidate, and records their arguments: `cargo xtask e2e` needs Docker for kind, and the rehearsal
# runs `cargo xtask release contract` only once. Everything else is the real cargo.
set -euo pipefail

case "$*" in
"xtask e2e "*) record=scenarios ;;
"xtask release contract "*) record=contracts ;;
*) exec "$REHEARSAL_CARGO" "$@" ;;
esac
echo "${*:2}" >>"$REHEARSAL_RECORDS/$record"
[[ ! -s $REHEARSAL_RECORDS/failing-$record ]]
