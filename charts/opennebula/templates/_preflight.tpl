{{/*
The inputs of the preflight. They are derived from the rendered objects (_workload.tpl), so that the Job gets exactly the variables and files of
the new front-end. With a list of its own, the Job would miss whatever is added to the StatefulSet later.
*/}}

{{/* The name of the preflight's Job, and the prefix of its other objects. */}}
{{- define "opennebula.preflight.name" -}}
{{ include "opennebula.fullname" . }}-preflight
{{- end -}}

{{/* What the preflight checks: "all", "data", or nothing. */}}
{{- define "opennebula.preflight.scope" -}}
{{- include "opennebula.workload.load" . -}}
{{- /* checks.yaml explains the values that give no valid StatefulSet. */ -}}
{{- if and .Values.upgrade.preflight .Values.secretsJob.hook (eq (toString (first .workload).kind) "StatefulSet") -}}
{{- /* The Job mounts no storage, so it would wrongly refuse a driver that is on a volume. */ -}}
{{- $seesDrivers := not (contains "/usr/lib/one/mads" (toJson .Values.extraVolumeMounts)) -}}
{{- if and .Values.replicas (not .Values.maintenance.enabled) $seesDrivers }}all{{ else if .Values.jobs.rbac }}data{{ end -}}
{{- end -}}
{{- end -}}

{{/* The labels of trial pods. No Service, policy or anti-affinity that is meant for the release's pods matches them. */}}
{{- define "opennebula.preflight.trialLabels" -}}
app.kubernetes.io/name: opennebula-trial
app.kubernetes.io/instance: {{ include "opennebula.preflight.name" . }}
app.kubernetes.io/component: trial
{{- end -}}

{{/* As JSON: for each KIND/NAME of a ConfigMap or Secret that the release renders for its pods, the name of its copy. */}}
{{- define "opennebula.preflight.copies" -}}
{{- $pods := "" -}}
{{- range .workload }}{{ if eq (toString .kind) "StatefulSet" }}{{ $pods = print $pods (toJson .spec) }}{{ end }}{{ end -}}
{{- /* Without the value cloud, this copy is missing. The Job must not find the installed declaration instead. */ -}}
{{- $originals := list (print "Secret/" (include "opennebula.cloud.secret" .)) -}}
{{- range .workload -}}
{{- if and (has .kind (list "ConfigMap" "Secret")) (contains (toJson .metadata.name) $pods) -}}
{{- $originals = append $originals (printf "%s/%v" .kind .metadata.name) -}}
{{- end -}}
{{- end -}}
{{- $copies := dict -}}
{{- range $originals }}{{ $_ := set $copies . (printf "%s-%s" (include "opennebula.preflight.name" $) (replace "/" "" . | sha256sum | trunc 8)) }}{{ end -}}
{{- toJson $copies -}}
{{- end -}}

{{/* The names of the objects that a Job or a controller may create after the preflight, with blanks between them. */}}
{{- define "opennebula.preflight.later" -}}
kube-root-ca.crt {{ include "opennebula.mariadbOperator.name" . }}-ca-bundle {{ include "opennebula.generatedSecrets" . | fromYaml | keys | sortAlpha | join " " }}
{{- /* A controller may make a Secret from an object, as from a SealedSecret or a Certificate. Any name in the object may be that Secret's. */ -}}
{{- range .workload -}}
{{- if not (has .kind (list "ConfigMap" "Secret" "StatefulSet" "PersistentVolumeClaim" "ServiceAccount" "MariaDB" "Database" "User" "Grant")) -}}
{{- include "opennebula.preflight.namesIn" . -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The values of all fields name and secretName, each after a blank. Call with a map or a list. */}}
{{- define "opennebula.preflight.namesIn" -}}
{{- range $field, $value := . -}}
{{- if or (kindIs "map" $value) (kindIs "slice" $value) }}{{ include "opennebula.preflight.namesIn" $value }}
{{- else if has $field (list "name" "secretName") }} {{ $value }}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The Services on port 22 of which only the preflight can tell whether they are new, with blanks between their names. */}}
{{- define "opennebula.preflight.balancers" -}}
{{- with include "opennebula.ssh.unconfirmedBalancers" . | fromYaml -}}
{{- if not (include "opennebula.installed.isVisible" $) }}{{ values . | sortAlpha | join " " }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* The file release.json, which crates/onepod-kubernetes/src/preflight/release.rs describes. */}}
{{- define "opennebula.preflight.release" -}}
{{- $server := include "opennebula.mariadb.name" . -}}
{{- $release := dict "frontEnd" (first .workload) "database" nil "deadlineSeconds" (int .Values.secretsJob.activeDeadlineSeconds) -}}
{{- $created := include "opennebula.preflight.later" . | splitList " " -}}
{{- $rendered := list -}}
{{- $prefilled := list -}}
{{- range .workload -}}
{{- $id := printf "%v/%v" .kind .metadata.name -}}
{{- $rendered = append $rendered $id -}}
{{- if and $.Values.mariadb.enabled (eq $id (print "StatefulSet/" $server)) }}{{ $_ := set $release "database" . }}{{ end -}}
{{- $created = append $created (toString .metadata.name) -}}
{{- if and (kindIs "map" .spec) (pick .spec "dataSource" "dataSourceRef" "volumeName" "bootstrapFrom") }}{{ $prefilled = append $prefilled $id }}{{ end -}}
{{- end -}}
{{- if .Chart.IsRoot }}{{ $_ := set $release "created" (compact $created | uniq | sortAlpha) }}{{ end -}}
{{- $inventory := dict
      "release" .Release.Name
      "revision" .Release.Revision
      "chart" .Chart.Name
      "database" $server
      "rendered" $rendered
      "prefilled" $prefilled
      "copies" (include "opennebula.preflight.copies" . | fromJson)
      "generated" (include "opennebula.generatedSecrets" . | fromYaml)
      "abandon" .Values.upgrade.abandon
      "trialLabels" (include "opennebula.preflight.trialLabels" . | fromYaml) -}}
{{- with include "opennebula.preflight.balancers" . }}{{ $_ := set $inventory "unconfirmedBalancers" (splitList " " .) }}{{ end -}}
{{- if not .Values.upgrade.trials }}{{ $_ := set $inventory "skipsTrials" true }}{{ end -}}
{{- if .Release.IsUpgrade }}{{ $_ := set $inventory "isUpgrade" true }}{{ end -}}
{{- set $release "inventory" $inventory | toJson -}}
{{- end -}}

{{/*
The Job's pod. It has the front-end's ConfigMaps and Secrets, but none of its storage, which the running pod is using.
With skipsComparison in the context, it only checks the settings and the declaration.
*/}}
{{- define "opennebula.preflight.pod" -}}
{{- $frontEnd := deepCopy (first .workload).spec.template.spec -}}
{{- $required := include "opennebula.preflight.redirect" (dict "root" . "pod" $frontEnd) | fromJsonArray -}}
{{- $files := include "opennebula.preflight.files" (dict "root" . "pod" $frontEnd "required" $required) | fromJson -}}
{{- $main := first $frontEnd.containers -}}
{{- $env := include "opennebula.preflight.env" . | fromYamlArray -}}
{{- range $main.env -}}
{{- if and (kindIs "map" .) (not (hasKey (.valueFrom | default dict) "resourceFieldRef")) }}{{ $env = append $env . }}{{ end -}}
{{- end -}}
{{- $arguments := list -}}
{{- range $required }}{{ $arguments = append $arguments (printf "%s%s %s" (ternary "" (printf "the key %v of " .key) (empty .key)) .kind .name) }}{{ end -}}
{{- $spec := dict "volumes" $files.volumes "containers" (list (dict
      "name" "preflight"
      "command" (list "/bin/sh" "-c" (.Files.Get "files/preflight.sh") "preflight")
      "args" $arguments
      "envFrom" $main.envFrom
      "env" $env
      "volumeMounts" $files.mounts)) -}}
{{- if .Values.jobs.rbac -}}
{{- $spec = merge $spec (dict "serviceAccountName" (include "opennebula.preflight.name" .) "automountServiceAccountToken" (not .skipsComparison)) -}}
{{- end -}}
{{- /* The running database admits pods with the label opennebula-job. */ -}}
{{- $own := merge (dict "labels" (dict "opennebula-job" "quiesce")) (include "opennebula.withoutMesh" . | fromYaml) -}}
{{- include "opennebula.jobPod" (merge (dict "root" . "component" "preflight" "spec" (toYaml $spec)) $own) -}}
{{- end -}}

{{/*
Lets a pod refer to the copies. Every reference becomes optional, because the kubelet would wait for a missing object without ending the Job.
Returns, as JSON, the references that files/preflight.sh must find. Call with a dict: root, pod.
*/}}
{{- define "opennebula.preflight.redirect" -}}
{{- $copies := include "opennebula.preflight.copies" .root | fromJson -}}
{{- $later := include "opennebula.preflight.later" .root | splitList " " -}}
{{- /* The variables, volumes and projected sources that can refer to a Secret or a ConfigMap. */ -}}
{{- $holders := list -}}
{{- range concat .pod.containers (.pod.initContainers | default list) -}}
{{- if kindIs "map" . -}}
{{- range .env }}{{ if kindIs "map" . }}{{ $holders = append $holders .valueFrom }}{{ end }}{{ end -}}
{{- $holders = concat $holders (.envFrom | default list) -}}
{{- end -}}
{{- end -}}
{{- range .pod.volumes -}}
{{- if kindIs "map" . }}{{ $holders = concat $holders (list .) ((.projected | default dict).sources | default list) }}{{ end -}}
{{- end -}}
{{- $required := list -}}
{{- range $holder := $holders -}}
{{- range $field, $reference := ternary $holder dict (kindIs "map" $holder) -}}
{{- if and (regexMatch "^(secret|configMap)(Ref|KeyRef)?$" $field) (kindIs "map" $reference) -}}
{{- $kind := ternary "Secret" "ConfigMap" (hasPrefix "secret" $field) -}}
{{- $nameField := ternary "secretName" "name" (hasKey $reference "secretName") -}}
{{- $original := get $reference $nameField | toString -}}
{{- $copy := get $copies (printf "%s/%s" $kind $original) -}}
{{- /* A parent chart may create any object later, so below a parent chart only the copies are required. */ -}}
{{- if and (not $reference.optional) (or $copy (and $.root.Chart.IsRoot (not (has $original $later)))) -}}
{{- range $reference.items | default (list (dict "key" $reference.key)) -}}
{{- if or .key (not (or $copy (include "opennebula.installed.has" (dict "root" $.root "kind" $kind "name" $original)))) -}}
{{- $required = append $required (dict "kind" $kind "name" $original "source" ($copy | default $original) "key" .key) | uniq -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $_ := set $reference $nameField ($copy | default $original) -}}
{{- $_ := set $reference "optional" true -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toJson $required -}}
{{- end -}}

{{/* As JSON: the Job's volumes and mounts. Call with a dict: root, pod (the front-end's), required. */}}
{{- define "opennebula.preflight.files" -}}
{{- $volumes := dict -}}
{{- $mounts := list -}}
{{- range $volume := .pod.volumes -}}
{{- if and (kindIs "map" $volume) (or (pick $volume "secret" "configMap" "projected") (eq (toString $volume.name) "zone-authorities")) -}}
{{- range (first $.pod.containers).volumeMounts -}}
{{- if and (kindIs "map" .) (eq (toString .name) (toString $volume.name)) -}}
{{- $mounts = append $mounts . -}}
{{- $_ := set $volumes (toString .name) $volume -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- /* The folders of /run/preflight, which files/preflight.sh reads. Its Nth argument describes the reference in references/N. */ -}}
{{- $fullname := include "opennebula.fullname" .root -}}
{{- $folders := dict
      "work" (dict "emptyDir" dict)
      "installed" (dict "configMap" (dict "name" $fullname "optional" true))
      "declared" (dict "secret" (dict "secretName" (include "opennebula.cloud.secret" .root) "optional" true)) -}}
{{- if and .root.Values.jobs.rbac (not .root.skipsComparison) }}{{ $_ := set $folders "release" (dict "configMap" (dict "name" (include "opennebula.preflight.name" .root))) }}{{ end -}}
{{- range $index, $_ := .required -}}
{{- $source := dict "name" .source "optional" true -}}
{{- with .key }}{{ $_ := set $source "items" (list (dict "key" . "path" "key")) }}{{ end -}}
{{- $_ := set $folders (printf "references/%d" (add1 $index)) (dict "projected" (dict "sources" (list (dict (untitle .kind) $source)))) -}}
{{- end -}}
{{- range $path, $volume := $folders -}}
{{- $name := printf "preflight-%s" (replace "/" "-" $path) -}}
{{- $mounts = append $mounts (dict "name" $name "mountPath" (print "/run/preflight/" $path)) -}}
{{- $_ := set $volumes $name $volume -}}
{{- end -}}
{{- $sorted := list -}}
{{- range $name, $volume := $volumes }}{{ $sorted = append $sorted (set $volume "name" $name) }}{{ end -}}
{{- dict "volumes" $sorted "mounts" $mounts | toJson -}}
{{- end -}}

{{/*
The warning of crates/onepod-kubernetes/src/preflight/version.rs, for a Job that cannot ask the API server. Asking is better, because
`helm template` assumes a version, and a rollback runs the Job as it was rendered for an earlier cluster.
*/}}
{{- define "opennebula.preflight.versionWarning" -}}
{{- $version := .Capabilities.KubeVersion.Version -}}
{{- if and (not .Values.jobs.rbac) (regexMatch "^v?1[.]35[.][0-3]([^0-9]|$)" $version) -}}
Kubernetes {{ $version }} never replaces a StatefulSet's pod that is not ready, such as one that has failed or is in maintenance mode. After an upgrade or a rollback has been applied, delete the pod that is not ready with `kubectl delete pod`. Kubernetes 1.35.4 corrects this.
{{- end -}}
{{- end -}}

{{/* The variables of files/preflight.sh. */}}
{{- define "opennebula.preflight.env" -}}
{{- $later := include "opennebula.preflight.later" . | splitList " " -}}
- {name: PREFLIGHT, value: /run/preflight}
{{- if .skipsComparison }}
- {name: PREFLIGHT_SKIPS_COMPARISON, value: "yes"}
{{- end }}
{{- with list (include "opennebula.warnings" .) (include "opennebula.preflight.versionWarning" .) | compact | join "\n" }}
- {name: PREFLIGHT_WARNINGS, value: {{ toJson . }}}
{{- end }}
{{- if and (contains "k3s" .Capabilities.KubeVersion.Version) (include "opennebula.preflight.balancers" .) }}
- {name: PREFLIGHT_TAKES_PORT_22, value: "yes"}
{{- end }}
{{- with include "opennebula.unchosenTls" . | fromYaml }}
{{- if not (or $.Values.restore.snapshot (include "opennebula.installed.isVisible" $)) }}
- {name: PREFLIGHT_UNCHOSEN_TLS, value: {{ values . | sortAlpha | join "\n" | toJson }}}
{{- end }}
{{- end }}
{{- if eq (include "opennebula.preflight.scope" .) "data" }}
- {name: PREFLIGHT_OPTIONS, value: --data-only}
{{- else if .Values.mariadbOperator.enabled }}
# mariadb-operator changes users and Services together with the release, so the new login may not work yet.
- {name: PREFLIGHT_OPTIONS, value: --without-database}
{{- end }}
{{- if and .Values.mariadb.enabled .Values.mariadb.auth.existingSecret }}
- {name: PREFLIGHT_MARIADB_SOURCE, value: {{ quote .Values.mariadb.auth.existingSecret }}}
{{- end }}
{{- if eq .Values.federation.role "slave" }}
{{- $link := include "opennebula.federationSecret" . }}
- {name: PREFLIGHT_LINK_SOURCE, value: {{ quote $link }}}
{{- if or (not .Chart.IsRoot) (has $link $later) }}
- {name: PREFLIGHT_LINK_LATER, value: "yes"}
{{- end }}
{{- end }}
{{- with include "opennebula.cloud.references" . }}
- {name: PREFLIGHT_CLOUD_KEYS, value: {{ quote . }}}
{{- $laterKeys := list }}
{{- range splitList " " . }}{{ if or (not $.Chart.IsRoot) (has (dir .) $later) }}{{ $laterKeys = append $laterKeys . }}{{ end }}{{ end }}
{{- with $laterKeys }}
- {name: PREFLIGHT_CLOUD_LATER_KEYS, value: {{ join " " . | quote }}}
{{- end }}
{{- end }}
{{- end -}}
