{{/* Secrets: names, origin, and how they are mounted. */}}

{{/* The Secret with oneadmin's password and the keys. */}}
{{- define "opennebula.secretName" -}}
{{- .Values.opennebula.existingSecret | default (include "opennebula.fullname" .) -}}
{{- end -}}

{{/* The Secret with oneadmin's password, if the values contain it. */}}
{{- define "opennebula.adminSecretName" -}}
{{- printf "%s-admin" (include "opennebula.fullname" .) -}}
{{- end -}}

{{/* The Secret that `onepod zone link` printed; empty without one. A zone that has left its federation still needs the keys in it. */}}
{{- define "opennebula.federationSecret" -}}
{{- .Values.federation.existingSecret | default (ternary "opennebula-federation" "" (eq .Values.federation.role "slave")) -}}
{{- end -}}

{{/* As YAML: secret and key of oneadmin's password. */}}
{{- define "opennebula.password" -}}
{{- if or (include "opennebula.federationSecret" .) .Values.opennebula.adminPassword -}}
secret: {{ include "opennebula.federationSecret" . | default (include "opennebula.adminSecretName" .) | quote }}
key: oneadmin-password
{{- else -}}
secret: {{ include "opennebula.secretName" . | quote }}
key: {{ .Values.opennebula.existingSecretKeys.password | quote }}
{{- end -}}
{{- end -}}

{{/* As YAML: secret and key of ONE_KEY. The key is empty if the front-end generates ONE_KEY itself. */}}
{{- define "opennebula.oneKey" -}}
secret: {{ include "opennebula.federationSecret" . | default (include "opennebula.secretName" .) | quote }}
key: {{ ternary .Values.opennebula.existingSecretKeys.oneKey "one-key" (empty (include "opennebula.federationSecret" .)) | quote }}
{{- end -}}

{{/*
The Secrets that the Secrets Job generates, as YAML map: name of the Secret, key, kind of value. Empty when every Secret comes from the user.
*/}}
{{- define "opennebula.generatedSecrets" -}}
{{- $generated := dict -}}
{{- if not .Values.opennebula.existingSecret -}}
{{- $keys := .Values.opennebula.existingSecretKeys -}}
{{- $own := dict ($keys.oneKey | default "") "hex64:one-key" ($keys.fireedgeKey | default "") "alphanumeric32" ($keys.serveradminSecret | default "") "hex64" -}}
{{- if not .Values.opennebula.adminPassword }}{{ $_ := set $own ($keys.password | default "") "password:oneadmin-password" }}{{ end -}}
{{- if not .Values.ssh.existingSecret }}{{ $_ := set $own ($keys.sshPrivateKey | default "") "ed25519:ssh-private-key" }}{{ end -}}
{{- if include "opennebula.federationSecret" . }}{{ $own = omit $own $keys.oneKey $keys.password }}{{ end -}}
{{- $_ := set $generated (include "opennebula.secretName" .) $own -}}
{{- end -}}
{{- if and .Values.mariadb.enabled (not .Values.mariadb.auth.existingSecret) -}}
{{- $keys := .Values.mariadb.auth.existingSecretKeys -}}
{{- $_ := set $generated (include "opennebula.mariadb.name" .) (dict $keys.password "password" $keys.rootPassword "password") -}}
{{- end -}}
{{- if and .Values.mariadb.enabled .Values.mariadb.tls.enabled (not .Values.mariadb.tls.existingSecret) -}}
{{- $certificate := dict "tls.crt" "tls-certificate" "tls.key" "tls-key" -}}
{{- $generated = merge $generated (dict (include "opennebula.mariadb.certificateSecret" .) $certificate) -}}
{{- end -}}
{{- if and .Values.mariadbOperator.enabled (not .Values.mariadbOperator.existingSecret) -}}
{{- $keys := .Values.mariadbOperator.existingSecretKeys -}}
{{- $_ := set $generated (include "opennebula.mariadbOperator.name" .) (dict $keys.password "password" $keys.rootPassword "password") -}}
{{- end -}}
{{- if and (include "opennebula.backup.enabled" .) (not .Values.backup.existingSecret) (not (include "opennebula.backup.isRemote" .)) -}}
{{- $_ := set $generated (include "opennebula.backup.secretName" .) (dict .Values.backup.existingSecretKeys.password "password") -}}
{{- end -}}
{{- with $generated }}{{ toYaml . }}{{ end -}}
{{- end -}}

{{/* The objects whose existence shows that a generated Secret has been in use, as SECRET=RESOURCE/NAME with blanks between them. */}}
{{- define "opennebula.secrets.dependents" -}}
{{- $database := include "opennebula.mariadb.name" . -}}
{{- range $secret, $_ := include "opennebula.generatedSecrets" . | fromYaml }} {{ $secret }}=pods/{{ include "opennebula.fullname" $ }}-0
{{- $isOwn := eq $secret (include "opennebula.secretName" $) -}}
{{- if and $isOwn (not $.Values.persistence.existingClaim) }} {{ $secret }}=persistentvolumeclaims/{{ include "opennebula.claimName" $ }}{{ end -}}
{{- if eq $secret (include "opennebula.backup.claimName" $) }} {{ $secret }}=persistentvolumeclaims/{{ $secret }}{{ end -}}
{{- /* No data depends on a certificate. */ -}}
{{- $hasPasswords := and (eq $secret $database) (not $.Values.mariadb.auth.existingSecret) -}}
{{- if and $.Values.mariadb.enabled (or $isOwn $hasPasswords) }} {{ $secret }}=persistentvolumeclaims/{{ $database }}-data{{ end -}}
{{- end -}}
{{- end -}}

{{/* Not empty if the Secrets Job has keys to make, or a request to restore to check before the front-end is touched. */}}
{{- define "opennebula.hasSecretsJob" -}}
{{- if or (include "opennebula.generatedSecrets" .) (and .Values.restore.snapshot .Values.secretsJob.hook) }}yes{{ end -}}
{{- end -}}

{{/* The Secrets Job's account. A restore prefers the user's account, which has the identity for the repository and exists before the hook. */}}
{{- define "opennebula.secretsAccount" -}}
{{- $isOfUser := and (not .Values.serviceAccount.create) .Values.serviceAccount.name -}}
{{- if .Values.jobs.serviceAccountName -}}
{{- .Values.jobs.serviceAccountName -}}
{{- else if and $isOfUser .Values.restore.snapshot .Values.secretsJob.hook (include "opennebula.repository.usesIdentity" .) -}}
{{- .Values.serviceAccount.name -}}
{{- else -}}
{{- include "opennebula.fullname" . }}-secrets
{{- end -}}
{{- end -}}

{{/* Sources of a projected volume, one for each Secret. Call with a list of {secret, key, path}. */}}
{{- define "opennebula.projected" -}}
{{- $sources := dict -}}
{{- range . -}}
{{- $items := get $sources .secret | default list -}}
{{- $_ := set $sources .secret (append $items (dict "key" .key "path" .path)) -}}
{{- end -}}
defaultMode: 288 # 0440, in decimal: YAML 1.2 has no such octal numbers
sources:
  {{- range $secret, $items := $sources }}
  - secret:
      name: {{ $secret | quote }}
      items:
        {{- toYaml $items | nindent 8 }}
  {{- end }}
{{- end -}}

{{/* Hook annotations of the Secrets Job and its RBAC objects. Call with a dict: root, weight. */}}
{{- define "opennebula.secretsHook" -}}
{{- if .root.Values.secretsJob.hook -}}
{{- $events := include "opennebula.installEvents" (include "opennebula.installed.mayRestart" .root) -}}
{{- include "opennebula.hook" (dict "events" $events "weight" .weight) -}}
{{- end -}}
{{- end -}}

{{/*
Not empty when a value is a secret by its name or its form; in a list or a map, when one of its values is. The names are those that onepod
hides in its log (sounds_secret in vendor.rs), and more. Call with a dict: name, value.
*/}}
{{- define "opennebula.isSensitive" -}}
{{- if kindIs "map" .value -}}
{{- range $name, $value := .value }}{{ include "opennebula.isSensitive" (dict "name" $name "value" $value) }}{{ end -}}
{{- else if kindIs "slice" .value -}}
{{- $name := .name -}}
{{- range .value }}{{ include "opennebula.isSensitive" (dict "name" $name "value" .) }}{{ end -}}
{{- else if kindIs "string" .value -}}
{{- $named := regexMatch "(?i)PASSW|PASSPHRASE|SECRET|TOKEN|CREDENTIAL|PRIVATE|API_?KEY|ACCESS_?KEY|(^|_|/)(KEY|PWD|PASS)$" .name -}}
{{- $elsewhere := or (regexMatch "(?i)_(FILE|PATH|DIR|NAME|ATTR)$" .name) (regexMatch "^(/.*|[0-9]+|true|false|yes|no|)$" .value) -}}
{{- if or (and $named (not $elsewhere)) (regexMatch "://[^/@ ]*:[^/@ ]+@|-----BEGIN [A-Z ]*PRIVATE KEY" .value) }}yes{{ end -}}
{{- end -}}
{{- end -}}
