{{/* Parts of the Ingresses. */}}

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

{{/* One path. Call with a dict: root, name (of the service), path, pathType. */}}
{{- define "opennebula.ingress.path" -}}
- path: {{ .path | quote }}
  pathType: {{ .pathType }}
  backend:
    service:
      name: {{ include "opennebula.fullname" .root }}-{{ .name }}
      port:
        name: {{ .name }}
{{- end -}}

{{/*
Annotations for uploads, long calls and consoles, for all controllers that have such: each ignores those of the others. The user's own take
precedence. Call with a dict: root, name (of the service), own, issuer (whether cert-manager issues the certificate).
*/}}
{{- define "opennebula.ingress.annotations" -}}
{{- $ingress := .root.Values.ingress -}}
{{- $web := eq .name "fireedge" -}}
{{- $annotations := dict -}}
{{- with $ingress.bodySize -}}
{{- $_ := set $annotations "nginx.ingress.kubernetes.io/proxy-body-size" . -}}
{{- $_ := set $annotations "nginx.org/client-max-body-size" . -}}
{{- /* haproxy-ingress has no value for "no limit". */ -}}
{{- if ne . "0" }}{{ $_ := set $annotations "haproxy-ingress.github.io/proxy-body-size" . }}{{ end -}}
{{- /* Stream uploads instead of buffering them on the controller's disk. oned needs a Content-Length, which buffering adds. */ -}}
{{- if $web }}{{ $_ := set $annotations "nginx.ingress.kubernetes.io/proxy-request-buffering" "off" }}{{ end -}}
{{- end -}}
{{- with int $ingress.timeoutSeconds -}}
{{- $seconds := printf "%ds" . -}}
{{- $annotations = merge $annotations (dict
      "nginx.ingress.kubernetes.io/proxy-read-timeout" (toString .)
      "nginx.ingress.kubernetes.io/proxy-send-timeout" (toString .)
      "nginx.org/proxy-read-timeout" $seconds
      "nginx.org/proxy-send-timeout" $seconds
      "haproxy.org/timeout-server" $seconds
      "haproxy-ingress.github.io/timeout-server" $seconds
      "haproxy-ingress.github.io/timeout-tunnel" $seconds
      "projectcontour.io/response-timeout" $seconds) -}}
{{- end -}}
{{- /* These two controllers forward WebSockets only where they are told to. */ -}}
{{- if $web -}}
{{- $_ := set $annotations "nginx.org/websocket-services" (printf "%s-fireedge" (include "opennebula.fullname" .root)) -}}
{{- $_ := set $annotations "projectcontour.io/websocket-routes" $ingress.path -}}
{{- end -}}
{{- if .issuer -}}
{{- with $ingress.tls.clusterIssuer }}{{ $_ := set $annotations "cert-manager.io/cluster-issuer" . }}{{ end -}}
{{- with $ingress.tls.issuer }}{{ $_ := set $annotations "cert-manager.io/issuer" . }}{{ end -}}
{{- end -}}
{{- merge (deepCopy (.own | default dict)) $annotations | toYaml -}}
{{- end -}}
