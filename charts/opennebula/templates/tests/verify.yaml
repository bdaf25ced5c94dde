{{- include "opennebula.defaults" . -}}
{{- $pod := include "opennebula.jobPod" (dict "root" . "component" "verify" "spec" (include "opennebula.verify.podSpec" .)) | fromYaml -}}
{{- $annotations := merge (dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation") ($pod.metadata.annotations | default dict) -}}
# `helm test`: logs in through the Services like a user. The pod remains for `helm test --logs`, until the release is uninstalled.
apiVersion: v1
kind: Pod
metadata:
  {{- include "opennebula.metadata" (dict "root" . "name" (printf "%s-verify" (include "opennebula.fullname" .)) "component" "verify" "labels" $pod.metadata.labels "annotations" $annotations) | nindent 2 }}
spec:
  {{- toYaml $pod.spec | nindent 2 }}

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
      - --api=http://{{ $fullname }}-api:2633/RPC2
      {{- if .Values.oneflow.enabled }}
      - --oneflow=http://{{ $fullname }}-oneflow:2474
      {{- end }}
      {{- if .Values.onegate.enabled }}
      - --onegate=http://{{ $fullname }}-onegate:5030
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
{{- end }}
