{{- include "mariadb.defaults" . -}}
{{- $persistence := include "mariadb.persistence" . | fromYaml -}}
{{- if and $persistence.enabled (not .Values.persistence.existingClaim) }}
# Not a template of the StatefulSet, because those are immutable and the volume could not grow.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  {{- include "mariadb.metadata" (dict "root" . "name" (include "mariadb.claimName" .) "annotations" (include "mariadb.claimAnnotations" . | fromJson)) | nindent 2 }}
spec:
  accessModes:
    {{- toYaml .Values.persistence.accessModes | nindent 4 }}
  {{- with $persistence.storageClass }}
  storageClassName: {{ ternary "" . (eq . "-") | quote }}
  {{- end }}
  {{- with .Values.persistence.dataSource }}
  dataSource:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  resources:
    requests:
      storage: {{ $persistence.size }}
{{- end }}
