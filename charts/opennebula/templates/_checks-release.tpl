{{/* Checks of the release's names and image. checks.yaml runs them. */}}

{{/* Values of chart 0.2.6 that were renamed or removed would otherwise be ignored without a word. */}}
{{- define "opennebula.checks.renamed" -}}
{{- range .Files.Get "renamed.yaml" | fromYamlArray }}
{{- $value := $.Values }}
{{- range splitList "." .old }}
{{- if kindIs "map" $value }}{{ $value = get $value . }}{{ else }}{{ $value = "" }}{{ end }}
{{- end }}
{{- range without (splitList "." (.when | default "")) "" }}{{ if kindIs "map" $value }}{{ $value = get $value . }}{{ end }}{{ end }}
{{- /* Defaults of 0.2.6 are accepted: they are empty, or leave the feature off. */}}
{{- if and $value .new }}
{{ .old }} was renamed to {{ .new }}.
{{- else if $value }}
{{ .old }} was removed: {{ .why }}.
{{- end }}
{{- end }}
{{- end -}}

{{/* The front-end's names must be valid for a Service, and differ from those of the database. */}}
{{- define "opennebula.checks.names" -}}
{{- $wrong := list }}
{{- range list (include "opennebula.fullname" .) (ternary (include "opennebula.mariadb.name" .) "" .Values.mariadb.enabled) }}
{{- if not (regexMatch "^([a-z]([-a-z0-9]*[a-z0-9])?)?$" .) }}{{ $wrong = append $wrong . }}{{ end }}
{{- end }}
{{- with $wrong }}
{{ join " or " . }} is not a valid Service name: must start with a letter and contain only lower-case letters, digits and "-". {{ if regexMatch "[^-a-z0-9]" $.Chart.Name }}Change the alias {{ quote $.Chart.Name }} in the parent's Chart.yaml, for example to {{ kebabcase $.Chart.Name | quote }}{{ else }}Choose another release name than {{ quote $.Release.Name }}{{ end }}.
{{- end }}
{{- $fullname := include "opennebula.fullname" . }}
{{- $databaseName := ternary (include "opennebula.mariadb.name" .) "" .Values.mariadb.enabled }}
{{- if .Values.mariadbOperator.enabled }}{{ $databaseName = include "opennebula.mariadbOperator.name" . }}{{ end }}
{{- if eq $fullname $databaseName }}
{{- $override := ternary "nameOverride" "fullnameOverride" (empty .Values.fullnameOverride) }}
{{ $override }} is {{ quote (get .Values $override) }}: the front-end's objects would be called {{ $fullname }}, like those of the database. Choose another name.
{{- end }}
{{- if and .Values.mariadb.enabled (eq (include "opennebula.name" .) (include "opennebula.mariadb.selectorLabels" . | fromYaml | dig "app.kubernetes.io/name" "")) }}
Doubt: nameOverride is {{ quote .Values.nameOverride }}: the database's pods have this value in the label app.kubernetes.io/name, so its Service would also select the front-end. Choose another name.
{{- end }}
{{- end -}}

{{/*
Only a released chart knows which image of the default name is this project's. Any other would also run in the hooks, which may read Secrets.
*/}}
{{- define "opennebula.checks.ownImage" -}}
{{- $image := .Values.image }}
{{- $isNamed := or (index .Chart.Annotations "opennebula-kubernetes/image") $image.digest (eq $image.pullPolicy "Never") }}
{{- if and (hasSuffix "pablodelarco/opennebula" $image.repository) (not $isNamed) }}
This chart is not a release and has no image of its own: {{ include "opennebula.image" . }} may be the image of another project. Run `make push REGISTRY=registry.example.org/me` in the checkout, and set the values below `image` that it prints. If you have loaded your build onto the nodes under this name, set image.pullPolicy=Never.
{{- end }}
{{- end -}}

{{/* containerd would refuse an invalid image name only after the pod has been created (InvalidImageName). */}}
{{- define "opennebula.checks.images" -}}
{{- $image := .Values.image }}
{{- range $name, $registry := dict "image.registry" $image.registry "global.imageRegistry" .Values.global.imageRegistry }}
{{- if contains "://" $registry }}
{{ $name }} is {{ quote $registry }}: must be a host name with an optional port and path, without a scheme. Use {{ quote (splitList "://" $registry | last | trimSuffix "/") }}.
{{- else if not (regexMatch "^([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?(:[0-9]+)?(/[-a-z0-9._]+)*)?$" $registry) }}
{{ if hasPrefix "[" $registry }}Doubt: {{ end }}{{ $name }} is {{ quote $registry }}: must be a host name with an optional port and path, such as registry.example.org:5000/mirror.
{{- end }}
{{- end }}
{{- if not (regexMatch "^([A-Za-z0-9][-A-Za-z0-9.]*(:[0-9]+)?/)?[a-z0-9]+([._-]+[a-z0-9]+)*(/[a-z0-9]+([._-]+[a-z0-9]+)*)*$" $image.repository) }}
{{ if or $image.digest (hasSuffix "@sha256" $image.repository) }}Doubt: {{ end }}image.repository is {{ quote $image.repository }}: must be an image name in lower case without scheme, tag and digest: use image.registry, image.tag and image.digest.
{{- end }}
{{- $registry := .Values.global.imageRegistry | default $image.registry }}
{{- $imageHost := regexFind "^[^/]*[.:][^/]*/" $image.repository | trimSuffix "/" }}
{{- if and $imageHost $registry (or (eq $registry "docker.io") (eq $imageHost (splitList "/" $registry | first))) }}
{{ if ne $registry "docker.io" }}Doubt: {{ end }}image.repository is {{ quote $image.repository }} and the registry is {{ quote $registry }}: the image would be {{ $registry }}/{{ $image.repository }}. Set image.registry to {{ quote $imageHost }} and image.repository to {{ quote (trimPrefix (print $imageHost "/") $image.repository) }}.
{{- end }}
{{- if not (regexMatch "^([A-Za-z0-9_][-A-Za-z0-9._]{0,127})?$" $image.tag) }}
{{ if or $image.digest (regexMatch "@sha256:[0-9a-f]{64}$" $image.tag) }}Doubt: {{ end }}image.tag is {{ quote $image.tag }}: must contain only letters, digits, ".", "_" and "-". Use image.digest for a digest.
{{- end }}
{{- end -}}

{{/* Values for the gRPC API need a release of OpenNebula that has this API. */}}
{{- define "opennebula.checks.grpc" -}}
{{- range $name, $value := dict "route.grpc.enabled" .Values.route.grpc.enabled "service.api.grpcNodePort" .Values.service.api.grpcNodePort }}
{{- if and $value (not (include "opennebula.hasGrpc" $)) }}
{{ $name }} is {{ $value }}, but OpenNebula {{ $.Values.image.tag | default $.Chart.AppVersion }} has no gRPC API: it came with 7.2. Remove the value, or install a newer release.
{{- end }}
{{- end }}
{{- end -}}
