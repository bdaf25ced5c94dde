{{/* Helpers for the Prometheus and Grafana resources. */}}

{{/* Unique name for an object in another namespace. Call with a dict: root, namespace. */}}
{{- define "opennebula.monitoringName" -}}
{{- $fullname := include "opennebula.fullname" .root -}}
{{- if has .namespace (list "" .root.Release.Namespace) -}}
{{- $fullname -}}
{{- else -}}
{{- printf "%s-%s" .root.Release.Namespace $fullname -}}
{{- end -}}
{{- end -}}

{{/* The port of /metrics/opennebula, if it has its own. */}}
{{- define "opennebula.objectMetricsPort" -}}
{{- with .Values.metrics.opennebula -}}
{{- if and .enabled (ne (int .port) 8080) }}{{ int .port }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* The endpoints of a ServiceMonitor or a PodMonitor, as YAML list. Call with a dict: root, port (its name), values (of the monitor). */}}
{{- define "opennebula.metricsEndpoints" -}}
{{- $ports := dict "/metrics" .port -}}
{{- if .root.Values.metrics.opennebula.enabled -}}
{{- $_ := set $ports "/metrics/opennebula" (ternary .port "object-metrics" (empty (include "opennebula.objectMetricsPort" .root))) -}}
{{- end -}}
{{- range $path, $port := $ports }}
- port: {{ $port }}
  path: {{ $path }}
  interval: {{ $.values.interval }}
  {{- with $.values.scrapeTimeout }}
  scrapeTimeout: {{ . }}
  {{- end }}
  relabelings:
    # The operator calls a label after the Service, and onepod one after oned and the others: without this theirs would be
    # renamed to exported_service, and no alert and no graph would find them.
    - action: labeldrop
      regex: service
    {{- with $.values.relabelings }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with $.values.metricRelabelings }}
  metricRelabelings:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
{{- end -}}
