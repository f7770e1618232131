//! ZooKeeper's metrics and connections in the common terms: from the AdminServer, else from four-letter words.

use super::admin_server::{JsonMap, fetch_command};
use super::query::to_word_text;
use super::{Zookeeper, client_port, parse};
use crate::backend::usage::{
    AskedMember, FurtherSettings, JavaHeap, ListedConnection, ScanDepth, UsageSource,
};
use crate::error::{ErrorChain, ErrorContext, bail};
use crate::facts::activity::{Counter, Gauge, Reading, RequestTotals, Stage, StoredKeys, Topic};
use crate::facts::{Observed, Role, ZookeeperMember};
use crate::transport::Deadline;
use async_trait::async_trait;
use serde_json::Value;
use std::collections::BTreeMap;

const GAUGES: [(Gauge, &str); 8] = [
    (Gauge::LargestAnswerBytes, "client_response_size_max"),
    (Gauge::DataBytes, "approximate_data_size"),
    (Gauge::Keys, "znode_count"),
    (Gauge::Watches, "watch_count"),
    (Gauge::Sessions, "global_sessions"),
    (Gauge::Queued, "outstanding_requests"),
    (Gauge::OpenFiles, "open_file_descriptor_count"),
    (Gauge::OpenFilesLimit, "max_file_descriptor_count"),
];
/// Each counter has a metric name, and a factor to the common unit. Several metrics of one counter add up.
const COUNTERS: [(Counter, &str, f64); 12] = [
    (Counter::FailedLogins, "auth_failed_count", 1.0),
    (Counter::Commits, "sync_processor_batch_size_sum", 1.0),
    (Counter::SentBytes, "response_bytes", 1.0),
    (Counter::WatchEvents, "node_changed_watch_count_sum", 1.0),
    (Counter::WatchEvents, "node_children_watch_count_sum", 1.0),
    (Counter::WatchEvents, "node_created_watch_count_sum", 1.0),
    (Counter::WatchEvents, "node_deleted_watch_count_sum", 1.0),
    (Counter::Connects, "connection_request_count", 1.0),
    (Counter::Refusals, "connection_rejected", 1.0),
    (Counter::Expiries, "stale_sessions_expired", 1.0),
    (Counter::Syncs, "fsynctime_cnt", 1.0),
    (Counter::SyncSeconds, "fsynctime_sum", 0.001),
];
/// Summaries, in whole milliseconds.
const TIMERS: [(Stage, &str); 7] = [
    (Stage::Write, "updatelatency"),
    (Stage::Read, "readlatency"),
    (Stage::Queue, "request_throttle_queue_time_ms"),
    (Stage::Quorum, "quorum_ack_latency"),
    (Stage::Sync, "fsynctime"),
    (Stage::Apply, "write_final_proc_time_ms"),
    (Stage::Scan, "read_final_proc_time_ms"),
];
const WRITE_BELOW: &str = "write below";

/// The server holds a lock while it lists its watches.
const FEW_WATCHES: f64 = 20_000.0;

pub(super) fn find_server<'a>(at: AskedMember<'a>) -> Option<&'a ZookeeperMember> {
    at.facts.native.zookeeper()?.find_server(at.member)
}

impl Zookeeper {
    /// `None` if the server has no AdminServer.
    async fn ask_admin(
        &self,
        at: AskedMember<'_>,
        command: &str,
        deadline: Deadline,
    ) -> Option<Result<JsonMap, ErrorChain>> {
        let url = &find_server(at)?.admin.known()?.url;
        Some(match self.connection.open_http() {
            Ok(http) => fetch_command(&http, url, command, deadline).await,
            Err(trouble) => Err(trouble.into()),
        })
    }

    async fn ask_member(
        &self,
        at: AskedMember<'_>,
        word: &str,
        deadline: Deadline,
    ) -> Result<String, ErrorChain> {
        let answer = client_port::ask_word(self, &self.member_address(at.endpoint)?, word, deadline).await;
        if answer.as_ref().is_ok_and(|text| parse::classify_word_answer(text) == parse::WordAnswer::NotListed)
        {
            bail!("no AdminServer answers, and 4lw.commands.whitelist lacks {word}");
        }
        match to_word_text(word, answer) {
            Observed::Known(text) => Ok(text),
            Observed::Unknown(why) => Err(why.clone().into()),
        }
    }

    async fn read_numbers(&self, at: AskedMember<'_>, deadline: Deadline) -> Result<Reading, ErrorChain> {
        if let Some(answer) = self.ask_admin(at, "monitor", deadline).await {
            return Ok(to_reading(
                answer?.iter().filter_map(|(name, value)| Some((name.as_str(), value.as_f64()?))),
            ));
        }
        if find_server(at)
            .and_then(|server| server.metrics.known())
            .is_some_and(|metrics| metrics.source == "mntr")
        {
            return Ok(to_reading(parse::list_mntr(&self.ask_member(at, "mntr", deadline).await?)));
        }
        let srvr = parse::parse_srvr(&self.ask_member(at, "srvr", deadline).await?)
            .context("the answer to srvr is not whole")?;
        let numbers = [
            ("packets_received", srvr.received),
            ("znode_count", srvr.nodes),
            ("outstanding_requests", srvr.outstanding),
        ];
        let mut reading =
            to_reading(numbers.into_iter().filter_map(|(name, number)| Some((name, number? as f64))));
        reading.counters.insert(Counter::Commits, (srvr.zxid & 0xffff_ffff) as f64);
        let why = "srvr has no times, errors and sizes: add mntr to 4lw.commands.whitelist, or enable the AdminServer";
        reading.lacks = Some((Topic::Requests, why));
        Ok(reading)
    }

    async fn read_heap(&self, at: AskedMember<'_>, deadline: Deadline) -> Option<JavaHeap> {
        if let Some(answer) = self.ask_admin(at, "environment", deadline).await {
            let answer = answer.ok()?;
            return parse_heap(|name| answer.get(name)?.as_str());
        }
        let text = self.ask_member(at, "envi", deadline).await.ok()?;
        parse_heap(|name| text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix('=')))
    }

    /// Returns the number of watches of each session.
    async fn count_watches(&self, at: AskedMember<'_>, deadline: Deadline) -> Option<BTreeMap<u64, u64>> {
        let Some(answer) = self.ask_admin(at, "watches", deadline).await else {
            return Some(parse_watches(&self.ask_member(at, "wchc", deadline).await.ok()?));
        };
        let count = |(session, paths): (&String, &Value)| {
            Some((session.parse::<i64>().ok()?.cast_unsigned(), paths.as_array()?.len() as u64))
        };
        Some(answer.ok()?.get("session_id_to_watched_paths")?.as_object()?.iter().filter_map(count).collect())
    }
}

#[async_trait(?Send)]
impl UsageSource for Zookeeper {
    async fn read_metrics(&self, at: AskedMember<'_>, deadline: Deadline) -> Result<Reading, ErrorChain> {
        let mut reading = self.read_numbers(at, deadline).await?;
        // Every server counts every write below its path.
        reading.requests.retain(|kind, _| at.member.role != Role::Follower || !kind.starts_with(WRITE_BELOW));
        Ok(reading)
    }

    async fn read_settings(
        &self,
        at: AskedMember<'_>,
        deadline: Deadline,
    ) -> Result<FurtherSettings, ErrorChain> {
        let limit = || find_server(at)?.settings.running.known()?.get("maxClientCnxns")?.parse().ok();
        Ok(FurtherSettings {
            client_limit: limit().filter(|limit| *limit > 0),
            heap: self.read_heap(at, deadline).await,
            ..FurtherSettings::default()
        })
    }

    async fn list_connections(
        &self,
        at: AskedMember<'_>,
        deep: bool,
        deadline: Deadline,
    ) -> Option<Result<Vec<ListedConnection>, ErrorChain>> {
        let listed = match self.ask_admin(at, "connections", deadline).await {
            Some(answer) => answer.map(|answer| to_connections(&answer)),
            None => self
                .ask_member(at, "cons", deadline)
                .await
                .map(|text| text.lines().filter_map(parse_connection).collect()),
        };
        let count = find_server(at).and_then(|server| server.metric("watch_count"));
        let is_worth_it =
            listed.is_ok() && count.is_some_and(|count| count > 0.0 && (deep || count <= FEW_WATCHES));
        let watches = if is_worth_it { self.count_watches(at, deadline).await } else { None };
        let complete = |(session, connection): (u64, ListedConnection)| ListedConnection {
            watches: watches.as_ref().map(|watches| watches.get(&session).copied().unwrap_or_default()),
            ..connection
        };
        Some(listed.map(|listed| listed.into_iter().map(complete).collect()))
    }

    async fn measure_keys(
        &self,
        at: AskedMember<'_>,
        depth: ScanDepth,
        deadline: Deadline,
    ) -> Result<StoredKeys, ErrorChain> {
        self.count_znodes(at, depth == ScanDepth::All, deadline).await
    }
}

fn to_reading<'a>(pairs: impl Iterator<Item = (&'a str, f64)>) -> Reading {
    let finite = pairs.filter(|(_, value)| value.is_finite());
    let numbers: BTreeMap<String, f64> =
        finite.filter_map(|(name, value)| Some((parse::normalize_metric_name(name)?, value))).collect();
    let number = |name: &str| numbers.get(name).copied();
    let mut reading = Reading {
        gauges: GAUGES.iter().filter_map(|(gauge, name)| Some((*gauge, number(name)?))).collect(),
        ..Reading::default()
    };
    for (counter, amount) in
        COUNTERS.iter().filter_map(|(counter, name, factor)| Some((*counter, number(name)? * factor)))
    {
        *reading.counters.entry(counter).or_default() += amount;
    }
    for (stage, summary) in TIMERS {
        if let Some((count, ms)) = number(&format!("{summary}_cnt")).zip(number(&format!("{summary}_sum"))) {
            reading.add_time(stage, None, count, ms / 1000.0);
        }
    }
    for (kind, summary) in [("read", "readlatency"), ("write", "updatelatency")] {
        if let Some((count, ms)) = number(&format!("{summary}_cnt")).zip(number(&format!("{summary}_sum"))) {
            let totals =
                RequestTotals { count, timed: count, seconds: ms / 1000.0, ..RequestTotals::default() };
            reading.requests.insert(kind.to_owned(), totals);
        }
        for (name, count) in &numbers {
            let Some(top) = name.strip_suffix(&format!("_{kind}_per_namespace_cnt")) else { continue };
            let bytes = number(&format!("{top}_{kind}_per_namespace_sum")).unwrap_or_default();
            let totals = RequestTotals { count: *count, bytes, is_detail: true, ..RequestTotals::default() };
            reading.requests.insert(format!("{kind} below /{top}"), totals);
            if kind == "write" {
                *reading.counters.entry(Counter::WrittenBytes).or_default() += bytes;
            }
        }
    }
    // Before 3.6, and by `srvr` alone.
    if let Some(count) = number("packets_received").filter(|_| reading.requests.is_empty()) {
        reading.lacks = Some((Topic::Timing, "ZooKeeper publishes them since 3.6"));
        reading.requests.insert("request".to_owned(), RequestTotals { count, ..RequestTotals::default() });
    }
    reading
}

fn parse_heap<'a>(find: impl Fn(&str) -> Option<&'a str>) -> Option<JavaHeap> {
    let bytes = |name| find(name)?.strip_suffix("MB")?.parse::<u64>().ok()?.checked_mul(1 << 20);
    let used_bytes = bytes("os.memory.total")?.checked_sub(bytes("os.memory.free")?)?;
    Some(JavaHeap { used_bytes, limit_bytes: bytes("os.memory.max")? })
}

/// Each with its session.
fn to_connections(answer: &JsonMap) -> Vec<(u64, ListedConnection)> {
    let lists =
        ["connections", "secure_connections"].into_iter().filter_map(|key| answer.get(key)?.as_array());
    let read = |connection: &Value| {
        let socket = connection["remote_socket_address"].as_str()?.rsplit('/').next()?.to_owned();
        let requests = connection["packets_received"].as_u64().unwrap_or_default();
        let session = connection["session_id"].as_i64().unwrap_or_default().cast_unsigned();
        Some((session, ListedConnection { socket, requests, watches: None }))
    };
    lists.flatten().filter_map(read).collect()
}

/// ` /10.0.0.7:40000[1](queued=0,recved=9,sent=9,sid=0x1000001,…)`. A four-letter word has no session.
fn parse_connection(line: &str) -> Option<(u64, ListedConnection)> {
    let (head, fields) = line.split_once("](")?;
    let field = |name: &str| fields.split([',', ')']).find_map(|field| field.strip_prefix(name));
    let socket = head.rsplit_once('[')?.0.rsplit('/').next()?.trim().to_owned();
    let session = u64::from_str_radix(field("sid=0x")?, 16).ok()?;
    Some((session, ListedConnection { socket, requests: field("recved=")?.parse().ok()?, watches: None }))
}

/// Each session, followed by its paths.
fn parse_watches(text: &str) -> BTreeMap<u64, u64> {
    let mut counts = BTreeMap::new();
    let mut session = 0;
    for line in text.lines().filter(|line| !line.is_empty()) {
        match line.strip_prefix("0x").and_then(|hex| u64::from_str_radix(hex, 16).ok()) {
            Some(next) => session = next,
            None => *counts.entry(session).or_default() += 1,
        }
    }
    counts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_words_list_connections_and_watches() {
        let line = " /[0:0:0:0:0:0:0:1]:40000[1](queued=0,recved=9,sent=8,sid=0x1f,lop=PING)";
        let (session, connection) = parse_connection(line).expect("valid");
        assert_eq!(
            (session, connection.socket.as_str(), connection.requests),
            (31, "[0:0:0:0:0:0:0:1]:40000", 9)
        );
        assert_eq!(parse_connection(" /127.0.0.1:40001[0](queued=0,recved=1,sent=0)"), None);
        assert_eq!(parse_watches("0x1f\n\t/a\n\t/b\n0x20\n\t/a\n\n"), [(31, 2), (32, 1)].into());
    }
}
