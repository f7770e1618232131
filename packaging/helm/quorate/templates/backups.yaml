{{- range $backup := .Values.backups }}
{{- $cluster := required "each entry of backups needs `cluster`" $backup.cluster }}
{{- $repository := required "each entry of backups needs `repository`" $backup.repository }}
{{- if not (contains "://" $repository) }}
{{- fail "a directory would be lost with its pod: give a repository such as s3://BUCKET/PREFIX" }}
{{- end }}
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
          # Old snapshots are pruned only after a new one is saved.
          {{ empty $backup.prune | ternary "containers" "initContainers" }}:
          - name: save
            command: {{ list "quorate" "snapshot" "save" "--" $cluster $repository | toJson }}
            resources: {{ toJson $.Values.backup.resources }}
            {{- include "quorate.container" $ | nindent 12 }}
            - {name: scratch, mountPath: /tmp}
          {{- with $backup.prune }}
          containers:
          - name: prune
            command: {{ concat (list "quorate" "snapshot" "prune" "--yes") . (list "--" $repository) | toJson }}
            resources: {{ toJson $.Values.backup.resources }}
            {{- include "quorate.container" $ | nindent 12 }}
            - {name: scratch, mountPath: /tmp}
          {{- end }}
          volumes: {{- include "quorate.volumes" $ | nindent 10 }}
          - {name: scratch, emptyDir: {sizeLimit: {{ $.Values.backup.scratchSize }}}}
{{- end }}
