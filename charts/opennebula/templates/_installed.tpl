{{/*
What an existing installation has, and what Kubernetes refuses to change in it. This is the only place that looks into the cluster. With
`helm template` it finds nothing, so a new installation never depends on it.
*/}}

{{/* The user in the MariaDB resource of an earlier chart. */}}
{{- define "opennebula.installed.initialUser" -}}
{{- if .Capabilities.APIVersions.Has "k8s.mariadb.com/v1alpha1" -}}
{{- $server := lookup "k8s.mariadb.com/v1alpha1" "MariaDB" .Release.Namespace (include "opennebula.mariadbOperator.name" .) -}}
{{- dig "spec" "username" "" ($server | default dict) -}}
{{- end -}}
{{- end -}}

{{/* Whether a Secret or ConfigMap exists, which a pod cannot tell of an empty one. Call with a dict: root, kind, name. */}}
{{- define "opennebula.installed.has" -}}
{{- if lookup "v1" .kind .root.Release.Namespace .name }}true{{ end -}}
{{- end -}}

{{/* Not empty if the chart sees the cluster. Argo CD renders every sync as an installation, and without the cluster. */}}
{{- define "opennebula.installed.isVisible" -}}
{{- /* Even an empty list is an object. Helm may list Secrets, because it keeps its releases there. */ -}}
{{- if lookup "v1" "Secret" .Release.Namespace "" }}true{{ end -}}
{{- end -}}

{{/* Not empty if the front-end's claim is bound to a volume that no provisioner has made, and there is no claim for backups. */}}
{{- define "opennebula.installed.hasStaticClaim" -}}
{{- $claim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (include "opennebula.claimName" .) -}}
{{- if and (dig "spec" "volumeName" "" $claim) (not (dig "metadata" "annotations" "volume.kubernetes.io/storage-provisioner" "" $claim)) -}}
{{- if not (lookup "v1" "PersistentVolumeClaim" .Release.Namespace (include "opennebula.backup.claimName" .)) }}true{{ end -}}
{{- end -}}
{{- end -}}

{{/* Not empty if it is certain that no doubtful value (_findings.tpl) is installed: nothing is, or the installed chart has found none. */}}
{{- define "opennebula.installed.hasNoDoubts" -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "opennebula.fullname" .) -}}
{{- $annotations := .metadata.annotations | default dict -}}
{{- /* Every chart that writes this checksum knows all doubts. */ -}}
{{- if and (hasKey $annotations "checksum/release") (not (hasKey $annotations "opennebula-warnings")) }}true{{ end -}}
{{- else -}}
{{- /* An installation from a backup or on a kept volume brings the values of its earlier release. */ -}}
{{- $claim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (include "opennebula.claimName" .) -}}
{{- if and .Release.IsInstall (not .Values.restore.snapshot) (not $claim) }}{{ include "opennebula.installed.isVisible" . }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* Not empty if the release has a load balancer on port 22 already, or the chart cannot see whether it has one. */}}
{{- define "opennebula.installed.balancesPort22" -}}
{{- if not (include "opennebula.installed.isVisible" .) }}true{{ end -}}
{{- range (lookup "v1" "Service" .Release.Namespace "").items -}}
{{- if and (eq .spec.type "LoadBalancer") (eq (dig "labels" "app.kubernetes.io/instance" "" .metadata) $.Release.Name) -}}
{{- range .spec.ports }}{{ if eq (int .port) 22 }}true{{ end }}{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Not empty if the release may have had this Ingress without TLS, or this route. Call with a dict: root, name (ingress, or a key of route). */}}
{{- define "opennebula.installed.mayLackTls" -}}
{{- $namespace := .root.Release.Namespace -}}
{{- if not (include "opennebula.installed.isVisible" .root) }}true
{{- else if and .root.Release.IsInstall (not (include "opennebula.installed.hasNoDoubts" .root)) }}true
{{- else if eq .name "ingress" -}}
{{- range include "opennebula.ingresses" .root | fromJsonArray -}}
{{- with lookup "networking.k8s.io/v1" "Ingress" $namespace .name }}{{ if not .spec.tls }}true{{ end }}{{ end -}}
{{- end -}}
{{- else if .root.Capabilities.APIVersions.Has "gateway.networking.k8s.io/v1" -}}
{{- if lookup "gateway.networking.k8s.io/v1" "HTTPRoute" $namespace (printf "%s-%s" (include "opennebula.fullname" .root) .name) }}true{{ end -}}
{{- end -}}
{{- end -}}

{{/*
Words for what this upgrade changes in the workload (_workload.tpl), and for each doubt about that. "declaration" is the value cloud.
Helm stores the rendered hooks for later rollbacks, so nothing that a rollback runs may depend on them.
*/}}
{{- define "opennebula.installed.changes" -}}
{{- if not (hasKey . "changes") -}}
{{- $_ := set . "changes" "all" -}}
{{- if and .Release.IsUpgrade (not .Values.restore.snapshot) }}{{ $_ = set . "changes" (include "opennebula.installed.differences" . | trim) }}{{ end -}}
{{- end -}}
{{- .changes -}}
{{- end -}}

{{/* Not empty unless the running pods and their keys certainly stay. */}}
{{- define "opennebula.installed.mayRestart" -}}
{{- if not (has (include "opennebula.installed.changes" .) (list "" "declaration")) }}true{{ end -}}
{{- end -}}

{{/* Words for what separates the cluster from the workload; empty if nothing does. */}}
{{- define "opennebula.installed.differences" -}}
{{- $namespace := .Release.Namespace -}}
{{- $frontEnd := lookup "apps/v1" "StatefulSet" $namespace (include "opennebula.fullname" .) -}}
{{- /* A revision that failed may have been applied in part, or have left OpenNebula quiesced. */ -}}
{{- $revision := printf "sh.helm.release.v1.%s.v%d" .Release.Name (sub .Release.Revision 1) -}}
{{- if ne (dig "metadata" "annotations" "checksum/release" "" $frontEnd) (include "opennebula.workload.checksum" .) }} checksum
{{- else -}}
{{- if ne (lookup "v1" "Secret" $namespace $revision | dig "metadata" "labels" "status" "") "deployed" }} revision{{ end -}}
{{- range .workload -}}
{{- if eq .kind "StatefulSet" -}}
{{- include "opennebula.installed.rolloutDifferences" (dict "wanted" . "found" (lookup "apps/v1" .kind $namespace .metadata.name)) -}}
{{- include "opennebula.installed.missingReferences" (dict "namespace" $namespace "field" "spec" "value" .spec.template.spec) -}}
{{- else if has .kind (list "ConfigMap" "Secret" "PersistentVolumeClaim") -}}
{{- $found := lookup "v1" .kind (.metadata.namespace | default $namespace) .metadata.name -}}
{{- $content := merge dict (.data | default dict) (.binaryData | default dict) -}}
{{- range $key, $text := .stringData }}{{ $_ := set $content $key (toString $text | b64enc) }}{{ end -}}
{{- if not (and $found (deepEqual $content (merge dict ($found.data | default dict) ($found.binaryData | default dict)))) -}}
{{- if eq (toString .metadata.name) (include "opennebula.cloud.secret" $) }} declaration{{ else }} content{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $name, $keys := include "opennebula.generatedSecrets" . | fromYaml -}}
{{- $data := lookup "v1" "Secret" $namespace $name | dig "data" dict -}}
{{- range keys $keys }}{{ if not (get $data .) }} key{{ end }}{{ end -}}
{{- end -}}
{{- range include "opennebula.cloud.references" . | splitList " " | compact -}}
{{- if not (lookup "v1" "Secret" $namespace (dir .) | dig "data" (base .) "") }} key{{ end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Empty if all pods of a StatefulSet are ready, and are as the chart has rendered them. Call with a dict: wanted, found. */}}
{{- define "opennebula.installed.rolloutDifferences" -}}
{{- with .found -}}
{{- $replicas := int $.wanted.spec.replicas -}}
{{- if ne (int .status.observedGeneration) (int .metadata.generation) }} generation{{ end -}}
{{- range list .spec.replicas .status.updatedReplicas .status.readyReplicas }}{{ if ne (int .) $replicas }} replicas{{ end }}{{ end -}}
{{- /* A post-renderer can replace the image. */ -}}
{{- if ne (first .spec.template.spec.containers).image (first $.wanted.spec.template.spec.containers).image }} image{{ end -}}
{{- /* Helm may undo what another client has changed, and so replace the pods. */ -}}
{{- $managers := dict -}}
{{- range .metadata.managedFields }}{{ if dig "fieldsV1" "f:spec" "" . }}{{ $_ := set $managers (toString .manager) true }}{{ end }}{{ end -}}
{{- if ne (len $managers) 1 }} edited{{ end -}}
{{- else }} missing
{{- end -}}
{{- end -}}

{{/* Empty if the Secrets, ConfigMaps and keys exist that a part of a pod requires. Call with a dict: namespace, field, value. */}}
{{- define "opennebula.installed.missingReferences" -}}
{{- if and (kindIs "map" .value) (regexMatch "^(secret|configMap)(Ref|KeyRef)?$" .field) -}}
{{- if not .value.optional -}}
{{- $found := lookup "v1" (ternary "Secret" "ConfigMap" (hasPrefix "secret" .field)) .namespace (.value.secretName | default .value.name | toString) -}}
{{- if not $found }} reference{{ end -}}
{{- $content := merge dict ($found.data | default dict) ($found.binaryData | default dict) -}}
{{- range .value.items | default (list .value) }}{{ if and .key (not (get $content .key)) }} key{{ end }}{{ end -}}
{{- end -}}
{{- else if or (kindIs "map" .value) (kindIs "slice" .value) -}}
{{- range $field, $value := .value -}}
{{- include "opennebula.installed.missingReferences" (dict "namespace" $.namespace "field" (toString $field) "value" $value) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The checks that compare the values with the cluster. Each prints one error per line, or nothing. */}}
{{- define "opennebula.checks.installed" -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "opennebula.fullname" .) -}}
{{- include "opennebula.checks.installedVolumes" (dict "root" $ "spec" .spec) -}}
{{- /* A parent chart or extraObjects may bring the missing object. */ -}}
{{- if and $.Chart.IsRoot (not $.Values.extraObjects) -}}
{{- include "opennebula.checks.installedClaims" $ -}}
{{- include "opennebula.checks.installedAccounts" (dict "root" $ "spec" .spec) -}}
{{- end -}}
{{- end -}}
{{- include "opennebula.checks.installedNodePorts" . -}}
{{- include "opennebula.checks.installedAccessModes" . -}}
{{- end -}}

{{/* Another layout of volumes would leave the images behind. Call with a dict: root, spec (of the installed StatefulSet). */}}
{{- define "opennebula.checks.installedVolumes" -}}
{{- $fullname := include "opennebula.fullname" .root -}}
{{- $volumes := list -}}
{{- range .spec.template.spec.volumes }}{{ $volumes = append $volumes .name }}{{ end -}}
{{- $wasShared := has "shared-data" $volumes -}}
{{- $hadOwn := not (empty .spec.volumeClaimTemplates) -}}
{{- $persistence := .root.Values.persistence -}}
{{- if or (ne $wasShared $persistence.shared.enabled) (ne $hadOwn (and $persistence.shared.enabled $persistence.enabled)) }}
persistence.enabled is {{ $persistence.enabled }} and persistence.shared.enabled is {{ $persistence.shared.enabled }}, but StatefulSet {{ $fullname }} has other volumes, which stay where they are with the images on them. Copy what you need, delete the StatefulSet (kubectl --namespace {{ .root.Release.Namespace }} delete statefulset {{ $fullname }}), which keeps its volumes, and repeat the upgrade: docs/high-availability.md#from-one-front-end-to-several
{{- end -}}
{{- end -}}

{{/* The claims that the values name must exist. */}}
{{- define "opennebula.checks.installedClaims" -}}
{{- $persistence := .Values.persistence -}}
{{- range $name, $claim := dict "persistence.existingClaim" $persistence.existingClaim "persistence.shared.existingClaim" $persistence.shared.existingClaim -}}
{{- if and $claim (not (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace $claim)) }}
{{ $name }} is {{ $claim | quote }}, but there is no such PVC: the new pod would not start. Create it first, or correct the name.
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The ServiceAccounts that the values name must exist. Call with a dict: root, spec (of the installed StatefulSet). */}}
{{- define "opennebula.checks.installedAccounts" -}}
{{- $accounts := list .spec.template.spec.serviceAccountName -}}
{{- $own := ternary "" $.root.Values.serviceAccount.name $.root.Values.serviceAccount.create -}}
{{- range $name, $account := dict "serviceAccount.name" $own "jobs.serviceAccountName" $.root.Values.jobs.serviceAccountName -}}
{{- if and $account (not (has $account $accounts)) (not (lookup "v1" "ServiceAccount" $.root.Release.Namespace $account)) }}
{{ $name }} is {{ $account | quote }}, but there is no such ServiceAccount: new pods would not start. Create it first, or correct the name.
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The node ports for hypervisors must be free, because Helm creates a new Service before it deletes the old one. */}}
{{- define "opennebula.checks.installedNodePorts" -}}
{{- if eq (include "opennebula.hypervisors.type" .) "NodePort" -}}
{{- $own := include "opennebula.hypervisors.serviceName" . -}}
{{- $wanted := include "opennebula.hypervisors.ports" . | fromYaml | values | toStrings -}}
{{- range $service := (lookup "v1" "Service" .Release.Namespace "").items -}}
{{- range .spec.ports -}}
{{- if and (ne $service.metadata.name $own) (eq .protocol "TCP") (has (toString .nodePort) $wanted) }}
hypervisors.nodePorts needs {{ .nodePort }}, but Service {{ $service.metadata.name }} still has this node port. Choose another one, or delete that Service first: kubectl --namespace {{ $.Release.Namespace }} delete service {{ $service.metadata.name }}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Kubernetes cannot change the access modes of a claim. */}}
{{- define "opennebula.checks.installedAccessModes" -}}
{{- if and .Values.persistence.enabled (not .Values.persistence.existingClaim) -}}
{{- $name := include "opennebula.claimName" . -}}
{{- $wanted := include "opennebula.accessModes" . | fromYamlArray | sortAlpha | join ", " -}}
{{- with lookup "v1" "PersistentVolumeClaim" .Release.Namespace $name -}}
{{- $found := .spec.accessModes | sortAlpha | join ", " -}}
{{- if ne $found $wanted }}
persistence.accessModes is {{ $wanted }}, but the PVC {{ $name }} has {{ $found }}, which Kubernetes cannot change. Copy its files to another PVC, and name that one in persistence.existingClaim: docs/high-availability.md#from-one-front-end-to-several
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
