{{/* The pod of quiesce.yaml, without what opennebula.jobPod adds. */}}
{{- define "opennebula.quiesce.podSpec" -}}
{{- $password := include "opennebula.password" . | fromYaml -}}
{{- $database := include "opennebula.database" . | fromYaml -}}
{{- /* Maintenance and a restore over the database are the ways back from a newer schema. */ -}}
{{- $asksDatabase := not (or .Values.maintenance.enabled .Values.restore.overwrite) }}
containers:
  - name: quiesce
    args:
      - quiesce
      - --before-upgrade
      - --api=http://{{ include "opennebula.directService" (dict "root" . "name" "api") }}:2633/RPC2
      - --timeout={{ int .Values.upgrade.quiesce.timeout }}
      {{- if .Values.upgrade.quiesce.force }}
      - --force
      {{- end }}
    env:
      - name: ONEADMIN_PASSWORD_FILE
        value: /run/secrets/opennebula/oneadmin-password
      # Not an argument, which earlier images would reject.
      - name: ONEPOD_QUIESCE_HOLD
        value: {{ int .Values.upgrade.quiesce.hold | quote }}
      {{- if $asksDatabase }}
      {{- range $name, $value := pick (include "opennebula.environment" . | fromYaml) "DB_BACKEND" "DB_HOST" "DB_PORT" "DB_NAME" "DB_USER" "DB_TLS" }}
      - name: {{ $name }}
        value: {{ $value | quote }}
      {{- end }}
      {{- include "opennebula.database.env" . | trim | nindent 6 }}
      {{- end }}
    volumeMounts:
      - name: secrets
        mountPath: /run/secrets/opennebula
        readOnly: true
      {{- if $asksDatabase }}
      - name: database-secret
        mountPath: /run/secrets/database
        readOnly: true
      - name: tmp
        mountPath: /tmp
      {{- end }}
volumes:
  - name: secrets
    secret:
      secretName: {{ $password.secret | quote }}
      # Argo CD runs this hook before the first installation too.
      optional: true
      defaultMode: 288
      items:
        - key: {{ $password.key | quote }}
          path: oneadmin-password
  {{- if $asksDatabase }}
  - name: database-secret
    projected:
      {{- $projected := include "opennebula.projected" $database.files | fromYaml }}
      {{- range $projected.sources }}{{ $_ := set .secret "optional" true }}{{ end }}
      {{- toYaml $projected | nindent 6 }}
  - name: tmp
    emptyDir: {}
  {{- end }}
{{- end -}}
