{{- include "opennebula.defaults" . -}}
{{- with .Values.metrics.prometheusRule }}
{{- if .enabled }}
{{- $groups := concat (include "opennebula.alerts.groups" $ | fromJsonArray) (.additionalGroups | default list) }}
{{- if $groups }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "opennebula.metadata" (dict "root" $ "name" (include "opennebula.monitoringName" (dict "root" $ "namespace" .namespace)) "component" "metrics" "namespace" .namespace "labels" .labels "annotations" .annotations) | nindent 2 }}
spec:
  groups:
    {{- toYaml $groups | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
