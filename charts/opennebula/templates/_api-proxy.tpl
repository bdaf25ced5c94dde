{{/* The API proxy: an HAProxy behind the Services of the API, OneFlow and OneGate. docs/api-proxy.md describes it. */}}

{{/* The name of the proxy's objects. */}}
{{- define "opennebula.apiProxy.name" -}}
{{ include "opennebula.fullname" . }}-api-proxy
{{- end -}}

{{/* Selector labels of the proxy's pods. */}}
{{- define "opennebula.apiProxy.selectorLabels" -}}
{{- include "opennebula.componentLabels" (dict "root" . "component" "api-proxy") -}}
{{- end -}}

{{/* As YAML map: the ports that the proxy forwards, with the front-end's names and numbers. gRPC is among them because it shares the API's Service. */}}
{{- define "opennebula.apiProxy.ports" -}}
api: 2633
{{- if include "opennebula.hasGrpc" . }}
grpc: 2634
{{- end }}
{{- if .Values.oneflow.enabled }}
oneflow: 2474
{{- end }}
{{- if .Values.onegate.enabled }}
onegate: 5030
{{- end }}
{{- end -}}

{{/* The same as a list of ports of a NetworkPolicy. */}}
{{- define "opennebula.apiProxy.policyPorts" -}}
{{- range include "opennebula.apiProxy.ports" . | fromYaml }}
- port: {{ . }}
  protocol: TCP
{{- end }}
{{- end -}}

{{/* The rule for connections to the API through the proxy. */}}
{{- define "opennebula.egress.apiProxy" -}}
- to:
    - podSelector:
        matchLabels:
          {{- include "opennebula.apiProxy.selectorLabels" . | nindent 10 }}
  ports:
    - port: 2633
      protocol: TCP
{{- end -}}

{{/* The image of the proxy. */}}
{{- define "opennebula.apiProxy.image" -}}
{{- $image := .Values.apiProxy.image -}}
{{- list (.Values.global.imageRegistry | default $image.registry) $image.repository | compact | join "/" -}}
{{- if $image.digest }}@{{ $image.digest }}{{ else }}:{{ $image.tag }}{{ end -}}
{{- end -}}

{{/* The Service that leads to the active front-end without waiting. Call with a dict: root, name (api, oneflow or onegate). */}}
{{- define "opennebula.directService" -}}
{{ include "opennebula.fullname" .root }}-{{ ternary "direct" .name .root.Values.apiProxy.enabled }}
{{- end -}}
