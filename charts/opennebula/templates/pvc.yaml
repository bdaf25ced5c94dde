{{- include "opennebula.defaults" . -}}
{{/* The claims are objects of their own, because a StatefulSet's claim templates are immutable, and their volumes could not grow. */}}
{{- range include "opennebula.volumeClaims" . | fromJsonArray }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- $annotations := include "opennebula.claimAnnotations" $ | fromJson }}
  {{- include "opennebula.metadata" (dict "root" $ "name" .name "component" "front-end" "annotations" $annotations) | nindent 2 }}
spec:
  accessModes:
    {{- toYaml .accessModes | nindent 4 }}
  {{- with .storageClass | default ($.Values.global | default dict).storageClass }}
  storageClassName: {{ ternary "" . (eq . "-") | quote }}
  {{- end }}
  {{- with .dataSource }}
  dataSource:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  resources:
    requests:
      storage: {{ .size }}
{{- end }}
