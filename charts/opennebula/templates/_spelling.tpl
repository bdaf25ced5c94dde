{{/* Gives values that have several spellings a single one, before any template reads them. */}}
{{- define "opennebula.respell" -}}
{{- include "opennebula.respell.config" .Values -}}
{{- include "opennebula.respell.auth" .Values -}}
{{- include "opennebula.respell.restore" .Values -}}
{{- include "opennebula.respell.schedules" .Values -}}
{{- include "opennebula.respell.durations" .Values -}}
{{- end -}}

{{/* Flattens each section of config. Call with the values. */}}
{{- define "opennebula.respell.config" -}}
{{- if gt (len (toJson .config)) 1048576 }}{{ fail "\n  config has more than 1 MiB, which is the limit of a ConfigMap. Use files for whole files.\n" }}{{ end -}}
{{- range $section, $given := .config -}}
{{- $flat := dict -}}
{{- include "opennebula.flatten" (dict "section" $section "above" "" "given" $given "flat" $flat) -}}
{{- $_ := set $.config $section $flat -}}
{{- end -}}
{{- end -}}

{{/* Removes the colons of Ruby's symbols from the keys of LDAP servers and SAML providers. Call with the values. */}}
{{- define "opennebula.respell.auth" -}}
{{- range $place, $entries := dict "auth.ldap.servers" .auth.ldap.servers "auth.saml.providers" .auth.saml.providers -}}
{{- range $name, $entry := $entries -}}
{{- $keys := dict -}}
{{- range $key, $value := $entry -}}
{{- include "opennebula.setOnce" (dict "place" (printf "%s.%s" $place $name) "map" $keys "key" (trimAll ":" $key) "value" $value) -}}
{{- end -}}
{{- $_ := set $entries $name $keys -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Turns the numbers in a request to restore into text. Call with the values. */}}
{{- define "opennebula.respell.restore" -}}
{{- if not (or (kindIs "string" .restore.snapshot) (and (ge (float64 .restore.snapshot) 1e7) (lt (float64 .restore.snapshot) 9e15))) -}}
{{- fail (printf "\n  restore.snapshot is the number %v, which is not a whole id: YAML drops zeros in front. Put the id in quotes.\n" .restore.snapshot) -}}
{{- end -}}
{{- range $name, $value := pick .restore "snapshot" "token" "startEmpty" -}}
{{- if and $value (has (kindOf $value) (list "float64" "int64")) }}{{ $_ := set $.restore $name (printf "%.0f" (float64 $value)) }}{{ end -}}
{{- end -}}
{{- end -}}

{{/* Leaves one blank between the fields of a schedule. Call with the values. */}}
{{- define "opennebula.respell.schedules" -}}
{{- range list .backup .backup.drill .mariadbOperator.backup -}}
{{- $_ := set . "schedule" (regexReplaceAll "\\s+" (trim .schedule) " ") -}}
{{- end -}}
{{- end -}}

{{/* Turns durations such as 1m30s into seconds. Call with the values. */}}
{{- define "opennebula.respell.durations" -}}
{{- range $name, $group := dict "interval" .metrics.opennebula "timeout" .upgrade.quiesce "hold" .upgrade.quiesce -}}
{{- if kindIs "string" (get $group $name) -}}
{{- $seconds := 0 -}}
{{- range regexFindAll "[0-9]+[smh]" (get $group $name) -1 -}}
{{- $seconds = add $seconds (mul (regexFind "[0-9]+" . | atoi) (get (dict "s" 1 "m" 60 "h" 3600) (regexFind "[smh]" .))) -}}
{{- end -}}
{{- $_ := set $group $name $seconds -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/*
Puts the values of a section of config into a map, by names such as LOG/DEBUG_LEVEL and log/level. A map for one of several vectors stays a
map, because only that adds the vector. Call with a dict: section, above (the name so far), given, flat (the map).
*/}}
{{- define "opennebula.flatten" -}}
{{- range $name, $value := .given -}}
{{- if not (has $.section (list "oned" "monitord" "rank")) -}}
{{- $name = regexReplaceAll "(^|/):" $name "${1}" -}}
{{- else if contains "=" $name -}}
{{- $selected := regexFind "=.*\\]" $name -}}
{{- $parts := splitList $selected $name -}}
{{- $name = print (upper (first $parts)) $selected (upper (last $parts)) -}}
{{- else -}}
{{- $name = upper $name -}}
{{- end -}}
{{- if and (kindIs "map" $value) (hasSuffix "]" $name) -}}
{{- $vector := get $.flat $name | default dict -}}
{{- include "opennebula.flatten" (dict "section" $.section "above" "" "given" $value "flat" $vector) -}}
{{- $_ := set $.flat $name $vector -}}
{{- else if kindIs "map" $value -}}
{{- include "opennebula.flatten" (dict "section" $.section "above" (print $.above $name "/") "given" $value "flat" $.flat) -}}
{{- else -}}
{{- include "opennebula.setOnce" (dict "place" (print "config." $.section) "map" $.flat "key" (print $.above $name) "value" $value) -}}
{{- end -}}
{{- end -}}
{{- end -}}

{{/* Sets a key that must be new; null sets nothing. Call with a dict: place (for errors), map, key, value. */}}
{{- define "opennebula.setOnce" -}}
{{- if hasKey .map .key -}}
{{- fail (printf "\n  %s has %s twice, in two spellings. Remove one of them.\n" .place .key) -}}
{{- else if not (kindIs "invalid" .value) -}}
{{- $_ := set .map .key .value -}}
{{- end -}}
{{- end -}}
