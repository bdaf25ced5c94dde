{{/* Helpers for the Prometheus and Grafana resources. */}}

{{/* Unique name for an object in another namespace. Call with a dict: root, namespace. */}}
{{- define "opennebula.monitoringName" -}}
{{- $fullname := include "opennebula.fullname" .root -}}
{{- if has .namespace (list "" .root.Release.Namespace) -}}
{{- $fullname -}}
{{- else -}}
{{- printf "%s-%s" .root.Release.Namespace $fullname -}}
{{- end -}}
{{- end -}}

{{/* The port of /metrics/opennebula, if it has its own. */}}
{{- define "opennebula.objectMetricsPort" -}}
{{- with .Values.metrics.opennebula -}}
{{- if and .enabled (ne (int .port) 8080) }}{{ int .port }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* The endpoints of a ServiceMonitor or a PodMonitor, as YAML list. Call with a dict: root, port (its name), values (of the monitor). */}}
{{- define "opennebula.metricsEndpoints" -}}
{{- $ports := dict "/metrics" .port -}}
{{- if .root.Values.metrics.opennebula.enabled -}}
{{- $_ := set $ports "/metrics/opennebula" (ternary .port "object-metrics" (empty (include "opennebula.objectMetricsPort" .root))) -}}
{{- end -}}
{{- range $path, $port := $ports }}
- port: {{ $port }}
  path: {{ $path }}
  interval: {{ $.values.interval }}
  {{- with $.values.scrapeTimeout }}
  scrapeTimeout: {{ . }}
  {{- end }}
  relabelings:
    # The operator calls a label after the Service, and onepod one after oned and the others: without this theirs would be
    # renamed to exported_service, and no alert and no graph would find them.
    - action: labeldrop
      regex: service
    {{- with $.values.relabelings }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with $.values.metricRelabelings }}
  metricRelabelings:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
{{- end -}}

{{/* A dashboard with the names of this release. Call with a dict: root, file. */}}
{{- define "opennebula.dashboard" -}}
{{- with .root -}}
{{- $fullname := include "opennebula.fullname" . -}}
{{- /* Grafana requires a unique uid for each release. */ -}}
{{- $uid := printf "opennebula-%s" (printf "%s/%s" .Release.Namespace $fullname | sha256sum | trunc 12) }}
{{- .Files.Get $.file
      | replace "NAMESPACE" .Release.Namespace
      | replace "FULLNAME" $fullname
      | replace "UID" $uid
      | replace "RUNBOOKS" .Values.metrics.prometheusRule.runbookUrl
      | trim -}}
{{- end -}}
{{- end -}}

{{/* As JSON: the groups of the chart's alerts that apply and are not disabled, with their runbooks and the user's labels. */}}
{{- define "opennebula.alerts.groups" -}}
{{- $values := .Values.metrics.prometheusRule -}}
{{- $file := include "opennebula.alerts.file" . | fromYaml -}}
{{- include "opennebula.alerts.checkDisabled" (dict "groups" $file.groups "disabled" $values.disabled) -}}
{{- $absent := include "opennebula.alerts.absentGroups" . | fromJsonArray -}}
{{- $groups := list -}}
{{- range $group := $file.groups -}}
{{- $rules := list -}}
{{- range $rule := $group.rules -}}
{{- if not (or (has $rule.alert $values.disabled) (has $group.name $absent)) -}}
{{- $annotations := merge $rule.annotations (dict "runbook_url" (printf "%s/%s.md" (trimSuffix "/" $values.runbookUrl) $rule.alert)) -}}
{{- $rules = append $rules (merge (dict "labels" (merge (dict) $rule.labels ($values.alertLabels | default dict)) "annotations" $annotations) $rule) -}}
{{- end -}}
{{- end -}}
{{- if $rules }}{{ $groups = append $groups (dict "name" $group.name "rules" $rules) }}{{ end -}}
{{- end -}}
{{- toJson $groups -}}
{{- end -}}

{{/* files/alerts.yaml with the names of this release. */}}
{{- define "opennebula.alerts.file" -}}
{{- /* Without the chart's MariaDB, the alerts about pods cover only the front-end. */ -}}
{{- $database := ternary (include "opennebula.mariadb.name" .) (include "opennebula.fullname" .) .Values.mariadb.enabled -}}
{{- .Files.Get "files/alerts.yaml"
      | replace "NAMESPACE" .Release.Namespace
      | replace "FULLNAME" (include "opennebula.fullname" .)
      | replace "DATABASE" $database
      | replace "CLAIMS" (include "opennebula.alerts.claims" .) -}}
{{- end -}}

{{/* A regular expression for the claims that the alerts about volumes watch; empty without claims. */}}
{{- define "opennebula.alerts.claims" -}}
{{- $claims := list -}}
{{- $shared := .Values.persistence.shared.enabled -}}
{{- if .Values.persistence.enabled -}}
{{- $claims = append $claims (ternary (printf "data-%s-[0-9]+" (include "opennebula.fullname" .)) (include "opennebula.claimName" .) $shared) -}}
{{- end -}}
{{- if $shared }}{{ $claims = append $claims (include "opennebula.sharedClaimName" .) }}{{ end -}}
{{- if .Values.mariadb.enabled -}}
{{- $claims = append $claims (.Values.mariadb.persistence.existingClaim | default (printf "%s-data" (include "opennebula.mariadb.name" .))) -}}
{{- end -}}
{{- if .Values.mariadbOperator.enabled -}}
{{- $claims = append $claims (printf "(storage|galera)-%s-[0-9]+" (include "opennebula.mariadbOperator.name" .)) -}}
{{- end -}}
{{- join "|" $claims -}}
{{- end -}}

{{/* As JSON: the names of the groups that have nothing to watch in this release. */}}
{{- define "opennebula.alerts.absentGroups" -}}
{{- $absent := list -}}
{{- if not (include "opennebula.alerts.claims" .) }}{{ $absent = append $absent "opennebula-volumes" }}{{ end -}}
{{- if not .Values.backup.drill.schedule }}{{ $absent = append $absent "opennebula-drills" }}{{ end -}}
{{- if not (include "opennebula.hasStandby" .) }}{{ $absent = append $absent "opennebula-standby" }}{{ end -}}
{{- if not .Values.metrics.opennebula.enabled }}{{ $absent = append $absent "opennebula-cloud" }}{{ end -}}
{{- if not (and .Values.mariadb.enabled (dig "metrics" "enabled" false .Values.mariadb)) }}{{ $absent = append $absent "opennebula-mariadb" }}{{ end -}}
{{- toJson $absent -}}
{{- end -}}

{{/* Fails if a disabled alert is in none of the groups. Call with a dict: groups, disabled. */}}
{{- define "opennebula.alerts.checkDisabled" -}}
{{- $known := list -}}
{{- range .groups }}{{ range .rules }}{{ $known = append $known .alert }}{{ end }}{{ end -}}
{{- range $name := .disabled -}}
{{- if not (has $name $known) -}}
{{- fail (printf "\n  metrics.prometheusRule.disabled names %q, which must be one of this chart's alerts: %s.\n" $name (join ", " $known)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
