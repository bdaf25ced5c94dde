{{/* Host names, paths and annotations of the Ingresses. */}}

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

{{/* The Ingresses, as JSON list of {name, service, hosts, annotations, usesIssuer, tlsHosts, secretName, extraTls}. */}}
{{- define "opennebula.ingresses" -}}
{{- $ingress := .Values.ingress }}
{{- $tls := $ingress.tls }}
{{- $fullname := include "opennebula.fullname" . }}
{{- $webHosts := include "opennebula.ingress.webHosts" . | fromYamlArray }}
{{- $all := list }}
{{- range $service := list "fireedge" "api" "oneflow" "onegate" }}
{{- $isWeb := eq $service "fireedge" }}
{{- $values := ternary $ingress (get $ingress $service) $isWeb }}
{{- $hosts := $webHosts }}
{{- if not $isWeb }}{{ $hosts = ternary list (compact (list $values.hostname)) (has $values.hostname $webHosts) }}{{ end }}
{{- if and $ingress.enabled $hosts }}
{{- $name := ternary $fullname (printf "%s-%s" $fullname $service) $isWeb }}
{{- $usesIssuer := and $tls.enabled (or $tls.clusterIssuer $tls.issuer) (not $values.secretName) }}
{{- /* Hosts in extraTls have their own certificates. Only the web interface has that value. */}}
{{- $tlsHosts := $hosts }}
{{- range $values.extraTls }}{{ range .hosts }}{{ $tlsHosts = without $tlsHosts . }}{{ end }}{{ end }}
{{- /* A service without a Secret or an issuer uses the web interface's certificate. cert-manager would refuse two Ingresses that ask for one Secret. */}}
{{- $secret := $tls.secretName | default (printf "%s-tls" $fullname) }}
{{- if and $usesIssuer (not $isWeb) }}{{ $secret = printf "%s-tls" $name }}{{ end }}
{{- $all = append $all (dict
      "name" $name
      "service" $service
      "hosts" $hosts
      "annotations" ($values.annotations | default dict)
      "usesIssuer" $usesIssuer
      "tlsHosts" $tlsHosts
      "secretName" ($values.secretName | default $secret)
      "extraTls" $values.extraTls) }}
{{- end }}
{{- end }}
{{- toJson $all }}
{{- end -}}

{{/*
As JSON: annotations for uploads, long calls, consoles and certificates. Each controller ignores those of the others, and the user's own take
precedence. Call with a dict: root, ingress (an entry of opennebula.ingresses).
*/}}
{{- define "opennebula.ingress.allAnnotations" -}}
{{- $values := .root.Values.ingress }}
{{- $isWeb := eq .ingress.service "fireedge" }}
{{- $annotations := dict }}
{{- with $values.bodySize }}
{{- $_ := set $annotations "nginx.ingress.kubernetes.io/proxy-body-size" . }}
{{- $_ := set $annotations "nginx.org/client-max-body-size" . }}
{{- /* haproxy-ingress has no value for "no limit". */}}
{{- if ne . "0" }}{{ $_ := set $annotations "haproxy-ingress.github.io/proxy-body-size" . }}{{ end }}
{{- /* Uploads are streamed, so that they do not fill the controller's disk. The API stays buffered: oned needs the Content-Length that buffering adds. */}}
{{- if $isWeb }}{{ $_ := set $annotations "nginx.ingress.kubernetes.io/proxy-request-buffering" "off" }}{{ end }}
{{- end }}
{{- with int $values.timeoutSeconds }}
{{- $seconds := printf "%ds" . }}
{{- $annotations = merge $annotations (dict
      "nginx.ingress.kubernetes.io/proxy-read-timeout" (toString .)
      "nginx.ingress.kubernetes.io/proxy-send-timeout" (toString .)
      "nginx.org/proxy-read-timeout" $seconds
      "nginx.org/proxy-send-timeout" $seconds
      "haproxy.org/timeout-server" $seconds
      "haproxy-ingress.github.io/timeout-server" $seconds
      "haproxy-ingress.github.io/timeout-tunnel" $seconds
      "projectcontour.io/response-timeout" $seconds) }}
{{- end }}
{{- /* The consoles use WebSockets, which these two controllers forward only where they are told to. */}}
{{- if $isWeb }}
{{- $_ := set $annotations "nginx.org/websocket-services" (printf "%s-fireedge" (include "opennebula.fullname" .root)) }}
{{- $_ := set $annotations "projectcontour.io/websocket-routes" $values.path }}
{{- end }}
{{- if .ingress.usesIssuer }}
{{- with $values.tls.clusterIssuer }}{{ $_ := set $annotations "cert-manager.io/cluster-issuer" . }}{{ end }}
{{- with $values.tls.issuer }}{{ $_ := set $annotations "cert-manager.io/issuer" . }}{{ end }}
{{- end }}
{{- merge .ingress.annotations $annotations | toJson }}
{{- end -}}

{{/* The paths of one host, as JSON list of {service, path, type}. Call with a dict: root, service, host. */}}
{{- define "opennebula.ingress.backends" -}}
{{- $ingress := .root.Values.ingress }}
{{- $servicePaths := include "opennebula.ingress.paths" . | fromYaml }}
{{- $paths := list (dict "service" .service "path" "/" "type" "Prefix") }}
{{- if eq .service "fireedge" }}
{{- /* The API and OneFlow can share a host name with the web interface, because they answer at paths of their own. */}}
{{- $paths = list }}
{{- range $other := list "api" "oneflow" }}
{{- if eq $.host ((get $ingress $other).hostname | default "") }}
{{- range get $servicePaths $other }}{{ $paths = append $paths (dict "service" $other "path" . "type" "Prefix") }}{{ end }}
{{- end }}
{{- end }}
{{- $paths = append $paths (dict "service" .service "path" $ingress.path "type" $ingress.pathType) }}
{{- end }}
{{- toJson $paths }}
{{- end -}}
