use crate::checks::{ProhibitingProblem, Prohibitions};
use crate::facts::{CommonFacts, Facts, Member, Observed, Role};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity};
use crate::policy::{Limit, Policy, Threshold};
use crate::quorum::{self, Quorum, QuorumState};
use jiff::Timestamp;
use std::collections::BTreeSet;

const MAX_LAG: Threshold = Threshold {
    key: "restart_lag_most",
    default: Limit::Count(1000.0),
    source: "our own: a voter that is further behind must catch up first (same limit as apply_lag_warn)",
};

pub(in crate::checks) const CHECK: Check = Check {
    slug: "before-restart",
    family: Family::Quorum,
    question: "Is it safe to restart this member now?",
    why: "During the restart one voter is missing. If the other voters are not a majority, or are too far \
          behind, all writes stop. In a rolling restart, wait until each member has caught up before you \
          restart the next one. Other checks show whether the member can start and connect again, and whether \
          the others can elect a leader.",
    runbook: Some("rolling-upgrade"),
    thresholds: &[MAX_LAG],
    sources: &["runs with `quorate check --before-restart MEMBER`; exit code 4 means: do not restart the \
                member"],
    rules: &[Rule::Common {
        judge: judge_not_requested,
        remedy: Remedy::same(Fix::changing_members(
            "Start the missing voters, wait until they have caught up, then check again.",
        )),
    }],
};

fn judge_not_requested(_: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    Outcome::NotApplicable("it judges one member: pass --before-restart MEMBER instead of --only".into())
}

/// The member with this name, id or address. Several, if it is not certain which server has this name, or if several have it:
/// etcd without `--name` is called `default`.
pub fn find_members<'a>(facts: &'a Facts, name: &str) -> Vec<&'a Member> {
    let servers = || facts.common.members.iter().chain(&facts.common.unlisted);
    let named: Vec<&Member> = servers().filter(|m| m.name == name).collect();
    if !named.is_empty() {
        return named;
    }
    // A member that does not answer may only be listed with the address of another one.
    let certain = servers()
        .find(|m| !m.id.is_empty() && m.id == name)
        .or_else(|| servers().find(|m| m.reachable && has_address(m, name)))
        .or_else(|| servers().find(|m| has_address(m, name)));
    match certain {
        Some(member) => vec![member],
        None => servers().filter(|m| m.possible_names.iter().any(|possible| possible == name)).collect(),
    }
}

/// Whether this is the member's URL, with or without its scheme.
fn has_address(member: &Member, text: &str) -> bool {
    member.endpoint.as_deref().is_some_and(|url| {
        url == text || url.split_once("://").is_some_and(|(_, authority)| authority == text)
    })
}

/// Servers of the same name are distinguished by address and id.
fn describe_candidate(server: &Member, name: &str) -> String {
    match &server.endpoint {
        Some(endpoint) if server.name == name && server.id.is_empty() => endpoint.clone(),
        Some(endpoint) if server.name == name => format!("{endpoint} (id {})", server.id),
        None if server.name == name => server.id.clone(),
        _ => server.label(),
    }
}

/// Judges the restart of a member that may be any of several servers: it is safe only if it is safe for each of them.
pub(in crate::checks) fn judge_uncertain_restart(
    facts: &Facts,
    name: &str,
    prohibitions: &Prohibitions,
    policy: &Policy,
) -> Outcome {
    let servers = find_members(facts, name);
    let is_safe = |server: &&Member| match judge_restart(facts, server, prohibitions, policy).outcome {
        Outcome::Judged { problems, gaps } => {
            gaps.is_empty() && problems.iter().all(|problem| problem.severity < Severity::Critical)
        }
        Outcome::Clear(_) | Outcome::NothingToCheck(_) => true,
        Outcome::NotApplicable(_) => false,
    };
    let unsafe_ones: Vec<String> =
        servers.iter().filter(|m| !is_safe(m)).map(|m| describe_candidate(m, name)).collect();
    if unsafe_ones.is_empty() {
        return Outcome::Clear(vec![("possible_servers", servers.len().into())]);
    }
    let may_be = unsafe_ones.join(" or ");
    if unsafe_ones.len() == servers.len() {
        let problem = Problem::new(Severity::Critical, "{name} may be {may_be}: none of them may stop now");
        return Outcome::from_problem(problem.with_value("name", name).with_value("may_be", may_be));
    }
    Outcome::unknown(
        format!(
            "which server {name} is. It may be {may_be}, which must not stop now: give the address of the server \
             instead of its name"
        ),
        Severity::Critical,
    )
}

pub(in crate::checks) struct RestartJudgement<'a> {
    pub(in crate::checks) outcome: Outcome,
    /// The problems of other checks that forbid the restart.
    pub(in crate::checks) causes: Vec<&'a ProhibitingProblem>,
}

/// A running server still shows a flag or a certificate that was replaced in its files.
const CORRECT_CAUSE: Fix = Fix::changing_members(
    "Correct the cause first: see the other findings. If you have corrected it in a file that the \
                             server reads only at its start, this check cannot see that.",
);

/// Judges the restart of one member. A critical finding forbids it; a warning allows it with care.
pub(in crate::checks) fn judge_restart<'a>(
    facts: &Facts,
    member: &Member,
    prohibitions: &'a Prohibitions,
    policy: &Policy,
) -> RestartJudgement<'a> {
    if let Some(judged) = judge_harm_to_only_voter(facts, member, prohibitions) {
        return judged;
    }
    let outcome = judge_quorum_during_restart(facts, member, policy);
    let (mut problems, mut gaps) = match &outcome {
        Outcome::Judged { problems, gaps } => (problems.clone(), gaps.clone()),
        _ => Default::default(),
    };
    // A member that does not serve loses nothing if it does not come back.
    let is_down = !member.reachable && prohibitions.against_start(member).is_empty();
    if is_down || problems.iter().any(|problem| problem.severity == Severity::Critical) {
        return RestartJudgement { outcome, causes: Vec::new() };
    }
    let (message, causes) = match member.reachable {
        true => find_causes(facts, member, prohibitions, policy),
        false => (
            "its start may harm this member or the cluster: see {causes}",
            prohibitions.against_start(member),
        ),
    };
    if !causes.is_empty() {
        let slugs: BTreeSet<String> = causes.iter().map(|cause| cause.check.slug.to_owned()).collect();
        let problem = Problem::new(Severity::Critical, message).with_value("causes", Vec::from_iter(slugs));
        problems = vec![problem.with_remedy(CORRECT_CAUSE).on_member(member.label())];
    }
    gaps.extend(prohibitions.gaps_of_restart(member));
    let is_clear = problems.is_empty() && gaps.is_empty();
    RestartJudgement { outcome: if is_clear { outcome } else { Outcome::Judged { problems, gaps } }, causes }
}

/// An operator may accept the pause of the only voter, and must know if it would not come back. The finding has no value `causes`,
/// because `--skip` lifts a finding that has.
fn judge_harm_to_only_voter<'a>(
    facts: &Facts,
    member: &Member,
    prohibitions: &'a Prohibitions,
) -> Option<RestartJudgement<'a>> {
    let quorum = quorum::assess_quorum(&facts.common);
    let is_only_voter = member.reachable && member.voter && quorum.voters == 1 && quorum.state.is_serving();
    let causes = prohibitions.against_restart(member, Some(member));
    if !is_only_voter || causes.is_empty() {
        return None;
    }
    let slugs: BTreeSet<String> = causes.iter().map(|cause| cause.check.slug.to_owned()).collect();
    let message =
        "this is the only voter, and the cluster may not serve again after its restart: see {checks}";
    let problem = Problem::new(Severity::Critical, message).with_value("checks", Vec::from_iter(slugs));
    let outcome = Outcome::from_problem(problem.with_remedy(CORRECT_CAUSE).on_member(member.label()));
    Some(RestartJudgement { outcome, causes })
}

/// The problems that keep the member from coming back, else those that keep the others from electing a leader.
fn find_causes<'a>(
    facts: &Facts,
    member: &Member,
    prohibitions: &'a Prohibitions,
    policy: &Policy,
) -> (&'static str, Vec<&'a ProhibitingProblem>) {
    let quorum = quorum::assess_quorum(&facts.common);
    let leader = quorum.leader.as_deref().and_then(|id| facts.common.find_member(id));
    let own = prohibitions.against_restart(member, leader);
    if !own.is_empty() || !member.voter {
        return ("a restart may harm this member or the cluster: see {causes}", own);
    }
    let others = OtherVoters::find(facts, member, &quorum, policy).in_step;
    let connecting =
        others.iter().copied().filter(|voter| prohibitions.against_election(&[voter]).is_empty());
    let can_elect = quorum::have_quorum(&facts.common, connecting);
    let causes = if can_elect { Vec::new() } else { prohibitions.against_election(&others) };
    ("without this member too few voters can connect to each other to elect a leader: see {causes}", causes)
}

fn judge_quorum_during_restart(facts: &Facts, member: &Member, policy: &Policy) -> Outcome {
    if member.role == Role::Unlisted {
        return judge_unlisted_server(facts, member);
    }
    let quorum = quorum::assess_quorum(&facts.common);
    let message = match quorum.state {
        _ if member.role.is_inactive() => {
            return Outcome::Clear(vec![("it", "is sealed: its restart does not reduce the quorum".into())]);
        }
        QuorumState::Unknown => {
            return Outcome::unknown(quorum.explain_unknown(&facts.common), Severity::Critical);
        }
        _ if !member.reachable => return judge_silent_member(facts, member, &quorum, policy),
        QuorumState::Lost => "quorum is lost, and this member still answers: start the lost voters first",
        _ if !member.voter => return Outcome::Clear(vec![("it", "is not a voter".into())]),
        _ if quorum.voters == 1 => {
            "this is the only voter: the cluster does not serve during its restart. If you accept that, restart it"
        }
        _ if quorum::is_list_withheld(&facts.common) => {
            let why = "how many voters there are. Give a valid token that may read the member list";
            return Outcome::unknown(why, Severity::Critical);
        }
        _ if quorum::has_unknown_voters(&facts.common) => {
            let why = "how many voters there are: no server reports the member list. Declare all members in the config file";
            return Outcome::unknown(why, Severity::Critical);
        }
        _ => return judge_other_voters(facts, member, &quorum, policy),
    };
    Outcome::from_problem(Problem::new(Severity::Critical, message).on_member(member.label()))
}

/// A server without a vote does not reduce the quorum, but it may serve clients alone, or fail to start again.
fn judge_unlisted_server(facts: &Facts, server: &Member) -> Outcome {
    let (severity, message) = match &server.leader {
        Observed::Known(Some(leader)) if *leader == server.id => (
            Severity::Critical,
            "this server is not part of the cluster and serves alone: its clients are not served during its restart. \
             If you accept that, restart it",
        ),
        // QuorumPeer.start: "My id N not in the peer list". The list of the leader has replaced the server's own.
        _ if facts.common.backend.profile().members.has_own_lists => (
            Severity::Critical,
            "this server is in no member list: it may refuse to start again. Add it to the list first: see \
             `quorate runbook show zookeeper-membership-drift`",
        ),
        _ => return Outcome::Clear(vec![("it", "is in no member list, and has no vote".into())]),
    };
    Outcome::from_problem(Problem::new(severity, message).on_member(server.label()))
}

/// A member that does not answer this machine may still have a vote that the others need.
fn judge_silent_member(facts: &Facts, member: &Member, quorum: &Quorum, policy: &Policy) -> Outcome {
    let is_down = member.trouble.as_ref().is_some_and(|trouble| trouble.kind.proves_down());
    let others_suffice = || {
        let others = OtherVoters::find(facts, member, quorum, policy);
        !quorum::has_unknown_voters(&facts.common)
            && !quorum::is_list_withheld(&facts.common)
            && quorum::have_quorum(&facts.common, others.in_step.into_iter())
    };
    if is_down || !member.voter || others_suffice() {
        let effect = "does not answer now: its restart does not reduce the quorum";
        return Outcome::Clear(vec![("it", effect.into())]);
    }
    let why =
        "whether the others have a quorum without it: it does not answer this machine, but may still serve";
    Outcome::unknown(why, Severity::Critical)
}

/// The voters that answer, without the one that restarts.
struct OtherVoters<'a> {
    /// Up to date, and following the leader if there is one. What peers report of a voter does not count: it is some seconds old.
    in_step: Vec<&'a Member>,
    /// The voters that are too far behind.
    late: Vec<&'a Member>,
}

impl<'a> OtherVoters<'a> {
    fn find(facts: &'a Facts, member: &Member, quorum: &Quorum, policy: &Policy) -> OtherVoters<'a> {
        let max_lag = policy.value(&MAX_LAG);
        let others = facts.common.voters().filter(|m| m.id != member.id && m.reachable);
        let (late, mut in_step): (Vec<&Member>, Vec<&Member>) =
            others.partition(|m| entries_behind(facts, m).is_none_or(|lag| lag as f64 > max_lag));
        in_step.retain(|m| quorum.leader.is_none() || m.leader == Observed::Known(quorum.leader.clone()));
        OtherVoters { in_step, late }
    }
}

/// Whether the other voters are a quorum and up to date.
fn judge_other_voters(facts: &Facts, member: &Member, quorum: &Quorum, policy: &Policy) -> Outcome {
    let OtherVoters { in_step, late } = OtherVoters::find(facts, member, quorum, policy);
    let have_quorum = quorum::have_quorum(&facts.common, in_step.iter().copied());
    let vouched = facts.common.voters().filter(|voter| voter.is_vouched_for && voter.id != member.id);
    if !have_quorum && quorum::have_quorum(&facts.common, in_step.iter().copied().chain(vouched)) {
        let why = "whether the other voters are up to date: they cannot be asked from this machine. Give the client address of each";
        return Outcome::unknown(why, Severity::Critical);
    }
    let (severity, message) = if !have_quorum && late.is_empty() {
        (
            Severity::Critical,
            "without this member only {in_step} of {voters} voters serve, but {asks}: all writes would stop",
        )
    } else if !have_quorum {
        (
            Severity::Critical,
            "without this member only {in_step} of {voters} voters are up to date (behind: {late}), but {asks}: \
             all writes would stop",
        )
    } else if quorum.leader.as_ref() == Some(&member.id) {
        (
            Severity::Warning,
            "this member is the leader: writes stop until the others have elected a new one. {in_step} other \
             voters of {voters} are up to date, and {asks}",
        )
    } else {
        return Outcome::Clear(vec![
            ("in_step_without_it", in_step.len().into()),
            ("needed", quorum.needed.into()),
            ("voters", quorum.voters.into()),
        ]);
    };
    let problem = Problem::new(severity, message)
        .with_value("in_step", in_step.len())
        .with_value("voters", quorum.voters)
        .with_value("needed", quorum.needed)
        .with_value("asks", facts.common.votes.describe_quorum(quorum.voters))
        .on_member(member.label());
    Outcome::from_problem(if have_quorum {
        problem.with_remedy(Fix::changing_members(facts.common.backend.profile().words.restart_leader))
    } else {
        problem.with_value("late", late.iter().map(|m| m.label()).collect::<Vec<_>>())
    })
}

/// How many entries or transactions a member is behind the member that has applied most. `None` if the member
/// reports no number, or if Consul's autopilot reports it as unhealthy.
fn entries_behind(facts: &Facts, member: &Member) -> Option<u64> {
    let applied = facts.list_applied();
    let own = applied.iter().find(|(id, _)| **id == member.id).map(|(_, index)| *index)?;
    applied.iter().map(|(_, index)| *index).max().map(|most| most.saturating_sub(own))
}

#[cfg(test)]
mod tests;
