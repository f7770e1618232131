use crate::facts::{BackendKind, CommonFacts, Facts, Member, NativeFacts, Observed, Role};
use crate::finding::{Check, Family, Outcome, Problem, Remedy, Rule, Severity};
use crate::policy::{Limit, Policy, Threshold};
use crate::quorum::{self, Quorum, QuorumState};
use jiff::Timestamp;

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
          restart the next one.",
    runbook: Some("rolling-upgrade"),
    thresholds: &[MAX_LAG],
    sources: &["runs with `quorate check --before-restart MEMBER`; exit code 4 means: do not restart the \
                member"],
    rules: &[Rule::Common {
        judge: judge_not_requested,
        remedy: Remedy::same("Start the missing voters, wait until they have caught up, then check again."),
    }],
};

fn judge_not_requested(_: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    Outcome::NotApplicable("it judges one member: pass --before-restart MEMBER instead of --only".into())
}

/// The member with this name, id or address. Several, if it is not certain which server has this name, or if several have it:
/// etcd without `--name` is called `default`.
pub(in crate::checks) fn find_members<'a>(facts: &'a Facts, name: &str) -> Vec<&'a Member> {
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
pub(in crate::checks) fn judge_uncertain_restart(facts: &Facts, name: &str, policy: &Policy) -> Outcome {
    let servers = find_members(facts, name);
    let is_safe = |server: &&Member| match judge_restart(facts, server, policy) {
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

/// Judges the restart of one member. A critical finding forbids it; a warning allows it with care.
pub(in crate::checks) fn judge_restart(facts: &Facts, member: &Member, policy: &Policy) -> Outcome {
    if member.role == Role::Unlisted {
        return judge_unlisted_server(facts, member);
    }
    let quorum = quorum::assess_quorum(&facts.common);
    let message = match quorum.state {
        QuorumState::Unknown => return Outcome::unknown(quorum.why, Severity::Critical),
        _ if !member.reachable => return judge_silent_member(facts, member, &quorum, policy),
        QuorumState::Lost => "quorum is lost, and this member still answers: start the lost voters first",
        _ if !member.voter => return Outcome::Clear(vec![("it", "is not a voter".into())]),
        _ if quorum.voters == 1 => {
            "this is the only voter: the cluster does not serve during its restart. If you accept that, restart it"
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
        _ if facts.common.backend == BackendKind::Zookeeper => (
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
    /// Up to date, and following the leader if there is one.
    in_step: Vec<&'a Member>,
    /// Too far behind.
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
        problem.with_remedy(restart_leader_remedy(facts.common.backend))
    } else {
        problem.with_value("late", late.iter().map(|m| m.label()).collect::<Vec<_>>())
    })
}

fn restart_leader_remedy(backend: BackendKind) -> &'static str {
    match backend {
        BackendKind::Etcd => {
            "Restart it last. Move the leadership to another member first: `quorate member lead TARGET OTHER`."
        }
        BackendKind::Zookeeper => "Restart it last: the other servers then elect a new leader.",
        BackendKind::Consul => {
            "Restart it last. From Consul 1.16 on, move the leadership to another server first: `consul operator \
             raft transfer-leader`."
        }
    }
}

/// How many entries or transactions a member is behind the member that has applied most. `None` if the member
/// reports no number, or if Consul's autopilot reports it as unhealthy.
fn entries_behind(facts: &Facts, member: &Member) -> Option<u64> {
    let applied: Vec<(&String, u64)> = match &facts.native {
        NativeFacts::Etcd(etcd) => {
            etcd.responding_members(&facts.common).map(|(m, status)| (&m.id, status.raft_applied)).collect()
        }
        NativeFacts::Zookeeper(zookeeper) => {
            zookeeper.members.iter().filter_map(|m| Some((&m.id, *m.zxid.known()?))).collect()
        }
        NativeFacts::Consul(consul) => {
            // Autopilot also checks the last log entry, its term, and the last contact with the leader.
            let healthy = |id: &String| {
                consul.health.known().and_then(|health| health.servers.get(id)).is_none_or(|s| s.healthy)
            };
            let applied = consul.members.iter().filter_map(|m| Some((&m.id, *m.applied_index.known()?)));
            applied.filter(|(id, _)| healthy(id)).collect()
        }
    };
    let own = applied.iter().find(|(id, _)| **id == member.id).map(|(_, index)| *index)?;
    applied.iter().map(|(_, index)| *index).max().map(|most| most.saturating_sub(own))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, consul_cluster, etcd_cluster, zookeeper_ensemble};
    use crate::facts::{MembershipSource, QuorumRead, TroubleKind};

    fn restart_severity(sample: &TestFacts, name: &str) -> Option<Severity> {
        let members = find_members(&sample.0, name);
        let [member] = members.as_slice() else { unreachable!("{name} is one member") };
        match judge_restart(&sample.0, member, &Policy::default()) {
            Outcome::Judged { problems, gaps } => problems
                .iter()
                .map(|h| h.severity)
                .max()
                .or_else(|| gaps.iter().map(|_| Severity::Info).max()),
            _ => None,
        }
    }

    #[test]
    fn a_follower_can_restart_and_a_leader_with_a_warning() {
        for sample in [etcd_cluster(3), zookeeper_ensemble(3), consul_cluster(3)] {
            assert_eq!(restart_severity(&sample, "n2"), None);
            assert_eq!(restart_severity(&sample, "n1"), Some(Severity::Warning), "the leader");
        }
    }

    #[test]
    fn with_one_voter_down_only_that_voter_can_restart() {
        for sample in [
            etcd_cluster(3).stop_member("n3"),
            zookeeper_ensemble(3).stop_member("n3"),
            consul_cluster(3).stop_member("n3"),
        ] {
            assert_eq!(restart_severity(&sample, "n2"), Some(Severity::Critical));
            assert_eq!(restart_severity(&sample, "n3"), None);
        }
        assert_eq!(restart_severity(&etcd_cluster(5).stop_member("n3"), "n2"), None, "five tolerate two");
        assert_eq!(restart_severity(&etcd_cluster(2), "n2"), Some(Severity::Critical));
        assert_eq!(restart_severity(&zookeeper_ensemble(1), "n1"), Some(Severity::Critical));
    }

    #[test]
    fn a_name_that_several_servers_may_have_is_safe_only_if_each_may_restart() {
        let uncertain = |mut sample: TestFacts| {
            for member in &mut sample.0.common.members {
                member.possible_names = vec!["server.1".into(), "server.2".into(), "server.3".into()];
            }
            judge_uncertain_restart(&sample.0, "server.3", &Policy::default())
        };
        assert!(matches!(uncertain(zookeeper_ensemble(3)), Outcome::Clear(_)), "each of them may restart");
        let Outcome::Judged { problems, gaps } = uncertain(zookeeper_ensemble(3).stop_member("n1")) else {
            unreachable!("it may be one of the two that serve")
        };
        assert!(problems.is_empty() && gaps[0].missing.contains("n2 or n3"), "{gaps:?}");
    }

    #[test]
    fn an_unlisted_zookeeper_server_may_not_start_again() {
        for (mut sample, forbidden) in
            [(zookeeper_ensemble(3), Some(Severity::Critical)), (consul_cluster(3), None)]
        {
            let third = sample.0.common.members.pop().expect("a member");
            sample.0.common.unlisted = vec![Member { voter: false, role: Role::Unlisted, ..third }];
            assert_eq!(restart_severity(&sample, "n3"), forbidden);
        }
    }

    #[test]
    fn a_voter_that_only_this_machine_cannot_reach_may_be_needed() {
        let silent = |sample: TestFacts, name| sample.make_unreachable(name, TroubleKind::ConnectTimeout);
        assert_eq!(restart_severity(&silent(zookeeper_ensemble(3), "n3"), "n3"), None, "two others serve");
        let mut sample = silent(silent(zookeeper_ensemble(3), "n3"), "n2");
        sample.member_mut("n1").quorum_read = Observed::Known(QuorumRead::Served { ms: 1.0 });
        assert_eq!(
            restart_severity(&sample, "n3"),
            Some(Severity::Info),
            "unknown: n1 and n3 may be the quorum"
        );
    }

    #[test]
    fn a_silent_voter_is_needed_unless_the_others_are_in_step() {
        let silent = |sample: TestFacts, name| sample.make_unreachable(name, TroubleKind::ConnectTimeout);
        // This machine may be on the side of n1, and n2 and n3 may serve each other.
        let split = silent(silent(etcd_cluster(3), "n2"), "n3");
        assert_eq!(quorum::assess_quorum(&split.0.common).state, QuorumState::Lost);
        assert_eq!(restart_severity(&split, "n2"), Some(Severity::Info), "unknown");
        let mut sample = silent(etcd_cluster(3), "n2");
        assert_eq!(restart_severity(&sample, "n2"), None);
        sample.member_mut("n3").leader = Observed::Known(None);
        assert_eq!(restart_severity(&sample, "n2"), Some(Severity::Info), "n3 does not follow n1");
        let mut sample = silent(etcd_cluster(3), "n2");
        sample.status_mut("n3").raft_applied -= 1050;
        assert_eq!(restart_severity(&sample, "n2"), Some(Severity::Info), "n3 is behind");
        let mut sample = silent(etcd_cluster(3), "n2");
        sample.0.common.membership = Observed::Known(MembershipSource::Given);
        assert_eq!(restart_severity(&sample, "n2"), Some(Severity::Info), "there may be more voters");
    }

    #[test]
    fn of_two_members_with_one_name_the_living_one_may_be_meant() {
        let mut sample = etcd_cluster(3).stop_member("n2");
        for name in ["n2", "n3"] {
            sample.member_mut(name).name = "default".into();
        }
        assert_eq!(find_members(&sample.0, "default").len(), 2);
        let outcome = judge_uncertain_restart(&sample.0, "default", &Policy::default());
        let Outcome::Judged { problems, gaps } = outcome else { unreachable!("n3 is needed") };
        assert!(problems.is_empty() && gaps[0].missing.contains("https://10.0.0.3:2379 (id 3)"), "{gaps:?}");
        assert!(!gaps[0].missing.contains("10.0.0.2"), "{gaps:?}");
    }

    #[test]
    fn a_voter_that_is_behind_does_not_count() {
        let mut sample = zookeeper_ensemble(3);
        let zxid = sample.srvr_mut("n3").zxid - 5000;
        sample.zookeeper_member_mut("n3").zxid = Observed::Known(zxid);
        assert_eq!(restart_severity(&sample, "n2"), Some(Severity::Critical));
        let mut sample = consul_cluster(3);
        if let Observed::Known(health) = &mut sample.consul_facts_mut().health {
            health.servers.get_mut("3").expect("is there").healthy = false;
        }
        assert_eq!(restart_severity(&sample, "n2"), Some(Severity::Critical), "autopilot does not trust n3");
        let mut sample = etcd_cluster(3);
        sample.status_mut("n3").raft_applied -= 1050;
        assert_eq!(restart_severity(&sample, "n2"), Some(Severity::Critical));
    }
}
