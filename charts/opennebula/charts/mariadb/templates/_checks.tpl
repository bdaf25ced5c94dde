{{/* The checks that checks.yaml runs. Each fails at its first error. */}}

{{/* A claim that the user names must be used. */}}
{{- define "mariadb.checks.storage" -}}
{{- if and .Values.persistence.existingClaim (not (include "mariadb.persistence" . | fromYaml).enabled) -}}
{{- fail (printf "\n  mariadb.persistence.existingClaim is %q, but persistence is off: the PVC would not be used. Enable persistence or empty this value.\n" .Values.persistence.existingClaim) -}}
{{- end -}}
{{- end -}}

{{/* A PodMonitor needs the exporter. */}}
{{- define "mariadb.checks.metrics" -}}
{{- if and .Values.metrics.podMonitor.enabled (not .Values.metrics.enabled) -}}
{{- fail "\n  mariadb.metrics.podMonitor.enabled is true but mariadb.metrics.enabled is false: there is nothing to read from. Set mariadb.metrics.enabled=true as well, or switch podMonitor off.\n" -}}
{{- end -}}
{{- end -}}

{{/* containerd would refuse a registry with a scheme only after the pod has been created. */}}
{{- define "mariadb.checks.images" -}}
{{- range $name, $image := dict "image" .Values.image "metrics.image" .Values.metrics.image -}}
{{- if contains "://" ($image.registry | default "") -}}
{{- fail (printf "\n  mariadb.%s.registry is %q: must be a host name, with a port or a path where there is one, and no scheme.\n" $name $image.registry) -}}
{{- end -}}
{{- end -}}
{{- end -}}
