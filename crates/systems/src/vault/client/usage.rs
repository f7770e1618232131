//! Vault's metrics and data in the common terms.

use super::Vault;
use super::query::{METRICS, fetch_metrics};
use crate::backend::hashicorp::metrics::{MetricsPage, Sample, find_known_name};
use crate::backend::hashicorp::{fetch_unnamed_snapshot, parse_answer};
use crate::backend::snapshots::SnapshotSource;
use crate::backend::usage::{AskedMember, ScanDepth, UsageSource};
use crate::error::ErrorChain;
use crate::facts::activity::{Counter, Gauge, Reading, Stage, StoredKeys};
use crate::facts::{CommonFacts, Trouble};
use crate::offline::vault::verify_archive;
use crate::transport::Deadline;
use async_trait::async_trait;

const TIMERS: [(Stage, &str); 4] = [
    (Stage::Request, "core.handle_request"),
    (Stage::Token, "core.check_token"),
    (Stage::Audit, "audit.log_request"),
    (Stage::Write, "barrier.put"),
];
const GAUGES: [(Gauge, &str); 5] = [
    (Gauge::IrrevocableLeases, "expire.num_irrevocable_leases"),
    (Gauge::Sessions, "expire.num_leases"),
    (Gauge::Queued, "core.in_flight_requests"),
    (Gauge::HeapBytes, "runtime.alloc_bytes"),
    (Gauge::Goroutines, "runtime.num_goroutines"),
];
const COUNTERS: [(Counter, &str); 8] = [
    (Counter::Grants, "token.creation"),
    (Counter::Grants, "secret.lease.creation"),
    (Counter::Commits, "raft.apply"),
    (Counter::WrittenBytes, "raft.boltdb.logBatchSize"),
    (Counter::WrittenBytes, "raft.wal.log_entry_bytes_written"),
    (Counter::Refusals, "quota.rate_limit.violation"),
    (Counter::Refusals, "quota.lease_count.violation"),
    (Counter::Expiries, "expire.lease_expiration"),
];
/// The name, the kind, and whether it is a part of another kind.
const REQUESTS: [(&str, &str, bool); 3] = [
    ("core.handle_request", "request", false),
    ("core.handle_login_request", "login", false),
    ("audit.log_request", "entry in the audit log", true),
];

#[async_trait(?Send)]
impl UsageSource for Vault {
    async fn read_metrics(&self, at: AskedMember<'_>, deadline: Deadline) -> Result<Reading, ErrorChain> {
        let read = async {
            let body = fetch_metrics(&self.open_api(at.endpoint)?, deadline).await?;
            Ok(to_reading(&parse_answer(&body, METRICS, "Vault")?, &at.facts.common))
        };
        read.await.map_err(Trouble::without_kind)
    }

    async fn measure_keys(
        &self,
        at: AskedMember<'_>,
        depth: ScanDepth,
        deadline: Deadline,
    ) -> Result<StoredKeys, ErrorChain> {
        let source = fetch_unnamed_snapshot(
            self,
            at.endpoint,
            SnapshotSource::Cluster,
            depth == ScanDepth::All,
            deadline,
        )
        .await?;
        let read = tokio::task::spawn_blocking(move || verify_archive(&source)).await;
        Ok(StoredKeys { is_complete: true, is_estimate: false, keys: read??.entries })
    }
}

fn to_reading(page: &MetricsPage<'_>, facts: &CommonFacts) -> Reading {
    let mut reading = page.start_reading(&GAUGES, &COUNTERS);
    page.add_timers(&TIMERS, facts, &mut reading);
    page.samples.iter().for_each(|sample| add_request(sample, &mut reading));
    for failed in page
        .counters
        .iter()
        .filter(|counter| find_known_name(&counter.name, &["core.response_status_code"]).is_some())
    {
        // A standby answers its health with 429, and a missing key is no fault.
        if let Some(code) = failed.labels.get("code").filter(|code| code.starts_with('5') || *code == "403") {
            let requests = reading.requests.entry("request".to_owned()).or_default();
            *requests.failed.entry(format!("HTTP {code}")).or_default() += failed.sum.unwrap_or_default();
        }
    }
    reading
}

/// A route is `vault.route.OPERATION.MOUNT`, with hyphens for the slashes of the mount.
fn add_request(sample: &Sample<'_>, reading: &mut Reading) {
    let known = REQUESTS.iter().find(|(name, ..)| find_known_name(&sample.name, &[name]).is_some());
    let route = sample.name.split_once(".route.").and_then(|(_, rest)| rest.split_once('.'));
    let (kind, is_detail) = match (known, route) {
        (Some((_, kind, is_detail)), _) => ((*kind).to_owned(), *is_detail),
        // quorate's own requests are reads of sys/.
        (None, Some((operation, mount)))
            if operation != "rollback" && (operation, mount) != ("read", "sys-") =>
        {
            (format!("{operation} {}/", mount.trim_end_matches('-')), true)
        }
        _ => return,
    };
    let totals = reading.requests.entry(kind).or_default();
    totals.is_detail = is_detail;
    totals.count += sample.count as f64;
    totals.timed += sample.count as f64;
    totals.seconds += sample.sum.unwrap_or_default() / 1000.0;
}
