{{- include "opennebula.defaults" . -}}
{{- if .Values.onegate.enabled }}
{{ include "opennebula.service" (dict "root" . "name" "onegate" "port" 5030) }}
{{- end }}
