#!/bin/sh
# Runs `onepod check` with the variables and files of the new front-end, and then hands over to `onepod preflight`. The script is in the chart,
# because it is all that an earlier image has of the preflight. New checks belong in crates/onepod-kubernetes/src/preflight.
#
# The arguments name the Secrets, ConfigMaps and keys that must exist. The Nth of them is mounted at $PREFLIGHT/references/N.
set -eu

refuse() {
  before_repetition="If the refused command was a rollback, Helm needs one more: see docs/rollback.md."
  is_there "$PREFLIGHT/installed" || before_repetition="After a refused 'helm install', run 'helm uninstall' first, because the release's name is taken."
  printf '%s\n' "$1" "The preflight has stopped the release before it changed anything. Correct the values or Secrets, and try again." \
    "$before_repetition" >&2
  exit 64
}

is_there() {
  [ -f "$1" ] || [ -n "$(ls "$1" 2>/dev/null)" ]
}

# Runs `onepod preflight`, if the image's command has the given option.
preflight_with() {
  /usr/local/bin/onepod preflight --help 2>&1 | grep -q -e "$1" || return 0
  /usr/local/bin/onepod preflight "$PREFLIGHT/release/release.json" --installed "$PREFLIGHT/installed" ${PREFLIGHT_OPTIONS:+"$PREFLIGHT_OPTIONS"} 2>&1 ||
    refuse "If a trial of the new pods is wrong, skip the trials with upgrade.trials=false. upgrade.preflight=false also skips the data check."
}

[ -z "${PREFLIGHT_WARNINGS:-}" ] || printf '%s\n' "$PREFLIGHT_WARNINGS" | sed 's/^/Warning: /'

# The load balancer of a first installation is new. `onepod preflight` decides the other cases, for which it needs a Role.
if [ -n "${PREFLIGHT_TAKES_PORT_22:-}" ] && ! is_there "$PREFLIGHT/installed"; then
  refuse "A new load balancer on k3s would take port 22 of every node. Set hypervisors.sshPort=2222, or confirm the port with hypervisors.sshPort=22."
fi

if [ -n "${PREFLIGHT_UNCHOSEN_TLS:-}" ] && ! is_there "$PREFLIGHT/installed"; then
  refuse "$PREFLIGHT_UNCHOSEN_TLS"
fi

if [ "${PREFLIGHT_OPTIONS:-}" = --data-only ]; then
  preflight_with --data-only
  exit
fi

# Before the first installation nothing can be stopped, and the pod waits for Secrets that come later.
if is_there "$PREFLIGHT/installed"; then
  number=0 missing=
  for reference; do
    number=$((number + 1))
    is_there "$PREFLIGHT/references/$number" || missing="$missing
  - $reference"
  done
  [ -z "$missing" ] || refuse "The new pod would not start without:$missing"
fi

# A slave needs its link even before its first installation, because `onepod preflight` asks the master. Only a Secret that the release itself
# brings may come later.
missing=
for key in ${PREFLIGHT_LINK_SOURCE:+link one-key oneadmin-password}; do
  [ -f "/run/secrets/opennebula/$key" ] || missing="$missing
  - the key $key of Secret $PREFLIGHT_LINK_SOURCE"
done
if [ -n "$missing" ]; then
  if [ -z "${PREFLIGHT_LINK_LATER:-}" ] || is_there "$PREFLIGHT/installed"; then
    refuse "The new pod would not start without:$missing
Create the Secret from the output of 'onepod zone link' on the master: see docs/federation.md."
  fi
  echo "Warning: the master was not asked, because the Secret $PREFLIGHT_LINK_SOURCE is still missing. The pod waits for the Secret."
  unset ONEPOD_ZONE_ROLE ONEPOD_ZONE_NAME ONEPOD_ZONE_ADDRESS ONEPOD_ZONE_LINK_FILE
fi

# MariaDB's image takes these bytes for a part of the password. onepod can follow it only for the byte order mark of UTF-8.
if [ -n "${PREFLIGHT_MARIADB_SOURCE:-}" ] && [ -f "${DB_PASSWORD_FILE:-}" ]; then
  case $(cat "$DB_PASSWORD_FILE") in
    *[[:cntrl:]]* | "$(printf '\377\376')"*)
      refuse "The password in Secret $PREFLIGHT_MARIADB_SOURCE has a carriage return or a blank line, or is UTF-16, so MariaDB would read another password."
      ;;
  esac
fi

# Files that come later, or from a volume that this pod does not have, are not checked. Those that are required get a stand-in.
for variable in $(env | sed -nE 's/^([A-Z_]+_FILE|ONEPOD_CONFIG|ONEPOD_EXTRA_CAS)=.*/\1/p'); do
  path=$(printenv "$variable") || continue
  case $path in
    /run/secrets/opennebula/* | /run/secrets/database/* | /run/secrets/backup/*) [ ! -e "$path" ] || continue ;;
    *) if [ -e "$path" ] || is_there "${path%/*}"; then continue; fi ;;
  esac
  unset "$variable"
  case $variable in DB_*) PREFLIGHT_OPTIONS=--without-database ;; esac
  case $variable in
    DB_PASSWORD_FILE | ONEPOD_BACKUP_PASSWORD_FILE | ONEPOD_BACKUP_*ACCESS_KEY*) export "${variable%_FILE}=stand-in-of-the-preflight" ;;
    DB_TLS_CERT_FILE | DB_TLS_KEY_FILE) unset DB_TLS_CERT_FILE DB_TLS_KEY_FILE ;;
    ONEPOD_BACKUP_REPOSITORY_FILE | ONEPOD_BACKUP_SSH_KEY_FILE)
      unset ONEPOD_BACKUP_REPOSITORY_FILE
      export ONEPOD_BACKUP_REPOSITORY=/backup
      ;;
  esac
done
if [ -f "${ONEPOD_CONFIG:-}" ]; then
  sed -nE 's|^ *password_file: (/run/secrets/ldap/.*)|\1|p' "$ONEPOD_CONFIG" >"$PREFLIGHT/work/passwords"
  while read -r path; do
    [ ! -e "$path" ] || continue
    sed "s|password_file: $path\$|password: stand-in-of-the-preflight|" "$ONEPOD_CONFIG" >"$PREFLIGHT/work/${path##*/}.yaml"
    ONEPOD_CONFIG="$PREFLIGHT/work/${path##*/}.yaml"
  done <"$PREFLIGHT/work/passwords"
fi

if [ -f /run/config/cloud/cloud.yaml ]; then
  /usr/local/bin/onepod cloud --help >/dev/null 2>&1 || refuse "This image cannot apply the value cloud: upgrade it together with the chart."
  is_there "$PREFLIGHT/installed" || PREFLIGHT_CLOUD_LATER_KEYS=${PREFLIGHT_CLOUD_KEYS:-}
  export ONEPOD_CLOUD_SECRETS="$PREFLIGHT/work/cloud"
  for key in ${PREFLIGHT_CLOUD_KEYS:-}; do
    mkdir -p "$ONEPOD_CLOUD_SECRETS/${key%/*}"
    [ ! -f "/run/secrets/cloud/$key" ] || ln -s "/run/secrets/cloud/$key" "$ONEPOD_CLOUD_SECRETS/$key"
    # The running front-end lacks it too, as after a restore, so the upgrade makes nothing worse.
    ! grep -qsE "\"key\":\"?${key#*/}\"?,\"name\":\"?${key%/*}\"?}" "$PREFLIGHT/declared/cloud.yaml" ||
      PREFLIGHT_CLOUD_LATER_KEYS="${PREFLIGHT_CLOUD_LATER_KEYS:-} $key"
  done
  for key in ${PREFLIGHT_CLOUD_LATER_KEYS:-}; do
    [ ! -e "$ONEPOD_CLOUD_SECRETS/$key" ] || continue
    echo stand-in-of-the-preflight >"$ONEPOD_CLOUD_SECRETS/$key"
    echo "Warning: nothing of the value cloud is applied until the Secret ${key%/*} has the key ${key#*/}."
  done
fi

plan=$(/usr/local/bin/onepod check 2>&1) || refuse "$plan"
printf '%s\n' "$plan" | sed -n '/^Warnings:/,$s/^  /Warning: /p'

[ -z "${PREFLIGHT_SKIPS_COMPARISON:-}" ] || exit 0
if [ ! -f "$PREFLIGHT/release/release.json" ]; then
  ! is_there "$PREFLIGHT/installed" || echo "Warning: the data was not compared and the new pods were not tried, because jobs.rbac is false."
elif is_there "$PREFLIGHT/installed" || [ "${ONEPOD_ZONE_ROLE:-}" = slave ]; then
  preflight_with --installed
else
  # Only an image that compares the data finds a release whose name has changed.
  preflight_with --data-only
fi
