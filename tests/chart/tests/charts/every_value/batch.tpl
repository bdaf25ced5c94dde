{{- /* Renders the chart for each entry of cases.json, in a context of its own. The first entry has the installed values. */ -}}
{{- $installed := list -}}
{{- /* The chart has already chosen its own claim for the backups, but each case must choose again. */ -}}
{{- $defaults := merge (dict "backup" (omit .Values.backup "repository" "volume")) (omit .Values "backup") -}}
{{- $_ := set (set $defaults.backup "repository" "") "volume" dict -}}
{{- $defaults = toJson $defaults -}}
{{- range $index, $case := .Files.Get "cases.json" | fromJsonArray }}
{{- $values := mergeOverwrite (fromJson $defaults) $case }}
{{- $_ := set $values.mariadb "global" (mergeOverwrite $values.mariadb.global $values.global) }}
{{- /* No case has a null, so the slow search for nulls is skipped. */}}
{{- $database := set (pick $.Subcharts.mariadb "Capabilities" "Chart" "Files" "Release" "defaultsAreFilled") "Values" $values.mariadb }}
{{- $root := set (pick $ "Capabilities" "Chart" "Files" "Release" "Template") "Values" $values }}
{{- $_ = set $root "Subcharts" (dict "mariadb" $database) }}
{{- $_ = set $root "defaultsAreFilled" true }}
{{- /* The checks change no workload, and are skipped too. */}}
{{- $_ = set $root "findings" (dict "warnings" list) }}
{{- include "opennebula.respell" $root }}
{{- include "opennebula.backup.useOwnClaim" $root }}
{{- include "opennebula.workload.load" $root }}
{{- $rendered := dict "workload" $root.workload "generated" (include "opennebula.generatedSecrets" $root | fromYaml) }}
{{- if deepEqual $rendered $installed }}
# case: null
{{- else }}
{{- if not $index }}{{ $installed = deepCopy $rendered }}{{ end }}
# case: [{{ toJson $rendered }}, {{ include (print $.Template.BasePath "/preflight.yaml") $root | toJson }}]
{{- end }}
{{- end }}
