//! Consul's `agent/metrics` and Vault's `sys/metrics`: one complete interval of ten seconds. Names carry a prefix and, unless `disable_hostname` is set,
//! the host's name in gauges: `consul.myhost.autopilot.healthy`. They are known by their ends.

use crate::facts::activity::{self, Counter, Reading, Stage};
use crate::facts::{
    CommonFacts, ConsulMetrics, Member, MetricSample, SyncLatency, Trouble, TroubleKind, Window,
};
use serde::Deserialize;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// Length of an interval: go-metrics' `NewInmemSink(10*time.Second, …)` in Consul's lib/telemetry.go.
pub(crate) const INTERVAL_SECONDS: f64 = 10.0;

const GAUGES: &[&str] = &[
    "agent.tls.cert.expiry",
    "autopilot.failure_tolerance",
    "autopilot.healthy",
    "expire.num_leases",
    "mesh.active-root-ca.expiry",
    "mesh.active-signing-ca.expiry",
    "raft.boltdb.freePageBytes",
    "raft.boltdb.freelistBytes",
    "raft.fsm.lastRestoreDuration",
    "raft.leader.oldestLogAge",
    "runtime.sys_bytes",
    "system.licenseExpiration",
];

const COUNTERS: &[&str] = &[
    "client.rpc.exceeded",
    "client.rpc.failed",
    "leaf-certs.cert.renewal_failure",
    "raft.logstore.verifier.read_checksum_failures",
    "raft.logstore.verifier.write_checksum_failures",
    "raft.state.candidate",
    "raft.state.leader",
    "raft.transition.heartbeat_timeout",
    "raft.transition.leader_lease_timeout",
    "raft.wal.log_appends",
    "raft.wal.log_entries_written",
    "raft.wal.tail_truncations",
    "rpc.rate_limit.exceeded",
];

const SAMPLES: &[&str] = &[
    "raft.boltdb.logsPerBatch",
    "raft.boltdb.storeLogs",
    "raft.boltdb.writeCapacity",
    "raft.commitTime",
    "raft.fsm.apply",
    "raft.leader.dispatchLog",
    "raft.leader.lastContact",
    "raft.rpc.appendEntries.storeLogs",
    "raft.rpc.installSnapshot",
    "raft.thread.fsm.saturation",
    "raft.thread.main.saturation",
    "runtime.gc_pause_ns",
];

/// A leader has the first, a follower the second.
const SYNCS: &[&str] = &["raft.leader.dispatchLog", "raft.rpc.appendEntries.storeLogs"];
/// Told once for each peer, by a label.
const HEARTBEAT: &str = "raft.replication.heartbeat";
/// The timers of the Raft library.
const TIMERS: [(Stage, &str); 7] = [
    (Stage::Quorum, "raft.commitTime"),
    (Stage::Sync, SYNCS[0]),
    (Stage::Sync, SYNCS[1]),
    (Stage::Heartbeat, HEARTBEAT),
    (Stage::Append, "raft.replication.appendEntries.rpc"),
    (Stage::Apply, "raft.fsm.apply"),
    (Stage::Apply, "raft.fsm.applyBatch"),
];

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct MetricsPage<'a> {
    pub(crate) timestamp: String,
    #[serde(borrow, default)]
    pub(crate) gauges: Vec<Gauge<'a>>,
    #[serde(borrow, default)]
    pub(crate) counters: Vec<Sample<'a>>,
    #[serde(borrow)]
    pub(crate) samples: Vec<Sample<'a>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Gauge<'a> {
    #[serde(borrow)]
    pub(crate) name: Cow<'a, str>,
    /// NaN if the server has no value, such as a follower for a metric of leaders.
    #[serde(default, deserialize_with = "super::number")]
    pub(crate) value: Option<f64>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Sample<'a> {
    #[serde(borrow)]
    pub(crate) name: Cow<'a, str>,
    pub(crate) count: u64,
    #[serde(default, deserialize_with = "super::number")]
    pub(crate) sum: Option<f64>,
    #[serde(default, deserialize_with = "super::number")]
    min: Option<f64>,
    #[serde(deserialize_with = "super::number")]
    max: Option<f64>,
    #[serde(deserialize_with = "super::number")]
    mean: Option<f64>,
    #[serde(borrow, default)]
    pub(crate) labels: BTreeMap<Cow<'a, str>, Cow<'a, str>>,
}

impl Sample<'_> {
    /// In permissive mode, Consul counts the requests above a limit, and serves them.
    fn is_permissive(&self) -> bool {
        self.labels.get("mode").is_some_and(|mode| mode == "permissive")
    }
}

impl MetricsPage<'_> {
    /// Adds the timers of Raft, and the system's own `timers`.
    pub(crate) fn add_timers(
        &self,
        timers: &[(Stage, &'static str)],
        facts: &CommonFacts,
        reading: &mut Reading,
    ) {
        for sample in &self.samples {
            let is_known =
                |(_, name): &&(Stage, &'static str)| find_known_name(&sample.name, &[name]).is_some();
            let Some((stage, _)) = TIMERS.iter().chain(timers).find(is_known) else { continue };
            let peer = sample
                .labels
                .get("peer_id")
                .map(|id| facts.find_member(id).map_or_else(|| id.to_string(), Member::label));
            reading.add_time(*stage, peer, sample.count as f64, sample.sum.unwrap_or_default() / 1000.0);
        }
    }

    /// The reading has no requests yet, because each system names them in its own way.
    pub(crate) fn start_reading(
        &self,
        gauges: &[(activity::Gauge, &'static str)],
        counters: &[(Counter, &'static str)],
    ) -> Reading {
        let mut reading =
            Reading { interval: Some((self.timestamp.clone(), INTERVAL_SECONDS)), ..Reading::default() };
        for found in &self.gauges {
            let known = gauges.iter().find(|(_, name)| find_known_name(&found.name, &[name]).is_some());
            reading.gauges.extend(known.zip(found.value).map(|((gauge, _), value)| (*gauge, value)));
        }
        for sample in self.counters.iter().chain(&self.samples) {
            let is = |names: &[&'static str]| find_known_name(&sample.name, names).is_some();
            let sum = sample.sum.unwrap_or_default();
            let counter = counters
                .iter()
                .find(|(_, name)| is(&[name]) && !sample.is_permissive())
                .map(|(counter, _)| *counter);
            let part =
                ["mount_point", "name", "limit_type"].iter().find_map(|label| sample.labels.get(*label));
            if let Some((counter, part)) = counter.zip(part) {
                *reading.counter_parts.entry((counter, part.to_string())).or_default() += sum;
            }
            let mut count = |counter, amount: f64| *reading.counters.entry(counter).or_default() += amount;
            counter.into_iter().for_each(|counter| count(counter, sum));
            if is(SYNCS) {
                count(Counter::Syncs, sample.count as f64);
                count(Counter::SyncSeconds, sum / 1000.0);
            }
        }
        reading
    }
}

pub(crate) fn parse_metrics(body: &[u8]) -> Result<ConsulMetrics, Trouble> {
    if body.starts_with(b"{\"error\"") {
        return Err(Trouble::new(TroubleKind::ServerError, String::from_utf8_lossy(body).into_owned()));
    }
    let page: MetricsPage<'_> = super::parse_answer(body, "the page of metrics", "the server")?;
    let mut metrics = ConsulMetrics { interval: page.timestamp, ..ConsulMetrics::default() };
    for gauge in page.gauges {
        if let (Some(name), Some(value)) = (find_known_name(&gauge.name, GAUGES), gauge.value) {
            metrics.gauges.insert(name.to_owned(), value);
        }
    }
    for counter in page.counters.iter().filter(|counter| !counter.is_permissive()) {
        if let (Some(name), Some(sum)) = (find_known_name(&counter.name, COUNTERS), counter.sum) {
            *metrics.counters.entry(name.to_owned()).or_default() += sum;
        }
    }
    for sample in page.samples {
        let Some(mean) = sample.mean else { continue };
        let min = sample.min.unwrap_or(mean);
        let max = sample.max.unwrap_or(mean);
        let sampled = MetricSample { count: sample.count, min, mean, max };
        if let Some(name) = find_known_name(&sample.name, SAMPLES) {
            metrics.samples.insert(name.to_owned(), sampled);
        } else if let (Some(_), Some(peer)) =
            (find_known_name(&sample.name, &[HEARTBEAT]), sample.labels.get("peer_id"))
        {
            metrics.heartbeats.insert(peer.clone().into_owned(), sampled);
        }
    }
    Ok(metrics)
}

/// The known name that `name` ends with after a dot.
pub(crate) fn find_known_name(name: &str, names: &[&'static str]) -> Option<&'static str> {
    names.iter().find(|known| name.strip_suffix(**known).is_some_and(|before| before.ends_with('.'))).copied()
}

/// The slowest write of the log in the interval; `None` when nothing was written. One interval has no percentiles.
pub(crate) fn sync_latency(metrics: &ConsulMetrics) -> Option<SyncLatency> {
    let (_, sample) = metrics.log_sync_sample()?;
    Some(SyncLatency {
        p99_low_ms: sample.max,
        p99_high_ms: Some(sample.max),
        p99_ms: None,
        slowest_only: true,
        samples: sample.count,
        mean_ms: sample.mean,
        over_100ms: if sample.max > 100.0 { 1.0 / sample.count as f64 } else { 0.0 },
        window: Window::LastInterval { seconds: INTERVAL_SECONDS },
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE: &str = r#"{"Timestamp":"2026-11-24 20:52:10 +0000 UTC",
        "Gauges":[{"Name":"consul.my.host.autopilot.healthy","Value":1,"Labels":{}},
                  {"Name":"consul.autopilot.failure_tolerance","Value":"NaN","Labels":{}},
                  {"Name":"consul.raft.leader.oldestLogAge","Value":null,"Labels":{}},
                  {"Name":"consul.notautopilot.healthyx","Value":3,"Labels":{}}],
        "Points":[],
        "Counters":[{"Name":"consul.raft.state.candidate","Count":2,"Rate":0.2,"Sum":2,"Min":1,"Max":1,"Mean":1,"Stddev":0,"Labels":{}}],
        "Samples":[{"Name":"consul.raft.rpc.appendEntries.storeLogs","Count":3,"Rate":1,"Sum":6,"Min":1,"Max":3,"Mean":2,"Stddev":1,"Labels":{}},
            {"Name":"consul.raft.replication.heartbeat.a","Count":3,"Mean":9,"Max":9,"Labels":{}},
            {"Name":"consul.raft.replication.heartbeat","Count":3,"Mean":0.5,"Max":1,"Labels":{"peer_id":"a"}}]}"#;

    #[test]
    fn names_are_known_by_their_ends_and_nan_is_no_number() {
        let metrics = parse_metrics(PAGE.as_bytes()).expect("a page");
        assert_eq!(metrics.gauges.iter().collect::<Vec<_>>(), [(&"autopilot.healthy".to_owned(), &1.0)]);
        assert_eq!(metrics.counters["raft.state.candidate"], 2.0);
        let beats: Vec<_> =
            metrics.heartbeats.iter().map(|(peer, s)| (peer.as_str(), s.mean, s.max)).collect();
        assert_eq!(beats, [("a", 0.5, 1.0)]);
        let sync = sync_latency(&metrics).expect("something was written");
        assert_eq!((sync.p99_low_ms, sync.samples, sync.slowest_only), (3.0, 3, true));
    }

    #[test]
    fn other_pages_are_not_taken_for_metrics() {
        for (body, kind) in [
            ("{\"error\":\"no data\"}", TroubleKind::ServerError),
            ("<html>", TroubleKind::WrongService),
            ("{\"Gauges\":[{\"Name\":\"consul.a\",\"Value\":NaN}]}", TroubleKind::Garbage),
            ("", TroubleKind::Garbage),
        ] {
            assert_eq!(parse_metrics(body.as_bytes()).map_err(|t| t.kind), Err(kind), "{body}");
        }
    }
}
