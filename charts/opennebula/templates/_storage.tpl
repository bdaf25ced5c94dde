{{/* The volumes of the front-ends, and what several front-ends need. */}}

{{/* PersistentVolumeClaim for /var/lib/one; of the first pod, if each has its own. */}}
{{- define "opennebula.claimName" -}}
{{- $fullname := include "opennebula.fullname" . -}}
{{- .Values.persistence.existingClaim | default (ternary (printf "data-%s-0" $fullname) (printf "%s-data" $fullname) .Values.persistence.shared.enabled) -}}
{{- end -}}

{{- define "opennebula.sharedClaimName" -}}
{{- .Values.persistence.shared.existingClaim | default (printf "%s-shared" (include "opennebula.fullname" .)) -}}
{{- end -}}

{{/* The folders of /var/lib/one on the shared volume. */}}
{{- define "opennebula.sharedFolders" -}}
datastores vms oneform oneks backups
{{- end -}}

{{/* The access modes of persistence, as YAML list. */}}
{{- define "opennebula.accessModes" -}}
{{- with .Values.persistence }}{{ ternary (list .accessMode) .accessModes (not (empty .accessMode)) | toYaml }}{{ end -}}
{{- end -}}

{{/* Not empty if a front-end cannot read what another one has written to /var/lib/one, except for the shared folders. */}}
{{- define "opennebula.hasOwnFiles" -}}
{{- if or .Values.persistence.shared.enabled (not .Values.persistence.enabled) }}yes{{ end -}}
{{- end -}}

{{/* Volumes that contradict each other. */}}
{{- define "opennebula.checks.storage" -}}
{{- with .Values.persistence -}}
{{- if and .shared.existingClaim (not .shared.enabled) }}
persistence.shared.existingClaim is {{ .shared.existingClaim | quote }}, but persistence.shared.enabled is false: the claim would not be used. Set persistence.shared.enabled=true, or remove the claim.
{{- end -}}
{{- if .shared.enabled -}}
{{- range $name := list "existingClaim" "dataSource" -}}
{{- with get $.Values.persistence $name }}
persistence.{{ $name }} is set, but with persistence.shared.enabled each front-end has a volume of its own. Remove it, or set persistence.shared.existingClaim to a claim with the datastores.
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Several front-ends that would lose images, keys or writes when another one takes over. */}}
{{- define "opennebula.checks.frontEnds" -}}
{{- if include "opennebula.hasStandby" . -}}
{{- $replicas := printf "replicas is %d" (int .Values.replicas) -}}
{{- $modes := include "opennebula.accessModes" . | fromYamlArray -}}
{{- with .Values.persistence -}}
{{- if and .enabled (not .shared.enabled) (not .existingClaim) (not (has "ReadWriteMany" $modes)) }}
{{ $replicas }}, but persistence.accessModes is {{ join ", " $modes }}: only one node could mount the volume, and no other front-end could take over with the images on it. If a StorageClass has volumes for several nodes, set persistence.accessModes={ReadWriteMany} for everything, or persistence.shared.enabled=true for datastores alone.
{{- end -}}
{{- end -}}
{{- if include "opennebula.hasOwnFiles" . -}}
{{- range $name := list "oneKey" "fireedgeKey" "serveradminSecret" "sshPrivateKey" -}}
{{- if and (not (get $.Values.opennebula.existingSecretKeys $name)) (not (and (eq $name "sshPrivateKey") $.Values.ssh.existingSecret)) }}
{{ $replicas }}, but opennebula.existingSecretKeys.{{ $name }} is empty: each front-end would generate another one on its own volume. Add it to the Secret {{ $.Values.opennebula.existingSecret }}, and name its key.
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $variable := include "opennebula.tpl" (dict "root" . "value" .Values.extraEnv) | fromYamlArray -}}
{{- if and (kindIs "map" $variable) (has (toString $variable.name) (list "DB_BACKEND" "ONEPOD_STANDBY")) }}
{{ $replicas }}, but extraEnv has {{ $variable.name }}: several front-ends need the database server and the lease that the chart configures. Remove the variable.
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
