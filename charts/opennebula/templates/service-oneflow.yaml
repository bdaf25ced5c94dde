{{- include "opennebula.defaults" . -}}
{{- if .Values.oneflow.enabled }}
{{ include "opennebula.service" (dict "root" . "name" "oneflow" "port" 2474) }}
{{- end }}
