{{- include "opennebula.defaults" . -}}
{{/* One Ingress for the web interface and the services that share its host name, and one for each service with a host name of its own. */}}
{{- $ingress := .Values.ingress }}
{{- $tls := $ingress.tls }}
{{- $fullname := include "opennebula.fullname" . }}
{{- $webHosts := include "opennebula.ingress.webHosts" . | fromYamlArray }}
{{- $servicePaths := include "opennebula.ingress.paths" . | fromYaml }}
{{- range $service := list "fireedge" "api" "oneflow" "onegate" }}
{{- $isWeb := eq $service "fireedge" }}
{{- $values := ternary $ingress (get $ingress $service) $isWeb }}
{{- $hosts := $webHosts }}
{{- if not $isWeb }}{{ $hosts = ternary list (compact (list $values.hostname)) (has $values.hostname $webHosts) }}{{ end }}
{{- if and $ingress.enabled $hosts }}
{{- $name := ternary $fullname (printf "%s-%s" $fullname $service) $isWeb }}
{{- $usesIssuer := and $tls.enabled (or $tls.clusterIssuer $tls.issuer) (not $values.secretName) }}

{{- /* Annotations for uploads, long calls and consoles. Each controller ignores those of the others, and the user's own take precedence. */}}
{{- $annotations := dict }}
{{- with $ingress.bodySize }}
{{- $_ := set $annotations "nginx.ingress.kubernetes.io/proxy-body-size" . }}
{{- $_ := set $annotations "nginx.org/client-max-body-size" . }}
{{- /* haproxy-ingress has no value for "no limit". */}}
{{- if ne . "0" }}{{ $_ := set $annotations "haproxy-ingress.github.io/proxy-body-size" . }}{{ end }}
{{- /* Uploads are streamed, so that they do not fill the controller's disk. The API stays buffered: oned needs the Content-Length that buffering adds. */}}
{{- if $isWeb }}{{ $_ := set $annotations "nginx.ingress.kubernetes.io/proxy-request-buffering" "off" }}{{ end }}
{{- end }}
{{- with int $ingress.timeoutSeconds }}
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
{{- $_ := set $annotations "nginx.org/websocket-services" (printf "%s-fireedge" $fullname) }}
{{- $_ := set $annotations "projectcontour.io/websocket-routes" $ingress.path }}
{{- end }}
{{- if $usesIssuer }}
{{- with $tls.clusterIssuer }}{{ $_ := set $annotations "cert-manager.io/cluster-issuer" . }}{{ end }}
{{- with $tls.issuer }}{{ $_ := set $annotations "cert-manager.io/issuer" . }}{{ end }}
{{- end }}
{{- $annotations = merge (deepCopy ($values.annotations | default dict)) $annotations }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- include "opennebula.metadata" (dict "root" $ "name" $name "component" $service "labels" $ingress.labels "annotations" $annotations) | nindent 2 }}
spec:
  {{- with $ingress.className }}
  ingressClassName: {{ . | quote }}
  {{- end }}
  rules:
    {{- range $host := $hosts }}
    {{- $paths := list (dict "service" $service "path" "/" "type" "Prefix") }}
    {{- if $isWeb }}
    {{- /* The API and OneFlow can share a host name with the web interface, because they answer at paths of their own. */}}
    {{- $paths = list }}
    {{- range $other := list "api" "oneflow" }}
    {{- if eq $host ((get $ingress $other).hostname | default "") }}
    {{- range get $servicePaths $other }}{{ $paths = append $paths (dict "service" $other "path" . "type" "Prefix") }}{{ end }}
    {{- end }}
    {{- end }}
    {{- $paths = append $paths (dict "service" $service "path" $ingress.path "type" $ingress.pathType) }}
    {{- end }}
    - host: {{ $host | quote }}
      http:
        paths:
          {{- range $paths }}
          - path: {{ .path | quote }}
            pathType: {{ .type }}
            backend:
              service:
                name: {{ $fullname }}-{{ .service }}
                port:
                  name: {{ .service }}
          {{- end }}
    {{- end }}
  {{- if $tls.enabled }}
  tls:
    {{- /* Hosts in extraTls have their own certificates. Only the web interface has that value. */}}
    {{- range $values.extraTls }}
    {{- range .hosts }}{{ $hosts = without $hosts . }}{{ end }}
    {{- end }}
    {{- /* A service without a Secret or an issuer uses the web interface's certificate. cert-manager would refuse two Ingresses that ask for one Secret. */}}
    {{- $secret := $tls.secretName | default (printf "%s-tls" $fullname) }}
    {{- if and $usesIssuer (not $isWeb) }}{{ $secret = printf "%s-tls" $name }}{{ end }}
    {{- with $hosts }}
    - hosts:
        {{- range . }}
        - {{ . | quote }}
        {{- end }}
      secretName: {{ $values.secretName | default $secret | quote }}
    {{- end }}
    {{- with $values.extraTls }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}
