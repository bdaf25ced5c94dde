{{- include "mariadb.defaults" . -}}
{{- $persistence := include "mariadb.persistence" . | fromYaml -}}
{{- $certificate := include "mariadb.certificateSecret" . -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "mariadb.metadata" (dict "root" . "name" (include "mariadb.name" .)) | nindent 2 }}
spec:
  replicas: 1
  serviceName: {{ include "mariadb.name" . }}-headless
  # With the default, OrderedReady, a pod that never becomes ready also blocks the update that would repair it.
  podManagementPolicy: Parallel
  revisionHistoryLimit: {{ .Values.revisionHistoryLimit }}
  {{- with .Values.updateStrategy }}
  updateStrategy:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  selector:
    matchLabels:
      {{- include "mariadb.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      {{- $mesh := include "mariadb.meshOptOut" . | fromYaml }}
      labels:
        {{- $labels := include "mariadb.tpl" (dict "root" . "value" .Values.podLabels) | fromYaml }}
        {{- merge (include "mariadb.selectorLabels" . | fromYaml) (dict "app.kubernetes.io/component" "database") $labels (.Values.commonLabels | default dict) ($mesh.labels | default dict) | toYaml | nindent 8 }}
      {{- $annotations := include "mariadb.tpl" (dict "root" . "value" .Values.podAnnotations) | fromYaml }}
      {{- with merge $annotations (.Values.commonAnnotations | default dict) ($mesh.annotations | default dict) }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- with .Values.global.imagePullSecrets }}
      imagePullSecrets:
        {{- /* An entry is a name, or an object with a name. */}}
        {{- range . }}
        - name: {{ if kindIs "string" . }}{{ quote . }}{{ else }}{{ get . "name" | quote }}{{ end }}
        {{- end }}
      {{- end }}
      {{- with include "mariadb.nodeSelector" . | fromYaml }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ . | quote }}
      {{- end }}
      {{- with .Values.hostAliases }}
      hostAliases:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      securityContext:
        {{- include "mariadb.podSecurityContext" . | nindent 8 }}
      {{- if .Values.metrics.enabled }}
      initContainers:
        # The exporter's login as a file instead of an environment variable.
        - name: metrics-login
          image: {{ include "mariadb.image" (dict "root" . "image" .Values.image) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [sh, -euc]
          args:
            - |
              umask 077
              {
                printf '[client]\nhost=127.0.0.1\nport=3306\nuser=%s\npassword="' "$METRICS_USER"
                sed -e 's/[\\"]/\\&/g' /run/secrets/mariadb/password | tr -d '\n'
                printf '"\n'
              } > /run/metrics/my.cnf
          env:
            - name: METRICS_USER
              value: {{ .Values.auth.username | quote }}
          resources:
            {{- toYaml .Values.metrics.resources | nindent 12 }}
          securityContext:
            {{- include "mariadb.containerSecurityContext" . | nindent 12 }}
          volumeMounts:
            - name: secrets
              mountPath: /run/secrets/mariadb
              readOnly: true
            - name: metrics
              mountPath: /run/metrics
      {{- end }}
      containers:
        - name: mariadb
          image: {{ include "mariadb.image" (dict "root" . "image" .Values.image) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command:
            - bash
            - -c
            - |
              {{- if $persistence.enabled }}
              {{- .Files.Get "files/space.sh" | trim | nindent 14 }}
              {{- end }}
              {{- .Files.Get "files/start.sh" | trim | nindent 14 }}
            - start.sh
          args:
            # Ignores the file system's lost+found.
            - --ignore-db-dirs=lost+found
            {{- if $certificate }}
            - --ssl-cert=/run/secrets/tls/tls.crt
            - --ssl-key=/run/secrets/tls/tls.key
            {{- end }}
            {{- range $name, $value := .Values.options }}
            {{- if not (kindIs "invalid" $value) }}
            {{- if kindIs "float64" $value }}
            {{- $value = int64 $value }}
            {{- end }}
            - {{ printf "--%s=%v" $name $value | quote }}
            {{- end }}
            {{- end }}
          env:
            - name: MARIADB_DATABASE
              value: {{ .Values.auth.database | quote }}
            - name: MARIADB_USER
              value: {{ .Values.auth.username | quote }}
            - name: MARIADB_PASSWORD_FILE
              value: /run/secrets/mariadb/password
            - name: MARIADB_ROOT_PASSWORD_FILE
              value: /run/secrets/mariadb/root-password
            # root can only log in inside the pod
            - name: MARIADB_ROOT_HOST
              value: localhost
            # Upgrades the system tables when the image is newer than the volume, and renews the health check's user.
            - name: MARIADB_AUTO_UPGRADE
              value: "1"
            # OpenNebula stores times as numbers; without this the first start loads 600 time zones.
            - name: MARIADB_INITDB_SKIP_TZINFO
              value: "1"
            {{- with .Values.extraEnv }}
            {{- include "mariadb.tpl" (dict "root" $ "value" .) | nindent 12 }}
            {{- end }}
          ports:
            - name: mysql
              containerPort: 3306
          # One hour, for crash recovery of a large database.
          startupProbe:
            exec:
              command: [healthcheck.sh, --connect, --innodb_initialized]
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 3600
          readinessProbe:
            exec:
              command: [healthcheck.sh, --connect, --innodb_initialized]
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 3
          # Restarts the server after five minutes without an answer.
          livenessProbe:
            exec:
              command: [healthcheck.sh, --connect]
            periodSeconds: 30
            timeoutSeconds: 10
            failureThreshold: 10
          {{- with .Values.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext:
            {{- include "mariadb.containerSecurityContext" . | nindent 12 }}
          volumeMounts:
            - name: data
              mountPath: /var/lib/mysql
            - name: run
              mountPath: /run/mysqld
            - name: tmp
              mountPath: /tmp
            - name: secrets
              mountPath: /run/secrets/mariadb
              readOnly: true
            {{- if $certificate }}
            - name: tls
              mountPath: /run/secrets/tls
              readOnly: true
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- include "mariadb.tpl" (dict "root" $ "value" .) | nindent 12 }}
            {{- end }}
        {{- if and .Values.tls.enabled .Values.tls.existingSecret }}
        # Makes the server load a renewed certificate.
        - name: reload-certificate
          image: {{ include "mariadb.image" (dict "root" . "image" .Values.image) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [bash, -c]
          args:
            - |
              trap 'exit 0' TERM
              login() { printf '[client]\nuser=root\npassword="%s"\n' "$(sed -e 's/[\\"]/\\&/g' /run/secrets/mariadb/root-password)"; }
              while true; do
                found=$(sha256sum /run/secrets/tls/tls.crt)
                if [ "$found" != "$loaded" ] && mariadb --defaults-file=<(login) --skip-ssl --execute='FLUSH SSL'; then
                  loaded=$found
                fi
                sleep 30 & wait $!
              done
          resources:
            {{- toYaml .Values.metrics.resources | nindent 12 }}
          securityContext:
            {{- include "mariadb.containerSecurityContext" . | nindent 12 }}
          volumeMounts:
            - name: run
              mountPath: /run/mysqld
            - name: secrets
              mountPath: /run/secrets/mariadb
              readOnly: true
            - name: tls
              mountPath: /run/secrets/tls
              readOnly: true
        {{- end }}
        {{- if .Values.metrics.enabled }}
        - name: metrics
          image: {{ include "mariadb.image" (dict "root" . "image" .Values.metrics.image) | quote }}
          imagePullPolicy: {{ .Values.metrics.image.pullPolicy }}
          args:
            - --config.my-cnf=/run/metrics/my.cnf
            # Collectors that need no privileges.
            - --collect.global_status
            - --collect.global_variables
            - --no-collect.slave_status
            - --no-collect.info_schema.innodb_cmp
            - --no-collect.info_schema.innodb_cmpmem
            - --no-collect.info_schema.query_response_time
            - --web.listen-address=:9104
          ports:
            - name: metrics
              containerPort: 9104
          readinessProbe:
            httpGet:
              path: /
              port: metrics
            periodSeconds: 10
            timeoutSeconds: 3
          resources:
            {{- toYaml .Values.metrics.resources | nindent 12 }}
          securityContext:
            {{- include "mariadb.containerSecurityContext" . | nindent 12 }}
          volumeMounts:
            - name: metrics
              mountPath: /run/metrics
              readOnly: true
        {{- end }}
        {{- with .Values.extraContainers }}
        {{- include "mariadb.tpl" (dict "root" $ "value" .) | nindent 8 }}
        {{- end }}
      volumes:
        - name: data
          {{- if $persistence.enabled }}
          persistentVolumeClaim:
            claimName: {{ include "mariadb.claimName" . | quote }}
          {{- else }}
          emptyDir: {}
          {{- end }}
        - name: run
          emptyDir: {}
        - name: tmp
          emptyDir: {}
        {{- if .Values.metrics.enabled }}
        # In memory, because it contains a password.
        - name: metrics
          emptyDir:
            medium: Memory
            sizeLimit: 1Mi
        {{- end }}
        - name: secrets
          secret:
            secretName: {{ .Values.auth.existingSecret | default (include "mariadb.name" .) | quote }}
            defaultMode: 288 # 0440, in decimal: YAML 1.2 has no such octal numbers
            items:
              - key: {{ .Values.auth.existingSecretKeys.password | quote }}
                path: password
              - key: {{ .Values.auth.existingSecretKeys.rootPassword | quote }}
                path: root-password
        {{- with $certificate }}
        - name: tls
          secret:
            secretName: {{ . | quote }}
            defaultMode: 288
            items:
              - {key: tls.crt, path: tls.crt}
              - {key: tls.key, path: tls.key}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- include "mariadb.tpl" (dict "root" $ "value" .) | nindent 8 }}
        {{- end }}
