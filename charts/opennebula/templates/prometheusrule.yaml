{{- include "opennebula.defaults" . -}}
{{- with .Values.metrics.prometheusRule }}
{{- if .enabled }}
{{- $values := . -}}
{{- /* The claims that the alerts about volumes watch, each as a regular expression. */ -}}
{{- $claims := list -}}
{{- $shared := $.Values.persistence.shared.enabled -}}
{{- if $.Values.persistence.enabled -}}
{{- $claims = append $claims (ternary (printf "data-%s-[0-9]+" (include "opennebula.fullname" $)) (include "opennebula.claimName" $) $shared) -}}
{{- end -}}
{{- if $shared }}{{ $claims = append $claims (include "opennebula.sharedClaimName" $) }}{{ end -}}
{{- if $.Values.mariadb.enabled -}}
{{- $claims = append $claims ($.Values.mariadb.persistence.existingClaim | default (printf "%s-data" (include "opennebula.mariadb.name" $))) -}}
{{- end -}}
{{- if $.Values.mariadbOperator.enabled -}}
{{- $claims = append $claims (printf "(storage|galera)-%s-[0-9]+" (include "opennebula.mariadbOperator.name" $)) -}}
{{- end -}}
{{- /* Matches no pod: without the dependency, the alerts only cover the front-end. */ -}}
{{- $database := ternary (include "opennebula.mariadb.name" $) (include "opennebula.fullname" $) $.Values.mariadb.enabled -}}
{{- $file := $.Files.Get "files/alerts.yaml"
      | replace "NAMESPACE" $.Release.Namespace
      | replace "FULLNAME" (include "opennebula.fullname" $)
      | replace "DATABASE" $database
      | replace "CLAIMS" (join "|" $claims)
      | fromYaml -}}
{{- /* Omit groups without a target; their alerts may still be listed in "disabled". */ -}}
{{- $absent := list -}}
{{- if not $claims }}{{ $absent = append $absent "opennebula-volumes" }}{{ end -}}
{{- if not $.Values.backup.drill.schedule }}{{ $absent = append $absent "opennebula-drills" }}{{ end -}}
{{- if not (include "opennebula.hasStandby" $) }}{{ $absent = append $absent "opennebula-standby" }}{{ end -}}
{{- if not $.Values.metrics.opennebula.enabled }}{{ $absent = append $absent "opennebula-cloud" }}{{ end -}}
{{- if not (and $.Values.mariadb.enabled (dig "metrics" "enabled" false $.Values.mariadb)) }}{{ $absent = append $absent "opennebula-mariadb" }}{{ end -}}
{{- $known := list -}}
{{- $groups := list -}}
{{- range $group := $file.groups -}}
{{- $rules := list -}}
{{- range $rule := $group.rules -}}
{{- $known = append $known $rule.alert -}}
{{- if not (or (has $rule.alert $values.disabled) (has $group.name $absent)) -}}
{{- $annotations := merge $rule.annotations (dict "runbook_url" (printf "%s/%s.md" (trimSuffix "/" $values.runbookUrl) $rule.alert)) -}}
{{- $rules = append $rules (merge (dict "labels" (merge (dict) $rule.labels ($values.alertLabels | default dict)) "annotations" $annotations) $rule) -}}
{{- end -}}
{{- end -}}
{{- if $rules }}{{ $groups = append $groups (dict "name" $group.name "rules" $rules) }}{{ end -}}
{{- end -}}
{{- range $name := $values.disabled -}}
{{- if not (has $name $known) -}}
{{- fail (printf "\n  metrics.prometheusRule.disabled names %q, which must be one of this chart's alerts: %s.\n" $name (join ", " $known)) -}}
{{- end -}}
{{- end -}}
{{- $groups = concat $groups ($values.additionalGroups | default list) -}}
{{- if $groups }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "opennebula.metadata" (dict "root" $ "name" (include "opennebula.monitoringName" (dict "root" $ "namespace" .namespace)) "component" "metrics" "namespace" .namespace "labels" .labels "annotations" .annotations) | nindent 2 }}
spec:
  groups:
    {{- toYaml $groups | nindent 4 }}
{{- end }}
{{- end }}
{{- end }}
