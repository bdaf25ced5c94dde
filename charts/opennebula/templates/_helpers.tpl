{{/*
Names, metadata, images, and the parts that every pod shares. Nothing here generates a value: two renders are equal.
What belongs to one concern is in a file of its own: _storage.tpl, _database.tpl, _environment.tpl, _service.tpl, _secrets.tpl.
*/}}

{{/* A name of at most a number of letters; one that is cut gets a checksum, so that two that begin alike stay two. Call with a dict: name, most. */}}
{{- define "opennebula.shortened" -}}
{{- if le (len .name) (int .most) -}}
{{- .name | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" (trunc (int (sub .most 9)) .name | trimSuffix "-") (sha256sum .name | trunc 8) -}}
{{- end -}}
{{- end -}}

{{/*
The alias under which another chart has this one as a dependency; empty without. Helm puts it in the place of the chart's name. Two
aliases in one release must not share an object, so every name has the alias in it.
*/}}
{{- define "opennebula.alias" -}}
{{- if ne .Chart.Name "opennebula" }}{{ .Chart.Name }}{{ end -}}
{{- end -}}

{{/* Prefix of the database's objects: release and alias. */}}
{{- define "opennebula.releaseName" -}}
{{- $alias := include "opennebula.alias" . -}}
{{- ternary (printf "%s-%s" .Release.Name $alias) .Release.Name (ne $alias "") -}}
{{- end -}}

{{/* The prefix of the front-end's objects. It has at most 43 characters, because the longest name, …-monitord-node-30124, must fit into 63. */}}
{{- define "opennebula.fullname" -}}
{{- $name := include "opennebula.name" . -}}
{{- $full := printf "%s-%s" .Release.Name $name -}}
{{- if .Values.fullnameOverride -}}
{{- $full = .Values.fullnameOverride -}}
{{- else if and (contains $name .Release.Name) (not (include "opennebula.alias" .)) -}}
{{- $full = .Release.Name -}}
{{- end -}}
{{- include "opennebula.shortened" (dict "name" $full "most" 43) -}}
{{- end -}}

{{/* The value of the label app.kubernetes.io/name. */}}
{{- define "opennebula.name" -}}
{{- .Values.nameOverride | default .Chart.Name -}}
{{- end -}}

{{/* Selector labels of the front-end's pods. They must never change, because a StatefulSet's selector is immutable. */}}
{{- define "opennebula.selectorLabels" -}}
{{- include "opennebula.componentLabels" (dict "root" . "component" "front-end") -}}
{{- end -}}

{{/* The labels that select a component of the release. Call with a dict: root, component. */}}
{{- define "opennebula.componentLabels" -}}
app.kubernetes.io/name: {{ include "opennebula.name" .root | quote }}
app.kubernetes.io/instance: {{ .root.Release.Name | quote }}
app.kubernetes.io/component: {{ .component }}
{{- end -}}

{{/* The standard labels of an object. Call with a dict: root, component. */}}
{{- define "opennebula.labels" -}}
{{ include "opennebula.componentLabels" . }}
{{- with .root }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/part-of: opennebula
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}
{{- end -}}

{{/*
The metadata of an object. Call with a dict: root, name, component; and where there are any: namespace, labels, annotations.
The standard labels win over those of the values.
*/}}
{{- define "opennebula.metadata" -}}
{{- $labels := include "opennebula.labels" . | fromYaml -}}
{{- $labels = merge $labels (.labels | default dict) (.root.Values.commonLabels | default dict) -}}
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
{{- define "opennebula.tpl" -}}
{{- $yaml := ternary .value (toYaml .value) (kindIs "string" .value) -}}
{{- if and (contains "{{" $yaml) (not (kindIs "string" .value)) -}}
{{- $json := include "opennebula.renderTexts" . -}}
{{- $yaml = tpl (mustFromJson $json | toYaml) .root -}}
{{- with (printf "value:%s" (nindent 2 $yaml) | fromYaml).Error }}{{ fail (printf "\n  The templates in %s do not give valid YAML: %s\n" (toJson $.value) .) }}{{ end -}}
{{- else if contains "{{" $yaml }}{{ $yaml = tpl $yaml .root }}{{ end -}}
{{- $yaml -}}
{{- end -}}

{{/*
As JSON: a value with the templates in its keys and texts rendered. Braces in the results are escaped, because opennebula.tpl renders the whole value
once more. Call with a dict: root, value.
*/}}
{{- define "opennebula.renderTexts" -}}
{{- if kindIs "map" .value -}}
{{- $map := dict -}}
{{- range $key, $value := .value -}}
{{- $key = include "opennebula.renderTexts" (dict "root" $.root "value" $key) | mustFromJson -}}
{{- $_ := set $map $key (include "opennebula.renderTexts" (dict "root" $.root "value" $value) | mustFromJson) -}}
{{- end -}}
{{- toJson $map -}}
{{- else if kindIs "slice" .value -}}
{{- $list := list -}}
{{- range .value }}{{ $list = append $list (include "opennebula.renderTexts" (dict "root" $.root "value" .) | mustFromJson) }}{{ end -}}
{{- toJson $list -}}
{{- else if and (kindIs "string" .value) (contains "{{" .value) (not (contains "indent " .value)) -}}
{{- tpl .value .root | replace "{{" "{{`{{`}}" | toJson -}}
{{- else -}}
{{- toJson .value -}}
{{- end -}}
{{- end -}}

{{/* As JSON: the rendered entries of a value such as extraEnv. checks.yaml reports entries that are not maps. Call with a dict: root, value. */}}
{{- define "opennebula.variables" -}}
{{- $variables := list -}}
{{- range include "opennebula.tpl" . | fromYamlArray -}}
{{- if kindIs "map" . }}{{ $variables = append $variables . }}{{ end -}}
{{- end -}}
{{- toJson $variables -}}
{{- end -}}

{{/* Not empty if a value such as extraEnv has a variable whose name matches a pattern. Call with a dict: root, value, pattern. */}}
{{- define "opennebula.hasVariable" -}}
{{- range include "opennebula.variables" . | fromJsonArray -}}
{{- if regexMatch $.pattern (toString .name) }}yes{{ end -}}
{{- end -}}
{{- end -}}

{{/*
The image of the front-end. A published chart names its build, X.Y.Z-rN@sha256:…, in an annotation. That build is the default only for our
own repository, under any mirror: another repository would not have its digest.
*/}}
{{- define "opennebula.image" -}}
{{- $registry := .Values.global.imageRegistry | default .Values.image.registry -}}
{{- $name := ternary (printf "%s/%s" $registry .Values.image.repository) .Values.image.repository (not (empty $registry)) -}}
{{- if .Values.image.digest -}}
{{- printf "%s@%s" $name .Values.image.digest -}}
{{- else -}}
{{- $released := and (hasSuffix "pablodelarco/opennebula" .Values.image.repository) (index .Chart.Annotations "opennebula-kubernetes/image") -}}
{{- printf "%s:%s" $name (.Values.image.tag | default $released | default .Chart.AppVersion) -}}
{{- end -}}
{{- end -}}

{{/* A quantity as a number of bytes. Call with the quantity. */}}
{{- define "opennebula.bytes" -}}
{{- $unit := ternary (regexFind "[A-Za-z]*$" (toString .)) "" (kindIs "string" .) -}}
{{- $factors := dict "" 1 "m" 1e-3 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "P" 1e15 "E" 1e18 "Ki" 1024 "Mi" 0x1p20 "Gi" 0x1p30 "Ti" 0x1p40 "Pi" 0x1p50 "Ei" 0x1p60 -}}
{{- mulf (toString . | trimSuffix $unit | float64) (get $factors $unit) | ceil | int64 -}}
{{- end -}}

{{/* Security context, scheduling, name resolution and pull secrets of all pods. */}}
{{- define "opennebula.podBasics" -}}
enableServiceLinks: false
{{- with (.Values.global | default dict).imagePullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ if kindIs "string" . }}{{ quote . }}{{ else }}{{ get . "name" | quote }}{{ end }}
  {{- end }}
{{- end }}
{{- with include "opennebula.nodeSelector" . | fromYaml }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with include "opennebula.tolerations" . | fromYamlArray }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.priorityClassName }}
priorityClassName: {{ . | quote }}
{{- end }}
{{- with .Values.runtimeClassName }}
runtimeClassName: {{ . | quote }}
{{- end }}
{{- with .Values.schedulerName }}
schedulerName: {{ . | quote }}
{{- end }}
{{- with .Values.hostAliases }}
hostAliases:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.dnsPolicy }}
dnsPolicy: {{ . | quote }}
{{- end }}
{{- with .Values.dnsConfig }}
dnsConfig:
  {{- toYaml . | nindent 2 }}
{{- end }}
securityContext:
  {{- include "opennebula.podSecurityContext" . | nindent 2 }}
{{- end -}}

{{/* The node selector. "auto" is the architecture of the image, if it has only one. A tag that names no known line counts as the chart's line. */}}
{{- define "opennebula.nodeSelector" -}}
{{- $nodeSelector := deepCopy .Values.nodeSelector }}
{{- if eq (get $nodeSelector "kubernetes.io/arch") "auto" }}
{{- $lines := index .Chart.Annotations "opennebula-kubernetes/architectures" | fromJson }}
{{- $line := "^[0-9]+\\.[0-9]+" }}
{{- $architectures := get $lines (regexFind $line (toString .Values.image.tag)) | default (get $lines (regexFind $line .Chart.AppVersion)) }}
{{- $_ := unset $nodeSelector "kubernetes.io/arch" }}
{{- if eq (len $architectures) 1 }}{{ $_ = set $nodeSelector "kubernetes.io/arch" (first $architectures) }}{{ end }}
{{- end }}
{{- toYaml $nodeSelector }}
{{- end -}}

{{/* The tolerations. A standby takes over from a lost node within seconds; the short tolerations only let Kubernetes replace the lost pod earlier. */}}
{{- define "opennebula.tolerations" -}}
{{- $tolerations := .Values.tolerations }}
{{- if include "opennebula.hasStandby" . }}
{{- range $taint := list "node.kubernetes.io/not-ready" "node.kubernetes.io/unreachable" }}
{{- $isSet := false }}
{{- range $.Values.tolerations }}{{ if has .key (list $taint nil "") }}{{ $isSet = true }}{{ end }}{{ end }}
{{- if not $isSet }}{{ $tolerations = append $tolerations (dict "key" $taint "operator" "Exists" "effect" "NoExecute" "tolerationSeconds" 30) }}{{ end }}
{{- end }}
{{- end }}
{{- toYaml $tolerations }}
{{- end -}}

{{/* The restricted security context of a pod, with the user's changes. */}}
{{- define "opennebula.podSecurityContext" -}}
{{- $own := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- /* 9869 is oneadmin in the vendor's packages. OpenShift assigns the ids by namespace, and would refuse these. */}}
{{- if not .Values.global.openshift.enabled }}
{{- $own = merge $own (dict "runAsUser" 9869 "runAsGroup" 9869 "fsGroup" 9869) }}
{{- end }}
{{- with include "opennebula.seLinuxLevel" . }}{{ $_ := set $own "seLinuxOptions" (dict "level" .) }}{{ end }}
{{- include "opennebula.overridden" (dict "own" $own "values" .Values.podSecurityContext) }}
{{- end -}}

{{/*
One SELinux level for the front-ends and the Jobs. A volume gets the level of the pod that mounts it last, so a drill with a random level would
take it from the front-end. OpenShift assigns one level to the namespace, and refuses others. It also assigns the user, if the values remove ours.
*/}}
{{- define "opennebula.seLinuxLevel" -}}
{{- $hasUser := not (kindIs "invalid" (dig "runAsUser" 9869 .Values.podSecurityContext)) -}}
{{- if and $hasUser (not .Values.global.openshift.enabled) (not (.Capabilities.APIVersions.Has "security.openshift.io/v1")) -}}
{{- $hash := printf "%s/%s" .Release.Namespace .Release.Name | sha256sum | trunc 5 | print "0x" | int -}}
s0:c{{ mod $hash 512 }},c{{ add 512 (mod (div $hash 512) 512) }}
{{- end -}}
{{- end -}}

{{/* The restricted security context of a container, with the user's changes. */}}
{{- define "opennebula.containerSecurityContext" -}}
{{- $own := dict "allowPrivilegeEscalation" false "readOnlyRootFilesystem" true "capabilities" (dict "drop" (list "ALL")) -}}
{{- include "opennebula.overridden" (dict "own" $own "values" .Values.securityContext) -}}
{{- end -}}

{{/* Merges values over a map; null removes a field. Call with a dict: own, values. */}}
{{- define "opennebula.overridden" -}}
{{- $all := mergeOverwrite (deepCopy .own) (deepCopy (.values | default dict)) -}}
{{- range $name, $value := .values -}}
{{- if kindIs "invalid" $value }}{{ $_ := unset $all $name }}{{ end -}}
{{- end -}}
{{- toYaml $all -}}
{{- end -}}

{{/* The ServiceAccount of the front-end's pods. */}}
{{- define "opennebula.serviceAccountName" -}}
{{- if .Values.serviceAccount.create -}}
{{- .Values.serviceAccount.name | default (include "opennebula.fullname" .) -}}
{{- else -}}
{{- .Values.serviceAccount.name | default "default" -}}
{{- end -}}
{{- end -}}

{{/* Binds the Role of the same name. Call with a dict: account, and what opennebula.metadata takes. */}}
{{- define "opennebula.roleBinding" -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  {{- include "opennebula.metadata" . | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ .name }}
subjects:
  - kind: ServiceAccount
    name: {{ .account | quote }}
    namespace: {{ .root.Release.Namespace | quote }}
{{- end -}}

{{/*
Overrides of OpenNebula's configuration: a ConfigMap, or a Secret if they contain a password or token. Nothing without overrides. Call with a
dict: root, name, annotations.
*/}}
{{- define "opennebula.overrides" }}
{{- $secret := include "opennebula.configIsSecret" .root }}
{{- with include "opennebula.configFile" .root }}
apiVersion: v1
kind: {{ ternary "Secret" "ConfigMap" (ne $secret "") }}
metadata:
  {{- include "opennebula.metadata" (dict "root" $.root "name" (printf "%s-%s" (include "opennebula.fullname" $.root) $.name) "component" "front-end" "annotations" $.annotations) | nindent 2 }}
{{- if $secret }}
type: Opaque
data:
  config.yaml: {{ printf "%s\n" . | b64enc }}
{{- else }}
data:
  config.yaml: |
    {{- . | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
