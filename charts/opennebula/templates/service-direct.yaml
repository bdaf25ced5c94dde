{{- include "opennebula.defaults" . -}}
{{- if .Values.apiProxy.enabled }}
# Leads to the active front-end, for the API proxy and for the clients that must not wait behind it.
apiVersion: v1
kind: Service
metadata:
  {{- include "opennebula.metadata" (dict "root" . "name" (include "opennebula.directService" (dict "root" . "name" "api")) "component" "front-end") | nindent 2 }}
spec:
  type: ClusterIP
  selector:
    {{- include "opennebula.selectorLabels" . | nindent 4 }}
    {{- if include "opennebula.hasStandby" . }}
    opennebula-role: active
    {{- end }}
  ports:
    {{- range $name, $port := set (include "opennebula.apiProxy.ports" . | fromYaml) "health" 8080 }}
    - name: {{ $name }}
      port: {{ $port }}
      targetPort: {{ $name }}
    {{- end }}
{{- end }}
