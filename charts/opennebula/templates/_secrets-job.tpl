{{/* Parts of the Secrets Job (secrets-job.yaml) and of its Role. */}}

{{/* The Job's specification. Any change of this text, even of a YAML comment, renames the Job. Call with a dict: root, arguments. */}}
{{- define "opennebula.secretsJobSpec" -}}
{{- with .root -}}
backoffLimit: 3
# What is refused would be refused again.
podFailurePolicy:
  rules:
    - action: FailJob
      onExitCodes: {operator: In, values: [65]}
# Also where its image cannot be pulled or its pod is refused: a hook that never ends would stay for ever.
activeDeadlineSeconds: {{ int .Values.secretsJob.activeDeadlineSeconds }}
{{- if .Values.secretsJob.hook }}
# A day, for those who look for it afterwards. A plain Job stays: one that is gone would be out of sync.
ttlSecondsAfterFinished: 86400
{{- end }}
{{- $pod := dict "root" . "component" "secrets" "spec" (include "opennebula.secrets.podSpec" $) }}
{{- if .Values.restore.snapshot }}{{ $pod = merge $pod (include "opennebula.repository.identity" . | fromYaml) }}{{ end }}
template:
  {{- include "opennebula.jobPod" $pod | nindent 2 }}
{{- end -}}
{{- end -}}

{{/* The Job's pod, without what opennebula.jobPod adds. Call with a dict: root, arguments. */}}
{{- define "opennebula.secrets.podSpec" -}}
{{- with .root -}}
serviceAccountName: {{ include "opennebula.secretsAccount" . | quote }}
automountServiceAccountToken: true
containers:
  - name: secrets
    {{- if not (include "opennebula.generatedSecrets" .) }}
    # The Job only checks the request to restore. An image that cannot do that rejects the arguments (64).
    command: [/bin/sh, -c, '/usr/local/bin/onepod "$@" || test $? = 64', onepod]
    {{- end }}
    args:
      {{- toYaml $.arguments | nindent 6 }}
    resources:
      {{- include "opennebula.secrets.resources" . | nindent 6 }}
    env:
      {{- include "opennebula.secrets.env" . | nindent 6 }}
{{- if .Values.restore.snapshot }}
    {{- $access := include "opennebula.repository.access" . | fromYaml }}
    {{- with $access.envFrom }}
    envFrom:
      {{- toYaml . | nindent 6 }}
    {{- end }}
    volumeMounts:
      {{- toYaml $access.volumeMounts | nindent 6 }}
      - name: run
        mountPath: /run/onepod
      - name: tmp
        mountPath: /tmp
{{- if .Values.backup.volume }}
# Most volumes can only be mounted on one node at a time.
affinity:
  podAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm:
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              {{- include "opennebula.selectorLabels" . | nindent 14 }}
{{- end }}
volumes:
  {{- toYaml $access.volumes | nindent 2 }}
  - name: run
    emptyDir: {}
  - name: tmp
    emptyDir: {}
{{- end }}
{{- end -}}
{{- end -}}

{{/* As JSON: onepod's arguments, with the labels of the Secrets and the keys to generate. */}}
{{- define "opennebula.secrets.arguments" -}}
{{- $arguments := list "secrets" }}
{{- range $label, $value := dict "name" (include "opennebula.name" $) "instance" $.Release.Name "part-of" "opennebula" }}
{{- $arguments = append $arguments (printf "--label=app.kubernetes.io/%s=%s" $label $value) }}
{{- end }}
{{- range $secret, $keys := include "opennebula.generatedSecrets" . | fromYaml }}
{{- range $key, $kind := $keys }}
{{- /* Only a restore needs the part of a kind after the colon, which the first images refuse. */}}
{{- if not $.Values.restore.snapshot }}{{ $kind = splitList ":" $kind | first }}{{ end }}
{{- $arguments = append $arguments (printf "--key=%s/%s=%s" $secret $key $kind) }}
{{- end }}
{{- end }}
{{- toJson $arguments }}
{{- end -}}

{{/* The Job's resources. In a restore, restic needs more memory than the default limit. */}}
{{- define "opennebula.secrets.resources" -}}
{{- $resources := deepCopy .Values.secretsJob.resources }}
{{- if and .Values.restore.snapshot (eq (dig "limits" "memory" "" $resources | toString) "128Mi") }}{{ $_ := set $resources.limits "memory" "1Gi" }}{{ end }}
{{- toYaml $resources }}
{{- end -}}

{{/* The Job's variables. In a restore, missing keys come from the backup, because generated keys could not read its database. */}}
{{- define "opennebula.secrets.env" -}}
{{- /* Without hooks, the claims and pods of a new installation are created together with the Job. */}}
{{- $env := list (dict "name" "DEPENDENTS_AGE" "value" (ternary 0 .Values.secretsJob.activeDeadlineSeconds .Values.secretsJob.hook | int | toString)) }}
{{- with include "opennebula.secrets.dependents" . | trim }}{{ $env = append $env (dict "name" "DEPENDENTS" "value" .) }}{{ end }}
{{- if .Values.restore.snapshot }}
{{- $request := include "opennebula.restore.env" . | fromYamlArray }}
{{- /* If restore.overwrite names another database, the front-end keeps its database, which needs the present keys. */}}
{{- if ne .Values.restore.overwrite (include "opennebula.database" . | fromYaml).name }}
{{- $request = without $request (dict "name" "ONEPOD_RESTORE_OVERWRITE" "value" .Values.restore.overwrite) }}
{{- end }}
{{- $env = concat $env (include "opennebula.repository.access" . | fromYaml).env $request }}
{{- end }}
{{- toYaml $env }}
{{- end -}}

{{/* As JSON: the names in opennebula.secrets.dependents, by resource. */}}
{{- define "opennebula.secrets.dependentNames" -}}
{{- $names := dict }}
{{- range include "opennebula.secrets.dependents" $ | trim | splitList " " }}
{{- $path := splitList "=" . | last }}
{{- $_ := set $names (dir $path) (append (get $names (dir $path) | default list) (base $path) | uniq) }}
{{- end }}
{{- toJson $names }}
{{- end -}}
