{{- define "lockstep.image" -}}
{{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion | toString) }}
{{- end }}

{{- /* Helm reads every number in a values file as a float, and would print 10000000000 as 1e+10. */}}
{{- define "lockstep.setting" -}}
{{ if and (kindIs "float64" .) (eq (floor .) .) }}{{ int64 . }}{{ else }}{{ . }}{{ end }}
{{- end }}
