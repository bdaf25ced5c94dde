{{/* Checks of Ingresses and routes. checks.yaml runs them. */}}

{{/* An Ingress needs a service and a host name. */}}
{{- define "opennebula.checks.ingress" -}}
{{- $ingress := .Values.ingress }}
{{- $others := list }}
{{- range list "api" "oneflow" "onegate" }}
{{- with (get $ingress .).hostname }}{{ $others = append $others . }}{{ end }}
{{- end }}
{{- if and $ingress.enabled (not .Values.fireedge.enabled) (not $others) }}
ingress.enabled is true but fireedge.enabled is false: the Ingress routes to the web interface. Set fireedge.enabled=true, ingress.enabled=false, or the host name of another service (ingress.api.hostname).
{{- end }}
{{- if and $ingress.enabled .Values.fireedge.enabled (not $ingress.hostname) }}
ingress.enabled is true but ingress.hostname is empty: set the host name of the web interface.
{{- end }}
{{- end -}}

{{/* As YAML map: the message for the Ingress and for each route that may carry passwords in clear although no value says so. */}}
{{- define "opennebula.unchosenTls" -}}
{{- if and .Values.ingress.enabled (eq (toString .Values.ingress.tls.enabled) "") }}
ingress: "ingress.tls.enabled is not set, so passwords would cross the network in clear. Set it to true, with ingress.tls.secretName or an issuer, or confirm plain HTTP with false."
{{- end }}
{{- range $name, $route := .Values.route }}
{{- $hasAllListeners := false }}
{{- range $route.parentRefs }}{{ if not (or .sectionName .port) }}{{ $hasAllListeners = true }}{{ end }}{{ end }}
{{- if and $route.enabled $hasAllListeners (eq (include "opennebula.routeKind" (dict "name" $name "route" $route)) "HTTPRoute") }}
{{ $name }}: "route.{{ $name }}.parentRefs names no listener, so the route would also use those of the Gateway that have no TLS. Name a listener with sectionName or port."
{{- end }}
{{- end }}
{{- end -}}

{{/* Only a new Ingress or route must choose. Where the chart cannot see whether it is new, the preflight refuses a first installation. */}}
{{- define "opennebula.checks.tlsChoice" -}}
{{- range $name, $message := include "opennebula.unchosenTls" . | fromYaml }}
{{ if include "opennebula.installed.mayLackTls" (dict "root" $ "name" $name) }}Warning: {{ end }}{{ $message }}
{{- end }}
{{- end -}}

{{/* cert-manager needs TLS and a single issuer. */}}
{{- define "opennebula.checks.ingressIssuer" -}}
{{- with .Values.ingress.tls }}
{{- if and .clusterIssuer .issuer }}
ingress.tls.clusterIssuer is {{ quote .clusterIssuer }} and ingress.tls.issuer is {{ quote .issuer }}: cert-manager uses only one of them. Remove the other.
{{- end }}
{{- if and (or .clusterIssuer .issuer) (not .enabled) }}
ingress.tls has an issuer, but ingress.tls.enabled is not true. Set it to true.
{{- end }}
{{- end }}
{{- end -}}

{{/* The Ingress of the web interface must lead to all of its pages, and have each host name once. */}}
{{- define "opennebula.checks.ingressWeb" -}}
{{- $ingress := .Values.ingress }}
{{- $webHosts := include "opennebula.ingress.webHosts" . | fromYamlArray }}
{{- if $webHosts }}
{{- if not (or (has $ingress.path (list "/" "/fireedge")) (and (eq $ingress.path "/*") (eq $ingress.pathType "ImplementationSpecific"))) }}
Doubt: ingress.path is {{ quote $ingress.path }}: FireEdge only works below /fireedge, so every page would return 404. Set ingress.path to "/" and use a separate host name for OpenNebula.
{{- end }}
{{- if eq $ingress.pathType "Exact" }}
Doubt: ingress.pathType is "Exact": the pages of the web interface are below {{ quote $ingress.path }} and would return 404. Set it to "Prefix".
{{- end }}
{{- if ne (len (uniq $webHosts)) (len $webHosts) }}
ingress.extraHosts contains a duplicate, or the name in ingress.hostname. Remove it.
{{- end }}
{{- end }}
{{- end -}}

{{/* Each certificate in ingress.extraTls must be used. */}}
{{- define "opennebula.checks.ingressCertificates" -}}
{{- $ingress := .Values.ingress }}
{{- $webHosts := include "opennebula.ingress.webHosts" . | fromYamlArray }}
{{- range $ingress.extraTls }}
{{- range .hosts }}
{{- if not (has . $webHosts) }}
ingress.extraTls has the host {{ quote . }}, which is neither ingress.hostname nor in ingress.extraHosts: its certificate would not be used. Add the host there, or remove it here.
{{- end }}
{{- end }}
{{- end }}
{{- if and $ingress.extraTls (not $ingress.tls.enabled) }}
ingress.extraTls has certificates, but ingress.tls.enabled is not true. Set it to true.
{{- end }}
{{- end -}}

{{/* The host names of the API, OneFlow and OneGate must each lead to a service that answers. */}}
{{- define "opennebula.checks.ingressServices" -}}
{{- $ingress := .Values.ingress }}
{{- $webHosts := include "opennebula.ingress.webHosts" . | fromYamlArray }}
{{- $taken := dict }}
{{- range $name := list "api" "oneflow" "onegate" }}
{{- $service := get $ingress $name }}
{{- $value := printf "ingress.%s.hostname" $name }}
{{- with $service.hostname }}
{{- if and (ne $name "api") (not (get $.Values $name).enabled) }}
{{ $value }} is {{ quote . }}, but {{ $name }}.enabled is false: the Ingress would have no backend. Remove the name, or enable the service.
{{- end }}
{{- if and (has . $webHosts) (eq $name "onegate") }}
{{ $value }} is {{ quote . }}, like that of the web interface: both answer at "/". Choose another host name for OneGate.
{{- else if and (has . $webHosts) (or $service.secretName $service.annotations) }}
ingress.{{ $name }} has {{ ternary "annotations" "secretName" (empty $service.secretName) }}, but {{ quote . }} is the host name of the web interface, whose Ingress it shares. Remove the value, or choose another host name.
{{- else if and (hasKey $taken .) (not (has . $webHosts)) }}
{{ $value }} is {{ quote . }}, like {{ get $taken . }}. Choose another host name.
{{- end }}
{{- $_ := set $taken . $value }}
{{- else }}
{{- if or $service.secretName $service.annotations }}
ingress.{{ $name }} has no hostname, so it has no Ingress. Set the host name, or remove the other values.
{{- end }}
{{- end }}
{{- end }}
{{- end -}}

{{/* Kubernetes must accept the host names. */}}
{{- define "opennebula.checks.ingressHosts" -}}
{{- $ingress := .Values.ingress }}
{{- $hosts := list }}
{{- if .Values.fireedge.enabled }}
{{- $hosts = append $hosts (dict "origin" "ingress.hostname is" "name" $ingress.hostname) }}
{{- range $ingress.extraHosts }}{{ $hosts = append $hosts (dict "origin" "ingress.extraHosts has" "name" .) }}{{ end }}
{{- end }}
{{- range list "api" "oneflow" "onegate" }}
{{- $hosts = append $hosts (dict "origin" (printf "ingress.%s.hostname is" .) "name" (get $ingress .).hostname) }}
{{- end }}
{{- range $host := $hosts }}
{{- with and $host.name (include "opennebula.hostProblem" $host.name) }}
{{ if not $ingress.enabled }}Doubt: {{ end }}{{ $host.origin }} {{ quote $host.name }}: {{ . }}.
{{- end }}
{{- end }}
{{- end -}}

{{/* What is wrong with a host name for an Ingress; empty if nothing is. Call with the name. */}}
{{- define "opennebula.hostProblem" -}}
{{- if or (contains "/" .) (regexMatch "^[^:]*:[0-9]*$" .) -}}
must be a host name without scheme, port and path. Use {{ regexReplaceAll "^[a-zA-Z]*://" . "" | regexFind "^[^/:]*" | quote }}
{{- else if regexMatch "^[0-9]+([.][0-9]+){3}$|:" . -}}
must be a host name, because Kubernetes accepts no IP addresses here
{{- else if hasSuffix "." . -}}
must not end with a dot. Use {{ trimSuffix "." . | quote }}
{{- else if regexMatch "[^ -~]" . -}}
must be written in ASCII, where international names begin with "xn--"
{{- else if not (regexMatch "^([*][.])?[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$" .) -}}
must be a host name in lower case, such as opennebula.example.org or *.example.org
{{- end -}}
{{- end -}}

{{/* Each route of the Gateway API needs a Gateway, a backend, and only fields that its kind supports. */}}
{{- define "opennebula.checks.routes" -}}
{{- range $name, $route := .Values.route }}
{{- if $route.enabled }}
{{- if not $route.parentRefs }}
route.{{ $name }}.enabled is true but route.{{ $name }}.parentRefs is empty: name the Gateway.
{{- end }}
{{- if and (not (has $name (list "api" "grpc"))) (not (get $.Values $name).enabled) }}
route.{{ $name }}.enabled is true but {{ $name }}.enabled is false: the route would have no backend. Disable one or enable the other.
{{- end }}
{{- if eq (include "opennebula.routeKind" (dict "name" $name "route" $route)) "TCPRoute" }}
{{- range list "hostnames" "matches" "filters" "timeouts" }}
{{- if get $route . }}
route.{{ $name }}.kind is TCPRoute, which does not support {{ . }}: remove them, or use {{ ternary "GRPCRoute" "HTTPRoute" (eq $name "grpc") }}.
{{- end }}
{{- end }}
{{- end }}
{{- include "opennebula.checks.routeMatches" (dict "name" $name "route" $route) }}
{{- end }}
{{- end }}
{{- end -}}

{{/* The backend of a route must answer at the paths that the route matches. Call with a dict: name, route. */}}
{{- define "opennebula.checks.routeMatches" -}}
{{- $servicePaths := set (include "opennebula.ingress.paths" . | fromYaml) "fireedge" (list "/" "/fireedge") }}
{{- /* A filter can change the path on its way to the service. That does not help FireEdge, which only works below /fireedge. */}}
{{- $canRewrite := ne $.name "fireedge" }}
{{- $served := get $servicePaths $.name }}
{{- if and $served (not (and $canRewrite .route.filters)) }}
{{- range .route.matches }}
{{- $path := dig "path" "value" "/" . }}
{{- if not (or (eq (dig "path" "type" "" .) "RegularExpression") (has (regexFind "^/[^/]*" $path) (prepend $served "/"))) }}
{{- $filter := ternary ", or change the path with a filter (URLRewrite)" "" $canRewrite }}
Doubt: route.{{ $.name }}.matches has the path {{ quote $path }}, but the service answers only at {{ without $served "/" | join ", " }}: other requests would return 404. Remove the path and use a separate host name{{ $filter }}.
{{- end }}
{{- end }}
{{- end }}
{{- end -}}
