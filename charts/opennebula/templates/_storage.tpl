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
