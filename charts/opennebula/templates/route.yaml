{{- include "opennebula.defaults" . -}}
{{/* Routes of the Gateway API, one for each entry of `route` that is enabled. */}}
{{- range $name, $route := .Values.route }}
{{- if $route.enabled }}
{{- $kind := include "opennebula.routeKind" (dict "name" $name "route" $route) }}
---
apiVersion: {{ $route.apiVersion | default (ternary "gateway.networking.k8s.io/v1" "gateway.networking.k8s.io/v1alpha2" (ne $kind "TCPRoute")) | quote }}
kind: {{ $kind }}
metadata:
  {{- include "opennebula.metadata" (dict "root" $ "name" (printf "%s-%s" (include "opennebula.fullname" $) $name) "component" $name "labels" $route.labels "annotations" $route.annotations) | nindent 2 }}
spec:
  parentRefs:
    {{- include "opennebula.tpl" (dict "root" $ "value" $route.parentRefs) | nindent 4 }}
  {{- if ne $kind "TCPRoute" }}
  {{- with $route.hostnames }}
  hostnames:
    {{- include "opennebula.tpl" (dict "root" $ "value" .) | nindent 4 }}
  {{- end }}
  {{- end }}
  rules:
    {{- with $route.additionalRules }}
    {{- include "opennebula.tpl" (dict "root" $ "value" .) | nindent 4 }}
    {{- end }}
    - backendRefs:
        - {{- include "opennebula.routeBackend" (dict "root" $ "name" $name) | nindent 10 }}
      {{- if ne $kind "TCPRoute" }}
      {{- $everything := ternary list (list (dict "path" (dict "type" "PathPrefix" "value" "/"))) (eq $kind "GRPCRoute") }}
      {{- with $route.matches | default $everything }}
      matches:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $route.filters }}
      filters:
        {{- include "opennebula.tpl" (dict "root" $ "value" .) | nindent 8 }}
      {{- end }}
      {{- with $route.timeouts }}
      timeouts:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
{{- end }}
{{- end }}
