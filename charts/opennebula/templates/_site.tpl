{{/* What programs need to reach the outside: the proxy and certificate authorities. For the containers that make web requests. */}}

{{/* The variables for the proxy and for extraCAs. */}}
{{- define "opennebula.site.env" -}}
{{- with .Values.proxy.url }}
- name: HTTP_PROXY
  value: {{ . | quote }}
- name: HTTPS_PROXY
  value: {{ . | quote }}
{{- end }}
{{- /* The proxy may be in extraEnv. The user's own NO_PROXY stays, and extraEnvFrom may contain that variable. */}}
{{- $hasOwn := .Values.extraEnvFrom }}
{{- range list .Values.extraEnv .Values.jobs.extraEnv }}
{{- if include "opennebula.hasVariable" (dict "root" $ "value" . "pattern" "(?i)no_proxy") }}{{ $hasOwn = true }}{{ end }}
{{- end }}
{{- if or .Values.proxy.url (and .Values.proxy.exclude (not $hasOwn)) }}
- name: NO_PROXY
  value: {{ concat (list ".svc" ".cluster.local") .Values.proxy.exclude | join "," | quote }}
{{- end }}
{{- if .Values.extraCAs }}
- name: ONEPOD_EXTRA_CAS
  value: /run/config/ca
{{- end }}
{{- end -}}

{{/* The mount of extraCAs. */}}
{{- define "opennebula.site.mounts" -}}
{{- if .Values.extraCAs }}
- name: extra-cas
  mountPath: /run/config/ca
  readOnly: true
{{- end }}
{{- end -}}

{{/* The volume with one file for each entry of extraCAs. */}}
{{- define "opennebula.site.volumes" -}}
{{- if .Values.extraCAs }}
- name: extra-cas
  projected:
    defaultMode: 292 # 0444
    sources:
      {{- range $index, $ref := .Values.extraCAs }}
      {{- $source := $ref.configMapKeyRef | default $ref.secretKeyRef }}
      - {{ ternary "configMap" "secret" (hasKey $ref "configMapKeyRef") }}:
          name: {{ $source.name | quote }}
          items:
            - key: {{ $source.key | quote }}
              path: {{ printf "%d.crt" $index | quote }}
      {{- end }}
{{- end }}
{{- end -}}

{{/*
Not empty if the front-end needs a volume on /etc/ssl/onepod, where onepod adds extraCAs to the authorities with which oned verifies other zones.
In maintenance mode, onepod does not run, and the empty volume would hide the image's authorities.
*/}}
{{- define "opennebula.site.hasZoneCAs" -}}
{{- if and .Values.federation.role .Values.extraCAs (not .Values.maintenance.enabled) }}yes{{ end -}}
{{- end -}}
