{{- include "opennebula.defaults" . -}}
{{/*
The new image checks the new settings, files and Secrets, and tries the new pods, before anything is changed. Its pod is made from that of the StatefulSet, so that it
checks whatever the front-end gets. Hooks run before the release's ConfigMaps and Secrets are changed, so it has copies of those.
*/}}
{{- $isWanted := and .Values.upgrade.preflight .Values.secretsJob.hook .Values.replicas (not .Values.maintenance.enabled) }}
{{- /* It mounts no storage, so it would refuse a driver that is on a volume. */}}
{{- $isWanted = and $isWanted (not (contains "/usr/lib/one/mads" (toJson .Values.extraVolumeMounts))) }}
{{- if $isWanted }}
{{- $frontEnd := include (print .Template.BasePath "/statefulset.yaml") . | fromYaml }}
{{- $pod := dig "spec" "template" "spec" dict $frontEnd | deepCopy }}
{{- if $pod }}
{{- $name := printf "%s-preflight" (include "opennebula.fullname" .) }}
{{- $before := include "opennebula.hook" (dict "events" "pre-install,pre-upgrade,pre-rollback" "weight" "-5") | fromYaml }}
{{- $found := dict "root" . "name" $name "pod" $pod "rendered" dict "later" dict "copies" dict "required" list }}
{{- include "opennebula.preflight.releaseObjects" $found }}
{{- include "opennebula.preflight.references" $found }}
{{- range $copy, $object := $found.copies }}
{{- $annotations := ternary (dict "argocd.argoproj.io/sync-options" "ServerSideApply=true") dict (gt (len (toJson $object)) 200000) }}
apiVersion: v1
metadata:
  {{- include "opennebula.metadata" (dict "root" $ "name" $copy "component" "preflight" "annotations" (merge $annotations $before)) | nindent 2 }}
{{ pick $object "kind" "data" "binaryData" "stringData" | toYaml }}
---
{{- end }}
{{- $metadata := dict "root" . "name" $name "component" "preflight" "annotations" $before }}
{{- $selector := dict "podSelector" (dict "matchLabels" (include "opennebula.componentLabels" $metadata | fromYaml)) }}
{{- if .Values.jobs.rbac }}
{{- $release := dict "frontEnd" $frontEnd "database" nil "deadlineSeconds" (int .Values.secretsJob.activeDeadlineSeconds) }}
{{- $created := keys $found.later }}
{{- range $found.rendered }}{{ $created = append $created (toString .metadata.name) }}{{ end }}
{{- $objects := list (include (print .Template.BasePath "/pvc.yaml") .) (include (print .Template.BasePath "/serviceaccount.yaml") .) }}
{{- if .Values.mariadb.enabled }}
{{- $base := print (dir .Template.BasePath) "/charts/mariadb/templates" }}
{{- $database := set (omit .Subcharts.mariadb "Template") "Template" (dict "BasePath" $base "Name" .Template.Name) }}
{{- $_ := set $release "database" (include (print $base "/statefulset.yaml") $database | fromYaml) }}
{{- $objects = append $objects (include (print $base "/pvc.yaml") $database) }}
{{- end }}
{{- range join "\n---\n" $objects | splitList "\n---\n" }}{{ $created = append $created (fromYaml . | dig "metadata" "name" "") }}{{ end }}
{{- if .Chart.IsRoot }}{{ $_ := set $release "created" (compact $created | uniq | sortAlpha) }}{{ end }}
# What `onepod preflight` compares with the running pods.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "opennebula.metadata" $metadata | nindent 2 }}
data:
  release.json: {{ toJson $release | toJson }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "opennebula.metadata" $metadata | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  {{- include "opennebula.metadata" $metadata | nindent 2 }}
rules:
  # Trial pods have generated names.
  - {apiGroups: [""], resources: [pods], verbs: [get, create, delete]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get]}
  - {apiGroups: [""], resources: [events], verbs: [list]}
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get]}
---
{{ include "opennebula.roleBinding" (merge (dict "account" (.Values.jobs.serviceAccountName | default $name)) $metadata) }}
---
{{- end }}
{{- if .Values.networkPolicy.enabled }}
# For the Job and its trial pods, which have the same labels.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "opennebula.metadata" $metadata | nindent 2 }}
spec:
  {{- toYaml $selector | nindent 2 }}
  policyTypes: [Ingress, Egress]
  {{- if .Values.jobs.rbac }}
  ingress:
    - {from: [{{ toJson $selector }}], ports: [{port: 3306, protocol: TCP}]}
  egress:
    - to: [{{ toJson $selector }}]
    {{- include "opennebula.egress.dns" . | nindent 4 }}
    {{- include "opennebula.egress.kubernetes" . | nindent 4 }}
    {{- include "opennebula.egress.database" . | nindent 4 }}
    # The memory that the running front-end uses.
    - to: [{podSelector: {matchLabels: {{ include "opennebula.selectorLabels" . | fromYaml | toJson }}}}]
      ports: [{port: 8080, protocol: TCP}]
  {{- end }}
---
{{- end }}
{{- /* It needs no mesh, whose sidecar could keep it from ending. The running database admits pods with the label opennebula-job. */}}
{{- $own := dict "labels" (dict "sidecar.istio.io/inject" "false" "opennebula-job" "quiesce") "annotations" (dict "linkerd.io/inject" "disabled") }}
{{- $template := include "opennebula.jobPod" (merge (dict "root" . "component" "preflight" "spec" (include "opennebula.preflight.podSpec" $found)) $own) }}
{{- /* With one name, the automatic rollback of a refused upgrade would delete the log that has the reason. */}}
{{- range $job, $events := dict $name "pre-install,pre-upgrade" (print $name "-rollback") "pre-rollback" }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* Before the Secrets Job, which replaces keys for a restore. */}}
  {{- $annotations := include "opennebula.hook" (dict "events" $events "weight" "-1") | fromYaml }}
  {{- $_ := set $annotations "helm.sh/hook-output-log-policy" "hook-succeeded,hook-failed" }}
  {{- include "opennebula.metadata" (dict "root" $ "name" $job "component" "preflight" "annotations" $annotations) | nindent 2 }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: {{ int $.Values.secretsJob.activeDeadlineSeconds }}
  ttlSecondsAfterFinished: 86400
  template:
    {{- $template | nindent 4 }}
---
{{- end }}
{{- end }}
{{- end }}
