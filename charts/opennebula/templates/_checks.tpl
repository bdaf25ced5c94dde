{{/* Checks of ports, which checks.yaml runs. Kubernetes or oned would reject the same values later, without naming the value. */}}

{{/* Ports of the pod's processes, as YAML map from port to process. */}}
{{- define "opennebula.podPorts" -}}
2101: the hook manager
2102: the hook manager
2222: the ssh server
2474: OneFlow
2616: the web interface
2633: oned's XML-RPC API
2634: oned's gRPC API
5030: OneGate
8080: onepod's health endpoint
10780: OneKS
13013: OneForm
{{- end -}}

{{/* Two processes of the pod must not have the same port: the second one could not listen. */}}
{{- define "opennebula.checks.ports" -}}
{{- $taken := include "opennebula.podPorts" . | fromYaml -}}
{{- $guacd := index (.Values.config.fireedge | default dict) "guacd/port" | default 4822 | int -}}
{{- $chosen := list (dict "port" $guacd "name" (ternary "the port of guacd" "config.fireedge.guacd.port" (eq $guacd 4822))) -}}
{{- $monitord := dict "port" (int (include "opennebula.monitord.port" .)) "name" "monitord.port" -}}
{{- /* The error names the later of two equal ports, so a port that the user has changed must come after a default. */ -}}
{{- if eq (int .Values.monitord.port) 4124 }}{{ $chosen = prepend $chosen $monitord }}{{ else }}{{ $chosen = append $chosen $monitord }}{{ end -}}
{{- with include "opennebula.objectMetricsPort" . }}{{ $chosen = append $chosen (dict "port" (int .) "name" "metrics.opennebula.port") }}{{ end -}}
{{- range include "opennebula.tpl" (dict "root" . "value" .Values.extraContainers) | fromYamlArray -}}
{{- if kindIs "map" . -}}
{{- $container := .name -}}
{{- range .ports -}}
{{- if eq (.protocol | default "TCP") "TCP" -}}
{{- $chosen = append $chosen (dict "port" (int .containerPort) "name" (printf "a port of the container %s in extraContainers" $container)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $entry := $chosen -}}
{{- $key := toString $entry.port -}}
{{- $owner := get $taken $key -}}
{{- if $owner }}
{{- /* Other processes may be off, and a container need not listen on a port that it declares. */}}
{{- $isFatal := and (has $key (list "2101" "2102" "2633" "8080")) (not (hasSuffix "extraContainers" $entry.name)) }}
{{ if not $isFatal }}Doubt: {{ end }}{{ $entry.name }} is {{ $key }}, which {{ $owner }} uses in the same pod. Choose another port.
{{- end -}}
{{- $_ := set $taken $key (trimPrefix "the port of " $entry.name) -}}
{{- end -}}
{{- end -}}

{{/* The load balancer of k3s takes each port of a Service on every node. It leaves Services with a class to other load balancers. */}}
{{- define "opennebula.checks.sshPort" -}}
{{- if contains "k3s" .Capabilities.KubeVersion.Version -}}
{{- range $name, $_ := include "opennebula.ssh.unconfirmedBalancers" . | fromYaml }}
{{ if include "opennebula.installed.balancesPort22" $ }}Warning: {{ end -}}
service.{{ $name }}.type is LoadBalancer on k3s, whose load balancer would take port 22 of every node and lock you out of them. Set hypervisors.sshPort=2222. If your load balancer has an address of its own, confirm the port with hypervisors.sshPort=22.
{{- end -}}
{{- end -}}
{{- $ports := include "opennebula.hypervisors.ports" . | fromYaml -}}
{{- range $name, $port := omit $ports "ssh" -}}
{{- if and (eq (int $port) (int $ports.ssh)) (has (include "opennebula.hypervisors.type" $) (list "LoadBalancer" "ClusterIP")) }}
hypervisors.sshPort is {{ int $port }}, which the Service for hypervisors uses for {{ $name }}. Choose another port.
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Node ports must be in the cluster's range, and differ from each other. */}}
{{- define "opennebula.checks.nodePorts" -}}
{{- $range := splitList "-" .Values.service.nodePortRange -}}
{{- $chosen := list -}}
{{- $api := .Values.service.api | default dict -}}
{{- if and $api.grpcNodePort (include "opennebula.hasGrpc" .) (ne (include "opennebula.serviceType" (dict "root" . "name" "api")) "ClusterIP") -}}
{{- $chosen = append $chosen (dict "name" "service.api.grpcNodePort" "port" (int $api.grpcNodePort)) -}}
{{- end -}}
{{- range $name := list "api" "fireedge" "oneflow" "onegate" "ssh" -}}
{{- $nodePort := (get $.Values.service $name | default dict).nodePort | default 0 | int -}}
{{- $there := or (has $name (list "api" "ssh")) (get $.Values $name | default dict).enabled -}}
{{- if and $nodePort $there (ne (include "opennebula.serviceType" (dict "root" $ "name" $name)) "ClusterIP") -}}
{{- $chosen = append $chosen (dict "name" (printf "service.%s.nodePort" $name) "port" $nodePort) -}}
{{- end -}}
{{- end -}}
{{- if eq (include "opennebula.serviceType" (dict "root" . "name" "monitord")) "NodePort" -}}
{{- $chosen = append $chosen (dict "name" "monitord.port" "port" (int .Values.monitord.port)) -}}
{{- end -}}
{{- if eq (include "opennebula.hypervisors.type" .) "NodePort" -}}
{{- range $name, $port := include "opennebula.hypervisors.ports" . | fromYaml -}}
{{- $isOwn := eq (int $port) (int (get $.Values.hypervisors.nodePorts $name)) -}}
{{- $chosen = append $chosen (dict "name" (ternary (printf "hypervisors.nodePorts.%s" $name) "monitord.port" $isOwn) "port" (int $port)) -}}
{{- end -}}
{{- end -}}
{{- $taken := dict -}}
{{- range $chosen -}}
{{- if or (lt .port (first $range | int)) (gt .port (last $range | int)) }}
{{ if not (hasPrefix "hypervisors." .name) }}Doubt: {{ end }}{{ .name }} is {{ .port }}: must be in the node port range {{ $.Values.service.nodePortRange }} (service.nodePortRange, the API server's --service-node-port-range).
{{- end -}}
{{- $key := toString .port -}}
{{- $name := .name -}}
{{- with get $taken $key }}
{{ $name }} is {{ $key }}, like {{ . }}. Choose another node port.
{{- end -}}
{{- $_ := set $taken $key .name -}}
{{- end -}}
{{- end -}}
