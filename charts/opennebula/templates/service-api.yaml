{{- include "opennebula.defaults" . -}}
{{/* Both APIs of oned at one address: clients and other zones choose by the port. */}}
{{- $ports := include "opennebula.api.grpcPorts" . | fromJsonArray -}}
{{ include "opennebula.service" (dict "root" . "name" "api" "port" 2633 "ports" $ports) }}
