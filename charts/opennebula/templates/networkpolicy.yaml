{{- include "opennebula.defaults" . -}}
{{- with .Values.networkPolicy }}
{{- if .enabled }}
{{- $clientPorts := include "opennebula.clientPorts" $ | trim }}
{{- $monitordPort := int (include "opennebula.monitord.port" $) }}
# The front-end. docs/network-policies.md explains the rules.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "opennebula.metadata" (dict "root" $ "name" (include "opennebula.fullname" $) "component" "front-end") | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "opennebula.selectorLabels" $ | nindent 6 }}
  policyTypes: [Ingress, Egress]
  ingress:
    {{- include "opennebula.clientRules" (dict "root" $ "ports" $clientPorts) | nindent 4 }}
    {{- if $.Values.apiProxy.enabled }}
    # The API proxy, which also asks whether the front-end is ready
    - ports:
        {{- include "opennebula.apiProxy.policyPorts" $ | trim | nindent 8 }}
        - port: 8080
          protocol: TCP
      from:
        - podSelector:
            matchLabels:
              {{- include "opennebula.apiProxy.selectorLabels" $ | nindent 14 }}
    {{- end }}
    {{- with .hypervisors }}
    # Hypervisors: monitoring, image transfers, and VMs that access OneGate through them.
    - ports:
        - port: {{ $monitordPort }}
          protocol: TCP
        - port: {{ $monitordPort }}
          protocol: UDP
        - port: 2222
          protocol: TCP
        {{- if and $.Values.onegate.enabled $.Values.networkPolicy.clients }}
        - port: 5030
          protocol: TCP
        {{- end }}
      {{- with include "opennebula.fromHypervisors" . }}{{ nindent 6 . }}{{ end }}
    {{- end }}
    # Metrics and status. The kubelet's probes need no rule.
    - ports:
        - port: 8080
          protocol: TCP
        {{- with include "opennebula.objectMetricsPort" $ }}
        - port: {{ . }}
          protocol: TCP
        {{- end }}
      from:
        {{- /* The preflight of earlier images asks how much memory the front-end uses. */}}
        {{- $preflight := dict "matchLabels" (include "opennebula.componentLabels" (dict "root" $ "component" "preflight") | fromYaml) }}
        {{- append (.metrics | default list) (dict "podSelector" (ternary dict $preflight (empty .metrics))) | toYaml | nindent 8 }}
    {{- with .extraIngress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  egress:
    {{- include "opennebula.egress.dns" $ | nindent 4 }}
    # The database
    {{- include "opennebula.egress.database" $ | nindent 4 }}
    # Its own API: after a migration, it finds out whether the Service leads to it.
    - to:
        - podSelector:
            matchLabels:
              {{- include "opennebula.selectorLabels" $ | nindent 14 }}
      ports:
        - port: 2633
          protocol: TCP
    {{- if $.Values.apiProxy.enabled }}
    # The Service of the API, which can be the address of its own zone
    {{- include "opennebula.egress.apiProxy" $ | nindent 4 }}
    {{- end }}
    {{- if $.Values.federation.role }}
    # The other zones of the federation
    {{- include "opennebula.egress.zones" $ | trim | nindent 4 }}
    {{- end }}
    {{- range include "opennebula.destinations" $ | fromYamlArray }}
    {{- if not (include "opennebula.isWebsite" .) }}
    # For {{ .name | quote }}
    {{- include "opennebula.egress.server" . | nindent 4 }}
    {{- end }}
    {{- end }}
    {{- include "opennebula.egress.hypervisors" $ | trim | nindent 4 }}
    {{- if and $.Values.fencing.existingSecret .bmcs }}
    # IPMI, for fencing.
    - to:
        {{- include "opennebula.peersWithoutMetadata" .bmcs | trim | nindent 8 }}
      ports:
        - port: 623
          protocol: UDP
    {{- end }}
    {{- include "opennebula.egress.web" $ | trim | nindent 4 }}
    {{- with include "opennebula.egress.imageMirrors" $ | trim }}
    # Mirrors of images
    {{- nindent 4 . }}
    {{- end }}
    {{- with include "opennebula.egress.repositoryService" $ }}
    # The repository for backups, if it is a Service
    {{- nindent 4 . }}
    {{- end }}
    {{- include "opennebula.egress.proxy" $ | trim | nindent 4 }}
    {{- if or (include "opennebula.hasStandby" $) (eq (include "opennebula.address" $ | fromYaml).from "loadBalancer") }}
    # The Kubernetes API, for the address of the load balancer or the label of the active pod.
    {{- include "opennebula.egress.kubernetes" $ | nindent 4 }}
    {{- end }}
    {{- with .extraEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}
