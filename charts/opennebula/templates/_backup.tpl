{{/* Backups: their Secret, variables and mounts, for the front-end and for the Job that restores its Secrets. */}}

{{/*
Gives a release without a repository the chart's own claim for its backups. That is left out where the front-end's claim shows that nothing
would provision another one, because the pod would then wait for ever, and where its password would need the release's only Role.
*/}}
{{- define "opennebula.backup.useOwnClaim" -}}
{{- $persistence := .Values.persistence -}}
{{- $isChosen := or (include "opennebula.backup.enabled" .) .Values.backup.volume (not .Values.backup.inCluster.enabled) -}}
{{- $class := $persistence.storageClass | default (.Values.global | default dict).storageClass | default "" -}}
{{- $isStatic := or $persistence.existingClaim $persistence.shared.existingClaim (eq $class "-") (include "opennebula.installed.hasStaticClaim" .) -}}
{{- $getsPassword := or .Values.backup.existingSecret .Values.jobs.rbac (include "opennebula.generatedSecrets" .) -}}
{{- if and $persistence.enabled (not $isChosen) $getsPassword (or (not $isStatic) .Values.backup.inCluster.storageClass) -}}
{{- $_ := set .Values.backup "repository" (include "opennebula.backup.ownPath" .) -}}
{{- $_ = set .Values.backup "volume" (dict "persistentVolumeClaim" (dict "claimName" (include "opennebula.backup.claimName" .))) -}}
{{- end -}}
{{- end -}}

{{/* By this repository, onepod knows that the backups are in the same cluster. */}}
{{- define "opennebula.backup.ownPath" -}}
/backup/in-cluster
{{- end -}}

{{/* The chart's own claim for backups, and the Secret with their password. */}}
{{- define "opennebula.backup.claimName" -}}
{{ include "opennebula.fullname" . }}-local-backup
{{- end -}}

{{/* Not empty if the backups go to the chart's own claim. */}}
{{- define "opennebula.backup.isInCluster" -}}
{{- if eq .Values.backup.repository (include "opennebula.backup.ownPath" .) }}yes{{ end -}}
{{- end -}}

{{/* Not empty if the repository outlives the cluster, so that the cluster must not have the only copy of its password. */}}
{{- define "opennebula.backup.isRemote" -}}
{{- $isVolume := and (hasPrefix "/" .Values.backup.repository) (not .Values.backup.volume.nfs) -}}
{{- if and (include "opennebula.backup.enabled" .) (not $isVolume) }}yes{{ end -}}
{{- end -}}

{{/* Not empty if a rehearsal takes the last backup. The chart's own claim may not exist yet, and a dump is newer than a nightly backup. */}}
{{- define "opennebula.backup.isRehearsed" -}}
{{- if not (include "opennebula.backup.isInCluster" .) }}{{ include "opennebula.backup.enabled" . }}{{ end -}}
{{- end -}}

{{/* Not empty if the front-end makes backups. */}}
{{- define "opennebula.backup.enabled" -}}
{{- if or .Values.backup.repository .Values.backup.existingSecretKeys.repository }}yes{{ end -}}
{{- end -}}

{{/* The Secret with the repository's password and credentials. */}}
{{- define "opennebula.backup.secretName" -}}
{{- $generated := printf "%s-backup" (include "opennebula.fullname" .) -}}
{{- if include "opennebula.backup.isInCluster" . }}{{ $generated = include "opennebula.backup.claimName" . }}{{ end -}}
{{- .Values.backup.existingSecret | default $generated -}}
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
  mountPath: {{ if include "opennebula.backup.isInCluster" . }}{{ .Values.backup.repository }}{{ else }}/backup{{ end }}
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
