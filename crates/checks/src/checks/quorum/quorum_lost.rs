/// A `LossRemedy` from the text of `start`.
macro_rules! loss_remedy {
    ($start:literal) => {
        LossRemedy {
            start: $crate::finding::Fix::changing_members($start),
            log_in_first: $crate::finding::Fix::changing_members(concat!(
                "Log in to the voters that cannot be reached first. If they run, they may serve without this one: \
                 repair the network, and recover nothing. ",$start
            )),
        }
    };
}

mod consul;

use crate::checks::way_out::RECOVER_FROM_SURVIVORS;
use crate::facts::{
    BackendKind, CommonFacts, EndpointOrigin, Member, MembershipSource, Reachability, Role, ServerActivity,
    Trouble, TroubleKind,
};
use crate::finding::{Basis, Check, Family, Fix, Gap, Outcome, Problem, Remedy, Rule, Severity, Value};
use crate::policy::Policy;
use crate::profile::JoinMethod;
use crate::quorum::{self, Quorum, QuorumState};
use jiff::Timestamp;

pub(super) const CHECK: Check = Check {
    slug: "quorum-lost",
    family: Family::Quorum,
    question: "Does a majority of the voters serve?",
    why: "Without a majority no write and no linearizable read can succeed. Adding a member does not help: \
          then even more voters are needed.",
    runbook: Some("stuck-quorum"),
    thresholds: &[],
    sources: &[
        "ZooKeeper srvr of every server, and a session that quorate opens",
        "Consul /v1/agent/self and /v1/operator/raft/configuration?stale of every server, and a consistent read",
        "https://etcd.io/docs/v3.6/op-guide/failures/#majority-failure",
        "etcd contrib/mixin/alerts: etcdInsufficientMembers (critical)",
    ],
    rules: &[
        Rule::Consul { judge: consul::judge, remedy: consul::START_LOST_SERVERS.start },
        Rule::Common {
            judge,
            remedy: Remedy {
                etcd: START_LOST_MEMBERS.start,
                zookeeper: START_LOST_VOTERS.start,
                consul: consul::START_LOST_SERVERS.start,
                vault: START_AND_UNSEAL.start,
            },
        },
    ],
};

const LOSS: &str = "{why}. No write can succeed.";

const START_ADDED_VOTER: Fix = Fix::changing_members(
    "A voter was added, and has never started. Start it, and no \
     data is lost: see unstarted-member. It cannot be removed without a quorum. If it can never start, \
     `quorate recover run` shows the plan and asks first.",
)
.referring_to("unstarted-member");

const VOTER_CANNOT_JOIN: Fix = Fix::changing_members(
    "A voter was added, and cannot join, because the others are listed at loopback. Make the quorum \
    without it: `quorate recover run` shows the plan and asks first. Then correct the URL, see peer-urls, and add the member again.",
);

const RESTORE_ONTO_NEW_HOSTS: Fix = Fix::new(
    "If the old voters still run, repair the network or the addresses, and recover nothing. If their \
    disks are in the new hosts: `quorate recover run`. If they are lost, restore a backup: `quorate recover run --snapshot FILE`. Both \
    show the plan and ask first.",
);

const FIND_HOSTS: Fix = Fix::changing_members(
    "Check the addresses, and try from another machine: the cluster may serve, and only this one be cut off. If \
    the servers are stopped, start them. If their hosts are lost for good, put new ones into the config file, and restore a backup: \
    `quorate recover run --snapshot FILE` shows the plan and asks first.",
);

const NOTHING_TO_RECOVER: Fix =
    Fix::new("The cluster has never had a leader, so there is nothing to recover: see unstarted-member.")
        .referring_to("unstarted-member");

/// What to do about a lost quorum.
struct LossRemedy {
    start: Fix,
    /// Replaces `start` where voters that only this machine cannot reach may be serving.
    log_in_first: Fix,
}

const START_LOST_MEMBERS: LossRemedy = loss_remedy!(
    "If a lost voter can start on its own disk, start it, unless `quorate recover plan` finds two \
     histories. If not, `quorate inspect LOGFILE` says why. If too many are lost for good, recover from \
     what is left: `quorate recover run` shows the plan and asks first. Never add a member to a cluster \
     that has lost quorum."
);

const START_LOST_VOTERS: LossRemedy = loss_remedy!(
    "If a lost voter can start on its own disk, start it, unless `quorate recover plan` finds two \
     histories. If not, `quorate inspect LOGFILE` says why. Unless the ensemble is new, never start one \
     without its data while quorum is lost: empty voters can outvote the others. If that has happened, \
     or if too many are lost for good: `quorate recover run` shows the plan and asks first."
);

const START_AND_UNSEAL: LossRemedy = loss_remedy!(
    "If a lost server can start on its own disk, start and unseal it, unless `quorate recover plan` finds two histories. If not, `quorate \
                    inspect LOGFILE` says why. If too many are lost for good, call the key holders: `quorate recover \
                    run` shows the plan and asks first."
);

const CONNECT_UNSEALED: Fix = Fix::new(
    "Enough voters are unsealed, and have their data. `quorate inspect LOGFILE` says why none stays \
    active. Each must reach the others at the addresses that `quorate inspect DATA_DIR` lists. If those have changed, \
    `quorate recover run` shows the plan and asks first.",
);

/// Whether this remedy of the check offers a recovery.
pub(in crate::checks) fn offers_recovery(remedy: Fix) -> bool {
    let losses = [START_LOST_MEMBERS, START_LOST_VOTERS, consul::START_LOST_SERVERS, START_AND_UNSEAL];
    [START_ADDED_VOTER, VOTER_CANNOT_JOIN, RECOVER_FROM_SURVIVORS, RESTORE_ONTO_NEW_HOSTS].contains(&remedy)
        || losses.iter().any(|loss| [loss.start, loss.log_in_first].contains(&remedy))
}

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    let quorum = quorum::assess_quorum(facts);
    if quorum.state != QuorumState::Lost {
        return judge_quorum(facts, quorum);
    }
    if facts.backend.profile().members.joining == JoinMethod::AsLearner
        && super::unstarted_member::explains_loss(facts)
    {
        let remedy = if super::unstarted_member::cannot_find_others(facts) {
            VOTER_CANNOT_JOIN
        } else {
            START_ADDED_VOTER
        };
        return Outcome::from_problem(loss_problem(LOSS, quorum).with_remedy(remedy));
    }
    if facts.backend.profile().members.joining == JoinMethod::AsLearner
        && super::unstarted_member::has_never_formed(facts)
    {
        return Outcome::from_problem(loss_problem(LOSS, quorum).with_remedy(NOTHING_TO_RECOVER));
    }
    if facts.backend.profile().members.starts_sealed {
        let with_data =
            || facts.voters().filter(|voter| voter.reachable && voter.role != Role::Uninitialized);
        if quorum::have_quorum(facts, with_data()) {
            let is_sealed = with_data().any(|voter| voter.role == Role::Sealed);
            return Outcome::from_problem(loss_problem(LOSS, quorum).with_remedy(if is_sealed {
                super::seal::FOLLOWS
            } else {
                CONNECT_UNSEALED
            }));
        }
    }
    let remedy = match facts.backend {
        BackendKind::Etcd => START_LOST_MEMBERS,
        BackendKind::Zookeeper => START_LOST_VOTERS,
        BackendKind::Consul => consul::START_LOST_SERVERS,
        BackendKind::Vault => START_AND_UNSEAL,
    };
    Outcome::from_problem(loss_without_cause(facts, quorum, &remedy))
}

/// Judges a quorum that is not lost. Where the host of a stopped voter answers, it is less likely this machine that is cut off.
fn judge_quorum(facts: &CommonFacts, quorum: Quorum) -> Outcome {
    let is_stopped = |name: &String| {
        let activity = facts.machines.get(name).and_then(|machine| machine.known()?.activity.known());
        activity.is_some_and(|activity| *activity != ServerActivity::Running)
    };
    let has_only_disks =
        facts.reachable_members().next().is_none() && facts.voters().any(|voter| is_stopped(&voter.name));
    match quorum.state {
        QuorumState::Unknown if has_only_new_hosts(facts) => {
            let message = "{why}, and no server runs at the addresses that are given now.";
            Outcome::from_problem(loss_problem(message, quorum).with_remedy(RESTORE_ONTO_NEW_HOSTS))
        }
        QuorumState::Unknown if has_only_disks => {
            let why = format!(
                "{}. If too many are lost for good: `quorate recover run` shows the plan and asks first",
                quorum.why
            );
            Outcome::unknown(why, Severity::Critical)
        }
        QuorumState::Unknown => {
            let remedy = has_no_contact(facts).then_some(FIND_HOSTS);
            Outcome::Judged {
                problems: Vec::new(),
                gaps: vec![Gap {
                    remedy,
                    ..Gap::new(None, quorum.explain_unknown(facts), Severity::Critical)
                }],
            }
        }
        _ => Outcome::Clear(vec![("serving", Value::from(quorum.serving)), ("voters", quorum.voters.into())]),
    }
}

/// Whether no connection came about. Any other failure, as of TLS or a login, shows that a server runs.
fn has_no_contact(facts: &CommonFacts) -> bool {
    let is_absent = |kind: TroubleKind| {
        kind.means_out_of_reach() || kind.proves_down() || kind == TroubleKind::DnsFailure
    };
    // A request over HTTP only shows that its time is up. The other ports of that member show why.
    let is_member_absent = |url: &String| {
        let mut there = facts.members.iter().filter(|member| member.endpoint.as_ref() == Some(url));
        there.any(|member| member.trouble.as_ref().is_some_and(|trouble| is_absent(trouble.kind)))
    };
    !facts.endpoints.is_empty()
        && facts.reachable_members().next().is_none()
        && facts.endpoints.iter().all(|at| {
            at.reach.trouble().is_some_and(|trouble| {
                is_absent(trouble.kind) || trouble.kind == TroubleKind::NoAnswer && is_member_absent(&at.url)
            })
        })
}

/// Whether the cluster is named by hosts that are on and run no server, while the voters of an earlier check are out of reach.
fn has_only_new_hosts(facts: &CommonFacts) -> bool {
    let mut given = facts.endpoints.iter().filter(|at| at.origin == EndpointOrigin::Given).peekable();
    matches!(facts.membership.known(), Some(MembershipSource::Remembered { .. }))
        && facts.members.iter().all(|member| !member.reachable)
        && given.peek().is_some()
        && given.all(|at| matches!(&at.reach, Reachability::Failed(trouble) if trouble.kind.proves_down()))
}

/// After a split of the network, this machine may see only the smaller side.
fn loss_without_cause(facts: &CommonFacts, quorum: Quorum, remedy: &LossRemedy) -> Problem {
    let problem = loss_problem(LOSS, quorum);
    let is_busy = |voter: &Member| voter.trouble.as_ref().is_some_and(Trouble::is_defragmenting);
    if facts.voters().any(is_busy)
        && quorum::have_quorum(facts, facts.voters().filter(|voter| voter.reachable || is_busy(voter)))
    {
        problem.with_remedy(super::quorum_margin::WAIT_FOR_DEFRAGMENTATION)
    } else if quorum::have_quorum(facts, facts.voters().filter(|voter| may_serve_unseen(voter))) {
        problem.with_basis(Basis::Inferred).with_remedy(remedy.log_in_first)
    } else {
        problem.with_remedy(remedy.start)
    }
}

/// Whether nothing shows that the voter is stopped or hanging: it may only be out of reach of this machine.
fn may_serve_unseen(voter: &Member) -> bool {
    let Some(trouble) = voter.trouble.as_ref().filter(|_| !voter.reachable) else { return false };
    let is_useless = trouble.kind.proves_down()
        || trouble.kind.means_hung()
        || trouble.kind == TroubleKind::PeerCertificateExpired;
    !is_useless && voter.leader.known() != Some(&None)
}

fn loss_problem(message: &'static str, quorum: Quorum) -> Problem {
    Problem::new(Severity::Critical, message)
        .with_value("why", quorum.why)
        .with_value("voters", quorum.voters)
        .with_value("needed", quorum.needed)
        .with_value("serving", quorum.serving)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, assert_unknown, etcd_cluster};
    use crate::facts::{Observed, QuorumRead};

    #[test]
    fn a_majority_must_answer_and_have_a_leader() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(&CHECK, &etcd_cluster(3).stop_member("n2"), &[]);
        assert_problems(&CHECK, &etcd_cluster(3).stop_member("n2").stop_member("n3"), &[Severity::Critical]);
        assert_problems(&CHECK, &etcd_cluster(5).stop_member("n2").stop_member("n3"), &[]);
        assert_problems(&CHECK, &etcd_cluster(3).without_leader(), &[Severity::Critical]);
    }

    #[test]
    fn a_served_quorum_read_proves_a_quorum_we_cannot_see() {
        let mut facts = etcd_cluster(3)
            .make_unreachable("n2", TroubleKind::ConnectTimeout)
            .make_unreachable("n3", TroubleKind::ConnectTimeout);
        facts.member_mut("n1").quorum_read = Observed::Known(QuorumRead::Served { ms: 1.0 });
        assert_problems(&CHECK, &facts, &[]);
    }

    #[test]
    fn one_refusal_does_not_speak_for_voters_that_could_not_be_asked() {
        let mut facts = etcd_cluster(3);
        ["n1", "n2"]
            .iter()
            .for_each(|name| facts.member_mut(name).quorum_read = Observed::unknown("no login"));
        let refusal = QuorumRead::Failed { why: "not serving".into(), after_ms: 1.0, refused: true };
        facts.member_mut("n3").quorum_read = Observed::Known(refusal);
        assert_problems(&CHECK, &facts, &[]);
    }

    #[test]
    fn too_many_stopped_voters_mean_lost_quorum() {
        assert_problems(
            &CHECK,
            &etcd_cluster(3).stop_member("n1").stop_member("n2").stop_member("n3"),
            &[Severity::Critical],
        );
        let silent = |kind| etcd_cluster(3).stop_member("n1").stop_member("n2").make_unreachable("n3", kind);
        assert_problems(&CHECK, &silent(TroubleKind::ConnectTimeout), &[Severity::Critical]);
        assert_problems(&CHECK, &silent(TroubleKind::Unauthenticated), &[Severity::Critical]);
        assert_problems(&CHECK, &silent(TroubleKind::NoAnswer), &[Severity::Critical]);
    }

    #[test]
    fn unreachable_voters_may_have_a_quorum() {
        let with = |kind| etcd_cluster(3).make_unreachable("n2", kind).make_unreachable("n3", kind);
        assert_unknown(&CHECK, &with(TroubleKind::WrongCa), Severity::Critical);
        // n1 has no leader: it cannot reach them either.
        assert_problems(&CHECK, &with(TroubleKind::ConnectTimeout), &[Severity::Critical]);
        let mut led = with(TroubleKind::ConnectTimeout);
        let leader = led.member_mut("n2").id.clone();
        led.member_mut("n1").leader = Observed::Known(Some(leader));
        assert_unknown(&CHECK, &led, Severity::Critical);
        // A process that accepts the connection but never answers is hung, if other members do answer.
        assert_problems(&CHECK, &with(TroubleKind::NoAnswer), &[Severity::Critical]);
        assert_unknown(
            &CHECK,
            &with(TroubleKind::NoAnswer).make_unreachable("n1", TroubleKind::NoAnswer),
            Severity::Critical,
        );
        assert_unknown(&CHECK, &with(TroubleKind::ConnectTimeout).stop_member("n1"), Severity::Critical);
    }

    #[test]
    fn a_cluster_of_which_no_host_answers_has_a_next_step() {
        let find_remedy = |kind| {
            let sample = etcd_cluster(3)
                .make_unreachable("n1", kind)
                .make_unreachable("n2", kind)
                .make_unreachable("n3", kind);
            let Outcome::Judged { gaps, .. } = sample.run_check(&CHECK) else {
                unreachable!("it is unknown")
            };
            gaps[0].remedy
        };
        assert_eq!(find_remedy(TroubleKind::ConnectTimeout), Some(FIND_HOSTS));
        assert_eq!(find_remedy(TroubleKind::DnsFailure), Some(FIND_HOSTS));
        assert_eq!(find_remedy(TroubleKind::WrongCa), None, "the servers run");
    }

    #[test]
    fn voters_that_only_this_machine_cannot_reach_are_visited_before_a_recovery() {
        let find_problem = |second, third| {
            let sample = etcd_cluster(3).make_unreachable("n2", second).make_unreachable("n3", third);
            let Outcome::Judged { mut problems, .. } = sample.run_check(&CHECK) else {
                unreachable!("it is lost")
            };
            problems.remove(0)
        };
        let split = find_problem(TroubleKind::ConnectTimeout, TroubleKind::HostUnreachable);
        assert_eq!(split.basis, Some(Basis::Inferred));
        let remedy = split.remedy.expect("a remedy");
        assert!(
            remedy.text.starts_with("Log in to") && remedy.text.ends_with(START_LOST_MEMBERS.start.text),
            "{remedy:?}"
        );
        // n3 alone is no quorum.
        let lost = find_problem(TroubleKind::ConnectionRefused, TroubleKind::ConnectTimeout);
        assert_eq!((lost.basis, lost.remedy), (None, Some(START_LOST_MEMBERS.start)));
    }

    #[test]
    fn declared_voters_that_refuse_our_ca_may_serve_others() {
        let mut facts = etcd_cluster(3);
        for name in ["n1", "n2", "n3"] {
            facts = facts.make_unreachable(name, TroubleKind::WrongCa);
            // What the config file declares has no id.
            facts.member_mut(name).id.clear();
        }
        assert_unknown(&CHECK, &facts, Severity::Critical);
    }

    /// Happens when the deadline is too short for two of three members: the third has just learned who leads.
    #[test]
    fn a_served_read_does_not_make_leaderless_voters_serve() {
        let mut facts = etcd_cluster(3).without_leader();
        for (name, read) in [
            ("n1", QuorumRead::Failed { why: "no answer".into(), after_ms: 1800.0, refused: false }),
            ("n2", QuorumRead::Served { ms: 900.0 }),
            ("n3", QuorumRead::Failed { why: "no answer".into(), after_ms: 1800.0, refused: false }),
        ] {
            facts.member_mut(name).quorum_read = Observed::Known(read);
        }
        let quorum = quorum::assess_quorum(&facts.0.common);
        assert_eq!((quorum.state, quorum.serving), (QuorumState::Degraded, 1), "{}", quorum.why);
        facts.member_mut("n3").quorum_read = Observed::Known(QuorumRead::Served { ms: 900.0 });
        assert_eq!(quorum::assess_quorum(&facts.0.common).state, QuorumState::AtRisk);
    }

    #[test]
    fn a_recent_leader_means_that_silent_voters_may_serve() {
        let mut facts = etcd_cluster(3)
            .make_unreachable("n1", TroubleKind::NoAnswer)
            .make_unreachable("n3", TroubleKind::NoAnswer);
        facts.member_mut("n2").leader = Observed::Known(Some("1".into()));
        facts.member_mut("n2").quorum_read = Observed::Known(QuorumRead::Failed {
            why: "no answer within the deadline".into(),
            after_ms: 9.0,
            refused: false,
        });
        assert_unknown(&CHECK, &facts, Severity::Critical);
    }

    /// A cut-off leader reports itself as leader until an election timeout has passed. A quorum read that
    /// waited in vain is better evidence.
    #[test]
    fn a_leader_that_names_itself_does_not_prove_a_quorum() {
        let alone = |after_ms| {
            let mut facts = etcd_cluster(3)
                .make_unreachable("n2", TroubleKind::NoAnswer)
                .make_unreachable("n3", TroubleKind::NoAnswer);
            facts.member_mut("n1").leader = Observed::Known(Some("1".into()));
            facts.member_mut("n1").quorum_read =
                Observed::Known(QuorumRead::Failed { why: "no answer".into(), after_ms, refused: false });
            facts
        };
        assert_problems(&CHECK, &alone(260.0), &[Severity::Critical]);
        assert_unknown(&CHECK, &alone(9.0), Severity::Critical);
    }

    #[test]
    fn a_read_without_an_answer_does_not_prove_a_lost_quorum() {
        let read = |refused| {
            let mut facts = etcd_cluster(3);
            for name in ["n1", "n2", "n3"] {
                facts.member_mut(name).quorum_read =
                    Observed::Known(QuorumRead::Failed { why: "in a test".into(), after_ms: 12.0, refused });
            }
            facts
        };
        assert_unknown(&CHECK, &read(false), Severity::Critical);
        assert_problems(&CHECK, &read(true), &[Severity::Critical]);
    }
}
