{{- include "opennebula.defaults" . -}}
{{/*
Rejects contradictory values and renamed values of chart 0.2.6, all in one error message.
*/}}
{{- $errors := list -}}

{{- range .Files.Get "renamed.yaml" | fromYamlArray -}}
{{- $entry := . -}}
{{- $value := $.Values -}}
{{- range splitList "." .old -}}
{{- $value = ternary (get (ternary $value dict (kindIs "map" $value)) .) nil (and (kindIs "map" $value) (hasKey (ternary $value dict (kindIs "map" $value)) .)) -}}
{{- end -}}
{{- range without (splitList "." (.when | default "")) "" }}{{ if kindIs "map" $value }}{{ $value = get $value . }}{{ end }}{{ end -}}
{{- /* Defaults of 0.2.6 are accepted: they are empty, or leave the feature off. */ -}}
{{- if $value -}}
{{- if .new -}}
{{- $errors = append $errors (printf "%s was renamed to %s." $entry.old $entry.new) -}}
{{- else -}}
{{- $errors = append $errors (printf "%s was removed: %s." $entry.old $entry.why) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- $wrong := list -}}
{{- range list (include "opennebula.fullname" .) (ternary (include "opennebula.mariadb.name" .) "" .Values.mariadb.enabled) -}}
{{- if not (regexMatch "^([a-z]([-a-z0-9]*[a-z0-9])?)?$" .) }}{{ $wrong = append $wrong . }}{{ end -}}
{{- end -}}
{{- with $wrong -}}
{{- $errors = append $errors (printf "%s is not a valid Service name: must start with a letter and contain only lower-case letters, digits and \"-\". Choose another release name than %q." (join " or " .) $.Release.Name) -}}
{{- end -}}

{{- $database := .Values.externalDatabase -}}
{{- if regexMatch "^[^:]*:[^:]*$" ($database.host | default "") -}}
{{- $errors = append $errors (printf "externalDatabase.host is %q: must not contain the port. Set it in externalDatabase.port." $database.host) -}}
{{- end -}}
{{- $chosen := list -}}
{{- if .Values.mariadb.enabled }}{{ $chosen = append $chosen "mariadb.enabled is true" }}{{ end -}}
{{- if .Values.mariadbOperator.enabled }}{{ $chosen = append $chosen "mariadbOperator.enabled is true" }}{{ end -}}
{{- if $database.host }}{{ $chosen = append $chosen (printf "externalDatabase.host is %q" $database.host) }}{{ end -}}
{{- if gt (len $chosen) 1 -}}
{{- $errors = append $errors (printf "%s databases are configured: %s. Keep one of them; mariadb.enabled=false disables the dependency." (ternary "Two" "Three" (eq (len $chosen) 2)) (join ", and " $chosen)) -}}
{{- end -}}
{{- if not $chosen -}}
{{- $errors = append $errors "No database is configured: mariadb.enabled and mariadbOperator.enabled are false and externalDatabase.host is empty. Set one of them." -}}
{{- end -}}
{{- $tls := $database.tls -}}
{{- if and $tls.caSecret (not (hasPrefix "verify" $tls.mode)) -}}
{{- $errors = append $errors (printf "externalDatabase.tls.caSecret is %q, but externalDatabase.tls.mode is %s, which does not check the server's certificate. Set the mode to verify." $tls.caSecret $tls.mode) -}}
{{- end -}}
{{- if and $tls.clientSecret (eq $tls.mode "disabled") -}}
{{- $errors = append $errors (printf "externalDatabase.tls.clientSecret is %q, but externalDatabase.tls.mode is disabled. Set the mode to verify." $tls.clientSecret) -}}
{{- end -}}
{{- with .Values.mariadbOperator -}}
{{- if and .enabled (ne .tls.mode "disabled") (not (dig "tls" "enabled" true .spec)) -}}
{{- $errors = append $errors (printf "mariadbOperator.tls.mode is %s, but mariadbOperator.spec.tls.enabled is false. Set mariadbOperator.tls.mode=disabled too." .tls.mode) -}}
{{- end -}}
{{- end -}}
{{- if and $database.host (not .Values.mariadb.enabled) (not $database.existingSecret) (not $database.password) -}}
{{- $errors = append $errors (printf "externalDatabase.existingSecret is empty: name a Secret that holds the password of %q on %q, under the key %q." $database.username $database.host $database.existingSecretKeys.password) -}}
{{- end -}}

{{- if and .Values.opennebula.adminPassword .Values.opennebula.existingSecret -}}
{{- $errors = append $errors (printf "opennebula.adminPassword and opennebula.existingSecret (%q) are both set. Remove adminPassword." .Values.opennebula.existingSecret) -}}
{{- end -}}
{{- if not .Values.opennebula.existingSecret -}}
{{- $names := list -}}
{{- $keys := .Values.opennebula.existingSecretKeys -}}
{{- /* By name: a key that is null is not in the map. */ -}}
{{- range $name := list "password" "oneKey" "fireedgeKey" "serveradminSecret" "sshPrivateKey" -}}
{{- $key := get $keys $name -}}
{{- $names = append $names $key -}}
{{- if not $key -}}
{{- $errors = append $errors (printf "opennebula.existingSecretKeys.%s is empty, and so is opennebula.existingSecret: only your own Secret may lack a key." $name) -}}
{{- end -}}
{{- end -}}
{{- if ne (len (uniq $names)) (len $names) -}}
{{- $errors = append $errors "opennebula.existingSecretKeys names one key twice: each value needs its own key." -}}
{{- end -}}
{{- end -}}

{{- if and .Values.persistence.existingClaim (not .Values.persistence.enabled) -}}
{{- $errors = append $errors (printf "persistence.existingClaim is %q, but persistence.enabled is false: the claim would not be used. Enable persistence or remove the claim." .Values.persistence.existingClaim) -}}
{{- end -}}

{{- $modes := include "opennebula.accessModes" . | fromYamlArray -}}
{{- if and .Values.persistence.enabled (eq (without $modes "ReadOnlyMany" | len) 0) -}}
{{- $errors = append $errors (printf "persistence.accessModes is %v: the front-end writes to its volume. Add ReadWriteOnce, ReadWriteOncePod or ReadWriteMany." $modes) -}}
{{- end -}}

{{- $others := list -}}
{{- range list "api" "oneflow" "onegate" -}}
{{- with (get $.Values.ingress . | default dict).hostname }}{{ $others = append $others . }}{{ end -}}
{{- end -}}
{{- if and .Values.ingress.enabled (not .Values.fireedge.enabled) (not $others) -}}
{{- $errors = append $errors "ingress.enabled is true but fireedge.enabled is false: the Ingress routes to the web interface. Set fireedge.enabled=true, ingress.enabled=false, or the host name of another service (ingress.api.hostname)." -}}
{{- end -}}
{{- if and .Values.ingress.enabled .Values.fireedge.enabled (not .Values.ingress.hostname) -}}
{{- $errors = append $errors "ingress.enabled is true but ingress.hostname is empty: set the host name of the web interface." -}}
{{- end -}}
{{- with .Values.ingress.tls -}}
{{- if and .clusterIssuer .issuer -}}
{{- $errors = append $errors (printf "ingress.tls.clusterIssuer is %q and ingress.tls.issuer is %q: cert-manager uses only one of them. Remove the other." .clusterIssuer .issuer) -}}
{{- end -}}
{{- if and (or .clusterIssuer .issuer) (not .enabled) -}}
{{- $errors = append $errors "ingress.tls has an issuer, but ingress.tls.enabled is false. Set it to true." -}}
{{- end -}}
{{- end -}}

{{- range $name, $route := .Values.route -}}
{{- if $route.enabled -}}
{{- if not $route.parentRefs -}}
{{- $errors = append $errors (printf "route.%s.enabled is true but route.%s.parentRefs is empty: name the Gateway." $name $name) -}}
{{- end -}}
{{- if and (not (has $name (list "api" "grpc"))) (not (get $.Values $name).enabled) -}}
{{- $errors = append $errors (printf "route.%s.enabled is true but %s.enabled is false: the route would have no backend. Disable one or enable the other." $name $name) -}}
{{- end -}}
{{- if eq (include "opennebula.routeKind" (dict "name" $name "route" $route)) "TCPRoute" -}}
{{- range list "hostnames" "matches" "filters" "timeouts" -}}
{{- if get $route . -}}
{{- $errors = append $errors (printf "route.%s.kind is TCPRoute, which does not support %s: remove them, or use %s." $name . (ternary "GRPCRoute" "HTTPRoute" (eq $name "grpc"))) -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- /* Other text would break the pod's YAML. */ -}}
{{- $lists := pick .Values "extraEnv" "extraEnvFrom" "extraVolumes" "extraVolumeMounts" "extraInitContainers" "extraContainers" -}}
{{- range $name, $list := set $lists "jobs.extraEnv" .Values.jobs.extraEnv -}}
{{- with $list -}}
{{- $noMaps := list -}}
{{- range include "opennebula.tpl" (dict "root" $ "value" .) | fromYamlArray -}}
{{- if not (kindIs "map" .) }}{{ $noMaps = append $noMaps . }}{{ end -}}
{{- end -}}
{{- with $noMaps -}}
{{- $errors = append $errors (printf "%s must be a list of maps, and has: %v. Write each entry as a map: \"- {…}\"." $name (first .)) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{- if hasKey (.Values.config.monitord | default dict) "NETWORK/PORT" -}}
{{- $errors = append $errors "config.monitord has NETWORK/PORT: set monitord.port instead, which also configures the Service." -}}
{{- end -}}

{{- if hasKey (.Values.config.sunstone | default dict) "max_upload_file_size" -}}
{{- $errors = append $errors "config.sunstone has max_upload_file_size: set uploads.maxSize instead, which also requests the disk space." -}}
{{- end -}}

{{- if lt (int .Values.terminationGracePeriodSeconds) 30 -}}
{{- $errors = append $errors (printf "terminationGracePeriodSeconds is %d: must be at least 30, because a stop takes up to 25 s and a killed front-end has to recover." (int .Values.terminationGracePeriodSeconds)) -}}
{{- end -}}

{{- if and .Values.metrics.serviceMonitor.enabled (not .Values.metrics.enabled) -}}
{{- $errors = append $errors "metrics.serviceMonitor.enabled is true but metrics.enabled is false: there is no Service to scrape. Set metrics.enabled=true, or use metrics.podMonitor." -}}
{{- end -}}
{{- if and .Values.metrics.serviceMonitor.enabled .Values.metrics.podMonitor.enabled -}}
{{- $errors = append $errors "metrics.serviceMonitor and metrics.podMonitor are both enabled: all metrics would be scraped twice. Disable one of them." -}}
{{- end -}}

{{- $sentences := list
      (include "opennebula.checks.names" .)
      (include "opennebula.checks.images" .)
      (include "opennebula.checks.storage" .)
      (include "opennebula.checks.frontEnds" .)
      (include "opennebula.checks.ports" .)
      (include "opennebula.checks.nodePorts" .)
      (include "opennebula.checks.hypervisors" .)
      (include "opennebula.checks.grpc" .)
      (include "opennebula.checks.networks" .)
      (include "opennebula.checks.logins" .)
      (include "opennebula.checks.ingress" .)
      (include "opennebula.checks.routePaths" .)
      (include "opennebula.checks.backup" .)
      (include "opennebula.checks.auth" .)
      (include "opennebula.checks.files" .)
      (include "opennebula.checks.secretValues" .) -}}
{{- range $sentences -}}
{{- $errors = concat $errors (without (trim . | splitList "\n") "") -}}
{{- end -}}

{{- /* Only what is valid is compared with the cluster. */}}
{{- if not $errors }}{{ $errors = without (include "opennebula.checks.installed" . | trim | splitList "\n") "" }}{{ end -}}

{{- if $errors -}}
{{- fail (printf "\n  %s\n" (join "\n  " $errors)) -}}
{{- end -}}
