{{- include "opennebula.defaults" . -}}
{{- $address := include "opennebula.address" . | fromYaml -}}
{{- if eq $address.from "loadBalancer" }}
{{- $name := printf "%s-discover" (include "opennebula.fullname" .) -}}
# Lets the init container read the address of this Service.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "opennebula.metadata" (dict "root" . "name" $name "component" "front-end") | nindent 2 }}
rules:
  - apiGroups: [""]
    resources: [services]
    resourceNames: [{{ $address.service }}]
    verbs: [get, watch]
---
{{ include "opennebula.roleBinding" (dict "root" . "name" $name "component" "front-end" "account" (include "opennebula.serviceAccountName" .)) }}
{{- end }}
