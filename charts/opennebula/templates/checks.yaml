{{- include "opennebula.defaults" . -}}
{{/*
This file renders no object. It refuses values that contradict each other or cannot work, and reports all errors in one message.
Each check is a template in _checks*.tpl that prints one error per line, or nothing.
Do not add checks here: ARCHITECTURE.md ("Where a check belongs") names the better places.
*/}}
{{- $checks := list
      "opennebula.checks.renamed"
      "opennebula.checks.names"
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

      "opennebula.checks.ports"
      "opennebula.checks.nodePorts"
      "opennebula.checks.sshPort"

      "opennebula.checks.hypervisors"
      "opennebula.checks.networks"

      "opennebula.checks.ingress"
      "opennebula.checks.ingressIssuer"
      "opennebula.checks.ingressWeb"
      "opennebula.checks.ingressCertificates"
      "opennebula.checks.ingressServices"
      "opennebula.checks.ingressHosts"
      "opennebula.checks.routes"

      "opennebula.checks.auth"
      "opennebula.checks.files"
      "opennebula.checks.config"
      "opennebula.checks.extraLists"
      "opennebula.checks.gracePeriod"
      "opennebula.checks.metrics" -}}
{{- $errors := list -}}
{{- range $checks -}}
{{- $errors = concat $errors (include . $ | splitList "\n" | compact) -}}
{{- end -}}

{{- /* The values are compared with the installed release (_installed.tpl) only if they are valid themselves. */}}
{{- if not $errors }}{{ $errors = include "opennebula.checks.installed" . | splitList "\n" | compact }}{{ end -}}

{{- if $errors -}}
{{- fail (printf "\n  %s\n" (join "\n  " $errors)) -}}
{{- end -}}
