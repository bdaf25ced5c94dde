{{- include "opennebula.defaults" . -}}
{{/*
TCP and UDP on one number, which oned tells the hypervisors: a node port has to be that number too.
Helm 3 and `kubectl apply` match a Service's ports by number alone: when they change a list with one number twice, UDP
is lost or gets another node port. So whatever changes the list is in the name, and such a change makes a new Service.
*/}}
{{- $ports := include "opennebula.monitord.servicePorts" . | fromJsonArray -}}
{{ include "opennebula.service" (dict "root" . "name" "monitord" "fullname" (include "opennebula.monitord.serviceName" .) "ports" $ports) }}
