{{- include "opennebula.defaults" . -}}
{{- with .Values.metrics.dashboard }}
{{- if .enabled }}
{{- $fullname := include "opennebula.fullname" $ }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "opennebula.metadata" (dict "root" $ "name" (printf "%s-dashboard" (include "opennebula.monitoringName" (dict "root" $ "namespace" .namespace))) "component" "metrics" "namespace" .namespace "labels" .labels "annotations" .annotations) | nindent 2 }}
data:
  {{ $.Release.Namespace }}-{{ $fullname }}.json: |
    {{- include "opennebula.dashboard" (dict "root" $ "file" "files/dashboard.json") | nindent 4 }}
  {{- if $.Values.metrics.opennebula.enabled }}
  {{ $.Release.Namespace }}-{{ $fullname }}-cloud.json: |
    {{- include "opennebula.dashboard" (dict "root" $ "file" "files/dashboard-cloud.json") | nindent 4 }}
  {{- end }}
{{- end }}
{{- end }}
