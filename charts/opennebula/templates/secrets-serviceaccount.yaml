{{- include "opennebula.defaults" . -}}
{{- if include "opennebula.hasSecretsJob" . }}
{{- $annotations := include "opennebula.secretsHook" (dict "root" . "weight" "-5") | fromYaml }}
{{- /* They can give it the front-end's identity for the repository. */}}
{{- if .Values.restore.snapshot }}{{ $annotations = merge $annotations .Values.serviceAccount.annotations }}{{ end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "opennebula.metadata" (dict "root" . "name" (printf "%s-secrets" (include "opennebula.fullname" .)) "component" "secrets" "annotations" $annotations) | nindent 2 }}
automountServiceAccountToken: false
{{- end }}
