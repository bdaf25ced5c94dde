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
files has {{ $bytes }} bytes of content, but a Secret holds 1 MiB. Put large files on a volume and mount it (extraVolumes, extraVolumeMounts).
{{- end }}
{{- end -}}

{{/* config must not have a setting that another value sets together with a Kubernetes object. */}}
{{- define "opennebula.checks.config" -}}
{{- if hasKey (.Values.config.monitord | default dict) "NETWORK/PORT" }}
config.monitord has NETWORK/PORT: set monitord.port instead, which also configures the Service.
{{- end }}
{{- if hasKey (.Values.config.sunstone | default dict) "max_upload_file_size" }}
config.sunstone has max_upload_file_size: set uploads.maxSize instead, which also requests the disk space.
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
