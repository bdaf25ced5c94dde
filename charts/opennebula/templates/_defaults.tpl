{{/*
What null means in the values: the default. Helm removes a value that is null, whether on purpose or because everything below
its name is a comment ("ssh:" and nothing else), and a template that reads a member of a removed group fails. Every template
begins with this, NOTES.txt and the test included. The exceptions are in files/defaults.json, which is generated from
values.yaml, under "cleared": lists, maps and optional keys of a Secret, which null empties.
*/}}
{{- define "opennebula.defaults" -}}
{{- /* Filling is slow. All templates of a chart share their context, so the first call does it for all. */ -}}
{{- if not .defaultsAreFilled -}}
{{- $_ := set . "defaultsAreFilled" true -}}
{{- $file := .Files.Get "files/defaults.json" | fromJson -}}
{{- include "opennebula.fill" (dict "values" .Values "defaults" $file.values "cleared" $file.cleared "path" "") -}}
{{- include "opennebula.respell" . -}}
{{- include "opennebula.backup.useOwnClaim" . -}}
{{- if eq .Values.move.phase "import" }}{{ $_ := set .Values.maintenance "enabled" true }}{{ end -}}
{{- if .Values.move.phase }}{{ $_ := set .Values.networkPolicy "clients" (list (dict "podSelector" dict)) }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* Fills in the defaults of one group of values. Call with a dict: values, defaults, cleared, path (of the group, with a dot at its end). */}}
{{- define "opennebula.fill" -}}
{{- range $name, $default := .defaults -}}
{{- $path := printf "%s%s" $.path $name -}}
{{- $value := index $.values $name -}}
{{- if and (kindIs "invalid" $value) (not (kindIs "invalid" $default)) -}}
{{- if not (has $path $.cleared) }}{{ $value = deepCopy $default -}}
{{- else if kindIs "map" $default }}{{ $value = dict -}}
{{- else if kindIs "slice" $default }}{{ $value = list -}}
{{- else }}{{ $value = "" -}}
{{- end -}}
{{- $_ := set $.values $name $value -}}
{{- else if and (kindIs "map" $default) (kindIs "map" $value) -}}
{{- $group := dict "values" $value "defaults" $default "cleared" $.cleared "path" (printf "%s." $path) -}}
{{- if has $path $.cleared }}{{ include "opennebula.dropNulls" $group }}{{ else }}{{ include "opennebula.fill" $group }}{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Removes the nulls that Helm has left in a map with defaults, as it does with --reuse-values. Call with a dict: values, defaults. */}}
{{- define "opennebula.dropNulls" -}}
{{- range $name, $value := and .defaults .values -}}
{{- if kindIs "invalid" $value }}{{ $_ := unset $.values $name }}{{ end -}}
{{- if kindIs "map" $value }}{{ include "opennebula.dropNulls" (dict "values" $value "defaults" (get $.defaults $name | default dict)) }}{{ end -}}
{{- end -}}
{{- end -}}
