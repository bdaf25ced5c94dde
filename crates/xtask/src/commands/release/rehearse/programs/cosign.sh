#!/usr/bin/env bash
# Stands in for cosign, which needs Sigstore. It records which workflow signed what, and verifies against that record.
set -euo pipefail

# sign KIND NAME@DIGEST
sign() {
  [[ $2 == *@sha256:* ]] || { echo "cosign: $2 has no digest" >&2; exit 1; }
  grep -qxF "${2%%/*}" "$REHEARSAL_RECORDS/logins" || { echo "cosign: no login for $2" >&2; exit 1; }
  echo "$1 $2 ${REHEARSAL_IDENTITY:?the job needs id-token: write}" >>"$REHEARSAL_RECORDS/signatures"
}

case "$*" in
"sign --yes "*) sign signature "$3" ;;
"attest --yes --type openvex --predicate "*)
  grep -q openvex.dev "$6"
  sign openvex "$7"
  ;;
"verify "*" --certificate-identity "*" --certificate-oidc-issuer https://token.actions.githubusercontent.com")
  grep -xF "signature $2 $4" "$REHEARSAL_RECORDS/signatures"
  ;;
*) echo "there is no stand-in for: cosign $*" >&2; exit 1 ;;
esac
