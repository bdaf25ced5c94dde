{{- include "opennebula.defaults" . -}}
{{- if and .Values.jobs.rbac .Values.secretsJob.hook .Values.replicas (has "declaration" (include "opennebula.installed.changes" . | splitList " ")) }}
{{- $hook := dict "events" "post-upgrade" "weight" "-5" }}
{{- $metadata := dict "root" . "name" (printf "%s-refresh" (include "opennebula.fullname" .)) "component" "verify" "annotations" (include "opennebula.hook" $hook | fromYaml) }}
{{- /* The Job has the account and the NetworkPolicy of `helm test`, because each further object of a hook delays it. */}}
{{- $account := .Values.jobs.serviceAccountName | default (printf "%s-verify" (include "opennebula.fullname" .)) }}
{{- $pods := include "opennebula.podNames" . | splitList "," }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "opennebula.metadata" $metadata | nindent 2 }}
rules:
  - {apiGroups: [""], resources: [pods], resourceNames: {{ toJson $pods }}, verbs: [get, patch]}
---
{{ include "opennebula.roleBinding" (merge (dict "account" $account) $metadata) }}
---
# Makes the kubelet mount the changed value cloud now. If that fails, as with an earlier image, the kubelet's next round mounts it.
apiVersion: batch/v1
kind: Job
metadata:
  {{- $_ := set $metadata "annotations" (include "opennebula.reportingHook" (set $hook "weight" "0") | fromYaml) }}
  {{- include "opennebula.metadata" $metadata | nindent 2 }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: {{ int .Values.secretsJob.activeDeadlineSeconds }}
  ttlSecondsAfterFinished: 86400
  template:
    {{- $script := `/usr/local/bin/onepod refresh "$@" || echo "Warning: the value cloud needs up to 90 s to reach the front-end."` }}
    {{- $container := dict "name" "refresh" "command" (list "/bin/sh" "-c" $script "refresh") "args" $pods }}
    {{- $spec := dict "serviceAccountName" $account "automountServiceAccountToken" true "containers" (list $container) }}
    {{- include "opennebula.jobPod" (merge (dict "root" . "component" "verify" "spec" (toYaml $spec)) (include "opennebula.withoutMesh" . | fromYaml)) | nindent 4 }}
{{- end }}
