{{/* Services, their types and names. */}}

{{/* Type of a Service; service.type does not apply to monitord and ssh, which are for hypervisors. Call with a dict: root, name. */}}
{{- define "opennebula.serviceType" -}}
{{- $common := ternary "ClusterIP" (.root.Values.service.type | default "ClusterIP") (has .name (list "monitord" "ssh")) -}}
{{- (get .root.Values.service .name | default dict).type | default $common -}}
{{- end -}}

{{/* A change of monitord's ports must make a new Service, so the name contains them: service-monitord.yaml explains why. */}}
{{- define "opennebula.monitord.serviceName" -}}
{{- $port := include "opennebula.monitord.port" . -}}
{{- include "opennebula.fullname" . }}-monitord
{{- if eq (include "opennebula.serviceType" (dict "root" . "name" "monitord")) "NodePort" }}-node-{{ $port }}{{ else if ne $port "4124" }}-{{ $port }}{{ end -}}
{{- end -}}

{{/* Not empty with several front-ends. */}}
{{- define "opennebula.hasStandby" -}}
{{- if gt (int .Values.replicas) 1 }}yes{{ end -}}
{{- end -}}

{{/* The pods of the StatefulSet, with commas between them. */}}
{{- define "opennebula.podNames" -}}
{{- $names := list -}}
{{- range until (int .Values.replicas) }}{{ $names = append $names (printf "%s-%d" (include "opennebula.fullname" $) .) }}{{ end -}}
{{- join "," $names -}}
{{- end -}}

{{/*
One Service. Call with a dict: root, name (below service in the values), and port (the number of the container's port of that name) or ports
(entries of spec.ports) or both. fullname and type replace the name and the type that follow from the values.
*/}}
{{- define "opennebula.service" -}}
{{- $values := get .root.Values.service .name -}}
{{- $type := .type | default (include "opennebula.serviceType" .) -}}
{{- $fullname := .fullname | default (printf "%s-%s" (include "opennebula.fullname" .root) .name) -}}
{{- $ports := .ports | default list -}}
{{- if .port -}}
{{- $port := dict "name" .name "port" .port "targetPort" .name "protocol" "TCP" -}}
{{- if and $values.nodePort (ne $type "ClusterIP") }}{{ $_ := set $port "nodePort" (int $values.nodePort) }}{{ end -}}
{{- $ports = prepend $ports $port -}}
{{- end -}}
apiVersion: v1
kind: Service
metadata:
  {{- include "opennebula.metadata" (dict "root" .root "name" $fullname "component" .name "labels" $values.labels "annotations" $values.annotations) | nindent 2 }}
spec:
  type: {{ $type }}
  {{- with $values.clusterIP }}
  clusterIP: {{ . | quote }}
  {{- end }}
  {{- /* Not every load balancer accepts a Service with addresses of both kinds. */}}
  {{- $bothKinds := not (or (eq $type "LoadBalancer") $values.ipFamilies) }}
  {{- with $values.ipFamilyPolicy | default (ternary "PreferDualStack" "" $bothKinds) }}
  ipFamilyPolicy: {{ . }}
  {{- end }}
  {{- with $values.ipFamilies }}
  ipFamilies:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- if ne $type "ClusterIP" }}
  {{- with $values.externalTrafficPolicy }}
  externalTrafficPolicy: {{ . }}
  {{- end }}
  {{- end }}
  {{- if eq $type "LoadBalancer" }}
  {{- with $values.loadBalancerClass }}
  loadBalancerClass: {{ . | quote }}
  {{- end }}
  {{- with $values.loadBalancerIP }}
  loadBalancerIP: {{ . | quote }}
  {{- end }}
  {{- with $values.loadBalancerSourceRanges }}
  loadBalancerSourceRanges:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- end }}
  {{- if has .name (list "hypervisors" "ssh") }}
  # A pod that stops is not ready, but its transfers go on.
  publishNotReadyAddresses: true
  {{- end }}
  selector:
    {{- if and .root.Values.apiProxy.enabled (has .name (list "api" "oneflow" "onegate")) }}
    {{- include "opennebula.apiProxy.selectorLabels" .root | nindent 4 }}
    {{- else }}
    {{- include "opennebula.selectorLabels" .root | nindent 4 }}
    {{- if include "opennebula.hasStandby" .root }}
    opennebula-role: active
    {{- end }}
    {{- end }}
  ports:
    {{- range $ports }}
    - {{- toYaml . | nindent 6 }}
    {{- end }}
{{- end -}}

{{/* As JSON list: the port for gRPC of the API's Service, if the release has gRPC. */}}
{{- define "opennebula.api.grpcPorts" -}}
{{- $ports := list -}}
{{- if include "opennebula.hasGrpc" . -}}
{{- /* The protocol tells gateways to use HTTP/2 without TLS. */ -}}
{{- $grpc := dict "name" "grpc" "port" 2634 "targetPort" "grpc" "protocol" "TCP" "appProtocol" "kubernetes.io/h2c" -}}
{{- if ne (include "opennebula.serviceType" (dict "root" . "name" "api")) "ClusterIP" -}}
{{- with (.Values.service.api | default dict).grpcNodePort }}{{ $_ := set $grpc "nodePort" (int .) }}{{ end -}}
{{- end -}}
{{- $ports = append $ports $grpc -}}
{{- end -}}
{{- toJson $ports -}}
{{- end -}}

{{/* As JSON list: the TCP and the UDP port of monitord's Service. */}}
{{- define "opennebula.monitord.servicePorts" -}}
{{- $port := int (include "opennebula.monitord.port" .) -}}
{{- $byNode := eq (include "opennebula.serviceType" (dict "root" . "name" "monitord")) "NodePort" -}}
{{- $ports := list -}}
{{- range $protocol := list "TCP" "UDP" -}}
{{- $entry := dict "name" (printf "monitord-%s" (lower $protocol)) "port" $port "targetPort" $port "protocol" $protocol -}}
{{- if $byNode }}{{ $_ := set $entry "nodePort" $port }}{{ end -}}
{{- $ports = append $ports $entry -}}
{{- end -}}
{{- toJson $ports -}}
{{- end -}}

{{/* Kind of a route of the Gateway API. Call with a dict: name (in the values), route. */}}
{{- define "opennebula.routeKind" -}}
{{- .route.kind | default (ternary "GRPCRoute" "HTTPRoute" (eq .name "grpc")) -}}
{{- end -}}

{{/* The Service and port behind a route. The Service of the API also has the port for gRPC. Call with a dict: root, name (in the values). */}}
{{- define "opennebula.routeBackend" -}}
{{- $ports := dict "fireedge" 2616 "api" 2633 "grpc" 2634 "oneflow" 2474 "onegate" 5030 -}}
name: {{ include "opennebula.fullname" .root }}-{{ if eq .name "grpc" }}api{{ else }}{{ .name }}{{ end }}
port: {{ get $ports .name }}
{{- end -}}

{{/*
Not empty if the release has oned's gRPC API, which came with 7.2. Only the tag of an image names its release; others are taken for new.
*/}}
{{- define "opennebula.hasGrpc" -}}
{{- if not (regexMatch "^([0-6][.]|7[.]0([.-]|$))" (.Values.image.tag | default .Chart.AppVersion)) }}yes{{ end -}}
{{- end -}}
