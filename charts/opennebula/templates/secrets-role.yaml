{{- include "opennebula.defaults" . -}}
{{- with include "opennebula.generatedSecrets" . | fromYaml }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "opennebula.metadata" (dict "root" $ "name" (printf "%s-secrets" (include "opennebula.fullname" $)) "component" "secrets" "annotations" (include "opennebula.secretsHook" (dict "root" $ "weight" "-5") | fromYaml)) | nindent 2 }}
rules:
  # The permission to create cannot be restricted to names …
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  # … but reading and changing can.
  - apiGroups: [""]
    resources: [secrets]
    resourceNames:
      {{- keys . | sortAlpha | toYaml | nindent 6 }}
    verbs: [get, patch]
  # They show whether a missing Secret has existed.
  {{- range $resource, $list := include "opennebula.secrets.dependentNames" $ | fromJson }}
  - {apiGroups: [""], resources: [{{ $resource }}], resourceNames: {{ toJson $list }}, verbs: [get]}
  {{- end }}
{{- end }}
