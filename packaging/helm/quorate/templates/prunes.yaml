{{- if .Values.prunes }}
---
# It has no rights in Kubernetes.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "quorate.name" . }}-prune
  labels: {{- include "quorate.labels" . | nindent 4 }}
  {{- with get (.Values.serviceAccountAnnotations | default dict) "prune" }}
  annotations: {{ toJson . }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
{{- range $prune := .Values.prunes }}
{{- if not (include "quorate.backedUpCluster" (dict "entry" $prune "config" $.Values.config) | fromJson).keep }}
{{- fail (printf "set `keep` of the cluster %s in the config file, such as keep = { days = 7, daily = 30 }" $prune.cluster) }}
{{- end }}
{{- $values := set (deepCopy $.Values) "envFrom" (hasKey $prune "envFrom" | ternary $prune.envFrom $.Values.envFrom) }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "quorate.name" $ | trunc 39 | trimSuffix "-" }}-prune-{{ sha256sum $prune.cluster | trunc 6 }}
  labels: {{- include "quorate.labels" $ | nindent 4 }}
spec:
  schedule: {{ $prune.schedule | default "47 3 * * *" | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 21600
      template:
        metadata:
          {{- include "quorate.podMetadata" $ | nindent 10 }}
            app.kubernetes.io/component: prune
        spec:
          restartPolicy: Never
          serviceAccountName: {{ include "quorate.name" $ }}-prune
          {{- include "quorate.pod" $ | nindent 10 }}
          containers:
          - name: prune
            command: {{ list "quorate" "snapshot" "prune" "--yes" (printf "cluster:%s" $prune.cluster) | toJson }}
            resources: {{ toJson $.Values.backup.resources }}
            {{- include "quorate.container" (dict "Chart" $.Chart "Values" $values) | nindent 12 }}
            - {name: scratch, mountPath: /tmp}
          volumes: {{- include "quorate.volumes" $ | nindent 10 }}
          - {name: scratch, emptyDir: {sizeLimit: {{ $.Values.backup.scratchSize }}}}
{{- end }}
