//! ZooKeeper's spelling to facts. Pure; whatever a server sends is read or refused, never trusted.

use crate::error::{ErrorChain, ErrorContext};
use crate::facts::{Observed, ZookeeperConfig, ZookeeperServer, ZookeeperSrvr};
pub use crate::format::zookeeper::settings::{
    is_password, list_settings, parse_reported_settings, parse_settings, redact_setting,
};
use crate::transport::limits::check_member_list;
use std::collections::BTreeMap;

/// The class that `zkServer.sh` starts, and the one that it calls.
pub const SERVER_CLASSES: [&str; 2] =
    ["org.apache.zookeeper.server.quorum.QuorumPeerMain", "org.apache.zookeeper.server.ZooKeeperServerMain"];

/// What an answer to a four-letter word is.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum WordAnswer {
    Answered(String),
    /// The word is not in the server's whitelist.
    NotListed,
    /// The server runs, and has no quorum or is synchronising.
    NotServing {
        is_keeper: bool,
    },
}

pub(super) fn classify_word_answer(text: &str) -> WordAnswer {
    if text.contains("is not executed because it is not in the whitelist") {
        WordAnswer::NotListed
    } else if text.starts_with("This ZooKeeper instance is not currently serving requests") {
        WordAnswer::NotServing { is_keeper: false }
    } else if text.starts_with("This instance is not currently serving requests") {
        WordAnswer::NotServing { is_keeper: true }
    } else {
        WordAnswer::Answered(text.to_owned())
    }
}

/// Reads `srvr`. `None` when the text is not the whole of such an answer: a mode that was cut is no mode.
pub(super) fn parse_srvr(text: &str) -> Option<ZookeeperSrvr> {
    let rest = text.strip_prefix("READ-ONLY mode; serving only read-only clients\n");
    let read_only = rest.is_some();
    let text = rest.unwrap_or(text);
    let field = |name: &str| {
        let value = text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':'));
        value.map(str::trim)
    };
    let keeper = field("ClickHouse Keeper version").map(|version| version.trim_start_matches('v'));
    let version = keeper.or_else(|| field("Zookeeper version"))?.split(['-', ',', ' ']).next()?;
    // Keeper's fourth number is that of the build.
    let version = version.split('.').take(3).collect::<Vec<_>>().join(".");
    let zxid = match field("Zxid")?.strip_prefix("0x") {
        Some(hex) => u64::from_str_radix(hex, 16).ok()?,
        // Older releases of Keeper.
        None => keeper.and(field("Zxid"))?.parse().ok()?,
    };
    let number = |name: &str| field(name)?.parse::<u64>().ok();
    // The line after the mode: without it the mode itself may be half a word.
    let nodes = number("Node count")?;
    let mut latency =
        field("Latency min/avg/max").unwrap_or_default().split('/').map(|n| n.parse::<f64>().ok());
    let _ = latency.next();
    let latency_avg_ms = latency.next().flatten();
    let latency_max_ms = latency.next().flatten();
    Some(ZookeeperSrvr {
        version,
        is_keeper: keeper.is_some(),
        mode: field("Mode")?.to_owned(),
        read_only: read_only || field("Mode") == Some("read-only"),
        zxid,
        nodes: Some(nodes),
        connections: number("Connections"),
        received: number("Received"),
        outstanding: number("Outstanding"),
        latency_avg_ms,
        latency_max_ms,
    })
}

/// Reads `mntr` in both spellings: the default provider's `zk_NAME<TAB>VALUE`, and the Prometheus provider's
/// `zk_NAME_count`, `zk_NAME{quantile="0.5"}`. What is no finite number is left out.
pub(super) fn parse_mntr(text: &str) -> BTreeMap<String, f64> {
    normalize_metrics(list_mntr(text))
}

pub(super) fn list_mntr(text: &str) -> impl Iterator<Item = (&str, f64)> {
    text.lines().filter_map(|line| {
        let (name, value) = line.rsplit_once(['\t', ' '])?;
        Some((name.trim().strip_prefix("zk_")?, value.trim().parse::<f64>().ok()?))
    })
}

/// Reads a page of the Prometheus provider, whose names have no prefix.
pub(super) fn parse_metrics_page(text: &str) -> BTreeMap<String, f64> {
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    normalize_metrics(lines.filter_map(|line| {
        let (name, value) = line.rsplit_once(' ')?;
        Some((name, value.parse::<f64>().ok()?))
    }))
}

/// One spelling: of a summary `s` there are `s_cnt`, `s_sum`, `s_avg`, `s_max`, `s_p50`, `s_p99`, ….
pub(super) fn normalize_metrics<'a>(pairs: impl Iterator<Item = (&'a str, f64)>) -> BTreeMap<String, f64> {
    let mut numbers = BTreeMap::new();
    for (name, value) in pairs.filter(|(_, value)| value.is_finite()) {
        if let Some(name) =
            normalize_metric_name(name).filter(|name| KEPT_METRICS.iter().any(|kept| name.starts_with(kept)))
        {
            numbers.insert(name, value);
        }
    }
    // The Prometheus provider has no means.
    let means: Vec<(String, f64)> = numbers
        .iter()
        .filter_map(|(name, sum)| {
            let stem = name.strip_suffix("_sum")?;
            let count = numbers.get(&format!("{stem}_cnt")).filter(|count| **count > 0.0)?;
            Some((format!("{stem}_avg"), sum / count))
        })
        .collect();
    for (name, mean) in means {
        numbers.entry(name).or_insert(mean);
    }
    numbers
}

/// Prefixes of the metrics that checks and windows use. A server has six hundred, and facts are saved.
const KEPT_METRICS: [&str; 35] = [
    "approximate_data_size",
    "commit_count",
    "connection_",
    "digest_mismatches",
    "election_time",
    "ephemerals_count",
    "fsync",
    "global_sessions",
    "jvm_memory",
    "jvm_pause",
    "large_requests",
    "leader_uptime",
    "learners",
    "local_sessions",
    "looking_count",
    "max_file_descriptor",
    "max_latency",
    "num_alive",
    "open_file_descriptor",
    "outstanding",
    "packets_received",
    "pending_syncs",
    "quorum_size",
    "snapshot",
    "stale_requests",
    "stale_sessions",
    "synced_",
    "throttled_ops",
    "tls_handshake",
    "unavailable_time",
    "unrecoverable_error",
    "uptime",
    "watch_",
    "updatelatency",
    "znode_count",
];

pub(super) fn normalize_metric_name(name: &str) -> Option<String> {
    const SUMMARY_PARTS: [&str; 9] = ["avg", "min", "max", "cnt", "sum", "p50", "p95", "p99", "p999"];
    // Gauges whose names start like a part of a summary.
    const PLAIN_GAUGES: [&str; 6] = [
        "avg_latency",
        "min_latency",
        "max_latency",
        "max_file_descriptor_count",
        "min_proposal_size",
        "max_proposal_size",
    ];
    if let Some((stem, labels)) = name.split_once('{') {
        // The page ends its list of labels with a comma, mntr does not.
        let label = labels.strip_suffix('}')?.trim_end_matches(',');
        if label == "area=\"heap\"" {
            // The Prometheus client of 3.10 puts the unit last.
            let stem = match stem {
                "jvm_memory_used_bytes" => "jvm_memory_bytes_used",
                "jvm_memory_max_bytes" => "jvm_memory_bytes_max",
                older => older,
            };
            return Some(format!("{stem}_heap"));
        }
        // The default provider puts the key before the name.
        if let Some(key) = label
            .strip_prefix("key=\"")
            .and_then(|key| key.strip_suffix('"'))
            .filter(|key| !key.contains('"'))
        {
            let name = normalize_metric_name(stem)?;
            return stem.contains("_per_namespace").then(|| format!("{key}_{name}"));
        }
        let quantile = label.strip_prefix("quantile=\"")?.strip_suffix('"')?;
        let kind = match quantile {
            "0.5" => "p50",
            "0.9" => "p90",
            "0.95" => "p95",
            "0.99" => "p99",
            "0.999" => "p999",
            _ => return None,
        };
        return Some(format!("{stem}_{kind}"));
    }
    // The Prometheus client of 3.10 ends each counter like this.
    if let Some(counter) = name.strip_suffix("_total") {
        return Some(counter.to_owned());
    }
    if let Some(stem) = name.strip_suffix("_count").filter(|_| !COUNTERS_NAMED_COUNT.contains(&name)) {
        return Some(format!("{stem}_cnt"));
    }
    match name.split_once('_') {
        Some((kind, stem)) if SUMMARY_PARTS.contains(&kind) && !PLAIN_GAUGES.contains(&name) => {
            Some(format!("{stem}_{kind}"))
        }
        _ => Some(name.to_owned()),
    }
}

/// Plain counters whose names end like the count of a summary.
const COUNTERS_NAMED_COUNT: &[&str] = &[
    "znode_count",
    "watch_count",
    "ephemerals_count",
    "open_file_descriptor_count",
    "max_file_descriptor_count",
    "digest_mismatches_count",
    "looking_count",
    "unrecoverable_error_count",
    "snapshot_error_count",
    "restore_error_count",
    "connection_drop_count",
    "auth_failed_count",
    "non_mtls_remote_conn_count",
    "non_mtls_local_conn_count",
    "insecure_admin_count",
    "fsync_threshold_exceed_count",
    "diff_count",
    "snap_count",
    "proposal_count",
    "commit_count",
    "connection_request_count",
    "connection_revalidate_count",
    "revalidate_count",
    "learner_commit_received_count",
    "learner_proposal_received_count",
    "request_throttle_wait_count",
    "bytes_received_count",
    "snapshot_rate_limited_count",
    "restore_rate_limited_count",
];

/// Reads the member list: `/zookeeper/config`, or the lines of a `zoo.cfg`. `None` when it names no server.
pub fn parse_member_list(text: &str) -> Option<ZookeeperConfig> {
    let mut config = ZookeeperConfig::default();
    for (key, value) in list_settings(text) {
        let value = value.as_str();
        if key == "version" {
            config.version = u64::from_str_radix(value, 16).ok();
        } else if let Some(id) = key.strip_prefix("group.") {
            config.groups.insert(id.to_owned(), value.split(':').map(|id| id.trim().to_owned()).collect());
        } else if let Some(id) = key.strip_prefix("weight.") {
            config.weights.insert(id.to_owned(), value.parse().ok()?);
        } else if let Some(id) = key.strip_prefix("server.") {
            config.servers.insert(id.parse::<u64>().ok()?.to_string(), parse_server(value)?);
        }
    }
    (!config.servers.is_empty()).then_some(config)
}

/// Refuses a list beyond the limits.
pub(super) fn require_member_list(list: Option<ZookeeperConfig>, absent: &str) -> Observed<ZookeeperConfig> {
    let Some(list) = list else { return Observed::unknown(absent) };
    match check_member_list(list.servers.len(), list.servers.len()) {
        Ok(()) => Observed::Known(list),
        Err(trouble) => Observed::unknown(trouble.detail),
    }
}

/// `HOST:QUORUM:ELECTION[:ROLE][|HOST:QUORUM:ELECTION…][;[HOST:]CLIENT[;[HOST:]TLS]]`. Of several addresses the first is kept.
fn parse_server(text: &str) -> Option<ZookeeperServer> {
    let mut parts = text.split(';');
    let peers = parts.next()?;
    let first = peers.split('|').next()?;
    let observer = peers.ends_with(":observer");
    let first = first.trim_end_matches(":participant").trim_end_matches(":observer");
    let (rest, election) = first.rsplit_once(':')?;
    let (host, quorum) = rest.rsplit_once(':')?;
    let port = |text: &str| text.parse::<u16>().ok();
    let quorum = port(quorum)?;
    let election = port(election)?;
    let mut clients = parts.map(|client| {
        let (address, number) = client.rsplit_once(':').unwrap_or(("0.0.0.0", client));
        // If it listens on every interface, clients connect to the host.
        let everywhere = matches!(address, "0.0.0.0" | "[::]" | "[0:0:0:0:0:0:0:0]" | "");
        Some(format!("{}:{}", if everywhere { host } else { address }, port(number)?))
    });
    Some(ZookeeperServer {
        quorum: format!("{host}:{quorum}"),
        election: format!("{host}:{election}"),
        client: clients.next().flatten(),
        secure_client: clients.next().flatten(),
        observer,
    })
}

/// Keys that ZooKeeper reads only from the command line, without the prefix `zookeeper.`.
const UNPREFIXED: [&str; 2] = ["jute.maxbuffer", "readonlymode.enabled"];

/// The system property that a line of `zoo.cfg` sets. A property that ZooKeeper does not read keeps its prefix.
pub(super) fn to_property(key: &str, value: &str) -> (String, String) {
    let (name, value) = redact_setting(key, value);
    (if UNPREFIXED.contains(&key) { format!("zookeeper.{name}") } else { name }, value)
}

/// Reads a JSON answer of the AdminServer. Its `error` counts, not its HTTP status.
pub(super) fn parse_admin_answer(
    body: &[u8],
) -> Result<serde_json::Map<String, serde_json::Value>, ErrorChain> {
    let map: Option<serde_json::Map<String, serde_json::Value>> = serde_json::from_slice(body).ok();
    let map = map.filter(|map| map.contains_key("error"));
    let map = map.context("the service there is not an AdminServer")?;
    match &map["error"] {
        serde_json::Value::Null => Ok(map),
        error => Err(AdminError(error.as_str().unwrap_or("an error without a message").to_owned()).into()),
    }
}

/// An error in the AdminServer's own words.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct AdminError(String);

impl AdminError {
    pub(super) fn is_not_serving(&self) -> bool {
        self.0.contains("not currently serving")
    }
}

/// The AdminServer's `configuration` in the names of `zoo.cfg`.
pub(super) fn parse_configuration(
    map: &serde_json::Map<String, serde_json::Value>,
) -> BTreeMap<String, String> {
    let named = |key: &str| match key {
        "max_client_cnxns" => "maxClientCnxns".to_owned(),
        _ => to_camel_case(key),
    };
    let text = |value: &serde_json::Value| match value {
        serde_json::Value::String(text) => text.trim_end_matches("/version-2").to_owned(),
        other => other.to_string(),
    };
    let kept = map.iter().filter(|(key, _)| !matches!(key.as_str(), "command" | "error"));
    kept.map(|(key, value)| (named(key), text(value))).collect()
}

/// `data_log_dir` → `dataLogDir`.
fn to_camel_case(key: &str) -> String {
    let mut words = key.split('_');
    let first = words.next().unwrap_or_default().to_owned();
    words.fold(first, |name, word| {
        let mut letters = word.chars();
        let head = letters.next().map(|c| c.to_ascii_uppercase());
        name + &head.into_iter().chain(letters).collect::<String>()
    })
}

/// The AdminServer's `voting_view` as a member list: it names the voters only.
pub(super) fn parse_voting_view(map: &serde_json::Map<String, serde_json::Value>) -> Option<ZookeeperConfig> {
    let servers = map.get("current_config")?.as_object()?;
    let first = |server: &serde_json::Value, key: &str| {
        Some(server.get(key)?.as_array()?.first()?.as_str()?.to_owned())
    };
    let servers: BTreeMap<String, ZookeeperServer> = servers
        .iter()
        .filter_map(|(id, server)| {
            let client = server.get("client_address").and_then(|c| c.as_str()).filter(|c| !c.is_empty());
            let read = ZookeeperServer {
                quorum: first(server, "server_addresses")?,
                election: first(server, "election_addresses")?,
                client: client.map(str::to_owned),
                secure_client: None,
                observer: server.get("learner_type").and_then(|t| t.as_str()) == Some("observer"),
            };
            Some((id.parse::<u64>().ok()?.to_string(), read))
        })
        .collect();
    (!servers.is_empty()).then(|| ZookeeperConfig { servers, ..ZookeeperConfig::default() })
}

#[cfg(test)]
mod tests;
