{{/* Checks of volumes and backups. checks.yaml runs them. */}}

{{/* A claim that the user names must be used, and the front-end must be able to write to its volume. */}}
{{- define "opennebula.checks.storage" -}}
{{- $persistence := .Values.persistence }}
{{- if and $persistence.existingClaim (not $persistence.enabled) }}
persistence.existingClaim is {{ quote $persistence.existingClaim }}, but persistence.enabled is false: the PVC would not be used. Enable persistence or empty this value.
{{- end }}
{{- $modes := include "opennebula.accessModes" . | fromYamlArray }}
{{- if and $persistence.enabled (eq (without $modes "ReadOnlyMany" | len) 0) }}
Doubt: persistence.accessModes is {{ $modes }}: the front-end writes to its volume. Add ReadWriteOnce, ReadWriteOncePod or ReadWriteMany.
{{- end }}
{{- if and $persistence.shared.existingClaim (not $persistence.shared.enabled) }}
persistence.shared.existingClaim is {{ quote $persistence.shared.existingClaim }}, but persistence.shared.enabled is false: the PVC would not be used. Set persistence.shared.enabled=true, or empty this value.
{{- end }}
{{- range list "existingClaim" "dataSource" }}
{{- if and $persistence.shared.enabled (get $persistence .) }}
persistence.{{ . }} is set, but with persistence.shared.enabled each front-end has a volume of its own. Remove it, or set persistence.shared.existingClaim to a PVC with the datastores.
{{- end }}
{{- end }}
{{- end -}}

{{/* A standby that takes over must not lose images, keys or writes. */}}
{{- define "opennebula.checks.frontEnds" -}}
{{- if include "opennebula.hasStandby" . }}
{{- $replicas := int .Values.replicas }}
{{- $persistence := .Values.persistence }}
{{- $modes := include "opennebula.accessModes" . | fromYamlArray }}
{{- if and $persistence.enabled (not $persistence.shared.enabled) (not $persistence.existingClaim) (not (has "ReadWriteMany" $modes)) }}
replicas is {{ $replicas }}, but persistence.accessModes is {{ join ", " $modes }}: only one node could mount the volume, and no other front-end could take over with the images on it. If a StorageClass has volumes for several nodes, set persistence.accessModes={ReadWriteMany} for everything, or persistence.shared.enabled=true for datastores alone.
{{- end }}
{{- if include "opennebula.hasOwnFiles" . }}
{{- range $name := list "oneKey" "fireedgeKey" "serveradminSecret" "sshPrivateKey" }}
{{- $otherSecrets := dict "sshPrivateKey" $.Values.ssh.existingSecret "oneKey" (include "opennebula.federationSecret" $) }}
{{- if not (or (get $.Values.opennebula.existingSecretKeys $name) (get $otherSecrets $name)) }}
replicas is {{ $replicas }}, but opennebula.existingSecretKeys.{{ $name }} is empty: each front-end would generate another one on its own volume. Add it to the Secret {{ $.Values.opennebula.existingSecret }}, and name its key.
{{- end }}
{{- end }}
{{- end }}
{{- range include "opennebula.variables" (dict "root" . "value" .Values.extraEnv) | fromJsonArray }}
{{- if has (toString .name) (list "DB_BACKEND" "ONEPOD_STANDBY") }}
replicas is {{ $replicas }}, but extraEnv has {{ .name }}: several front-ends need the database server and the lease that the chart configures. Remove the variable.
{{- end }}
{{- end }}
{{- end }}
{{- end -}}

{{/* The front-end must be able to use the backup repository, and a restore must be able to read it. */}}
{{- define "opennebula.checks.backup" -}}
{{- with .Values.backup }}
{{- if and (hasPrefix "/" .repository) (not .volume) }}
backup.repository is {{ quote .repository }}, but backup.volume is empty: the backups would be lost with the pod. Set backup.volume to a volume in pod syntax.
{{- else if and .volume (not (hasPrefix "/" .repository)) }}
backup.volume is set, but backup.repository is {{ quote .repository }}: nothing would be on the volume. Set backup.repository to "/backup", or remove the volume.
{{- end }}
{{- if and (hasPrefix "sftp:" .repository) (not .existingSecretKeys.sshPrivateKey) }}
backup.repository is {{ quote .repository }}, but backup.existingSecretKeys.sshPrivateKey is empty: put a private key for this server into a Secret (backup.existingSecret), and name its key here.
{{- end }}
{{- if and .repository .existingSecretKeys.repository }}
backup.repository and backup.existingSecretKeys.repository are both set. Remove one of them.
{{- end }}
{{- if include "opennebula.isSensitive" (dict "name" "" "value" .repository) }}
backup.repository contains a password in clear text. Put the address into the Secret and name its key in backup.existingSecretKeys.repository.
{{- end }}
{{- $generated := dict "root" $ "kind" "Secret" "name" (include "opennebula.backup.secretName" $) }}
{{- $hasNoPassword := and (not .existingSecret) (include "opennebula.installed.isVisible" $) (not (include "opennebula.installed.has" $generated)) }}
{{- if and $hasNoPassword (include "opennebula.backup.isRemote" $) (not $.Values.restore.snapshot) }}
backup.existingSecret is empty, but the repository is outside of the cluster: a generated password would be lost together with the cloud. Put a password into a Secret, keep a copy elsewhere, and name that Secret here: docs/backups.md#set-up
{{- else if and $hasNoPassword $.Values.restore.snapshot }}
restore.snapshot is {{ quote $.Values.restore.snapshot }}, but backup.existingSecret is empty and there is no Secret {{ $generated.name }}: a backup can only be read with the password of its repository. Put it into a Secret and name that here.
{{- end }}
{{- end }}
{{- end -}}
