{{/* The user's own files (files) for onepod, which copies them to their places: it reads a volume with the same paths. */}}

{{/* The files whose content is in the values, as the data of a Secret, because a text may contain a password. Empty without such files. */}}
{{- define "opennebula.files.contents" -}}
{{- $contents := dict -}}
{{- range $path, $file := .Values.files -}}
{{- if hasKey $file "content" }}{{ $_ := set $contents (include "opennebula.files.key" $path) (b64enc $file.content) }}{{ end -}}
{{- if hasKey $file "binaryContent" }}{{ $_ := set $contents (include "opennebula.files.key" $path) (nospace $file.binaryContent) }}{{ end -}}
{{- end -}}
{{- with $contents }}{{ toYaml . }}{{ end -}}
{{- end -}}

{{/* The key of a file in opennebula.files.contents. Keys cannot contain slashes. Call with the path. */}}
{{- define "opennebula.files.key" -}}
{{- printf "%s-%s" (sha256sum . | trunc 8) (base .) -}}
{{- end -}}

{{/* The Secret with opennebula.files.contents, if there are any. Call with a dict: root, name (the end of the Secret's), annotations. */}}
{{- define "opennebula.files.secret" -}}
{{- with include "opennebula.files.contents" .root }}
apiVersion: v1
kind: Secret
metadata:
  {{- include "opennebula.metadata" (dict "root" $.root "name" (printf "%s-%s" (include "opennebula.fullname" $.root) $.name) "component" "front-end" "annotations" $.annotations) | nindent 2 }}
type: Opaque
data:
  {{- . | nindent 2 }}
{{- end }}
{{- end -}}

{{/*
As YAML: env, volumeMounts and volumes. A directory has a volume of its own, because its keys are not known here. FireEdge's images are on the
read-only root file system, so they are mounted at their places. Call with a dict: root, name (the end of the Secret's).
*/}}
{{- define "opennebula.files.access" -}}
{{- $secret := printf "%s-%s" (include "opennebula.fullname" .root) .name -}}
{{- $sources := dict -}}
{{- $mounts := list -}}
{{- $roots := list -}}
{{- range $path, $file := .root.Values.files -}}
{{- $volume := "files" -}}
{{- $kind := ternary "configMap" "secret" (or (hasKey $file "configMapKeyRef") (hasKey $file "configMapRef")) -}}
{{- $source := $file.configMapRef | default $file.secretRef -}}
{{- if $source -}}
{{- $volume = printf "files-%s" (sha256sum $path | trunc 8) -}}
{{- $roots = append $roots (print "/run/config/" $volume) -}}
{{- $mounts = append $mounts (dict "name" $volume "mountPath" (print "/run/config/" $volume $path) "readOnly" true) -}}
{{- else -}}
{{- $key := $file.configMapKeyRef | default $file.secretKeyRef | default (dict "name" $secret "key" (include "opennebula.files.key" $path)) -}}
{{- $source = dict "name" $key.name "items" (list (dict "key" $key.key "path" (trimPrefix "/" $path))) -}}
{{- if hasPrefix "/usr/" $path -}}
{{- $volume = "files-assets" -}}
{{- $mounts = append $mounts (dict "name" $volume "mountPath" $path "subPath" (trimPrefix "/" $path) "readOnly" true) -}}
{{- else -}}
{{- $roots = append $roots "/run/config/files" -}}
{{- $mounts = append $mounts (dict "name" $volume "mountPath" "/run/config/files" "readOnly" true) -}}
{{- end -}}
{{- end -}}
{{- $_ := set $sources $volume (append (get $sources $volume | default list) (dict $kind $source)) -}}
{{- end -}}
{{- $volumes := list -}}
{{- range $name, $list := $sources }}{{ $volumes = append $volumes (dict "name" $name "projected" (dict "defaultMode" 0o440 "sources" $list)) }}{{ end -}}
{{- $env := ternary list (list (dict "name" "ONEPOD_FILES" "value" (uniq $roots | join ":"))) (empty $roots) -}}
{{- dict "env" $env "volumeMounts" (uniq $mounts) "volumes" $volumes | toYaml -}}
{{- end -}}
