{{- include "opennebula.defaults" . -}}
{{- with .Values.metrics.podMonitor }}
{{- if .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  {{- include "opennebula.metadata" (dict "root" $ "name" (include "opennebula.monitoringName" (dict "root" $ "namespace" .namespace)) "component" "metrics" "namespace" .namespace "labels" .labels "annotations" .annotations) | nindent 2 }}
spec:
  # The monitor may be in another namespace than the pods.
  namespaceSelector:
    matchNames: [{{ $.Release.Namespace | quote }}]
  selector:
    matchLabels:
      {{- include "opennebula.selectorLabels" $ | nindent 6 }}
  podMetricsEndpoints:
    {{- include "opennebula.metricsEndpoints" (dict "root" $ "port" "health" "values" .) | trim | nindent 4 }}
{{- end }}
{{- end }}
