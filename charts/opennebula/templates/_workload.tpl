{{/*
The workload is what the Jobs before an upgrade protect: the StatefulSets with their claims, settings, Secrets and database.
opennebula.installed.changes compares it with the cluster.
*/}}

{{/* Sets .workload to the list of the workload's objects. All templates of a chart share their context, so the objects are rendered once. */}}
{{- define "opennebula.workload.load" -}}
{{- if not .workload -}}
{{- $texts := list (printf "kind: StatefulSet\nmetadata: {name: %q}\n%s" (include "opennebula.fullname" .) (include "opennebula.frontEnd.spec" .)) -}}
{{- range list "cloud" "configmap" "configmap-known-hosts" "extra-objects" "files" "mariadb-operator" "overrides" "pvc" "secret-passwords" "serviceaccount" -}}
{{- $texts = append $texts (include (printf "%s/%s.yaml" $.Template.BasePath .) $) -}}
{{- end -}}
{{- if .Values.mariadb.enabled -}}
{{- $base := print (dir .Template.BasePath) "/charts/mariadb/templates" -}}
{{- $database := set (omit .Subcharts.mariadb "Template") "Template" (dict "BasePath" $base "Name" .Template.Name) -}}
{{- range list "pvc" "statefulset" }}{{ $texts = append $texts (include (printf "%s/%s.yaml" $base .) $database) }}{{ end -}}
{{- end -}}
{{- $objects := list -}}
{{- range join "\n---\n" $texts | splitList "\n---" -}}
{{- $object := fromYaml . -}}
{{- range ternary $object.items (list $object) (eq (toString $object.kind) "List") -}}
{{- if kindIs "map" .metadata }}{{ $objects = append $objects . }}{{ end -}}
{{- end -}}
{{- end -}}
{{- $_ := set . "workload" $objects -}}
{{- end -}}
{{- end -}}

{{/* The field spec of the front-end's StatefulSet. */}}
{{- define "opennebula.frontEnd.spec" -}}
{{- $_ := set . "specOnly" true -}}
{{- include (print .Template.BasePath "/statefulset.yaml") . | trim -}}
{{- $_ = unset . "specOnly" -}}
{{- end -}}

{{/*
The checksum of the workload and of the Jobs' switches. Objects that may contain a password count only by name, because the password could be guessed
from a checksum. The Secret of the value cloud does not count, because the pod mounts it whether it exists or not.
*/}}
{{- define "opennebula.workload.checksum" -}}
{{- include "opennebula.workload.load" . -}}
{{- $parts := list .Chart.Version .Values.upgrade .Values.secretsJob.hook .Values.jobs.rbac (include "opennebula.generatedSecrets" .) -}}
{{- range .workload -}}
{{- $isPublic := has .kind (list "StatefulSet" "PersistentVolumeClaim" "ServiceAccount" "MariaDB" "Database" "User" "Grant") -}}
{{- if ne (toString .metadata.name) (include "opennebula.cloud.secret" $) -}}
{{- $parts = append $parts (ternary . (list .kind .metadata.name) $isPublic) -}}
{{- end -}}
{{- end -}}
{{- toJson $parts | sha256sum -}}
{{- end -}}
