{{/*
What a Job needs to reach the repository as the front-end does: its identity, environment, mounts and network rules. A hook runs before
the objects of the release exist, so Secrets and ConfigMaps of the user are optional here.
*/}}

{{/* Not empty if the repository may expect the identity of the pod. */}}
{{- define "opennebula.repository.usesIdentity" -}}
{{- with .Values.backup -}}
{{- if and (or .existingSecretKeys.repository (regexMatch "^(s3|gs|azure):" .repository)) (not .existingSecretKeys.accessKeyId) }}yes{{ end -}}
{{- end -}}
{{- end -}}

{{/* As YAML: the labels and annotations of the front-end's pod that give it an identity. */}}
{{- define "opennebula.repository.identity" -}}
{{- $metadata := dict -}}
{{- range $kind, $values := dict "labels" .Values.podLabels "annotations" .Values.podAnnotations -}}
{{- range $name, $value := include "opennebula.tpl" (dict "root" $ "value" $values) | fromYaml -}}
{{- if regexMatch "^(azure\\.workload\\.identity|(eks|iam)\\.amazonaws\\.com|iam\\.gke\\.io)/" $name -}}
{{- $metadata = merge $metadata (dict $kind (dict $name $value)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- toYaml $metadata -}}
{{- end -}}

{{/* As YAML: the env, envFrom, volumeMounts and volumes of a Job that uses the repository. */}}
{{- define "opennebula.repository.access" -}}
{{ include "opennebula.repository.variables" . }}
{{ include "opennebula.repository.files" . }}
{{- end -}}

{{/* As YAML: env and envFrom. The user's variables get the prefix FRONT_END_, and onepod takes only those for the repository from them. */}}
{{- define "opennebula.repository.variables" -}}
{{- $env := concat (include "opennebula.backup.env" . | fromYamlArray) (include "opennebula.installation.env" . | fromYamlArray) (include "opennebula.site.env" . | fromYamlArray) -}}
{{- range include "opennebula.tpl" (dict "root" $ "value" $.Values.extraEnv) | fromYamlArray -}}
{{- if and (kindIs "map" .) (not (hasKey (.valueFrom | default dict) "resourceFieldRef")) -}}
{{- range pick (.valueFrom | default dict) "secretKeyRef" "configMapKeyRef" }}{{ $_ := set . "optional" true }}{{ end -}}
{{- $env = append $env (set . "name" (ternary "TZ" (printf "FRONT_END_%v" .name) (eq (toString .name) "TZ"))) -}}
{{- end -}}
{{- end -}}
{{- $envFrom := list -}}
{{- range include "opennebula.tpl" (dict "root" $ "value" $.Values.extraEnvFrom) | fromYamlArray -}}
{{- if kindIs "map" . -}}
{{- range pick . "secretRef" "configMapRef" }}{{ $_ := set . "optional" true }}{{ end -}}
{{- $envFrom = append $envFrom (set . "prefix" (printf "FRONT_END_%s" (.prefix | default ""))) -}}
{{- end -}}
{{- end -}}
{{- dict "env" $env "envFrom" $envFrom | toYaml -}}
{{- end -}}

{{/* As YAML: volumeMounts and volumes. The user's tokens and certificates are included, but no storage, and nothing in OpenNebula's directories. */}}
{{- define "opennebula.repository.files" -}}
{{- $mounts := concat (include "opennebula.backup.mounts" . | fromYamlArray) (include "opennebula.site.mounts" . | fromYamlArray) -}}
{{- $volumes := concat (include "opennebula.backup.volumes" . | fromYamlArray) (include "opennebula.site.volumes" . | fromYamlArray) -}}
{{- $extraMounts := include "opennebula.tpl" (dict "root" $ "value" $.Values.extraVolumeMounts) | fromYamlArray -}}
{{- range $volume := include "opennebula.tpl" (dict "root" $ "value" $.Values.extraVolumes) | fromYamlArray -}}
{{- if and (kindIs "map" $volume) (pick $volume "secret" "configMap" "projected") -}}
{{- $name := printf "front-end-%v" $volume.name | trunc 63 | trimSuffix "-" -}}
{{- $before := len $mounts -}}
{{- range $extraMounts -}}
{{- if and (kindIs "map" .) (eq (toString .name) (toString $volume.name)) (not (regexMatch "^/(var/lib|etc|usr/lib|usr/share)/one(/|$)" (toString .mountPath))) -}}
{{- $mounts = append $mounts (merge (dict "name" $name) .) -}}
{{- end -}}
{{- end -}}
{{- range $source := append (dig "projected" "sources" list $volume) $volume -}}
{{- range pick $source "secret" "configMap" }}{{ $_ := set . "optional" true }}{{ end -}}
{{- end -}}
{{- if gt (len $mounts) $before }}{{ $volumes = append $volumes (merge (dict "name" $name) $volume) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- dict "volumeMounts" $mounts "volumes" $volumes | toYaml -}}
{{- end -}}

{{/* The host in backup.repository; empty for a volume, for gs: and azure:, and for an IPv6 address. */}}
{{- define "opennebula.repository.host" -}}
{{- $address := "^(s3|rest|sftp):(https?:)?(//)?([^/]*@)?([^/:\\[]*).*$" -}}
{{- if regexMatch $address .Values.backup.repository }}{{ regexReplaceAll $address .Values.backup.repository "${5}" }}{{ end -}}
{{- end -}}

{{/*
The front-end's rules that can lead to the repository. Of an address in a Secret, not even the port is known. Call with a dict: root, and
ports: further ones on the web.
*/}}
{{- define "opennebula.repository.egress" -}}
{{- $more := .ports -}}
{{- with .root -}}
{{- if not (hasPrefix "/" .Values.backup.repository) }}
{{- $port := include "opennebula.backup.port" . | int }}
{{- if $port }}
{{- $isOfHosts := or (eq $port 22) (and .Values.fireedge.enabled (eq $port 3389)) }}
{{- with concat .Values.networkPolicy.web (ternary .Values.networkPolicy.hypervisors list $isOfHosts) | uniq }}
- to:
    {{- include "opennebula.peersWithoutMetadata" . | trim | nindent 4 }}
  ports:
    {{- range append $more $port | uniq }}
    - port: {{ . }}
      protocol: TCP
    {{- end }}
{{- end }}
{{- else }}
{{- include "opennebula.egress.web" . }}
{{- include "opennebula.egress.hypervisors" . }}
{{- end }}
{{- with include "opennebula.egress.repositoryService" . }}{{ nindent 0 . }}{{ end }}
{{ include "opennebula.egress.proxy" . }}
{{- with .Values.networkPolicy.extraEgress }}
{{ toYaml . }}
{{- end }}
{{- end }}
{{- end -}}
{{- end -}}
