{{/*
A drill connects only to the repository with the backup, or to the database of which it takes a dump: its oned knows hypervisors, and must not
reach them. Call with a dict: root, name, annotations.
*/}}
{{- define "opennebula.drill.networkPolicy" }}
{{- $name := .name }}
{{- $annotations := .annotations }}
{{- $hasBackups := include (ternary "opennebula.backup.isRehearsed" "opennebula.backup.enabled" (eq .name "rehearsal")) .root }}
{{- with .root }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "opennebula.metadata" (dict "root" . "name" (printf "%s-%s" (include "opennebula.fullname" .) $name) "component" "drill" "annotations" $annotations) | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      {{- include "opennebula.componentLabels" (dict "root" . "component" "drill") | nindent 6 }}
  policyTypes: [Ingress, Egress]
  egress:
    {{- include "opennebula.egress.dns" . | nindent 4 }}
    {{- if not $hasBackups }}
    {{- include "opennebula.egress.database" . | nindent 4 }}
    {{- else }}
    {{- /* 443 is the port of the services that give a pod its identity. */}}
    {{- include "opennebula.repository.egress" (dict "root" . "ports" (ternary (list 443) list (ne (include "opennebula.repository.usesIdentity" .) ""))) | trim | nindent 4 }}
    {{- end }}
{{- end }}
{{- end }}

{{/*
The pod that restores the last backup into a database of its own, and starts oned on it: for drills, and before an upgrade. Without backups,
it takes a dump of the running database, and the files of the front-end's volume. Call with a dict: root, arguments of onepod, and config: the
name of the ConfigMap or Secret with overrides, if they matter. A rehearsal also has the user's files.
*/}}
{{- define "opennebula.drill.pod" -}}
{{- $pod := dict "root" .root "component" "drill" "spec" (include "opennebula.drill.podSpec" .) -}}
{{- include "opennebula.jobPod" (merge $pod (include "opennebula.repository.identity" .root | fromYaml)) -}}
{{- end -}}

{{/* The pod of a drill, without what opennebula.jobPod adds. Call like opennebula.drill.pod. */}}
{{- define "opennebula.drill.podSpec" -}}
{{- $arguments := .arguments -}}
{{- $config := .config -}}
{{- $files := dict -}}
{{- if .rehearsal }}{{ $files = include "opennebula.files.access" (dict "root" .root "name" "rehearsal-files") | fromYaml }}{{ end -}}
{{- $isHook := .rehearsal -}}
{{- with .root -}}
{{- $oneKey := include "opennebula.oneKey" . | fromYaml -}}
{{- $image := .Values.backup.drill.databaseImage -}}
{{- $hasBackups := include (ternary "opennebula.backup.isRehearsed" "opennebula.backup.enabled" (not (empty $isHook))) . -}}
{{- $volume := and (not $hasBackups) .Values.persistence.enabled -}}
{{- $database := include "opennebula.database" . | fromYaml -}}
{{- $access := and $hasBackups (include "opennebula.repository.access" . | fromYaml) -}}
{{- $shared := ternary (splitList " " (include "opennebula.sharedFolders" .)) list .Values.persistence.shared.enabled -}}
{{- with (.Values.global | default dict).imageRegistry }}{{ $image = printf "%s/%s" . (regexReplaceAll "^[^/]*[.:][^/]*/" $image "") }}{{ end -}}
{{- /* A hook avoids the front-end's account if it can: an upgrade may rename that account, which then does not exist yet. */}}
{{- if and $hasBackups (or (not $isHook) (include "opennebula.repository.usesIdentity" .)) }}
serviceAccountName: {{ include "opennebula.serviceAccountName" . | quote }}
{{- end }}
{{- if or .Values.backup.volume $volume }}
# Most volumes can only be mounted on one node at a time.
affinity:
  podAffinity:
    requiredDuringSchedulingIgnoredDuringExecution:
      - topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels:
            {{- include "opennebula.selectorLabels" . | nindent 12 }}
            {{- if and $volume .Values.persistence.shared.enabled }}
            statefulset.kubernetes.io/pod-name: {{ include "opennebula.fullname" . }}-0
            {{- end }}
{{- end }}
initContainers:
  - name: database
    image: {{ $image | quote }}
    # Runs beside the drill, and ends with it.
    restartPolicy: Always
    args: [--bind-address=127.0.0.1, --character-set-server=utf8mb4]
    env:
      - name: MARIADB_INITDB_SKIP_TZINFO
        value: "1"
      - name: MARIADB_DATABASE
        value: opennebula
      - name: MARIADB_USER
        value: oneadmin
      # Other passwords for each pod. Only the pod itself can connect.
      {{- range list "MARIADB_PASSWORD" "MARIADB_ROOT_PASSWORD" }}
      - name: {{ . }}
        valueFrom:
          fieldRef:
            fieldPath: metadata.uid
      {{- end }}
    startupProbe:
      exec:
        command: [healthcheck.sh, --connect, --innodb_initialized]
      periodSeconds: 2
      failureThreshold: 150
    resources:
      {{- toYaml .Values.backup.drill.resources | nindent 6 }}
    volumeMounts:
      - name: database
        mountPath: /var/lib/mysql
      - name: database-run
        mountPath: /run/mysqld
      - name: database-run
        mountPath: /tmp
  {{- if not $hasBackups }}
  - name: dump
    args: [dump, /import/opennebula.sql]
    {{- /* The whole ConfigMap of a zone would give this container a role without a link. While a zone leaves, it still has the role. */}}
    {{- $isZone := or .Values.federation.role .Values.federation.existingSecret }}
    {{- if not $isZone }}
    envFrom:
      - configMapRef:
          name: {{ include "opennebula.fullname" . | quote }}
    {{- end }}
    env:
      {{- if $isZone }}
      {{- range list "DB_BACKEND" "DB_HOST" "DB_PORT" "DB_NAME" "DB_USER" "DB_TLS" }}
      - {name: {{ . }}, valueFrom: {configMapKeyRef: {name: {{ include "opennebula.fullname" $.root | quote }}, key: {{ . }}, optional: true}}}
      {{- end }}
      {{- end }}
      {{- include "opennebula.database.env" . | trim | nindent 6 }}
    volumeMounts:
      - name: import
        mountPath: /import
      - name: run
        mountPath: /run
      - name: database-secret
        mountPath: /run/secrets/database
        readOnly: true
  {{- end }}
containers:
  - name: drill
    args: {{ $arguments | toJson }}
    {{- with and $access $access.envFrom }}
    envFrom:
      {{- toYaml . | nindent 6 }}
    {{- end }}
    env:
      - name: DB_BACKEND
        value: mysql
      - name: DB_HOST
        value: 127.0.0.1
      - name: DB_PASSWORD
        valueFrom:
          fieldRef:
            fieldPath: metadata.uid
      {{- if $oneKey.key }}
      - name: ONE_KEY_FILE
        value: /run/secrets/opennebula/one-key
      {{- end }}
      {{- if $hasBackups }}
      {{- toYaml $access.env | nindent 6 }}
      {{- end }}
      {{- if $config }}
      - name: ONEPOD_CONFIG
        value: /etc/onepod/config.yaml
      {{- end }}
      {{- with $files.env }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
    resources:
      {{- toYaml .Values.backup.drill.resources | nindent 6 }}
    volumeMounts:
      {{- if $hasBackups }}
      {{- toYaml $access.volumeMounts | nindent 6 }}
      {{- else }}
      - name: import
        mountPath: /import
      {{- end }}
      {{- if $volume }}
      - name: front-end
        mountPath: /import/var/lib/one
        readOnly: true
      {{- end }}
      {{- if $oneKey.key }}
      - name: one-key
        mountPath: /run/secrets/opennebula
        readOnly: true
      {{- end }}
      {{- if $config }}
      {{- include "opennebula.config.mounts" . | nindent 6 }}
      {{- end }}
      {{- with $files.volumeMounts }}
      {{- toYaml . | nindent 6 }}
      {{- end }}
      {{- range $name, $path := dict "data" "/var/lib/one" "etc" "/etc/one" "run" "/run" "log" "/var/log/one" "tmp" "/tmp" "var-tmp" "/var/tmp" }}
      - name: {{ $name }}
        mountPath: {{ $path }}
      {{- end }}
      {{- /* Mounts as in the front-end, so that the restore goes the same way. */}}
      {{- range $shared }}
      - name: shared-data
        mountPath: /var/lib/one/{{ . }}
        subPath: {{ . }}
      {{- end }}
volumes:
  {{- if $hasBackups }}
  {{- toYaml $access.volumes | nindent 2 }}
  {{- else }}
  - name: import
    emptyDir: {}
  - name: database-secret
    projected:
      {{- include "opennebula.projected" $database.files | nindent 6 }}
  {{- end }}
  {{- if $volume }}
  - name: front-end
    persistentVolumeClaim:
      claimName: {{ include "opennebula.claimName" . | quote }}
      # The kubelet then leaves the owners and SELinux labels as the running pod needs them.
      readOnly: true
  {{- end }}
  {{- if $oneKey.key }}
  - name: one-key
    projected:
      {{- include "opennebula.projected" (list (merge (dict "path" "one-key") $oneKey)) | nindent 6 }}
  {{- end }}
  {{- if $config }}
  {{- include "opennebula.config.volumes" (dict "root" . "name" $config) | nindent 2 }}
  {{- end }}
  {{- with $files.volumes }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  {{- range list "data" "database" "database-run" "etc" "log" "run" "tmp" "var-tmp" }}
  - name: {{ . }}
    emptyDir: {}
  {{- end }}
  {{- if $shared }}
  - name: shared-data
    emptyDir: {}
  {{- end }}
{{- end -}}
{{- end -}}
