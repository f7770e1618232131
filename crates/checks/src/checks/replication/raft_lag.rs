mod consul;
mod zookeeper;

use crate::facts::{
    CommonFacts, EtcdFacts, EtcdMember, EtcdStatus, Member, RaftProgress, Reason, VaultFacts,
};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally};
use crate::policy::{Limit, Policy, Threshold};

const APPLY_WARN: Threshold = Threshold {
    key: "apply_lag_warn",
    default: Limit::Count(1000.0),
    source: "our own; etcd documentation: healthy members are \"within a few thousands\"",
};
const APPLY_CRITICAL: Threshold = Threshold {
    key: "apply_lag_critical",
    default: Limit::Count(5000.0),
    source: "etcd server/etcdserver/v3_server.go: maxGapBetweenApplyAndCommitIndex = 5000, then \"too many requests\"",
};
const BEHIND_WARN: Threshold = Threshold {
    key: "replication_lag_warn",
    default: Limit::Count(5000.0),
    source: "etcd server/etcdserver/server.go: DefaultSnapshotCatchUpEntries = 5000; a follower further \
             behind gets a snapshot",
};

pub(super) const CHECK: Check = Check {
    slug: "raft-lag",
    family: Family::Replication,
    question: "Does every voter have the whole log, and has it applied all committed entries?",
    why: "A voter that is behind returns old data to serializable reads. If the majority needs it, every \
          write waits for it. If it is too far behind, it needs a full snapshot.",
    runbook: None,
    thresholds: &[
        APPLY_WARN,
        APPLY_CRITICAL,
        BEHIND_WARN,
        consul::TRAILING_WARN,
        zookeeper::LAG_WARN,
        zookeeper::LAG_CRITICAL,
    ],
    sources: &[
        "ZooKeeper srvr: Zxid of every server",
        "Consul /v1/agent/self: Stats.raft.last_log_index, applied_index, fsm_pending; autopilot types.go isHealthy",
        "etcd Maintenance/Status: raftIndex and raftAppliedIndex",
        "etcd /debug/vars of the leader: raft.status.progress",
        "Vault /v1/sys/leader: raft_committed_index and raft_applied_index",
    ],
    rules: &[
        Rule::Etcd {
            judge,
            remedy: Fix::new(
                "Check the disk and CPU of the member that is behind, and its connection to the leader: \
                     `quorate check --only wal-fsync,backend-commit,peer-network`.",
            ),
        },
        Rule::Zookeeper {
            judge: zookeeper::judge,
            remedy: Fix::new(
                "Check the disk, the heap and the GC pauses of the server that is behind: `quorate check --only \
                     wal-fsync`.",
            ),
        },
        Rule::Consul {
            judge: consul::judge,
            remedy: Fix::new(
                "Check the disk and CPU of the server that is behind, and its connection to the leader: \
                     `quorate check --only wal-fsync,commit-latency,raft-saturation`.",
            ),
        },
        Rule::Vault {
            judge: judge_vault,
            remedy: Fix::new(
                "Check the disk and CPU of the server that is behind, and its connection to the cluster port (8201) \
                    of the active one.",
            ),
        },
    ],
};

fn judge(etcd: &EtcdFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let mut tally = Tally::new();
    let mut largest = 0;
    let voters = etcd.members_with_status(facts).filter(|(member, _, _)| member.voter);
    let voters = tally.judge_each(voters, |(member, native, status), tally| {
        let lag = if has_leader_revision(etcd, facts, member, status) { 0 } else { apply_lag(status) };
        largest = largest.max(lag);
        tally.add_problems(apply_lag_problem(lag, native, policy));
        tally.add_problems(leader_lag_problem(etcd, facts, member, status, policy.value(&BEHIND_WARN)));
    });
    if voters == 0 {
        tally.add_gap(Reason::nobody_to_ask("no voter answered"), Severity::Critical);
    }
    tally.add_evidence("largest_apply_lag", largest);
    tally.into_outcome()
}

/// Committed entries that are not applied yet.
fn apply_lag(status: &EtcdStatus) -> u64 {
    status.raft_index.saturating_sub(status.raft_applied)
}

/// After a member has received a snapshot, its Status returns the old applied index until the next write. If
/// it is at the leader's revision, it has all the data.
fn has_leader_revision(etcd: &EtcdFacts, facts: &CommonFacts, member: &Member, status: &EtcdStatus) -> bool {
    etcd.leader(facts)
        .is_some_and(|(leader, _, leads)| leader.id != member.id && status.revision >= leads.revision)
}

fn apply_lag_problem(lag: u64, native: &EtcdMember, policy: &Policy) -> Option<Problem> {
    if lag as f64 <= policy.value(&APPLY_WARN) {
        return None;
    }
    let later = native.status_again.known().map(apply_lag);
    let stuck = later.is_none_or(|later| later >= lag);
    let severity = if lag as f64 > policy.value(&APPLY_CRITICAL) && stuck {
        Severity::Critical
    } else {
        Severity::Warning
    };
    let message = match later {
        Some(later) if later < lag => {
            "{lag} committed log entries are not applied yet ({later} a moment later)"
        }
        Some(_) => "{lag} committed log entries are not applied, and the number does not go down",
        None => "{lag} committed log entries are not applied",
    };
    let problem = Problem::new(severity, message).with_value("lag", lag);
    Some(match later {
        Some(later) => problem.with_value("later", later),
        None => problem,
    })
}

/// Uses the leader's progress table if it can be read, else the commit indexes that both members report.
fn leader_lag_problem(
    etcd: &EtcdFacts,
    facts: &CommonFacts,
    member: &Member,
    status: &EtcdStatus,
    limit: f64,
) -> Option<Problem> {
    let (leader, native, leads) = etcd.leader(facts)?;
    if leader.id == member.id {
        return None;
    }
    let progress = native.vars.known().map(|vars| &vars.progress);
    match progress.and_then(|p| Some((p.get(&member.id)?, p.get(&leader.id)?.matched))) {
        Some((progress, head)) => progress_problem(progress, head, limit),
        None => behind_problem(leads.raft_index.saturating_sub(status.raft_index), limit),
    }
}

fn progress_problem(progress: &RaftProgress, head: u64, limit: f64) -> Option<Problem> {
    let lag = head.saturating_sub(progress.matched);
    if progress.state == "StateReplicate" {
        return behind_problem(lag, limit);
    }
    let message = match progress.state.as_str() {
        "StateSnapshot" => "receiving a full snapshot from the leader: it was {lag} log entries behind",
        _ => "the leader does not know its progress ({state}): {lag} log entries are not confirmed",
    };
    Some(
        Problem::new(Severity::Warning, message)
            .with_value("state", progress.state.as_str())
            .with_value("lag", lag),
    )
}

fn behind_problem(lag: u64, limit: f64) -> Option<Problem> {
    let problem = Problem::new(
        Severity::Warning,
        "{lag} log entries behind the leader: it may need a full snapshot to catch up",
    );
    (lag as f64 > limit).then(|| problem.with_value("lag", lag))
}

/// The limit is also that of Vault's autopilot.
fn judge_vault(vault: &VaultFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let Some(head) = vault.find_active(facts).and_then(|(_, active)| active.committed_index) else {
        return Outcome::unknown("no active server answered", Severity::Warning);
    };
    let limit = policy.value(&APPLY_WARN) as u64;
    let mut tally = Tally::new();
    let voters =
        vault.list_answers(facts).filter(|(member, server)| member.voter && server.state.is_unsealed());
    tally.judge_each(voters, |(_, server), tally| {
        let Some(applied) = server.applied_index else {
            return tally.add_gap("its progress: it reports none", Severity::Warning);
        };
        let lag = head.saturating_sub(applied);
        tally.keep_nearest(lag as f64, vec![("largest_lag", lag.into())]);
        let problem =
            Problem::new(Severity::Warning, "{lag} committed log entries are not applied (limit {limit})");
        tally.add_problems((lag > limit).then(|| problem.with_value("lag", lag).with_value("limit", limit)));
    });
    tally.into_outcome()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, consul_cluster, etcd_cluster};
    use crate::facts::Observed;

    fn cluster_with_applied(now: u64, again: u64) -> TestFacts {
        let mut facts = etcd_cluster(3);
        facts.status_mut("n2").raft_index = 11_100;
        facts.status_mut("n2").raft_applied = now;
        facts.status_mut("n2").revision = 500;
        let mut later = facts.status_mut("n2").clone();
        later.raft_applied = again;
        facts.etcd_member_mut("n2").status_again = Observed::Known(later);
        facts
    }

    fn cluster_with_progress(matched: u64, state: &str) -> TestFacts {
        let mut facts = etcd_cluster(3);
        let vars = facts.vars_mut("n1");
        vars.progress.insert("1".into(), RaftProgress { matched: 11_100, ..replicating_progress() });
        vars.progress.insert("2".into(), RaftProgress { matched: 11_100, ..replicating_progress() });
        vars.progress.insert("3".into(), RaftProgress { matched, next: 0, state: state.into() });
        facts
    }

    fn replicating_progress() -> RaftProgress {
        RaftProgress { state: "StateReplicate".into(), ..RaftProgress::default() }
    }

    #[test]
    fn a_backlog_is_critical_only_while_it_does_not_shrink() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        assert_problems(&CHECK, &cluster_with_applied(10_100, 10_100), &[]);
        assert_problems(&CHECK, &cluster_with_applied(10_099, 10_099), &[Severity::Warning]);
        assert_problems(&CHECK, &cluster_with_applied(6_099, 6_099), &[Severity::Critical]);
        assert_problems(&CHECK, &cluster_with_applied(6_099, 8_000), &[Severity::Warning]);
        let mut one_look = cluster_with_applied(6_099, 0);
        one_look.etcd_member_mut("n2").status_again = Observed::unknown("no answer");
        assert_problems(&CHECK, &one_look, &[Severity::Critical]);
    }

    #[test]
    fn an_old_applied_index_at_the_leaders_revision_is_a_snapshot_just_received() {
        let mut facts = cluster_with_applied(100, 100);
        facts.status_mut("n2").revision = facts.status_mut("n1").revision;
        assert_problems(&CHECK, &facts, &[]);
        // The leader is measured by its own index only.
        let mut leads = etcd_cluster(3);
        leads.status_mut("n1").raft_index = 11_100;
        assert_problems(&CHECK, &leads, &[Severity::Warning]);
    }

    #[test]
    fn the_leaders_progress_table_shows_voters_behind() {
        assert_problems(&CHECK, &cluster_with_progress(6_100, "StateReplicate"), &[]);
        assert_problems(&CHECK, &cluster_with_progress(6_099, "StateReplicate"), &[Severity::Warning]);
        assert_problems(&CHECK, &cluster_with_progress(11_100, "StateProbe"), &[Severity::Warning]);
        assert_problems(&CHECK, &cluster_with_progress(0, "StateSnapshot"), &[Severity::Warning]);
        // quorum-margin reports the missing member.
        assert_problems(&CHECK, &cluster_with_progress(0, "StateProbe").stop_member("n3"), &[]);
    }

    #[test]
    fn without_the_progress_table_the_commit_indexes_decide() {
        let mut facts = etcd_cluster(3);
        facts.etcd_member_mut("n1").vars = Observed::unknown("HTTP status 404");
        assert_problems(&CHECK, &facts, &[]);
        facts.status_mut("n1").raft_index = 9_000;
        facts.status_mut("n1").raft_applied = 9_000;
        assert_problems(&CHECK, &facts, &[Severity::Warning, Severity::Warning]);
    }

    #[test]
    fn no_answer_is_unknown() {
        assert_unknown(&CHECK, &etcd_cluster(1).stop_member("n1"), Severity::Critical);
    }

    fn change_health(sample: &mut TestFacts, id: &str, change: fn(&mut crate::facts::ServerHealth)) {
        if let Observed::Known(health) = &mut sample.consul_facts_mut().health {
            change(health.servers.get_mut(id).expect("is there"));
        }
    }

    #[test]
    fn consul_servers_behind_and_unapplied() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        let mut behind = consul_cluster(3);
        behind.raft_stats_mut("n2").last_log_index = 749;
        assert_problems(&CHECK, &behind, &[Severity::Warning]);
        let mut unapplied = consul_cluster(3);
        unapplied.raft_stats_mut("n2").applied_index = 700;
        assert_problems(&CHECK, &unapplied, &[Severity::Warning]);
        let mut sick = consul_cluster(3);
        change_health(&mut sick, "3", |h| (h.healthy, h.last_contact_ms) = (false, Some(900.0)));
        assert_problems(&CHECK, &sick, &[Severity::Warning]);
    }
}
