//! Which member answers at an address. Only the active server tells its cluster address, and its node id only to a token.

use super::query::Answer;
use super::{Vault, parse_address, parse_api_address, parse_cluster_address};
use crate::backend::DECLARED_PREFIX;
use crate::backend::last_run::LastRun;
use crate::backend::membership::ListedMembers;
use crate::facts::{EndpointOrigin, ListedMember, MembershipSource, Observed, VaultState};
use crate::transport::address::Address;

impl Answer {
    /// The server's cluster address, if it is the active server.
    pub(super) fn find_own_address(&self) -> Option<&String> {
        let server = self.server.as_ref().ok().filter(|server| server.state == VaultState::Active)?;
        Some(&server.leader.as_ref()?.cluster_address)
    }
}

pub(super) struct SourcedMembers {
    /// Each member has the client addresses at which it is expected, the best first.
    pub(super) list: ListedMembers,
    pub(super) source: Observed<MembershipSource>,
}

pub(super) fn list_members(vault: &Vault, answers: &[Answer], last: Option<&LastRun>) -> SourcedMembers {
    let reported = || answers.iter().filter_map(|answer| answer.details.configuration.known());
    let rank = |list: &&ListedMembers| (reported().filter(|other| other == list).count(), list.len());
    if let Some(mut members) = reported().rev().max_by_key(rank).cloned() {
        add_named_addresses(vault, &mut members);
        add_reported_addresses(&mut members, answers, last);
        return SourcedMembers { list: members, source: Observed::Known(MembershipSource::Cluster) };
    }
    // The members of another cluster that was at these addresses say nothing.
    let mut ids =
        answers.iter().filter_map(|answer| answer.server.as_ref().ok()?.cluster_id.as_ref()).peekable();
    let last = last.filter(|last| {
        last.cluster_id.is_empty() || ids.peek().is_none() || ids.any(|id| *id == last.cluster_id)
    });
    let (list, source) = match vault.connection.fallback_membership(last) {
        Some((members, source)) if !members.is_empty() => {
            let with_ids = members
                .into_iter()
                .map(|(id, member)| (id.trim_start_matches(DECLARED_PREFIX).to_owned(), member));
            let mut members = with_ids.collect();
            add_named_addresses(vault, &mut members);
            (members, source)
        }
        _ if answers.iter().any(|answer| answer.server.is_ok()) => {
            (list_given(answers), Observed::Known(MembershipSource::Given))
        }
        unknown => {
            unknown.unwrap_or_else(|| (ListedMembers::new(), Observed::unknown("no endpoint answered")))
        }
    };
    SourcedMembers { list, source }
}

/// Without a token or an active server, each address stands for a voter. Two of them can lead to the active server.
fn list_given(answers: &[Answer]) -> ListedMembers {
    let mut members = ListedMembers::new();
    for answer in
        answers.iter().filter(|answer| answer.origin == EndpointOrigin::Given || answer.server.is_ok())
    {
        let peer_urls: Vec<String> = answer.find_own_address().cloned().into_iter().collect();
        if peer_urls.is_empty() || members.values().all(|member| member.peer_urls != peer_urls) {
            let name = answer.address.authority();
            members.insert(
                name.clone(),
                ListedMember { name, voter: true, peer_urls, client_urls: vec![answer.address.url()] },
            );
        }
    }
    members
}

/// Adds the addresses that the user has named. A member that the config file declares gets its name from there.
pub(super) fn add_named_addresses(vault: &Vault, members: &mut ListedMembers) {
    let declared = vault.connection.target.members.iter();
    let mut named: Vec<(Option<&String>, Address)> = declared
        .filter_map(|(name, member)| Some((Some(name), parse_address(member.endpoint.as_ref()?).ok()?)))
        .collect();
    for address in &vault.connection.addresses {
        if named.iter().all(|(_, known)| known != address) {
            named.push((None, address.clone()));
        }
    }
    for (name, address) in &named {
        let is_alone_on_host = named.iter().filter(|(_, other)| other.host == address.host).count() == 1;
        let by_name = name.filter(|name| members.contains_key(*name)).cloned();
        let is_free = |id: &String| name.is_none() || named.iter().all(|(other, _)| *other != Some(id));
        let id = by_name.or_else(|| find_on_host(members, address, is_alone_on_host).filter(is_free));
        if let Some(member) = id.and_then(|id| members.get_mut(&id)) {
            member
                .client_urls
                .insert(if name.is_some() { 0 } else { member.client_urls.len() }, address.url());
            name.inspect(|name| member.name.clone_from(name));
        }
    }
}

/// The cluster port is one above the API's by default. A pod has several names that begin alike.
fn find_on_host(members: &ListedMembers, address: &Address, is_alone_on_host: bool) -> Option<String> {
    let find_only = |fits: &dyn Fn(&Address) -> bool| {
        let mut found =
            members.iter().filter(|(_, member)| find_peer_address(member).is_some_and(|peer| fits(&peer)));
        found.next().filter(|_| found.next().is_none()).map(|(id, _)| id.clone())
    };
    let begins_with =
        |long: &Address, short: &Address| format!("{}.", long.host).starts_with(&format!("{}.", short.host));
    find_only(&|peer| peer.host == address.host && address.port.checked_add(1) == Some(peer.port)).or_else(
        || find_only(&|peer| is_alone_on_host && (begins_with(peer, address) || begins_with(address, peer))),
    )
}

pub(super) fn find_peer_address(member: &ListedMember) -> Option<Address> {
    parse_cluster_address(member.peer_urls.first()?)
}

/// For members without a named address: its `api_addr` unless that is shared, else the address of the last run, else the port of the
/// active server on its own host.
fn add_reported_addresses(members: &mut ListedMembers, answers: &[Answer], last: Option<&LastRun>) {
    let advertised = answers.iter().find_map(|answer| Some(&answer.details.cluster.as_ref()?.api_addresses));
    let leader = answers.iter().find_map(|answer| answer.server.as_ref().ok()?.leader.as_ref());
    let leader = leader.and_then(|leader| {
        parse_api_address(&leader.api_address).zip(parse_cluster_address(&leader.cluster_address))
    });
    let active_id = answers.iter().find_map(|answer| answer.details.active_id.as_ref());
    let is_unlisted = |cluster: &&Address| {
        members.values().all(|member| find_peer_address(member).as_ref() != Some(cluster))
    };
    let moved_active = leader.as_ref().map(|(_, cluster)| cluster).filter(is_unlisted);
    for (id, member) in members.iter_mut().filter(|(_, member)| member.client_urls.is_empty()) {
        let moved = moved_active.filter(|_| active_id == Some(id)).cloned();
        let Some(peer) = moved.or_else(|| find_peer_address(member)) else { continue };
        let own = advertised.and_then(|all| {
            all.get(&peer.authority()).filter(|url| all.values().filter(|other| other == url).count() == 1)
        });
        let own = own
            .and_then(|url| parse_api_address(url))
            .filter(|address| !address.is_loopback() || peer.is_loopback());
        let remembered = || {
            last?
                .members
                .get(id)
                .filter(|old| old.peer_urls == member.peer_urls)?
                .client_urls
                .first()
                .cloned()
        };
        let guessed = || {
            let (api, cluster) = leader.as_ref().filter(|(_, cluster)| cluster.port == peer.port)?;
            let port = if api.host == cluster.host { api.port } else { peer.port - 1 };
            Some(Address { tls: api.tls, host: peer.host.clone(), port }.url())
        };
        let found = own.map(|address| address.url()).or_else(remembered).or_else(guessed);
        member.client_urls.extend(found);
    }
}

fn is_expected_at(member: &ListedMember, address: &Address) -> bool {
    member.client_urls.iter().any(|url| parse_address(url).as_ref() == Ok(address))
}

/// The id of the active server that gave this answer. A member keeps the address with which it has joined, whatever its
/// `cluster_addr` is now. The id in the list comes with a later request, and an election may lie between: so it counts first only
/// where that member is expected.
fn identify_active<'a>(answer: &Answer, members: &'a ListedMembers) -> Option<&'a String> {
    let own = answer.find_own_address()?;
    let own_list = answer.details.configuration.known();
    // The servers of another cluster can have the same ids.
    let is_same = |(id, member): &(&String, &ListedMember)| {
        own_list.and_then(|list| list.get(*id)).is_some_and(|own| own.peer_urls == member.peer_urls)
    };
    let marked = answer.details.active_id.as_ref().and_then(|id| members.get_key_value(id)).filter(is_same);
    let mut expected = members.iter().filter(|(_, member)| is_expected_at(member, &answer.address));
    let only_expected = expected.next().filter(|_| expected.next().is_none());
    let at_address = members.iter().find(|(_, member)| member.peer_urls.contains(own));
    let certain = marked.filter(|marked| Some(*marked) == only_expected);
    certain.or(at_address).or(marked).or(only_expected.filter(|_| own_list.is_none())).map(|(id, _)| id)
}

/// The answer of a member, or the failure at its address.
pub(super) fn find_answer<'a>(
    id: &str,
    members: &ListedMembers,
    answers: &'a [Answer],
) -> Option<&'a Answer> {
    let member = members.get(id)?;
    let is_own = |answer: &&Answer| {
        answer.find_own_address().map(|_| identify_active(answer, members).is_some_and(|active| active == id))
    };
    let addresses = member.client_urls.iter().filter_map(|url| parse_address(url).ok());
    let expected = addresses.filter_map(|address| answers.iter().find(|answer| answer.address == address));
    let expected: Vec<&Answer> =
        expected.filter(|answer| member.peer_urls.is_empty() || is_own(answer) != Some(false)).collect();
    let active = expected.iter().copied().chain(answers).filter(|answer| is_own(answer) == Some(true));
    // If two addresses lead to the active server, one of them may get no token.
    let active = active.min_by_key(|answer| answer.details.configuration.known().is_none());
    active.or_else(|| expected.into_iter().min_by_key(|answer| answer.server.is_err()))
}

/// Its `cluster_addr`, if no member is listed with that. The active server knows that of a standby, by its `api_addr`.
pub(super) fn find_unlisted_address(
    answer: &Answer,
    members: &ListedMembers,
    answers: &[Answer],
) -> Option<String> {
    let of_standby = || {
        let view = answers.iter().find_map(|answer| answer.details.cluster.as_ref())?;
        let mut own = view
            .api_addresses
            .iter()
            .filter(|(_, api)| parse_api_address(api).as_ref() == Some(&answer.address));
        own.next().filter(|_| own.next().is_none()).map(|(cluster, _)| cluster)
    };
    let own = answer.find_own_address().or_else(of_standby)?;
    let is_other =
        |member: &ListedMember| find_peer_address(member).is_some_and(|peer| peer.authority() != *own);
    members.values().all(is_other).then(|| own.clone())
}
