{{- $name := include "quorate.tokenSecret" . }}
{{- if and $name (not .Values.exporter.tokenSecretName) }}
{{- /* An upgrade keeps the token, which clients have copied. */}}
{{- $installed := lookup "v1" "Secret" .Release.Namespace $name | dig "data" "token" "" }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
data:
  token: {{ $installed | default (randAlphaNum 40 | b64enc) | quote }}
{{- end }}
