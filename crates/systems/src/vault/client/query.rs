//! The queries to one server. A query that fails costs only its own fact. Without a token, nothing is asked that an audit log would
//! record as denied.

use super::connect::{REDIRECT, ServerApi, is_other_refusal, is_token_refusal, require_success};
use super::{Vault, parse_cluster_address};
use crate::backend::connection::is_settled;
use crate::backend::hashicorp::metrics::parse_metrics;
use crate::backend::hashicorp::{parse_answer, recognise_other_product};
use crate::backend::membership::ListedMembers;
use crate::backend::quorum_read::{self, record_other_refusal};
use crate::backend::{ObserveOptions, clock};
use crate::facts::*;
use crate::port_probe::anonymous::{Socket, probe_socket};
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::diagnose::ExpectedService;
use crate::transport::http::HttpResponse;
use crate::transport::limits::check_member_list;
use crate::value::parse_go_duration_ms;
use jiff::Timestamp;
use serde::Deserialize;
use std::cell::Cell;
use std::collections::BTreeMap;

const VAULT: ExpectedService =
    ExpectedService { name: "Vault", path: "/v1/sys/seal-status", word: "\"sealed\"" };
pub(super) const CONFIGURATION: &str = "sys/storage/raft/configuration";
pub(super) const METRICS: &str = "sys/metrics";
const SEAL_SERVICES: &str = "sys/seal-backend-status";
const HA_STATUS: &str = "sys/ha-status";
const AUTOPILOT_STATE: &str = "sys/storage/raft/autopilot/state";
const AUTOPILOT_CONFIGURATION: &str = "sys/storage/raft/autopilot/configuration";

/// What came from one address.
#[derive(Debug)]
pub(super) struct Answer {
    pub(super) address: Address,
    pub(super) origin: EndpointOrigin,
    pub(super) ms: f64,
    pub(super) server: Result<VaultServer, Trouble>,
    pub(super) details: Details,
}

#[derive(Debug, Default)]
pub(super) struct Details {
    pub(super) clock: Observed<ClockOffset>,
    pub(super) listener: Option<Listener>,
    /// A standby passes the request on, so this is the list of its active server.
    pub(super) configuration: Observed<ListedMembers>,
    /// The node id of the server that has made that list.
    pub(super) active_id: Option<String>,
    pub(super) read: Observed<QuorumRead>,
    /// Its words, if it has turned a request down for another reason than the quorum.
    pub(super) refusal: Option<String>,
    /// Whether it is active, or reports that it hears from the active server.
    pub(super) is_connected: bool,
    /// Whether its log is behind that of the active server, and does not grow.
    pub(super) is_stalled: bool,
    /// Only one server is asked for the cluster view.
    pub(super) cluster: Option<ClusterView>,
    pub(super) denied: BTreeMap<String, Reason>,
}

/// What the active server knows of the others.
#[derive(Debug, Default)]
pub(super) struct ClusterView {
    /// The API addresses, by cluster address. Servers that are sealed or down are missing.
    pub(super) api_addresses: BTreeMap<String, String>,
    pub(super) health: Observed<AutopilotHealth>,
    pub(super) autopilot: Observed<AutopilotConfig>,
}

impl Details {
    fn observe<T>(&mut self, path: &str, result: Result<T, Trouble>) -> Observed<T> {
        let refusal = result.as_ref().err().filter(|trouble| is_token_refusal(trouble));
        self.denied.extend(refusal.map(|trouble| (path.to_owned(), trouble.detail.clone())));
        Observed::from_result(result)
    }
}

#[derive(Deserialize)]
struct HealthPage {
    initialized: bool,
    sealed: bool,
    standby: bool,
    #[serde(default)]
    version: String,
    cluster_id: Option<String>,
    enterprise: Option<bool>,
    removed_from_cluster: Option<bool>,
    ha_connection_healthy: Option<bool>,
}

#[derive(Deserialize)]
struct SealPage {
    r#type: String,
    t: u64,
    n: u64,
    progress: u64,
    #[serde(default)]
    migration: bool,
    #[serde(default)]
    recovery_seal: bool,
    #[serde(default)]
    storage_type: String,
}

#[derive(Deserialize, Default)]
#[serde(default)]
pub(super) struct LeaderPage {
    pub(super) leader_address: String,
    leader_cluster_address: String,
    pub(super) raft_committed_index: Option<u64>,
    raft_applied_index: Option<u64>,
}

/// `is_cluster_asked` is shared by the queries of one observation.
pub(super) async fn query_server(
    vault: &Vault,
    api: ServerApi,
    origin: EndpointOrigin,
    is_cluster_asked: &Cell<bool>,
    options: &ObserveOptions,
    deadline: Deadline,
) -> Answer {
    let connection = &vault.connection;
    let mut details = Details::default();
    let sent = deadline.elapsed_ms();
    let health = api.get_open("sys/health", deadline).await;
    let ms = deadline.elapsed_ms() - sent;
    let mut server = match health {
        Err(trouble) => Err(connection.refine_trouble(trouble, &api.address, VAULT, deadline).await),
        Ok(health) => {
            details.clock = clock::measure_clock_offset(&health, options.now, sent, sent + ms);
            read_status(&api, health, &mut details, deadline).await
        }
    };
    if let Ok(server) = &mut server {
        let socket = Socket::new(ListenerKind::Client, api.address.clone(), VAULT.path);
        let probe =
            || probe_socket(&connection.credentials.dialer, &socket, &api.address, options.deep, deadline);
        let listener = connection.reuse(
            &vault.kept_listeners,
            api.address.clone(),
            |found| found.iter().all(is_settled),
            probe,
        );
        let queries = async {
            server.seal_services = read_seal_services(&api, server, deadline).await;
            match explain_no_queries(vault, &api, server) {
                Some(why) => {
                    (server.metrics, details.configuration, details.read) =
                        (Observed::unknown(&why), Observed::unknown(&why), Observed::unknown(why))
                }
                None => {
                    query_with_token(&api, server, &mut details, is_cluster_asked, options.now, deadline)
                        .await
                }
            }
        };
        details.listener = tokio::join!(listener, queries).0;
        match (details.read.known(), &details.refusal) {
            (None, Some(words)) => details.read = record_other_refusal(words),
            // A server stays active only while it hears from a majority.
            (None, None) if server.state == VaultState::Active => {
                details.read = Observed::Known(QuorumRead::Served { ms });
            }
            _ => {}
        }
    }
    Answer { address: api.address, origin, ms, server, details }
}

/// Only the active server tests its seal: every ten minutes, and every minute after a failure (vault/seal_autoseal.go).
async fn read_seal_services(
    api: &ServerApi,
    server: &VaultServer,
    deadline: Deadline,
) -> Option<Observed<BTreeMap<String, bool>>> {
    #[derive(Deserialize)]
    struct Page {
        backends: Vec<Service>,
    }
    #[derive(Deserialize)]
    struct Service {
        name: String,
        healthy: bool,
    }
    if server.state != VaultState::Active || !server.seal.is_automatic {
        return None;
    }
    let page = match api.get_open(SEAL_SERVICES, deadline).await {
        // A version without this page takes it for a path that needs a token.
        Ok(answer) if matches!(answer.status, 400 | 403 | 404) => return None,
        answer => answer
            .and_then(require_success)
            .and_then(|answer| parse_answer::<Page>(&answer.body, SEAL_SERVICES, "Vault")),
    };
    let list =
        |page: Page| page.backends.into_iter().map(|service| (service.name, service.healthy)).collect();
    Some(Observed::from_result(page.map(list)))
}

fn explain_no_queries(vault: &Vault, api: &ServerApi, server: &VaultServer) -> Option<Reason> {
    let credentials = &vault.connection.credentials;
    match credentials.withheld_reason(&api.address) {
        _ if !server.state.is_unsealed() => Some("it is sealed".into()),
        _ if !api.tokens.is_empty() => None,
        Some(withheld) if credentials.has_login() => Some(withheld.detail),
        _ => Some("it needs a token".into()),
    }
}

/// The status of `health` is one of seven, and its page says the same. A rate limit spares that page but not the one of the leader:
/// `details` then gets the server's words.
pub(super) async fn read_status(
    api: &ServerApi,
    health: HttpResponse,
    details: &mut Details,
    deadline: Deadline,
) -> Result<VaultServer, Trouble> {
    let health: HealthPage = match parse_answer(&health.body, "/v1/sys/health", "Vault") {
        Ok(page) => page,
        Err(garbage) => {
            let other = recognise_other_product(&api.http, &api.address, "Vault", deadline).await;
            return Err(other.or(require_success(health).err()).unwrap_or(garbage));
        }
    };
    let seal: SealPage = api.read_open("sys/seal-status", deadline).await?;
    if seal.storage_type != "raft" {
        let detail = format!(
            "this Vault keeps its data in {:.40}, not in Raft. Check that storage instead. A Raft of `ha_storage` only elects the \
             active server, and quorate does not check it",
            seal.storage_type
        );
        return Err(Trouble::new(TroubleKind::WrongService, detail));
    }
    let state = match health {
        HealthPage { removed_from_cluster: Some(true), .. } => VaultState::Removed,
        HealthPage { initialized: false, .. } => VaultState::Uninitialized,
        HealthPage { sealed: true, .. } => VaultState::Sealed,
        HealthPage { standby: true, .. } => VaultState::Standby,
        HealthPage { .. } => VaultState::Active,
    };
    details.is_connected = state == VaultState::Active || health.ha_connection_healthy == Some(true);
    let page: LeaderPage = if state.is_unsealed() {
        match api.read_open("sys/leader", deadline).await {
            Err(trouble) if is_other_refusal(&trouble) => {
                details.refusal = Some(trouble.detail.to_string());
                LeaderPage::default()
            }
            page => page?,
        }
    } else {
        LeaderPage::default()
    };
    Ok(VaultServer {
        endpoint: api.address.url(),
        state,
        version: health.version,
        is_enterprise: health.enterprise,
        cluster_id: health.cluster_id.filter(|id| !id.is_empty()),
        seal: VaultSeal {
            kind: seal.r#type,
            is_automatic: seal.recovery_seal,
            threshold: seal.t,
            shares: seal.n,
            progress: seal.progress,
            is_migrating: seal.migration,
        },
        is_cut_off: state == VaultState::Standby && health.ha_connection_healthy == Some(false),
        leader: parse_cluster_address(&page.leader_cluster_address)
            .map(|at| VaultLeader { api_address: page.leader_address, cluster_address: at.authority() }),
        committed_index: page.raft_committed_index,
        applied_index: page.raft_applied_index,
        ..VaultServer::default()
    })
}

async fn query_with_token(
    api: &ServerApi,
    server: &mut VaultServer,
    details: &mut Details,
    is_cluster_asked: &Cell<bool>,
    now: Timestamp,
    deadline: Deadline,
) {
    let began = deadline.elapsed_ms();
    // A standby waits for an active server that hangs. The rest of the time is for the addresses that are found later.
    let configuration = read_configuration(api, deadline.limited_to(deadline.remaining().mul_f64(0.7))).await;
    let ms = deadline.elapsed_ms() - began;
    // A standby of OpenBao reads its own copy. Autopilot runs only on an active server.
    let configuration = match configuration {
        Ok(_)
            if !details.is_connected
                && let Err(trouble) = read_health(api, now, deadline).await
                && trouble.kind == TroubleKind::ServerError
                && !is_other_refusal(&trouble) =>
        {
            Err(trouble)
        }
        read => read,
    };
    details.read = match &configuration {
        Ok(_) => Observed::Known(QuorumRead::Served { ms }),
        Err(trouble) if is_token_refusal(trouble) => Observed::unknown(trouble),
        Err(trouble) if is_other_refusal(trouble) => {
            details.refusal = Some(trouble.detail.to_string());
            Observed::unknown(trouble)
        }
        Err(trouble) => Observed::Known(QuorumRead::Failed {
            why: trouble.detail.clone(),
            after_ms: ms,
            refused: trouble.kind == TroubleKind::ServerError,
        }),
    };
    details.active_id = configuration.as_ref().ok().and_then(|read| read.active_id.clone());
    details.configuration = details.observe(CONFIGURATION, configuration.map(|read| read.members));
    if let Some(why) = details.configuration.reason() {
        server.metrics = Observed::unknown(why);
        return;
    }
    let is_first = !is_cluster_asked.replace(true);
    server.metrics =
        details.observe(METRICS, fetch_metrics(api, deadline).await.and_then(|body| parse_metrics(&body)));
    if is_first {
        let api_addresses = details
            .observe(HA_STATUS, read_api_addresses(api, deadline).await)
            .known()
            .cloned()
            .unwrap_or_default();
        let health = details.observe(AUTOPILOT_STATE, read_health(api, now, deadline).await);
        let autopilot = details.observe(AUTOPILOT_CONFIGURATION, read_autopilot(api, deadline).await);
        details.cluster = Some(ClusterView { api_addresses, health, autopilot });
    }
}

pub(super) async fn repeat_slow_reads(vault: &Vault, facts: Facts, options: &ObserveOptions) -> Facts {
    let http = std::cell::LazyCell::new(|| vault.connection.open_http().ok());
    let read = async |endpoint: &str, deadline| {
        let api = vault.build_api(http.clone()?, super::parse_address(endpoint).ok()?);
        match api.tokens.is_empty() {
            true => quorum_read::time_read(api.get_open("sys/health", deadline)).await,
            false => quorum_read::time_read(read_configuration(&api, deadline)).await,
        }
    };
    quorum_read::repeat_slow_reads(facts, options, read).await
}

pub(super) async fn fetch_metrics(api: &ServerApi, deadline: Deadline) -> Result<Vec<u8>, Trouble> {
    match api.get(METRICS, deadline).await? {
        answer if answer.status == REDIRECT => Err(Trouble::new(
            TroubleKind::ServerError,
            "a standby shows them only with unauthenticated_metrics_access",
        )),
        answer => Ok(require_success(answer)?.body),
    }
}

pub(super) struct RaftConfiguration {
    /// The members, by node id, which is also the name.
    pub(super) members: ListedMembers,
    /// Vault marks it by its node id, whatever its address (physical/raft/raft.go, GetConfiguration).
    active_id: Option<String>,
}

pub(super) async fn read_configuration(
    api: &ServerApi,
    deadline: Deadline,
) -> Result<RaftConfiguration, Trouble> {
    #[derive(Deserialize)]
    struct Page {
        config: Servers,
    }
    #[derive(Deserialize)]
    struct Servers {
        servers: Vec<Server>,
    }
    #[derive(Deserialize)]
    struct Server {
        node_id: String,
        address: String,
        voter: bool,
        #[serde(default)]
        leader: bool,
    }
    let servers = api.read_data::<Page>(CONFIGURATION, deadline).await?.config.servers;
    check_member_list(servers.len(), servers.len())?;
    let active_id = servers.iter().find(|server| server.leader).map(|server| server.node_id.clone());
    let listed = servers.into_iter().map(|Server { node_id, address, voter, .. }| {
        (
            node_id.clone(),
            ListedMember { name: node_id, voter, peer_urls: vec![address], client_urls: Vec::new() },
        )
    });
    Ok(RaftConfiguration { members: listed.collect(), active_id })
}

async fn read_api_addresses(
    api: &ServerApi,
    deadline: Deadline,
) -> Result<BTreeMap<String, String>, Trouble> {
    #[derive(Deserialize)]
    struct Page {
        nodes: Vec<Node>,
    }
    #[derive(Deserialize)]
    struct Node {
        api_address: String,
        cluster_address: String,
    }
    let nodes = api.read_data::<Page>(HA_STATUS, deadline).await?.nodes.into_iter();
    Ok(nodes
        .filter_map(|node| {
            Some((parse_cluster_address(&node.cluster_address)?.authority(), node.api_address))
        })
        .collect())
}

async fn read_health(
    api: &ServerApi,
    now: Timestamp,
    deadline: Deadline,
) -> Result<AutopilotHealth, Trouble> {
    #[derive(Deserialize)]
    struct Page {
        healthy: bool,
        failure_tolerance: u64,
        servers: BTreeMap<String, Server>,
    }
    #[derive(Deserialize)]
    struct Server {
        healthy: bool,
        status: String,
        last_contact: String,
        last_term: u64,
        last_index: u64,
        stable_since: String,
    }
    let page: Page = api.read_data(AUTOPILOT_STATE, deadline).await?;
    let describe = |server: Server| ServerHealth {
        healthy: server.healthy,
        voter: matches!(server.status.as_str(), "leader" | "voter"),
        last_contact_ms: parse_go_duration_ms(&server.last_contact),
        last_term: server.last_term,
        last_index: server.last_index,
        stable_seconds: server
            .stable_since
            .parse()
            .ok()
            .map(|since| now.duration_since(since).as_secs_f64().max(0.0)),
    };
    let servers = page.servers.into_iter().map(|(id, server)| (id, describe(server))).collect();
    Ok(AutopilotHealth { healthy: page.healthy, failure_tolerance: page.failure_tolerance, servers })
}

async fn read_autopilot(api: &ServerApi, deadline: Deadline) -> Result<AutopilotConfig, Trouble> {
    #[derive(Deserialize)]
    struct Page {
        cleanup_dead_servers: bool,
        min_quorum: u64,
        max_trailing_logs: u64,
        last_contact_threshold: String,
        server_stabilization_time: String,
    }
    let page: Page = api.read_data(AUTOPILOT_CONFIGURATION, deadline).await?;
    Ok(AutopilotConfig {
        cleanup_dead_servers: page.cleanup_dead_servers,
        min_quorum: page.min_quorum,
        max_trailing_logs: page.max_trailing_logs,
        last_contact_ms: parse_go_duration_ms(&page.last_contact_threshold),
        stabilization_ms: parse_go_duration_ms(&page.server_stabilization_time),
        redundancy_zone_tag: String::new(),
    })
}
