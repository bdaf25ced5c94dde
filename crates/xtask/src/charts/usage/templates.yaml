# Templates of a chart with the values a, b.c, b.d and the open map e, and the first finding in each.

every value is read:
  template: |-
    {{ .Values.a }}{{ with .Values.b }}{{ .c }}{{ get . "d" }}{{ end }}{{ $.Values.e.any }}
  finding: null

an undeclared name in a group:
  template: |-
    {{ .Values.a }}{{ with .Values.b }}{{ .c }}{{ get . "d" }}{{ end }}{{ $.Values.e.any }}
    {{ .Values.b.x }}
  finding: "t:2: b.x is read, but not declared in values.yaml"

a name below a single value:
  template: |-
    {{ .Values.a }}{{ with .Values.b }}{{ .c }}{{ get . "d" }}{{ end }}{{ $.Values.e.any }}{{ .Values.a.x }}
  finding: "t:1: a.x is read, but not declared in values.yaml"

a name that no template has:
  template: |-
    {{ .Values.a }}{{ with .Values.b }}{{ .c }}{{ get .  }}{{ end }}{{ $.Values.e.any }}
  finding: "app/values.yaml:4: b.d is declared, but no template reads it"

a group that no template opens:
  template: |-
    {{ .Values.a }}{{ with .Values.e }}{{ .c }}{{ get . "d" }}{{ end }}{{ $.Values.e.any }}
  finding: "app/values.yaml:3: b.c is declared, but no template reads it"

a template that nothing includes:
  template: |-
    {{ .Values.a }}{{ with .Values.b }}{{ .c }}{{ get . "d" }}{{ end }}{{ $.Values.e.any }}{{ define "x" }}{{ end }}
  finding: "t:1: the template x is defined, but never included"
