{{/* The servers that values point the front-end at, for its NetworkPolicy and for the notes. */}}

{{/* Host and port of an address, as YAML; empty for the pod itself and for link-local ones. Call with SCHEME://USER@HOST:PORT/PATH, or a part of it. */}}
{{- define "opennebula.server" -}}
{{- $authority := regexReplaceAll "^([a-zA-Z]+://)?(.*@)?([^/?#]*).*$" . "${3}" -}}
{{- $host := regexReplaceAll ":[0-9]+$" $authority "" | trimAll "[]" -}}
{{- if and (regexMatch "^[-A-Za-z0-9._:]+$" $host) (not (regexMatch "^(localhost|127[.].*|0[.]0[.]0[.]0|::1?|169[.]254[.].*)$" $host)) -}}
host: {{ $host | quote }}
port: {{ regexFind ":[0-9]+$" $authority | trimPrefix ":" | default (ternary "443" "80" (hasPrefix "https" .)) | atoi }}
{{- end -}}
{{- end -}}

{{/*
The namespace of a host that may be a Service: NAME, NAME.NAMESPACE, or a name with NAMESPACE.svc and any cluster domain. Empty for other hosts.
A host such as nas.lan has the second form too, and names a namespace that does not exist. Call with a dict: root, host.
*/}}
{{- define "opennebula.serviceNamespace" -}}
{{- $host := toString .host | lower -}}
{{- $label := "[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?" -}}
{{- $suffix := regexFind (printf "[.]%s[.]svc([.]|$)" $label) $host -}}
{{- if $suffix -}}
{{- index (splitList "." $suffix) 1 -}}
{{- else if regexMatch (printf "^%s[.]%s$" $label $label) $host -}}
{{- splitList "." $host | last -}}
{{- else if and (regexMatch (printf "^%s$" $label) $host) (ne $host "localhost") -}}
{{- .root.Release.Namespace -}}
{{- end -}}
{{- end -}}

{{/* The variables with a proxy in extraEnv and services.environment, as YAML list. */}}
{{- define "opennebula.proxyVariables" -}}
{{- $variables := include "opennebula.tpl" (dict "root" . "value" .Values.extraEnv) | fromYamlArray -}}
{{- range .Values.services.environment }}{{ $variables = concat $variables (. | default list) }}{{ end -}}
{{- range $variables -}}
{{- if and (kindIs "map" .) (regexMatch "(?i)^(https?|all)_proxy$" (toString .name)) }}
- {{ toJson . }}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The servers in config and auth, and in an ldap_auth.conf in files, as YAML list of {name, host, port}. */}}
{{- define "opennebula.destinations" -}}
{{- $directories := dict -}}
{{- range $name, $server := .Values.auth.ldap.servers }}{{ $_ := set $directories $name $server }}{{ end -}}
{{- range $name, $server := dig "/etc/one/auth/ldap_auth.conf" "content" "" .Values.files | fromYaml -}}
{{- if kindIs "map" $server -}}
{{- $_ := set $directories $name (dict "host" (get $server ":host") "port" (get $server ":port" | default 389)) -}}
{{- end -}}
{{- end -}}
{{- range $name, $server := $directories -}}
{{- with .host }}
- name: {{ printf "the LDAP server %s" $name | quote }}
  host: {{ toString . | quote }}
  port: {{ $server.port | default (ternary 636 389 (hasSuffix "simple_tls" (toString $server.encryption))) | int }}
{{- end -}}
{{- end -}}
{{- range $section, $values := .Values.config -}}
{{- range $name, $value := $values -}}
{{- $isAddress := and (kindIs "string" $value) (or (regexMatch "^(https?|tcp)://" $value) (eq $name "FEDERATION/MASTER_ONED_GRPC")) -}}
{{- /* Guests and browsers connect to these three addresses; the front-end does not. */ -}}
{{- if and $isAddress (not (has $name (list "ONEGATE_ENDPOINT" "ssl_server" "auth_redirect"))) -}}
{{- with include "opennebula.server" $value }}
- name: {{ printf "config.%s.%s" $section $name | quote }}
  {{- . | nindent 2 }}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Not empty for a server that only networkPolicy.web opens: a rule for its name would open the whole web. Call with a dict: host, port. */}}
{{- define "opennebula.isWebsite" -}}
{{- if and (has (int .port) (list 80 443)) (not (regexMatch ":|^[0-9.]+$" .host)) }}yes{{ end -}}
{{- end -}}

{{/* The servers that the NetworkPolicy would block, because the values do not show their address or port. Each line has a server and its rule. */}}
{{- define "opennebula.closedDestinations" -}}
{{- $rule := "{to: [{ipBlock: {cidr: ADDRESS/32}}], ports: [{port: %v}]}" }}
{{- $mode := dig "oned" "FEDERATION/MODE" "" .Values.config | toString | upper }}
{{- if has $mode (list "MASTER" "SLAVE") }}
the other zones of the federation{{ if eq $mode "SLAVE" }}, for the web interface{{ end }}: {{ printf $rule 2633 }}
{{- end }}
{{- range list
      (dict "path" "/etc/one/auth/ldap_auth.conf" "servers" "the LDAP servers" "port" 636)
      (dict "path" "/var/lib/one/.ssh/config" "servers" "other ports than 22" "port" 2222) }}
{{- $file := get $.Values.files .path | default (get $.Values.files (dir .path)) }}
{{- if and $file (not (hasKey $file "content")) }}
{{ .servers }} in {{ .path }}, such as: {{ printf $rule .port }}
{{- end }}
{{- end }}
{{- range include "opennebula.proxyVariables" . | fromYamlArray }}
{{- if .valueFrom }}
the proxy in {{ .name }}, such as: {{ printf $rule 3128 }}
{{- end }}
{{- end }}
{{- range include "opennebula.destinations" . | fromYamlArray }}
{{- if and (include "opennebula.isWebsite" .) (not (has "0.0.0.0/0" $.Values.networkPolicy.web)) }}
{{ .host }} ({{ .name }}), unless it is in networkPolicy.web: {{ printf $rule .port }}
{{- end }}
{{- end }}
{{- end -}}
