{{- include "opennebula.defaults" . -}}
{{- if and (include "opennebula.backup.enabled" .) .Values.backup.drill.schedule }}
# Restores the last backup into a database that exists only for this purpose. The front-end reports the result.
apiVersion: batch/v1
kind: CronJob
metadata:
  {{- include "opennebula.metadata" (dict "root" . "name" (printf "%s-drill" (include "opennebula.fullname" .)) "component" "drill") | nindent 2 }}
spec:
  schedule: {{ .Values.backup.drill.schedule | quote }}
  concurrencyPolicy: Forbid
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 1
  jobTemplate:
    spec:
      backoffLimit: 0
      activeDeadlineSeconds: 43200
      template:
        {{- include "opennebula.drill.pod" (dict "root" . "arguments" (list "drill")) | nindent 8 }}
{{- end }}
