//! Shared code of the checks that judge the listeners of each member.

use crate::facts::{
    CommonFacts, Listener, ListenerKind, Member, Observed, Reason, Role, Trouble, TroubleKind,
};
use crate::finding::{Outcome, Problem, Severity, Tally, each_member};

/// Critical, but a warning where only the machine itself can connect.
pub(super) fn severity_by_reach(loopback: bool) -> Severity {
    if loopback { Severity::Warning } else { Severity::Critical }
}

/// The sockets of one kind of one member.
pub(super) fn listeners_of_kind(member: &Member, kind: ListenerKind) -> impl Iterator<Item = &Listener> {
    member.listeners.iter().filter(move |l| l.kind == kind)
}

/// Members whose certificates can be judged: those that answered, and those that presented one without an answer.
pub(super) fn members_with_certificates(facts: &CommonFacts) -> impl Iterator<Item = &Member> {
    facts.members.iter().filter(|member| member.reachable || has_certificate(member)).chain(&facts.unlisted)
}

fn has_certificate(member: &Member) -> bool {
    member.listeners.iter().any(|l| l.chain.known().is_some_and(|chain| !chain.is_empty()))
}

/// Records each member that uses TLS and could not be reached: its certificate may be the reason. A warning at most,
/// because quorum-margin reports the member itself.
pub(super) fn add_unseen_certificates(facts: &CommonFacts, tally: &mut Tally) {
    // The addresses of ZooKeeper and Consul do not show it, but the other members do.
    let others_use_tls = facts.members.iter().any(has_certificate);
    let uses_tls = |m: &Member| {
        others_use_tls || m.client_urls.iter().chain(&m.peer_urls).any(|url| url.starts_with("https://"))
    };
    for member in facts.members.iter().filter(|m| !m.reachable && uses_tls(m) && !has_certificate(m)) {
        let why =
            member.trouble.as_ref().map_or_else(|| "it does not answer".into(), Trouble::without_detail);
        tally.add_gap_on(member.label(), Reason::about("its certificates", why), Severity::Warning);
    }
}

/// Endpoints that were given up because of their certificate, where no certificate is known to be judged itself.
pub(super) fn refused_endpoints(
    facts: &CommonFacts,
    kinds: &[TroubleKind],
    message: &'static str,
) -> Vec<Problem> {
    let refused = facts.endpoints.iter().filter_map(|endpoint| {
        let trouble = endpoint.reach.trouble().filter(|trouble| kinds.contains(&trouble.kind))?;
        let member = facts.members.iter().find(|member| member.endpoint.as_ref() == Some(&endpoint.url));
        if member.is_some_and(has_certificate) {
            return None;
        }
        let problem = Problem::new(Severity::Critical, message)
            .with_value("address", endpoint.url.as_str())
            .with_value("detail", trouble.detail.as_str());
        Some(match member {
            Some(member) => problem.on_member(member.label()),
            None => problem,
        })
    });
    refused.collect()
}

/// Reports each member that answered and has sockets of this kind for which `open` is true: one problem for each member.
pub(super) fn judge_listeners(
    facts: &CommonFacts,
    kind: ListenerKind,
    open: fn(&Listener) -> &Observed<bool>,
    problem: impl Fn(&Member, FaultyListeners<'_>) -> Problem,
) -> Outcome {
    let mut judged = 0;
    // The other addresses of a server that no member list has are not known.
    let is_judged = |m: &&Member| m.role != Role::Unlisted || listeners_of_kind(m, kind).next().is_some();
    let mut tally =
        each_member(facts.answering_servers().filter(is_judged), Severity::Critical, |member, tally| {
            let listeners: Vec<&Listener> = listeners_of_kind(member, kind).collect();
            if listeners.is_empty() {
                tally.add_gap(format!("its {} address is unknown", kind.name()), Severity::Critical);
            }
            judged += listeners.len();
            let mut faulty = Vec::new();
            for listener in &listeners {
                let what = format!("its {} listener {}", kind.name(), listener.address);
                if tally.need(&what, open(listener), severity_by_reach(listener.loopback)) == Some(&true) {
                    faulty.push(*listener);
                }
            }
            if !faulty.is_empty() {
                let all = listeners.iter().filter(|listener| open(listener).known().is_some()).count();
                let found = FaultyListeners { all, faulty };
                let addresses = found.addresses();
                tally.add_problem(problem(member, found).with_value("listeners", addresses));
            }
        });
    tally.add_evidence("listeners", judged);
    tally.into_outcome()
}

/// The faulty sockets of one member.
pub(super) struct FaultyListeners<'a> {
    /// How many of that kind could be judged.
    all: usize,
    faulty: Vec<&'a Listener>,
}

impl FaultyListeners<'_> {
    pub(super) fn severity(&self) -> Severity {
        severity_by_reach(self.faulty.iter().all(|s| s.loopback))
    }

    /// Whether another socket of that kind is not faulty.
    pub(super) fn has_protected_sibling(&self) -> bool {
        self.faulty.len() < self.all
    }

    fn addresses(&self) -> Vec<String> {
        self.faulty.iter().map(|s| s.address.clone()).collect()
    }
}
