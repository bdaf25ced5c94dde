{{/* Environment and configuration file of the front-end, without secrets. */}}

{{/* The data of configmap.yaml. The StatefulSet has a checksum of this text, so any change of it, even a YAML comment, restarts the pods. */}}
{{- define "opennebula.environment" -}}
{{- $database := include "opennebula.database" . | fromYaml -}}
CHART_DATABASE: {{ if .Values.mariadb.enabled }}mariadb{{ else if .Values.mariadbOperator.enabled }}mariadbOperator{{ else }}externalDatabase{{ end }}
DB_BACKEND: mysql
DB_HOST: {{ $database.host | quote }}
DB_PORT: {{ $database.port | int | quote }}
DB_NAME: {{ $database.name | quote }}
DB_USER: {{ $database.user | quote }}
{{- if ne $database.tls "prefer" }}
DB_TLS: {{ $database.tls }}
{{- end }}
{{- if include "opennebula.hasStandby" . }}
ONEPOD_STANDBY: "yes"
{{- if include "opennebula.hasOwnFiles" . }}
ONEPOD_OWN_VOLUME: "yes"
{{- end }}
{{- end }}
ONEPOD_LOG_FORMAT: {{ .Values.log.format | quote }}
{{- /* Earlier images refuse the next two variables, so their defaults are left out. */}}
{{- if ne .Values.log.level "info" }}
ONEPOD_LOG_LEVEL: {{ .Values.log.level | quote }}
{{- end }}
{{- if ne (int .Values.terminationGracePeriodSeconds) 30 }}
ONEPOD_STOP_TIMEOUT: {{ sub (int .Values.terminationGracePeriodSeconds) 5 | quote }}
{{- end }}
{{- with .Values.metrics.opennebula }}
{{- if .enabled }}
ONEPOD_METRICS_INTERVAL: {{ .interval | int | quote }}
{{- if include "opennebula.objectMetricsPort" $ }}
ONEPOD_METRICS_PORT: {{ .port | int | quote }}
{{- end }}
{{- with .vmLabels }}
ONEPOD_METRICS_VM_LABELS: {{ join "," . | quote }}
{{- end }}
{{- end }}
{{- end }}
{{- with include "opennebula.disabledServices" . }}
ONEPOD_DISABLE: {{ quote . }}
{{- end }}
{{- if .Values.oneks.enabled }}
ONEPOD_ENABLE: oneks
{{- end }}
{{- if include "opennebula.backup.enabled" . }}
{{- with .Values.backup }}
ONEPOD_BACKUP_SCHEDULE: {{ .schedule | quote }}
ONEPOD_BACKUP_KEEP: {{ .keep | quote }}
{{- if not .disks }}
ONEPOD_BACKUP_DISKS: "no"
{{- end }}
{{- with .include }}
ONEPOD_BACKUP_INCLUDE: {{ join "," . | quote }}
{{- end }}
{{- end }}
{{- end }}
{{- with .Values.purge }}
{{- if .afterDays }}
ONEPOD_PURGE_AFTER_DAYS: {{ .afterDays | int | quote }}
ONEPOD_PURGE_HISTORY: {{ ternary "yes" "no" .history | quote }}
ONEPOD_PURGE_SCHEDULE: {{ .schedule | quote }}
{{- end }}
{{- end }}
{{- $zone := .Values.federation }}
{{- range $name, $value := dict "ONEPOD_ZONE_ROLE" $zone.role "ONEPOD_ZONE_NAME" $zone.name "ONEPOD_ZONE_ADDRESS" $zone.address }}
{{- if and $zone.role $value }}{{ printf "\n%s: %q" $name $value }}{{ end }}
{{- end }}
{{- with .Values.hypervisors.drivers }}
OPENNEBULA_HYPERVISOR_DRIVERS: {{ join "," . | quote }}
{{- end }}
{{- with .Values.imageMirrors }}
ONEPOD_IMAGE_MIRRORS: {{ join "," . | quote }}
{{- end }}
{{- with .Values.fencing.silenceSeconds }}
ONEPOD_FENCING_SILENCE: {{ . | int | quote }}
{{- end }}
{{- with .Values.restore.startEmpty }}
ONEPOD_START_EMPTY: {{ . | quote }}
{{- end }}
{{- with .Values.hypervisors.address }}
OPENNEBULA_ADVERTISED_ADDRESS: {{ . | quote }}
{{- end }}
{{- $ports := include "opennebula.hypervisors.ports" . | fromYaml }}
{{- if ne (int $ports.ssh) 22 }}
OPENNEBULA_ADVERTISED_SSH_PORT: {{ int $ports.ssh | quote }}
{{- end }}
{{- if ne (int ($ports.onegate | default 5030)) 5030 }}
OPENNEBULA_ADVERTISED_ONEGATE_PORT: {{ int $ports.onegate | quote }}
{{- end }}
{{- if .Values.hypervisors.onegateProxy }}
OPENNEBULA_ONEGATE_PROXY: "yes"
{{- end }}
OPENNEBULA_SERVICE_URL: http://{{ include "opennebula.directService" (dict "root" . "name" "api") }}:2633/RPC2
{{- with .Values.opennebula.hostname }}
OPENNEBULA_HOSTNAME: {{ . | quote }}
{{- end }}
{{- with .Values.monitord.advertisedAddress }}
OPENNEBULA_MONITOR_ADDRESS: {{ . | quote }}
{{- end }}
{{- end -}}

{{/* The services that the values switch off, with commas between them. */}}
{{- define "opennebula.disabledServices" -}}
{{- $disabled := list }}
{{- if not .Values.oneflow.enabled }}{{ $disabled = append $disabled "oneflow" }}{{ end }}
{{- if not .Values.onegate.enabled }}{{ $disabled = append $disabled "onegate" }}{{ end }}
{{- if not .Values.oneform.enabled }}{{ $disabled = append $disabled "oneform" }}{{ end }}
{{- if not .Values.fireedge.enabled }}{{ $disabled = concat $disabled (list "fireedge" "guacd") }}{{ end }}
{{- join "," $disabled }}
{{- end -}}

{{/* Overrides of OpenNebula's configuration as a file; empty without overrides. */}}
{{- define "opennebula.configFile" -}}
{{- $file := dict -}}
{{- $port := int (include "opennebula.monitord.port" .) -}}
{{- range $name := list "oned" "monitord" "rank" -}}
{{- $values := deepCopy (get $.Values.config $name | default dict) -}}
{{- if and $.Values.debug (not (hasKey $values "LOG/DEBUG_LEVEL")) }}{{ $_ := set $values "LOG/DEBUG_LEVEL" 5 }}{{ end -}}
{{- if and (eq $name "monitord") (ne $port 4124) }}{{ $_ := set $values "NETWORK/PORT" $port }}{{ end -}}
{{- with $values }}{{ $_ := set $file $name . }}{{ end -}}
{{- end -}}
{{- $sunstone := deepCopy (.Values.config.sunstone | default dict) -}}
{{- $bytes := include "opennebula.bytes" .Values.uploads.maxSize | int64 -}}
{{- if ne $bytes 10737418240 }}{{ $_ := set $sunstone "max_upload_file_size" $bytes }}{{ end -}}
{{- with $sunstone }}{{ $_ := set $file "sunstone" . }}{{ end -}}
{{- range $name, $values := omit .Values.config "oned" "monitord" "rank" "sunstone" -}}
{{- with $values }}{{ $_ := set $file $name . }}{{ end -}}
{{- end -}}
{{- with include "opennebula.auth" . | fromYaml }}{{ $_ := set $file "auth" . }}{{ end -}}
{{- with $file }}{{ toYaml . }}{{ end -}}
{{- end -}}

{{/* The overrides for logins by LDAP and SAML, as YAML. They name the path of an LDAP password, and do not contain the password. */}}
{{- define "opennebula.auth" -}}
{{- $auth := dict -}}
{{- with .Values.auth -}}
{{- $servers := dict -}}
{{- range $name, $server := .ldap.servers -}}
{{- $password := ternary (dict "password_file" (printf "/run/secrets/ldap/%s" $name)) dict (hasKey $server "password") -}}
{{- $_ := set $servers $name (merge $password (omit $server "password")) -}}
{{- end -}}
{{- if $servers }}{{ $_ := set $auth "ldap" (dict "servers" $servers "order" .ldap.order "match_user_regex" .ldap.match_user_regex) }}{{ end -}}
{{- if .saml.providers -}}
{{- $url := .saml.acs_url | default (printf "https://%s/fireedge/api/auth/acs" $.Values.ingress.hostname) -}}
{{- $_ := set $auth "saml" (dict "sp_entity_id" .saml.sp_entity_id "acs_url" $url "providers" .saml.providers) -}}
{{- end -}}
{{- if and $auth .default }}{{ $_ := set $auth "default" .default }}{{ end -}}
{{- end -}}
{{- toYaml $auth -}}
{{- end -}}

{{/* The Secrets with the passwords for LDAP, as a projected volume with a file for each server. Empty without passwords. */}}
{{- define "opennebula.ldapPasswords" -}}
{{- $files := list -}}
{{- range $name, $server := .Values.auth.ldap.servers -}}
{{- with $server.password -}}
{{- $files = append $files (dict "secret" .secretKeyRef.name "key" .secretKeyRef.key "path" $name) -}}
{{- end -}}
{{- end -}}
{{- with $files }}{{ include "opennebula.projected" . }}{{ end -}}
{{- end -}}

{{/* The mounts of the file of overrides, and of the LDAP passwords that it names. */}}
{{- define "opennebula.config.mounts" -}}
- name: overrides
  mountPath: /etc/onepod
  readOnly: true
{{- if include "opennebula.ldapPasswords" . }}
- name: ldap
  mountPath: /run/secrets/ldap
  readOnly: true
{{- end }}
{{- end -}}

{{/* The volumes for opennebula.config.mounts. Call with a dict: root, name (of the ConfigMap or Secret with the overrides). */}}
{{- define "opennebula.config.volumes" -}}
- name: overrides
  {{- if include "opennebula.configIsSecret" .root }}
  secret:
    secretName: {{ .name }}
    defaultMode: 288
  {{- else }}
  configMap:
    name: {{ .name }}
  {{- end }}
{{- with include "opennebula.ldapPasswords" .root }}
- name: ldap
  projected:
    {{- . | nindent 4 }}
{{- end }}
{{- end -}}

{{/* Not empty if the overrides contain a password or token. They are then stored in a Secret instead of a ConfigMap. */}}
{{- define "opennebula.configIsSecret" -}}
{{- include "opennebula.isSensitive" (dict "name" "" "value" (include "opennebula.configFile" . | fromYaml)) -}}
{{- end -}}
