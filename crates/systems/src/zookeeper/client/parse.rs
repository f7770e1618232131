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

/// `HOST:QUORUM:ELECTION[:ROLE][|HOST:QUORUM:ELECTION…][;[HOST:]CLIENT]`. Of several addresses the first is kept.
fn parse_server(text: &str) -> Option<ZookeeperServer> {
    let (peers, client) = match text.split_once(';') {
        Some((peers, client)) => (peers, Some(client.split(';').next().unwrap_or(client))),
        None => (text, None),
    };
    let first = peers.split('|').next()?;
    let observer = peers.ends_with(":observer");
    let first = first.trim_end_matches(":participant").trim_end_matches(":observer");
    let (rest, election) = first.rsplit_once(':')?;
    let (host, quorum) = rest.rsplit_once(':')?;
    let port = |text: &str| text.parse::<u16>().ok();
    let quorum = port(quorum)?;
    let election = port(election)?;
    let client = client.and_then(|client| {
        let (address, number) = client.rsplit_once(':').unwrap_or(("0.0.0.0", client));
        // If it listens on every interface, clients connect to the host.
        let everywhere = matches!(address, "0.0.0.0" | "[::]" | "[0:0:0:0:0:0:0:0]" | "");
        Some(format!("{}:{}", if everywhere { host } else { address }, port(number)?))
    });
    Some(ZookeeperServer {
        quorum: format!("{host}:{quorum}"),
        election: format!("{host}:{election}"),
        client,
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
                observer: server.get("learner_type").and_then(|t| t.as_str()) == Some("observer"),
            };
            Some((id.parse::<u64>().ok()?.to_string(), read))
        })
        .collect();
    (!servers.is_empty()).then(|| ZookeeperConfig { servers, ..ZookeeperConfig::default() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const SRVR: &str = "Zookeeper version: 3.9.5-293c895a8d966a3ecb92872be4a1daf87d725da2, built on 2026-02-11 20:18 UTC\n\
        Latency min/avg/max: 0/0.3056/7\nReceived: 40\nSent: 36\nConnections: 1\nOutstanding: 0\n\
        Zxid: 0x10000000a\nMode: follower\nNode count: 5\n";

    #[test]
    fn srvr_of_several_versions() {
        let read = parse_srvr(SRVR).expect("whole");
        assert_eq!(
            (read.version.as_str(), read.mode.as_str(), read.zxid),
            ("3.9.5", "follower", 0x1_0000_000a)
        );
        assert_eq!(
            (read.latency_avg_ms, read.latency_max_ms, read.connections),
            (Some(0.3056), Some(7.0), Some(1))
        );
        let debian = SRVR.replace(
            "3.9.5-293c895a8d966a3ecb92872be4a1daf87d725da2, built",
            "3.8.0-${mvngit.commit.id}, built",
        );
        assert_eq!(parse_srvr(&debian).map(|s| s.version), Some("3.8.0".into()));
        let alone = format!("READ-ONLY mode; serving only read-only clients\n{SRVR}")
            .replace("follower", "read-only");
        assert!(parse_srvr(&alone).is_some_and(|s| s.read_only));
    }

    #[test]
    fn a_cut_srvr_is_refused() {
        let end = SRVR.len() - "5\n".len();
        for cut in 0..end {
            assert_eq!(parse_srvr(&SRVR[..cut]), None, "cut at {cut}: {:?}", &SRVR[..cut]);
        }
    }

    #[test]
    fn both_providers_spell_a_summary_the_same_here() {
        let ours = parse_mntr(
            "zk_avg_fsynctime\t1.5\nzk_cnt_fsynctime\t4\nzk_sum_fsynctime\t6\nzk_max_fsynctime\t3\n\
                         zk_znode_count\t5\nzk_max_latency\t9\nzk_server_state\tleader\nzk_watch_bytes\tNaN\n",
        );
        let theirs = parse_mntr(
            "zk_fsynctime_count\t4.0\nzk_fsynctime_sum\t6.0\nzk_fsynctime{quantile=\"0.5\"}\t1.0\n\
                           zk_znode_count\t5.0\nzk_max_latency\t9.0\n",
        );
        for name in ["fsynctime_cnt", "fsynctime_sum", "fsynctime_avg", "znode_count", "max_latency"] {
            assert_eq!(ours.get(name), theirs.get(name), "{name}");
            assert!(ours.contains_key(name), "{name}");
        }
        assert_eq!((theirs.get("fsynctime_p50"), ours.get("watch_bytes")), (Some(&1.0), None));
        let page = parse_metrics_page(
            "# TYPE fsynctime summary\nfsynctime{quantile=\"0.5\",} 1.0\nfsynctime_count 4.0\nfsynctime_sum 6.0\n\
             znode_count 5.0\njvm_memory_bytes_used{area=\"heap\",} 1.8E7\njvm_memory_bytes_used{area=\"nonheap\",} 2.0\n\
             updatelatency{key=\"a,b\",quantile=\"0.5\",} 1.0\nfsynctime{quantile=\"0.99\",} NaN\n",
        );
        let of = |name: &str| page.get(name).copied();
        assert_eq!(
            [of("fsynctime_avg"), of("fsynctime_p50"), of("fsynctime_p99"), of("jvm_memory_bytes_used_heap")],
            [Some(1.5), Some(1.0), None, Some(1.8e7)]
        );
    }

    #[test]
    fn reads_member_lists() {
        let list = parse_member_list(
            "server.1=zk1:2888:3888:participant;0.0.0.0:2181\nserver.2=[::1]:2888:3888;2182\n\
             server.3=10.0.0.3:2888:3888:observer\nserver.4=a:1:2|b:3:4:participant;c:5\nversion=10000000b\n",
        )
        .expect("a list");
        let client = |id: &str| list.servers[id].client.as_deref();
        assert_eq!(list.version, Some(0x1_0000_000b));
        assert_eq!(
            [client("1"), client("2"), client("3"), client("4")],
            [Some("zk1:2181"), Some("[::1]:2182"), None, Some("c:5")]
        );
        assert!(list.servers["3"].observer && !list.servers["1"].observer);
        assert_eq!(list.servers["4"].quorum, "a:1");
        assert_eq!(parse_member_list("version=0"), None);
        let grouped = parse_member_list("server.1=a:1:2\nserver.2=b:1:2\ngroup.7=1:2\nweight.2=3\nversion=0")
            .expect("a list");
        assert_eq!(grouped.groups["7"], ["1", "2"]);
        assert_eq!(grouped.weights["2"], 3);
        assert_eq!(parse_member_list("server.x=a:1:2"), None);
    }

    #[test]
    fn passwords_are_not_kept() {
        let read = parse_settings(
            "ssl.keyStore.password=geheim\nssl.keyStore.passwordPath=/p\nskipACL = yes\n# a=b\n",
        );
        assert_eq!(read["ssl.keyStore.password"], "(set)");
        assert_eq!((read["skipACL"].as_str(), read["ssl.keyStore.passwordPath"].as_str()), ("yes", "/p"));
        assert_eq!(redact_setting("DigestAuthenticationProvider.superDigest", "super:x").1, "(set)");
    }

    #[test]
    fn an_admin_answer_is_judged_by_its_error_and_not_by_its_status() {
        assert!(parse_admin_answer(br#"{"command":"leader","error":null}"#).is_ok());
        for bad in [
            "{\"command\":\"monitor\",\"error\":\"This ZooKeeper instance is not currently serving requests\"}",
            "<html>",
            "[]",
            "{}",
            "",
        ] {
            assert!(parse_admin_answer(bad.as_bytes()).is_err(), "{bad}");
        }
        let map = parse_admin_answer(br#"{"client_port":1,"data_log_dir":"/d/version-2","error":null}"#)
            .expect("good");
        assert_eq!(
            parse_configuration(&map),
            BTreeMap::from([("clientPort".into(), "1".into()), ("dataLogDir".into(), "/d".into())])
        );
    }

    proptest! {
        #[test]
        fn any_text_is_read_without_harm(text in "\\PC*") {
            let _ = (parse_srvr(&text), parse_mntr(&text), parse_member_list(&text), parse_settings(&text), parse_metrics_page(&text), classify_word_answer(&text));
        }
    }
}
