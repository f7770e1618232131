{{- $operator := .Values.prometheusOperator }}
{{- if $operator.enabled }}
{{- $name := include "quorate.name" . }}
{{- $address := printf "%s.%s.svc:9479" $name .Release.Namespace }}
{{- $scheme := empty .Values.exporter.tlsSecretName | ternary "http" "https" }}
{{- $metadata := dict "name" $name "labels" (merge (include "quorate.labels" . | fromYaml) $operator.labels) }}
{{- $access := dict }}
{{- with include "quorate.tokenSecret" . }}
{{- $_ := set $access "authorization" (dict "credentials" (dict "name" . "key" "token")) }}
{{- end }}
{{- with $operator.tlsConfig }}
{{- $_ := set $access "tlsConfig" . }}
{{- end }}
apiVersion: monitoring.coreos.com/v1alpha1
kind: ScrapeConfig
metadata: {{ toJson $metadata }}
spec:
  metricsPath: /probe
  scheme: {{ upper $scheme }}
  scrapeInterval: {{ $operator.interval }}
  scrapeTimeout: 10s
  {{- with $access }}{{ toYaml . | nindent 2 }}{{ end }}
  httpSDConfigs:
  - {{ merge (dict "url" (printf "%s://%s/targets" $scheme $address)) $access | toJson }}
  relabelings:
  - {sourceLabels: [__address__], targetLabel: __param_target}
  - {sourceLabels: [__address__], targetLabel: instance}
  - {targetLabel: __address__, replacement: {{ quote $address }}}
  - {targetLabel: job, replacement: quorate}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata: {{ toJson $metadata }}
spec:
  selector:
    matchLabels: {{- include "quorate.selector" . | nindent 6 }}
  endpoints:
  - {{ merge (dict "port" "web" "scheme" $scheme "relabelings" (list (dict "targetLabel" "job" "replacement" "quorate-exporter"))) $access | toJson }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {{ toJson $metadata }}
spec: {{ .Files.Get "files/alerts.yaml" | replace "http://127.0.0.1:9479" (trimSuffix "/" $operator.pageUrl) | fromYaml | toJson }}
{{- end }}
