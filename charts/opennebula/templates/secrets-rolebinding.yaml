{{- include "opennebula.defaults" . -}}
{{- if include "opennebula.made" . }}
{{- $name := printf "%s-secrets" (include "opennebula.fullname" .) -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "opennebula.metadata" (dict "root" . "name" $name "component" "secrets" "annotations" (include "opennebula.secretsHook" (dict "root" . "weight" "-5") | fromYaml)) | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "opennebula.secretsAccount" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
