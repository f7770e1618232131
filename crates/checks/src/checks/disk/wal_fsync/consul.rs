//! wal-fsync for Consul and Vault, which measure appends to the log.

use crate::checks::consul_helpers::need_raft_metrics;
use crate::facts::{
    CommonFacts, ConsulFacts, ConsulMetrics, ConsulSettings, Member, Observed, VaultFacts, VaultState,
};
use crate::finding::{Fix, Outcome, Problem, Severity, Value, each_member};
use crate::policy::{Limit, Policy, Threshold};

pub(super) const APPEND_WARN: Threshold = Threshold {
    key: "log_append_mean_warn",
    default: Limit::Millis(10.0),
    source: "our own, as etcd's limit for fsync; Consul's documentation only says to watch the trend",
};

/// The mean of fewer appends does not describe the disk.
const MIN_APPENDS: u64 = 3;

/// The remedy for a slow log disk.
pub(in crate::checks::disk) const SLOW_LOG_DISK: Fix = Fix::new(
    "Put data_dir on its own SSD, move other disk writers elsewhere, and measure the disk with `quorate probe disk DIR`.",
);

pub(super) fn judge(consul: &ConsulFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    judge_appends(
        consul
            .responding_members(facts)
            .map(|(member, native)| (member, &native.metrics, native.settings.known())),
        policy,
    )
}

/// By default, a standby does not show its metrics.
pub(super) fn judge_vault(vault: &VaultFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let shown = vault
        .list_answers(facts)
        .filter(|(_, server)| server.state == VaultState::Active || server.metrics.known().is_some());
    judge_appends(shown.map(|(member, server)| (member, &server.metrics, None)), policy)
}

fn judge_appends<'a>(
    members: impl Iterator<Item = (&'a Member, &'a Observed<ConsulMetrics>, Option<&'a ConsulSettings>)>,
    policy: &Policy,
) -> Outcome {
    let warn = policy.value(&APPEND_WARN);
    let mut idle = 0_usize;

    let mut tally = each_member(members, Severity::Warning, |(_, metrics, settings), tally| {
        let Some(metrics) = need_raft_metrics(metrics, tally) else { return };
        if metrics.log_sync_sample().is_none() && !metrics.has_writes() {
            idle += 1;
            return;
        }
        let Some((metric, sample)) =
            tally.need_published("the latency of its log", metrics.log_sync_sample())
        else {
            return;
        };
        let lease = settings.and_then(|settings| settings.lease_ms);
        let values = vec![
            ("mean", Value::Millis(sample.mean)),
            ("slowest", Value::Millis(sample.max)),
            ("samples", Value::Count(sample.count)),
            ("metric", Value::from(metric)),
            ("store", Value::from(log_store_name(settings, metrics))),
        ];
        let message = if lease.is_some_and(|lease| sample.max > lease / 2.0) {
            "an append to the log ({store}) took {slowest}, more than half of the leader lease ({lease}): a delay as \
             long as the lease makes the leader step down"
        } else if sample.mean > warn && sample.count < MIN_APPENDS {
            let slowest = Value::Millis(sample.max).to_text();
            let missing = format!(
                "the latency of its log: an append took {slowest}, but there were too few for a result"
            );
            return tally.add_gap(missing, Severity::Warning);
        } else if sample.mean > warn {
            "average append latency of the log ({store}) is {mean} (limit {limit}); the slowest of {samples} appends \
             took {slowest}"
        } else {
            return tally.keep_nearest(sample.mean, values);
        };
        tally.add_problem(
            Problem::new(Severity::Warning, message)
                .with_value("limit", Value::Millis(warn))
                .with_value("lease", Value::Millis(lease.unwrap_or_default()))
                .with_values(values),
        );
    });
    tally.add_evidence("servers_that_wrote_nothing", idle);
    tally.into_outcome()
}

/// The type of log store: from the metrics it publishes, else from its settings.
fn log_store_name(settings: Option<&ConsulSettings>, metrics: &ConsulMetrics) -> &'static str {
    let mut names = metrics.samples.keys().chain(metrics.gauges.keys()).chain(metrics.counters.keys());
    let configured = settings.and_then(|settings| settings.log_store.as_deref());
    if names.clone().any(|name| name.starts_with("raft.boltdb.")) {
        "BoltDB"
    } else if names.any(|name| name.starts_with("raft.wal.")) {
        "WAL"
    } else {
        match configured {
            Some("wal") => "WAL",
            Some("boltdb") => "BoltDB",
            _ => "unknown store",
        }
    }
}
