{{- include "opennebula.defaults" . -}}
{{- if .Values.networkPolicy.enabled }}
{{- if include "opennebula.hasSecretsJob" . }}
# The Job that creates the Secrets connects only to the Kubernetes API, and for a restore to the repository. The policy is created together
# with the Job's account, because the namespace may deny all connections by default.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "opennebula.metadata" (dict "root" . "name" (printf "%s-secrets" (include "opennebula.fullname" .)) "component" "secrets" "annotations" (include "opennebula.secretsHook" (dict "root" . "weight" "-5") | fromYaml)) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "opennebula.componentLabels" (dict "root" . "component" "secrets") | nindent 6 }}
  policyTypes: [Ingress, Egress]
  egress:
    {{- include "opennebula.egress.dns" . | nindent 4 }}
    {{- include "opennebula.egress.kubernetes" . | nindent 4 }}
    {{- if .Values.restore.snapshot }}
    {{- include "opennebula.repository.egress" (dict "root" . "ports" list) | trim | nindent 4 }}
    {{- end }}
---
{{- end }}
{{- if and (include "opennebula.backup.enabled" .) .Values.backup.drill.schedule }}
{{- include "opennebula.drill.networkPolicy" (dict "root" . "name" "drill" "annotations" dict) }}
---
{{- end }}
{{- if .Values.secretsJob.hook }}
# The Job before an upgrade or a rollback has the policy of `helm test`, and also connects to the database.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "opennebula.metadata" (dict "root" . "name" (printf "%s-quiesce" (include "opennebula.fullname" .)) "component" "verify") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "opennebula.componentLabels" (dict "root" . "component" "verify") | nindent 6 }}
      opennebula-job: quiesce
  policyTypes: [Ingress, Egress]
  egress:
    {{- include "opennebula.egress.database" . | nindent 4 }}
    {{- if .Values.apiProxy.enabled }}
    # The Job of a revision without the API proxy runs while the Service of the API still leads there.
    {{- include "opennebula.egress.apiProxy" . | nindent 4 }}
    {{- end }}
---
{{- end }}
# `helm test` connects only to the front-end's Services, and to the Kubernetes API to get an owner.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "opennebula.metadata" (dict "root" . "name" (printf "%s-verify" (include "opennebula.fullname" .)) "component" "verify") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "opennebula.componentLabels" (dict "root" . "component" "verify") | nindent 6 }}
  policyTypes: [Ingress, Egress]
  egress:
    {{- include "opennebula.egress.dns" . | nindent 4 }}
    {{- if .Values.jobs.rbac }}
    {{- include "opennebula.egress.kubernetes" . | nindent 4 }}
    {{- end }}
    - to:
        - podSelector:
            matchLabels:
              {{- include "opennebula.selectorLabels" . | nindent 14 }}
      ports:
        {{- include "opennebula.clientPorts" . | trim | nindent 8 }}
{{- end }}
