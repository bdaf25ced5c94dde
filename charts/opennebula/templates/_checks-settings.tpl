{{/* Checks of OpenNebula's settings, the pod and its metrics. checks.yaml runs them. */}}

{{/* A SAML provider sends the user back to the web interface, which must therefore exist and have a known address. */}}
{{- define "opennebula.checks.auth" -}}
{{- with .Values.auth.saml }}
{{- if and .providers (not .acs_url) (not (and $.Values.ingress.enabled $.Values.ingress.tls.enabled)) }}
auth.saml.providers is set, but the URL that providers send users back to is unknown: set auth.saml.acs_url to https://…/fireedge/api/auth/acs, or enable ingress and ingress.tls.
{{- end }}
{{- if and .providers (not $.Values.fireedge.enabled) }}
auth.saml.providers is set, but fireedge.enabled is false: only the web interface accepts logins by SAML.
{{- end }}
{{- end }}
{{- end -}}

{{/* The user's files must not replace a file that config edits, and their content must fit into one Secret. */}}
{{- define "opennebula.checks.files" -}}
{{- $sections := dict "oned.conf" "oned" "monitord.conf" "monitord" "schedulers/rank.conf" "rank" "oneflow-server.conf" "oneflow"
      "onegate-server.conf" "onegate" "onehem-server.conf" "onehem" "oneform-server.conf" "oneform" "oneks-server.conf" "oneks"
      "fireedge-server.conf" "fireedge" "fireedge/sunstone/sunstone-server.conf" "sunstone" }}
{{- $bytes := 0 }}
{{- range $path, $file := .Values.files }}
{{- with get $sections (trimPrefix "/etc/one/" $path) }}
files has {{ $path }}: set single values in config.{{ . }} instead, which keeps the rest of this release's file.
{{- end }}
{{- if and (or $file.configMapRef $file.secretRef) (regexMatch "^/usr/|/[.]ssh/config$" $path) }}
files has a directory at {{ $path }}, where only single files can be. Use configMapKeyRef or secretKeyRef.
{{- end }}
{{- $bytes = add $bytes (len ($file.content | default "")) (len ($file.binaryContent | default "" | nospace | b64dec)) }}
{{- end }}
{{- if gt $bytes 1000000 }}
{{ if le $bytes 1048576 }}Doubt: {{ end }}files has {{ $bytes }} bytes of content, but a Secret holds 1 MiB. Put large files on a volume and mount it (extraVolumes, extraVolumeMounts).
{{- end }}
{{- end -}}

{{/* config must not have a setting that another value sets together with a Kubernetes object. */}}
{{- define "opennebula.checks.config" -}}
{{- if hasKey (.Values.config.monitord | default dict) "NETWORK/PORT" }}
Doubt: config.monitord has NETWORK/PORT: set monitord.port instead, which also configures the Service.
{{- end }}
{{- if hasKey (.Values.config.sunstone | default dict) "max_upload_file_size" }}
Doubt: config.sunstone has max_upload_file_size: set uploads.maxSize instead, which also requests the disk space.
{{- end }}
{{- range $section, $keys := dict "oned" (list "GRPC_PORT") "oneform" (list "server/bind" "server/port") }}
{{- range $keys }}
{{- if hasKey (get $.Values.config $section | default dict) . }}
Doubt: config.{{ $section }} has {{ . }}, which cannot be set here and is ignored. Remove it.
{{- end }}
{{- end }}
{{- end }}
{{- $oned := .Values.config.oned | default dict }}
{{- $drivers := get $oned "AUTH_MAD/AUTHN" | default "server_cipher" }}
{{- if or (not (contains "server_cipher" (toString $drivers))) (contains "server_cipher" (get $oned "AUTH_MAD/AUTHN-" | toString)) }}
Doubt: config.oned.AUTH_MAD/AUTHN must contain server_cipher, with which FireEdge, OneFlow and OneGate log in.
{{- end }}
{{- if gt (len (toJson .Values.config)) 262144 }}
Warning: config has more than 256 KiB, which slows down a start. Use files for whole files.
{{- end }}
{{- end -}}

{{/* A number may not be what the user wrote: Helm reads 077 as 63, and keeps 53 bits. */}}
{{- define "opennebula.checks.configNumbers" -}}
{{- /* Each of these numbers is a usual mask, and no usual mask with a zero in front is read as one of them. */}}
{{- $umask := dig "oned" "DEFAULT_UMASK" "" .Values.config }}
{{- if not (or (kindIs "string" $umask) (regexMatch "^([0-7]|77|1[13][37]|177)$" (toString $umask))) }}
Doubt: config.oned.DEFAULT_UMASK is the number {{ $umask }}, which may not be what you wrote: YAML reads 077 as 63. Put it in quotes: "077".
{{- end }}
{{- range $name, $value := pick .Values "config" "auth" }}{{ include "opennebula.checks.digits" (dict "path" $name "value" $value) }}{{ end }}
{{- end -}}

{{/* Finds the numbers that Helm has rounded. Call with a dict: path, value. */}}
{{- define "opennebula.checks.digits" -}}
{{- if kindIs "map" .value }}
{{- range $name, $value := .value }}{{ include "opennebula.checks.digits" (dict "path" (print $.path "." $name) "value" $value) }}{{ end }}
{{- else if and (kindIs "float64" .value) (gt .value 9007199254740991.0) }}
Doubt: {{ .path }} is a number with more digits than Helm keeps. Put it in quotes.
{{- end }}
{{- end -}}

{{/* A size must be a byte at least. 512m is half a byte, but kubectl prints 1.2Gi as 1288490188800m. */}}
{{- define "opennebula.checks.quantities" -}}
{{- $groups := pick .Values "resources" "persistence" "uploads" "secretsJob" "backup" "mariadb" }}
{{- range $name, $value := set $groups "mariadbOperator" (omit .Values.mariadbOperator "spec") }}
{{- include "opennebula.checks.quantity" (dict "path" $name "value" $value) }}
{{- end }}
{{- end -}}

{{/* Checks the quantities in a group of values. Call with a dict: path, value. */}}
{{- define "opennebula.checks.quantity" -}}
{{- range $name, $value := .value }}
{{- $path := print $.path "." $name }}
{{- if kindIs "map" $value }}
{{- if not (regexMatch "(?i)(labels|annotations|selector|global)$" $name) }}{{ include "opennebula.checks.quantity" (dict "path" $path "value" $value) }}{{ end }}
{{- else if and (kindIs "string" $value) (or (has $name (list "size" "maxSize")) (hasSuffix "resources.limits" $.path) (hasSuffix "resources.requests" $.path)) }}
{{- if regexMatch "^[0.]+[A-Za-z]*$" $value }}
Doubt: {{ $path }} is {{ quote $value }}: must be greater than zero. Set an amount, or remove the value.
{{- else if and (ne $name "cpu") (regexMatch "^[0-9.]{1,9}m$" $value) }}
Doubt: {{ $path }} is {{ quote $value }}, where m means thousandths. For mebibytes, write {{ trimSuffix "m" $value }}Mi.
{{- end }}
{{- end }}
{{- end }}
{{- end -}}

{{/* The pod's extra lists must contain maps, because other entries would break the pod's YAML. */}}
{{- define "opennebula.checks.extraLists" -}}
{{- $lists := pick .Values "extraEnv" "extraEnvFrom" "extraVolumes" "extraVolumeMounts" "extraInitContainers" "extraContainers" }}
{{- range $name, $list := set $lists "jobs.extraEnv" .Values.jobs.extraEnv }}
{{- with $list }}
{{- $noMaps := list }}
{{- range include "opennebula.tpl" (dict "root" $ "value" .) | fromYamlArray }}
{{- if not (kindIs "map" .) }}{{ $noMaps = append $noMaps . }}{{ end }}
{{- end }}
{{- with $noMaps }}
{{ $name }} must be a list of maps, and has: {{ first . | toString }}. Write each entry as a map: "- {…}".
{{- end }}
{{- end }}
{{- end }}
{{- end -}}

{{/* The kubelet must not kill a front-end that is still stopping. */}}
{{- define "opennebula.checks.gracePeriod" -}}
{{- if lt (int .Values.terminationGracePeriodSeconds) 30 }}
terminationGracePeriodSeconds is {{ int .Values.terminationGracePeriodSeconds }}: must be at least 30, because a stop takes up to 25 s and a killed front-end has to recover.
{{- end }}
{{- end -}}

{{/* Prometheus must scrape the metrics exactly once. */}}
{{- define "opennebula.checks.metrics" -}}
{{- if and .Values.metrics.serviceMonitor.enabled (not .Values.metrics.enabled) }}
metrics.serviceMonitor.enabled is true but metrics.enabled is false: there is no Service to scrape. Set metrics.enabled=true, or use metrics.podMonitor.
{{- end }}
{{- if and .Values.metrics.serviceMonitor.enabled .Values.metrics.podMonitor.enabled }}
metrics.serviceMonitor and metrics.podMonitor are both enabled: all metrics would be scraped twice. Disable one of them.
{{- end }}
{{- end -}}
