//! Members run, and cannot reach each other at their peer ports.

use super::effects::{
    ElectionCounts, claim_absence, claim_elections, claim_past, count_elections, describe_elections,
    find_vacancy,
};
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::{Evidence, Period, find_period, overlaps};
use crate::explain::harm::outage;
use crate::explain::words::{agree, join_names};
use crate::facts::activity::LinkState;
use crate::facts::activity::PeerLink;
use crate::facts::history::{ElectionCause, EventKind};
use std::collections::BTreeSet;

/// Who tried, and the attempt. Only the leader of ZooKeeper listens at its quorum port, so a refusal counts only if no port is open.
fn list_failed_attempts<'a>(evidence: &Evidence<'a>) -> Vec<(&'a str, &'a PeerLink)> {
    let attempts =
        evidence.list_members().flat_map(|member| member.links.iter().map(move |link| (member, link)));
    let failed = attempts.filter(|(member, link)| match link.state {
        LinkState::Open => false,
        LinkState::Refused => {
            !member.links.iter().any(|other| other.peer == link.peer && other.state == LinkState::Open)
        }
        LinkState::Silent | LinkState::Unreachable => true,
    });
    // A server that is sealed or has no cluster yet does not listen.
    let listens = |peer: &str| {
        evidence.runs(peer) && evidence.find_member(peer).is_some_and(|peer| !peer.role.is_inactive())
    };
    failed
        .filter(|(_, link)| listens(&link.peer))
        .map(|(member, link)| (member.name.as_str(), link))
        .collect()
}

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let attempts = list_failed_attempts(evidence);
    // A member that stalls misses its leader too.
    let stalls: Vec<Period> = evidence
        .list_events(&[EventKind::DiskStall, EventKind::Pause, EventKind::LateHeartbeat])
        .map(find_period)
        .collect();
    let lone = outage::find_lone_candidate(evidence)
        .filter(|(_, lines)| !stalls.iter().any(|stall| overlaps(*stall, lines.period, 5.0)));
    let cut_off: Vec<_> = outage::list_unplanned(evidence)
        .into_iter()
        .filter(|election| election.cause == ElectionCause::Link)
        .collect();
    let mut members: BTreeSet<&str> = attempts.iter().map(|(_, link)| link.peer.as_str()).collect();
    // A member that cannot dial out fails to reach all others, and they reach it.
    if let [only] = Vec::from_iter(BTreeSet::from_iter(attempts.iter().map(|(from, _)| *from)))[..]
        && members.len() > 1
    {
        members = BTreeSet::from([only]);
    }
    if members.is_empty() {
        members.extend(
            lone.iter()
                .map(|(member, _)| *member)
                .chain(cut_off.iter().filter_map(|election| election.member.as_deref())),
        );
    }
    members.first()?;
    let attempt = attempts.first().map(|(from, link)| {
        let result = match link.state {
            LinkState::Unreachable => "finds no address or no route",
            LinkState::Refused => "is refused",
            LinkState::Silent | LinkState::Open => "gets no answer",
        };
        format!("A connection from {from} to {} {result}, although {} runs.", link.address, link.peer)
    });
    let involved = attempts
        .iter()
        .flat_map(|(from, link)| [*from, link.peer.as_str()])
        .chain(members.iter().copied())
        .collect();
    let causes: &[ElectionCause] = if attempts.is_empty() {
        &[ElectionCause::Link]
    } else {
        &[ElectionCause::Link, ElectionCause::NotKnown]
    };
    let elections = count_elections(causes, &involved, evidence);
    let periods: Vec<Period> = cut_off
        .iter()
        .map(|election| find_vacancy(election))
        .chain(lone.iter().map(|(_, lines)| lines.period))
        .collect();
    let explanation =
        Explanation::new(
            "broken-link",
            format!(
                "the network cuts {} off from {}",
                join_names(&members),
                agree(members.len(), "its peers", "their peers")
            ),
        )
        .on_members(&members)
        .because(attempt)
        .because(lone.as_ref().map(|(member, _)| {
            format!("{member} kept asking for votes: it ran, and did not hear the leader.")
        }))
        .because(describe_elections(
            ElectionCounts { own: cut_off.len(), all: elections.all },
            "a loss of contact while both sides ran",
        ))
        .explaining_all([
            claim_elections(elections),
            (HarmKind::Forwarding, if attempts.is_empty() { 0.0 } else { 0.9 }),
        ])
        .explaining_all([(HarmKind::Slow, if attempts.is_empty() { 0.0 } else { 0.7 })])
        .explaining_all(claim_past(&periods, evidence))
        .explaining_all(claim_absence(&involved, if attempts.is_empty() { 0.0 } else { 0.9 }, evidence))
        .explaining_all(claim_absence(&members, if lone.is_some() { 0.65 } else { 0.0 }, evidence))
        .absorbing(&["peer-links", "peer-network", "election-causes"]);
    Some(explanation.advising(
        "Check firewalls, network policies, routes and DNS for the peer ports, in both directions.",
        "Allow the peer ports between all members, and keep proxies that end idle connections out of the way.",
        "From the host of another member, `nc -vz HOST PORT` tries a peer port.",
    ))
}
