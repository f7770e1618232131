//! Discovers a cluster: queries all addresses at once. No address delays another; the slowest one determines the total time.
//!
//! Consul's servers do not report where they serve HTTP. The other servers are looked for at the addresses in the config file,
//! else on the port that was given, at the host of their RPC address.

use super::main_cluster::{MainCluster, choose_main_cluster};
use super::response::MemberStatus;
use super::responses::Responses;
use super::shared_queries::SharedQueries;
use super::{
    Consul, client_agent, forming, key_copies, listeners, local, merge, parse_address, query, rpc_port,
};
use crate::backend::last_run::LastRun;
use crate::backend::{ObserveOptions, Occasion};
use crate::facts::{EndpointOrigin, Facts, GossipServer, RaftServer};
use crate::quorum;
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::limits::{MAX_ADDRESSES, too_many_addresses};
use futures_util::FutureExt;
use futures_util::stream::{FuturesUnordered, StreamExt};
use std::collections::BTreeSet;
use std::rc::Rc;
use tokio::sync::watch;

pub(super) async fn observe_cluster(consul: &Consul, options: &ObserveOptions) -> Facts {
    let deadline = Deadline::after(options.timeout);
    let last = consul.connection.load_last_run(options);
    let mut responses = Responses::default();
    let Ok(http) = consul.connection.open_http() else {
        return merge::merge_facts(consul, options, responses, last, deadline.elapsed_ms());
    };
    let http = &http;
    let shared = &SharedQueries::default();
    let (no_quorum, quorum_lost) = watch::channel(false);
    let mut untried = consul.connection.given_addresses();
    let mut untried_rpc: Vec<Address> = Vec::new();
    let mut tried: BTreeSet<Address> = BTreeSet::new();
    let mut tried_rpc: BTreeSet<String> = BTreeSet::new();
    let mut limit_reported = false;
    let mut statuses = FuturesUnordered::new();
    let mut details = FuturesUnordered::new();
    let mut rpc_ports = FuturesUnordered::new();
    let mut sockets = FuturesUnordered::new();
    // While no server has answered: the addresses that are known from elsewhere.
    let add_fallbacks = |responses: &Responses, http: &mut Vec<_>, rpc: &mut Vec<_>| {
        if responses.statuses.iter().all(|status| !status.is_consul) {
            http.extend(consul.connection.fallback_addresses(last.as_ref(), parse_address));
            let known = consul.connection.fallback_membership(last.as_ref()).unwrap_or_default().0;
            rpc.extend(known.values().filter_map(merge::find_rpc_address));
        }
    };
    // A server that hangs must not use up the time of the others.
    let mut silence = std::pin::pin!(tokio::time::sleep(options.timeout / 4).fuse());
    loop {
        for (address, origin) in untried.drain(..) {
            if origin == EndpointOrigin::Discovered && tried.len() >= MAX_ADDRESSES {
                if !std::mem::replace(&mut limit_reported, true) {
                    let status = MemberStatus::failed(address, origin, 0.0, too_many_addresses());
                    responses.statuses.push(Rc::new(status));
                }
            } else if tried.insert(address.clone()) {
                statuses.push(query::query_status(consul, http, address, origin, options, deadline));
            }
        }
        for address in untried_rpc.drain(..) {
            if tried_rpc.len() < MAX_ADDRESSES && tried_rpc.insert(address.authority()) {
                rpc_ports.push(rpc_port::probe_rpc_port(
                    &consul.connection.credentials.dialer,
                    address,
                    deadline,
                ));
            }
        }
        if statuses.is_empty() && rpc_ports.is_empty() {
            shared.record_all_answers();
            if details.is_empty() && sockets.is_empty() {
                break;
            }
        }
        tokio::select! {
            Some(status) = statuses.next(), if !statuses.is_empty() => {
                let status = Rc::new(status);
                responses.statuses.push(status.clone());
                if status.is_consul {
                    shared.record_running(status.rpc_address());
                    let listed = list_servers(&status, last.as_ref());
                    let guessed = guess_http_addresses(consul, &status, &listed, &responses.statuses).into_iter();
                    untried.extend(guessed.map(|address| (address, EndpointOrigin::Discovered)));
                    untried_rpc.extend(listed.iter().filter_map(|(_, text)| Address::parse(text, false, 8300).ok()));
                    let joins = forming::list_join_addresses(&status);
                    let guess = |join: &Address| status.guess_http_address(join.host.clone());
                    untried.extend(joins.iter().map(|join| (guess(join), EndpointOrigin::Discovered)));
                    untried_rpc.extend(joins);
                    let member = status.clone();
                    let quorum_lost = quorum_lost.clone();
                    details.push(async move {
                        let details =
                            query::query_details(consul, http, &member, shared, options, deadline, quorum_lost);
                        (member.address.url(), details.await)
                    });
                    sockets.push(async move {
                        let listeners = listeners::probe_listeners(consul, &status, options.deep, deadline).await;
                        (status.address.url(), listeners)
                    });
                } else {
                    let guessed = client_agent::guess_server_addresses(&status).into_iter();
                    untried.extend(guessed.map(|address| (address, EndpointOrigin::Discovered)));
                    let listed = status.configuration.iter().flatten();
                    untried_rpc.extend(listed.filter_map(|server| Address::parse(&server.address, false, 8300).ok()));
                }
                if statuses.is_empty() {
                    add_fallbacks(&responses, &mut untried, &mut untried_rpc);
                }
                let complete =
                    statuses.is_empty() && untried.iter().all(|(address, _)| tried.contains(address));
                if complete && lacks_quorum(&responses.statuses) {
                    // An error means only that nothing waits for this any more.
                    let _ = no_quorum.send(true);
                }
            }
            () = &mut silence => add_fallbacks(&responses, &mut untried, &mut untried_rpc),
            Some((url, found)) = details.next(), if !details.is_empty() => {
                responses.details.insert(url, found);
            }
            Some(found) = rpc_ports.next(), if !rpc_ports.is_empty() => {
                shared.record_running(found.answered.then(|| found.address.clone()));
                responses.rpc_ports.insert(found.address.clone(), found);
            }
            Some((url, found)) = sockets.next(), if !sockets.is_empty() => {
                responses.listeners.insert(url, found);
            }
        }
    }
    drop((statuses, details, rpc_ports, sockets));
    responses.local = local::read_local_facts(consul, &responses.statuses, options, deadline).await;
    let compares_keys = match options.occasion {
        Occasion::Poll => false,
        Occasion::Single => options.deep || key_copies::suspects_damage(&responses),
        Occasion::Backup => true,
    };
    if compares_keys {
        responses.keys =
            key_copies::compare_keys(consul, http, &responses, Deadline::after(options.timeout)).await;
    }
    merge::merge_facts(consul, options, responses, last, deadline.elapsed_ms())
}

/// Guesses the HTTP addresses of the servers that this one knows, unless the config file declares them.
fn guess_http_addresses(
    consul: &Consul,
    status: &MemberStatus,
    listed: &[(&String, &String)],
    answered: &[Rc<MemberStatus>],
) -> Vec<Address> {
    let members = consul.connection.target.members.values();
    let declared: Vec<Address> = members.filter_map(|m| parse_address(m.endpoint.as_deref()?).ok()).collect();
    // One is declared, too, if only the server of this machine was found.
    if declared.len() > 1 {
        return declared;
    }
    // Raft's configuration lacks a server that has not joined, and has the old address of one that has moved.
    let alive = status.gossip.iter().flatten().filter(|server| server.status == GossipServer::ALIVE);
    let servers = listed.iter().copied().chain(alive.map(|server| (&server.id, &server.address)));
    let is_known = |id: &str| {
        answered
            .iter()
            .any(|other| other.address.is_loopback() && !other.is_shared() && other.node_id() == Some(id))
    };
    let addresses: BTreeSet<&String> =
        servers.filter(|(id, _)| !is_known(id)).map(|(_, address)| address).collect();
    let hosts = addresses.into_iter().filter_map(|text| Address::parse(text, status.address.tls, 8300).ok());
    // A server on loopback shares its host with this one, and cannot have the same port.
    hosts
        .filter(|address| !address.is_loopback() && address.host != status.address.host)
        .map(|address| status.guess_http_address(address.host))
        .chain(declared)
        .collect()
}

/// Ids and RPC addresses: in its configuration, or the remembered ones if it cannot report that.
fn list_servers<'a>(status: &'a MemberStatus, last: Option<&'a LastRun>) -> Vec<(&'a String, &'a String)> {
    match last.filter(|_| merge::refuses_token_without_leader(status)) {
        Some(last) => {
            last.members.iter().filter_map(|(id, member)| Some((id, member.peer_urls.first()?))).collect()
        }
        None => status.configuration.iter().flatten().map(|server| (&server.id, &server.address)).collect(),
    }
}

/// Whether too few voters answered for any quorum, by the configuration that most servers have.
fn lacks_quorum(statuses: &[Rc<MemberStatus>]) -> bool {
    if !statuses.is_empty() && statuses.iter().all(|status| status.has_never_joined()) {
        return true;
    }
    if statuses.iter().any(|status| status.relayed.is_some()) {
        return false;
    }
    let MainCluster::One { configuration, .. } = choose_main_cluster(statuses) else { return false };
    let voters: Vec<&RaftServer> = configuration.iter().filter(|server| server.voter).collect();
    let has_unidentified = statuses.iter().any(|status| status.is_consul && status.node_id().is_none());
    let answering = voters
        .iter()
        .filter(|voter| statuses.iter().any(|status| status.node_id() == Some(voter.id.as_str())))
        .count();
    // Voters without a known HTTP address may be serving.
    let failed = statuses.iter().filter(|status| !status.is_consul).count();
    let asked_all = answering + failed >= voters.len();
    !has_unidentified && asked_all && answering < quorum::majority_size(voters.len())
}
