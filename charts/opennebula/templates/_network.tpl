{{/* Parts of the NetworkPolicies. */}}

{{/* Ports that clients use, as YAML: list of ports of a NetworkPolicy. */}}
{{- define "opennebula.clientPorts" -}}
{{- $numbers := list 2633 -}}
{{- if include "opennebula.hasGrpc" . }}{{ $numbers = append $numbers 2634 }}{{ end -}}
{{- if .Values.fireedge.enabled }}{{ $numbers = append $numbers 2616 }}{{ end -}}
{{- if .Values.oneflow.enabled }}{{ $numbers = append $numbers 2474 }}{{ end -}}
{{- if .Values.onegate.enabled }}{{ $numbers = append $numbers 5030 }}{{ end -}}
{{- range $numbers }}
- port: {{ . }}
  protocol: TCP
{{- end }}
{{- end -}}

{{/* The rules for connections from clients and other zones. Call with a dict: root, ports (as YAML). */}}
{{- define "opennebula.clientRules" -}}
# Clients. Without a list, all addresses.
- ports:
    {{- .ports | nindent 4 }}
  {{- with .root.Values.networkPolicy.clients }}
  from:
    {{- toYaml . | nindent 4 }}
    # `helm test`
    - podSelector:
        matchLabels:
          {{- include "opennebula.componentLabels" (dict "root" $.root "component" "verify") | nindent 10 }}
    # The front-end itself, through the Service of the API
    - podSelector:
        matchLabels:
          {{- include "opennebula.selectorLabels" $.root | nindent 10 }}
  {{- end }}
{{- if and .root.Values.federation.role .root.Values.networkPolicy.clients }}
# The other zones of the federation. Without a list, all addresses.
- ports:
    - port: 2633
      protocol: TCP
  {{- with .root.Values.federation.peers }}
  from:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
{{- end -}}

{{/* The field `from` of a rule for hypervisors. Call with their networks. */}}
{{- define "opennebula.fromHypervisors" -}}
{{- /* Without `from`: some network plugins do not include pods and nodes in 0.0.0.0/0. */}}
{{- if not (and (has "0.0.0.0/0" .) (has "::/0" .)) -}}
from:
  {{- range . }}
  - ipBlock:
      cidr: {{ . | quote }}
  {{- end }}
{{- end }}
{{- end -}}

{{/* The rules for DNS. They allow all addresses, because name servers can be pods, nodes or link-local caches. */}}
{{- define "opennebula.egress.dns" -}}
- ports:
    - port: 53
      protocol: UDP
    - port: 53
      protocol: TCP
    {{- if ((.Values.global | default dict).openshift | default dict).enabled }}
    # The port of OpenShift's name servers behind their Service's 53.
    - port: 5353
      protocol: UDP
    - port: 5353
      protocol: TCP
    {{- end }}
{{- /* The policy agent of Amazon EKS closes all ports of a range that another rule excepts, unless a rule names that range. */}}
- to: [{ipBlock: {cidr: 169.254.0.0/16}}]
  ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
{{- end -}}

{{/*
The rule for the API server, to any address: no selector finds it, and policies see the port behind the Service's 443. 6443 is kubeadm's, k3s'
and OpenShift's, 8443 minikube's, 16443 MicroK8s'.
*/}}
{{- define "opennebula.egress.kubernetes" -}}
- ports:
    {{- range list 443 6443 8443 16443 }}
    - port: {{ . }}
      protocol: TCP
    {{- end }}
{{- end -}}

{{/*
Blocks of addresses as peers, without the addresses where a cloud gives a machine its credentials: link-local ones, Azure's
168.63.129.16, Alibaba's 100.100.100.200, and those of AWS and Google for IPv6. The API server takes an exception only within its
block, so each block is compared. A block that is such an address, or a part of these ranges, stays: it was named on purpose.
Call with a list of blocks.
*/}}
{{- define "opennebula.peersWithoutMetadata" -}}
{{- range $cidr := . -}}
{{- $except := list -}}
{{- range list "169.254.0.0/16" "168.63.129.16/32" "100.100.100.200/32" "fe80::/10" "fd00:ec2::254/128" "fd20:ce::254/128" -}}
{{- if include "opennebula.blockContains" (dict "block" $cidr "part" .) }}{{ $except = append $except . }}{{ end -}}
{{- end }}
- ipBlock:
    cidr: {{ $cidr | quote }}
    {{- with $except }}
    except:
      {{- toYaml . | nindent 6 }}
    {{- end }}
{{- end -}}
{{- end -}}

{{/*
Not empty when a part is within a block and smaller. Of IPv6 only the first 32 bits are compared, which tells the ranges above from
all blocks of at most 32 bits; longer blocks contain none of them but in fd00:ec2::/32 and fd20:ce::/32. Call with a dict: block, part.
*/}}
{{- define "opennebula.blockContains" -}}
{{- $length := int (splitList "/" .block | last) -}}
{{- $sameFamily := eq (contains ":" .block) (contains ":" .part) -}}
{{- if and $sameFamily (le $length 32) (lt $length (int (splitList "/" .part | last))) -}}
{{- $rest := 1 -}}
{{- range until (int (sub 32 $length)) }}{{ $rest = mul $rest 2 }}{{ end -}}
{{- $block := include "opennebula.firstBits" .block | int64 -}}
{{- $part := include "opennebula.firstBits" .part | int64 -}}
{{- if eq (div $block $rest) (div $part $rest) }}yes{{ end -}}
{{- end -}}
{{- end -}}

{{/* The first 32 bits of a block's address as a number. */}}
{{- define "opennebula.firstBits" -}}
{{- $address := splitList "/" . | first -}}
{{- $number := 0 -}}
{{- if contains ":" $address -}}
{{- /* "::" is zero, so only the groups before it matter. */ -}}
{{- $groups := splitList "::" $address | first | splitList ":" -}}
{{- range list 0 1 -}}
{{- $group := "0" -}}
{{- if lt . (len $groups) }}{{ $group = index $groups . | default "0" }}{{ end -}}
{{- $number = add (mul $number 65536) (int64 (printf "0x%s" $group)) -}}
{{- end -}}
{{- else -}}
{{- range splitList "." $address }}{{ $number = add (mul $number 256) (int64 .) }}{{ end -}}
{{- end -}}
{{- $number -}}
{{- end -}}

{{/* The rule for connections to the database. */}}
{{- define "opennebula.egress.database" -}}
{{- if or .Values.mariadb.enabled .Values.mariadbOperator.enabled -}}
- to:
    - podSelector:
        matchLabels:
          {{- if .Values.mariadb.enabled }}
          {{- include "opennebula.mariadb.selectorLabels" . | nindent 10 }}
          {{- else }}
          app.kubernetes.io/name: mariadb
          app.kubernetes.io/instance: {{ include "opennebula.mariadbOperator.name" . | quote }}
          {{- end }}
  ports:
    - port: 3306
      protocol: TCP
{{- else -}}
{{- include "opennebula.egress.server" .Values.externalDatabase }}
{{- with include "opennebula.egress.service" (dict "root" . "host" .Values.externalDatabase.host) }}{{ nindent 0 . }}{{ end }}
{{- end }}
{{- end -}}

{{/* The rule for a backup repository behind a Service; empty for any other. */}}
{{- define "opennebula.egress.repositoryService" -}}
{{- include "opennebula.egress.service" (dict "root" . "host" (include "opennebula.repository.host" .)) -}}
{{- end -}}

{{/*
The rule for the pods behind a Service; empty if the host cannot be one. It needs a selector, because for Cilium an ipBlock matches no pod.
Policies see the pod's labels and port, and the Service's name tells neither, so the rule has the whole namespace. Only front-ends are left
out, which a drill's oned must not reach. Call with a dict: root, host.
*/}}
{{- define "opennebula.egress.service" -}}
{{- with include "opennebula.serviceNamespace" . -}}
- to:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: {{ quote . }}
      podSelector:
        matchExpressions:
          - {key: app.kubernetes.io/component, operator: NotIn, values: [front-end, api-proxy]}
  ports:
    - protocol: TCP
{{- end -}}
{{- end -}}

{{/* The rule for connections to networkPolicy.hypervisors. */}}
{{- define "opennebula.egress.hypervisors" -}}
{{- with .Values.networkPolicy.hypervisors }}
# ssh to hypervisors, which also carries VNC, and the ssh and RDP consoles of VMs.
- to:
    {{- include "opennebula.peersWithoutMetadata" . | trim | nindent 4 }}
  ports:
    {{- range include "opennebula.sshPorts" $ | fromYamlArray }}
    - port: {{ . }}
      protocol: TCP
    {{- end }}
    {{- if $.Values.fireedge.enabled }}
    - port: 3389
      protocol: TCP
    {{- end }}
{{- end }}
{{- end -}}

{{/* As YAML list: 22, and the ports that the user's ssh configuration in files names. */}}
{{- define "opennebula.sshPorts" -}}
{{- $sshPorts := list 22 }}
{{- range regexFindAll "(?im)^\\s*(port[ \\t=]+|proxyjump.*:)[0-9]+" (dig "/var/lib/one/.ssh/config" "content" "" $.Values.files) -1 }}
{{- $sshPorts = append $sshPorts (regexFind "[0-9]+$" . | atoi) }}
{{- end }}
{{- uniq $sshPorts | toYaml }}
{{- end -}}

{{/* The rule for connections to networkPolicy.web. */}}
{{- define "opennebula.egress.web" -}}
{{- with .Values.networkPolicy.web }}
# Marketplaces, S3, the repository for backups, and other web addresses
- to:
    {{- include "opennebula.peersWithoutMetadata" . | trim | nindent 4 }}
  ports:
    - port: 80
      protocol: TCP
    - port: 443
      protocol: TCP
    {{- $port := include "opennebula.backup.port" $ }}
    {{- if and $port (not (has $port (list "80" "443"))) }}
    - port: {{ $port }}
      protocol: TCP
    {{- end }}
{{- end }}
{{- end -}}

{{/* The rules for imageMirrors, whose entries have no port. A host name that cannot be a Service is left to networkPolicy.web. */}}
{{- define "opennebula.egress.imageMirrors" -}}
{{- range .Values.imageMirrors }}
{{- if regexMatch ":|^[0-9./]+$" . }}
{{- $block := ternary . (printf "%s/%d" . (ternary 128 32 (contains ":" .))) (contains "/" .) }}
- to:
    {{- include "opennebula.peersWithoutMetadata" (list $block) | trim | nindent 4 }}
  ports:
    - protocol: TCP
{{- else }}
{{- with include "opennebula.egress.service" (dict "root" $ "host" .) }}{{ nindent 0 . }}{{ end }}
{{- end }}
{{- end }}
{{- end -}}

{{/* The rules for the other zones' API. Without peers, port 2633 has no ipBlock: some network plugins do not include pods in 0.0.0.0/0. */}}
{{- define "opennebula.egress.zones" -}}
{{- $outside := include "opennebula.peersWithoutMetadata" (list "0.0.0.0/0" "::/0") | fromYamlArray -}}
{{- $ownPort := (include "opennebula.server" .Values.federation.address | fromYaml).port -}}
{{- range concat (list 2633 $ownPort) .Values.federation.ports | compact | toStrings | uniq }}
- ports: [{port: {{ . }}, protocol: TCP}]
  {{ with $.Values.federation.peers | default (ternary list $outside (eq . "2633")) }}to: {{ toJson . }}{{ end }}
{{- end }}
{{- end -}}

{{/* The rules for proxies; empty without one. */}}
{{- define "opennebula.egress.proxy" -}}
{{- $addresses := list .Values.proxy.url -}}
{{- range include "opennebula.proxyVariables" . | fromYamlArray }}{{ $addresses = append $addresses .value }}{{ end -}}
{{- range compact $addresses | uniq -}}
{{- with include "opennebula.server" (toString .) | fromYaml }}
# A proxy
{{ include "opennebula.egress.server" . }}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* The rule for a server outside of the cluster. Call with a dict: host, port. */}}
{{- define "opennebula.egress.server" -}}
- ports:
    - port: {{ int .port }}
      protocol: TCP
  {{- /* A NetworkPolicy cannot name a host. For a host name, the port is therefore open to all addresses. */}}
  {{- if regexMatch ":|^[0-9]+(\\.[0-9]+){3}$" .host }}
  to:
    - ipBlock:
        cidr: {{ printf "%s/%d" .host (ternary 128 32 (contains ":" .host)) | quote }}
  {{- end }}
{{- end -}}
