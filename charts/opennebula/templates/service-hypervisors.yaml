{{- include "opennebula.defaults" . -}}
{{- with $type := include "opennebula.hypervisors.type" . }}
{{- $ports := include "opennebula.hypervisors.servicePorts" $ | fromJsonArray -}}
{{ include "opennebula.service" (dict "root" $ "name" "hypervisors" "fullname" (include "opennebula.hypervisors.serviceName" $) "type" $type "ports" $ports) }}
{{- end }}
