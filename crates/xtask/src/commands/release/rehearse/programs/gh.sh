#!/usr/bin/env bash
# Stands in for gh, which needs GitHub. It records the titles of new issues, and verifies attestations against their record.
set -euo pipefail
: "${GH_TOKEN:?}"

case "$*" in
"attestation verify oci://"*" --repo $GITHUB_REPOSITORY --signer-workflow "*)
  grep -F "${9:-https://slsa.dev/provenance/v1} ${3#oci://} https://github.com/$7@" "$REHEARSAL_RECORDS/signatures"
  ;;
"issue create --title "*) echo "$4" >>"$REHEARSAL_RECORDS/issues" ;;
"issue list "* | "api --method PUT repos/$GITHUB_REPOSITORY/actions/workflows/"*"/enable") ;;
*) echo "there is no stand-in for: gh $*" >&2; exit 1 ;;
esac
