{{/*
The alias of the opennebula chart that has this one as its dependency, where it has one: two of them in one release are two
databases. A chart does not know the chart above it; the path of its templates does (…/ALIAS/charts/mariadb/templates).
*/}}
{{- define "mariadb.alias" -}}
{{- $folders := splitList "/" .Template.BasePath -}}
{{- if ge (len $folders) 4 -}}
{{- $above := index $folders (sub (len $folders) 4 | int) -}}
{{- if ne $above "opennebula" }}{{ $above }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* Name of all objects; must match opennebula.mariadb.name of the opennebula chart. */}}
{{- define "mariadb.name" -}}
{{- $alias := include "mariadb.alias" . -}}
{{- $release := ternary (printf "%s-%s" .Release.Name $alias) .Release.Name (ne $alias "") -}}
{{- if gt (len $release) 42 -}}
{{- $release = printf "%s-%s" (trunc 33 $release | trimSuffix "-") (sha256sum $release | trunc 8) -}}
{{- end -}}
{{- printf "%s-mariadb" ($release | trimSuffix "-") -}}
{{- end -}}

{{/* They must never change, because a StatefulSet's selector is immutable. The opennebula chart has the same (opennebula.mariadb.selectorLabels). */}}
{{- define "mariadb.selectorLabels" -}}
{{- $alias := include "mariadb.alias" . -}}
app.kubernetes.io/name: {{ ternary (printf "%s-mariadb" (trunc 55 $alias)) "mariadb" (ne $alias "") | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "mariadb.labels" -}}
{{ include "mariadb.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/component: database
app.kubernetes.io/part-of: opennebula
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{/* The metadata of an object. Call with a dict: root, name; and where there are any: namespace, labels, annotations. */}}
{{- define "mariadb.metadata" -}}
{{- $labels := merge (include "mariadb.labels" .root | fromYaml) (.labels | default dict) (.root.Values.commonLabels | default dict) -}}
{{- $annotations := merge (dict) (.annotations | default dict) (.root.Values.commonAnnotations | default dict) -}}
name: {{ .name | quote }}
namespace: {{ .namespace | default .root.Release.Namespace | quote }}
labels:
  {{- toYaml $labels | nindent 2 }}
{{- with $annotations }}
annotations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{/*
Renders the templates in a value, which is a text, a map or a list. Each text of a map or list is rendered by itself, so that its result stays
a text whatever it contains. Only a template that indents its result is rendered in its place in the YAML. Call with a dict: root, value.
*/}}
{{- define "mariadb.tpl" -}}
{{- $yaml := ternary .value (toYaml .value) (kindIs "string" .value) -}}
{{- if and (contains "{{" $yaml) (not (kindIs "string" .value)) -}}
{{- $json := "" -}}
{{- range regexFindAll `"(\\.|[^"\\])*"|[^"]+` (toJson .value) -1 -}}
{{- $isTemplate := and (contains "{{" .) (hasPrefix `"` .) (not (contains "indent " .)) -}}
{{- $json = print $json (and $isTemplate (tpl (mustFromJson .) $.root | replace "{{" "{{`{{`}}" | toJson) | default .) -}}
{{- end -}}
{{- $yaml = tpl (mustFromJson $json | toYaml) .root -}}
{{- with (printf "value:%s" (nindent 2 $yaml) | fromYaml).Error }}{{ fail (printf "\n  The templates in %s do not give valid YAML: %s\n" (toJson $.value) .) }}{{ end -}}
{{- else if contains "{{" $yaml }}{{ $yaml = tpl $yaml .root }}{{ end -}}
{{- $yaml -}}
{{- end -}}

{{/* Call with a dict: root, image. */}}
{{- define "mariadb.image" -}}
{{- $registry := (.root.Values.global | default dict).imageRegistry | default .image.registry -}}
{{- $name := ternary (printf "%s/%s" $registry .image.repository) .image.repository (not (empty $registry)) -}}
{{- if .image.digest -}}
{{- printf "%s@%s" $name .image.digest -}}
{{- else -}}
{{- printf "%s:%s" $name .image.tag -}}
{{- end -}}
{{- end -}}

{{/* Merges values over a map; null removes a field. Call with a dict: own, values. */}}
{{- define "mariadb.overridden" -}}
{{- $all := mergeOverwrite (deepCopy .own) (deepCopy (.values | default dict)) -}}
{{- range $name, $value := .values -}}
{{- if kindIs "invalid" $value }}{{ $_ := unset $all $name }}{{ end -}}
{{- end -}}
{{- toYaml $all -}}
{{- end -}}

{{/* As YAML: enabled, size, storageClass. The names of chart 0.2.6 take precedence. */}}
{{- define "mariadb.persistence" -}}
{{- $old := .Values.primary.persistence -}}
enabled: {{ ternary .Values.persistence.enabled $old.enabled (kindIs "invalid" $old.enabled) }}
size: {{ $old.size | default .Values.persistence.size }}
storageClass: {{ $old.storageClass | default .Values.persistence.storageClass | default (.Values.global | default dict).storageClass | quote }}
{{- end -}}

{{- define "mariadb.claimName" -}}
{{- .Values.persistence.existingClaim | default (printf "%s-data" (include "mariadb.name" .)) -}}
{{- end -}}
