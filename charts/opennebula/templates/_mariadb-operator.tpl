{{/* Parts of the resources in mariadb-operator.yaml. */}}

{{/* The specification of the MariaDB resource, with the user's changes. */}}
{{- define "opennebula.mariadbOperator.spec" -}}
{{- with .Values.mariadbOperator -}}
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
{{- if include "opennebula.mariadbOperator.hasInitialUser" $ }}
{{- $password := dict "name" $secret "key" .existingSecretKeys.password }}
{{- $spec = merge $spec (dict "database" .database "username" .username "passwordSecretKeyRef" $password) }}
{{- end }}
{{- mergeOverwrite $spec (deepCopy .spec) | toYaml }}
{{- end -}}
{{- end -}}

{{/*
Not empty if the MariaDB resource itself creates the user. That initial user has only 20 connections and utf8mb3, but a resource of an earlier chart
must keep it, because its fields are immutable.
*/}}
{{- define "opennebula.mariadbOperator.hasInitialUser" -}}
{{- if or .Values.mariadbOperator.spec.username (include "opennebula.installed.initialUser" .) }}yes{{ end -}}
{{- end -}}

{{/* As YAML, by kind: the specifications of OpenNebula's database, its user and the user's privileges. */}}
{{- define "opennebula.mariadbOperator.login" -}}
{{- with .Values.mariadbOperator -}}
Database:
  name: {{ quote .database }}
  characterSet: utf8mb4
  collate: utf8mb4_general_ci
User:
  name: {{ quote .username }}
  host: "%"
  passwordSecretKeyRef:
    name: {{ .existingSecret | default (include "opennebula.mariadbOperator.name" $) | quote }}
    key: {{ quote .existingSecretKeys.password }}
  maxUserConnections: 1000
Grant:
  username: {{ quote .username }}
  host: "%"
  database: {{ quote .database }}
  table: "*"
  privileges: [ALL PRIVILEGES]
{{- end -}}
{{- end -}}

{{/* Where the operator keeps its backups: the user's storage, or else a claim. */}}
{{- define "opennebula.mariadbOperator.backupStorage" -}}
{{- with .Values.mariadbOperator -}}
{{- $class := .storage.storageClass | default ($.Values.global | default dict).storageClass -}}
{{- with .backup }}
{{- $claim := dict "accessModes" (list "ReadWriteOnce") "resources" (dict "requests" (dict "storage" .size)) }}
{{- with .storageClass | default $class }}{{ $_ := set $claim "storageClassName" . }}{{ end }}
{{- .storage | default (dict "persistentVolumeClaim" $claim) | toYaml }}
{{- end -}}
{{- end -}}
{{- end -}}
