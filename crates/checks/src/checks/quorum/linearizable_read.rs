use crate::facts::{BackendKind, CommonFacts, QuorumRead, Reason, ReasonKind};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Tally, Value};
use crate::policy::{Limit, Policy, Threshold};
use crate::quorum::{self, QuorumState};
use jiff::Timestamp;

const WARN: Threshold = Threshold {
    key: "linearizable_read_warn",
    default: Limit::Millis(150.0),
    source: "etcd contrib/mixin/alerts: etcdGRPCRequestsSlow (p99 over 150 ms)",
};
const CRITICAL: Threshold = Threshold {
    key: "linearizable_read_critical",
    default: Limit::Millis(1000.0),
    source: "our own: the default election timeout of etcd (1000 ms)",
};

pub(super) const CHECK: Check = Check {
    slug: "linearizable-read",
    family: Family::Quorum,
    question: "Does every voter answer linearizable reads quickly?",
    why: "A linearizable read needs the leader and a majority, as a write does, but changes nothing. If a \
          member fails it while the others serve, that member is cut off from them.",
    runbook: Some("slow-cluster"),
    thresholds: &[WARN, CRITICAL],
    sources: &[
        "ZooKeeper: quorate opens a session and calls sync",
        "Consul /v1/catalog/node?consistent on every server",
        "etcd server/etcdserver/v3_server.go: Range waits for ReadIndex",
        "etcdctl endpoint health reads the key \"health\"",
    ],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy {
            etcd: Fix::new(
                "Check the member's connection to the leader, and the disks: `quorate check --only \
                   peer-network,wal-fsync`.",
            ),
            zookeeper: Fix::new(
                "Check the server's connection to the leader, its GC pauses and the disks: `quorate check \
                        --only wal-fsync,raft-lag`.",
            ),
            consul: Fix::new(
                "Check the server's connection to the leader's RPC port (8300), and the disks: `quorate check \
                     --only wal-fsync,raft-lag,raft-saturation`.",
            ),
            vault: Fix::new(
                "Check the server's connection to the cluster port (8201) of the active one, and the disk and the \
                    audit devices there: `quorate diagnose`.",
            ),
        },
    }],
};

fn judge(facts: &CommonFacts, policy: &Policy, _: Timestamp) -> Outcome {
    let state = quorum::assess_quorum(facts).state;
    if state == QuorumState::Lost {
        return Outcome::NotApplicable("quorum is lost: see quorum-lost".into());
    }
    let mut tally = Tally::new();
    let voters =
        tally.judge_each(facts.voters().filter(|m| m.reachable && !m.role.is_inactive()), |member, tally| {
            if let Some(why) = member.quorum_read.reason().filter(|why| why.is(ReasonKind::RefusesRequests)) {
                let problem = Problem::new(Severity::Critical, "{why}").with_value("why", why.as_str());
                return tally.add_problem(problem.with_remedy(advise_on_refusal(facts.backend)));
            }
            let read = tally.need("its linearizable read", &member.quorum_read, Severity::Critical);
            read.into_iter().for_each(|read| judge_read(read, state, policy, tally));
        });
    if voters == 0 {
        tally.add_gap(Reason::nobody_to_ask("no voter answered"), Severity::Critical);
    }
    tally.into_outcome()
}

fn advise_on_refusal(backend: BackendKind) -> Fix {
    match backend {
        BackendKind::Vault => Fix::new(
            "A recovery does not help. After `internal error`, check the audit devices of the active server: Vault answers no \
             request that it cannot log, as on a full disk. After a rate limit, find the client that uses it up.",
        ),
        BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Consul => {
            Fix::new("A recovery does not help. The log of the server says more.")
        }
    }
}

fn judge_read(read: &QuorumRead, state: QuorumState, policy: &Policy, tally: &mut Tally) {
    let warn = policy.value(&WARN);
    let critical = policy.value(&CRITICAL);
    match read {
        QuorumRead::Served { ms } if *ms > warn => {
            let (severity, limit) =
                if *ms > critical { (Severity::Critical, critical) } else { (Severity::Warning, warn) };
            let problem = Problem::new(severity, "a linearizable read took {took} (limit {limit})");
            tally.add_problem(
                problem.with_value("took", Value::Millis(*ms)).with_value("limit", Value::Millis(limit)),
            );
        }
        QuorumRead::Served { ms } => tally.keep_nearest(*ms, vec![("slowest", Value::Millis(*ms))]),
        // Not a proof of failure: the read was given up before the critical limit, or the state of the quorum is
        // unknown.
        QuorumRead::Failed { why, after_ms, refused }
            if state == QuorumState::Unknown || (!refused && *after_ms < critical) =>
        {
            let after = Value::Millis(*after_ms).to_text();
            tally.add_gap(
                Reason::about(format!("a linearizable read had no result after {after}"), why),
                Severity::Critical,
            );
        }
        QuorumRead::Failed { why, after_ms, .. } => tally.add_problem(
            Problem::new(Severity::Critical, "a linearizable read failed after {after}: {why}")
                .with_value("why", why.as_str())
                .with_value("after", Value::Millis(*after_ms)),
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, etcd_cluster, vault_cluster};
    use crate::facts::Observed;

    fn cluster_with_read(read: QuorumRead) -> TestFacts {
        let mut facts = etcd_cluster(3);
        facts.member_mut("n2").quorum_read = Observed::Known(read);
        facts
    }

    #[test]
    fn slow_and_failed_reads() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(&CHECK, &cluster_with_read(QuorumRead::Served { ms: 150.0 }), &[]);
        assert_problems(&CHECK, &cluster_with_read(QuorumRead::Served { ms: 151.0 }), &[Severity::Warning]);
        assert_problems(&CHECK, &cluster_with_read(QuorumRead::Served { ms: 1001.0 }), &[Severity::Critical]);
        let failed = QuorumRead::Failed { why: "no answer".into(), after_ms: 2000.0, refused: false };
        assert_problems(&CHECK, &cluster_with_read(failed), &[Severity::Critical]);
    }

    #[test]
    fn a_lost_quorum_and_learners_are_not_judged() {
        assert!(matches!(etcd_cluster(3).without_leader().run_check(&CHECK), Outcome::NotApplicable(_)));
        let mut learner =
            cluster_with_read(QuorumRead::Failed { why: "a learner".into(), after_ms: 0.0, refused: true });
        learner.member_mut("n2").voter = false;
        assert_problems(&CHECK, &learner, &[]);
    }

    #[test]
    fn servers_that_refuse_requests_keep_their_quorum() {
        let mut facts = vault_cluster(3);
        for name in ["n1", "n2", "n3"] {
            facts.member_mut(name).quorum_read = Observed::unknown(Reason::new(
                ReasonKind::RefusesRequests,
                "it refuses requests: internal error",
            ));
        }
        assert_eq!(quorum::assess_quorum(&facts.0.common).state, QuorumState::Healthy);
        assert_problems(&CHECK, &facts, &[Severity::Critical; 3]);
    }

    #[test]
    fn a_read_that_was_not_tried_is_unknown() {
        let mut facts = etcd_cluster(3);
        facts.member_mut("n3").quorum_read = Observed::default();
        assert_unknown(&CHECK, &facts, Severity::Critical);
    }
}
