{{- range $backup := .Values.backups }}
{{- $repository := (include "quorate.backedUpCluster" (dict "entry" $backup "config" $.Values.config) | fromJson).snapshots }}
{{- $cluster := $backup.cluster }}
{{- $id := regexReplaceAll "[^a-z0-9]+" (printf "%s-%s" (include "quorate.name" $) $cluster | lower) "-" | trunc 45 | trimSuffix "-" }}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $id }}-{{ printf "%s %s" $cluster $repository | sha256sum | trunc 6 }}
  labels: {{- include "quorate.labels" $ | nindent 4 }}
spec:
  schedule: {{ $backup.schedule | default "17 * * * *" | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 3300
      template:
        metadata:
          {{- include "quorate.podMetadata" $ | nindent 10 }}
            app.kubernetes.io/component: backup
        spec:
          restartPolicy: Never
          serviceAccountName: {{ include "quorate.name" $ }}-backup
          {{- include "quorate.pod" $ | nindent 10 }}
          containers:
          - name: save
            command: {{ list "quorate" "backup" (printf "cluster:%s" $cluster) | toJson }}
            resources: {{ toJson $.Values.backup.resources }}
            {{- include "quorate.container" $ | nindent 12 }}
            - {name: scratch, mountPath: /tmp}
          volumes: {{- include "quorate.volumes" $ | nindent 10 }}
          - {name: scratch, emptyDir: {sizeLimit: {{ $.Values.backup.scratchSize }}}}
{{- end }}
