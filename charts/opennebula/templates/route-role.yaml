{{- include "opennebula.defaults" . -}}
{{- if include "opennebula.hasStandby" . }}
{{- $name := printf "%s-route" (include "opennebula.fullname" .) -}}
# Lets the sidecar of a front-end label the pods of this release.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "opennebula.metadata" (dict "root" . "name" $name "component" "front-end") | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [pods]
    resourceNames: [{{ include "opennebula.podNames" . | replace "," ", " }}]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "opennebula.metadata" (dict "root" . "name" $name "component" "front-end") | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "opennebula.serviceAccountName" . | quote }}
    namespace: {{ .Release.Namespace | quote }}
{{- end }}
