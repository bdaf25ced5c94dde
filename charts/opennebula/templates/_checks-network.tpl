{{/* Checks of addresses and networks. checks.yaml runs them. */}}

{{/* Hypervisors must get an address at which they reach the front-end. */}}
{{- define "opennebula.checks.hypervisors" -}}
{{- $type := include "opennebula.hypervisors.type" . }}
{{- $address := .Values.hypervisors.address }}
{{- if and $type (ne (include "opennebula.serviceType" (dict "root" . "name" "monitord")) "ClusterIP") (not .Values.monitord.advertisedAddress) }}
service.monitord.type is {{ .Values.service.monitord.type }}, but hypervisors send their monitoring data to the Service of service.hypervisors. Remove service.monitord.type, or set its address in monitord.advertisedAddress.
{{- end }}
{{- if and (eq $type "ClusterIP") (not $address) }}
service.hypervisors.type is ClusterIP, but hypervisors.address is empty. Set the address that leads to this Service, or use LoadBalancer or NodePort.
{{- end }}
{{- if and (not $type) (omit .Values.service.hypervisors "type") }}
service.hypervisors has values, but no type: there is no such Service. Set service.hypervisors.type.
{{- end }}
{{- $isName := regexMatch "^([[:alnum:]]([-[:alnum:]]*[[:alnum:]])?[.]?)+$" $address | and (not (regexMatch "(^|[.])[0-9]+[.]?$" $address)) }}
{{- if and $address (not $isName) (include "opennebula.badNetwork" (printf "%s/32" $address)) }}
hypervisors.address is {{ quote $address }}: must be a DNS name or an IP address, without a port. The ports are in hypervisors.nodePorts.
{{- end }}
{{- range $name, $given := dict "hypervisors.address" $address "monitord.advertisedAddress" .Values.monitord.advertisedAddress }}
{{- if has $given (list "0.0.0.0" "::" "::1" "localhost") | or (regexMatch "^127[.]" $given) }}
{{ if eq $name "monitord.advertisedAddress" }}Doubt: {{ end }}{{ $name }} is {{ quote $given }}: hypervisors would send their monitoring data to themselves. Set the address at which they reach the front-end.
{{- end }}
{{- end }}
{{- if and .Values.hypervisors.onegateProxy (or (not $type) (not .Values.onegate.enabled) (contains ":" $address)) }}
hypervisors.onegateProxy is true, but the proxy has no OneGate at an IPv4 address to connect to. Set service.hypervisors.type or hypervisors.address, and onegate.enabled.
{{- end }}
{{- end -}}

{{/* Networks must be in CIDR notation. */}}
{{- define "opennebula.checks.networks" -}}
{{- range $name, $list := include "opennebula.networksByValue" . | fromJson }}
{{- range $list }}
{{- if include "opennebula.badNetwork" . }}
{{- /* Kubernetes accepts leading zeros, blanks around a source range, and IPv4 addresses inside of IPv6. */}}
{{- $mayRun := or (not $.Values.networkPolicy.enabled) (regexMatch "(^|[./])0[0-9]|^ | $|:.*[.]" (toString .)) }}
{{ if $mayRun }}Doubt: {{ end }}{{ $name }} has {{ quote (toString .) }}: must be a network in CIDR notation, such as 192.0.2.0/24 (up to /32) or 2001:db8::/32 (up to /128).
{{- end }}
{{- end }}
{{- end }}
{{- end -}}

{{/* As JSON: for the name of each value with networks, peers or rules, the list of its networks. */}}
{{- define "opennebula.networksByValue" -}}
{{- $policy := .Values.networkPolicy -}}
{{- $networks := dict "networkPolicy.hypervisors" $policy.hypervisors "networkPolicy.web" $policy.web -}}
{{- range $name, $service := omit .Values.service "type" "nodePortRange" -}}
{{- $_ := set $networks (printf "service.%s.loadBalancerSourceRanges" $name) $service.loadBalancerSourceRanges -}}
{{- end -}}
{{- $peers := dict "networkPolicy.clients" $policy.clients "networkPolicy.metrics" $policy.metrics "mariadb.metrics.from" (dig "metrics" "from" list .Values.mariadb) -}}
{{- $extraRules := dict
      "networkPolicy.extraIngress" $policy.extraIngress
      "networkPolicy.extraEgress" $policy.extraEgress
      "mariadb.networkPolicy.extraIngress" (dig "networkPolicy" "extraIngress" list .Values.mariadb)
      "mariadb.networkPolicy.extraEgress" (dig "networkPolicy" "extraEgress" list .Values.mariadb) -}}
{{- range $name, $rules := $extraRules -}}
{{- $found := list -}}
{{- range $rules }}{{ $found = concat $found (ternary .to .from (hasSuffix "Egress" $name) | default list) }}{{ end -}}
{{- $_ := set $peers $name $found -}}
{{- end -}}
{{- range $name, $list := $peers -}}
{{- $found := list -}}
{{- range $list }}{{ with .ipBlock }}{{ $found = concat $found (list .cidr) (.except | default list) }}{{ end }}{{ end -}}
{{- $_ := set $networks $name $found -}}
{{- end -}}
{{- toJson $networks -}}
{{- end -}}

{{/* Not empty when a text is not a network in CIDR notation. Call with the text. */}}
{{- define "opennebula.badNetwork" -}}
{{- $parts := splitList "/" (toString .) -}}
{{- $address := first $parts -}}
{{- $bits := last $parts -}}
{{- if or (ne (len $parts) 2) (not (regexMatch "^(0|[1-9][0-9]{0,2})$" $bits)) -}}
bad
{{- else if regexMatch "^(0|[1-9][0-9]{0,2})([.](0|[1-9][0-9]{0,2})){3}$" $address -}}
{{- if gt (int $bits) 32 }}bad{{ end -}}
{{- range splitList "." $address }}{{ if gt (int .) 255 }}bad{{ end }}{{ end -}}
{{- else -}}
{{- $groups := without (splitList ":" $address) "" | len -}}
{{- $short := contains "::" $address -}}
{{- if or (not (regexMatch "^[0-9a-fA-F:]+$" $address)) (not (contains ":" $address)) (gt (int $bits) 128) -}}
bad
{{- else if or (regexMatch "[0-9a-fA-F]{5}|:::|::.*::|^:[^:]|[^:]:$" $address) (and $short (gt $groups 7)) (and (not $short) (ne $groups 8)) -}}
bad
{{- end -}}
{{- end -}}
{{- end -}}
