{{- $exporter := .Values.exporter }}
{{- $tokenSecret := include "quorate.tokenSecret" . }}
{{- $scheme := empty $exporter.tlsSecretName | ternary "HTTP" "HTTPS" -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "quorate.name" . }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
spec:
  # It compares counters with those that it has read before.
  replicas: 1
  selector:
    matchLabels: {{- include "quorate.selector" . | nindent 6 }}
      app.kubernetes.io/component: exporter
  template:
    metadata:
      {{- include "quorate.podMetadata" . | nindent 6 }}
        app.kubernetes.io/component: exporter
    spec:
      serviceAccountName: {{ include "quorate.name" . }}
      {{- include "quorate.pod" . | nindent 6 }}
      containers:
      - name: quorate
        command: [quorate, serve]
        args:
        - --listen=:9479
        {{- if $tokenSecret }}
        - --require-token-file=/etc/quorate/token/token
        {{- else }}
        - --accept=open-access
        {{- end }}
        {{- if $exporter.tlsSecretName }}
        - --tls-cert=/etc/quorate/tls/tls.crt
        - --tls-key=/etc/quorate/tls/tls.key
        {{- end }}
        {{- range $exporter.extraArgs }}
        - {{ quote . }}
        {{- end }}
        ports: [{name: web, containerPort: 9479}]
        readinessProbe: {httpGet: {path: /healthz, port: web, scheme: {{ $scheme }}}, periodSeconds: 5, timeoutSeconds: 5}
        livenessProbe: {httpGet: {path: /healthz, port: web, scheme: {{ $scheme }}}, periodSeconds: 20, timeoutSeconds: 10}
        resources: {{ toJson $exporter.resources }}
        {{- include "quorate.container" . | nindent 8 }}
        {{- if $tokenSecret }}
        - {name: token, mountPath: /etc/quorate/token}
        {{- end }}
        {{- if $exporter.tlsSecretName }}
        - {name: tls, mountPath: /etc/quorate/tls}
        {{- end }}
      volumes: {{- include "quorate.volumes" . | nindent 6 }}
      {{- with $tokenSecret }}
      - {name: token, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
      {{- end }}
      {{- with $exporter.tlsSecretName }}
      - {name: tls, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
      {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "quorate.name" . }}
  labels: {{- include "quorate.labels" . | nindent 4 }}
spec:
  selector: {{- include "quorate.selector" . | nindent 4 }}
    app.kubernetes.io/component: exporter
  ports: [{name: web, port: 9479, targetPort: web}]
