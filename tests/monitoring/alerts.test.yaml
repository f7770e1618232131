# promtool test rules tests/monitoring/alerts.test.yaml
rule_files: [../../packaging/prometheus/alerts.yaml]
evaluation_interval: 1m
tests:
- name: a lost quorum of etcd fires also during upkeep, and resolves
  interval: 1m
  input_series:
  - {series: 'quorate_quorum_state{cluster="a", backend="etcd", state="lost"}', values: 0 1 1 1 0}
  - {series: 'quorate_upkeep_running{cluster="a", backend="etcd", kind="restart"}', values: 1x4}
  alert_rule_test:
  - {alertname: QuorateQuorumLost, eval_time: 1m}
  - alertname: QuorateQuorumLost
    eval_time: 2m
    exp_alerts:
    - exp_labels: {cluster: a, backend: etcd, severity: critical}
      exp_annotations:
        summary: 'a has lost its quorum. No write can succeed.'
        runbook_url: http://127.0.0.1:9479/runbooks/etcd-stuck-quorum
  - {alertname: QuorateQuorumLost, eval_time: 4m}

- name: a lost quorum of zookeeper fires also during upkeep, and resolves
  interval: 1m
  input_series:
  - {series: 'quorate_quorum_state{cluster="a", backend="zookeeper", state="lost"}', values: 0 1 1 1 0}
  - {series: 'quorate_upkeep_running{cluster="a", backend="zookeeper", kind="restart"}', values: 1x4}
  alert_rule_test:
  - {alertname: QuorateQuorumLost, eval_time: 1m}
  - alertname: QuorateQuorumLost
    eval_time: 2m
    exp_alerts:
    - exp_labels: {cluster: a, backend: zookeeper, severity: critical}
      exp_annotations:
        summary: 'a has lost its quorum. No write can succeed.'
        runbook_url: http://127.0.0.1:9479/runbooks/zookeeper-stuck-quorum
  - {alertname: QuorateQuorumLost, eval_time: 4m}

- name: a lost quorum of consul fires also during upkeep, and resolves
  interval: 1m
  input_series:
  - {series: 'quorate_quorum_state{cluster="a", backend="consul", state="lost"}', values: 0 1 1 1 0}
  - {series: 'quorate_upkeep_running{cluster="a", backend="consul", kind="restart"}', values: 1x4}
  alert_rule_test:
  - {alertname: QuorateQuorumLost, eval_time: 1m}
  - alertname: QuorateQuorumLost
    eval_time: 2m
    exp_alerts:
    - exp_labels: {cluster: a, backend: consul, severity: critical}
      exp_annotations:
        summary: 'a has lost its quorum. No write can succeed.'
        runbook_url: http://127.0.0.1:9479/runbooks/consul-stuck-quorum
  - {alertname: QuorateQuorumLost, eval_time: 4m}

- name: a cluster that cannot be seen
  interval: 1m
  input_series:
  - {series: 'quorate_quorum_state{cluster="a", backend="etcd", state="unknown"}', values: 1x5}
  - {series: 'quorate_quorum_voters{cluster="a", backend="etcd"}', values: 3x5}
  - {series: 'quorate_quorum_serving{cluster="a", backend="etcd"}', values: 0x5}
  alert_rule_test:
  - alertname: QuorateQuorumUnknown
    eval_time: 3m
    exp_alerts:
    - exp_labels: {cluster: a, backend: etcd, severity: critical}
      exp_annotations:
        summary: 'The quorum of a cannot be seen. The cluster may be down.'
        runbook_url: http://127.0.0.1:9479/runbooks/etcd-stuck-quorum
  - {alertname: QuorateVoterDown, eval_time: 5m}

- name: a voter that stays down
  interval: 1m
  input_series:
  - {series: 'quorate_quorum_state{cluster="a", backend="etcd", state="at-risk"}', values: 1x200}
  - {series: 'quorate_quorum_voters{cluster="a", backend="etcd"}', values: 3x200}
  - {series: 'quorate_quorum_serving{cluster="a", backend="etcd"}', values: 2x200}
  - {series: 'quorate_quorum_failures_until_stuck{cluster="a", backend="etcd"}', values: 0x200}
  alert_rule_test:
  - {alertname: QuorateVoterDown, eval_time: 1m}
  - alertname: QuorateVoterDown
    eval_time: 2m
    exp_alerts:
    - exp_labels: {cluster: a, backend: etcd, severity: warning}
      exp_annotations:
        summary: 'Voters of a that do not serve: 1.'
        runbook_url: http://127.0.0.1:9479/runbooks/member-does-not-start
  - {alertname: QuorateNoFailureTolerated, eval_time: 29m}
  - alertname: QuorateNoFailureTolerated
    eval_time: 30m
    exp_alerts:
    - exp_labels: {cluster: a, backend: etcd, severity: critical}
      exp_annotations:
        summary: 'The next failure stops all writes to a.'
        runbook_url: http://127.0.0.1:9479/runbooks/etcd-replace-member

- name: upkeep holds alerts back while it runs, also if one probe misses its mark
  interval: 1m
  input_series:
  - {series: 'quorate_quorum_state{cluster="a", backend="etcd", state="at-risk"}', values: 1x200}
  - {series: 'quorate_quorum_voters{cluster="a", backend="etcd"}', values: 3x200}
  - {series: 'quorate_quorum_serving{cluster="a", backend="etcd"}', values: 2x200}
  - {series: 'quorate_quorum_failures_until_stuck{cluster="a", backend="etcd"}', values: 0x200}
  - {series: 'quorate_upkeep_running{cluster="a", backend="etcd", kind="restart"}', values: 1x50 stale 1x80 stale}
  - {series: 'quorate_check_status{cluster="a", backend="etcd", check="raft-lag"}', values: 2x200}
  - {series: 'quorate_check_status{cluster="a", backend="etcd", check="wal-fsync"}', values: 2x200}
  alert_rule_test:
  - alertname: QuorateUpkeepRunning
    eval_time: 52m
    exp_alerts:
    - exp_labels: {cluster: a, backend: etcd, kind: restart, severity: info}
      exp_annotations:
        summary: 'A restart of a is running.'
        runbook_url: http://127.0.0.1:9479/runbooks/rolling-upgrade
  - {alertname: QuorateVoterDown, eval_time: 100m}
  - {alertname: QuorateNoFailureTolerated, eval_time: 100m}
  - {alertname: QuorateCriticalFinding, eval_time: 100m}
  - {alertname: QuorateSlowDisk, eval_time: 100m}
  - {alertname: QuorateUpkeepTooLong, eval_time: 100m}
  - alertname: QuorateUpkeepTooLong
    eval_time: 121m
    exp_alerts:
    - exp_labels: {cluster: a, backend: etcd, kind: restart, severity: warning}
      exp_annotations:
        summary: 'The restart of a does not end, and holds other alerts back.'
        runbook_url: http://127.0.0.1:9479/runbooks/rolling-upgrade
  - {alertname: QuorateUpkeepRunning, eval_time: 140m}
  - alertname: QuorateVoterDown
    eval_time: 140m
    exp_alerts:
    - exp_labels: {cluster: a, backend: etcd, severity: warning}
      exp_annotations:
        summary: 'Voters of a that do not serve: 1.'
        runbook_url: http://127.0.0.1:9479/runbooks/member-does-not-start

- name: backups that lag behind, and backups that cannot be read
  interval: 1m
  input_series:
  - {series: 'quorate_quorum_state{cluster="a", backend="etcd", state="healthy"}', values: 1x40}
  - {series: 'quorate_check_status{cluster="a", backend="etcd", check="recovery-point"}', values: 1x40}
  - {series: 'quorate_check_status{cluster="b", backend="etcd", check="snapshot-age"}', values: 3x40}
  alert_rule_test:
  - alertname: QuorateRecoveryPointAtRisk
    eval_time: 3m
    exp_alerts:
    - exp_labels: {cluster: a, backend: etcd, severity: warning}
      exp_annotations:
        summary: 'The backups of a lag behind, have a hole, or do not fit their key.'
        runbook_url: http://127.0.0.1:9479/runbooks/take-snapshots
  - alertname: QuorateBackupUnknown
    eval_time: 15m
    exp_alerts:
    - exp_labels: {cluster: b, backend: etcd, severity: warning}
      exp_annotations:
        summary: 'The backups of b cannot be read. There may be none.'
        runbook_url: http://127.0.0.1:9479/runbooks/take-snapshots
  - {alertname: QuorateWarningFinding, eval_time: 40m, exp_alerts: []}

- name: findings have the severity of their check, and unknown is none
  interval: 1m
  input_series:
  - {series: 'quorate_quorum_state{cluster="a", backend="etcd", state="healthy"}', values: 1x70}
  - {series: 'quorate_check_status{cluster="a", backend="etcd", check="wal-fsync", member="n1"}', values: 1x70}
  - {series: 'quorate_check_status{cluster="a", backend="etcd", check="wal-fsync", member="n2"}', values: 3x70}
  - {series: 'quorate_check_status{cluster="a", backend="etcd", check="certificate-expiry"}', values: 2x70}
  - {series: 'quorate_check_status{cluster="a", backend="etcd", check="snapshot-age"}', values: 1x70}
  - {series: 'quorate_check_status{cluster="a", backend="etcd", check="drill-overdue"}', values: 1x70}
  - {series: 'quorate_check_status{cluster="a", backend="etcd", check="baseline-members"}', values: 2x70}
  - {series: 'quorate_check_status{cluster="a", backend="etcd", check="db-quota"}', values: 2x70}
  - {series: 'quorate_check_status{cluster="a", backend="etcd", check="even-voters"}', values: 1x70}
  - {series: 'quorate_check_status{cluster="a", backend="etcd", check="auth"}', values: 3x70}
  - {series: 'quorate_check_status{cluster="a", backend="etcd", check="alarms"}', values: 0x70}
  alert_rule_test:
  - alertname: QuorateSlowDisk
    eval_time: 10m
    exp_alerts:
    - exp_labels: {cluster: a, backend: etcd, severity: warning}
      exp_annotations:
        summary: 'The log of a member of a is synced too slowly.'
        runbook_url: http://127.0.0.1:9479/runbooks/slow-disk
  - alertname: QuorateCertificateDue
    eval_time: 10m
    exp_alerts:
    - exp_labels: {cluster: a, backend: etcd, severity: critical}
      exp_annotations:
        summary: 'A certificate of a must be renewed.'
        runbook_url: http://127.0.0.1:9479/runbooks/expired-certificates
  - alertname: QuorateBackupTooOld
    eval_time: 10m
    exp_alerts:
    - exp_labels: {cluster: a, backend: etcd, severity: warning}
      exp_annotations:
        summary: 'a has no recent, valid backup.'
        runbook_url: http://127.0.0.1:9479/runbooks/take-snapshots
  - alertname: QuorateDrillOverdue
    eval_time: 60m
    exp_alerts:
    - exp_labels: {backend: etcd, severity: warning}
      exp_annotations:
        summary: 'No recent recovery drill of etcd has passed.'
        runbook_url: http://127.0.0.1:9479/runbooks/recovery-drill
  - alertname: QuorateMembersChanged
    eval_time: 1m
    exp_alerts:
    - exp_labels: {cluster: a, backend: etcd, severity: critical}
      exp_annotations:
        summary: 'The members of a are not those of its baseline.'
        runbook_url: http://127.0.0.1:9479/runbooks/baseline-changed
  - alertname: QuorateCriticalFinding
    eval_time: 5m
    exp_alerts:
    - exp_labels: {cluster: a, backend: etcd, check: db-quota, severity: critical}
      exp_annotations:
        summary: 'The check db-quota of a has a critical finding.'
        runbook_url: http://127.0.0.1:9479/runbooks/db-quota?backend=etcd
  - alertname: QuorateWarningFinding
    eval_time: 30m
    exp_alerts:
    - exp_labels: {cluster: a, backend: etcd, check: even-voters, severity: warning}
      exp_annotations:
        summary: 'The check even-voters of a has a warning.'
        runbook_url: http://127.0.0.1:9479/runbooks/even-voters?backend=etcd

- name: a probe fails, and then the exporter is gone
  interval: 1m
  input_series:
  - {series: 'quorate_quorum_state{cluster="a", backend="etcd", state="healthy"}', values: 1x10 stale}
  - {series: 'up{job="quorate", instance="b"}', values: 0x30}
  alert_rule_test:
  - alertname: QuorateProbeFails
    eval_time: 5m
    exp_alerts:
    - exp_labels: {job: quorate, instance: b, severity: warning}
      exp_annotations:
        summary: 'Prometheus gets no result for b.'
        runbook_url: http://127.0.0.1:9479/runbooks/no-monitoring-data
  - {alertname: QuorateNoData, eval_time: 10m}
  - {alertname: QuorateProbeFails, eval_time: 17m}
  - alertname: QuorateNoData
    eval_time: 17m
    exp_alerts:
    - exp_labels: {severity: critical}
      exp_annotations:
        summary: 'Prometheus has no result of quorate for any cluster.'
        runbook_url: http://127.0.0.1:9479/runbooks/no-monitoring-data

- name: results that are old or undecided, and a file that is refused
  interval: 1m
  input_series:
  - {series: 'quorate_quorum_state{cluster="a", backend="etcd", state="healthy"}', values: 1x40}
  - {series: 'quorate_cluster_status{cluster="a", backend="etcd"}', values: 3x40}
  - {series: 'quorate_last_run_timestamp_seconds{cluster="a", backend="etcd"}', values: 0x40}
  - {series: 'quorate_exporter_reload_successful{instance="x"}', values: 1 0x10}
  - {series: 'quorate_exporter_results_withheld_total{instance="x"}', values: 0+5x20 100x20}
  alert_rule_test:
  - {alertname: QuorateResultOld, eval_time: 15m}
  - alertname: QuorateResultOld
    eval_time: 21m
    exp_alerts:
    - exp_labels: {cluster: a, backend: etcd, severity: warning}
      exp_annotations:
        summary: 'The last check of a is more than 15 minutes old.'
        runbook_url: http://127.0.0.1:9479/runbooks/no-monitoring-data
  - alertname: QuorateCheckUndecided
    eval_time: 30m
    exp_alerts:
    - exp_labels: {cluster: a, backend: etcd, severity: warning}
      exp_annotations:
        summary: 'The check of a lacks data that could hide a problem.'
        runbook_url: http://127.0.0.1:9479/runbooks/no-monitoring-data
  - alertname: QuorateOverloaded
    eval_time: 15m
    exp_alerts:
    - exp_labels: {instance: x, severity: warning}
      exp_annotations:
        summary: 'The exporter x is too busy to judge all its clusters.'
        runbook_url: http://127.0.0.1:9479/runbooks/no-monitoring-data
  - {alertname: QuorateOverloaded, eval_time: 30m}
  - alertname: QuorateReloadFailed
    eval_time: 6m
    exp_alerts:
    - exp_labels: {instance: x, severity: warning}
      exp_annotations:
        summary: 'The exporter x has refused a changed file, and would not start with it.'
        runbook_url: http://127.0.0.1:9479/runbooks/no-monitoring-data

- name: autopilot removes a server that has failed
  interval: 1m
  input_series:
  - {series: 'quorate_quorum_state{cluster="a", backend="consul", state="healthy"}', values: 1x90}
  - {series: 'quorate_quorum_voters{cluster="a", backend="consul"}', values: 3 2x90}
  - {series: 'quorate_quorum_failures_until_stuck{cluster="a", backend="consul"}', values: 1 0x90}
  alert_rule_test:
  - alertname: QuorateVoterRemoved
    eval_time: 3m
    exp_alerts:
    - exp_labels: {cluster: a, backend: consul, severity: warning}
      exp_annotations:
        summary: 'a has fewer voters than within the last hour.'
        runbook_url: http://127.0.0.1:9479/runbooks/consul-replace-member
  - {alertname: QuorateVoterRemoved, eval_time: 62m}
  - alertname: QuorateNoFailureTolerated
    eval_time: 90m
    exp_alerts:
    - exp_labels: {cluster: a, backend: consul, severity: critical}
      exp_annotations:
        summary: 'The next failure stops all writes to a.'
        runbook_url: http://127.0.0.1:9479/runbooks/consul-replace-member
