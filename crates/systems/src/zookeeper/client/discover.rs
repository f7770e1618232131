//! Discovers an ensemble: queries all addresses at once, and those in the member lists as soon as they are known. No address
//! delays another; the slowest one determines the total time.

use super::admin_server::{self, AdminAddress};
use super::guessed_ports::GuessedPorts;
use super::identity::ResolvedHosts;
use super::member_list::Members;
use super::merge::{self, Responses};
use super::other_ports::PortProbe;
use super::outdated_list::replace_outdated_lists;
use super::response::{ServerResponse, ServingState};
use super::wildcard_line::replace_wildcard_lines;
use super::{Zookeeper, digest, listeners, members, query};
use crate::backend::ObserveOptions;
use crate::backend::last_run::LastRun;
use crate::backend::other_clusters::observe_with_other_clusters;
use crate::diagnostic;
use crate::dialer::Dialer;
use crate::error::{ErrorChain, format_err};
use crate::facts::{EndpointOrigin, Facts, Listener, Observed, Reason, ZookeeperQuorumPort};
use crate::transport::address::Address;
use crate::transport::http::HttpClient;
use crate::transport::limits::{MAX_ADDRESSES, too_many_addresses};
use crate::transport::{Deadline, four_letter};
use futures_util::future::join_all;
use futures_util::stream::{FuturesUnordered, StreamExt};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::Duration;

pub(super) async fn observe_cluster(zookeeper: &Zookeeper, options: &ObserveOptions) -> Facts {
    observe_through(zookeeper, zookeeper.connection.open_http().ok(), options).await
}

impl Zookeeper {
    /// Leaves out the AdminServer, whose first answer takes half as much CPU time as the start of the server.
    pub async fn observe_client_ports(&self, options: &ObserveOptions) -> Facts {
        observe_with_other_clusters(self, options, observe_through(self, None, options)).await
    }

    /// The last transaction that the server has applied, which is committed. Fails unless it is in a quorum.
    pub async fn fetch_applied_zxid(&self, endpoint: &str, deadline: Deadline) -> Result<u64, ErrorChain> {
        let address = self.member_address(endpoint)?;
        match query::query_srvr(self, &address, deadline).await? {
            ServingState::Serving(srvr) if !srvr.read_only => Ok(srvr.zxid),
            ServingState::Mute => Err(format_err!("its whitelist does not allow srvr")),
            ServingState::Serving(_) | ServingState::NotServing { .. } => {
                Err(format_err!("it is not in a quorum"))
            }
        }
    }

    /// Whether the server answers that it does not serve. That costs it less than to refuse a session.
    pub async fn reports_no_service(&self, endpoint: &str, deadline: Deadline) -> bool {
        let Ok(address) = self.member_address(endpoint) else { return false };
        matches!(query::query_srvr(self, &address, deadline).await, Ok(ServingState::NotServing { .. }))
    }
}

async fn observe_through(zookeeper: &Zookeeper, http: Option<HttpClient>, options: &ObserveOptions) -> Facts {
    let deadline = Deadline::after(options.timeout);
    let last = zookeeper.connection.load_last_run(options);
    let (mut servers, port_probe) =
        query_all_addresses(zookeeper, http.as_ref(), options, last.as_ref(), deadline).await;
    replace_wildcard_lines(&mut servers);
    replace_outdated_lists(&mut servers);
    let hosts = resolve_hosts(&zookeeper.connection.credentials.dialer, &servers, deadline).await;
    let members = members::find_members(zookeeper, &servers, &hosts, last.as_ref());
    let (peer_ports, quorum_port) = probe_peer_ports(zookeeper, &servers, &members, deadline).await;
    let unknown_addresses = port_probe.finish(&members, &mut servers, deadline).await;
    let rechecks = servers.iter_mut().map(|server| {
        let page = admin_address(zookeeper, &server.address);
        digest::recheck_digest(zookeeper, server, page, http.as_ref(), options, deadline)
    });
    join_all(rechecks).await;
    let mut earlier = BTreeMap::new();
    if let Some(window) = options.window {
        diagnostic::pause(window).await;
        let deadline = deadline.extended_by(window);
        let readings = servers.iter_mut().map(|server| {
            let page = admin_address(zookeeper, &server.address);
            query::query_metrics_again(zookeeper, server, page, http.as_ref(), options, deadline)
        });
        earlier = join_all(readings).await.into_iter().flatten().collect();
    }
    let responses = Responses { servers, members, unknown_addresses, peer_ports, quorum_port, earlier, last };
    merge::merge_facts(zookeeper, options, deadline.elapsed_ms(), &responses)
}

/// Queries every address that was given or is discovered. The responses of given addresses come first, in the order given.
async fn query_all_addresses(
    zookeeper: &Zookeeper,
    http: Option<&HttpClient>,
    options: &ObserveOptions,
    last: Option<&LastRun>,
    deadline: Deadline,
) -> (Vec<ServerResponse>, PortProbe) {
    let mut untried = zookeeper.connection.given_addresses();
    let mut tried: BTreeSet<String> = BTreeSet::new();
    let mut first_queries = FuturesUnordered::new();
    let mut second_queries = FuturesUnordered::new();
    let mut servers: Vec<ServerResponse> = Vec::new();
    let mut has_fallback = true;
    let mut has_answer = false;
    let mut limit_reported = false;
    let mut port_probe = PortProbe::new(zookeeper.connection.credentials.dialer.clone());
    let mut guessed = GuessedPorts::default();
    let mut half_time = std::pin::pin!(tokio::time::sleep(options.timeout / 2));
    // A server that hangs must not use up the time of the others.
    let mut silence = std::pin::pin!(tokio::time::sleep(options.timeout / 4));
    let mut is_late = false;
    while !(untried.is_empty() && first_queries.is_empty() && second_queries.is_empty()) {
        for (address, origin) in untried.drain(..) {
            if origin == EndpointOrigin::Discovered && tried.len() >= MAX_ADDRESSES {
                if !std::mem::replace(&mut limit_reported, true) {
                    servers.push(ServerResponse::failed(address, origin, too_many_addresses()));
                }
            } else if tried.insert(address.authority()) {
                // A wrong guess must leave time for the other ports of that member.
                let deadline = if guessed.addresses.contains(&address) {
                    deadline.limited_to(deadline.remaining() * 2 / 3)
                } else {
                    port_probe.add_address(&address);
                    deadline
                };
                let page = admin_address(zookeeper, &address);
                first_queries
                    .push(query::query_server(zookeeper, address, origin, page, http, options, deadline));
            }
        }
        tokio::select! {
            Some(server) = first_queries.next(), if !first_queries.is_empty() => {
                if guessed.is_wrong_guess(&server) {
                    continue;
                }
                if server.origin == EndpointOrigin::Given && zookeeper.connection.addresses.len() == 1 {
                    guessed = GuessedPorts::from_response(&server);
                    untried.extend(guessed.addresses.iter().map(|address| (address.clone(), EndpointOrigin::Discovered)));
                }
                has_answer |= server.state.is_ok();
                port_probe.on_response(&server);
                untried.extend(declared_addresses(zookeeper, &server));
                untried.extend(listed_client_addresses(&server));
                second_queries.push(query::query_again(zookeeper, server, deadline));
            }
            Some(server) = second_queries.next(), if !second_queries.is_empty() => servers.push(server),
            // A server that is silent until now may stay silent until no time is left for its other ports.
            () = &mut half_time, if !port_probe.started => {
                let members = members::find_members(zookeeper, &servers, &ResolvedHosts::default(), last);
                port_probe.probe_silent(&members, deadline);
            }
            () = &mut silence, if !is_late => is_late = true,
            Some(()) = port_probe.store_next() => {}
            else => {}
        }
        let all_failed = first_queries.is_empty()
            && second_queries.is_empty()
            && servers.iter().all(|server| server.state.is_err());
        if (all_failed || is_late && !has_answer) && std::mem::take(&mut has_fallback) {
            // The ensemble may have moved away from the given addresses, or only the server of this machine is down.
            untried
                .extend(zookeeper.connection.fallback_addresses(last, |url| zookeeper.member_address(url)));
        }
    }
    // The first response of a server counts.
    servers.sort_by_key(|server| (server.is_shared(), zookeeper.connection.address_order(&server.address)));
    (servers, port_probe)
}

/// Where the AdminServer and the metrics of a server may be.
fn admin_address(zookeeper: &Zookeeper, address: &Address) -> AdminAddress {
    let declared =
        super::member_list::find_declared_member(zookeeper, &address.authority()).map(|(_, member)| member);
    let declared_url = declared.and_then(|member| member.admin.as_ref());
    AdminAddress {
        declared: declared_url.is_some(),
        url: match declared_url {
            Some(text) => Address::parse(text, false, admin_server::DEFAULT_ADMIN_PORT)
                .map_or_else(|_| text.clone(), |page| page.url()),
            None => {
                let port = admin_server::DEFAULT_ADMIN_PORT;
                Address { tls: false, host: address.host.clone(), port }.url()
            }
        },
        metrics: declared.and_then(|member| member.metrics.clone()),
    }
}

/// What the config file has for the servers in a server's member list. Without a quorum, a server may report none: then all count.
fn declared_addresses(zookeeper: &Zookeeper, server: &ServerResponse) -> Vec<(Address, EndpointOrigin)> {
    let list = super::response::own_member_list(server).known().copied().or(server.local.list.as_ref());
    if list.is_none() && matches!(server.state, Ok(ServingState::NotServing { .. })) {
        let parse = |url: &str| zookeeper.member_address(url);
        return zookeeper.connection.fallback_addresses(None, parse);
    }
    let ids = list.into_iter().flat_map(|list| list.servers.keys());
    ids.filter_map(|id| zookeeper.connection.find_declared_endpoint(&format!("server.{id}")))
        .filter_map(|endpoint| Some((zookeeper.member_address(endpoint).ok()?, EndpointOrigin::Discovered)))
        .collect()
}

/// Client addresses in a server's member list. Before 3.10, it has none for TLS.
fn listed_client_addresses(server: &ServerResponse) -> Vec<(Address, EndpointOrigin)> {
    let Observed::Known(list) = super::response::own_member_list(server) else { return Vec::new() };
    let clients = list.servers.values().filter_map(|entry| entry.find_client(server.address.tls));
    clients
        .filter_map(|client| four_letter::parse_server_address(client, server.address.tls).ok())
        .filter(|address| !address.is_unspecified())
        .map(|address| (address, EndpointOrigin::Discovered))
        .collect()
}

/// Longest wait for host names: they only help to identify servers.
const NAME_LOOKUP_TIMEOUT: Duration = Duration::from_millis(300);

/// Resolves the hosts of the member list and of the addresses, which may have different names for the same host.
async fn resolve_hosts(dialer: &Dialer, servers: &[ServerResponse], deadline: Deadline) -> ResolvedHosts {
    let lists = servers.iter().filter_map(|server| super::response::own_member_list(server).known().copied());
    let entries = lists.flat_map(|list| list.servers.values());
    let listed =
        entries.flat_map(|entry| [Some(&entry.quorum), entry.client.as_ref(), entry.secure_client.as_ref()]);
    let listed = listed.flatten().filter_map(|address| Some(address.rsplit_once(':')?.0.to_owned()));
    let hosts: BTreeSet<String> =
        listed.chain(servers.iter().map(|server| server.address.host.clone())).collect();
    if hosts.iter().all(|host| host.parse::<IpAddr>().is_ok()) {
        return ResolvedHosts::default();
    }
    let lookups = hosts.into_iter().map(|host| async move {
        let deadline = deadline.limited_to(NAME_LOOKUP_TIMEOUT);
        let ips = match deadline.run(dialer.find_ips(&host)).await {
            Some(Ok(ips)) => ips,
            Some(Err(_)) | None => Vec::new(),
        };
        (host, ips)
    });
    ResolvedHosts(join_all(lookups).await.into_iter().collect())
}

/// The peer port of each member, by client address, and the leader's quorum port: it shows for all of them whether they speak
/// TLS.
async fn probe_peer_ports(
    zookeeper: &Zookeeper,
    servers: &[ServerResponse],
    members: &Members,
    deadline: Deadline,
) -> (BTreeMap<String, Listener>, Observed<ZookeeperQuorumPort>) {
    let matched: Vec<(&ServerResponse, Address, Address)> = members
        .responses
        .iter()
        .filter_map(|(key, index)| {
            let [quorum, election] = members.listed.get(key)?.peer_urls.as_slice() else { return None };
            Some((&servers[*index], parse_peer_address(quorum)?, parse_peer_address(election)?))
        })
        .collect();
    if matched.is_empty() {
        return (BTreeMap::new(), Observed::unknown(Reason::nobody_to_ask("no server reported its ports")));
    }
    let leads = |server: &ServerResponse| server.latest_srvr().is_some_and(|srvr| srvr.mode == "leader");
    let (protocol, quorum_port) = match matched.iter().find(|(server, ..)| leads(server)) {
        Some((_, quorum, _)) => listeners::probe_quorum_port(zookeeper, quorum, deadline).await,
        None => {
            let why = &Reason::nobody_to_ask("the leader is unknown, and only its quorum port shows this");
            (listeners::QuorumProtocol::Unknown(why.into()), Observed::unknown(why))
        }
    };
    let probes = matched.iter().map(|(server, _, election)| {
        let protocol = &protocol;
        async move {
            let listener = listeners::probe_peer_port(zookeeper, election, protocol, deadline).await;
            (server.address.authority(), listener)
        }
    });
    (join_all(probes).await.into_iter().collect(), quorum_port)
}

fn parse_peer_address(text: &str) -> Option<Address> {
    Address::parse(text, false, 2888).ok()
}
