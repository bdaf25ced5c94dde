{{- include "opennebula.defaults" . -}}
{{- /* The metadata has a checksum of the spec, so _workload.tpl first renders this file without the metadata. */ -}}
{{- if not .specOnly -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- $annotations := dict "checksum/release" (include "opennebula.workload.checksum" .) }}
  {{- with include "opennebula.warnings" . }}{{ $_ := set $annotations "opennebula-warnings" . }}{{ end }}
  {{- with .Values.upgrade.abandon }}{{ $_ := set $annotations "opennebula-abandoned" (toJson .) }}{{ end }}
  {{- if .Values.move.phase }}{{ $_ := set $annotations "opennebula-move" (include "opennebula.move.annotation" .) }}{{ end }}
  {{- include "opennebula.metadata" (dict "root" . "name" (include "opennebula.fullname" .) "component" "front-end" "annotations" $annotations) | nindent 2 }}
{{- end }}
spec:
  {{- $fullname := include "opennebula.fullname" . }}
  {{- $hasStandby := include "opennebula.hasStandby" . }}
  # One is active, by a lease in the database. In maintenance mode nothing keeps tools in two pods apart.
  {{- /* The first start after a move's import must be that of the pod whose volume has the imported files. */}}
  replicas: {{ ternary (min 1 .Values.replicas) (int .Values.replicas) (or .Values.maintenance.enabled (ne .Values.move.phase "")) }}
  serviceName: {{ $fullname }}-headless
  # With the default, OrderedReady, a pod that never becomes ready also blocks the update that would repair it.
  podManagementPolicy: Parallel
  {{- if $hasStandby }}
  # One that takes over counts as ready too. An update must not replace it before its API answers.
  minReadySeconds: 15
  {{- end }}
  revisionHistoryLimit: {{ .Values.revisionHistoryLimit }}
  {{- with .Values.updateStrategy }}
  updateStrategy:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "opennebula.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- $labels := include "opennebula.tpl" (dict "root" . "value" .Values.podLabels) | fromYaml }}
        {{- merge (include "opennebula.selectorLabels" . | fromYaml) $labels (.Values.commonLabels | default dict) | toYaml | nindent 8 }}
      annotations:
        {{- $overrides := include "opennebula.configFile" . }}
        # Changed settings restart the pod, which only reads them when it starts.
        checksum/config: {{ printf "%s\n%s%s" (include "opennebula.environment" .) $overrides (include "opennebula.files.contents" .) | sha256sum }}
        {{- $annotations := include "opennebula.tpl" (dict "root" . "value" .Values.podAnnotations) | fromYaml }}
        {{- /* Without a default container, every `kubectl exec` says which one it has chosen. */}}
        {{- $default := dict "kubectl.kubernetes.io/default-container" "opennebula" }}
        {{- omit (merge $annotations (.Values.commonAnnotations | default dict) $default) "checksum/config" | toYaml | nindent 8 }}
    spec:
      serviceAccountName: {{ include "opennebula.serviceAccountName" . | quote }}
      automountServiceAccountToken: false
      {{- include "opennebula.podBasics" . | nindent 6 }}
      {{- if .Values.affinity }}
      affinity:
        {{- toYaml .Values.affinity | nindent 8 }}
      {{- else if .Values.podAntiAffinityPreset }}
      {{- $frontEnds := dict "app.kubernetes.io/name" (include "opennebula.name" .) "app.kubernetes.io/component" "front-end" }}
      {{- $term := dict "topologyKey" "kubernetes.io/hostname" "namespaceSelector" (dict) "labelSelector" (dict "matchLabels" $frontEnds) }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.podAntiAffinityPreset "hard" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - {{- toYaml $term | nindent 14 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                {{- toYaml $term | nindent 16 }}
          {{- end }}
      {{- end }}
      {{- if .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- toYaml .Values.topologySpreadConstraints | nindent 8 }}
      {{- else if $hasStandby }}
      {{- /* Spreads the front-ends over zones. The affinity above spreads them over nodes. */}}
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              {{- include "opennebula.selectorLabels" . | fromYaml | toYaml | nindent 14 }}
          maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
      {{- end }}
      # Running operations may use this time; an idle front-end stops in about 8 s.
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- $address := include "opennebula.address" . | fromYaml }}
      {{- $shared := .Values.persistence.shared.enabled }}
      {{- $innerMounts := include "opennebula.innerMounts" . }}
      {{- if or $innerMounts (eq $address.from "loadBalancer") .Values.extraInitContainers }}
      initContainers:
        {{- if $innerMounts }}
        # Creates the parent directories of extraVolumeMounts; the container runtime would create them as root.
        - name: layout
          image: {{ include "opennebula.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- if $shared }}
          command: [/bin/sh, -c, "cd /shared && mkdir -p {{ include "opennebula.sharedFolders" . }} && exec /usr/local/bin/onepod layout"]
          {{- else }}
          args: [layout]
          {{- end }}
          {{- include "opennebula.auxiliaryContainer" . | nindent 10 }}
          volumeMounts:
            - name: data
              mountPath: /var/lib/one
            - name: etc
              mountPath: /etc/one
            {{- if $shared }}
            - name: shared-data
              mountPath: /shared
            {{- end }}
        {{- end }}
        {{- if eq $address.from "loadBalancer" }}
        # Waits for the address of the load balancer, and writes it to a file for the front-end. Only this container has the token.
        - name: discover
          image: {{ include "opennebula.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - discover
            - --service={{ $address.service }}
            - --timeout={{ .Values.monitord.discoveryTimeout }}
            - --output=/run/discovered/monitor-address
          # Shows errors in `kubectl describe pod`.
          {{- include "opennebula.auxiliaryContainer" . | nindent 10 }}
          volumeMounts:
            - name: discovered
              mountPath: /run/discovered
            - name: token
              mountPath: /var/run/secrets/kubernetes.io/serviceaccount
              readOnly: true
        {{- end }}
        {{- with .Values.extraInitContainers }}
        {{- include "opennebula.tpl" (dict "root" $ "value" .) | nindent 8 }}
        {{- end }}
      {{- end }}
      containers:
        - name: opennebula
          image: {{ include "opennebula.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          {{- if .Values.maintenance.enabled }}
          # Maintenance: writes /etc/one, which the vendor's tools read, encrypts their database connections if that is set, and starts no
          # service. `sleep` as process 1 would ignore SIGTERM, therefore the shell.
          command: [/bin/sh, -c, "trap 'exit 0' TERM; /usr/local/bin/onepod proxy & /usr/local/bin/onepod render; sleep infinity & wait"]
          {{- end }}
          envFrom:
            - configMapRef:
                name: {{ $fullname | quote }}
            {{- with .Values.extraEnvFrom }}
            {{- include "opennebula.tpl" (dict "root" $ "value" .) | nindent 12 }}
            {{- end }}
          env:
            {{- $secretFiles := include "opennebula.secretFiles" . | fromYamlArray }}
            {{- range $secretFiles }}
            - name: {{ .variable }}
              value: /run/secrets/opennebula/{{ .path }}
            {{- end }}
            {{- if .Values.ssh.knownHosts }}
            - name: SSH_KNOWN_HOSTS_FILE
              value: /run/config/ssh/known_hosts
            {{- end }}
            {{- if include "opennebula.needsNssWrapper" . }}
            # For `kubectl exec`: ssh needs a name for the uid. onepod writes these files.
            - {name: LD_PRELOAD, value: libnss_wrapper.so}
            - {name: NSS_WRAPPER_PASSWD, value: /run/onepod/passwd}
            - {name: NSS_WRAPPER_GROUP, value: /run/onepod/group}
            {{- end }}
            {{- include "opennebula.database.env" . | trim | nindent 12 }}
            {{- if not (include "opennebula.hasVariable" (dict "root" . "value" .Values.extraEnv "pattern" "^OPENNEBULA_INSTALLATION_NAME$")) }}
            {{- include "opennebula.installation.env" . | nindent 12 }}
            {{- end }}
            {{- if include "opennebula.backup.enabled" . }}
            {{- include "opennebula.backup.env" . | trim | nindent 12 }}
            {{- with include "opennebula.restore.env" . }}
            {{- . | trim | nindent 12 }}
            {{- end }}
            {{- end }}
            {{- with include "opennebula.site.env" . }}
            {{- . | trim | nindent 12 }}
            {{- end }}
            {{- range $service, $variables := .Values.services.environment }}
            {{- range $variables }}
            {{- list (merge (dict "name" (printf "ONEPOD_ENV_%s__%s" $service .name)) .) | toYaml | nindent 12 }}
            {{- end }}
            {{- end }}
            {{- if eq $address.from "node" }}
            # Every node forwards the node port.
            - name: {{ $address.setting }}
              valueFrom:
                fieldRef:
                  fieldPath: status.hostIP
            {{- else if eq $address.from "loadBalancer" }}
            - name: {{ $address.setting }}_FILE
              value: /run/discovered/monitor-address
            {{- end }}
            {{- if $overrides }}
            - name: ONEPOD_CONFIG
              value: /etc/onepod/config.yaml
            {{- end }}
            {{- $ownFiles := include "opennebula.files.access" (dict "root" . "name" "files") | fromYaml }}
            {{- with $ownFiles.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- include "opennebula.tpl" (dict "root" $ "value" .) | nindent 12 }}
            {{- end }}
            {{- if $hasStandby }}
            - name: ONEPOD_POD_UID
              valueFrom: {fieldRef: {fieldPath: metadata.uid}}
            - name: STATEFULSET_REVISION
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['controller-revision-hash']"}}
            - name: STATEFULSET_UPDATED_FIRST
              value: {{ include "opennebula.podNames" . | splitList "," | last | quote }}
            {{- end }}
          ports:
            - name: api
              containerPort: 2633
            {{- if include "opennebula.hasGrpc" . }}
            - name: grpc
              containerPort: 2634
            {{- end }}
            {{- if .Values.fireedge.enabled }}
            - name: fireedge
              containerPort: 2616
            {{- end }}
            {{- if .Values.oneflow.enabled }}
            - name: oneflow
              containerPort: 2474
            {{- end }}
            {{- if .Values.onegate.enabled }}
            - name: onegate
              containerPort: 5030
            {{- end }}
            # Without UDP on the same port: Helm 3 would lose one of the two when the port changes.
            - name: monitord
              containerPort: {{ int (include "opennebula.monitord.port" .) }}
            - name: ssh
              containerPort: 2222
            - name: health
              containerPort: 8080
            {{- with include "opennebula.objectMetricsPort" . }}
            - name: object-metrics
              containerPort: {{ . }}
            {{- end }}
          {{- if .Values.maintenance.enabled }}
          # Never ready, so that Services send no requests.
          readinessProbe:
            exec:
              command: [/usr/bin/false]
            periodSeconds: 60
          {{- else }}
          {{- with .Values.probes.startup }}
          startupProbe:
            httpGet:
              path: /startupz{{ if $hasStandby }}?standbyok{{ end }}
              port: health
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with .Values.probes.readiness }}
          readinessProbe:
            httpGet:
              path: /readyz{{ if $hasStandby }}?standbyok{{ end }}
              port: health
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with .Values.probes.liveness }}
          livenessProbe:
            httpGet:
              path: /livez
              port: health
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- end }}
          {{- if .Values.resources }}
          resources:
            {{- include "opennebula.resources" . | nindent 12 }}
          {{- end }}
          securityContext:
            {{- include "opennebula.containerSecurityContext" . | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /var/lib/one
            {{- if $shared }}
            {{- range splitList " " (include "opennebula.sharedFolders" .) }}
            - name: shared-data
              mountPath: /var/lib/one/{{ . }}
              subPath: {{ . }}
            {{- end }}
            {{- end }}
            - name: etc
              mountPath: /etc/one
            - name: run
              mountPath: /run
            - name: log
              mountPath: /var/log/one
            - name: tmp
              mountPath: /tmp
            - name: var-tmp
              mountPath: /var/tmp
            - name: secrets
              mountPath: /run/secrets/opennebula
              readOnly: true
            - name: database-secret
              mountPath: /run/secrets/database
              readOnly: true
            {{- if include "opennebula.backup.enabled" . }}
            {{- include "opennebula.backup.mounts" . | nindent 12 }}
            {{- end }}
            {{- if eq $address.from "loadBalancer" }}
            - name: discovered
              mountPath: /run/discovered
              readOnly: true
            {{- end }}
            {{- if .Values.ssh.knownHosts }}
            - name: known-hosts
              mountPath: /run/config/ssh
              readOnly: true
            {{- end }}
            {{- if $overrides }}
            {{- include "opennebula.config.mounts" . | nindent 12 }}
            {{- end }}
            {{- if and .Values.fencing.existingSecret (not .Values.restore.clone) }}
            - name: fencing-logins
              mountPath: /run/secrets/fencing
              readOnly: true
            {{- end }}
            {{- with include "opennebula.site.mounts" . }}
            {{- . | trim | nindent 12 }}
            {{- end }}
            {{- if include "opennebula.site.hasZoneCAs" . }}
            - name: zone-authorities
              mountPath: /etc/ssl/onepod
            {{- end }}
            {{- with $ownFiles.volumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
            {{- $cloud := include "opennebula.cloud.access" . | fromYaml }}
            {{- toYaml $cloud.volumeMounts | nindent 12 }}
            {{- with .Values.extraVolumeMounts }}
            {{- include "opennebula.tpl" (dict "root" $ "value" .) | nindent 12 }}
            {{- end }}
        {{- if and $hasStandby (not .Values.maintenance.enabled) }}
        # Labels the active pod, which the Services select. Only this container has the token.
        - name: route
          image: {{ include "opennebula.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - route
            - --pod=$(POD_NAME)
            - --all={{ include "opennebula.podNames" . }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          {{- include "opennebula.auxiliaryContainer" . | nindent 10 }}
          volumeMounts:
            - name: token
              mountPath: /var/run/secrets/kubernetes.io/serviceaccount
              readOnly: true
        {{- end }}
        {{- with .Values.extraContainers }}
        {{- include "opennebula.tpl" (dict "root" $ "value" .) | nindent 8 }}
        {{- end }}
      volumes:
        {{- $hasOwnVolumes := and $shared .Values.persistence.enabled }}
        {{- if not $hasOwnVolumes }}
        - name: data
          {{- if .Values.persistence.enabled }}
          persistentVolumeClaim:
            claimName: {{ include "opennebula.claimName" . | quote }}
          {{- else }}
          emptyDir: {}
          {{- end }}
        {{- end }}
        {{- if $shared }}
        - name: shared-data
          persistentVolumeClaim:
            claimName: {{ include "opennebula.sharedClaimName" . | quote }}
        {{- end }}
        - name: etc
          emptyDir: {}
        - name: run
          emptyDir: {}
        - name: log
          emptyDir: {}
        - name: tmp
          emptyDir: {}
        # For uploads in progress.
        - name: var-tmp
          {{- .Values.uploads.volume | default (dict "emptyDir" dict) | toYaml | nindent 10 }}
        - name: secrets
          projected:
            {{- include "opennebula.projected" $secretFiles | nindent 12 }}
        - name: database-secret
          projected:
            {{- include "opennebula.projected" (include "opennebula.database" . | fromYaml).files | nindent 12 }}
        {{- if include "opennebula.backup.enabled" . }}
        {{- include "opennebula.backup.volumes" . | nindent 8 }}
        {{- end }}
        {{- if eq $address.from "loadBalancer" }}
        - name: discovered
          emptyDir: {}
        {{- end }}
        {{- if or $hasStandby (eq $address.from "loadBalancer") }}
        - name: token
          projected:
            defaultMode: 288
            sources:
              - serviceAccountToken:
                  path: token
                  expirationSeconds: 3600
              - configMap:
                  name: kube-root-ca.crt
                  items:
                    - key: ca.crt
                      path: ca.crt
              - downwardAPI:
                  items:
                    - path: namespace
                      fieldRef:
                        fieldPath: metadata.namespace
        {{- end }}
        {{- if .Values.ssh.knownHosts }}
        # Changes reach the running pod, like those of Secrets.
        - name: known-hosts
          configMap:
            name: {{ $fullname }}-known-hosts
        {{- end }}
        {{- if $overrides }}
        {{- include "opennebula.config.volumes" (dict "root" . "name" (printf "%s-overrides" $fullname)) | nindent 8 }}
        {{- end }}
        {{- with and (not .Values.restore.clone) .Values.fencing.existingSecret }}
        - name: fencing-logins
          secret:
            secretName: {{ quote . }}
        {{- end }}
        {{- with include "opennebula.site.volumes" . }}
        {{- . | trim | nindent 8 }}
        {{- end }}
        {{- if include "opennebula.site.hasZoneCAs" . }}
        - name: zone-authorities
          emptyDir: {}
        {{- end }}
        {{- with $ownFiles.volumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
        {{- toYaml $cloud.volumes | nindent 8 }}
        {{- with .Values.extraVolumes }}
        {{- include "opennebula.tpl" (dict "root" $ "value" .) | nindent 8 }}
        {{- end }}
  {{- if $hasOwnVolumes }}
  # Only gives each pod the claim data-<pod>, which pvc.yaml creates. Kubernetes would refuse every change here, so no value has an effect.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
  {{- end }}
