{{/* Parts of the front-end's pod (statefulset.yaml). */}}

{{/* The files below /run/secrets/opennebula, as YAML list of {path, variable, secret, key}. */}}
{{- define "opennebula.secretFiles" -}}
{{- $secret := include "opennebula.secretName" . -}}
{{- $keys := .Values.opennebula.existingSecretKeys -}}
{{- $password := include "opennebula.password" . | fromYaml -}}
{{- $oneKey := include "opennebula.oneKey" . | fromYaml -}}
- {path: oneadmin-password, variable: ONEADMIN_PASSWORD_FILE, secret: {{ quote $password.secret }}, key: {{ quote $password.key }}}
{{- if eq .Values.federation.role "slave" }}
- {path: link, variable: ONEPOD_ZONE_LINK_FILE, secret: {{ include "opennebula.federationSecret" . | quote }}, key: link}
{{- end }}
{{- with $keys.fireedgeKey }}
- {path: fireedge-key, variable: FIREEDGE_KEY_FILE, secret: {{ quote $secret }}, key: {{ quote . }}}
{{- end }}
{{- with $oneKey.key }}
- {path: one-key, variable: ONE_KEY_FILE, secret: {{ quote $oneKey.secret }}, key: {{ quote . }}}
{{- end }}
{{- with $keys.serveradminSecret }}
- {path: serveradmin-secret, variable: SERVERADMIN_SECRET_FILE, secret: {{ quote $secret }}, key: {{ quote . }}}
{{- end }}
{{- if .Values.ssh.existingSecret }}
- {path: ssh-private-key, variable: SSH_PRIVATE_KEY_FILE, secret: {{ quote .Values.ssh.existingSecret }}, key: {{ quote .Values.ssh.existingSecretKeys.privateKey }}}
{{- else if $keys.sshPrivateKey }}
- {path: ssh-private-key, variable: SSH_PRIVATE_KEY_FILE, secret: {{ quote $secret }}, key: {{ quote $keys.sshPrivateKey }}}
{{- end }}
{{- end -}}

{{/* Not empty if a volume is mounted below /var/lib/one or /etc/one. The init container "layout" prepares such mounts. */}}
{{- define "opennebula.innerMounts" -}}
{{- if .Values.persistence.shared.enabled }}yes{{ end -}}
{{- range include "opennebula.tpl" (dict "root" . "value" .Values.extraVolumeMounts) | fromYamlArray -}}
{{- if and (kindIs "map" .) (regexMatch "^/+(var/+lib|etc)/+one/+[^/]" (toString .mountPath)) }}yes{{ end -}}
{{- end -}}
{{- end -}}

{{/* Not empty if the image has no name for the front-end's uid, and extraEnv does not supply one. */}}
{{- define "opennebula.needsNssWrapper" -}}
{{- $uid := int64 (.Values.securityContext.runAsUser | default .Values.podSecurityContext.runAsUser | default 9869) }}
{{- $hasOwn := include "opennebula.hasVariable" (dict "root" . "value" .Values.extraEnv "pattern" "LD_PRELOAD|NSS_WRAPPER_") }}
{{- if and (ne $uid 9869) (not $hasOwn) (not .Values.maintenance.enabled) }}yes{{ end }}
{{- end -}}

{{/* The front-end's resources, with the space that uploads take on the node's disk. Without it, the kubelet could evict the pod during an upload. */}}
{{- define "opennebula.resources" -}}
{{- with deepCopy .Values.resources }}
{{- if and $.Values.fireedge.enabled (not $.Values.uploads.volume) }}
{{- range $amounts := compact (list .requests .limits) }}
{{- if hasKey $amounts "ephemeral-storage" }}
{{- $bytes := add (include "opennebula.bytes" (get $amounts "ephemeral-storage")) (include "opennebula.bytes" $.Values.uploads.maxSize) }}
{{- $_ := set $amounts "ephemeral-storage" (printf "%dMi" (divf $bytes 1048576 | ceil | int64)) }}
{{- end }}
{{- end }}
{{- end }}
{{- toYaml . }}
{{- end }}
{{- end -}}

{{/* The fields that the containers layout, discover and route share. */}}
{{- define "opennebula.auxiliaryContainer" -}}
terminationMessagePolicy: FallbackToLogsOnError
resources:
  {{- toYaml .Values.secretsJob.resources | nindent 2 }}
securityContext:
  {{- include "opennebula.containerSecurityContext" . | nindent 2 }}
{{- end -}}
