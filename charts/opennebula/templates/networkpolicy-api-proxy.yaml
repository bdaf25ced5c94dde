{{- include "opennebula.defaults" . -}}
{{- if and .Values.apiProxy.enabled .Values.networkPolicy.enabled }}
{{- $policy := .Values.networkPolicy }}
{{- $ports := include "opennebula.apiProxy.policyPorts" . | trim }}
# The front-end sees only the proxy's address, so the proxy admits exactly the front-end's clients.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "opennebula.metadata" (dict "root" . "name" (include "opennebula.apiProxy.name" .) "component" "api-proxy") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "opennebula.apiProxy.selectorLabels" . | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    {{- include "opennebula.clientRules" (dict "root" . "ports" $ports) | nindent 4 }}
    {{- if and .Values.onegate.enabled $policy.clients $policy.hypervisors }}
    # VMs that access OneGate through their hypervisors
    - ports:
        - port: 5030
          protocol: TCP
      {{- with include "opennebula.fromHypervisors" $policy.hypervisors }}{{ nindent 6 . }}{{ end }}
    {{- end }}
    {{- with $policy.extraIngress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  egress:
    {{- include "opennebula.egress.dns" . | nindent 4 }}
    - to:
        - podSelector:
            matchLabels:
              {{- include "opennebula.selectorLabels" . | nindent 14 }}
      ports:
        {{- $ports | nindent 8 }}
        - port: 8080
          protocol: TCP
{{- end }}
