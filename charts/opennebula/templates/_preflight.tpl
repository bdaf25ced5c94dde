{{/*
Parts of preflight.yaml. Each is called with the same dict, and adds to it: root, name (of the Job), pod (the front-end's), rendered (the
release's ConfigMaps and Secrets by KIND/NAME), later (names that may not exist yet), copies (by their names), required (references).
*/}}

{{- define "opennebula.preflight.releaseObjects" -}}
{{- range list "cloud" "configmap" "configmap-known-hosts" "files" "overrides" "secret-passwords" "extra-objects" -}}
{{- range regexSplit "(?m)^---" (include (printf "%s/%s.yaml" $.root.Template.BasePath .) $.root) -1 -}}
{{- $object := fromYaml . -}}
{{- $name := dig "metadata" "name" "" $object | toString -}}
{{- if has $object.kind (list "ConfigMap" "Secret") -}}
{{- $_ := set $.rendered (printf "%s/%s" $object.kind $name) $object -}}
{{- else if $name -}}
{{- /* Such as a SealedSecret, an ExternalSecret or a Certificate, of which a controller makes a Secret. */ -}}
{{- range prepend (regexFindAll "(?m)\\b(name|secretName): .*$" (toYaml $object.spec) -1) $name -}}
{{- $_ := set $.later (splitList ": " . | last | trimAll "\"'") true -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $name, $_ := include "opennebula.made" .root | fromYaml }}{{ $_ := set $.later $name true }}{{ end -}}
{{- $_ := set .later (printf "%s-ca-bundle" (include "opennebula.mariadbOperator.name" .root)) true -}}
{{- $_ := set .later "kube-root-ca.crt" true -}}
{{- end -}}

{{/* Points the pod's references to copies, or makes them optional and lists them as required: the kubelet would only wait for a missing one. */}}
{{- define "opennebula.preflight.references" -}}
{{- $holders := list -}}
{{- range concat .pod.containers (.pod.initContainers | default list) -}}
{{- if kindIs "map" . -}}
{{- range .env }}{{ if kindIs "map" . }}{{ $holders = append $holders .valueFrom }}{{ end }}{{ end -}}
{{- $holders = concat $holders (.envFrom | default list) -}}
{{- end -}}
{{- end -}}
{{- range .pod.volumes -}}
{{- if kindIs "map" . }}{{ $holders = concat $holders (list .) ((.projected | default dict).sources | default list) }}{{ end -}}
{{- end -}}
{{- range $holder := $holders -}}
{{- range $field, $reference := ternary $holder dict (kindIs "map" $holder) -}}
{{- if and (regexMatch "^(secret|configMap)(Ref|KeyRef)?$" $field) (kindIs "map" $reference) -}}
{{- $kind := ternary "Secret" "ConfigMap" (hasPrefix "secret" $field) -}}
{{- $nameField := ternary "secretName" "name" (hasKey $reference "secretName") -}}
{{- $name := get $reference $nameField | toString -}}
{{- $object := get $.rendered (printf "%s/%s" $kind $name) -}}
{{- $source := $name -}}
{{- if $object -}}
{{- $source = printf "%s-%s" $.name (print $kind $name | sha256sum | trunc 8) -}}
{{- $_ := set $.copies $source $object -}}
{{- $_ := set $reference $nameField $source -}}
{{- end -}}
{{- /* A parent chart may make any of them. */ -}}
{{- if and (not $reference.optional) (or $object (and $.root.Chart.IsRoot (not (hasKey $.later $name)))) -}}
{{- range $reference.items | default (list (dict "key" $reference.key)) -}}
{{- if or .key (not (or $object (include "opennebula.installed.has" (dict "root" $.root "kind" $kind "name" $name)))) -}}
{{- $_ := set $ "required" (append $.required (dict "kind" $kind "name" $name "source" $source "key" .key) | uniq) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $_ := set $reference "optional" true -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- define "opennebula.preflight.podSpec" -}}
{{- $frontEnd := first .pod.containers -}}
{{- $volumes := dict -}}
{{- $mounts := list -}}
{{- /* No storage: the running pod has it. */ -}}
{{- range $volume := .pod.volumes -}}
{{- if and (kindIs "map" $volume) (pick $volume "secret" "configMap" "projected") -}}
{{- range $frontEnd.volumeMounts -}}
{{- if and (kindIs "map" .) (eq (toString .name) (toString $volume.name)) -}}
{{- $mounts = append $mounts . -}}
{{- $_ := set $volumes (toString .name) (omit $volume "name") -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $own := dict "work" (dict "emptyDir" dict) "installed" (dict "configMap" (dict "name" (include "opennebula.fullname" .root) "optional" true)) -}}
{{- $_ := set $own "declared" (dict "secret" (dict "secretName" (print (include "opennebula.fullname" .root) "-declared") "optional" true)) -}}
{{- if .root.Values.jobs.rbac }}{{ $_ := set $own "release" (dict "configMap" (dict "name" .name)) }}{{ end -}}
{{- $arguments := list -}}
{{- range $index, $one := .required -}}
{{- $source := dict "name" .source "optional" true -}}
{{- with .key }}{{ $_ := set $source "items" (list (dict "key" . "path" "key")) }}{{ end -}}
{{- $_ := set $own (printf "references/%d" (add1 $index)) (dict "projected" (dict "sources" (list (dict (untitle .kind) $source)))) -}}
{{- $what := ternary (printf "the key %v of " .key) "" (not (empty .key)) -}}
{{- $arguments = append $arguments (printf "%s%s %s" $what .kind .name) -}}
{{- end -}}
{{- range $path, $volume := $own -}}
{{- $name := printf "preflight-%s" (replace "/" "-" $path) -}}
{{- $mounts = append $mounts (dict "name" $name "mountPath" (print "/run/preflight/" $path)) -}}
{{- $_ := set $volumes $name $volume -}}
{{- end -}}
{{- $env := list (dict "name" "PREFLIGHT" "value" "/run/preflight") -}}
{{- if .root.Values.mariadb.enabled -}}
{{- with .root.Values.mariadb.auth.existingSecret }}{{ $env = append $env (dict "name" "PREFLIGHT_MARIADB_SOURCE" "value" .) }}{{ end -}}
{{- end -}}
{{- /* The operator changes users and Services together with the release. */ -}}
{{- if .root.Values.mariadbOperator.enabled }}{{ $env = append $env (dict "name" "PREFLIGHT_OPTIONS" "value" "--without-database") }}{{ end -}}
{{- $later := list -}}
{{- $references := include "opennebula.cloud.references" .root | splitList " " | compact -}}
{{- range $references }}{{ if or (not $.root.Chart.IsRoot) (hasKey $.later (dir .)) }}{{ $later = append $later . }}{{ end }}{{ end -}}
{{- range $name, $list := dict "PREFLIGHT_CLOUD_KEYS" $references "PREFLIGHT_CLOUD_LATER_KEYS" $later -}}
{{- if $list }}{{ $env = append $env (dict "name" $name "value" (join " " $list)) }}{{ end -}}
{{- end -}}
{{- range $frontEnd.env -}}
{{- if and (kindIs "map" .) (not (hasKey (.valueFrom | default dict) "resourceFieldRef")) }}{{ $env = append $env . }}{{ end -}}
{{- end -}}
{{- if .root.Values.jobs.rbac }}
serviceAccountName: {{ .name | quote }}
automountServiceAccountToken: true
{{- end }}
containers:
  - name: preflight
    command: {{ list "/bin/sh" "-c" (.root.Files.Get "files/preflight.sh") "preflight" | toJson }}
    args: {{ toJson $arguments }}
    envFrom: {{ toJson $frontEnd.envFrom }}
    env: {{ toJson $env }}
    volumeMounts: {{ toJson $mounts }}
volumes:
  {{- range $name, $volume := $volumes }}
  - {{ merge (dict "name" $name) $volume | toJson }}
  {{- end }}
{{- end -}}
