{{- include "opennebula.defaults" . -}}
{{- with .Values.ssh.knownHosts }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "opennebula.metadata" (dict "root" $ "name" (printf "%s-known-hosts" (include "opennebula.fullname" $)) "component" "front-end") | nindent 2 }}
data:
  {{- dict "known_hosts" (printf "%s\n" (trim .)) | toYaml | nindent 2 }}
{{- end }}
