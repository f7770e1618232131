//! Discovers a cluster: queries all addresses at once. No address delays another; the slowest one determines the total time.

use super::identify::{SourcedMembers, find_answer, find_peer_address, list_members};
use super::query::{Answer, query_server};
use super::{Vault, merge, parse_address, parse_api_address, stalls};
use crate::backend::ObserveOptions;
use crate::backend::last_run::LastRun;
use crate::backend::membership::ListedMembers;
use crate::facts::{EndpointOrigin, Facts, MembershipSource, Trouble};
use crate::host::HostSpec;
use crate::transport::Deadline;
use crate::transport::address::Address;
use crate::transport::exchange::connect_probe;
use crate::transport::limits::MAX_ADDRESSES;
use futures_util::FutureExt;
use futures_util::future::join_all;
use futures_util::stream::{FuturesUnordered, StreamExt};
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const PROBE_TIMEOUT: Duration = Duration::from_millis(500);

/// By the id of a member: whether its cluster port accepts a connection. It does only while the server is unsealed.
pub(super) type ClusterPorts = BTreeMap<String, Result<(), Trouble>>;

pub(super) async fn observe_cluster(vault: &Vault, options: &ObserveOptions) -> Facts {
    let deadline = Deadline::after(options.timeout);
    let last = vault.connection.load_last_run(options);
    let mut answers = query_servers(vault, last.as_ref(), options, deadline).await;
    answers.sort_by_key(|answer| vault.connection.address_order(&answer.address));
    find_peers_files(vault, &mut answers);
    excuse_guessed_addresses(vault, &mut answers);
    for Answer { address, server, .. } in &mut answers {
        server.iter_mut().for_each(|server| server.tls_name = vault.find_tls_name(address));
    }
    let membership = list_members(vault, &answers, last.as_ref());
    let ports = probe_cluster_ports(vault, &membership.list, &answers, deadline).await;

    stalls::mark_stalled(vault, &mut answers).await;
    merge::merge_facts(vault, options, &answers, &ports, membership, last, deadline.elapsed_ms())
}

/// Clients are redirected to an `api_addr`, so a certificate must name that.
fn excuse_guessed_addresses(vault: &Vault, answers: &mut [Answer]) {
    let views = answers.iter().filter_map(|answer| answer.details.cluster.as_ref());
    let leaders = answers.iter().filter_map(|answer| answer.server.as_ref().ok()?.leader.as_ref());
    let urls =
        views.flat_map(|view| view.api_addresses.values()).chain(leaders.map(|leader| &leader.api_address));
    let advertised: Vec<Address> = urls.filter_map(|url| parse_api_address(url)).collect();
    for answer in answers.iter_mut().filter(|answer| !advertised.contains(&answer.address)) {
        if let Err(trouble) = &mut answer.server {
            *trouble = vault.connection.excuse_guessed_address(&answer.address, trouble.clone());
        }
    }
}

async fn query_servers(
    vault: &Vault,
    last: Option<&LastRun>,
    options: &ObserveOptions,
    deadline: Deadline,
) -> Vec<Answer> {
    let mut answers = Vec::new();
    let Ok(http) = vault.connection.open_http() else { return answers };
    let is_cluster_asked = &Cell::new(false);
    let declared = vault
        .connection
        .target
        .members
        .values()
        .filter_map(|member| parse_address(member.endpoint.as_ref()?).ok());
    let mut untried = vault.connection.given_addresses();
    untried.extend(declared.map(|address| (address, EndpointOrigin::Discovered)));
    let mut tried = BTreeSet::new();
    let mut queries = FuturesUnordered::new();
    // A server that hangs must not use up the time of the others.
    let mut silence = std::pin::pin!(tokio::time::sleep(options.timeout / 4).fuse());
    let mut is_late = false;
    loop {
        for (address, origin) in untried.drain(..) {
            if (origin == EndpointOrigin::Given || tried.len() < MAX_ADDRESSES)
                && tried.insert(address.clone())
            {
                queries.push(query_server(
                    vault,
                    vault.build_api(http.clone(), address),
                    origin,
                    is_cluster_asked,
                    options,
                    deadline,
                ));
            }
        }
        tokio::select! {
            answer = queries.next() => match answer {
                Some(answer) => answers.push(answer),
                None => return answers,
            },
            () = &mut silence => is_late = true,
        }
        if is_late || queries.is_empty() {
            untried.extend(
                list_further(vault, &answers, last)
                    .into_iter()
                    .map(|address| (address, EndpointOrigin::Discovered)),
            );
        }
    }
}

fn list_further(vault: &Vault, answers: &[Answer], last: Option<&LastRun>) -> Vec<Address> {
    let SourcedMembers { list: members, source } = list_members(vault, answers, last);
    let unasked = members.iter().filter(|(id, _)| find_answer(id, &members, answers).is_none());
    let mut further: Vec<Address> =
        unasked.filter_map(|(_, member)| parse_address(member.client_urls.first()?).ok()).collect();
    let is_listed =
        source.known() == Some(&MembershipSource::Cluster) || vault.connection.target.members.len() > 1;
    if !is_listed && further.is_empty() && answers.iter().all(|answer| answer.find_own_address().is_none()) {
        let leaders = answers.iter().filter_map(|answer| answer.server.as_ref().ok()?.leader.as_ref());
        further.extend(leaders.filter_map(|leader| parse_api_address(&leader.api_address)));
        further.extend(
            vault.connection.fallback_addresses(None, parse_address).into_iter().map(|(address, _)| address),
        );
    }
    further
}

/// Probes the members whose API address is unknown or refuses connections, because the API may listen elsewhere.
async fn probe_cluster_ports(
    vault: &Vault,
    members: &ListedMembers,
    answers: &[Answer],
    deadline: Deadline,
) -> ClusterPorts {
    let dialer = &vault.connection.credentials.dialer;
    let is_refused =
        |answer: &Answer| answer.server.as_ref().is_err_and(|trouble| trouble.kind.proves_down());
    let silent = members.iter().filter(|(id, _)| find_answer(id, members, answers).is_none_or(is_refused));
    let probes = silent
        .filter_map(|(id, member)| Some((id, find_peer_address(member)?)))
        .take(MAX_ADDRESSES)
        .map(async |(id, address)| {
            (
                id.clone(),
                connect_probe(dialer, &address, dialer.limit_probe(deadline, PROBE_TIMEOUT)).await.map(drop),
            )
        });
    join_all(probes).await.into_iter().collect()
}

fn find_peers_files(vault: &Vault, answers: &mut [Answer]) {
    for member in
        vault.connection.target.members.values().filter(|member| member.host == Some(HostSpec::Local))
    {
        let address = member.endpoint.as_ref().and_then(|url| parse_address(url).ok());
        let answer = answers.iter_mut().find(|answer| Some(&answer.address) == address.as_ref());
        if let (Some(Answer { server: Ok(server), .. }), Some(dir)) = (answer, &member.data_dir) {
            server.has_peers_file = dir.join("raft/peers.json").try_exists().ok().filter(|_| dir.is_dir());
        }
    }
}
