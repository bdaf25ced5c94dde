{{/*
Validates names, images, ports and addresses for checks.yaml: each template prints one error per line, or nothing. Kubernetes, the kubelet or
oned would reject the same values later, with messages that do not name the value.
*/}}

{{/* Name conflicts, and Services that select the pods of others. */}}
{{- define "opennebula.checks.names" -}}
{{- $fullname := include "opennebula.fullname" . -}}
{{- $origin := ternary (printf "fullnameOverride is %q" .Values.fullnameOverride) (printf "nameOverride is %q" .Values.nameOverride) (not (empty .Values.fullnameOverride)) -}}
{{- $database := ternary (include "opennebula.mariadb.name" .) "" .Values.mariadb.enabled -}}
{{- if .Values.mariadbOperator.enabled }}{{ $database = include "opennebula.mariadbOperator.name" . }}{{ end -}}
{{- if eq $fullname $database }}
{{ $origin }}: the front-end's objects would be called {{ $fullname }}, like those of the database. Choose another name.
{{- end }}
{{- if and .Values.mariadb.enabled (eq (include "opennebula.name" .) (include "opennebula.mariadb.selectorLabels" . | fromYaml | dig "app.kubernetes.io/name" "")) }}
nameOverride is {{ .Values.nameOverride | quote }}: the database's pods have this value in the label app.kubernetes.io/name, so its Service would also select the front-end. Choose another name.
{{- end }}
{{- end -}}

{{/* Registries and image names, which containerd refuses after the pods are made (InvalidImageName). */}}
{{- define "opennebula.checks.images" -}}
{{- $registries := dict "image.registry" .Values.image.registry "global.imageRegistry" ((.Values.global | default dict).imageRegistry) -}}
{{- range $name, $registry := $registries -}}
{{- if contains "://" ($registry | default "") }}
{{ $name }} is {{ $registry | quote }}: must be a host name with an optional port and path, without a scheme. Use {{ splitList "://" $registry | last | trimSuffix "/" | quote }}.
{{- else if not (regexMatch "^([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?(:[0-9]+)?(/[-a-z0-9._]+)*)?$" ($registry | default "")) }}
{{ $name }} is {{ $registry | quote }}: must be a host name with an optional port and path, such as registry.example.org:5000/mirror.
{{- end }}
{{- end }}
{{- if not (regexMatch "^([A-Za-z0-9][-A-Za-z0-9.]*(:[0-9]+)?/)?[a-z0-9]+([._-]+[a-z0-9]+)*(/[a-z0-9]+([._-]+[a-z0-9]+)*)*$" .Values.image.repository) }}
image.repository is {{ .Values.image.repository | quote }}: must be an image name in lower case without scheme, tag and digest: use image.registry, image.tag and image.digest.
{{- end }}
{{- $registry := (.Values.global | default dict).imageRegistry | default .Values.image.registry -}}
{{- $host := regexFind "^[^/]*[.:][^/]*/" .Values.image.repository | trimSuffix "/" -}}
{{- if and $host $registry (or (eq $registry "docker.io") (eq $host (splitList "/" $registry | first))) }}
image.repository is {{ .Values.image.repository | quote }} and the registry is {{ $registry | quote }}: the image would be {{ $registry }}/{{ .Values.image.repository }}. Set image.registry to {{ $host | quote }} and image.repository to {{ trimPrefix (printf "%s/" $host) .Values.image.repository | quote }}.
{{- end }}
{{- if not (regexMatch "^([A-Za-z0-9_][-A-Za-z0-9._]{0,127})?$" .Values.image.tag) }}
image.tag is {{ .Values.image.tag | quote }}: must contain only letters, digits, ".", "_" and "-". Use image.digest for a digest.
{{- end }}
{{- end -}}

{{/* Ports of the pod's processes, as YAML map from port to process. */}}
{{- define "opennebula.podPorts" -}}
2101: the hook manager
2102: the hook manager
2222: the ssh server
2474: OneFlow
2616: the web interface
2633: oned's XML-RPC API
2634: oned's gRPC API
5030: OneGate
8080: onepod's health endpoint
10780: OneKS
13013: OneForm
{{- end -}}

{{/* Port conflicts within the pod. */}}
{{- define "opennebula.checks.ports" -}}
{{- $config := .Values.config | default dict -}}
{{- $taken := dict -}}
{{- range $port, $owner := include "opennebula.podPorts" . | fromYaml -}}
{{- $_ := set $taken $port $owner -}}
{{- end -}}
{{- $chosen := list -}}
{{- $fireedge := $config.fireedge | default dict -}}
{{- $guacd := index $fireedge "guacd/port" | default 4822 | int -}}
{{- $chosen = append $chosen (dict "port" $guacd "name" (ternary "the port of guacd" "config.fireedge.guacd.port" (eq $guacd 4822))) -}}
{{- $monitord := dict "port" (int (include "opennebula.monitord.port" .)) "name" "monitord.port" -}}
{{- /* Blame the port that the user chose. */ -}}
{{- $chosen = ternary (prepend $chosen $monitord) (append $chosen $monitord) (eq (int .Values.monitord.port) 4124) -}}
{{- with include "opennebula.objectMetricsPort" . }}{{ $chosen = append $chosen (dict "port" (int .) "name" "metrics.opennebula.port") }}{{ end -}}
{{- range include "opennebula.tpl" (dict "root" . "value" .Values.extraContainers) | fromYamlArray -}}
{{- if kindIs "map" . -}}
{{- $container := .name -}}
{{- range .ports -}}
{{- if eq (.protocol | default "TCP") "TCP" -}}
{{- $chosen = append $chosen (dict "port" (int .containerPort) "name" (printf "a port of the container %s in extraContainers" $container)) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $entry := $chosen -}}
{{- $key := toString $entry.port -}}
{{- $owner := get $taken $key -}}
{{- if $owner }}
{{ $entry.name }} is {{ $key }}, which {{ $owner }} uses in the same pod. Choose another port.
{{- end -}}
{{- $_ := set $taken $key ($entry.owner | default (trimPrefix "the port of " $entry.name)) -}}
{{- end -}}
{{- end -}}

{{/* Repositories that the front-end cannot use, and restores that cannot work. */}}
{{- define "opennebula.checks.backup" -}}
{{- with .Values.backup -}}
{{- if and (hasPrefix "/" .repository) (not .volume) }}
backup.repository is {{ .repository | quote }}, but backup.volume is empty: the backups would be lost with the pod. Set backup.volume to a volume in pod syntax.
{{- else if and .volume (not (hasPrefix "/" .repository)) }}
backup.volume is set, but backup.repository is {{ .repository | quote }}: nothing would be on the volume. Set backup.repository to "/backup", or remove the volume.
{{- end -}}
{{- if and (hasPrefix "sftp:" .repository) (not .existingSecretKeys.sshPrivateKey) }}
backup.repository is {{ .repository | quote }}, but backup.existingSecretKeys.sshPrivateKey is empty: put a private key for this server into a Secret (backup.existingSecret), and name its key here.
{{- end -}}
{{- if and .repository .existingSecretKeys.repository }}
backup.repository and backup.existingSecretKeys.repository are both set. Remove one of them.
{{- end -}}
{{- if include "opennebula.soundsSecret" (dict "name" "" "value" .repository) }}
backup.repository contains a password in clear text. Put the address into the Secret and name its key in backup.existingSecretKeys.repository.
{{- end -}}
{{- if and $.Values.restore.snapshot (not .existingSecret) }}
restore.snapshot is {{ $.Values.restore.snapshot | quote }}, but backup.existingSecret is empty: a backup can only be read with the password of its repository. Put it into a Secret and name that here.
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Node ports outside the cluster's range, and duplicates. */}}
{{- define "opennebula.checks.nodePorts" -}}
{{- $range := splitList "-" .Values.service.nodePortRange -}}
{{- $chosen := list -}}
{{- $api := .Values.service.api | default dict -}}
{{- if and $api.grpcNodePort (include "opennebula.hasGrpc" .) (ne (include "opennebula.serviceType" (dict "root" . "name" "api")) "ClusterIP") -}}
{{- $chosen = append $chosen (dict "name" "service.api.grpcNodePort" "port" (int $api.grpcNodePort)) -}}
{{- end -}}
{{- range $name := list "api" "fireedge" "oneflow" "onegate" "ssh" -}}
{{- $nodePort := (get $.Values.service $name | default dict).nodePort | default 0 | int -}}
{{- $there := or (has $name (list "api" "ssh")) (get $.Values $name | default dict).enabled -}}
{{- if and $nodePort $there (ne (include "opennebula.serviceType" (dict "root" $ "name" $name)) "ClusterIP") -}}
{{- $chosen = append $chosen (dict "name" (printf "service.%s.nodePort" $name) "port" $nodePort) -}}
{{- end -}}
{{- end -}}
{{- if eq (include "opennebula.serviceType" (dict "root" . "name" "monitord")) "NodePort" -}}
{{- $chosen = append $chosen (dict "name" "monitord.port" "port" (int .Values.monitord.port)) -}}
{{- end -}}
{{- if eq (include "opennebula.hypervisors.type" .) "NodePort" -}}
{{- range $name, $port := include "opennebula.hypervisors.ports" . | fromYaml -}}
{{- $isOwn := eq (int $port) (int (get $.Values.hypervisors.nodePorts $name)) -}}
{{- $chosen = append $chosen (dict "name" (ternary (printf "hypervisors.nodePorts.%s" $name) "monitord.port" $isOwn) "port" (int $port)) -}}
{{- end -}}
{{- end -}}
{{- $taken := dict -}}
{{- range $chosen -}}
{{- if or (lt .port (first $range | int)) (gt .port (last $range | int)) }}
{{ .name }} is {{ .port }}: must be in the node port range {{ $.Values.service.nodePortRange }} (service.nodePortRange, the API server's --service-node-port-range).
{{- end -}}
{{- $key := toString .port -}}
{{- $name := .name -}}
{{- with get $taken $key }}
{{ $name }} is {{ $key }}, like {{ . }}. Choose another node port.
{{- end -}}
{{- $_ := set $taken $key .name -}}
{{- end -}}
{{- end -}}

{{/* Values for oned's gRPC API, which the release does not have. */}}
{{- define "opennebula.checks.grpc" -}}
{{- if not (include "opennebula.hasGrpc" .) -}}
{{- $chosen := dict "route.grpc.enabled" .Values.route.grpc.enabled "service.api.grpcNodePort" (.Values.service.api | default dict).grpcNodePort -}}
{{- range $name, $value := $chosen -}}
{{- if $value }}
{{ $name }} is {{ $value }}, but OpenNebula {{ $.Values.image.tag | default $.Chart.AppVersion }} has no gRPC API: it came with 7.2. Remove the value, or install a newer release.
{{- end -}}
{{- end -}}
{{- end -}}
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

{{/* Networks must be in CIDR notation. */}}
{{- define "opennebula.checks.networks" -}}
{{- $found := list -}}
{{- range $name := list "hypervisors" "web" -}}
{{- range get $.Values.networkPolicy $name }}{{ $found = append $found (list (printf "networkPolicy.%s" $name) .) }}{{ end -}}
{{- end -}}
{{- range $name, $values := omit .Values.service "type" "nodePortRange" -}}
{{- range ($values | default dict).loadBalancerSourceRanges }}{{ $found = append $found (list (printf "service.%s.loadBalancerSourceRanges" $name) .) }}{{ end -}}
{{- end -}}
{{- $peers := list -}}
{{- range $name := list "clients" "metrics" -}}
{{- range get $.Values.networkPolicy $name }}{{ $peers = append $peers (list (printf "networkPolicy.%s" $name) .) }}{{ end -}}
{{- end -}}
{{- range .Values.networkPolicy.extraIngress -}}
{{- range .from }}{{ $peers = append $peers (list "networkPolicy.extraIngress" .) }}{{ end -}}
{{- end -}}
{{- range .Values.networkPolicy.extraEgress -}}
{{- range .to }}{{ $peers = append $peers (list "networkPolicy.extraEgress" .) }}{{ end -}}
{{- end -}}
{{- $database := .Values.mariadb | default dict -}}
{{- range dig "metrics" "from" list $database }}{{ $peers = append $peers (list "mariadb.metrics.from" .) }}{{ end -}}
{{- range dig "networkPolicy" "extraIngress" list $database -}}
{{- range .from }}{{ $peers = append $peers (list "mariadb.networkPolicy.extraIngress" .) }}{{ end -}}
{{- end -}}
{{- range $entry := $peers -}}
{{- with (last $entry).ipBlock -}}
{{- $found = append $found (list (first $entry) .cidr) -}}
{{- range .except }}{{ $found = append $found (list (first $entry) .) }}{{ end -}}
{{- end -}}
{{- end -}}
{{- range $name, $address := dict "hypervisors.address" .Values.hypervisors.address "monitord.advertisedAddress" .Values.monitord.advertisedAddress -}}
{{- if has $address (list "0.0.0.0" "::" "::1" "localhost") | or (regexMatch "^127[.]" $address) }}
{{ $name }} is {{ $address | quote }}: hypervisors would send their monitoring data to themselves. Set the address at which they reach the front-end.
{{- end -}}
{{- end -}}
{{- range $found -}}
{{- if include "opennebula.badNetwork" (last .) }}
{{ first . }} has {{ last . | toString | quote }}: must be a network in CIDR notation, such as 192.0.2.0/24 (up to /32) or 2001:db8::/32 (up to /128).
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Database logins that cannot work, and passwords that break files or tools. */}}
{{- define "opennebula.checks.logins" -}}
{{- $host := .Values.externalDatabase.host | default "" | lower | trimSuffix "." -}}
{{- if has $host (list "localhost" "localhost.localdomain" "localhost6" "ip6-localhost") }}
externalDatabase.host is {{ .Values.externalDatabase.host | quote }}: OpenNebula's database client connects to a local Unix socket for this name, and the pod has none. Set the address at which the pod reaches the server{{ if .Values.extraContainers }}; for a proxy in extraContainers this is 127.0.0.1{{ end }}.
{{- else if and (or (regexMatch "^127([.][0-9]+){3}$" $host) (regexMatch "^(0+:){7}0*1$|^::1$|^\\[?::1\\]?$|^::ffff:127[.]" $host) (has $host (list "0.0.0.0" "::"))) (not .Values.extraContainers) }}
externalDatabase.host is {{ .Values.externalDatabase.host | quote }}: this is the pod itself, which has no database. Set the address at which the pod reaches the server; only a proxy in extraContainers has this address.
{{- end -}}
{{- $names := dict "externalDatabase.database" .Values.externalDatabase.database -}}
{{- $users := dict -}}
{{- if .Values.mariadb.enabled }}{{ $_ := set $names "mariadb.auth.database" (dig "auth" "database" "" .Values.mariadb) }}{{ $_ := set $users "mariadb.auth.username" (dig "auth" "username" "" .Values.mariadb) }}{{ end -}}
{{- if .Values.mariadbOperator.enabled }}{{ $_ := set $names "mariadbOperator.database" .Values.mariadbOperator.database }}{{ $_ := set $users "mariadbOperator.username" .Values.mariadbOperator.username }}{{ end -}}
{{- range $name, $database := $names -}}
{{- if has (lower $database) (list "mysql" "sys" "information_schema" "performance_schema") }}
{{ $name }} is {{ $database | quote }}, which is a system database of the server. Choose another name.
{{- end -}}
{{- end -}}
{{- range $name, $user := $users -}}
{{- if has (lower $user) (list "root" "mysql" "mariadb.sys" "healthcheck") }}
{{ $name }} is {{ $user | quote }}, which is a system user of the server: OpenNebula needs a user with access to its own database only. Choose another name.
{{- end -}}
{{- end -}}
{{- if regexMatch "[\\s\\x00-\\x1f\\x7f]" .Values.opennebula.adminPassword }}
opennebula.adminPassword contains a space or a control character, which breaks commands and logins. Choose another password, preferably in a Secret (opennebula.existingSecret).
{{- end -}}
{{- if regexMatch "[\\s\\\\\\x00-\\x1f\\x7f]" .Values.externalDatabase.password }}
externalDatabase.password contains a space, a backslash or a control character, which break onedb and oned.conf. Change it on the server and here.
{{- end -}}
{{- end -}}

{{/* What is wrong with a host name for an Ingress; empty if nothing is. Call with the name. */}}
{{- define "opennebula.hostProblem" -}}
{{- if or (contains "/" .) (regexMatch "^[^:]*:[0-9]*$" .) -}}
must be a host name without scheme, port and path. Use {{ regexReplaceAll "^[a-zA-Z]*://" . "" | regexFind "^[^/:]*" | quote }}
{{- else if regexMatch "^[0-9]+([.][0-9]+){3}$|:" . -}}
must be a host name, because Kubernetes accepts no IP addresses here
{{- else if hasSuffix "." . -}}
must not end with a dot. Use {{ trimSuffix "." . | quote }}
{{- else if regexMatch "[^ -~]" . -}}
must be written in ASCII, where international names begin with "xn--"
{{- else if not (regexMatch "^([*][.])?[a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*$" .) -}}
must be a host name in lower case, such as opennebula.example.org or *.example.org
{{- end -}}
{{- end -}}

{{/* Ingresses that Kubernetes refuses, or that lead to no page. */}}
{{- define "opennebula.checks.ingress" -}}
{{- with .Values.ingress -}}
{{- $web := include "opennebula.ingress.webHosts" $ | fromYamlArray -}}
{{- $named := list -}}
{{- if $web -}}
{{- $named = append $named (list "ingress.hostname is" .hostname) -}}
{{- range .extraHosts }}{{ $named = append $named (list "ingress.extraHosts has" .) }}{{ end -}}
{{- $everything := or (has .path (list "/" "/fireedge")) (and (eq .path "/*") (eq .pathType "ImplementationSpecific")) -}}
{{- if not $everything }}
ingress.path is {{ .path | quote }}: FireEdge only works below /fireedge, so every page would return 404. Set ingress.path to "/" and use a separate host name for OpenNebula.
{{- end }}
{{- if eq .pathType "Exact" }}
ingress.pathType is "Exact": the pages of the web interface are below {{ .path | quote }} and would return 404. Set it to "Prefix".
{{- end -}}
{{- if ne (len (uniq $web)) (len $web) }}
ingress.extraHosts contains a duplicate, or the name in ingress.hostname. Remove it.
{{- end -}}
{{- end -}}
{{- range $entry := .extraTls -}}
{{- range .hosts -}}
{{- if not (has . $web) }}
ingress.extraTls has the host {{ . | quote }}, which is neither ingress.hostname nor in ingress.extraHosts: its certificate would not be used. Add the host there, or remove it here.
{{- end -}}
{{- end -}}
{{- end -}}
{{- if and .extraTls (not .tls.enabled) }}
ingress.extraTls has certificates, but ingress.tls.enabled is false. Set it to true.
{{- end -}}
{{- $taken := dict -}}
{{- $ingress := . -}}
{{- range $name := list "api" "oneflow" "onegate" -}}
{{- $service := get $ingress $name | default dict -}}
{{- $value := printf "ingress.%s.hostname" $name -}}
{{- with $service.hostname -}}
{{- $named = append $named (list (printf "%s is" $value) .) -}}
{{- if and (ne $name "api") (not (get $.Values $name).enabled) }}
{{ $value }} is {{ . | quote }}, but {{ $name }}.enabled is false: the Ingress would have no backend. Remove the name, or enable the service.
{{- end -}}
{{- if and (has . $web) (eq $name "onegate") }}
{{ $value }} is {{ . | quote }}, like that of the web interface: both answer at "/". Choose another host name for OneGate.
{{- else if and (has . $web) (or $service.secretName $service.annotations) }}
ingress.{{ $name }} has {{ ternary "secretName" "annotations" (not (empty $service.secretName)) }}, but {{ . | quote }} is the host name of the web interface, whose Ingress it shares. Remove the value, or choose another host name.
{{- else if and (hasKey $taken .) (not (has . $web)) }}
{{ $value }} is {{ . | quote }}, like {{ get $taken . }}. Choose another host name.
{{- end -}}
{{- $_ := set $taken . $value -}}
{{- else -}}
{{- if or $service.secretName $service.annotations }}
ingress.{{ $name }} has no hostname, so it has no Ingress. Set the host name, or remove the other values.
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $named -}}
{{- $problem := include "opennebula.hostProblem" (last .) -}}
{{- if and (last .) $problem }}
{{ first . }} {{ last . | quote }}: {{ $problem }}.
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Paths of routes at which a service does not answer. Filters can change the path on the way. */}}
{{- define "opennebula.checks.routePaths" -}}
{{- $paths := include "opennebula.ingress.paths" . | fromYaml -}}
{{- $_ := set $paths "fireedge" (list "/" "/fireedge") -}}
{{- range $name, $served := $paths -}}
{{- $route := get $.Values.route $name -}}
{{- $canRewrite := ne $name "fireedge" -}}
{{- if and $route.enabled (not (and $canRewrite $route.filters)) -}}
{{- range $route.matches -}}
{{- $path := dig "path" "value" "/" . -}}
{{- $regular := eq (dig "path" "type" "" .) "RegularExpression" -}}
{{- if not (or $regular (has (regexFind "^/[^/]*" $path) (prepend $served "/"))) }}
route.{{ $name }}.matches has the path {{ $path | quote }}, but the service answers only at {{ without $served "/" | join ", " }}: other requests would return 404. Remove the path and use a separate host name{{ if $canRewrite }}, or change the path with a filter (URLRewrite){{ end }}.
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Logins that cannot work. */}}
{{- define "opennebula.checks.auth" -}}
{{- with .Values.auth -}}
{{- if and .saml.providers (not .saml.acs_url) (not (and $.Values.ingress.enabled $.Values.ingress.tls.enabled)) }}
auth.saml.providers is set, but the URL that providers send users back to is unknown: set auth.saml.acs_url to https://…/fireedge/api/auth/acs, or enable ingress and ingress.tls.
{{- end -}}
{{- if and .saml.providers (not $.Values.fireedge.enabled) }}
auth.saml.providers is set, but fireedge.enabled is false: only the web interface accepts logins by SAML.
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Files that config is for, and too much text for a Secret. */}}
{{- define "opennebula.checks.files" -}}
{{- $sections := dict "oned.conf" "oned" "monitord.conf" "monitord" "schedulers/rank.conf" "rank" "oneflow-server.conf" "oneflow"
      "onegate-server.conf" "onegate" "onehem-server.conf" "onehem" "oneform-server.conf" "oneform" "oneks-server.conf" "oneks"
      "fireedge-server.conf" "fireedge" "fireedge/sunstone/sunstone-server.conf" "sunstone" -}}
{{- $bytes := 0 -}}
{{- range $path, $file := .Values.files -}}
{{- with get $sections (trimPrefix "/etc/one/" $path) }}
files has {{ $path }}: set single values in config.{{ . }} instead, which keeps the rest of this release's file.
{{- end -}}
{{- if and (or $file.configMapRef $file.secretRef) (regexMatch "^/usr/|/[.]ssh/config$" $path) }}
files has a directory at {{ $path }}, where only single files can be. Use configMapKeyRef or secretKeyRef.
{{- end -}}
{{- $bytes = add $bytes (len ($file.content | default "")) (len ($file.binaryContent | default "" | nospace | b64dec)) -}}
{{- end -}}
{{- if gt $bytes 1000000 }}
files has {{ $bytes }} bytes of content, but a Secret holds 1 MiB. Put large files on a volume and mount it (extraVolumes, extraVolumeMounts).
{{- end -}}
{{- end -}}

{{/* Clear-text secrets in variables, which everyone who can read pods can see. */}}
{{- define "opennebula.checks.secretValues" -}}
{{- range include "opennebula.tpl" (dict "root" . "value" .Values.extraEnv) | fromYamlArray -}}
{{- if kindIs "map" . -}}
{{- if include "opennebula.soundsSecret" (dict "name" (toString .name) "value" .value) }}
extraEnv has a password, key or token in clear text: {{ .name }}. Put it into a Secret and use valueFrom: {secretKeyRef: {name: …, key: …}}.
{{- end -}}
{{- end -}}
{{- end -}}
{{- range $service, $variables := .Values.services.environment -}}
{{- range $variables -}}
{{- if include "opennebula.soundsSecret" (dict "name" .name "value" .value) }}
services.environment.{{ $service }} has a password, key or token in clear text: {{ .name }}. Put it into a Secret and use valueFrom: {secretKeyRef: {name: …, key: …}}.
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
