//! Tells what cannot be seen from this machine, or not yet, from what should have answered. A cause that is not named here decides.

use super::Selection;
use crate::facts::{CommonFacts, Listener, Member, Reason, ReasonKind, TroubleKind};
use crate::finding::{Family, Finding, Status};
use crate::quorum::Quorum;

/// How a cluster was set up, or how young a server is. No fault gives these.
const REASONS: [ReasonKind; 10] = [
    ReasonKind::CredentialsWithheld,
    ReasonKind::SharedEndpoint,
    ReasonKind::LeaderNotReached,
    ReasonKind::NotWhitelisted,
    ReasonKind::NoAdminServer,
    ReasonKind::NoHttpPages,
    ReasonKind::NoWholeInterval,
    ReasonKind::TooFewSamples,
    ReasonKind::NeedsDeep,
    ReasonKind::KeyringNotAsked,
];

/// What a firewall does to a connection.
const CLOSED: [TroubleKind; 4] = [
    TroubleKind::ConnectTimeout,
    TroubleKind::HostUnreachable,
    TroubleKind::ConnectionRefused,
    TroubleKind::DnsFailure,
];

/// Without the quorum and its margin, too little is known for anything to be left out. A check that the user names always decides.
pub(super) fn mark_findings(
    findings: &mut [Finding],
    facts: &CommonFacts,
    quorum: &Quorum,
    selection: &Selection,
) {
    let is_margin_known = quorum.state.is_serving() && quorum.failures_until_stuck.is_some();
    let is_relayed = is_relayed(facts)
        || findings.iter().any(|finding| finding.is_unknown_for(ReasonKind::CredentialsWithheld));
    for finding in findings.iter_mut().filter(|finding| finding.status == Status::Unknown) {
        finding.is_out_of_sight = is_margin_known
            && !selection.names(finding.check)
            && (finding.is_out_of_sight || is_out_of_sight(finding, facts, is_relayed));
    }
}

fn is_out_of_sight(finding: &Finding, facts: &CommonFacts, is_relayed: bool) -> bool {
    let Some(reason) = &finding.reason else { return false };
    let is_its_own = |member: &&Member| finding.member.as_ref().is_none_or(|label| *label == member.label());
    let members = || facts.members.iter().filter(is_its_own);
    let names_closed_port =
        |listener: &Listener| find_closed_port(listener, facts).is_some_and(|why| reason.is_caused_by(why));
    REASONS.iter().any(|kind| reason.is(*kind))
        || is_relayed && reason.is(ReasonKind::NobodyToAsk)
        || finding.member.is_some() && members().any(|member| member.is_vouched_for)
        || finding.check.family == Family::Transport
            && members()
                .filter(|member| member.reachable)
                .flat_map(|member| &member.listeners)
                .any(names_closed_port)
}

/// Whether all answers have come through a balancer or an agent.
fn is_relayed(facts: &CommonFacts) -> bool {
    facts
        .reachable_members()
        .all(|member| member.endpoint.as_ref().is_some_and(|url| facts.is_shared_endpoint(url)))
}

/// The reason, for another port than one that has answered.
fn find_closed_port<'a>(listener: &'a Listener, facts: &CommonFacts) -> Option<&'a Reason> {
    let mut answered = facts.endpoints.iter().filter(|endpoint| endpoint.reach.is_answered());
    let why =
        listener.chain.reason().filter(|why| CLOSED.iter().any(|kind| why.is(ReasonKind::Trouble(*kind))))?;
    (!answered.any(|endpoint| endpoint.url.ends_with(&listener.address))).then_some(why)
}
