//! Consul's metrics, settings and data in the common terms.

use super::Consul;
use super::connect::ServerConnection;
use super::metrics::{MetricsPage, Sample, find_known_name};
use super::parse::{parse_duration_ms, parse_json};
use crate::backend::hashicorp::fetch_unnamed_snapshot;
use crate::backend::snapshots::SnapshotSource;
use crate::backend::usage::{AskedMember, FurtherSettings, UsageSource};
use crate::facts::activity::{Counter, Gauge, KeyTotals, Reading, StoredKeys};
use crate::facts::{ConsulSnapshot, Trouble};
use crate::format::prefixes::PrefixTally;
use crate::offline::consul::verify_archive;
use crate::transport::Deadline;
use async_trait::async_trait;
use serde_json::Value;
use std::collections::BTreeMap;

const GAUGES: [(Gauge, &str); 6] = [
    (Gauge::Sessions, "session_ttl.active"),
    (Gauge::Keys, "state.kv_entries"),
    (Gauge::Services, "state.service_instances"),
    (Gauge::Watches, "rpc.queries_blocking"),
    (Gauge::HeapBytes, "runtime.alloc_bytes"),
    (Gauge::Goroutines, "runtime.num_goroutines"),
];
const COUNTERS: [(Counter, &str); 6] = [
    (Counter::Commits, "raft.apply"),
    (Counter::WrittenBytes, "raft.boltdb.logBatchSize"),
    (Counter::WrittenBytes, "raft.wal.log_entry_bytes_written"),
    (Counter::Connects, "rpc.accept_conn"),
    (Counter::Refusals, "client.rpc.exceeded"),
    (Counter::Refusals, "rpc.rate_limit.exceeded"),
];
/// The leader times them, with the wait for the quorum.
const TIMED_REQUESTS: &[&str] = &[
    "kvs.apply",
    "txn.apply",
    "txn.read",
    "catalog.register",
    "catalog.deregister",
    "session.apply",
    "session.renew",
    "acl.login",
    "acl.logout",
    "acl.token.upsert",
    "acl.token.delete",
    "config_entry.apply",
    "intention.apply",
    "prepared-query.execute",
];
const SERVICE_QUERIES: &[&str] = &["health.service.query", "catalog.service.query"];
const MAX_SETTINGS: usize = 1000;

impl Consul {
    async fn fetch_page(&self, endpoint: &str, path: &str, deadline: Deadline) -> Result<Vec<u8>, Trouble> {
        Ok(ServerConnection::open(self, endpoint)?.api().get_ok(path, deadline).await?.body)
    }
}

#[async_trait(?Send)]
impl UsageSource for Consul {
    async fn read_metrics(&self, at: AskedMember<'_>, deadline: Deadline) -> Result<Reading, String> {
        let body = self
            .fetch_page(at.endpoint, "agent/metrics", deadline)
            .await
            .map_err(|trouble| super::query::explain_missing_metrics(&trouble))?;
        parse_json(&body, "the page of metrics")
            .map(|page| to_reading(&page))
            .map_err(|trouble| trouble.to_string())
    }

    async fn read_settings(
        &self,
        at: AskedMember<'_>,
        deadline: Deadline,
    ) -> Result<FurtherSettings, String> {
        let body = self.fetch_page(at.endpoint, "agent/self", deadline).await;
        let agent: Value =
            body.and_then(|body| parse_json(&body, "agent/self")).map_err(|trouble| trouble.to_string())?;
        let config = &agent["DebugConfig"];
        let limit = |name: &str| config[name].as_u64().filter(|limit| *limit > 0);
        let mut values = BTreeMap::new();
        flatten_settings("", config, &mut values);
        Ok(FurtherSettings {
            heap: None,
            values,
            client_limit: limit("HTTPMaxConnsPerClient"),
            peer_limit: limit("RPCMaxConnsPerClient"),
        })
    }

    async fn measure_keys(
        &self,
        at: AskedMember<'_>,
        deep: bool,
        deadline: Deadline,
    ) -> Result<StoredKeys, String> {
        let source =
            fetch_unnamed_snapshot(self, at.endpoint, SnapshotSource::Member, deep, deadline).await?;
        let read = tokio::task::spawn_blocking(move || verify_archive(&source)).await;
        Ok(count_records(&read.map_err(|error| error.to_string())??))
    }
}

fn count_records(snapshot: &ConsulSnapshot) -> StoredKeys {
    let mut tally = PrefixTally::default();
    let keys = snapshot.keys.prefixes.iter().map(|(prefix, keys)| (prefix.clone(), keys.count, keys.bytes));
    let others = snapshot.records.iter().filter(|(kind, _)| !matches!(kind.as_str(), "KVS" | "Index"));
    let others =
        others.map(|(kind, records)| (format!("({})", kind.to_lowercase()), records.count, records.bytes));
    for (prefix, count, bytes) in keys.chain(others) {
        tally.add_totals(prefix.as_bytes(), KeyTotals { count, bytes, ..KeyTotals::default() });
    }
    StoredKeys { is_complete: true, keys: tally.finish() }
}

fn to_reading(page: &MetricsPage<'_>) -> Reading {
    let mut reading = page.start_reading(&GAUGES, &COUNTERS);
    page.counters.iter().chain(&page.samples).for_each(|sample| add_request(sample, &mut reading));
    reading
}

/// Queries have no time: a blocking one takes as long as nothing changes.
fn add_request(sample: &Sample<'_>, reading: &mut Reading) {
    let find = |names: &[&'static str]| find_known_name(&sample.name, names);
    let label = |name: &str| sample.labels.get(name).map_or("", |value| value.as_ref());
    let timed = find(TIMED_REQUESTS);
    let (kind, is_detail) = if let Some(kind) = timed {
        (kind.to_owned(), false)
    } else if find(&["rpc.query"]).is_some() {
        ("query".to_owned(), false)
    } else if find(SERVICE_QUERIES).is_some() {
        (format!("query of the service {}", label("service")), true)
    } else if find(&["api.http"]).is_some() {
        (format!("{} /{}", label("method"), label("path").trim_end_matches('_').replace('_', "/")), true)
    } else if find(&["dns.domain_query"]).is_some() {
        ("DNS query".to_owned(), true)
    } else {
        return;
    };
    let totals = reading.requests.entry(kind).or_default();
    totals.count += sample.count as f64;
    totals.is_detail = is_detail;
    if timed.is_some() {
        totals.timed += sample.count as f64;
        totals.seconds += sample.sum.unwrap_or_default() / 1000.0;
    }
}

/// Only switches, numbers and durations: any other text can be a secret.
fn flatten_settings(name: &str, value: &Value, into: &mut BTreeMap<String, String>) {
    match value {
        _ if into.len() >= MAX_SETTINGS => {}
        Value::Object(fields) => {
            let dot = if name.is_empty() { "" } else { "." };
            fields
                .iter()
                .for_each(|(field, value)| flatten_settings(&format!("{name}{dot}{field}"), value, into));
        }
        Value::Bool(_) | Value::Number(_) => drop(into.insert(name.to_owned(), value.to_string())),
        Value::String(text) if parse_duration_ms(text).is_some() => {
            drop(into.insert(name.to_owned(), text.clone()))
        }
        Value::String(_) | Value::Array(_) | Value::Null => {}
    }
}
