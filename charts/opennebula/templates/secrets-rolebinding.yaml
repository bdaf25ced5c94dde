{{- include "opennebula.defaults" . -}}
{{- if include "opennebula.generatedSecrets" . }}
{{- $name := printf "%s-secrets" (include "opennebula.fullname" .) -}}
{{- $hook := include "opennebula.secretsHook" (dict "root" . "weight" "-5") | fromYaml -}}
{{ include "opennebula.roleBinding" (dict "root" . "name" $name "component" "secrets" "annotations" $hook "account" (include "opennebula.secretsAccount" .)) }}
{{- end }}
