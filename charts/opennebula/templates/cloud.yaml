{{- include "opennebula.defaults" . -}}
{{- if include "opennebula.cloud.isDeclared" . }}
{{- $file := dict "cloud" .Values.cloud | toJson }}
{{- if gt (len $file) 786432 }}{{ fail "\n  cloud has more than 768 KiB, which is the limit. Apply a part with `onepod cloud apply --file -`.\n" }}{{ end }}
# A Secret, because an attribute may contain a password.
apiVersion: v1
kind: Secret
metadata:
  {{- include "opennebula.metadata" (dict "root" . "name" (printf "%s-declared" (include "opennebula.fullname" .)) "component" "front-end") | nindent 2 }}
type: Opaque
data:
  cloud.yaml: {{ b64enc $file }}
{{- end }}
