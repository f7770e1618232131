# One of several Prometheus servers. Each has a `quorate serve` beside it, with the config file of the whole fleet.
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
  # The clusters of `quorate check --all --shard 0/4`. Change `regex` for each server.
  - {source_labels: [__address__], action: hashmod, modulus: 4, target_label: __tmp_shard}
  - {source_labels: [__tmp_shard], action: keep, regex: "0"}
  - {source_labels: [__address__], target_label: __param_target}
  - {source_labels: [__address__], target_label: instance}
  - {target_label: __address__, replacement: "127.0.0.1:9479"}
- job_name: quorate-exporter
  static_configs: [{targets: ["127.0.0.1:9479"]}]
