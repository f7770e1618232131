# The image of `make dist`, in your registry. The default tag is the version of the chart.
image:
  repository: localhost/quorate
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The config file, as text. The exporter reads a change by itself.
config: ""
# Further files beside it, such as baselines and recipients, by their names.
files: {}
# An existing Secret. Its keys are files in /etc/quorate/secrets.
secretName: ""
# Variables for the exporter and the backups, such as the keys of a bucket: [{secretRef: {name: bucket}}]
envFrom: []

rbac:
  # The namespaces of the k8s:// clusters. The read role is bound in each. It can read their Secrets and reach their pods.
  namespaces: []
  # Read nodes, for their zones.
  nodes: true

exporter:
  # An existing Secret with the key `token`. Without it, every pod can read the findings.
  tokenSecretName: ""
  # An existing Secret with tls.crt and tls.key.
  tlsSecretName: ""
  extraArgs: []
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 512Mi}

# A CronJob for each entry. `repository` is also `snapshots` of that cluster in the config file, beside `encrypt_to`.
# - cluster: prod-etcd
#   repository: s3://BUCKET/prod-etcd
#   schedule: "17 * * * *"
#   prune: [--keep-hourly=24, --keep-daily=14]
backups: []
backup:
  # A snapshot is verified on this volume before it is uploaded.
  scratchSize: 10Gi
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 512Mi}
  # A backup of ZooKeeper in pods copies its files, and needs pods/exec in rbac.namespaces.
  allowExec: false

# A CronJob for each entry that only prunes: for a repository of `snapshot follow`, or where only another key may delete.
# `cluster` prunes its backups in its `snapshots`. `repository: s3://BUCKET/PREFIX` instead prunes every cluster there.
# - cluster: prod-etcd
#   rules: [--keep-days=7, --keep-daily=30]
#   schedule: "47 3 * * *"
#   envFrom: [{secretRef: {name: bucket-delete}}]     # default: `envFrom` above
prunes: []

# For the roles of a cloud instead of keys, such as {eks.amazonaws.com/role-arn: ARN}.
serviceAccountAnnotations:
  exporter: {}
  backup: {}
  prune: {}
# For all pods. Azure's workload identity needs the label {azure.workload.identity/use: "true"}.
podLabels: {}
podAnnotations: {}

# true leaves the user and group ids of the pods to the platform, as OpenShift requires; false uses 65532.
assignedUser: false
# Overrides fields of the pods' securityContext, such as {runAsUser: 1000, fsGroup: 1000}.
podSecurityContext: {}

# Objects of the Prometheus Operator: a ScrapeConfig, a ServiceMonitor and a PrometheusRule.
prometheusOperator:
  enabled: false
  # Those by which your Prometheus selects them.
  labels: {}
  interval: 30s
  # With exporter.tlsSecretName: how Prometheus verifies the certificate.
  tlsConfig: {}
  # Where people open the status page, for the links of the alerts.
  pageUrl: http://127.0.0.1:9479

# A ConfigMap with the label that the sidecar of Grafana's chart looks for.
grafanaDashboard: false

nodeSelector: {}
tolerations: []
