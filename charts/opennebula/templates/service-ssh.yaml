{{- include "opennebula.defaults" . -}}
{{ include "opennebula.service" (dict "root" . "name" "ssh" "port" 22) }}
