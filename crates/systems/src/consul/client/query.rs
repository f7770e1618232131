//! The queries to one server. A query that fails costs only its own fact.

use super::agent::Agent;
use super::anonymous::query_anonymous_access;
use super::connect::{self, ServerApi, is_consul_response, is_token_refusal, percent_encode};
use super::parse::{self, CaRoots};
use super::response::{MemberDetails, MemberStatus};
use super::shared_address::find_servers_behind;
use super::shared_queries::SharedQueries;
use super::{Consul, client_agent, gossip_keys, metrics, zones};
use crate::backend::hashicorp::recognise_other_product;
use crate::backend::quorum_read::{
    self, FailedRead, await_quorum_read, record_other_refusal, retry_refused_read,
};
use crate::backend::{ObserveOptions, clock};
use crate::facts::*;
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::diagnose::CONSUL;
use crate::transport::http::HttpClient;
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::watch;

const KEYRING_TIMEOUT: Duration = Duration::from_millis(300);

/// A read that took this long may have spanned an election: the leader is queried again.
const RECHECK_LEADER_AFTER_MS: f64 = 100.0;

/// The default of `rpc_hold_timeout`: a server that waited this long without a leader has refused for good.
const LEADER_HOLD_MS: f64 = 7000.0;

/// A read that needs a quorum. No node has this name, so the answer is small; and it is never refused, because Consul leaves out
/// what a token may not see.
pub(super) const QUORUM_READ: &str = "catalog/node/quorate-check?consistent";

/// The server's identity, and what it knows of the others.
pub(super) async fn query_status(
    consul: &Consul,
    http: &HttpClient,
    address: Address,
    origin: EndpointOrigin,
    options: &ObserveOptions,
    deadline: Deadline,
) -> MemberStatus {
    let credentials = &consul.connection.credentials;
    let api = ServerApi::new(http, &address, credentials);
    let sent = deadline.elapsed_ms();
    let answer = api.get("agent/self", deadline).await;
    let received = deadline.elapsed_ms();
    let ms = received - sent;
    let answer = match answer {
        Ok(answer) => answer,
        Err(trouble) => {
            let trouble = consul.connection.refine_trouble(trouble, &address, CONSUL, deadline).await;
            let trouble = consul.connection.excuse_guessed_address(&address, trouble);
            return MemberStatus::failed(address, origin, ms, trouble);
        }
    };
    let clock = clock::measure_clock_offset(&answer, options.now, sent, received);
    let is_consul = is_consul_response(&answer);
    let agent = connect::require_success(answer)
        .and_then(|answer| parse::parse_json::<Agent>(&answer.body, "/v1/agent/self"));
    if let Some(client) = agent.as_ref().ok().filter(|agent| !agent.config.server) {
        let trouble = Trouble::new(TroubleKind::WrongService, "a client agent answers there");
        let status = MemberStatus::failed(address.clone(), origin, ms, trouble);
        return client_agent::ask_through_client(api, client, status, options.now, deadline).await;
    }
    if !is_consul
        && agent.is_err()
        && let Some(trouble) = recognise_other_product(http, &address, "Consul", deadline).await
    {
        return MemberStatus::failed(address, origin, ms, trouble);
    }
    let withheld =
        credentials.withheld_reason(&address).filter(|_| agent.as_ref().is_err_and(is_token_refusal));
    let agent = match agent {
        Err(trouble) if !is_consul || trouble.kind == TroubleKind::WrongService => {
            let trouble = credentials.explain_refusal(trouble, &address);
            return MemberStatus::failed(address, origin, ms, trouble);
        }
        agent => agent.map_err(|trouble| credentials.explain_refusal(trouble, &address)),
    };
    let shared_by = async {
        match &agent {
            Ok(agent) if origin == EndpointOrigin::Given => {
                find_servers_behind(consul, &address, agent, deadline).await
            }
            _ => Vec::new(),
        }
    };
    let ((configuration, roots), (gossip, leader), shared_by) = futures_util::future::join3(
        query_raft(api, &agent, deadline),
        query_gossip(api, &agent, deadline),
        shared_by,
    )
    .await;
    let configuration = configuration.or_else(|trouble| {
        let reported = agent.as_ref().ok().and_then(Agent::raft_configuration);
        reported
            .map(|servers| add_gossip_names(servers, gossip.as_deref().unwrap_or_default()))
            .ok_or(trouble)
    });
    MemberStatus {
        ms,
        agent,
        is_consul,
        clock,
        leader_address: Observed::from_result(leader.map(|leader| Some(leader).filter(|l| !l.is_empty()))),
        configuration,
        gossip,
        roots,
        withheld,
        shared_by,
        relayed: None,
        address,
        origin,
    }
}

pub(super) async fn query_health(
    api: ServerApi<'_>,
    now: Timestamp,
    deadline: Deadline,
) -> Result<AutopilotHealth, Trouble> {
    let answer = api.get("operator/autopilot/health", deadline).await?;
    // 429 means "not all healthy", with the whole answer.
    let answer = if answer.status == 429 { answer } else { connect::require_success(answer)? };
    parse::parse_autopilot_health(&answer.body, now)
}

async fn query_raft(
    api: ServerApi<'_>,
    agent: &Result<Agent, Trouble>,
    deadline: Deadline,
) -> (Result<Vec<RaftServer>, Trouble>, Result<CaRoots, Trouble>) {
    if !serves_stale_reads(agent) {
        return (Err(stale_read_trouble()), Err(stale_read_trouble()));
    }
    // Without a leader, the same refusal takes seconds, and no time would be left for the other servers.
    if let Err(refusal @ Trouble { kind: TroubleKind::Unauthenticated, .. }) = agent
        && api.get_json::<String>("status/leader", deadline).await.is_ok_and(|leader| leader.is_empty())
    {
        return (Err(refusal.clone()), Err(refusal.clone()));
    }
    let configuration = api.get_ok("operator/raft/configuration?stale", deadline).await;
    let configuration = configuration.and_then(|answer| parse::parse_raft_configuration(&answer.body));
    (configuration, api.get_json("connect/ca/roots?stale", deadline).await)
}

/// The servers in the gossip pool, and the leader's address.
async fn query_gossip(
    api: ServerApi<'_>,
    agent: &Result<Agent, Trouble>,
    deadline: Deadline,
) -> (Result<Vec<GossipServer>, Trouble>, Result<String, Trouble>) {
    // It needs no token. A server without a leader takes seconds to refuse one.
    let leader = api.get_json("status/leader", deadline).await;
    let gossip = match (api.get_ok("agent/members", deadline).await, agent) {
        (Ok(answer), Ok(agent)) => {
            parse::parse_gossip_servers(&answer.body, Some(&agent.settings().datacenter))
        }
        (Err(trouble), _) => Err(trouble),
        (_, Err(trouble)) => Err(trouble.clone()),
    };
    (gossip, leader)
}

fn serves_stale_reads(agent: &Result<Agent, Trouble>) -> bool {
    agent.as_ref().map_or(true, Agent::serves_stale_reads)
}

/// What a server answers to a stale read, after 7 s, if it has had no leader since its start. It is not asked, to save the time.
fn stale_read_trouble() -> Trouble {
    let detail =
        Reason::about("it has had no leader since its start", "until then it serves no stale reads either");
    Trouble::new(TroubleKind::ServerError, detail.with_kind(ReasonKind::NoLeaderSinceStart))
}

fn add_gossip_names(mut servers: Vec<RaftServer>, gossip: &[GossipServer]) -> Vec<RaftServer> {
    for server in &mut servers {
        if let Some(known) = gossip.iter().find(|known| known.id == server.id) {
            server.name.clone_from(&known.name);
        }
    }
    servers
}

/// `quorum_lost` becomes true when too few voters answer.
pub(super) async fn query_details(
    consul: &Consul,
    http: &HttpClient,
    status: &MemberStatus,
    shared: &SharedQueries,
    options: &ObserveOptions,
    deadline: Deadline,
    quorum_lost: watch::Receiver<bool>,
) -> MemberDetails {
    let api = ServerApi::new(http, &status.address, &consul.connection.credentials);
    let (own, quorum, pool) = futures_util::future::join3(
        query_server(api, status, deadline),
        query_quorum(api, status, shared, deadline, quorum_lost, options.now),
        query_gossip_pool(consul, api, status, shared, options, deadline),
    )
    .await;
    // Without a token, a refusal says nothing about the token.
    let denied = if status.withheld.is_some() {
        BTreeMap::new()
    } else {
        let queries = [own.denied, quorum.denied, pool.denied, denied_status_queries(status)];
        queries.into_iter().flatten().collect()
    };
    MemberDetails {
        read: quorum.read,
        agent_again: quorum.agent_again,
        health: quorum.health,
        zones: quorum.zones,
        keyring: pool.keyring,
        gossip_keys: pool.gossip_keys,
        denied,
        ..own
    }
}

/// Everything that a server answers without the others.
async fn query_server(api: ServerApi<'_>, status: &MemberStatus, deadline: Deadline) -> MemberDetails {
    let mut denied = BTreeMap::new();
    let page = api.get_ok("agent/metrics", deadline).await;
    record_denial(&mut denied, "agent/metrics", page.as_ref().err());
    let metrics = match page {
        Ok(answer) => Observed::from_result(metrics::parse_metrics(&answer.body)),
        Err(trouble) => Observed::unknown(explain_missing_metrics(&trouble)),
    };
    if !serves_stale_reads(&status.agent) {
        let why = stale_read_trouble();
        return MemberDetails {
            metrics,
            catalog: Observed::unknown(&why),
            autopilot: Observed::unknown(&why),
            anonymous: Observed::unknown(why),
            denied,
            ..MemberDetails::default()
        };
    }
    let node = status.agent.as_ref().map_or("quorate-check", |agent| agent.config.node_name.as_str());
    let page = api.get_ok(&format!("catalog/node/{}?stale", percent_encode(node)), deadline).await;
    let catalog = Observed::from_result(page.map(|answer| CatalogView {
        known_leader: answer.header("x-consul-knownleader").and_then(|text| text.parse().ok()),
        last_contact_ms: answer.header("x-consul-lastcontact").and_then(|text| text.parse().ok()),
        nodes: u64::from(answer.body.starts_with(b"{")),
        node_id: parse::parse_node_id(&answer.body),
    }));
    let page = api.get_ok("operator/autopilot/configuration?stale", deadline).await;
    record_denial(&mut denied, "operator/autopilot/configuration", page.as_ref().err());
    let autopilot = Observed::from_result(page.and_then(|answer| parse::parse_autopilot(&answer.body)));
    let anonymous = Observed::from_result(query_anonymous_access(api.without_token(), node, deadline).await);
    MemberDetails { catalog, metrics, autopilot, anonymous, denied, ..MemberDetails::default() }
}

/// One server queries its whole gossip pool: it needs no leader, but waits for nodes that are gone. A server whose gossip is not
/// encrypted has no keys, and would need 150 ms to find none.
async fn query_gossip_pool(
    consul: &Consul,
    api: ServerApi<'_>,
    status: &MemberStatus,
    shared: &SharedQueries,
    options: &ObserveOptions,
    deadline: Deadline,
) -> MemberDetails {
    let mut details = MemberDetails::default();
    if !options.for_checks || status.gossips_in_plaintext() || !shared.is_new_pool(status) {
        return details;
    }
    if let Some(server) = gossip_keys::find_crash_risk(status, shared).await {
        let why = format!("not asked, because the query can crash {server}");
        details.keyring = Some(Observed::unknown(Reason::new(ReasonKind::KeyringNotAsked, why)));
        return details;
    }
    let ask =
        || api.get_ok("operator/keyring?local-only=true", api.http.limit_probe(deadline, KEYRING_TIMEOUT));
    let alive = status.gossip.iter().flatten().filter(|server| server.status == GossipServer::ALIVE);
    let pool = alive.map(|server| server.address.clone()).collect();
    let page = consul.connection.reuse(&consul.kept_keyrings, pool, Result::is_ok, ask).await;
    record_denial(&mut details.denied, "operator/keyring", page.as_ref().err());
    details.keyring = Some(match page {
        Err(trouble) if trouble.detail.as_str().contains("Keyring is empty") => Observed::Known(Vec::new()),
        page => match page.and_then(|answer| parse::parse_keyring(&answer.body)) {
            Ok((pools, keys)) => {
                details.gossip_keys = keys;
                Observed::Known(pools)
            }
            Err(trouble) => Observed::unknown(trouble),
        },
    });
    details
}

/// The quorum read, and what only a leader answers.
async fn query_quorum(
    api: ServerApi<'_>,
    status: &MemberStatus,
    shared: &SharedQueries,
    deadline: Deadline,
    mut quorum_lost: watch::Receiver<bool>,
    now: Timestamp,
) -> MemberDetails {
    let began = Deadline::after(Duration::ZERO);
    // The rest of the time is for the agent's second answer: it shows the result of an election.
    let read_deadline = deadline.limited_to(deadline.remaining().mul_f64(0.9));
    let lacks_quorum = async { quorum_lost.wait_for(|lost| *lost).await.is_ok() };
    let read = await_quorum_read(retry_quorum_read(api, began, read_deadline), began, lacks_quorum).await;
    let (served, ms) = match read.known() {
        Some(QuorumRead::Served { ms }) => (true, *ms),
        Some(QuorumRead::Failed { after_ms, .. }) => (false, *after_ms),
        None => (false, 0.0),
    };
    let mut details = MemberDetails { read, ..MemberDetails::default() };
    if ms > RECHECK_LEADER_AFTER_MS && status.agent.is_ok() {
        details.agent_again = api.get_json("agent/self", deadline).await.ok();
    }
    if served && !shared.leader_asked.replace(true) {
        let health = query_health(api, now, deadline).await;
        record_denial(&mut details.denied, "operator/autopilot/health", health.as_ref().err());
        details.health = Some(Observed::from_result(health));
        if status.agent.as_ref().is_ok_and(|agent| agent.settings().enterprise) {
            let page = api.get_ok("operator/autopilot/state", deadline).await;
            let zones = page.and_then(|answer| zones::parse_redundancy_zones(&answer.body));
            details.zones = Some(Observed::from_result(zones));
        }
    }
    details
}

pub(super) fn explain_missing_metrics(trouble: &Trouble) -> Reason {
    if trouble.detail.as_str().contains("no data") {
        Reason::no_whole_interval("the server is younger than")
    } else if trouble.detail.as_str().contains(NAN_ERROR) {
        // Autopilot's gauges become NaN when a server starts or stops leading, and stay in that interval. The first interval after
        // a start is served until the second one is complete.
        Reason::no_whole_interval("Consul answers 500 (NaN) until it has kept its role for")
            .followed_by(": try again in 20 s")
    } else {
        trouble.into()
    }
}

/// The error of 1.13 and 1.14 for metrics that Go cannot write as JSON.
const NAN_ERROR: &str = "unsupported value: NaN";

pub(super) async fn repeat_slow_reads(consul: &Consul, facts: Facts, options: &ObserveOptions) -> Facts {
    let http = std::cell::LazyCell::new(|| consul.connection.open_http().ok());
    let read = async |endpoint: &str, deadline| {
        let address = super::parse_address(endpoint).ok()?;
        let api = ServerApi::new(http.as_ref()?, &address, &consul.connection.credentials);
        quorum_read::time_read(api.get_ok(QUORUM_READ, deadline)).await
    };
    quorum_read::repeat_slow_reads(facts, options, read).await
}

async fn retry_quorum_read(api: ServerApi<'_>, began: Deadline, deadline: Deadline) -> Observed<QuorumRead> {
    let is_temporary = |failed: &FailedRead| {
        failed.trouble.kind == TroubleKind::ServerError
            && !is_rate_limit(&failed.trouble)
            && failed.took_ms < LEADER_HOLD_MS
    };
    let read = retry_refused_read(deadline, is_temporary, || api.get_ok(QUORUM_READ, deadline));
    let FailedRead { trouble, took_ms, earlier_refusal } = match read.await {
        Ok(ms) => return Observed::Known(QuorumRead::Served { ms }),
        Err(failed) => failed,
    };
    let (why, refused) = match trouble.kind {
        TroubleKind::ServerError if is_rate_limit(&trouble) => {
            return record_other_refusal(trouble.detail.as_str());
        }
        TroubleKind::ServerError => (trouble.detail, took_ms >= LEADER_HOLD_MS),
        // A refusal of the token does not show whether a quorum would have answered.
        TroubleKind::PermissionDenied | TroubleKind::Unauthenticated => {
            return Observed::unknown(trouble);
        }
        _ => (earlier_refusal.unwrap_or_else(|| trouble.into()), false),
    };
    Observed::Known(QuorumRead::Failed { why, after_ms: began.elapsed_ms(), refused })
}

fn is_rate_limit(trouble: &Trouble) -> bool {
    trouble.detail.as_str().to_lowercase().contains("rate limit")
}

fn record_denial(denied: &mut BTreeMap<String, Reason>, path: &str, trouble: Option<&Trouble>) {
    if let Some(trouble) = trouble.filter(|trouble| is_token_refusal(trouble)) {
        denied.insert(format!("/v1/{path}"), trouble.detail.clone());
    }
}

fn denied_status_queries(status: &MemberStatus) -> BTreeMap<String, Reason> {
    let mut denied = BTreeMap::new();
    record_denial(&mut denied, "agent/self", status.agent.as_ref().err());
    record_denial(&mut denied, "operator/raft/configuration", status.configuration.as_ref().err());
    record_denial(&mut denied, "agent/members", status.gossip.as_ref().err());
    denied
}
