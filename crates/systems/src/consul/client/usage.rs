//! Consul's metrics, settings and data in the common terms.

use super::Consul;
use super::connect::ServerConnection;
use super::metrics::{MetricsPage, Sample, find_known_name};
use super::parse::parse_json;
use crate::backend::hashicorp::fetch_unnamed_snapshot;
use crate::backend::snapshots::SnapshotSource;
use crate::backend::usage::{AskedMember, FurtherSettings, ScanDepth, UsageSource};
use crate::error::ErrorChain;
use crate::facts::activity::{Catalog, Counter, Gauge, Reading, Stage, StoredKeys};
use crate::facts::{CommonFacts, Trouble};
use crate::format::consul::count_by_prefix;
use crate::offline::consul::verify_archive;
use crate::transport::Deadline;
use crate::value::parse_go_duration_ms;
use async_trait::async_trait;
use serde::Deserialize;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

const GAUGES: [(Gauge, &str); 6] = [
    (Gauge::Sessions, "session_ttl.active"),
    (Gauge::Keys, "state.kv_entries"),
    (Gauge::Services, "state.service_instances"),
    (Gauge::Watches, "rpc.queries_blocking"),
    (Gauge::HeapBytes, "runtime.alloc_bytes"),
    (Gauge::Goroutines, "runtime.num_goroutines"),
];
const TIMERS: [(Stage, &str); 7] = [
    (Stage::Write, "kvs.apply"),
    (Stage::Write, "txn.apply"),
    (Stage::Write, "catalog.register"),
    (Stage::Write, "session.apply"),
    (Stage::Read, "rpc.consistentRead"),
    (Stage::Token, "acl.ResolveToken"),
    (Stage::Dns, "dns.domain_query"),
];
const COUNTERS: [(Counter, &str); 7] = [
    (Counter::Queries, "rpc.query"),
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
/// quorate asks these itself, and so does other monitoring.
const OWN_PATHS: [&str; 6] =
    ["v1_agent_m", "v1_agent_self", "v1_agent_host", "v1_status_", "v1_operator_", "v1_health_state"];
const MAX_SETTINGS: usize = 1000;

impl Consul {
    async fn fetch_page(&self, endpoint: &str, path: &str, deadline: Deadline) -> Result<Vec<u8>, Trouble> {
        Ok(ServerConnection::open(self, endpoint)?.api().get_ok(path, deadline).await?.body)
    }
}

#[async_trait(?Send)]
impl UsageSource for Consul {
    async fn read_metrics(&self, at: AskedMember<'_>, deadline: Deadline) -> Result<Reading, ErrorChain> {
        let body = self
            .fetch_page(at.endpoint, "agent/metrics", deadline)
            .await
            .map_err(|trouble| ErrorChain::from(super::query::explain_missing_metrics(&trouble)))?;
        parse_json(&body, "the page of metrics")
            .map(|page| to_reading(&page, &at.facts.common))
            .map_err(ErrorChain::from)
    }

    async fn read_settings(
        &self,
        at: AskedMember<'_>,
        deadline: Deadline,
    ) -> Result<FurtherSettings, ErrorChain> {
        let body = self.fetch_page(at.endpoint, "agent/self", deadline).await;
        let agent: Value = body.and_then(|body| parse_json(&body, "agent/self"))?;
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

    async fn read_catalog(
        &self,
        at: AskedMember<'_>,
        deadline: Deadline,
    ) -> Option<Result<Catalog, ErrorChain>> {
        let read = async {
            let (agents, checks) = tokio::try_join!(
                self.fetch_page(at.endpoint, "agent/members", deadline),
                self.fetch_page(at.endpoint, "health/state/critical?stale", deadline)
            )?;
            Ok(count_catalog(
                &parse_json::<Vec<_>>(&agents, "agent/members")?,
                &parse_json::<Vec<_>>(&checks, "health/state")?,
            ))
        };
        Some(read.await.map_err(|trouble: Trouble| trouble.into()))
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
            SnapshotSource::Member,
            depth == ScanDepth::All,
            deadline,
        )
        .await?;
        let read = tokio::task::spawn_blocking(move || verify_archive(&source)).await;
        let keys = count_by_prefix(&read??);
        Ok(StoredKeys { is_complete: true, is_estimate: false, keys })
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct GossipNode {
    status: u8,
    tags: BTreeMap<String, String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct CriticalCheck {
    node: String,
    #[serde(rename = "ServiceID")]
    service_id: String,
    service_name: String,
}

fn count_catalog(nodes: &[GossipNode], checks: &[CriticalCheck]) -> Catalog {
    /// serf's `MemberStatus`.
    const ALIVE: u8 = 1;
    const FAILED: u8 = 4;
    let agents = nodes.iter().filter(|node| node.tags.get("role").is_some_and(|role| role == "node"));
    let count_agents = |status| agents.clone().filter(|node| node.status == status).count() as u64;
    let mut by_service = BTreeMap::<&String, BTreeSet<_>>::new();
    for check in checks.iter().filter(|check| !check.service_id.is_empty()) {
        by_service.entry(&check.service_name).or_default().insert((&check.node, &check.service_id));
    }
    let most = by_service.iter().max_by_key(|(_, instances)| instances.len());
    Catalog {
        agents: count_agents(ALIVE) + count_agents(FAILED),
        failed_agents: count_agents(FAILED),
        critical_instances: by_service.values().map(|instances| instances.len() as u64).sum(),
        most_critical_service: most.map(|(service, _)| (*service).clone()),
        most_critical_instances: most.map_or(0, |(_, instances)| instances.len() as u64),
    }
}

fn to_reading(page: &MetricsPage<'_>, facts: &CommonFacts) -> Reading {
    let mut reading = page.start_reading(&GAUGES, &COUNTERS);
    page.add_timers(&TIMERS, facts, &mut reading);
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
    } else if find(&["api.http"]).is_some() && !OWN_PATHS.iter().any(|own| label("path").starts_with(own)) {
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

/// Keeps only switches, numbers and durations, because any other text can be a secret.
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
        Value::String(text) if parse_go_duration_ms(text).is_some() => {
            drop(into.insert(name.to_owned(), text.clone()))
        }
        Value::String(_) | Value::Array(_) | Value::Null => {}
    }
}
