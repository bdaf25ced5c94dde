{{- include "opennebula.defaults" . -}}
{{- $pod := include "opennebula.jobPod" (dict "root" . "component" "verify" "spec" (include "opennebula.verify.podSpec" .)) | fromYaml -}}
{{- $annotations := merge (dict "helm.sh/hook" "test" "helm.sh/hook-delete-policy" "before-hook-creation") ($pod.metadata.annotations | default dict) -}}
# `helm test`: logs in through the Services like a user. The pod remains for `helm test --logs`, until the release is uninstalled.
apiVersion: v1
kind: Pod
metadata:
  {{- include "opennebula.metadata" (dict "root" . "name" (printf "%s-verify" (include "opennebula.fullname" .)) "component" "verify" "labels" $pod.metadata.labels "annotations" $annotations) | nindent 2 }}
spec:
  {{- toYaml $pod.spec | nindent 2 }}
