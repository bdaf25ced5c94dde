{{- include "opennebula.defaults" . -}}
{{- if include "opennebula.hasSecretsJob" . }}
{{- $spec := include "opennebula.secretsJobSpec" (dict "root" . "arguments" (include "opennebula.secrets.arguments" . | fromJsonArray)) }}
# Creates missing Secrets and keys before all other objects. With restore.snapshot, it checks that request.
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* The name contains a hash of the specification, because a Job is immutable. */}}
  {{- $name := printf "%s-secrets-%s" (include "opennebula.fullname" .) (sha256sum $spec | trunc 8) }}
  {{- $annotations := include "opennebula.secretsHook" (dict "root" . "weight" "0") | fromYaml }}
  {{- if .Values.secretsJob.hook }}
  {{- /* Helm prints the log if the Job fails. */}}
  {{- $_ := set $annotations "helm.sh/hook-output-log-policy" "hook-failed" }}
  {{- end }}
  {{- include "opennebula.metadata" (dict "root" . "name" $name "component" "secrets" "annotations" $annotations) | nindent 2 }}
spec:
  {{- $spec | nindent 2 }}
{{- end }}
