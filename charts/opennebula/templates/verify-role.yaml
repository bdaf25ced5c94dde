{{- include "opennebula.defaults" . -}}
{{- if .Values.jobs.rbac }}
{{- $fullname := include "opennebula.fullname" . }}
{{- $metadata := dict "root" . "name" (printf "%s-verify" $fullname) "component" "verify" }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "opennebula.metadata" $metadata | nindent 2 }}
automountServiceAccountToken: false
---
# Lets the pod of `helm test` name the release's ConfigMap as its owner. Helm does not uninstall that pod, and Kubernetes then does.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "opennebula.metadata" $metadata | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [configmaps], resourceNames: [{{ quote $fullname }}], verbs: [get]}
  # Some clusters let only those set an owner who may delete the object.
  - {apiGroups: [""], resources: [pods], resourceNames: [{{ quote $metadata.name }}], verbs: [patch, delete]}
---
{{ include "opennebula.roleBinding" (merge (dict "account" (.Values.jobs.serviceAccountName | default $metadata.name)) $metadata) }}
{{- end }}
