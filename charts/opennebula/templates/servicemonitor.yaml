{{- include "opennebula.defaults" . -}}
{{- with .Values.metrics.serviceMonitor }}
{{- if and $.Values.metrics.enabled .enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "opennebula.metadata" (dict "root" $ "name" (include "opennebula.monitoringName" (dict "root" $ "namespace" .namespace)) "component" "metrics" "namespace" .namespace "labels" .labels "annotations" .annotations) | nindent 2 }}
spec:
  # The monitor may be in another namespace than the pods.
  namespaceSelector:
    matchNames: [{{ $.Release.Namespace | quote }}]
  selector:
    matchLabels:
      {{- include "opennebula.componentLabels" (dict "root" $ "component" "metrics") | nindent 6 }}
  endpoints:
    {{- include "opennebula.metricsEndpoints" (dict "root" $ "port" "metrics" "values" .) | trim | nindent 4 }}
{{- end }}
{{- end }}
