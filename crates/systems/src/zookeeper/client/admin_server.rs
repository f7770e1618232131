//! The AdminServer (3.5 and later, plain HTTP, open to all) and the Prometheus provider. The status of an answer means nothing:
//! errors are in its `error`.

use super::client_port::ClientPorts;
use super::parse;
use crate::backend::ObserveOptions;
use crate::backend::clock;
use crate::error::{ErrorChain, ErrorContext, bail};
use crate::facts::{
    ClockOffset, Observed, Reason, ReasonKind, Trouble, ZookeeperAdmin, ZookeeperClient, ZookeeperConfig,
    ZookeeperSnapshot,
};
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::http::HttpClient;
use std::collections::BTreeMap;
use std::time::Duration;

type Settings = BTreeMap<String, String>;
pub(super) type JsonMap = serde_json::Map<String, serde_json::Value>;

/// Where a server's pages may be.
#[derive(Debug, Clone)]
pub(super) struct AdminAddress {
    /// The AdminServer, `http://HOST:PORT`.
    pub(super) url: String,
    /// Whether the config file declares it: if not, it may be another server's.
    pub(super) declared: bool,
    /// The Prometheus provider, if the config file declares it.
    pub(super) metrics: Option<String>,
}

impl AdminAddress {
    /// The reason has the same words for every server.
    fn explain_missing(&self, error: &ErrorChain) -> Reason {
        if self.declared {
            let words = format!("the AdminServer at {} does not answer ({error})", self.url);
            return Reason::from(words).with_kinds_of(&error.into());
        }
        let why =
            error.find::<Trouble>().map_or_else(|| error.to_string(), |trouble| trouble.name().to_owned());
        let cure = "set admin.enableServer=true, or, if it listens elsewhere, admin = \"http://HOST:PORT\" of the member in the config file";
        let what = format!("no AdminServer answers on port {DEFAULT_ADMIN_PORT} ({why})");
        Reason::new(ReasonKind::NoAdminServer, Reason::about(what, cure))
    }
}

pub(super) const DEFAULT_ADMIN_PORT: u16 = 8080;

#[derive(Debug, Default)]
pub(super) struct AdminResponse {
    pub(super) admin: Observed<ZookeeperAdmin>,
    /// `configuration`, by the names of `zoo.cfg`.
    pub(super) running: Observed<Settings>,
    /// `system_properties`, without the prefix `zookeeper.`.
    pub(super) properties: Observed<Settings>,
    /// `initial_configuration`: the `zoo.cfg` that it was started with.
    pub(super) initial: Observed<Settings>,
    /// Whether the config file declares the page, or this server answered there: then a missing answer is a fault.
    pub(super) expected: bool,
    /// The result of the command `voting_view`.
    pub(super) config: Observed<ZookeeperConfig>,
    /// The result of the command `last_snapshot`.
    pub(super) snapshot: Observed<ZookeeperSnapshot>,
    /// `monitor`, or the Prometheus page.
    pub(super) numbers: Observed<BTreeMap<String, f64>>,
    pub(super) numbers_from: &'static str,
    /// Memory of the JVM, which only the Prometheus page has.
    pub(super) heap: BTreeMap<String, f64>,
    pub(super) clock: Observed<ClockOffset>,
}

const DEFAULT_METRICS_PORT: u16 = 7000;

/// The wait for the first page, or a quarter of a longer timeout: a check must not wait for its whole deadline where a firewall drops packets.
const PROBE_TIMEOUT: Duration = Duration::from_millis(500);

pub(super) async fn query_admin(
    client_ports: &ClientPorts,
    http: Option<&HttpClient>,
    page: &AdminAddress,
    server: &Address,
    options: &ObserveOptions,
    deadline: Deadline,
) -> AdminResponse {
    let Some(http) = http else { return AdminResponse::default() };
    let (mut response, metrics) = futures_util::future::join(
        query_commands(client_ports, http, page, server, options, deadline),
        query_prometheus(http, page, server, deadline),
    )
    .await;
    let Some(metrics) = metrics else { return response };
    let heap = metrics.iter().filter(|(name, _)| name.starts_with("jvm_memory"));
    response.heap = heap.map(|(name, bytes)| (name.clone(), *bytes)).collect();
    if response.numbers.known().is_none() {
        response.numbers = Observed::Known(metrics);
        response.numbers_from = "Prometheus";
    }
    response
}

async fn query_commands(
    client_ports: &ClientPorts,
    http: &HttpClient,
    page: &AdminAddress,
    server: &Address,
    options: &ObserveOptions,
    deadline: Deadline,
) -> AdminResponse {
    let (clock, running) = match query_configuration(http, page, server, options, deadline).await {
        Ok(known) => known,
        Err(why) => return missing_response(page, &why),
    };
    let fetch = |name: &'static str| fetch_command(http, &page.url, name, deadline);
    let connections = async {
        // Our own connection is not one of its clients'.
        let _turn = client_ports.take_turn(server, deadline).await;
        fetch("connections").await
    };
    let ((properties, leader, view), (monitor, initial, connections, snapshot)) = futures_util::future::join(
        futures_util::future::join3(fetch("system_properties"), fetch("leader"), fetch("voting_view")),
        futures_util::future::join4(
            fetch("monitor"),
            fetch("initial_configuration"),
            connections,
            fetch("last_snapshot"),
        ),
    )
    .await;
    let leaks = properties.as_ref().map(find_leaked_secrets).unwrap_or_default();
    let properties = properties.map(|map| to_properties(&map));
    let initial = initial.and_then(|map| {
        let text = map.get("initial_configuration").and_then(|text| text.as_str()).map(str::to_owned);
        text.context("the AdminServer does not report the zoo.cfg")
    });
    AdminResponse {
        admin: Observed::Known(ZookeeperAdmin {
            url: page.url.clone(),
            loopback: Address::parse(&page.url, false, 8080).is_ok_and(|address| address.is_loopback()),
            listens_loopback: properties.as_ref().ok().map(listens_on_loopback),
            leaks,
            leader: leader.ok().and_then(|map| Some(map.get("leader_id")?.as_u64()?.to_string())),
            busiest: Observed::from_result(connections.map(|map| find_busiest_client(&map))),
        }),
        running: Observed::from_result(running),
        properties: Observed::from_result(properties),
        config: merge_member_list(view, initial.as_deref().ok()),
        initial: Observed::from_result(initial.map(|text| parse::parse_settings(&text))),
        expected: true,
        snapshot: Observed::from_result(snapshot.and_then(|map| to_last_snapshot(&map, options.now))),
        numbers: Observed::from_result(monitor.map(|map| to_metrics(&map))),
        numbers_from: "AdminServer",
        heap: BTreeMap::new(),
        clock,
    }
}

fn missing_response(page: &AdminAddress, why: &ErrorChain) -> AdminResponse {
    let why = page.explain_missing(why);
    AdminResponse {
        admin: Observed::unknown(&why),
        running: Observed::unknown(&why),
        properties: Observed::unknown(&why),
        initial: Observed::unknown(&why),
        expected: page.declared,
        config: Observed::unknown(&why),
        snapshot: Observed::unknown(&why),
        numbers: Observed::unknown(&why),
        numbers_from: "",
        heap: BTreeMap::new(),
        clock: Observed::unknown(why),
    }
}

/// The voting view lacks groups: they are in the `zoo.cfg`, unless that names another file for them.
fn merge_member_list(view: Result<JsonMap, ErrorChain>, zoo_cfg: Option<&str>) -> Observed<ZookeeperConfig> {
    let view = match view {
        Ok(map) => parse::parse_voting_view(&map),
        Err(why) => return Observed::unknown(why),
    };
    let written = zoo_cfg.and_then(parse::parse_member_list).unwrap_or_default();
    let list = view.map(|view| ZookeeperConfig { groups: written.groups, weights: written.weights, ..view });
    parse::require_member_list(list, "the AdminServer's voting_view names no server")
}

/// The clock and the running configuration. An error if the page is not this server's.
async fn query_configuration(
    http: &HttpClient,
    page: &AdminAddress,
    server: &Address,
    options: &ObserveOptions,
    deadline: Deadline,
) -> Result<(Observed<ClockOffset>, Result<Settings, ErrorChain>), ErrorChain> {
    let sent = deadline.elapsed_ms();
    let url = format!("{}/commands/configuration", page.url);
    // A declared page is worth waiting for; the other pages take the rest of the time.
    let limited = match page.declared {
        true => deadline.limited_to(deadline.remaining().mul_f64(0.8)),
        false => http.limit_probe(deadline, PROBE_TIMEOUT.max(options.timeout / 4)),
    };
    let answer = http.get(&url, limited).await?;
    let clock = clock::measure_clock_offset(&answer, options.now, sent, deadline.elapsed_ms());
    let running = match parse::parse_admin_answer(&answer.body) {
        Ok(map) => Ok(parse::parse_configuration(&map)),
        Err(why) if why.find::<parse::AdminError>().is_some_and(parse::AdminError::is_not_serving) => {
            Err(why)
        }
        Err(why) => return Err(why),
    };
    let port = server.port.to_string();
    let has_port = |running: &Settings| {
        ["clientPort", "secureClientPort"].iter().any(|key| running.get(*key) == Some(&port))
    };
    if !page.declared && !running.as_ref().is_ok_and(has_port) {
        bail!("the page there does not show that it is this server's");
    }
    Ok((clock, running))
}

pub(super) async fn fetch_command(
    http: &HttpClient,
    url: &str,
    name: &str,
    deadline: Deadline,
) -> Result<JsonMap, ErrorChain> {
    let answer = http.get(&format!("{url}/commands/{name}"), deadline).await;
    answer.map_err(ErrorChain::from).and_then(|answer| parse::parse_admin_answer(&answer.body))
}

/// Properties without ZooKeeper's prefix that affect how it runs.
pub(super) const OTHER_PROPERTIES: [&str; 4] =
    ["jute.maxbuffer", "readonlymode.enabled", "sun.java.command", "java.version"];

fn to_properties(map: &JsonMap) -> BTreeMap<String, String> {
    let ours = map.iter().filter_map(|(key, value)| match key.strip_prefix("zookeeper.") {
        Some(name) => Some(parse::to_property(name, value.as_str()?)),
        None => {
            OTHER_PROPERTIES.contains(&key.as_str()).then_some(parse::redact_setting(key, value.as_str()?))
        }
    });
    ours.collect()
}

/// Keys of secrets that the page shows.
fn find_leaked_secrets(map: &JsonMap) -> Vec<String> {
    let leaks = map.iter().filter(|(key, value)| {
        parse::is_password(key) && value.as_str().is_some_and(|text| !text.is_empty())
    });
    leaks.map(|(key, _)| key.clone()).collect()
}

/// The address with most connections: a server limits them per address.
fn find_busiest_client(map: &JsonMap) -> Option<ZookeeperClient> {
    let lists = ["connections", "secure_connections"].into_iter().filter_map(|key| map.get(key)?.as_array());
    let addresses = lists.flatten().filter_map(|connection| {
        let remote = connection.get("remote_socket_address")?.as_str()?;
        Some(remote.rsplit_once(':')?.0.trim_start_matches('/').to_owned())
    });
    let mut counts: BTreeMap<String, u64> = BTreeMap::new();
    for address in addresses {
        *counts.entry(address).or_default() += 1;
    }
    let most = counts.into_iter().max_by_key(|(_, connections)| *connections);
    most.map(|(address, connections)| ZookeeperClient { address, connections })
}

/// The timestamp is in seconds, and 0 if the file did not exist yet when the server read its time.
fn to_last_snapshot(map: &JsonMap, now: jiff::Timestamp) -> Result<ZookeeperSnapshot, ErrorChain> {
    let zxid = map.get("zxid").and_then(|zxid| zxid.as_str());
    let zxid = zxid.and_then(|zxid| u64::from_str_radix(zxid.trim_start_matches("0x"), 16).ok());
    let written = map.get("timestamp").and_then(serde_json::Value::as_i64).filter(|seconds| *seconds > 0);
    let age = written.map(|seconds| (now.as_second() - seconds).max(0) as f64);
    let snapshot = zxid.map(|zxid| ZookeeperSnapshot { zxid, age_seconds: age });
    snapshot.context("the AdminServer knows of no snapshot")
}

fn listens_on_loopback(properties: &BTreeMap<String, String>) -> bool {
    let address = properties.get("admin.serverAddress").map_or("0.0.0.0", String::as_str);
    Address::parse(address, false, 1).is_ok_and(|address| address.is_loopback())
}

fn to_metrics(map: &JsonMap) -> BTreeMap<String, f64> {
    parse::normalize_metrics(map.iter().filter_map(|(key, value)| Some((key.as_str(), value.as_f64()?))))
}

/// `None` unless the page is ZooKeeper's.
async fn query_prometheus(
    http: &HttpClient,
    page: &AdminAddress,
    server: &Address,
    deadline: Deadline,
) -> Option<BTreeMap<String, f64>> {
    let (address, timeout) = match &page.metrics {
        Some(url) => {
            (Address::parse(url, false, DEFAULT_METRICS_PORT).ok()?, deadline.remaining().mul_f64(0.8))
        }
        // On this machine the default port may be another server's, and the page does not show whose it is.
        None if server.is_loopback() => return None,
        None => {
            let host = server.host.clone();
            (Address { tls: false, host, port: DEFAULT_METRICS_PORT }, PROBE_TIMEOUT)
        }
    };
    let answer =
        http.get_ok(&format!("{}/metrics", address.url()), deadline.limited_to(timeout)).await.ok()?;
    let metrics = parse::parse_metrics_page(&String::from_utf8_lossy(&answer.body));
    (metrics.contains_key("fsynctime_cnt") || metrics.contains_key("znode_count")).then_some(metrics)
}
