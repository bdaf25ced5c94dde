{{/* The volumes of the front-ends, and what several front-ends need. */}}

{{/* PersistentVolumeClaim for /var/lib/one; of the first pod, if each has its own. */}}
{{- define "opennebula.claimName" -}}
{{- $fullname := include "opennebula.fullname" . -}}
{{- .Values.persistence.existingClaim | default (ternary (printf "data-%s-0" $fullname) (printf "%s-data" $fullname) .Values.persistence.shared.enabled) -}}
{{- end -}}

{{/* The claim that all front-ends mount with persistence.shared. */}}
{{- define "opennebula.sharedClaimName" -}}
{{- .Values.persistence.shared.existingClaim | default (printf "%s-shared" (include "opennebula.fullname" .)) -}}
{{- end -}}

{{/* The folders of /var/lib/one on the shared volume. */}}
{{- define "opennebula.sharedFolders" -}}
datastores vms oneform oneks backups
{{- end -}}

{{/* The access modes of persistence, as YAML list. */}}
{{- define "opennebula.accessModes" -}}
{{- with .Values.persistence }}{{ ternary (list .accessMode) .accessModes (not (empty .accessMode)) | toYaml }}{{ end -}}
{{- end -}}

{{/* Not empty if a front-end cannot read what another one has written to /var/lib/one, except for the shared folders. */}}
{{- define "opennebula.hasOwnFiles" -}}
{{- if or .Values.persistence.shared.enabled (not .Values.persistence.enabled) }}yes{{ end -}}
{{- end -}}

{{/* The claims that the chart creates, as JSON list of {name, accessModes, size, storageClass, dataSource}. */}}
{{- define "opennebula.volumeClaims" -}}
{{- with .Values.persistence }}
{{- $claims := list }}
{{- if and .enabled (not .existingClaim) }}
{{- $data := dict "accessModes" (include "opennebula.accessModes" $ | fromYamlArray) "size" (toString .size) "storageClass" .storageClass "dataSource" .dataSource }}
{{- if .shared.enabled }}
{{- range until (max 1 $.Values.replicas | int) }}
{{- $claims = append $claims (merge (dict "name" (printf "data-%s-%d" (include "opennebula.fullname" $) .)) $data) }}
{{- end }}
{{- else }}
{{- $claims = append $claims (merge (dict "name" (include "opennebula.claimName" $)) $data) }}
{{- end }}
{{- end }}
{{- if and .shared.enabled (not .shared.existingClaim) }}
{{- $claims = append $claims (dict "name" (include "opennebula.sharedClaimName" $) "accessModes" (list "ReadWriteMany") "size" (toString .shared.size) "storageClass" .shared.storageClass) }}
{{- end }}
{{- if include "opennebula.backup.isInCluster" $ }}
{{- /* It is like the volume with the datastores, which the same pods mount. */}}
{{- $like := ternary .shared . .shared.enabled }}
{{- $isOfSeveral := or .shared.enabled (has "ReadWriteMany" (include "opennebula.accessModes" $ | fromYamlArray)) (include "opennebula.hasStandby" $) }}
{{- $own := $.Values.backup.inCluster }}
{{- $backup := dict "name" (include "opennebula.backup.claimName" $) "accessModes" (list (ternary "ReadWriteMany" "ReadWriteOnce" (not (empty $isOfSeveral)))) }}
{{- $claims = append $claims (merge $backup (dict "size" (toString ($own.size | default $like.size)) "storageClass" ($own.storageClass | default $like.storageClass))) }}
{{- end }}
{{- toJson $claims }}
{{- end }}
{{- end -}}

{{/* As JSON: the annotations of a claim. With persistence.retain, neither Helm nor Argo CD deletes the claim. */}}
{{- define "opennebula.claimAnnotations" -}}
{{- $annotations := dict }}
{{- if .Values.persistence.retain }}
{{- $annotations = dict "helm.sh/resource-policy" "keep" "argocd.argoproj.io/sync-options" "Delete=false,Prune=false" }}
{{- end }}
{{- merge $annotations (.Values.persistence.annotations | default dict) | toJson }}
{{- end -}}
