{{- include "opennebula.defaults" . -}}
{{- if .Values.fireedge.enabled }}
{{ include "opennebula.service" (dict "root" . "name" "fireedge" "port" 2616) }}
{{- end }}
