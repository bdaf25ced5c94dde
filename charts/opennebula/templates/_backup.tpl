{{/* Backups: their Secret, variables and mounts, for the front-end and for the Job that restores its Secrets. */}}

{{/* Not empty if backups are configured. */}}
{{- define "opennebula.backup.enabled" -}}
{{- if or .Values.backup.repository .Values.backup.existingSecretKeys.repository }}yes{{ end -}}
{{- end -}}

{{/* The Secret with the repository's password and credentials. */}}
{{- define "opennebula.backup.secretName" -}}
{{- .Values.backup.existingSecret | default (printf "%s-backup" (include "opennebula.fullname" .)) -}}
{{- end -}}

{{/* Files below /run/secrets/backup, as YAML: list of {secret, key, path}. */}}
{{- define "opennebula.backup.files" -}}
{{- $secret := include "opennebula.backup.secretName" . -}}
{{- $keys := .Values.backup.existingSecretKeys -}}
{{- $files := list -}}
{{- range $path, $key := dict "password" $keys.password "access-key-id" $keys.accessKeyId "secret-access-key" $keys.secretAccessKey "ssh-key" $keys.sshPrivateKey "repository" $keys.repository -}}
{{- if $key }}{{ $files = append $files (dict "path" $path "secret" $secret "key" $key) }}{{ end -}}
{{- end -}}
{{- toYaml $files -}}
{{- end -}}

{{/* The variables that lead a container to the repository, as YAML list. */}}
{{- define "opennebula.backup.env" -}}
{{- with .Values.backup.repository -}}
- name: ONEPOD_BACKUP_REPOSITORY
  value: {{ . | quote }}
{{- end }}
{{- range include "opennebula.backup.files" . | fromYamlArray }}
- name: ONEPOD_BACKUP_{{ .path | upper | replace "-" "_" }}_FILE
  value: /run/secrets/backup/{{ .path }}
{{- end }}
{{- end -}}

{{/*
The variables that tell this installation from a copy, in its backups and on its hosts, as YAML list.
The kubelet supplies the namespace, because tools such as Velero and Kustomize move objects without rendering them again.
*/}}
{{- define "opennebula.installation.env" -}}
- name: INSTALLATION_NAMESPACE
  valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
- name: OPENNEBULA_INSTALLATION_NAME
  value: {{ print "$(INSTALLATION_NAMESPACE)/" .Release.Name | quote }}
{{- end -}}

{{/* The request to restore, as YAML: list of variables. */}}
{{- define "opennebula.restore.env" -}}
{{- with .Values.restore }}
{{- if .snapshot }}
{{- $values := dict "SNAPSHOT" .snapshot "TOKEN" .token "OVERWRITE" .overwrite "CLONE" (and .clone "yes") "VOLUME_ONLY" (and .volumeOnly "yes") }}
{{- range $name, $value := $values }}
{{- if $value }}
- name: ONEPOD_RESTORE_{{ $name }}
  value: {{ $value | quote }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
{{- end -}}

{{/* The mounts of the repository's Secret, and of the repository's volume if there is one. */}}
{{- define "opennebula.backup.mounts" -}}
- name: backup-secret
  mountPath: /run/secrets/backup
  readOnly: true
{{- if .Values.backup.volume }}
- name: backup
  mountPath: /backup
{{- end }}
{{- end -}}

{{/* The volumes for opennebula.backup.mounts. */}}
{{- define "opennebula.backup.volumes" -}}
- name: backup-secret
  projected:
    {{- include "opennebula.projected" (include "opennebula.backup.files" . | fromYamlArray) | nindent 4 }}
{{- with .Values.backup.volume }}
- name: backup
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/* The port of a repository on a server; empty without one. An address from a Secret is not known here. */}}
{{- define "opennebula.backup.port" -}}
{{- $repository := .Values.backup.repository -}}
{{- if and $repository (not (hasPrefix "/" $repository)) -}}
{{- $port := 443 -}}
{{- if hasPrefix "sftp:" $repository }}{{ $port = 22 }}{{ else if contains "http://" $repository }}{{ $port = 80 }}{{ end -}}
{{- with regexFind "(//|^s3:)[^/]+:[0-9]+(/|$)" $repository }}{{ $port = splitList ":" . | last | trimSuffix "/" | int }}{{ end -}}
{{- $port -}}
{{- end -}}
{{- end -}}
