{{/* Database connection of the front-end. */}}

{{/* The name of the dependency's objects. It must match mariadb.name. */}}
{{- define "opennebula.mariadb.name" -}}
{{- printf "%s-mariadb" (include "opennebula.shortened" (dict "name" (include "opennebula.releaseName" .) "most" 42)) -}}
{{- end -}}

{{/* The labels of the dependency's pod. They must match mariadb.selectorLabels. */}}
{{- define "opennebula.mariadb.selectorLabels" -}}
{{- $alias := include "opennebula.alias" . -}}
app.kubernetes.io/name: {{ ternary (printf "%s-mariadb" (trunc 55 $alias)) "mariadb" (ne $alias "") | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{/*
The Secret with the dependency's certificate, if it has one. The Secrets Job puts it beside the generated passwords, and never into a Secret
of the user. It must match mariadb.certificateSecret.
*/}}
{{- define "opennebula.mariadb.certificateSecret" -}}
{{- if .Values.mariadb.tls.enabled -}}
{{- $name := include "opennebula.mariadb.name" . -}}
{{- .Values.mariadb.tls.existingSecret | default (ternary (printf "%s-tls" $name) $name (eq .Values.mariadb.auth.existingSecret $name)) -}}
{{- end -}}
{{- end -}}

{{/* The MariaDB resource of mariadb-operator. */}}
{{- define "opennebula.mariadbOperator.name" -}}
{{- printf "%s-db" (include "opennebula.shortened" (dict "name" (include "opennebula.releaseName" .) "most" 42)) -}}
{{- end -}}

{{/* The Secret that the chart makes from externalDatabase.password. */}}
{{- define "opennebula.externalDatabase.madeSecret" -}}
{{- printf "%s-external-database" (include "opennebula.fullname" .) -}}
{{- end -}}

{{/*
As YAML: host, port, name, user, the mode of TLS, and the files below /run/secrets/database as a list of {secret, key, path}.
*/}}
{{- define "opennebula.database" -}}
{{- if .Values.mariadb.enabled -}}
host: {{ include "opennebula.mariadb.name" . | quote }}
port: 3306
name: {{ .Values.mariadb.auth.database | quote }}
user: {{ .Values.mariadb.auth.username | quote }}
{{- $certificate := include "opennebula.mariadb.certificateSecret" . }}
{{- $isGenerated := empty .Values.mariadb.tls.existingSecret }}
{{- if not $certificate }}
tls: disabled
{{- else if and $isGenerated (ne $certificate (include "opennebula.mariadb.name" .)) }}
{{- /* A generated certificate has the name of its Secret. It is its own authority, so no other certificate passes. */}}
tls: verify-ca
{{- else }}
tls: verify
{{- end }}
files:
  - path: password
    secret: {{ .Values.mariadb.auth.existingSecret | default (include "opennebula.mariadb.name" .) | quote }}
    key: {{ .Values.mariadb.auth.existingSecretKeys.password | quote }}
  {{- with $certificate }}
  - path: ca.crt
    secret: {{ . | quote }}
    key: {{ ternary "tls.crt" "ca.crt" $isGenerated }}
  {{- end }}
{{- else if .Values.mariadbOperator.enabled -}}
{{- with .Values.mariadbOperator -}}
{{- $name := include "opennebula.mariadbOperator.name" $ -}}
{{/* With several servers, use the Service of the primary. */ -}}
host: {{ ternary (printf "%s-primary" $name) $name (gt (int .replicas) 1) | quote }}
port: 3306
name: {{ .database | quote }}
user: {{ .username | quote }}
{{- $mode := ternary "disabled" .tls.mode (not (dig "tls" "enabled" true .spec)) }}
tls: {{ $mode }}
files:
  - path: password
    secret: {{ .existingSecret | default $name | quote }}
    key: {{ .existingSecretKeys.password | quote }}
  {{- if hasPrefix "verify" $mode }}
  # The operator makes this Secret.
  - path: ca.crt
    secret: {{ $name }}-ca-bundle
    key: ca.crt
  {{- end }}
{{- end -}}
{{- else -}}
{{- with .Values.externalDatabase -}}
host: {{ .host | quote }}
port: {{ int .port }}
name: {{ .database | quote }}
user: {{ .username | quote }}
tls: {{ .tls.mode }}
files:
  - path: password
    secret: {{ .existingSecret | default (include "opennebula.externalDatabase.madeSecret" $) | quote }}
    key: {{ ternary .existingSecretKeys.password "password" (ne .existingSecret "") | quote }}
  {{- if .tls.caSecret }}
  - path: ca.crt
    secret: {{ .tls.caSecret | quote }}
    key: {{ .tls.caSecretKeys.certificate | quote }}
  {{- end }}
  {{- if .tls.clientSecret }}
  - path: tls.crt
    secret: {{ .tls.clientSecret | quote }}
    key: {{ .tls.clientSecretKeys.certificate | quote }}
  - path: tls.key
    secret: {{ .tls.clientSecret | quote }}
    key: {{ .tls.clientSecretKeys.privateKey | quote }}
  {{- end }}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The variables that name the files below /run/secrets/database. */}}
{{- define "opennebula.database.env" -}}
{{- $variables := dict "password" "DB_PASSWORD_FILE" "ca.crt" "DB_TLS_CA_FILE" "tls.crt" "DB_TLS_CERT_FILE" "tls.key" "DB_TLS_KEY_FILE" -}}
{{- range (include "opennebula.database" . | fromYaml).files }}
- name: {{ get $variables .path }}
  value: /run/secrets/database/{{ .path }}
{{- end }}
{{- end -}}
