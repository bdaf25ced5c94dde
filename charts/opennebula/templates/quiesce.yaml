{{- include "opennebula.defaults" . -}}
{{- if and .Values.upgrade.quiesce.enabled .Values.secretsJob.hook }}
{{- $fullname := include "opennebula.fullname" . }}
# Asks the running OpenNebula, or else its database, whether it can be replaced by this release, and lets it finish what it does. Helm ends
# the upgrade or the rollback if this fails.
apiVersion: batch/v1
kind: Job
metadata:
  {{- $events := ternary "pre-rollback" "pre-upgrade,pre-rollback" (empty (include "opennebula.installed.mayRestart" .)) }}
  {{- $annotations := include "opennebula.reportingHook" (dict "events" $events "weight" "10") | fromYaml }}
  {{- include "opennebula.metadata" (dict "root" . "name" (printf "%s-quiesce" $fullname) "component" "verify" "annotations" $annotations) | nindent 2 }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: {{ add .Values.upgrade.quiesce.timeout 120 }}
  ttlSecondsAfterFinished: 86400
  template:
    {{- include "opennebula.jobPod" (dict "root" . "component" "verify" "labels" (dict "opennebula-job" "quiesce") "spec" (include "opennebula.quiesce.podSpec" .)) | nindent 4 }}
{{- end }}
