{{- include "opennebula.defaults" . -}}
{{- with $type := include "opennebula.hypervisors.type" . }}
{{- $ports := list -}}
{{- range $name, $port := include "opennebula.hypervisors.ports" $ | fromYaml -}}
{{- $entry := dict "name" $name "port" (int $port) "targetPort" $name "protocol" "TCP" -}}
{{- if eq $type "NodePort" }}{{ $_ := set $entry "nodePort" (int $port) }}{{ end -}}
{{- $ports = append $ports $entry -}}
{{- if eq $name "monitord" -}}
{{- $ports = append $ports (merge (dict "name" "monitord-udp" "targetPort" (int $port) "protocol" "UDP") $entry) -}}
{{- end -}}
{{- end -}}
{{ include "opennebula.service" (dict "root" $ "name" "hypervisors" "fullname" (include "opennebula.hypervisors.serviceName" $) "type" $type "ports" $ports) }}
{{- end }}
