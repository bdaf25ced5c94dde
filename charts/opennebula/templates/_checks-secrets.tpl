{{/* Checks of passwords and keys. checks.yaml runs them. */}}

{{/* oneadmin's password must have one source, and work in commands. */}}
{{- define "opennebula.checks.adminPassword" -}}
{{- if regexMatch "[\\s\\x00-\\x1f\\x7f]" .Values.opennebula.adminPassword }}
{{ if regexMatch "^[^[:cntrl:] ]+\r?\n$" .Values.opennebula.adminPassword }}Doubt: {{ end }}opennebula.adminPassword contains a space or a control character, which breaks commands and logins. Choose another password, preferably in a Secret (opennebula.existingSecret).
{{- end }}
{{- if and .Values.opennebula.adminPassword .Values.opennebula.existingSecret }}
opennebula.adminPassword and opennebula.existingSecret ({{ quote .Values.opennebula.existingSecret }}) are both set. Remove adminPassword.
{{- end }}
{{- end -}}

{{/* Each value in the generated Secret needs a key of its own. */}}
{{- define "opennebula.checks.secretKeys" -}}
{{- if not .Values.opennebula.existingSecret }}
{{- $names := list }}
{{- $keys := .Values.opennebula.existingSecretKeys }}
{{- /* The loop goes over the names, because a key that is null is missing from the map. */}}
{{- range $name := list "password" "oneKey" "fireedgeKey" "serveradminSecret" "sshPrivateKey" }}
{{- $key := get $keys $name }}
{{- $names = append $names $key }}
{{- if not $key }}
opennebula.existingSecretKeys.{{ $name }} is empty, and so is opennebula.existingSecret: only your own Secret may lack a key.
{{- end }}
{{- end }}
{{- if ne (len (uniq $names)) (len $names) }}
opennebula.existingSecretKeys names one key twice: each value needs its own key.
{{- end }}
{{- end }}
{{- end -}}

{{/* Variables must not contain secrets, because everyone who can read pods would see them. */}}
{{- define "opennebula.checks.secretValues" -}}
{{- $variables := dict "extraEnv" (include "opennebula.variables" (dict "root" . "value" .Values.extraEnv) | fromJsonArray) }}
{{- range $service, $list := .Values.services.environment }}{{ $_ := set $variables (print "services.environment." $service) $list }}{{ end }}
{{- range $name, $list := $variables }}
{{- range $list }}
{{- if include "opennebula.isSensitive" (dict "name" (toString .name) "value" .value) }}
{{ if eq $name "extraEnv" }}Doubt: {{ end }}{{ $name }} has a password, key or token in clear text: {{ .name | default "" }}. Put it into a Secret and use valueFrom: {secretKeyRef: {name: …, key: …}}.
{{- end }}
{{- end }}
{{- end }}
{{- if and .Values.mariadb.enabled .Values.mariadb.extraEnv }}
{{- $database := set (omit .Subcharts.mariadb "Template") "Template" .Template }}
{{- range include "mariadb.tpl" (dict "root" $database "value" .Values.mariadb.extraEnv) | fromYamlArray }}
{{- if and (kindIs "map" .) (regexMatch "(?i)PASSW|SECRET|TOKEN|CREDENTIAL|PRIVATE" (toString .name)) (not (regexMatch "(?i)_FILE$" (toString .name))) .value }}
Doubt: mariadb.extraEnv has a password or the like in clear text, the value of {{ .name }}. Put it into a Secret, and write valueFrom: {secretKeyRef: {name: …, key: …}} instead of value.
{{- end }}
{{- end }}
{{- end }}
{{- end -}}
