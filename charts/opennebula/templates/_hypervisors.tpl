{{/* The one Service and address through which hypervisors reach ssh, monitord and OneGate. */}}

{{/* The type of the Service for hypervisors; empty without that Service. */}}
{{- define "opennebula.hypervisors.type" -}}
{{- (.Values.service.hypervisors | default dict).type | default (ternary "" "NodePort" (empty .Values.hypervisors.address)) -}}
{{- end -}}

{{/* The port for ssh on the Services. */}}
{{- define "opennebula.ssh.port" -}}
{{- .Values.hypervisors.sshPort | default 22 | int -}}
{{- end -}}

{{/* As YAML map from the key below service to the name: the load balancers that have no class, and have port 22 only by default. */}}
{{- define "opennebula.ssh.unconfirmedBalancers" -}}
{{- $names := dict "hypervisors" (include "opennebula.hypervisors.serviceName" .) "ssh" (print (include "opennebula.fullname" .) "-ssh") -}}
{{- range $key, $service := pick .Values.service "hypervisors" "ssh" -}}
{{- if and (eq (toString $service.type) "LoadBalancer") (not $service.loadBalancerClass) (not $.Values.hypervisors.sshPort) }}
{{ $key }}: {{ get $names $key | quote }}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The ports that hypervisors connect to, as a map. monitord listens on the port that it tells them. */}}
{{- define "opennebula.hypervisors.ports" -}}
{{- $ports := dict "ssh" (include "opennebula.ssh.port" . | int) "monitord" 4124 "onegate" 5030 -}}
{{- $type := include "opennebula.hypervisors.type" . -}}
{{- $ssh := .Values.service.ssh | default dict -}}
{{- if eq $type "NodePort" -}}
{{- $ports = deepCopy .Values.hypervisors.nodePorts -}}
{{- else if and (not $type) (eq (toString $ssh.type) "NodePort") $ssh.nodePort -}}
{{- $_ := set $ports "ssh" $ssh.nodePort -}}
{{- end -}}
{{- if ne (int .Values.monitord.port) 4124 }}{{ $_ := set $ports "monitord" .Values.monitord.port }}{{ end -}}
{{- if not .Values.onegate.enabled }}{{ $_ := unset $ports "onegate" }}{{ end -}}
{{- toYaml $ports -}}
{{- end -}}

{{/* As JSON list: the ports of the Service for hypervisors. */}}
{{- define "opennebula.hypervisors.servicePorts" -}}
{{- $type := include "opennebula.hypervisors.type" . -}}
{{- $ports := list -}}
{{- range $name, $port := include "opennebula.hypervisors.ports" $ | fromYaml -}}
{{- $entry := dict "name" $name "port" (int $port) "targetPort" $name "protocol" "TCP" -}}
{{- if eq $type "NodePort" }}{{ $_ := set $entry "nodePort" (int $port) }}{{ end -}}
{{- $ports = append $ports $entry -}}
{{- if eq $name "monitord" -}}
{{- $ports = append $ports (merge (dict "name" "monitord-udp" "targetPort" (int $port) "protocol" "UDP") $entry) -}}
{{- end -}}
{{- end -}}
{{- toJson $ports -}}
{{- end -}}

{{/* The port on which monitord listens, and to which hypervisors send. */}}
{{- define "opennebula.monitord.port" -}}
{{- (include "opennebula.hypervisors.ports" . | fromYaml).monitord | int -}}
{{- end -}}

{{/* The name of the Service for hypervisors. Whatever changes monitord's two ports is in the name: see service-monitord.yaml. */}}
{{- define "opennebula.hypervisors.serviceName" -}}
{{- $port := include "opennebula.monitord.port" . -}}
{{- include "opennebula.fullname" . }}-hypervisors
{{- if eq (include "opennebula.hypervisors.type" .) "NodePort" }}-n{{ $port }}{{ else if ne $port "4124" }}-{{ $port }}{{ end -}}
{{- end -}}

{{/*
The address that the pod gets, as a map: its origin in "from" (set, node, loadBalancer or connection), the Service that has it, and
onepod's setting for it. Without the Service for hypervisors, it is only the address for monitoring data.
*/}}
{{- define "opennebula.address" -}}
{{- $type := include "opennebula.hypervisors.type" . -}}
{{- $given := .Values.hypervisors.address -}}
{{- if $type }}
service: {{ include "opennebula.hypervisors.serviceName" . }}
setting: OPENNEBULA_ADVERTISED_ADDRESS
{{- else }}
{{- $type = include "opennebula.serviceType" (dict "root" . "name" "monitord") }}
{{- $given = .Values.monitord.advertisedAddress }}
service: {{ include "opennebula.monitord.serviceName" . }}
setting: OPENNEBULA_MONITOR_ADDRESS
{{- end }}
given: {{ $given | quote }}
from: {{ if $given }}set{{ else }}{{ get (dict "NodePort" "node" "LoadBalancer" "loadBalancer") $type | default "connection" }}{{ end }}
{{- end -}}
