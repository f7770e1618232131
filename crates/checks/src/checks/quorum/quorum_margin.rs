use crate::facts::{CommonFacts, Member, Observed, Role, Trouble, TroubleKind};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Prohibition, Remedy, Rule, Severity, Value};
use crate::policy::Policy;
use crate::quorum::{self, QuorumState};
use jiff::Timestamp;

pub(super) const CHECK: Check = Check {
    slug: "quorum-margin",
    family: Family::Quorum,
    question: "Are all voters serving?",
    why: "The cluster still serves, but a voter is missing: the next failure may stop all writes.",
    runbook: Some("replace-member"),
    thresholds: &[],
    sources: &[
        "ZooKeeper srvr of every server; /zookeeper/config",
        "Consul /v1/operator/raft/configuration?stale; autopilot state.go: FailureTolerance counts configured voters",
        "https://etcd.io/docs/v3.6/faq/#what-is-failure-tolerance",
        "etcd contrib/mixin/alerts: etcdMembersDown (warning)",
    ],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy {
            etcd: Fix::changing_members(
                "Start the missing voter on its own disk; `quorate inspect LOGFILE` says why it stopped. \
                 If the disk is lost, `quorate member replace` removes the member first, then adds its \
                 replacement as a learner.",
            ),
            zookeeper: Fix::changing_members(
                "Start the missing voter with its own dataDir and myid; `quorate inspect LOGFILE` says why \
                 it stopped. If its disk is lost, `quorate member replace` lets it copy the data from the \
                 leader.",
            ),
            consul: Fix::changing_members(
                "Start the missing server on its own disk; `quorate inspect LOGFILE` says why it stopped. \
                 If the disk is lost, remove the server (`quorate member replace`), start a replacement \
                 with an empty data directory, and wait until it is a voter.",
            ),
            vault: Fix::changing_members(
                "Start the missing server on its own disk, and unseal it; `quorate inspect LOGFILE` says why it \
                    stopped. If the disk is lost, `quorate member replace` removes the server and lets it join again.",
            ),
        },
    }],
};

fn judge(facts: &CommonFacts, _: &Policy, _: Timestamp) -> Outcome {
    let quorum = quorum::assess_quorum(facts);
    let missing: Vec<String> = facts
        .voters()
        .filter_map(|m| match &m.trouble {
            _ if m.is_vouched_for => None,
            Some(_) if m.other_cluster_id.is_some() => Some(format!("{} (in another cluster)", m.label())),
            Some(_) if !m.started => Some(format!("{} (never started)", m.label())),
            Some(trouble) => Some(format!("{} ({})", m.label(), trouble.name())),
            None if m.role.is_inactive() => Some(format!("{} ({})", m.label(), m.role.name())),
            None if m.leader == Observed::Known(None) => {
                Some(format!("{} (cut off from the leader)", m.label()))
            }
            None if m.fails_clients && !quorum::fails_read_alone(facts, m) => {
                Some(format!("{} (autopilot reports it as unhealthy)", m.label()))
            }
            None if m.fails_clients => Some(format!("{} (fails reads that the others serve)", m.label())),
            None if quorum.leader.is_some() && m.leader.known().is_some_and(|own| *own != quorum.leader) => {
                Some(format!("{} (has another leader)", m.label()))
            }
            None => None,
        })
        .collect();
    let silent: Vec<&Member> =
        facts.voters().filter(|voter| !voter.reachable && !voter.is_vouched_for).collect();
    let is_only_hidden =
        !missing.is_empty() && silent.iter().filter(|voter| voter.is_unjudged).count() == missing.len();
    let message = match (quorum.state, quorum.failures_until_stuck) {
        (QuorumState::AtRisk, _) if facts.is_called_by_other_cluster() => {
            return Outcome::NotApplicable(
                "another cluster counts its voter as a peer: see start-failure".into(),
            );
        }
        (QuorumState::AtRisk, _) if quorum.serving == quorum.voters => {
            return Outcome::NotApplicable(
                "all voters serve, but other servers have no vote: see membership-drift".into(),
            );
        }
        (QuorumState::AtRisk, _) => "{why}: one more failure stops all writes. Missing: {missing}.",
        (QuorumState::Degraded, Some(_)) => "{why}; {margin} more can fail. Missing: {missing}.",
        (QuorumState::Degraded, None) if is_only_hidden => {
            let why = format!("whether these voters serve: {}. {ASK_ALL}", missing.join(", "));
            return Outcome::unknown(why, Severity::Warning);
        }
        (QuorumState::Degraded, None) if silent.is_empty() => "{why}. Missing: {missing}.",
        (QuorumState::Degraded, None) => "{why}. Not reached: {missing}.",
        (QuorumState::Healthy, _) => {
            let margin =
                quorum.failures_until_stuck.map(|margin| ("failures_until_stuck", Value::from(margin)));
            return Outcome::Clear(margin.into_iter().collect());
        }
        (QuorumState::Lost, _) => return Outcome::NotApplicable("quorum is lost: see quorum-lost".into()),
        (QuorumState::Unknown, _) => {
            return Outcome::unknown(quorum.explain_unknown(facts), Severity::Warning);
        }
    };
    let problem = Problem::new(Severity::Warning, message)
        .with_value("why", quorum.why)
        .with_value("missing", missing)
        .with_value("margin", quorum.failures_until_stuck.unwrap_or(0));
    if !silent.is_empty() {
        let is_unasked = |voter: &&Member| {
            voter.started
                && voter.trouble.as_ref().is_some_and(|trouble| trouble.kind == TroubleKind::AddressUnknown)
        };
        let is_hung = |voter: &&Member| {
            voter.trouble.as_ref().is_some_and(|trouble| trouble.kind == TroubleKind::NoAnswer)
        };
        let fails_at_tls = |voter: &&Member| {
            voter.trouble.as_ref().is_some_and(|Trouble { kind, .. }| {
                kind.is_about_certificate()
                    || matches!(kind, TroubleKind::PlaintextOnTls | TroubleKind::TlsOnPlaintext)
            })
        };
        let is_busy = |voter: &&Member| voter.trouble.as_ref().is_some_and(Trouble::is_defragmenting);
        let busy = silent.iter().copied().filter(is_busy).map(|voter| Prohibition::Removal(voter.id.clone()));
        let problem = problem.with_prohibitions(busy);
        return Outcome::from_problem(if silent.iter().any(is_busy) {
            problem.with_remedy(WAIT_FOR_DEFRAGMENTATION)
        } else if silent.iter().all(|voter| voter.other_cluster_id.is_some()) {
            problem.with_remedy(super::unstarted_member::LEAVE_OTHER_CLUSTER)
        } else if silent.iter().all(is_unasked) {
            problem.with_remedy(VOTER_NOT_ASKED)
        } else if silent.iter().all(fails_at_tls) {
            problem.with_remedy(TLS_FAILS)
        } else if silent.iter().all(is_hung) {
            problem.with_remedy(VOTER_HANGS)
        } else {
            problem
        });
    }
    let cut_off = facts.voters().filter(|voter| voter.fails_clients || voter.leader == Observed::Known(None));
    let roles: Vec<Role> = facts.voters().map(|voter| voter.role).collect();
    let remedy = if roles.contains(&Role::Sealed) {
        super::seal::FOLLOWS
    } else if roles.contains(&Role::Uninitialized) {
        VOTER_IS_EMPTY
    } else {
        MISSING_VOTER_RUNS
    };
    let prohibitions =
        cut_off.filter(|voter| !voter.role.is_inactive()).map(|voter| Prohibition::Removal(voter.id.clone()));
    Outcome::from_problem(problem.with_remedy(remedy).with_prohibitions(prohibitions))
}

pub(super) const WAIT_FOR_DEFRAGMENTATION: Fix = Fix::changing_members(
    "Wait: a member that is being defragmented answers again when its file is \
    written. Do not restart, remove or recover it. If it takes long, end clients that read a snapshot from it.",
);

const ASK_ALL: &str = "Give the client address of every voter, or run the check on the machine of the leader";

const VOTER_NOT_ASKED: Fix = Fix::changing_members(
    "The missing voters could not be asked, and may be running: do not remove them. Give \
                               the client address of every voter, separated by commas or in the config file, or run \
                               the check on their machines.",
);

const TLS_FAILS: Fix = Fix::new(
    "The missing voter is running, but TLS between this machine and it fails. Check the scheme of its \
                         endpoint, and the certificates of both sides.",
);

const VOTER_IS_EMPTY: Fix =
    Fix::new("The missing voter runs without its data: see seal.").referring_to("seal");

const VOTER_HANGS: Fix = Fix::changing_members(
    "The missing voter accepts connections and does not answer: it may be paused, or wait for its \
                           disk or memory. Look at its process and its log. If it stays silent, restart it on its own disk.",
);

const MISSING_VOTER_RUNS: Fix = Fix::changing_members(
    "The missing voter is running: do not remove it, and do not empty its data directory. Check \
                                  its log, and its network to the other voters.",
);

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{assert_problems, etcd_cluster};

    #[test]
    fn warns_while_a_voter_is_missing() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(&CHECK, &etcd_cluster(1), &[]);
        assert_problems(&CHECK, &etcd_cluster(3).stop_member("n3"), &[Severity::Warning]);
        assert_problems(&CHECK, &etcd_cluster(5).stop_member("n3"), &[Severity::Warning]);
    }

    #[test]
    fn a_voter_that_was_not_asked_is_not_to_be_replaced() {
        let advise = |kind| {
            let facts = etcd_cluster(3).make_unreachable("n3", kind).0;
            format!("{:?}", judge(&facts.common, &Policy::default(), facts.taken_at))
        };
        assert!(advise(TroubleKind::AddressUnknown).contains("may be running"));
        assert!(
            [TroubleKind::PlaintextOnTls, TroubleKind::WrongCa]
                .map(advise)
                .iter()
                .all(|text| text.contains(TLS_FAILS.text))
        );
        assert!(!advise(TroubleKind::ConnectionRefused).contains("may be running"));
    }

    #[test]
    fn a_voter_that_hangs_cannot_just_be_started() {
        let hung = etcd_cluster(3).make_unreachable("n3", TroubleKind::NoAnswer);
        let Outcome::Judged { problems, .. } = hung.run_check(&CHECK) else { unreachable!("a problem") };
        assert_eq!(problems[0].remedy, Some(VOTER_HANGS));
    }

    #[test]
    fn a_voter_without_the_others_leader_takes_no_part() {
        let mut cut_off = etcd_cluster(3);
        cut_off.member_mut("n3").leader = Observed::Known(None);
        assert_problems(&CHECK, &cut_off, &[Severity::Warning]);
        let Outcome::Judged { problems, .. } = cut_off.run_check(&CHECK) else { unreachable!("a problem") };
        assert_eq!(problems[0].remedy, Some(MISSING_VOTER_RUNS));
        let quorum = quorum::assess_quorum(&cut_off.0.common);
        assert_eq!((quorum.state, quorum.failures_until_stuck), (QuorumState::AtRisk, Some(0)));
    }

    #[test]
    fn leaves_a_lost_quorum_to_its_own_check() {
        assert!(matches!(
            etcd_cluster(3).stop_member("n1").stop_member("n2").run_check(&CHECK),
            Outcome::NotApplicable(_)
        ));
    }
}
