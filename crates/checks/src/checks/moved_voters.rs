//! Voters that run with their data, and have no quorum because their addresses have changed.

use crate::address::Address;
use crate::causes;
use crate::facts::{CommonFacts, Member, MemberMachine, Observed, ServerActivity};
use crate::quorum::{QuorumState, assess_quorum, have_quorum};
use std::net::IpAddr;

/// Causes in logs that follow from a changed address.
pub(super) const SYMPTOMS: [&str; 2] = [PEER_UNREACHABLE, ADDRESS_NOT_LOCAL];
const PEER_UNREACHABLE: &str = "peer-unreachable";
const ADDRESS_NOT_LOCAL: &str = "address-not-local";

pub(super) struct AddressChange {
    pub(super) names: Vec<String>,
    /// Peer addresses that the members still use. Without a member list, only those that their logs name.
    pub(super) old: Vec<String>,
    pub(super) new: Vec<String>,
}

/// Behind NAT, or with a network of their own for peers, addresses differ too. So the quorum must be lost, the old addresses must be
/// on no machine that was read, and nothing else may explain the loss.
pub(super) fn find_address_change(facts: &CommonFacts) -> Option<AddressChange> {
    if facts.workload.is_some() || assess_quorum(facts).state != QuorumState::Lost {
        return None;
    }
    let present: Vec<&Member> = facts.voters().filter(|voter| could_vote(facts, voter)).collect();
    let mut change = AddressChange { names: Vec::new(), old: Vec::new(), new: Vec::new() };
    for voter in &present {
        if let Some((old, new)) = find_addresses(facts, voter) {
            change.names.push(voter.label());
            change.old.extend(old);
            change.new.push(new);
        }
    }
    change.old.sort();
    change.old.dedup();
    let unmoved = present.iter().copied().filter(|voter| !change.names.contains(&voter.label()));
    (have_quorum(facts, present.iter().copied()) && !have_quorum(facts, unmoved)).then_some(change)
}

fn find_machine<'a>(facts: &'a CommonFacts, voter: &Member) -> Option<&'a MemberMachine> {
    facts.machines.get(&voter.name)?.known()
}

fn list_machines(facts: &CommonFacts) -> impl Iterator<Item = &MemberMachine> {
    facts.machines.values().filter_map(Observed::known)
}

/// Java writes an address without a name as `/IP:PORT`.
fn find_logged_address<'a>(machine: &'a MemberMachine, cause: &str) -> Option<&'a str> {
    let logged = machine.log.known()?.causes.first().filter(|logged| logged.id == cause)?;
    Some(logged.values.get("address")?.trim_start_matches('/'))
}

/// ZooKeeper listens at the address in its member list, and exits if its machine does not have that.
fn find_lost_own_address<'a>(facts: &'a CommonFacts, voter: &Member) -> Option<&'a str> {
    let machine = find_machine(facts, voter).filter(|_| facts.backend.profile().members.has_own_lists)?;
    find_logged_address(machine, ADDRESS_NOT_LOCAL)
}

/// Whether nothing but an address can keep it from voting.
fn could_vote(facts: &CommonFacts, voter: &Member) -> bool {
    let is_heard = voter.reachable || voter.own_peer_url.is_some();
    let Some(machine) = find_machine(facts, voter) else { return is_heard && !voter.role.is_inactive() };
    let has_other_cause =
        machine.log.known().and_then(|log| causes::find_own_cause(facts.backend, log)).is_some();
    let is_running = is_heard || machine.activity.known() == Some(&ServerActivity::Running);
    !voter.role.is_inactive()
        && machine.disk.known().is_none_or(|disk| disk.has_data)
        && (is_running && !has_other_cause || find_lost_own_address(facts, voter).is_some())
}

fn parse_ip(url: &str) -> Option<IpAddr> {
    Address::parse(url, false, 1).ok()?.host.trim_matches(['[', ']']).parse().ok()
}

/// A name can lead to any machine, and so can a wildcard.
fn is_gone(facts: &CommonFacts, url: &str) -> bool {
    let Some(ip) = parse_ip(url).filter(|ip| !ip.is_unspecified()) else { return false };
    !list_machines(facts).any(|machine| machine.addresses.contains(&ip))
}

/// Returns the voter's old peer addresses and its current address.
fn find_addresses(facts: &CommonFacts, voter: &Member) -> Option<(Vec<String>, String)> {
    let listed = voter.peer_urls.first().filter(|_| voter.peer_urls.iter().all(|url| is_gone(facts, url)));
    if let Some(own) = &voter.own_peer_url {
        return Some((vec![listed?.clone()], own.clone()));
    }
    let machine = find_machine(facts, voter)?;
    let is_left = |url: &&str| {
        let is_endpoint = |member: &Member| member.endpoint.as_deref().and_then(parse_ip) == parse_ip(url);
        is_gone(facts, url) && !facts.members.iter().any(is_endpoint)
    };
    let dialled = list_machines(facts).filter_map(|machine| find_logged_address(machine, PEER_UNREACHABLE));
    let dialled: Vec<String> = dialled.filter(is_left).map(str::to_owned).collect();
    let old = match find_lost_own_address(facts, voter) {
        Some(own) => vec![Some(own).filter(is_left)?.to_owned()],
        None if dialled.is_empty() => return None,
        None if !voter.peer_urls.is_empty() => vec![listed.map(String::as_str).filter(is_left)?.to_owned()],
        // The address in a log can be that of a voter whose machine is only off.
        None if facts.voters().all(|other| find_machine(facts, other).is_some()) => dialled,
        None => return None,
    };
    let at_endpoint =
        voter.endpoint.as_deref().and_then(parse_ip).filter(|ip| machine.addresses.contains(ip));
    let new =
        at_endpoint.into_iter().chain(machine.addresses.iter().copied()).min_by_key(IpAddr::is_loopback)?;
    Some((old, new.to_string()))
}
