{{- include "opennebula.defaults" . -}}
{{/*
This file renders no object. It refuses values that contradict each other or cannot work, and reports all errors in one message.
_findings.tpl lists the checks.
Do not add checks here: ARCHITECTURE.md ("Where a check belongs") names the better places.
*/}}
{{- include "opennebula.findings.load" . -}}
{{- $errors := .findings.errors -}}

{{- /* The values are compared with the installed release (_installed.tpl) only if they are valid themselves. */}}
{{- if not $errors }}{{ $errors = include "opennebula.checks.installed" . | splitList "\n" | compact }}{{ end -}}

{{- if $errors -}}
{{- fail (printf "\n  %s\n" (join "\n  " $errors)) -}}
{{- end -}}
