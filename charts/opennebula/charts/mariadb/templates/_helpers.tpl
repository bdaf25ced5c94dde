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

{{/* The selector labels must never change, because a StatefulSet's selector is immutable. opennebula.mariadb.selectorLabels has the same. */}}
{{- define "mariadb.selectorLabels" -}}
{{- $alias := include "mariadb.alias" . -}}
app.kubernetes.io/name: {{ ternary (printf "%s-mariadb" (trunc 55 $alias)) "mariadb" (ne $alias "") | quote }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{/* The standard labels of an object. */}}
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
{{- $json := include "mariadb.renderTexts" . -}}
{{- $yaml = tpl (mustFromJson $json | toYaml) .root -}}
{{- with (printf "value:%s" (nindent 2 $yaml) | fromYaml).Error }}{{ fail (printf "\n  The templates in %s do not give valid YAML: %s\n" (toJson $.value) .) }}{{ end -}}
{{- else if contains "{{" $yaml }}{{ $yaml = tpl $yaml .root }}{{ end -}}
{{- $yaml -}}
{{- end -}}

{{/*
As JSON: a value with the templates in its keys and texts rendered. Braces in the results are escaped, because mariadb.tpl renders the whole value
once more. Call with a dict: root, value.
*/}}
{{- define "mariadb.renderTexts" -}}
{{- if kindIs "map" .value -}}
{{- $map := dict -}}
{{- range $key, $value := .value -}}
{{- $key = include "mariadb.renderTexts" (dict "root" $.root "value" $key) | mustFromJson -}}
{{- $_ := set $map $key (include "mariadb.renderTexts" (dict "root" $.root "value" $value) | mustFromJson) -}}
{{- end -}}
{{- toJson $map -}}
{{- else if kindIs "slice" .value -}}
{{- $list := list -}}
{{- range .value }}{{ $list = append $list (include "mariadb.renderTexts" (dict "root" $.root "value" .) | mustFromJson) }}{{ end -}}
{{- toJson $list -}}
{{- else if and (kindIs "string" .value) (contains "{{" .value) (not (contains "indent " .value)) -}}
{{- tpl .value .root | replace "{{" "{{`{{`}}" | toJson -}}
{{- else -}}
{{- toJson .value -}}
{{- end -}}
{{- end -}}

{{/* The reference of an image, by digest or else by tag. Call with a dict: root, image. */}}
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

{{/* The claim for /var/lib/mysql. */}}
{{- define "mariadb.claimName" -}}
{{- .Values.persistence.existingClaim | default (printf "%s-data" (include "mariadb.name" .)) -}}
{{- end -}}

{{/* As JSON: the annotations of a claim. With persistence.retain, neither Helm nor Argo CD deletes the claim. */}}
{{- define "mariadb.claimAnnotations" -}}
{{- $annotations := dict }}
{{- if .Values.persistence.retain }}
{{- $annotations = dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Delete=false,Prune=false" }}
{{- end }}
{{- merge $annotations (.Values.persistence.annotations | default dict) | toJson }}
{{- end -}}

{{/* The Secret with the server's certificate, if it has one. It must match opennebula.mariadb.certificateSecret of the parent chart. */}}
{{- define "mariadb.certificateSecret" -}}
{{- if .Values.tls.enabled -}}
{{- $name := include "mariadb.name" . -}}
{{- .Values.tls.existingSecret | default (ternary (printf "%s-tls" $name) $name (eq .Values.auth.existingSecret $name)) -}}
{{- end -}}
{{- end -}}

{{/*
As YAML: labels and annotations that keep a service mesh out, because its proxy never becomes ready in a pod that may connect to nothing. A pod
without a volume keeps the labels of earlier charts, because its replacement would lose the database.
*/}}
{{- define "mariadb.meshOptOut" -}}
{{- if and (include "mariadb.persistence" . | fromYaml).enabled .Values.networkPolicy.enabled (not .Values.networkPolicy.extraEgress) -}}
labels:
  sidecar.istio.io/inject: "false"
  istio.io/dataplane-mode: none
annotations:
  linkerd.io/inject: disabled
{{- end -}}
{{- end -}}

{{/* The node selector. "auto" is the architecture of the front-end's default image, if that image has only one. */}}
{{- define "mariadb.nodeSelector" -}}
{{- $nodeSelector := deepCopy .Values.nodeSelector }}
{{- if eq (get $nodeSelector "kubernetes.io/arch") "auto" }}
{{- $architectures := index .Chart.Annotations "opennebula-kubernetes/architectures" | fromJsonArray }}
{{- $_ := unset $nodeSelector "kubernetes.io/arch" }}
{{- if eq (len $architectures) 1 }}{{ $_ = set $nodeSelector "kubernetes.io/arch" (first $architectures) }}{{ end }}
{{- end }}
{{- toYaml $nodeSelector }}
{{- end -}}

{{/* The restricted security context of the pod, with the user's changes. */}}
{{- define "mariadb.podSecurityContext" -}}
{{- $own := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- /* 999 is the mysql user of the official image. OpenShift assigns the ids by namespace, and would refuse these. */}}
{{- if not .Values.global.openshift.enabled }}
{{- $own = merge $own (dict "runAsUser" 999 "runAsGroup" 999 "fsGroup" 999) }}
{{- end }}
{{- include "mariadb.overridden" (dict "own" $own "values" .Values.podSecurityContext) }}
{{- end -}}

{{/* The restricted security context of a container, with the user's changes. */}}
{{- define "mariadb.containerSecurityContext" -}}
{{- $restricted := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) -}}
{{- include "mariadb.overridden" (dict "own" $restricted "values" .Values.securityContext) -}}
{{- end -}}
