{{/* Host names and paths that ingress.yaml and checks.yaml share. */}}

{{/* Host names of the web interface, as YAML list; empty if it is disabled. */}}
{{- define "opennebula.ingress.webHosts" -}}
{{- if .Values.fireedge.enabled -}}
{{- prepend (.Values.ingress.extraHosts | default list) .Values.ingress.hostname | toYaml -}}
{{- end -}}
{{- end -}}

{{/*
Paths at which the services answer (their routes in src/flow and src/onegate), as YAML map. OneGate's are also those of the web interface
and OneFlow.
*/}}
{{- define "opennebula.ingress.paths" -}}
api: [/RPC2]
oneflow: [/service, /service_pool, /service_template]
onegate: [/, /service, /vm, /vms, /vnet, /vrouter]
{{- end -}}
