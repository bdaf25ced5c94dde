{{- include "opennebula.defaults" . -}}
{{- if include "opennebula.hasSecretsJob" . }}
{{- $name := printf "%s-secrets" (include "opennebula.fullname" $) -}}
{{- $arguments := list "secrets" (printf "--namespace=%s" $.Release.Namespace) }}
{{- range $label, $value := dict "name" (include "opennebula.name" $) "instance" $.Release.Name "part-of" "opennebula" }}
{{- $arguments = append $arguments (printf "--label=app.kubernetes.io/%s=%s" $label $value) }}
{{- end }}
{{- range $secret, $keys := include "opennebula.made" . | fromYaml }}
{{- range $key, $kind := $keys }}
{{- /* What follows the colon is for a restore, and the first images refuse it. */}}
{{- if not $.Values.restore.snapshot }}{{ $kind = splitList ":" $kind | first }}{{ end }}
{{- $arguments = append $arguments (printf "--key=%s/%s=%s" $secret $key $kind) }}
{{- end }}
{{- end }}
{{- /* The name contains a hash of the specification, because a Job is immutable. */}}
{{- $spec := include "opennebula.secretsJobSpec" (dict "root" $ "arguments" $arguments) }}
# Creates missing Secrets and keys before all other objects. With restore.snapshot, it checks that request.
apiVersion: batch/v1
kind: Job
metadata:
  {{- $annotations := include "opennebula.secretsHook" (dict "root" $ "weight" "0") | fromYaml }}
  {{- if $.Values.secretsJob.hook }}
  {{- /* Helm prints the log if the Job fails. */}}
  {{- $_ := set $annotations "helm.sh/hook-output-log-policy" "hook-failed" }}
  {{- end }}
  {{- include "opennebula.metadata" (dict "root" $ "name" (printf "%s-%s" $name ($spec | sha256sum | trunc 8)) "component" "secrets" "annotations" $annotations) | nindent 2 }}
spec:
  {{- $spec | nindent 2 }}
{{- end }}
