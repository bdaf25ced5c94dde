{{/* The configuration of the API proxy, for HAProxy 2.6 and later. haproxy-start.sh sets the variables. */}}
{{- define "opennebula.apiProxy.config" -}}
{{- $maxCalls := int .Values.apiProxy.maxCalls -}}
{{- $waitSeconds := int .Values.apiProxy.waitSeconds -}}
{{- /* onepod raises oned's backlog, but never writes to a mounted file. */ -}}
{{- $hasOwnFile := regexMatch `"mountPath":"/etc/one(/oned[.]conf)?/?"` (toJson .Values.extraVolumeMounts) -}}
{{- $oned := dict "MAX_CONN" 15 "MAX_CONN_BACKLOG" (ternary 15 1024 $hasOwnFile) -}}
{{- range $key, $value := (.Values.config | default dict).oned -}}
{{- if and (hasKey $oned (upper $key)) (gt (int $value) 0) }}{{ $_ := set $oned (upper $key) (int $value) }}{{ end -}}
{{- end -}}
{{- /* After a handover, all pods connect at once, and the kernel may reset the connections beyond the backlog. */ -}}
{{- $onedConnections := div $oned.MAX_CONN_BACKLOG (max 1 (int .Values.apiProxy.replicas)) | min $oned.MAX_CONN | max 1 -}}
{{- $ports := include "opennebula.apiProxy.ports" . | fromYaml -}}
global
  log stdout format raw daemon
  # By default, both follow the size of the node.
  nbthread 1
  maxconn {{ mul 2 $maxCalls (len $ports) | add 100 }}
  # Only connections of gRPC remain after haproxy-drain.sh.
  hard-stop-after 30s

# Follows a Service that is created again, and keeps its address while DNS fails.
resolvers cluster
  parse-resolv-conf
  timeout resolve 5s
  {{- range list "nx" "other" "refused" "timeout" }}
  hold {{ . }} 1d
  {{- end }}

defaults
  log global
  option dontlog-normal
  option dontlognull
  # Calls beyond the limit need a connection for their answer.
  maxconn {{ mul 2 $maxCalls }}
  # Only a call that cannot have been executed is repeated. An attempt takes a second, whether it is refused or dropped.
  retry-on conn-failure
  retries {{ $waitSeconds }}
  timeout connect 1s
  option redispatch 1
  timeout client 1h
  timeout server 1h
  timeout queue 1h
  # Keepalives and tcp-ut end the calls to a lost node.
  option srvtcpka
  srvtcpka-idle 20s
  srvtcpka-intvl 10s

# A front-end is not ready from the beginning of its stop, when the Service still leads to it. oned resets the connections that it has not yet
# accepted at its own stop, and those could not be repeated.
backend readiness
  option httpchk GET /readyz
  timeout check 3s
  server front-end "${SERVICE_NAME}:8080" init-addr "$SERVICE_ADDRESS" resolvers cluster check inter 250ms fall 1 rise 2
{{- range $name, $port := $ports }}

listen {{ $name }}
  bind "${ANY_ADDRESS}:{{ $port }}" v4v6
  {{- if eq $name "grpc" }}
  mode tcp
  option tcplog
  tcp-request connection reject if { be_conn(grpc) ge {{ $maxCalls }} }
  {{- else }}
  mode http
  option httplog
  # One call for each connection, on both sides: a call fails if its idle connection is closed at the same moment.
  option httpclose
  http-reuse never
  timeout http-request 15s
  option http-ignore-probes
  # A client that has given up may repeat its call, so the waiting one must not run.
  option abortonclose
  http-request return status 503 content-type text/plain hdr Retry-After 10 string "The API proxy already has {{ $maxCalls }} calls (apiProxy.maxCalls). This call was not executed, and can be repeated.\n" if { be_conn({{ $name }}) ge {{ $maxCalls }} }
  http-error status 503 content-type text/plain hdr Retry-After 10 string "OpenNebula was not available for {{ $waitSeconds }} s (apiProxy.waitSeconds). This call was not executed, and can be repeated.\n"
  http-error status 502 content-type text/plain string "OpenNebula has not answered. This call may have been executed: check its effect before you repeat it.\n"
  {{- end }}
  {{- $limit := "" }}
  {{- if eq $name "api" }}
  # The front-end's filter answers 503 only to a call that it has not passed on, as in the moment after oned's end.
  retry-on conn-failure 503
  # oned serves so many calls at a time. The others queue here, so that the front-end's probes need not wait behind them.
  {{- $limit = printf " maxconn %d" $onedConnections }}
  {{- end }}
  server front-end "${SERVICE_NAME}:{{ $port }}" init-addr "$SERVICE_ADDRESS" resolvers cluster track readiness/front-end tcp-ut 1m{{ $limit }}
  # Without a server, HAProxy would give up at once. This closed port keeps the attempts going.
  server wait 127.0.0.1:1 backup
{{- end }}

# The proxy must stay ready without a front-end.
frontend health
  bind "${ANY_ADDRESS}:8404" v4v6
  mode http
  no log
  timeout client 5s
  monitor-uri /livez
{{ end -}}
