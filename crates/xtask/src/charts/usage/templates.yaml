# Templates of a chart with the values a, b.c, b.d and the open map e, and the first finding in each.
- - |-
    {{ .Values.a }}{{ with .Values.b }}{{ .c }}{{ get . "d" }}{{ end }}{{ $.Values.e.any }}
  - null
- - |-
    {{ .Values.a }}{{ with .Values.b }}{{ .c }}{{ get . "d" }}{{ end }}{{ $.Values.e.any }}
    {{ .Values.b.x }}
  - "t:2: b.x is read, but not declared in values.yaml"
- - |-
    {{ .Values.a }}{{ with .Values.b }}{{ .c }}{{ get . "d" }}{{ end }}{{ $.Values.e.any }}{{ .Values.a.x }}
  - "t:1: a.x is read, but not declared in values.yaml"
- - |-
    {{ .Values.a }}{{ with .Values.b }}{{ .c }}{{ get .  }}{{ end }}{{ $.Values.e.any }}
  - "app/values.yaml:4: b.d is declared, but no template reads it"
- - |-
    {{ .Values.a }}{{ with .Values.e }}{{ .c }}{{ get . "d" }}{{ end }}{{ $.Values.e.any }}
  - "app/values.yaml:3: b.c is declared, but no template reads it"
- - |-
    {{ .Values.a }}{{ with .Values.b }}{{ .c }}{{ get . "d" }}{{ end }}{{ $.Values.e.any }}{{ define "x" }}{{ end }}
  - "t:1: the template x is defined, but never included"
