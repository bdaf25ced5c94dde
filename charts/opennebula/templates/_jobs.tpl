{{/*
Metadata and spec of the pod of a Job or of the test, with all that these pods have in common. Call with a dict: root, component, spec (as
YAML: what is its own), and if it has any: labels and annotations, which the values of jobs replace.
*/}}
{{- define "opennebula.jobPod" -}}
{{- $root := .root -}}
{{- $jobs := $root.Values.jobs -}}
{{- $given := dict -}}
{{- range $kind, $values := dict "labels" $jobs.podLabels "annotations" $jobs.podAnnotations -}}
{{- $_ := set $given $kind (include "opennebula.tpl" (dict "root" $root "value" $values) | fromYaml) -}}
{{- end -}}
{{- $selector := include "opennebula.componentLabels" . | fromYaml -}}
{{- $metadata := dict "labels" (merge $selector $given.labels (.labels | default dict) ($root.Values.commonLabels | default dict)) -}}
{{- with merge $given.annotations (.annotations | default dict) ($root.Values.commonAnnotations | default dict) -}}
{{- $_ := set $metadata "annotations" . -}}
{{- end -}}
{{- $spec := printf "%s\nrestartPolicy: Never\n%s" (include "opennebula.podBasics" $root) .spec | fromYaml -}}
{{- $_ := set $spec "automountServiceAccountToken" (eq true (default false $spec.automountServiceAccountToken)) -}}
{{- with $jobs.serviceAccountName }}{{ $_ := set $spec "serviceAccountName" . }}{{ end -}}
{{- $common := dict
      "image" (include "opennebula.image" $root)
      "imagePullPolicy" $root.Values.image.pullPolicy
      "terminationMessagePolicy" "FallbackToLogsOnError"
      "resources" $root.Values.secretsJob.resources
      "securityContext" (include "opennebula.containerSecurityContext" $root | fromYaml) -}}
{{- $variables := include "opennebula.tpl" (dict "root" $root "value" $jobs.extraEnv) | fromYamlArray -}}
{{- range $container := concat ($spec.initContainers | default list) ($spec.containers | default list) -}}
{{- range $name, $value := $common -}}
{{- if not (hasKey $container $name) }}{{ $_ := set $container $name $value }}{{ end -}}
{{- end -}}
{{- /* Server-side apply refuses a variable that is there twice. */ -}}
{{- $names := list -}}
{{- range $container.env }}{{ $names = append $names .name }}{{ end -}}
{{- range $variables -}}
{{- if and (kindIs "map" .) (not (has .name $names)) }}{{ $_ := set $container "env" (append ($container.env | default list) .) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- dict "metadata" $metadata "spec" $spec | toYaml -}}
{{- end -}}

{{/* Annotations of an object that exists only while a hook runs. Call with a dict: events, weight. */}}
{{- define "opennebula.hook" -}}
helm.sh/hook: {{ .events }}
helm.sh/hook-weight: {{ .weight | quote }}
helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end -}}

{{/* Annotations of a hook Job whose log Helm prints. Call with a dict: events, weight. */}}
{{- define "opennebula.reportingHook" -}}
{{ include "opennebula.hook" . }}
helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
{{- end -}}

{{/* The events of a hook that runs before an installation. Call with a text that is not empty if it also runs before this upgrade. */}}
{{- define "opennebula.installEvents" -}}
pre-install{{ if . }},pre-upgrade{{ end }}
{{- end -}}

{{/* The labels and annotations of a Job's pod without the sidecar of a service mesh, which could keep the Job from ending. */}}
{{- define "opennebula.withoutMesh" -}}
labels: {sidecar.istio.io/inject: "false", istio.io/dataplane-mode: none}
annotations: {linkerd.io/inject: disabled}
{{- end -}}
