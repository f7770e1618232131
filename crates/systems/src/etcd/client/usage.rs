//! etcd's metrics in the common terms.

use super::http_pages::require_page;
use super::{Etcd, parse_address};
use crate::backend::usage::{AskedMember, ScanDepth, UsageSource};
use crate::error::ErrorChain;
use crate::facts::Quota;
use crate::facts::activity::{Counter, Gauge, Reading, RequestTotals, Stage, StoredKeys, Topic, Writes};
use crate::format::prometheus::PrometheusPage;
use crate::transport::Deadline;
use async_trait::async_trait;
use std::time::Duration;

const GAUGES: [(Gauge, &str); 9] = [
    (Gauge::DataBytes, "etcd_mvcc_db_total_size_in_use_in_bytes"),
    (Gauge::FileBytes, "etcd_mvcc_db_total_size_in_bytes"),
    (Gauge::Keys, "etcd_debugging_mvcc_keys_total"),
    (Gauge::Watches, "etcd_debugging_mvcc_watcher_total"),
    (Gauge::Queued, "etcd_server_proposals_pending"),
    (Gauge::HeapBytes, "go_memstats_heap_inuse_bytes"),
    (Gauge::Goroutines, "go_goroutines"),
    (Gauge::OpenFiles, "process_open_fds"),
    (Gauge::OpenFilesLimit, "process_max_fds"),
];
const COUNTERS: [(Counter, &str); 9] = [
    (Counter::SlowRequests, "etcd_server_slow_apply_total"),
    (Counter::Commits, "etcd_server_proposals_applied_total"),
    (Counter::WrittenBytes, "etcd_disk_wal_write_bytes_total"),
    (Counter::SentBytes, "etcd_network_client_grpc_sent_bytes_total"),
    (Counter::WatchEvents, "etcd_debugging_mvcc_events_total"),
    (Counter::Expiries, "etcd_debugging_server_lease_expired_total"),
    (Counter::Syncs, "etcd_disk_wal_fsync_duration_seconds_count"),
    (Counter::SyncSeconds, "etcd_disk_wal_fsync_duration_seconds_sum"),
    (Counter::CpuSeconds, "process_cpu_seconds_total"),
];
/// Histograms, with the factor to seconds.
const TIMERS: [(Stage, &str, f64); 5] = [
    (Stage::Sync, "etcd_disk_wal_fsync_duration_seconds", 1.0),
    (Stage::Apply, "etcd_server_apply_duration_seconds", 1.0),
    (Stage::Scan, "etcd_server_range_duration_seconds", 1.0),
    (Stage::DatabaseCommit, "etcd_disk_backend_commit_duration_seconds", 1.0),
    (Stage::Compaction, "etcd_debugging_mvcc_db_compaction_pause_duration_milliseconds", 0.001),
];
/// A client cancels a request that it no longer needs.
const HARMLESS_CODES: [&str; 2] = ["OK", "Canceled"];

#[async_trait(?Send)]
impl UsageSource for Etcd {
    async fn read_metrics(&self, at: AskedMember<'_>, deadline: Deadline) -> Result<Reading, ErrorChain> {
        let url =
            self.declared_metrics_url(&parse_address(at.endpoint)?).unwrap_or_else(|| at.endpoint.to_owned());
        let http = self.connection.open_http()?;
        let page = http.get_matching_lines(&format!("{url}/metrics"), is_used, deadline).await;
        let page = require_page(page)?;
        Ok(parse_reading(&String::from_utf8_lossy(&page.body)))
    }

    async fn watch_writes(
        &self,
        at: AskedMember<'_>,
        window: Duration,
        deadline: Deadline,
    ) -> Option<Result<Writes, ErrorChain>> {
        Some(self.count_writes(at.endpoint, window, deadline).await.map_err(ErrorChain::from))
    }

    async fn measure_keys(
        &self,
        at: AskedMember<'_>,
        depth: ScanDepth,
        deadline: Deadline,
    ) -> Result<StoredKeys, ErrorChain> {
        match depth {
            ScanDepth::Sample => self.sample_keys(at, deadline).await,
            ScanDepth::Quick | ScanDepth::All => self.count_keys(at, depth == ScanDepth::All, deadline).await,
        }
    }
}

/// Most lines are buckets, or count errors that never occurred.
fn is_used(line: &[u8]) -> bool {
    !line.starts_with(b"#") && !line.ends_with(b"} 0") && memchr::memmem::find(line, b"_bucket{").is_none()
}

fn parse_reading(text: &str) -> Reading {
    let page = PrometheusPage::parse(text, |_| true);
    let mut reading = Reading {
        gauges: GAUGES.iter().filter_map(|(gauge, name)| Some((*gauge, page.first_value(name)?))).collect(),
        counters: COUNTERS
            .iter()
            .filter_map(|(counter, name)| Some((*counter, page.first_value(name)?)))
            .collect(),
        ..Reading::default()
    };
    let subtract = |all, part| Some((page.first_value(all)? - page.first_value(part)?).max(0.0));
    let quota = match page.first_value("etcd_server_quota_backend_bytes").map(Quota::from_setting) {
        Some(Quota::Bytes(bytes)) => Some(bytes as f64),
        Some(Quota::Disabled) | None => None,
    };
    let derived = [
        (Gauge::MemoryBytes, subtract("go_memstats_sys_bytes", "go_memstats_heap_released_bytes")),
        (
            Gauge::Sessions,
            subtract("etcd_debugging_lease_granted_total", "etcd_debugging_lease_revoked_total"),
        ),
        (Gauge::QuotaBytes, quota),
    ];
    reading.gauges.extend(derived.into_iter().filter_map(|(gauge, value)| Some((gauge, value?))));
    add_requests(&page, &mut reading);
    add_timers(&page, &mut reading);
    reading
}

fn add_timers(page: &PrometheusPage<'_>, reading: &mut Reading) {
    for (stage, name, factor) in TIMERS {
        if let [Some(count), Some(sum)] =
            ["count", "sum"].map(|part| page.sum_values(&format!("{name}_{part}")))
        {
            reading.add_time(stage, None, count, sum * factor);
            reading.counters.extend((stage == Stage::Apply).then_some((Counter::AppliedEntries, count)));
        }
    }
    // Since 3.7, with the wait for the quorum.
    let [counts, sums] = ["count", "sum"]
        .map(|part| page.sum_by_label(&format!("etcd_server_request_duration_seconds_{part}"), "type"));
    for (kind, count) in counts {
        let stage = if matches!(kind.as_str(), "Range" | "ReadonlyTxn") { Stage::Read } else { Stage::Write };
        reading.add_time(stage, None, count, sums.get(&kind).copied().unwrap_or_default());
    }
}

fn add_requests(page: &PrometheusPage<'_>, reading: &mut Reading) {
    for (method, count) in page.sum_by_label("grpc_server_started_total", "grpc_method") {
        reading.requests.insert(method, RequestTotals { count, ..RequestTotals::default() });
    }
    // A stream ends with an error whenever its client leaves.
    for sample in page.samples_of("grpc_server_handled_total") {
        if let [Some("unary"), Some(method), Some(code)] =
            ["grpc_type", "grpc_method", "grpc_code"].map(|name| sample.label(name))
            && !HARMLESS_CODES.contains(&code)
            && sample.value.is_finite()
        {
            reading
                .requests
                .entry(method.to_owned())
                .or_default()
                .failed
                .insert(code.to_owned(), sample.value);
        }
    }
    // Since 3.5. Every member executes every write.
    let [counts, sums] = ["count", "sum"].map(|part| {
        let mut by_kind = page.sum_by_label(&format!("etcd_server_apply_duration_seconds_{part}"), "op");
        by_kind.extend(
            page.sum_values(&format!("etcd_server_range_duration_seconds_{part}"))
                .map(|sum| ("Range".to_owned(), sum)),
        );
        by_kind
    });
    reading.lacks = match (counts.is_empty(), page.sum_values("etcd_server_range_duration_seconds_count")) {
        (true, _) => Some((Topic::Timing, "etcd publishes them since 3.5")),
        (false, None) if reading.requests.contains_key("Range") => {
            Some((Topic::Timing, "etcd times reads since 3.6"))
        }
        (false, _) => None,
    };
    for (kind, timed) in counts {
        let seconds = sums.get(&kind).copied().unwrap_or_default();
        let totals = reading
            .requests
            .entry(if kind == "Compaction" { "Compact".to_owned() } else { kind })
            .or_default();
        (totals.timed, totals.seconds) = (timed, seconds);
    }
}
