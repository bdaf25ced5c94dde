{{- include "opennebula.defaults" . -}}
{{- if include "opennebula.hasStandby" . }}
{{- $name := printf "%s-route" (include "opennebula.fullname" .) -}}
# Lets the sidecar of a front-end label the pods of this release, and follow their rolling update.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "opennebula.metadata" (dict "root" . "name" $name "component" "front-end") | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [pods]
    resourceNames: [{{ include "opennebula.podNames" . | replace "," ", " }}]
    verbs: [get, patch]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [{{ include "opennebula.fullname" . | quote }}]
    verbs: [get]
---
{{ include "opennebula.roleBinding" (dict "root" . "name" $name "component" "front-end" "account" (include "opennebula.serviceAccountName" .)) }}
{{- end }}
