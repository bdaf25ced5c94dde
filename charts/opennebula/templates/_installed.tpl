{{/*
What Kubernetes refuses to change or to start in an existing installation. This is the only place that looks into the cluster. With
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

{{- define "opennebula.checks.installed" -}}
{{- $fullname := include "opennebula.fullname" . -}}
{{- $page := "docs/high-availability.md#from-one-front-end-to-several" -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $fullname -}}
{{- $volumes := list -}}
{{- range .spec.template.spec.volumes }}{{ $volumes = append $volumes .name }}{{ end -}}
{{- $accounts := list .spec.template.spec.serviceAccountName -}}
{{- $wasShared := has "shared-data" $volumes -}}
{{- $hadOwn := not (empty .spec.volumeClaimTemplates) -}}
{{- $persistence := $.Values.persistence -}}
{{- if or (ne $wasShared $persistence.shared.enabled) (ne $hadOwn (and $persistence.shared.enabled $persistence.enabled)) }}
persistence.enabled is {{ $persistence.enabled }} and persistence.shared.enabled is {{ $persistence.shared.enabled }}, but StatefulSet {{ $fullname }} has other volumes, which stay where they are with the images on them. Copy what you need, delete the StatefulSet (kubectl --namespace {{ $.Release.Namespace }} delete statefulset {{ $fullname }}), which keeps its volumes, and repeat the upgrade: {{ $page }}
{{- end -}}
{{- /* Other objects of the release may be what is missing. */ -}}
{{- if and $.Chart.IsRoot (not $.Values.extraObjects) -}}
{{- range $name, $claim := dict "persistence.existingClaim" $persistence.existingClaim "persistence.shared.existingClaim" $persistence.shared.existingClaim -}}
{{- if and $claim (not (lookup "v1" "PersistentVolumeClaim" $.Release.Namespace $claim)) }}
{{ $name }} is {{ $claim | quote }}, but there is no such claim: the new pod would not start. Create it first, or correct the name.
{{- end -}}
{{- end -}}
{{- $own := ternary "" $.Values.serviceAccount.name $.Values.serviceAccount.create -}}
{{- range $name, $account := dict "serviceAccount.name" $own "jobs.serviceAccountName" $.Values.jobs.serviceAccountName -}}
{{- if and $account (not (has $account $accounts)) (not (lookup "v1" "ServiceAccount" $.Release.Namespace $account)) }}
{{ $name }} is {{ $account | quote }}, but there is no such ServiceAccount: new pods would not start. Create it first, or correct the name.
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- if eq (include "opennebula.hypervisors.type" .) "NodePort" -}}
{{- /* Helm creates a new Service before it deletes the old one. */ -}}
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
{{- if and .Values.persistence.enabled (not .Values.persistence.existingClaim) -}}
{{- $name := include "opennebula.claimName" . -}}
{{- $wanted := include "opennebula.accessModes" . | fromYamlArray | sortAlpha | join ", " -}}
{{- with lookup "v1" "PersistentVolumeClaim" .Release.Namespace $name -}}
{{- $found := .spec.accessModes | sortAlpha | join ", " -}}
{{- if ne $found $wanted }}
persistence.accessModes is {{ $wanted }}, but the claim {{ $name }} has {{ $found }}, which Kubernetes cannot change. Copy its files to another claim, and name that one in persistence.existingClaim: {{ $page }}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
