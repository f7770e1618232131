//! Shared code of the Consul checks.

use crate::facts::{
    CommonFacts, ConsulFacts, ConsulMember, ConsulMetrics, ListenerKind, Member, Observed, Reason, ReasonKind,
};
use crate::finding::{Fix, Severity, Tally};
use crate::quorum;

/// A counter of the last metrics interval; 0 if the server did not count it.
pub(super) fn counter(metrics: &ConsulMetrics, name: &str) -> u64 {
    metrics.counters.get(name).copied().unwrap_or_default() as u64
}

/// The metrics of a server of Consul or Vault, if they include those of Raft. If not, records a gap.
pub(super) fn need_raft_metrics<'a>(
    metrics: &'a Observed<ConsulMetrics>,
    tally: &mut Tally,
) -> Option<&'a ConsulMetrics> {
    let metrics = tally.need("its metrics", metrics, Severity::Warning)?;
    if !metrics.has_raft() {
        let why = "it publishes none of Raft. `telemetry.prefix_filter` can hide them, and the official programs of Consul 2.0.2 \
                   to 2.0.4 lack them";
        tally.add_gap(Reason::about("its metrics", Reason::from(why)), Severity::Warning);
    }
    metrics.has_raft().then_some(metrics)
}

/// Judges the metrics of Raft that only the leader has. `what` names them in the sentence if they cannot be read.
pub(super) fn judge_leader_metrics<'a>(
    consul: &'a ConsulFacts,
    facts: &'a CommonFacts,
    what: &str,
    mut judge: impl FnMut(&'a ConsulMember, &'a ConsulMetrics, &mut Tally),
) -> Tally {
    let mut tally = Tally::new();
    let leaders = tally.judge_each(consul.leader(facts), |(_, native), tally| {
        if let Some(metrics) = need_raft_metrics(&native.metrics, tally) {
            judge(native, metrics, tally);
        }
    });
    if leaders == 0 {
        let why =
            Reason::new(ReasonKind::LeaderNotReached, "only a leader reports that, and none was reached");
        tally.add_gap(Reason::about(what, why), Severity::Warning);
    }
    tally
}

const ONLY_COPY: Fix = Fix::changing_members(
    "Do not stop this server, and do not move its files: the other servers are not known to have all its data. Save a snapshot \
     first: `consul snapshot save FILE`. Then let at least two other servers become voters, and check again.",
);

/// `remedy`, which gives up the log of this server, if the other voters have all committed data and serve without it.
pub(super) fn recreate_if_others_serve(facts: &CommonFacts, member: &Member, remedy: Fix) -> Fix {
    let quorum = quorum::assess_quorum(facts);
    let follows = |other: &&Member| {
        other.reachable && quorum.leader.is_some() && other.leader.known() == Some(&quorum.leader)
    };
    let others = facts.voters().filter(|other| other.id != member.id).filter(follows);
    let serve = quorum.state.is_serving() && quorum::have_quorum(facts, others);
    if serve { remedy } else { ONLY_COPY }
}

/// The severity of an API without access control: critical if any client can reach it, a warning if clients
/// need a certificate or if it listens on loopback only.
pub(super) fn open_api_severity<'a>(members: impl Iterator<Item = &'a Member> + Clone) -> Severity {
    if listens_on_loopback_only(members.clone()) || members.clone().all(requires_client_certificates) {
        Severity::Warning
    } else {
        Severity::Critical
    }
}

fn requires_client_certificates(member: &Member) -> bool {
    let mut clients = member.listeners.iter().filter(|l| l.kind == ListenerKind::Client).peekable();
    clients.peek().is_some() && clients.all(|l| l.anonymous.known() == Some(&false))
}

/// Whether the API of these servers listens on loopback only.
pub(super) fn listens_on_loopback_only<'a>(members: impl Iterator<Item = &'a Member>) -> bool {
    let mut listeners =
        members.flat_map(|m| &m.listeners).filter(|l| l.kind == ListenerKind::Client).peekable();
    listeners.peek().is_some() && listeners.all(|l| l.loopback)
}

/// Whether a server that answered runs Consul Enterprise, which has its own supported release lines.
pub(super) fn runs_enterprise(consul: &ConsulFacts, facts: &CommonFacts) -> bool {
    consul
        .responding_members(facts)
        .any(|(_, native)| native.settings.known().is_some_and(|settings| settings.enterprise))
}
