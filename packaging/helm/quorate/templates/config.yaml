apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "quorate.name" . }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
data:
  config.toml: {{ required "give the config file: --set-file config=quorate.toml" .Values.config | toJson }}
  {{- range $name, $text := .Values.files }}
  {{ quote $name }}: {{ toJson $text }}
  {{- end }}
{{- if .Values.grafanaDashboard }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "quorate.name" . }}-dashboard
  labels: {{- include "quorate.labels" . | nindent 4 }}
    grafana_dashboard: "1"
data:
  quorate.json: {{ .Files.Get "files/dashboard.json" | toJson }}
{{- end }}
