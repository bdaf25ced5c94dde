{{- include "opennebula.defaults" . -}}
{{/* The preflight is a Job that runs before Helm changes anything: see docs/upgrading.md. _preflight.tpl derives its pod from the front-end's. */}}
{{- if include "opennebula.preflight.scope" . }}
{{- $name := include "opennebula.preflight.name" . }}
{{- $changes := include "opennebula.installed.changes" . }}
{{- $events := include "opennebula.installEvents" $changes }}
{{- $hook := include "opennebula.hook" (dict "events" (print $events ",pre-rollback") "weight" "-5") | fromYaml }}
{{- /* If only the value cloud changes, nothing is to be compared or tried. Each object of a hook delays Helm. */}}
{{- $compares := or (include "opennebula.installed.mayRestart" .) (and $changes (eq (include "opennebula.preflight.scope" .) "data")) }}
{{- $comparisonHook := include "opennebula.hook" (dict "events" (print (include "opennebula.installEvents" $compares) ",pre-rollback") "weight" "-5") | fromYaml }}
{{- $copies := include "opennebula.preflight.copies" . | fromJson }}
{{- range $object := .workload }}
{{- with get $copies (printf "%v/%v" .kind .metadata.name) }}
# The new content of a ConfigMap or Secret, which has its old content until the hooks have ended.
apiVersion: v1
metadata:
  {{- /* A client-side apply copies the object into an annotation, which can have 256 KiB. */}}
  {{- $annotations := ternary (dict "argocd.argoproj.io/sync-options" "ServerSideApply=true") dict (gt (len (toJson $object)) 200000) }}
  {{- include "opennebula.metadata" (dict "root" $ "name" . "component" "preflight" "annotations" (merge $annotations $hook)) | nindent 2 }}
{{ pick $object "kind" "data" "binaryData" "stringData" | toYaml }}
---
{{- end }}
{{- end }}
{{- $metadata := dict "root" . "name" $name "component" "preflight" "annotations" $hook }}
{{- $comparison := dict "root" . "name" $name "component" "preflight" "annotations" $comparisonHook }}
{{- if .Values.jobs.rbac }}
# What `onepod preflight` compares with the installed release.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "opennebula.metadata" $comparison | nindent 2 }}
data:
  release.json: {{ include "opennebula.preflight.release" . | toJson }}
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
  {{- include "opennebula.metadata" $comparison | nindent 2 }}
rules:
  # Trial pods and their passwords have generated names, and the installed release may use objects of any name.
  - {apiGroups: [""], resources: [pods], verbs: [get, create, delete]}
  - {apiGroups: [""], resources: [secrets], verbs: [get, create]}
  - {apiGroups: [""], resources: [configmaps, persistentvolumeclaims, pods/log], verbs: [get]}
  - {apiGroups: [""], resources: [events], verbs: [list]}
  - {apiGroups: [apps], resources: [statefulsets], verbs: [get, list]}
  {{- if include "opennebula.preflight.balancers" . }}
  - {apiGroups: [""], resources: [services], verbs: [list]}
  {{- end }}
  {{- /* Helm can grant only what its own account has, and the account of an installed release may lack this. */}}
  {{- if and .Release.IsInstall .Values.upgrade.trials }}
  - {apiGroups: [""], resources: [limitranges, resourcequotas], verbs: [list]}
  {{- end }}
  # Only for a dry run.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: {{ list (include "opennebula.fullname" .) (include "opennebula.mariadb.name" .) | toJson }}
    verbs: [patch]
---
{{ include "opennebula.roleBinding" (merge (dict "account" (.Values.jobs.serviceAccountName | default $name)) $comparison) }}
---
{{- end }}
{{- if .Values.networkPolicy.enabled }}
{{- $job := include "opennebula.componentLabels" $metadata | fromYaml | toJson }}
{{- $trials := include "opennebula.preflight.trialLabels" . | fromYaml | toJson }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "opennebula.metadata" $metadata | nindent 2 }}
spec:
  podSelector: {matchLabels: {{ $job }}}
  policyTypes: [Ingress, Egress]
  {{- if .Values.jobs.rbac }}
  # Earlier images give their trial pods the Job's labels, and read the metrics of the running front-end.
  ingress:
    - from: [{podSelector: {matchLabels: {{ $job }}}}]
      ports: [{port: 3306, protocol: TCP}]
  egress:
    - to: [{podSelector: {matchLabels: {{ $trials }}}}, {podSelector: {matchLabels: {{ $job }}}}]
    - to: [{podSelector: {matchLabels: {{ include "opennebula.selectorLabels" . | fromYaml | toJson }}}}]
      ports: [{port: 8080, protocol: TCP}]
    {{- include "opennebula.egress.dns" . | nindent 4 }}
    {{- include "opennebula.egress.kubernetes" . | nindent 4 }}
    {{- include "opennebula.egress.database" . | nindent 4 }}
    {{- if .Values.federation.role }}
    # The other zones of the federation
    {{- include "opennebula.egress.zones" . | trim | nindent 4 }}
    {{- end }}
---
# A trial pod answers the Job, and reaches nothing but the name servers.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "opennebula.metadata" (dict "root" . "name" (print $name "-trial") "component" "trial" "annotations" $comparisonHook) | nindent 2 }}
spec:
  podSelector: {matchLabels: {{ $trials }}}
  policyTypes: [Ingress, Egress]
  ingress:
    - from: [{podSelector: {matchLabels: {{ $job }}}}]
      ports: [{port: 2633, protocol: TCP}, {port: 3306, protocol: TCP}, {port: 8080, protocol: TCP}]
  egress:
    {{- include "opennebula.egress.dns" . | nindent 4 }}
  {{- end }}
---
{{- end }}
{{- $pod := include "opennebula.preflight.pod" . }}
{{- /* A rollback has a Job of its own. With one name for both, the automatic rollback of a refused upgrade would delete the log with the reason. */}}
{{- range $job, $events := dict $name $events (print $name "-rollback") "pre-rollback" }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* The preflight runs before the Secrets Job, which generates and replaces keys. */}}
  {{- $annotations := include "opennebula.reportingHook" (dict "events" $events "weight" "-1") | fromYaml }}
  {{- include "opennebula.metadata" (dict "root" $ "name" $job "component" "preflight" "annotations" $annotations) | nindent 2 }}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: {{ int $.Values.secretsJob.activeDeadlineSeconds }}
  ttlSecondsAfterFinished: 86400
  template:
    {{- if and (eq $job $name) $changes (not $compares) }}
    {{- include "opennebula.preflight.pod" (set (omit $) "skipsComparison" true) | nindent 4 }}
    {{- else }}
    {{- $pod | nindent 4 }}
    {{- end }}
---
{{- end }}
{{- end }}
