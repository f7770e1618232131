//! The members of an ensemble, and which address is which member: from the lists of the servers, the last run, or the
//! config file.

use super::Zookeeper;
use super::assignment::Assignment;
use super::identity::{ResolvedHosts, are_one_process, is_standalone};
use super::member_list::{Members, find_declared_member};
use super::response::{ServerResponse, own_member_list};
use crate::backend::last_run::LastRun;
use crate::backend::membership::ListedMembers;
use crate::facts::*;
use crate::transport::address::Address;
use crate::transport::four_letter;
use std::collections::BTreeMap;

/// The member list that counts: the one that most servers report, else the leader's.
pub(super) fn most_reported_list(responses: &[ServerResponse]) -> Option<ZookeeperConfig> {
    find_most_common_list(responses, |response| own_member_list(response).known().copied())
}

/// Versions are ignored: they differ during a change.
fn find_most_common_list(
    responses: &[ServerResponse],
    select: impl Fn(&ServerResponse) -> Option<&ZookeeperConfig>,
) -> Option<ZookeeperConfig> {
    let lists: Vec<(bool, &ZookeeperConfig)> = responses
        .iter()
        .filter(|response| !is_standalone(response))
        .filter_map(|response| {
            let leads = response.latest_srvr().is_some_and(|srvr| srvr.mode == "leader");
            Some((leads, select(response)?))
        })
        .collect();
    let rank = |list: &ZookeeperConfig| {
        let same = || lists.iter().filter(|(_, other)| other.servers == list.servers);
        (same().count(), same().any(|(leads, _)| *leads), list.version)
    };
    // In a tie, the first list wins, because given addresses come first.
    let best = lists.iter().rev().max_by_key(|(_, list)| rank(list));
    best.map(|(_, list)| (*list).clone())
}

pub(super) fn find_members(
    zookeeper: &Zookeeper,
    responses: &[ServerResponse],
    hosts: &ResolvedHosts,
    last: Option<&LastRun>,
) -> Members {
    let members = find_listed_members(zookeeper, responses, hosts, last);
    add_unlisted_servers(members, responses, hosts)
}

fn find_listed_members(
    zookeeper: &Zookeeper,
    responses: &[ServerResponse],
    hosts: &ResolvedHosts,
    last: Option<&LastRun>,
) -> Members {
    if let Some(list) = most_reported_list(responses) {
        let mut members = Assignment::new(zookeeper, responses, &list, hosts).into_members();
        // An AdminServer does not report groups: if no server serves, those of the last run still apply to the same members.
        let serving = responses.iter().any(|response| response.session.config.known().is_some());
        if let Some(last) = last
            && !serving
            && list.groups.is_empty()
            && last.members.keys().eq(members.listed.keys())
        {
            members.votes = last.votes.clone();
        }
        return members;
    }
    let alone: Vec<usize> = (0..responses.len()).filter(|index| is_standalone(&responses[*index])).collect();
    if let Some(first) = alone.first() {
        let is_first = |response| are_one_process(&responses[*first], response, hosts) == Some(true);
        if responses.iter().all(is_first) {
            return standalone_member(zookeeper, responses, *first);
        }
        if alone.len() == responses.len() {
            let why = "the servers run alone (standalone mode): each is an ensemble of its own";
            return Members { source: Observed::unknown(why), ..Members::default() };
        }
    }
    // The files with which servers were started have their groups, which addresses alone do not.
    let in_files = find_most_common_list(responses, |response| response.local.list.as_ref());
    let on_machine = zookeeper.connection.list_known_peers().find_map(|peers| peers.ensemble.as_ref());
    if on_machine.is_some_and(|list| list.servers.is_empty())
        && zookeeper.connection.addresses.len() == 1
        && !responses.is_empty()
    {
        let source = Observed::Known(MembershipSource::Declared);
        return Members { source, ..standalone_member(zookeeper, responses, 0) };
    }
    let in_files = in_files.or_else(|| on_machine.filter(|list| !list.servers.is_empty()).cloned());
    // If the last run has the same servers, it also knows their client addresses.
    if let Some(last) = last
        && let Some(source) = last.membership_source()
        && in_files.as_ref().is_none_or(|list| list.servers.keys().eq(last.members.keys()))
    {
        let listed = use_declared_endpoints(zookeeper, last.members.clone());
        return Members {
            responses: match_client_addresses(&listed, responses),
            listed,
            source: Observed::Known(source),
            votes: last.votes.clone(),
            ..Members::default()
        };
    }
    match in_files {
        Some(list) => Members {
            source: Observed::Known(MembershipSource::Declared),
            ..Assignment::new(zookeeper, responses, &list, hosts).into_members()
        },
        None => declared_members(zookeeper, responses),
    }
}

/// Every server that answers is shown, whatever the lists contain; each once.
fn add_unlisted_servers(
    mut members: Members,
    responses: &[ServerResponse],
    hosts: &ResolvedHosts,
) -> Members {
    for (index, response) in responses.iter().enumerate().filter(|(_, response)| response.state.is_ok()) {
        if members.response_key(index).is_some() {
            continue;
        }
        let is_same = |other: &usize| are_one_process(&responses[*other], response, hosts) == Some(true);
        let known = members.responses.iter().chain(&members.unlisted).find(|(_, other)| is_same(other));
        match known.map(|(key, _)| key.clone()) {
            Some(key) => _ = members.aliases.insert(index, key),
            None => _ = members.unlisted.insert(response.address.authority(), index),
        }
    }
    for (key, member) in members.listed.iter().filter(|(key, _)| !members.responses.contains_key(*key)) {
        let occupant = members.unlisted.values().copied().find(|index| {
            let authority = responses[*index].address.authority();
            member.client_urls.iter().any(|client| hosts.is_same_address(client, &authority))
        });
        members.occupied.extend(occupant.map(|index| (key.clone(), index)));
    }
    members
}

/// The config file outranks what was remembered, which may be an address of the members' own network.
fn use_declared_endpoints(zookeeper: &Zookeeper, mut listed: ListedMembers) -> ListedMembers {
    for member in listed.values_mut() {
        let declared = zookeeper.connection.find_declared_endpoint(&member.name);
        if let Some(address) = declared.and_then(|endpoint| zookeeper.member_address(endpoint).ok()) {
            member.client_urls = vec![address.authority()];
        }
    }
    listed
}

fn match_client_addresses(listed: &ListedMembers, responses: &[ServerResponse]) -> BTreeMap<String, usize> {
    let find_response = |member: &ListedMember| {
        let has_address =
            |response: &ServerResponse| member.client_urls.contains(&response.address.authority());
        responses.iter().position(|response| has_address(response) && !is_standalone(response))
    };
    listed.iter().filter_map(|(key, member)| Some((key.clone(), find_response(member)?))).collect()
}

/// A standalone server is its own only voter; other given addresses do not belong to it.
fn standalone_member(zookeeper: &Zookeeper, responses: &[ServerResponse], index: usize) -> Members {
    let authority = responses[index].address.authority();
    let declared = find_declared_member(zookeeper, &authority);
    let name = declared.map_or_else(|| authority.clone(), |(name, _)| name.clone());
    Members {
        listed: BTreeMap::from([(authority.clone(), new_voter(name, authority.clone()))]),
        responses: BTreeMap::from([(authority, index)]),
        source: Observed::Known(MembershipSource::Cluster),
        ..Members::default()
    }
}

fn new_voter(name: String, client: String) -> ListedMember {
    ListedMember { name, voter: true, peer_urls: vec![], client_urls: vec![client] }
}

/// Fewer addresses than this may be only a part of the ensemble.
const MIN_ENSEMBLE: usize = 3;

/// The members in the config file, else the given addresses: for when no server reports the members.
fn declared_members(zookeeper: &Zookeeper, responses: &[ServerResponse]) -> Members {
    let declared = zookeeper.connection.target.members.iter().filter_map(|(name, member)| {
        let address = four_letter::parse_server_address(member.endpoint.as_deref()?, false).ok()?;
        Some((address.authority(), new_voter(name.clone(), address.authority())))
    });
    let mut listed: ListedMembers = declared.collect();
    let mut source = MembershipSource::Declared;
    let known =
        zookeeper.connection.list_known_peers().map(|peers| peers.members.len()).find(|count| *count > 0);
    let least = known.unwrap_or(MIN_ENSEMBLE);
    if listed.len() < least {
        let given = zookeeper.connection.addresses.iter().map(Address::authority);
        listed = given.map(|address| (address.clone(), new_voter(address.clone(), address))).collect();
        source = MembershipSource::Given;
    }
    if listed.len() < least {
        let why = explain_unknown_members(responses);
        return Members { source: Observed::unknown(why), ..Members::default() };
    }
    Members {
        responses: match_client_addresses(&listed, responses),
        listed,
        source: Observed::Known(source),
        ..Members::default()
    }
}

fn explain_unknown_members(responses: &[ServerResponse]) -> Reason {
    if let Some(alone) = responses.iter().find(|response| is_standalone(response)) {
        let address = alone.address.authority();
        return format!("{address} runs alone (standalone mode), and no other server reports the members")
            .into();
    }
    let answered = responses.iter().any(|response| response.state.is_ok());
    match responses.iter().find_map(|response| own_member_list(response).reason().cloned()) {
        Some(why) if answered => Reason::about("the member list could not be read", why)
            .followed_by(". Give the addresses of all members"),
        _ => "no endpoint answered".into(),
    }
}

#[cfg(test)]
mod tests;
