{{- include "opennebula.defaults" . -}}
{{/* Both APIs of oned at one address: clients and other zones choose by the port. */}}
{{- $ports := list -}}
{{- if include "opennebula.hasGrpc" . -}}
{{- /* The protocol tells gateways to use HTTP/2 without TLS. */ -}}
{{- $grpc := dict "name" "grpc" "port" 2634 "targetPort" "grpc" "protocol" "TCP" "appProtocol" "kubernetes.io/h2c" -}}
{{- if ne (include "opennebula.serviceType" (dict "root" . "name" "api")) "ClusterIP" -}}
{{- with (.Values.service.api | default dict).grpcNodePort }}{{ $_ := set $grpc "nodePort" (int .) }}{{ end -}}
{{- end -}}
{{- $ports = append $ports $grpc -}}
{{- end -}}
{{ include "opennebula.service" (dict "root" . "name" "api" "port" 2633 "ports" $ports) }}
