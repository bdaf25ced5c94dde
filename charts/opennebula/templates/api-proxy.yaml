{{- include "opennebula.defaults" . -}}
{{- if .Values.apiProxy.enabled }}
{{- $metadata := dict "root" . "name" (include "opennebula.apiProxy.name" .) "component" "api-proxy" }}
{{- $selector := include "opennebula.apiProxy.selectorLabels" . }}
{{- $ports := include "opennebula.apiProxy.ports" . | fromYaml }}
{{- $files := dict
      "haproxy.cfg" (include "opennebula.apiProxy.config" .)
      "start.sh" (.Files.Get "files/haproxy-start.sh")
      "drain.sh" (.Files.Get "files/haproxy-drain.sh") }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "opennebula.metadata" $metadata | nindent 2 }}
data:
  {{- toYaml $files | nindent 2 }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "opennebula.metadata" $metadata | nindent 2 }}
spec:
  replicas: {{ int .Values.apiProxy.replicas }}
  revisionHistoryLimit: {{ .Values.revisionHistoryLimit }}
  strategy:
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
  template:
    metadata:
      labels:
        {{- merge (fromYaml $selector) .Values.apiProxy.podLabels .Values.commonLabels | toYaml | nindent 8 }}
      annotations:
        {{- merge (dict "checksum/config" (toJson $files | sha256sum)) .Values.apiProxy.podAnnotations .Values.commonAnnotations | toYaml | nindent 8 }}
    spec:
      automountServiceAccountToken: false
      {{- include "opennebula.podBasics" . | nindent 6 }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
            - weight: 100
              podAffinityTerm:
                topologyKey: {{ . }}
                labelSelector:
                  matchLabels:
                    {{- $selector | nindent 20 }}
            {{- end }}
      # The last call may wait, and then run. A proxy without calls stops in 10 s.
      terminationGracePeriodSeconds: {{ add .Values.apiProxy.waitSeconds .Values.terminationGracePeriodSeconds }}
      containers:
        - name: haproxy
          image: {{ include "opennebula.apiProxy.image" . | quote }}
          imagePullPolicy: {{ .Values.apiProxy.image.pullPolicy }}
          command: [/bin/sh, /etc/api-proxy/start.sh, {{ include "opennebula.directService" (dict "root" . "name" "api") | quote }}]
          lifecycle:
            preStop:
              exec:
                command: [/bin/sh, /etc/api-proxy/drain.sh{{ range omit $ports "grpc" }}, {{ quote . }}{{ end }}]
          ports:
            {{- range $name, $port := $ports }}
            - name: {{ $name }}
              containerPort: {{ $port }}
            {{- end }}
            - name: health
              containerPort: 8404
          readinessProbe:
            httpGet:
              path: /livez
              port: health
            periodSeconds: 2
            timeoutSeconds: 3
          livenessProbe:
            httpGet:
              path: /livez
              port: health
            timeoutSeconds: 5
            failureThreshold: 6
          terminationMessagePolicy: FallbackToLogsOnError
          {{- with .Values.apiProxy.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext:
            {{- include "opennebula.containerSecurityContext" . | nindent 12 }}
          volumeMounts:
            - name: config
              mountPath: /etc/api-proxy
              readOnly: true
      volumes:
        - name: config
          configMap:
            name: {{ $metadata.name | quote }}
{{- if .Values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "opennebula.metadata" $metadata | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- $selector | nindent 6 }}
{{- end }}
{{- end }}
