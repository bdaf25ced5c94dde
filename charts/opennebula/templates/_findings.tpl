{{/*
Runs the checks of the values. Each check is a template in _checks*.tpl that prints one finding per line, or nothing.
A value with which a release has run must not block its upgrade, so a line can begin with a word that makes it less than an error:

  "Doubt: "    A release before eb2bac68 has accepted the value. It is an error where it is certain to be new, and otherwise a warning.
  "Warning: "  It is never an error. A check of values that eb2bac68 or a later release has accepted needs this word.
*/}}

{{/* Sets .findings to a dict with the lists errors and warnings. All templates of a chart share their context, so the checks run once. */}}
{{- define "opennebula.findings.load" -}}
{{- if not .findings -}}
{{- $checks := list
      "opennebula.checks.renamed"
      "opennebula.checks.names"
      "opennebula.checks.ownImage"
      "opennebula.checks.images"
      "opennebula.checks.grpc"

      "opennebula.checks.databaseChoice"
      "opennebula.checks.databaseTls"
      "opennebula.checks.externalDatabase"
      "opennebula.checks.logins"

      "opennebula.checks.adminPassword"
      "opennebula.checks.secretKeys"
      "opennebula.checks.secretValues"

      "opennebula.checks.storage"
      "opennebula.checks.frontEnds"
      "opennebula.checks.backup"
      "opennebula.checks.move"

      "opennebula.checks.ports"
      "opennebula.checks.nodePorts"
      "opennebula.checks.sshPort"

      "opennebula.checks.hypervisors"
      "opennebula.checks.networks"

      "opennebula.checks.ingress"
      "opennebula.checks.tlsChoice"
      "opennebula.checks.ingressIssuer"
      "opennebula.checks.ingressWeb"
      "opennebula.checks.ingressCertificates"
      "opennebula.checks.ingressServices"
      "opennebula.checks.ingressHosts"
      "opennebula.checks.routes"

      "opennebula.checks.auth"
      "opennebula.checks.files"
      "opennebula.checks.config"
      "opennebula.checks.configNumbers"
      "opennebula.checks.quantities"
      "opennebula.checks.extraLists"
      "opennebula.checks.gracePeriod"
      "opennebula.checks.metrics" -}}
{{- $errors := list -}}
{{- $warnings := list -}}
{{- range $checks -}}
{{- range include . $ | splitList "\n" | compact -}}
{{- $text := trimPrefix "Doubt: " . | trimPrefix "Warning: " -}}
{{- if or (hasPrefix "Warning: " .) (and (hasPrefix "Doubt: " .) (not (include "opennebula.installed.hasNoDoubts" $))) -}}
{{- $warnings = append $warnings $text -}}
{{- else -}}
{{- $errors = append $errors $text -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- $_ := set . "findings" (dict "errors" $errors "warnings" $warnings) -}}
{{- end -}}
{{- end -}}

{{/* The warnings about the values, one per line. */}}
{{- define "opennebula.warnings" -}}
{{- include "opennebula.findings.load" . -}}
{{- join "\n" .findings.warnings -}}
{{- end -}}
