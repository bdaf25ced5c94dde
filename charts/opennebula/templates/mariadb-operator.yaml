{{- include "opennebula.defaults" . -}}
{{- with .Values.mariadbOperator }}
{{- if .enabled }}
{{- $name := include "opennebula.mariadbOperator.name" $ }}
apiVersion: k8s.mariadb.com/v1alpha1
kind: MariaDB
metadata:
  {{- include "opennebula.metadata" (dict "root" $ "name" $name "component" "database" "annotations" (dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Delete=false,Prune=false")) | nindent 2 }}
spec:
  {{- include "opennebula.mariadbOperator.spec" $ | nindent 2 }}
{{- if not (include "opennebula.mariadbOperator.hasInitialUser" $) }}
{{- range $kind, $object := include "opennebula.mariadbOperator.login" $ | fromYaml }}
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
    {{- include "opennebula.mariadbOperator.backupStorage" $ | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
