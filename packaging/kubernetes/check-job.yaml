# Checks a fleet in four parts. It needs the ConfigMap `quorate` with the key config.toml, and the Secret `quorate` if that file names
# files below /etc/quorate/secrets. For k8s:// clusters, set serviceAccountName to an account with the role quorate-read.
#   kubectl apply -f check-job.yaml && kubectl wait --for=condition=complete --timeout=10m job/quorate-check
#   kubectl logs -l job-name=quorate-check --tail=-1 | quorate merge -
apiVersion: batch/v1
kind: Job
metadata:
  name: quorate-check
spec:
  completionMode: Indexed
  # The same number as in --shard.
  completions: 4
  parallelism: 4
  # A second try would leave two reports of one shard.
  backoffLimitPerIndex: 0
  activeDeadlineSeconds: 600
  ttlSecondsAfterFinished: 3600
  template:
    spec:
      restartPolicy: Never
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
      containers:
      - name: check
        image: localhost/quorate:0.4.0
        command: [quorate, check, --all, --shard=$(INDEX)/4, --config=/etc/quorate/config/config.toml, --output=json, --fail-on=never]
        env:
        - name: INDEX
          valueFrom: {fieldRef: {fieldPath: "metadata.annotations['batch.kubernetes.io/job-completion-index']"}}
        resources:
          requests: {cpu: 100m, memory: 64Mi}
          limits: {memory: 256Mi}
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL]}
        volumeMounts:
        - {name: config, mountPath: /etc/quorate/config}
        - {name: secrets, mountPath: /etc/quorate/secrets}
      volumes:
      - {name: config, configMap: {name: quorate}}
      - {name: secrets, secret: {secretName: quorate, optional: true, defaultMode: 0440}}
