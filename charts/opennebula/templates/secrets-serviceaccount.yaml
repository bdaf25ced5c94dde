{{- include "opennebula.defaults" . -}}
{{- if include "opennebula.hasSecretsJob" . }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- $annotations := include "opennebula.secretsHook" (dict "root" . "weight" "-5") | fromYaml }}
  {{- if .Values.restore.snapshot }}
  {{- /* These annotations give the Job the front-end's access to the backup repository. */}}
  {{- $annotations = merge $annotations .Values.serviceAccount.annotations }}
  {{- end }}
  {{- include "opennebula.metadata" (dict "root" . "name" (printf "%s-secrets" (include "opennebula.fullname" .)) "component" "secrets" "annotations" $annotations) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
