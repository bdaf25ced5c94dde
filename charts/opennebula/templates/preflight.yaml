{{- include "opennebula.defaults" . -}}
{{/*
The preflight is a Job that runs before Helm changes anything. In it, the new image checks the new settings, files and Secrets, and tries the
new pods. This file renders the StatefulSet and parses it, so that the Job gets exactly the variables and files of the new front-end: with a
list of its own, the Job would miss whatever is added to the StatefulSet later.
*/}}
{{- $isWanted := and .Values.upgrade.preflight .Values.secretsJob.hook .Values.replicas (not .Values.maintenance.enabled) }}
{{- /* The Job mounts no storage, so it would wrongly refuse a driver that is on a volume. */}}
{{- $isWanted = and $isWanted (not (contains "/usr/lib/one/mads" (toJson .Values.extraVolumeMounts))) }}
{{- if $isWanted }}
{{- $frontEnd := include (print .Template.BasePath "/statefulset.yaml") . | fromYaml }}
{{- $pod := dig "spec" "template" "spec" dict $frontEnd | deepCopy }}
{{- if $pod }}
{{- $fullname := include "opennebula.fullname" . }}
{{- $name := printf "%s-preflight" $fullname }}
{{- $before := include "opennebula.hook" (dict "events" "pre-install,pre-upgrade,pre-rollback" "weight" "-5") | fromYaml }}

{{- /*
Step 1: find out what the release will create. $rendered has its ConfigMaps and Secrets by KIND/NAME. $later has the names of objects that a
Job or a controller creates, and that may therefore be missing while the preflight runs.
*/}}
{{- $rendered := dict }}
{{- $later := dict "kube-root-ca.crt" true (printf "%s-ca-bundle" (include "opennebula.mariadbOperator.name" .)) true }}
{{- range $secret, $_ := include "opennebula.generatedSecrets" . | fromYaml }}{{ $_ := set $later $secret true }}{{ end }}
{{- range list "cloud" "configmap" "configmap-known-hosts" "files" "overrides" "secret-passwords" "extra-objects" }}
{{- range regexSplit "(?m)^---" (include (printf "%s/%s.yaml" $.Template.BasePath .) $) -1 }}
{{- $object := fromYaml . }}
{{- $objectName := dig "metadata" "name" "" $object | toString }}
{{- if has $object.kind (list "ConfigMap" "Secret") }}
{{- $_ := set $rendered (printf "%s/%s" $object.kind $objectName) $object }}
{{- else if $objectName }}
{{- /* A controller may make a Secret from this object, as from a SealedSecret or a Certificate. Any name in the object may be that Secret's. */}}
{{- range prepend (regexFindAll "(?m)\\b(name|secretName): .*$" (toYaml $object.spec) -1) $objectName }}
{{- $_ := set $later (splitList ": " . | last | trimAll "\"'") true }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Step 2: collect the parts of the front-end's pod that can refer to a ConfigMap or a Secret. */}}
{{- $holders := list }}
{{- range concat $pod.containers ($pod.initContainers | default list) }}
{{- if kindIs "map" . }}
{{- range .env }}{{ if kindIs "map" . }}{{ $holders = append $holders .valueFrom }}{{ end }}{{ end }}
{{- $holders = concat $holders (.envFrom | default list) }}
{{- end }}
{{- end }}
{{- range $pod.volumes }}
{{- if kindIs "map" . }}{{ $holders = concat $holders (list .) ((.projected | default dict).sources | default list) }}{{ end }}
{{- end }}

{{- /*
Step 3: rewrite these references in $pod. A hook runs while the release's ConfigMaps and Secrets still have their old content, so a reference
to one of them gets a copy with the new content ($copies). Every reference becomes optional, because the kubelet would wait for a missing
object without ending the Job. files/preflight.sh reports what is missing instead, from the list $required.
*/}}
{{- $copies := dict }}
{{- $required := list }}
{{- range $holder := $holders }}
{{- range $field, $reference := ternary $holder dict (kindIs "map" $holder) }}
{{- if and (regexMatch "^(secret|configMap)(Ref|KeyRef)?$" $field) (kindIs "map" $reference) }}
{{- $kind := ternary "Secret" "ConfigMap" (hasPrefix "secret" $field) }}
{{- $nameField := ternary "secretName" "name" (hasKey $reference "secretName") }}
{{- $original := get $reference $nameField | toString }}
{{- $object := get $rendered (printf "%s/%s" $kind $original) }}
{{- $source := $original }}
{{- if $object }}
{{- $source = printf "%s-%s" $name (print $kind $original | sha256sum | trunc 8) }}
{{- $_ := set $copies $source $object }}
{{- $_ := set $reference $nameField $source }}
{{- end }}
{{- /* A parent chart may create any object later, so below a parent chart only the copies are required. */}}
{{- if and (not $reference.optional) (or $object (and $.Chart.IsRoot (not (hasKey $later $original)))) }}
{{- range $reference.items | default (list (dict "key" $reference.key)) }}
{{- if or .key (not (or $object (include "opennebula.installed.has" (dict "root" $ "kind" $kind "name" $original)))) }}
{{- $required = append $required (dict "kind" $kind "name" $original "source" $source "key" .key) | uniq }}
{{- end }}
{{- end }}
{{- end }}
{{- $_ := set $reference "optional" true }}
{{- end }}
{{- end }}
{{- end }}

{{- /* Step 4: the objects that the Job needs, beginning with the copies. */}}
{{- range $copy, $object := $copies }}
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
{{- $created := keys $later }}
{{- range $rendered }}{{ $created = append $created (toString .metadata.name) }}{{ end }}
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
    {{- if .Values.federation.role }}
    # The other zones of the federation
    {{- include "opennebula.egress.zones" . | trim | nindent 4 }}
    {{- end }}
  {{- end }}
---
{{- end }}

{{- /* Step 5: the Job. Its pod has the front-end's ConfigMaps and Secrets, but none of its storage, which the running pod is using. */}}
{{- $container := first $pod.containers }}
{{- $volumes := dict }}
{{- $mounts := list }}
{{- range $volume := $pod.volumes }}
{{- if and (kindIs "map" $volume) (or (pick $volume "secret" "configMap" "projected") (eq (toString $volume.name) "zone-authorities")) }}
{{- range $container.volumeMounts }}
{{- if and (kindIs "map" .) (eq (toString .name) (toString $volume.name)) }}
{{- $mounts = append $mounts . }}
{{- $_ := set $volumes (toString .name) (merge (dict "name" (toString .name)) (omit $volume "name")) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The folders of /run/preflight, which files/preflight.sh reads. The Nth argument describes the reference in references/N. */}}
{{- $folders := dict
      "work" (dict "emptyDir" dict)
      "installed" (dict "configMap" (dict "name" $fullname "optional" true))
      "declared" (dict "secret" (dict "secretName" (print $fullname "-declared") "optional" true)) }}
{{- if .Values.jobs.rbac }}{{ $_ := set $folders "release" (dict "configMap" (dict "name" $name)) }}{{ end }}
{{- $arguments := list }}
{{- range $index, $_ := $required }}
{{- $source := dict "name" .source "optional" true }}
{{- with .key }}{{ $_ := set $source "items" (list (dict "key" . "path" "key")) }}{{ end }}
{{- $_ := set $folders (printf "references/%d" (add1 $index)) (dict "projected" (dict "sources" (list (dict (untitle .kind) $source)))) }}
{{- $what := ternary (printf "the key %v of " .key) "" (not (empty .key)) }}
{{- $arguments = append $arguments (printf "%s%s %s" $what .kind .name) }}
{{- end }}
{{- range $path, $volume := $folders }}
{{- $volumeName := printf "preflight-%s" (replace "/" "-" $path) }}
{{- $mounts = append $mounts (dict "name" $volumeName "mountPath" (print "/run/preflight/" $path)) }}
{{- $_ := set $volumes $volumeName (set $volume "name" $volumeName) }}
{{- end }}

{{- /* The variables of files/preflight.sh, followed by those of the front-end. */}}
{{- $env := list (dict "name" "PREFLIGHT" "value" "/run/preflight") }}
{{- if .Values.mariadb.enabled }}
{{- with .Values.mariadb.auth.existingSecret }}{{ $env = append $env (dict "name" "PREFLIGHT_MARIADB_SOURCE" "value" .) }}{{ end }}
{{- end }}
{{- /* mariadb-operator changes users and Services together with the release, so the new login may not work yet. */}}
{{- if .Values.mariadbOperator.enabled }}{{ $env = append $env (dict "name" "PREFLIGHT_OPTIONS" "value" "--without-database") }}{{ end }}
{{- $script := .Files.Get "files/preflight.sh" }}
{{- if eq .Values.federation.role "slave" }}
{{- $link := include "opennebula.federationSecret" . }}
{{- $env = append $env (dict "name" "PREFLIGHT_LINK_SOURCE" "value" $link) }}
{{- if or (not .Chart.IsRoot) (hasKey $later $link) }}{{ $env = append $env (dict "name" "PREFLIGHT_LINK_LATER" "value" "yes") }}{{ end }}
{{- else }}
{{- $script = regexReplaceAll "(?s)\n# BEGIN slave\n.*?# END slave\n" $script "" }}
{{- end }}
{{- $cloudKeys := include "opennebula.cloud.references" . | splitList " " | compact }}
{{- $laterKeys := list }}
{{- range $cloudKeys }}{{ if or (not $.Chart.IsRoot) (hasKey $later (dir .)) }}{{ $laterKeys = append $laterKeys . }}{{ end }}{{ end }}
{{- range $variable, $keys := dict "PREFLIGHT_CLOUD_KEYS" $cloudKeys "PREFLIGHT_CLOUD_LATER_KEYS" $laterKeys }}
{{- if $keys }}{{ $env = append $env (dict "name" $variable "value" (join " " $keys)) }}{{ end }}
{{- end }}
{{- range $container.env }}
{{- if and (kindIs "map" .) (not (hasKey (.valueFrom | default dict) "resourceFieldRef")) }}{{ $env = append $env . }}{{ end }}
{{- end }}

{{- $spec := dict "volumes" list "containers" (list (dict
      "name" "preflight"
      "command" (list "/bin/sh" "-c" $script "preflight")
      "args" $arguments
      "envFrom" $container.envFrom
      "env" $env
      "volumeMounts" $mounts)) }}
{{- range $volumes }}{{ $_ := set $spec "volumes" (append $spec.volumes .) }}{{ end }}
{{- if .Values.jobs.rbac }}{{ $spec = merge $spec (dict "serviceAccountName" $name "automountServiceAccountToken" true) }}{{ end }}
{{- /* The sidecar of a service mesh could keep the Job from ending. The running database admits pods with the label opennebula-job. */}}
{{- $own := dict "labels" (dict "sidecar.istio.io/inject" "false" "opennebula-job" "quiesce") "annotations" (dict "linkerd.io/inject" "disabled") }}
{{- $template := include "opennebula.jobPod" (merge (dict "root" . "component" "preflight" "spec" (toYaml $spec)) $own) }}
{{- /* A rollback has a Job of its own. With one name for both, the automatic rollback of a refused upgrade would delete the log with the reason. */}}
{{- range $job, $events := dict $name "pre-install,pre-upgrade" (print $name "-rollback") "pre-rollback" }}
apiVersion: batch/v1
kind: Job
metadata:
  {{- /* The preflight runs before the Secrets Job, which replaces keys for a restore. */}}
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
