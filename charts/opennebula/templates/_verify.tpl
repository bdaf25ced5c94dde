{{/* The pod of tests/verify.yaml, without what opennebula.jobPod adds. */}}
{{- define "opennebula.verify.podSpec" -}}
{{- $fullname := include "opennebula.fullname" . -}}
{{- $cloud := and (include "opennebula.cloud.isDeclared" .) (include "opennebula.cloud.access" . | fromYaml) -}}
{{- if .Values.jobs.rbac }}
serviceAccountName: {{ $fullname }}-verify
automountServiceAccountToken: true
{{- end }}
containers:
  - name: verify
    args:
      - verify
      - --api=http://{{ include "opennebula.directService" (dict "root" . "name" "api") }}:2633/RPC2
      {{- if .Values.oneflow.enabled }}
      - --oneflow=http://{{ include "opennebula.directService" (dict "root" . "name" "oneflow") }}:2474
      {{- end }}
      {{- if .Values.onegate.enabled }}
      - --onegate=http://{{ include "opennebula.directService" (dict "root" . "name" "onegate") }}:5030
      {{- end }}
      {{- if .Values.fireedge.enabled }}
      - --fireedge=http://{{ $fullname }}-fireedge:2616
      {{- end }}
    env:
      - name: ONEADMIN_PASSWORD_FILE
        value: /run/secrets/opennebula/oneadmin-password
      {{- if .Values.jobs.rbac }}
      # Not an argument, which earlier images would reject.
      - name: VERIFY_OWNER
        value: {{ $fullname | quote }}
      {{- end }}
    volumeMounts:
      - name: secrets
        mountPath: /run/secrets/opennebula
        readOnly: true
      {{- with $cloud }}
      {{- toYaml .volumeMounts | nindent 6 }}
      {{- end }}
volumes:
  - name: secrets
    projected:
      {{- include "opennebula.projected" (list (merge (dict "path" "oneadmin-password") (include "opennebula.password" . | fromYaml))) | nindent 6 }}
  {{- with $cloud }}
  {{- toYaml .volumes | nindent 2 }}
  {{- end }}
{{- end -}}
