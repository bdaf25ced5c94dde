{{- include "opennebula.defaults" . -}}
{{/*
The new image checks the new settings, files and Secrets before anything is changed. Its pod is made from that of the StatefulSet, so that it
checks whatever the front-end gets. Hooks run before the release's ConfigMaps and Secrets are changed, so it has copies of those.
*/}}
{{- $isWanted := and .Values.upgrade.preflight .Values.secretsJob.hook .Values.replicas (not .Values.maintenance.enabled) }}
{{- /* It mounts no storage, so it would refuse a driver that is on a volume. */}}
{{- $isWanted = and $isWanted (not (contains "/usr/lib/one/mads" (toJson .Values.extraVolumeMounts))) }}
{{- $pod := and $isWanted (include (print .Template.BasePath "/statefulset.yaml") . | fromYaml | dig "spec" "template" "spec" dict) }}
{{- if $pod }}
{{- $name := printf "%s-preflight" (include "opennebula.fullname" .) }}
{{- $before := include "opennebula.hook" (dict "events" "pre-install,pre-upgrade" "weight" "-5") | fromYaml }}
{{- $found := dict "root" . "name" $name "pod" $pod "rendered" dict "later" dict "copies" dict "required" list }}
{{- include "opennebula.preflight.releaseObjects" $found }}
{{- include "opennebula.preflight.references" $found }}
{{- range $copy, $object := $found.copies }}
apiVersion: v1
metadata:
  {{- include "opennebula.metadata" (dict "root" $ "name" $copy "component" "preflight" "annotations" $before) | nindent 2 }}
{{ pick $object "kind" "data" "binaryData" "stringData" | toYaml }}
---
{{- end }}
{{- if .Values.networkPolicy.enabled }}
# It has the front-end's Secrets, and connects to nothing.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "opennebula.metadata" (dict "root" . "name" $name "component" "preflight" "annotations" $before) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- merge (dict "app.kubernetes.io/component" "preflight") (include "opennebula.selectorLabels" . | fromYaml) | toYaml | nindent 6 }}
  policyTypes: [Ingress, Egress]
---
{{- end }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* Before the Secrets Job, which replaces keys for a restore. */}}
  {{- $annotations := include "opennebula.hook" (dict "events" "pre-install,pre-upgrade" "weight" "-1") | fromYaml }}
  {{- $_ := set $annotations "helm.sh/hook-output-log-policy" "hook-succeeded,hook-failed" }}
  {{- include "opennebula.metadata" (dict "root" . "name" $name "component" "preflight" "annotations" $annotations) | nindent 2 }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: {{ int .Values.secretsJob.activeDeadlineSeconds }}
  ttlSecondsAfterFinished: 86400
  template:
    {{- /* It needs no mesh, whose sidecar could keep it from ending. */}}
    {{- $mesh := dict "labels" (dict "sidecar.istio.io/inject" "false") "annotations" (dict "linkerd.io/inject" "disabled") }}
    {{- include "opennebula.jobPod" (merge (dict "root" . "component" "preflight" "spec" (include "opennebula.preflight.podSpec" $found)) $mesh) | nindent 4 }}
{{- end }}
