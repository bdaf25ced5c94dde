{{- include "opennebula.defaults" . -}}
{{- if include "opennebula.cloud.isDeclared" . }}
{{- $file := dict "cloud" .Values.cloud | toJson }}
{{- if gt (len $file) 786432 }}{{ fail "\n  cloud has more than 768 KiB, which is the limit. Apply a part with `onepod cloud apply --file -`.\n" }}{{ end }}
{{- /* Helm compresses the release, with three copies of this file, into 1 MiB. Base64 hardly shrinks, and costs nine times as much as other text. */}}
{{- $random := regexFindAll "[A-Za-z0-9+/]{40,}" $file -1 | join "" | len }}
{{- if gt (add (len $file) (mul 8 $random)) 2020000 }}
{{- /* Only Helm itself can look objects up. Argo CD stores no release. */}}
{{- if include "opennebula.installed.has" (dict "root" . "kind" "Secret" "name" "") }}
{{- fail (printf "\n  cloud has %d KiB, with %d KiB of keys or other Base64, and Helm cannot store a release of that size. Put the keys into a Secret, and refer to them with secretKeyRef.\n" (div (len $file) 1024) (div $random 1024)) }}
{{- end }}
{{- end }}
{{- /* A client-side apply copies the object into an annotation, which can have 256 KiB. */}}
{{- $annotations := ternary (dict "argocd.argoproj.io/sync-options" "ServerSideApply=true") dict (gt (len $file) 150000) }}
# A Secret, because an attribute may contain a password.
apiVersion: v1
kind: Secret
metadata:
  {{- include "opennebula.metadata" (dict "root" . "name" (printf "%s-declared" (include "opennebula.fullname" .)) "component" "front-end" "annotations" $annotations) | nindent 2 }}
type: Opaque
data:
  cloud.yaml: {{ b64enc $file }}
{{- end }}
