{{- define "quorate.name" -}}
{{ contains "quorate" .Release.Name | ternary .Release.Name (printf "%s-quorate" .Release.Name) | trunc 40 | trimSuffix "-" }}
{{- end }}

{{- define "quorate.selector" -}}
app.kubernetes.io/name: quorate
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "quorate.labels" -}}
{{ include "quorate.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* What all pods have. It meets the Pod Security Standard `restricted`. */}}
{{- define "quorate.pod" -}}
enableServiceLinks: false
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- $ids := dict "runAsUser" 65532 "runAsGroup" 65532 "fsGroup" 65532 }}
{{- if .Values.assignedUser }}
{{- $ids = dict }}
{{- end }}
{{- $restricted := dict "runAsNonRoot" true "seccompProfile" (dict "type" "RuntimeDefault") }}
securityContext: {{ mergeOverwrite $ids $restricted (.Values.podSecurityContext | default dict) | toJson }}
{{- end }}

{{/* It ends inside `volumeMounts`. */}}
{{- define "quorate.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
env:
- {name: QUORATE_CONFIG, value: /etc/quorate/config/config.toml}
- {name: XDG_STATE_HOME, value: /tmp/state}
envFrom: {{ toJson .Values.envFrom }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
volumeMounts:
- {name: config, mountPath: /etc/quorate/config}
{{- if .Values.secretName }}
- {name: secrets, mountPath: /etc/quorate/secrets}
{{- end }}
{{- end }}

{{- define "quorate.volumes" -}}
- {name: config, configMap: {name: {{ include "quorate.name" . }}}}
{{- with .Values.secretName }}
- {name: secrets, secret: {secretName: {{ quote . }}, defaultMode: 0440}}
{{- end }}
{{- end }}

{{/* It ends inside the labels of a pod. */}}
{{- define "quorate.podMetadata" -}}
annotations: {{ .Values.podAnnotations | default dict | toJson }}
labels: {{- include "quorate.labels" . | nindent 2 }}
  {{- range $key, $value := .Values.podLabels }}
  {{ quote $key }}: {{ quote $value }}
  {{- end }}
{{- end }}

{{/* The Secret with the token of the exporter; empty if it asks for none. */}}
{{- define "quorate.tokenSecret" -}}
{{- if .Values.exporter.tokenSecretName }}
{{- .Values.exporter.tokenSecretName }}
{{- else if not .Values.exporter.allowAnonymous }}
{{- include "quorate.name" . }}-token
{{- end }}
{{- end }}

{{/* The table of a cluster in the config file, as JSON. It takes `entry` of backups or prunes, and `config`. */}}
{{- define "quorate.backedUpCluster" -}}
{{- $name := required "each entry of backups and prunes needs `cluster`: a name in the config file" .entry.cluster }}
{{- $config := fromToml .config }}
{{- with $config.Error }}
{{- fail (printf "the config file cannot be read: %s" .) }}
{{- end }}
{{- $cluster := get ($config.clusters | default dict) $name | default dict }}
{{- $place := $cluster.snapshots | default "" }}
{{- if not (contains "://" $place) }}
{{- fail (printf "set `snapshots` of the cluster %s in the config file to a bucket, such as s3://BUCKET/PREFIX: a directory would be lost with its pod" $name) }}
{{- end }}
{{- if ne (.entry.repository | default $place | trimSuffix "/") (trimSuffix "/" $place) }}
{{- fail (printf "the backups of %s go to its `snapshots` in the config file: set that, and remove `repository`" $name) }}
{{- end }}
{{- if or .entry.prune .entry.rules }}
{{- fail (printf "the rules for the backups of %s are its `keep` in the config file, such as keep = { days = 7, daily = 30 }: set that, remove `prune` and `rules`, and list the cluster in `prunes`" $name) }}
{{- end }}
{{- toJson $cluster }}
{{- end }}
