{{/* The declared cloud (cloud) for onepod. It is always mounted, and optional, so that a change reaches the running pod. */}}

{{/* Not empty if there is an object. */}}
{{- define "opennebula.cloud.isDeclared" -}}
{{- range .Values.cloud }}{{ if . }}yes{{ end }}{{ end -}}
{{- end -}}

{{/* Its secretKeyRefs, as NAME/KEY with blanks between them. onepod refuses those with other characters. */}}
{{- define "opennebula.cloud.references" -}}
{{- $references := dict -}}
{{- range regexFindAll `"secretKeyRef":\{"key":("[-\w.]+"|[0-9]+),"name":("[a-z0-9][-a-z0-9.]*"|[0-9]+)\}` (toJson .Values.cloud) -1 -}}
{{- $parts := regexFindAll `[-\w.]+` . -1 -}}
{{- $_ := set $references (printf "%s/%s" (index $parts 4) (index $parts 2)) true -}}
{{- end -}}
{{- keys $references | sortAlpha | join " " -}}
{{- end -}}

{{/* As YAML: volumeMounts and volumes. Secrets are mounted whole, so that only the first use of another one changes the pod. */}}
{{- define "opennebula.cloud.access" -}}
{{- $fullname := include "opennebula.fullname" . -}}
{{- $secrets := dict (print $fullname "-cloud") true -}}
{{- range include "opennebula.cloud.references" . | splitList " " | compact }}{{ $_ := set $secrets (dir .) true }}{{ end -}}
volumeMounts:
  - {name: onepod-cloud, mountPath: /run/config/cloud, readOnly: true}
  {{- range $name, $_ := $secrets }}
  - {name: cloud-{{ sha256sum $name | trunc 8 }}, mountPath: /run/secrets/cloud/{{ $name }}, readOnly: true}
  {{- end }}
volumes:
  - {name: onepod-cloud, secret: {secretName: {{ $fullname }}-declared, optional: true, defaultMode: 288}}
  {{- range $name, $_ := $secrets }}
  - {name: cloud-{{ sha256sum $name | trunc 8 }}, secret: {secretName: {{ quote $name }}, optional: true, defaultMode: 288}}
  {{- end }}
{{- end -}}
