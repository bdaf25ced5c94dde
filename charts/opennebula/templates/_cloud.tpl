{{/* The declared cloud (cloud) for onepod. It is always mounted, and optional, so that a change reaches the running pod. */}}

{{/* Not empty if cloud declares an object. During a move it does not count, because a new image would close the way back. */}}
{{- define "opennebula.cloud.isDeclared" -}}
{{- if not .Values.move.phase }}{{ range .Values.cloud }}{{ if . }}yes{{ end }}{{ end }}{{ end -}}
{{- end -}}

{{/* The name of the Secret with the declaration. */}}
{{- define "opennebula.cloud.secret" -}}
{{ include "opennebula.fullname" . }}-declared
{{- end -}}

{{/* The secretKeyRefs in cloud, as NAME/KEY with blanks between them. A large cloud is slow to search, so the context keeps the result. */}}
{{- define "opennebula.cloud.references" -}}
{{- if not (hasKey . "cloudReferences") -}}
{{- $found := dict -}}
{{- include "opennebula.cloud.findReferences" (dict "value" .Values.cloud "found" $found) -}}
{{- $_ := set . "cloudReferences" (keys $found | sortAlpha | join " ") -}}
{{- end -}}
{{- .cloudReferences -}}
{{- end -}}

{{/* Adds the secretKeyRefs below a map or list to a set. Malformed references are left for onepod to refuse. Call with a dict: value, found. */}}
{{- define "opennebula.cloud.findReferences" -}}
{{- range $field, $value := .value -}}
{{- if and (kindIs "map" $value) (eq (toString $field) "secretKeyRef") -}}
{{- /* A name or a key may be a number, which only toJson prints without an exponent. */ -}}
{{- $name := toJson $value.name -}}
{{- $key := toJson $value.key -}}
{{- if and (eq (len $value) 2) (regexMatch `^("[a-z0-9][-a-z0-9.]*"|[0-9]+)$` $name) (regexMatch `^("[-\w.]+"|[0-9]+)$` $key) -}}
{{- $_ := set $.found (printf "%s/%s" (trimAll `"` $name) (trimAll `"` $key)) true -}}
{{- end -}}
{{- else if and (or (kindIs "map" $value) (kindIs "slice" $value)) (contains "secretKeyRef" (toJson $value)) -}}
{{- /* Searching the text only saves time: most objects have no reference. */ -}}
{{- include "opennebula.cloud.findReferences" (dict "value" $value "found" $.found) -}}
{{- end -}}
{{- end -}}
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
  - {name: onepod-cloud, secret: {secretName: {{ include "opennebula.cloud.secret" . }}, optional: true, defaultMode: 288}}
  {{- range $name, $_ := $secrets }}
  - {name: cloud-{{ sha256sum $name | trunc 8 }}, secret: {secretName: {{ quote $name }}, optional: true, defaultMode: 288}}
  {{- end }}
{{- end -}}

{{/* Fails if the declaration does not fit into its Secret, or into Helm's. Call with a dict: root, file. */}}
{{- define "opennebula.cloud.checkSize" -}}
{{- if gt (len .file) 786432 }}{{ fail "\n  cloud has more than 768 KiB, which is the limit. Apply a part with `onepod cloud apply --file -`.\n" }}{{ end }}
{{- /* Helm compresses the release, with three copies of this file, into 1 MiB. Base64 hardly shrinks, and costs nine times as much as other text. */}}
{{- $random := regexFindAll "[A-Za-z0-9+/]{40,}" .file -1 | join "" | len }}
{{- if gt (add (len .file) (mul 8 $random)) 2020000 }}
{{- /* Only Helm itself can look objects up. Argo CD stores no release. */}}
{{- if include "opennebula.installed.has" (dict "root" .root "kind" "Secret" "name" "") }}
{{- fail (printf "\n  cloud has %d KiB, with %d KiB of keys or other Base64, and Helm cannot store a release of that size. Put the keys into a Secret, and refer to them with secretKeyRef.\n" (div (len .file) 1024) (div $random 1024)) }}
{{- end }}
{{- end }}
{{- end -}}
