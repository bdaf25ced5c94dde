{{- include "opennebula.defaults" . -}}
{{/* One Ingress for the web interface and the services that share its host name, and one for each service with a host name of its own. */}}
{{- range $ingress := include "opennebula.ingresses" . | fromJsonArray }}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  {{- $annotations := include "opennebula.ingress.allAnnotations" (dict "root" $ "ingress" .) | fromJson }}
  {{- include "opennebula.metadata" (dict "root" $ "name" .name "component" .service "labels" $.Values.ingress.labels "annotations" $annotations) | nindent 2 }}
spec:
  {{- with $.Values.ingress.className }}
  ingressClassName: {{ . | quote }}
  {{- end }}
  rules:
    {{- range $host := .hosts }}
    - host: {{ $host | quote }}
      http:
        paths:
          {{- range include "opennebula.ingress.backends" (dict "root" $ "service" $ingress.service "host" $host) | fromJsonArray }}
          - path: {{ .path | quote }}
            pathType: {{ .type }}
            backend:
              service:
                name: {{ include "opennebula.fullname" $ }}-{{ .service }}
                port:
                  name: {{ .service }}
          {{- end }}
    {{- end }}
  {{- if $.Values.ingress.tls.enabled }}
  tls:
    {{- with .tlsHosts }}
    - hosts:
        {{- range . }}
        - {{ . | quote }}
        {{- end }}
      secretName: {{ $ingress.secretName | quote }}
    {{- end }}
    {{- with .extraTls }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- end }}
{{- end }}
