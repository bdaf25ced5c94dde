{{/* Checks of the database. checks.yaml runs them. */}}

{{/* The values must name exactly one database server. */}}
{{- define "opennebula.checks.databaseChoice" -}}
{{- $database := .Values.externalDatabase }}
{{- if regexMatch "^[^:]*:[^:]*$" ($database.host | default "") }}
externalDatabase.host is {{ quote $database.host }}: must not contain the port. Set it in externalDatabase.port.
{{- end }}
{{- $chosen := list }}
{{- if .Values.mariadb.enabled }}{{ $chosen = append $chosen "mariadb.enabled is true" }}{{ end }}
{{- if .Values.mariadbOperator.enabled }}{{ $chosen = append $chosen "mariadbOperator.enabled is true" }}{{ end }}
{{- if $database.host }}{{ $chosen = append $chosen (printf "externalDatabase.host is %q" $database.host) }}{{ end }}
{{- if gt (len $chosen) 1 }}
{{ ternary "Two" "Three" (eq (len $chosen) 2) }} databases are configured: {{ join ", and " $chosen }}. Keep one of them; mariadb.enabled=false disables the dependency.
{{- end }}
{{- if not $chosen }}
No database is configured: mariadb.enabled and mariadbOperator.enabled are false and externalDatabase.host is empty. Set one of them.
{{- end }}
{{- end -}}

{{/* The TLS mode must use the given certificates, and the server must offer TLS. */}}
{{- define "opennebula.checks.databaseTls" -}}
{{- $tls := .Values.externalDatabase.tls }}
{{- if and $tls.caSecret (not (hasPrefix "verify" $tls.mode)) }}
externalDatabase.tls.caSecret is {{ quote $tls.caSecret }}, but externalDatabase.tls.mode is {{ $tls.mode }}, which does not check the server's certificate. Set the mode to verify.
{{- end }}
{{- if and $tls.clientSecret (has $tls.mode (list "disabled" "prefer")) }}
externalDatabase.tls.clientSecret is {{ quote $tls.clientSecret }}, but externalDatabase.tls.mode is {{ $tls.mode }}. Set the mode to verify.
{{- end }}
{{- with .Values.mariadbOperator }}
{{- if and .enabled (not (has .tls.mode (list "disabled" "prefer"))) (not (dig "tls" "enabled" true .spec)) }}
{{- /* Releases that accepted this had no tls.mode, so only its default can be in their values. */}}
{{ if eq .tls.mode "verify" }}Doubt: {{ end }}mariadbOperator.tls.mode is {{ .tls.mode }}, but mariadbOperator.spec.tls.enabled is false, which leaves the connection without TLS. Set mariadbOperator.tls.mode=disabled too.
{{- end }}
{{- end }}
{{- end -}}

{{/* The front-end must be able to reach an external server and log in. */}}
{{- define "opennebula.checks.externalDatabase" -}}
{{- $database := .Values.externalDatabase }}
{{- if and $database.host (not .Values.mariadb.enabled) (not $database.existingSecret) (not $database.password) }}
externalDatabase.existingSecret is empty: name a Secret that holds the password of {{ quote $database.username }} on {{ quote $database.host }}, under the key {{ quote $database.existingSecretKeys.password }}.
{{- end }}
{{- $host := lower $database.host | trimSuffix "." }}
{{- $hasSidecar := include "opennebula.hasSidecar" . }}
{{- if has $host (list "localhost" "localhost.localdomain" "localhost6" "ip6-localhost") }}
{{- $proxy := "" }}
{{- if $hasSidecar }}{{ $proxy = "; for a proxy in the pod this is 127.0.0.1" }}{{ end }}
{{ if ne $database.host "localhost" }}Doubt: {{ end }}externalDatabase.host is {{ quote $database.host }}: OpenNebula's database client connects to a local Unix socket for this name, and the pod has none. Set the address at which the pod reaches the server{{ $proxy }}.
{{- else if and (include "opennebula.isOwnAddress" $host) (not $hasSidecar) }}
Doubt: externalDatabase.host is {{ quote $database.host }}: this is the pod itself, which has no database. Set the address at which the pod reaches the server; only a proxy in extraContainers, or in extraInitContainers with restartPolicy: Always, has this address.
{{- end }}
{{- if regexMatch "[\\s\\\\\\x00-\\x1f\\x7f]" $database.password }}
{{ if not (regexMatch "[[:cntrl:]]" (trim $database.password)) }}Doubt: {{ end }}externalDatabase.password contains a space, a backslash or a control character, which break onedb and oned.conf. Change it on the server and here.
{{- end }}
{{- end -}}

{{/* Not empty if a container of the user runs beside the front-end. That container may be a database proxy. */}}
{{- define "opennebula.hasSidecar" -}}
{{- if .Values.extraContainers }}yes{{ end -}}
{{- range include "opennebula.tpl" (dict "root" . "value" .Values.extraInitContainers) | fromYamlArray -}}
{{- if and (kindIs "map" .) (eq (toString .restartPolicy) "Always") }}yes{{ end -}}
{{- end -}}
{{- end -}}

{{/* Not empty for an IP address at which a pod reaches itself. Call with the address. */}}
{{- define "opennebula.isOwnAddress" -}}
{{- if or (regexMatch "^127([.][0-9]+){3}$" .) (regexMatch "^(0+:){7}0*1$|^::1$|^\\[?::1\\]?$|^::ffff:127[.]" .) (has . (list "0.0.0.0" "::")) }}yes{{ end -}}
{{- end -}}

{{/* OpenNebula must not use the server's system databases or system users. */}}
{{- define "opennebula.checks.logins" -}}
{{- $logins := dict "externalDatabase" (pick .Values.externalDatabase "database") }}
{{- if .Values.mariadb.enabled }}{{ $_ := set $logins "mariadb.auth" .Values.mariadb.auth }}{{ end }}
{{- if .Values.mariadbOperator.enabled }}{{ $_ := set $logins "mariadbOperator" .Values.mariadbOperator }}{{ end }}
{{- range $name, $login := $logins }}
{{- if has (get $login "database" | lower) (list "mysql" "sys" "information_schema" "performance_schema") }}
{{ if not (hasSuffix "_schema" (lower $login.database)) }}Doubt: {{ end }}{{ $name }}.database is {{ quote $login.database }}, which is a system database of the server. Choose another name.
{{- end }}
{{- if has (get $login "username" | lower) (list "root" "mysql" "mariadb.sys" "healthcheck") }}
Doubt: {{ $name }}.username is {{ quote $login.username }}, which is a system user of the server: OpenNebula needs a user with access to its own database only. Choose another name.
{{- end }}
{{- end }}
{{- end -}}
