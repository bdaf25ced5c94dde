{{/* The phases of `kubectl opennebula move`. _defaults.tpl turns the phase import into maintenance mode. */}}

{{/* What onepod needs to know of the release during a move, as JSON. It is no part of the pod, so the end of a move restarts nothing. */}}
{{- define "opennebula.move.annotation" -}}
{{- $generated := include "opennebula.generatedSecrets" . | fromYaml -}}
{{- $secrets := list -}}
{{- range include "opennebula.secretFiles" . | fromYamlArray -}}
{{- $secrets = append $secrets (set (omit . "path") "isGenerated" (hasKey (get $generated .secret | default dict) .key)) -}}
{{- end -}}
{{- dict "phase" .Values.move.phase "hasNetworkPolicy" .Values.networkPolicy.enabled "secrets" $secrets | toJson -}}
{{- end -}}

{{/* A move replaces the pod between its phases. */}}
{{- define "opennebula.checks.move" -}}
{{- if and .Values.move.phase (not .Values.persistence.enabled) }}
move.phase is {{ .Values.move.phase }}, but persistence.enabled is false: the old cloud's files would be lost with the pod. Enable persistence.
{{- end }}
{{- if and .Values.move.phase .Values.restore.snapshot }}
move.phase and restore.snapshot are both set, and each would fill the database. Remove one of them.
{{- end }}
{{- end -}}
