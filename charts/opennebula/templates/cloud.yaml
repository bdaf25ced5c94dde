{{- include "opennebula.defaults" . -}}
{{- if include "opennebula.cloud.isDeclared" . }}
{{- $file := dict "cloud" .Values.cloud | toJson }}
{{- include "opennebula.cloud.checkSize" (dict "root" . "file" $file) }}
# A Secret, because an attribute may contain a password.
apiVersion: v1
kind: Secret
metadata:
  {{- /* A client-side apply copies the object into an annotation, which can have 256 KiB. */}}
  {{- $annotations := ternary (dict "argocd.argoproj.io/sync-options" "ServerSideApply=true") dict (gt (len $file) 150000) }}
  {{- include "opennebula.metadata" (dict "root" . "name" (include "opennebula.cloud.secret" .) "component" "front-end" "annotations" $annotations) | nindent 2 }}
type: Opaque
data:
  cloud.yaml: {{ b64enc $file }}
{{- end }}
