# Prometheus with `quorate serve` on the same machine.
global:
  scrape_interval: 30s
  scrape_timeout: 10s
  evaluation_interval: 30s
rule_files: [alerts.yaml]
alerting:
  alertmanagers:
  - static_configs: [{targets: ["127.0.0.1:9093"]}]
scrape_configs:
# One target for each cluster of the config file.
- job_name: quorate
  metrics_path: /probe
  http_sd_configs:
  - url: http://127.0.0.1:9479/targets
  relabel_configs:
  - {source_labels: [__address__], target_label: __param_target}
  - {source_labels: [__address__], target_label: instance}
  - {target_label: __address__, replacement: "127.0.0.1:9479"}
- job_name: quorate-exporter
  static_configs: [{targets: ["127.0.0.1:9479"]}]
