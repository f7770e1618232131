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
  # An existing Secret with the key `token`, which clients must send. Without it, the chart makes the Secret NAME-token. Set it if you
  # apply the output of `helm template`, as Argo CD does: each run would make another token.
  tokenSecretName: ""
  # true makes no token. Every pod can then read the addresses of the members, and which clusters ask for no login.
  allowAnonymous: false
  # An existing Secret with tls.crt and tls.key.
  tlsSecretName: ""
  extraArgs: []
  resources:
    requests: {cpu: 50m, memory: 64Mi}
    limits: {memory: 512Mi}

# A CronJob for each entry, which runs `quorate backup`. The config file has the bucket as `snapshots` of the cluster, and `encrypt_to`.
# - cluster: prod-etcd
#   schedule: "17 * * * *"
backups: []
backup:
  # A snapshot is verified on this volume before it is uploaded.
  scratchSize: 10Gi
  resources:
    requests: {cpu: 100m, memory: 128Mi}
    limits: {memory: 512Mi}
  # A backup of ZooKeeper in pods copies its files, and needs pods/exec in rbac.namespaces.
  allowExec: false

# A CronJob for each entry, which deletes the backups that `keep` of the cluster in the config file does not keep.
# - cluster: prod-etcd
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
