{{- include "opennebula.defaults" . -}}
{{- if .Values.upgrade.rehearse }}
{{- $config := and (include "opennebula.configFile" .) (printf "%s-rehearsal" (include "opennebula.fullname" .)) }}
{{- $hook := include "opennebula.hook" (dict "events" "pre-upgrade" "weight" "0") | fromYaml }}
{{- /* The Job comes before the front-end's own overrides and policies are changed. */}}
{{- include "opennebula.overrides" (dict "root" . "name" "rehearsal" "annotations" $hook) }}
---
{{- include "opennebula.files.secret" (dict "root" . "name" "rehearsal-files" "annotations" $hook) }}
---
{{- if .Values.networkPolicy.enabled }}
{{- include "opennebula.drill.networkPolicy" (dict "root" . "name" "rehearsal" "annotations" $hook) }}
---
{{- if and .Values.mariadb.enabled (dig "networkPolicy" "enabled" true .Values.mariadb) (not (include "opennebula.backup.isRehearsed" .)) }}
# The database accepts the rehearsal too, whose own policy has the port.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "opennebula.metadata" (dict "root" . "name" (printf "%s-rehearsal-database" (include "opennebula.fullname" .)) "component" "drill" "annotations" $hook) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "opennebula.mariadb.selectorLabels" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              {{- include "opennebula.componentLabels" (dict "root" . "component" "drill") | nindent 14 }}
---
{{- end }}
{{- end }}
# Tries the upgrade with a copy of the database, before anything is changed. Helm ends the upgrade if it fails.
apiVersion: batch/v1
kind: Job
metadata:
  {{- $annotations := include "opennebula.reportingHook" (dict "events" "pre-upgrade" "weight" "5") | fromYaml }}
  {{- include "opennebula.metadata" (dict "root" . "name" (printf "%s-rehearsal" (include "opennebula.fullname" .)) "component" "drill" "annotations" $annotations) | nindent 2 }}
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 86400
  template:
    {{- $arguments := list "drill" "--rehearsal" }}
    {{- if not (include "opennebula.backup.isRehearsed" .) }}{{ $arguments = append $arguments "--from=/import" }}{{ end }}
    {{- include "opennebula.drill.pod" (dict "root" . "arguments" $arguments "config" $config "rehearsal" true) | nindent 4 }}
{{- end }}
