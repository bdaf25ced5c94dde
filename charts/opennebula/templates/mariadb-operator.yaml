{{- include "opennebula.defaults" . -}}
{{- with .Values.mariadbOperator }}
{{- if .enabled }}
{{- $name := include "opennebula.mariadbOperator.name" $ -}}
{{- $secret := .existingSecret | default $name -}}
{{- $class := .storage.storageClass | default ($.Values.global | default dict).storageClass -}}
{{- $storage := dict "size" .storage.size }}
{{- with $class }}{{ $_ := set $storage "storageClassName" . }}{{ end -}}
{{- $options := list "[mariadb]" "transaction-isolation=READ-COMMITTED" "character-set-server=utf8mb4" "collation-server=utf8mb4_general_ci" "max-connections=200" "max-allowed-packet=64M" "" -}}
{{- $spec := dict
      "replicas" (int .replicas)
      "rootPasswordSecretKeyRef" (dict "name" $secret "key" .existingSecretKeys.rootPassword)
      "storage" $storage
      "resources" .resources
      "myCnf" (join "\n" $options) -}}
{{- if gt (int .replicas) 1 }}
{{- $_ := set $spec "galera" (dict "enabled" true) }}
{{- $_ := set $spec "affinity" (dict "antiAffinityEnabled" true) }}
{{- $_ := set $spec "podDisruptionBudget" (dict "maxUnavailable" 1) }}
{{- end }}
{{- with .image }}{{ $_ := set $spec "image" . }}{{ end }}
{{- $password := dict "name" $secret "key" .existingSecretKeys.password }}
{{- /* The operator's initial user has 20 connections and utf8mb3. A resource of an earlier chart keeps it: its fields are immutable. */}}
{{- $hasInitialUser := or .spec.username (include "opennebula.installed.initialUser" $) }}
{{- if $hasInitialUser }}
{{- $spec = merge $spec (dict "database" .database "username" .username "passwordSecretKeyRef" $password) }}
{{- end }}
apiVersion: k8s.mariadb.com/v1alpha1
kind: MariaDB
metadata:
  {{- include "opennebula.metadata" (dict "root" $ "name" $name "component" "database" "annotations" (dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Delete=false,Prune=false")) | nindent 2 }}
spec:
  {{- mergeOverwrite $spec (deepCopy .spec) | toYaml | nindent 2 }}
{{- if not $hasInitialUser }}
{{- $objects := dict
      "Database" (dict "name" .database "characterSet" "utf8mb4" "collate" "utf8mb4_general_ci")
      "User" (dict "name" .username "host" "%" "passwordSecretKeyRef" $password "maxUserConnections" 1000)
      "Grant" (dict "username" .username "host" "%" "database" .database "table" "*" "privileges" (list "ALL PRIVILEGES")) }}
{{- range $kind, $object := $objects }}
---
apiVersion: k8s.mariadb.com/v1alpha1
kind: {{ $kind }}
metadata:
  {{- include "opennebula.metadata" (dict "root" $ "name" $name "component" "database") | nindent 2 }}
spec:
  # Without Skip, the operator drops the database when this object is deleted.
  {{- merge $object (dict "mariaDbRef" (dict "name" $name) "cleanupPolicy" "Skip") | toYaml | nindent 2 }}
{{- end }}
{{- end }}
{{- if .backup.enabled }}
{{- with .backup }}
{{- $claim := dict "accessModes" (list "ReadWriteOnce") "resources" (dict "requests" (dict "storage" .size)) }}
{{- with .storageClass | default $class }}{{ $_ := set $claim "storageClassName" . }}{{ end }}
---
apiVersion: k8s.mariadb.com/v1alpha1
kind: Backup
metadata:
  {{- include "opennebula.metadata" (dict "root" $ "name" $name "component" "database") | nindent 2 }}
spec:
  mariaDbRef:
    name: {{ $name }}
  databases:
    - {{ $.Values.mariadbOperator.database | quote }}
  schedule:
    cron: {{ .schedule | quote }}
  maxRetention: {{ .maxRetention }}
  storage:
    {{- .storage | default (dict "persistentVolumeClaim" $claim) | toYaml | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
