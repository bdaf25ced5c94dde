{{- include "mariadb.defaults" . -}}
{{/*
This file renders no object. It refuses values that contradict each other.
The schema accepts one word for .Values.architecture, so that nothing has to read it.
*/}}
{{- include "mariadb.checks.storage" . -}}
{{- include "mariadb.checks.metrics" . -}}
{{- include "mariadb.checks.images" . -}}
