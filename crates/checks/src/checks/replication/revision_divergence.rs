use super::copies::{COMPARE_ETCD_COPIES, KEEP_COPIES, describe_copy, join_copies};
use crate::copies::lacks_remembered;
use crate::facts::{
    CommonFacts, ConsulFacts, EtcdFacts, EtcdMember, EtcdStatus, Member, Reason, RememberedPosition,
    VaultFacts, ZookeeperFacts,
};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Rule, Severity, Tally, Value};
use crate::policy::{Limit, Policy, Threshold};
use std::collections::BTreeMap;

const REVISION_SLACK: Threshold = Threshold {
    key: "revision_slack",
    default: Limit::Count(1000.0),
    source: "our own: Status does not read the revision and the applied index at the same moment",
};

pub(super) const CHECK: Check = Check {
    slug: "revision-divergence",
    family: Family::Replication,
    question: "Are members that applied the same log at the same revision, and has the cluster kept its history?",
    why: "Members that applied the same log entries must be at the same revision. If one is not, it holds \
          other data and returns it to clients. If the revision of the cluster goes back, the cluster was \
          restored or lost writes, and watchers do not notice.",
    runbook: Some("data-divergence"),
    thresholds: &[REVISION_SLACK],
    sources: &[
        "https://etcd.io/docs/v3.6/op-guide/data_corruption/",
        "etcd CHANGELOG-3.5: 3.5.0 to 3.5.5 could diverge after a crash",
    ],
    rules: &[
        Rule::Etcd { judge, remedy: COMPARE_ETCD_COPIES },
        Rule::Zookeeper { judge: judge_zookeeper, remedy: RESTORE_LOST_DATA },
        Rule::Consul { judge: judge_consul, remedy: RESTORE_LOST_DATA },
        Rule::Vault { judge: judge_vault, remedy: RESTORE_LOST_DATA },
    ],
};

const RESTORE_LOST_DATA: Fix = Fix::changing_members(
    "If this was not intended, stop the clients, and do not start a server that still has the old data. \
    If there is one, recover from it: `quorate recover run --assume-dead=NAMES`, with the names of the empty servers. Otherwise \
    restore a backup: `quorate recover run --snapshot FILE --replace-data`. If it was intended, accept it: \
    `quorate check --accept-data-loss`.",
);

fn judge_zookeeper(zookeeper: &ZookeeperFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    compare_positions(facts, "zxid", zookeeper.remembered, zookeeper.find_leader_position(facts), |zxid| {
        format!("{zxid:#x}")
    })
}

/// A leader that has just started does not know yet what is committed, but has all of it in its log or its snapshot.
fn judge_consul(consul: &ConsulFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let raft = consul.leader(facts).and_then(|(_, leader)| leader.raft.known());
    let now = raft.map(|raft| raft.last_log_index.max(raft.applied_index));
    compare_positions(facts, "raft index", consul.remembered, now, |index| index.to_string())
}

/// A server becomes active only when it has applied all that is committed.
fn judge_vault(vault: &VaultFacts, facts: &CommonFacts, _: &Policy) -> Outcome {
    let now = vault.find_active(facts).and_then(|(_, active)| active.applied_index);
    compare_positions(facts, "raft index", vault.remembered, now, |index| index.to_string())
}

/// A loss that an operator has accepted with a backup is accepted on every machine.
fn has_lost_position(facts: &CommonFacts, remembered: RememberedPosition, now: u64) -> bool {
    let accepted_at = facts.backups.as_ref().and_then(|backups| backups.known()?.loss_accepted_at);
    // A manifest has whole seconds.
    lacks_remembered(facts.backend, remembered.position, now)
        && accepted_at.is_none_or(|at| at.as_second() < remembered.seen_at.as_second())
}

fn compare_positions(
    facts: &CommonFacts,
    what: &str,
    before: Option<RememberedPosition>,
    now: Option<u64>,
    format: fn(u64) -> String,
) -> Outcome {
    let (Some(before), Some(now)) = (before, now) else {
        return Outcome::NotApplicable(
            "it needs a leader, and an earlier check from this machine to compare with".into(),
        );
    };
    if !has_lost_position(facts, before, now) {
        return Outcome::clear();
    }
    let message = "the servers have started empty or with older data: the {what} was {before} (seen {seen_at}) and is now {now}";
    Outcome::from_problem(
        Problem::new(Severity::Warning, message)
            .with_value("what", what)
            .with_value("before", format(before.position))
            .with_value("seen_at", Value::Time(before.seen_at))
            .with_value("now", format(now)),
    )
}

/// Applied index and revision of one member, from one reading.
#[derive(Clone)]
struct Reading {
    member: String,
    applied: u64,
    revision: u64,
}

fn judge(etcd: &EtcdFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let answered: Vec<AnsweredMember> = etcd.members_with_status(facts).collect();
    if answered.is_empty() {
        return Outcome::unknown(Reason::nobody_to_ask("no member answered"), Severity::Critical);
    }
    let mut tally = Tally::new();
    if let Some(problem) = lost_revision_problem(etcd, facts) {
        tally.add_problem(problem);
    } else if facts.members.len() == 1 {
        return Outcome::NothingToCheck("there is only one member: nothing to compare".into());
    } else if answered.len() == 1 {
        return Outcome::NotApplicable("only one member answered: nothing to compare".into());
    }
    let compared = compare_idle_members(&answered, &mut tally);
    if compared < answered.len() {
        let slack = policy.value(&REVISION_SLACK);
        let problem = contradiction_problem(&reliable_readings(&answered, slack), slack);
        tally.add_problems(problem.map(|problem| with_copies(problem, &answered)));
    }
    tally.add_evidence("members_compared", compared);
    match tally.into_outcome() {
        Outcome::Clear(_) if compared == 0 => explain_no_comparison(&answered),
        outcome => outcome,
    }
}

type AnsweredMember<'a> = (&'a Member, &'a EtcdMember, &'a EtcdStatus);

fn with_copies(problem: Problem, answered: &[AnsweredMember]) -> Problem {
    let copies = answered.iter().map(|(_, native, status)| describe_copy(native, status));
    problem.with_value("copies", join_copies(copies)).with_prohibitions(KEEP_COPIES)
}

/// Compares idle members that have applied the same log. Returns how many could be compared.
fn compare_idle_members(answered: &[AnsweredMember], tally: &mut Tally) -> usize {
    let at_rest: Vec<Reading> = answered
        .iter()
        .filter(|(_, native, status)| is_idle(native, status))
        .map(|(member, _, status)| reading_from_status(member.label(), status))
        .collect();
    let mut compared = 0;
    for same in group_by_applied(&at_rest).into_values().filter(|same| same.len() > 1) {
        compared += same.len();
        tally.add_problems(difference_problem(&same).map(|problem| with_copies(problem, answered)));
    }
    compared
}

/// Both readings of every member, if they are reliable.
fn reliable_readings(answered: &[AnsweredMember], slack: f64) -> Vec<Reading> {
    let both = answered.iter().flat_map(|(member, native, status)| {
        std::iter::once(*status).chain(native.status_again.known()).map(move |status| (member, status))
    });
    both.filter(|(_, status)| is_reliable(status, slack))
        .map(|(member, status)| reading_from_status(member.label(), status))
        .collect()
}

/// A busy cluster changes while it is read: that is not an error. A failed second reading is unknown.
fn explain_no_comparison(answered: &[AnsweredMember]) -> Outcome {
    let unread =
        answered.iter().find_map(|(member, native, _)| Some((member, native.status_again.reason()?)));
    match unread {
        Some((member, why)) => Outcome::unknown(
            Reason::about(
                format!(
                    "whether the members are at the same revision: the second reading of {}",
                    member.label()
                ),
                why,
            ),
            Severity::Critical,
        ),
        None => Outcome::NothingToCheck(
            "the members had applied different parts of the log when they were read, and their revisions do \
             not contradict each other"
                .into(),
        ),
    }
}

fn reading_from_status(member: String, status: &EtcdStatus) -> Reading {
    Reading { member, applied: status.raft_applied, revision: status.revision }
}

/// All committed entries are applied, and nothing changed between two readings: then index and revision
/// belong together.
fn is_idle(native: &EtcdMember, status: &EtcdStatus) -> bool {
    is_reliable(status, 0.0)
        && native.status_again.known().is_some_and(|again| {
            (again.raft_applied, again.revision) == (status.raft_applied, status.revision)
        })
}

/// After a member has received a snapshot, it reports the new revision but the old applied index until the
/// next write. The gap between the committed and the applied index shows this.
fn is_reliable(status: &EtcdStatus, slack: f64) -> bool {
    status.raft_index.saturating_sub(status.raft_applied) as f64 <= slack
}

fn group_by_applied(points: &[Reading]) -> BTreeMap<u64, Vec<&Reading>> {
    let mut groups: BTreeMap<u64, Vec<&Reading>> = BTreeMap::new();
    for point in points {
        groups.entry(point.applied).or_default().push(point);
    }
    groups
}

fn difference_problem(same: &[&Reading]) -> Option<Problem> {
    let first = same.first()?;
    if same.iter().all(|point| point.revision == first.revision) {
        return None;
    }
    let claims: Vec<String> = same.iter().map(|p| format!("{} at {}", p.member, p.revision)).collect();
    let problem = Problem::new(
        Severity::Critical,
        "members that applied the same log up to entry {applied} are at different revisions: {claims}. {copies}",
    );
    Some(problem.with_value("applied", first.applied).with_value("claims", claims))
}

/// An entry raises the revision by at most one. If the revisions of two readings differ by more than their
/// applied indexes (plus the error of the reading), they contradict each other, even in a busy cluster.
fn contradiction_problem(readings: &[Reading], slack: f64) -> Option<Problem> {
    let pairs = readings.iter().flat_map(|a| readings.iter().map(move |b| (a, b)));
    let (a, b) = pairs
        .filter(|(a, b)| contradicts(a, b, slack))
        .max_by_key(|(a, b)| a.revision.abs_diff(b.revision))?;
    let problem = Problem::new(
        Severity::Critical,
        "{a} applied the log up to entry {a_applied} and is at revision {a_revision}, but {b} applied it up \
         to entry {b_applied} and is at revision {b_revision}: the same log cannot produce both. {copies}",
    );
    Some(
        problem
            .with_value("a", a.member.as_str())
            .with_value("a_applied", a.applied)
            .with_value("a_revision", a.revision)
            .with_value("b", b.member.as_str())
            .with_value("b_applied", b.applied)
            .with_value("b_revision", b.revision),
    )
}

fn contradicts(a: &Reading, b: &Reading, slack: f64) -> bool {
    let entries = b.applied as f64 - a.applied as f64;
    let revisions = b.revision as f64 - a.revision as f64;
    a.member != b.member && entries >= 0.0 && (revisions > entries + slack || revisions < -slack)
}

/// Only a leader that has applied all committed entries is judged: any other member may just be late.
fn lost_revision_problem(etcd: &EtcdFacts, facts: &CommonFacts) -> Option<Problem> {
    let remembered = etcd.remembered?;
    let (_, native, status) = etcd.leader(facts)?;
    let latest = native.status_again.known().unwrap_or(status);
    if latest.raft_applied < latest.raft_index
        || !has_lost_position(
            facts,
            RememberedPosition { position: remembered.revision, seen_at: remembered.seen_at },
            latest.revision,
        )
    {
        return None;
    }
    let (severity, message) = if latest.raft_index >= remembered.raft_index {
        (
            Severity::Critical,
            "the revision fell from {before} (seen {seen_at}) to {now}, although the log continued: writes \
             were lost",
        )
    } else if latest.revision > latest.raft_index {
        // An entry raises the revision by at most one: this revision did not come from this log.
        (
            Severity::Critical,
            "an older backup was restored under the same cluster id: the revision was {before} (seen \
             {seen_at}) and is now {now}",
        )
    } else {
        (
            Severity::Warning,
            "the cluster was created again under the same cluster id: the revision was {before} (seen \
             {seen_at}) and is now {now}",
        )
    };
    let problem = Problem::new(severity, message)
        .with_value("before", remembered.revision)
        .with_value("seen_at", Value::Time(remembered.seen_at))
        .with_value("now", latest.revision);
    Some(problem.with_remedy(
        Fix::changing_members("If this was not intended, stop writing and keep every member's data directory. A backup brings the data \
         back: `quorate recover run --snapshot FILE --replace-data`. If it was intended, restart every client that watches, because it \
         holds a revision that no longer exists, and accept the loss: `quorate check --accept-data-loss`. Give each new cluster its own \
         --initial-cluster-token."),
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, etcd_cluster};
    use crate::facts::{Observed, RememberedRevision};

    fn set_readings(facts: &mut TestFacts, name: &str, first: (u64, u64), again: (u64, u64)) {
        let status = facts.status_mut(name);
        status.raft_index = status.raft_index.min(first.0);
        (status.raft_applied, status.revision) = first;
        let mut later = status.clone();
        (later.raft_applied, later.revision) = again;
        facts.etcd_member_mut(name).status_again = Observed::Known(later);
    }

    #[test]
    fn the_same_log_must_lead_to_the_same_revision() {
        assert_problems(&CHECK, &etcd_cluster(3), &[]);
        let mut facts = etcd_cluster(3);
        set_readings(&mut facts, "n3", (1100, 999), (1100, 999));
        assert_problems(&CHECK, &facts, &[Severity::Critical]);
    }

    #[test]
    fn a_busy_cluster_is_not_called_divergent_nor_unknown() {
        let mut facts = etcd_cluster(3);
        set_readings(&mut facts, "n1", (1100, 1000), (1108, 1008));
        set_readings(&mut facts, "n2", (1100, 1003), (1112, 1012));
        set_readings(&mut facts, "n3", (1105, 1004), (1119, 1019));
        assert!(matches!(facts.run_check(&CHECK), Outcome::NothingToCheck(_)));
        // A contradiction is found even in a busy cluster.
        set_readings(&mut facts, "n3", (1105, 3004), (1119, 3019));
        assert_problems(&CHECK, &facts, &[Severity::Critical]);
        set_readings(&mut facts, "n1", (5100, 5000), (5108, 5008));
        set_readings(&mut facts, "n3", (9105, 14), (9119, 20));
        assert_problems(&CHECK, &facts, &[Severity::Critical]);
    }

    #[test]
    fn a_late_member_does_not_spoil_the_comparison_of_the_others() {
        let mut facts = etcd_cluster(3);
        set_readings(&mut facts, "n3", (900, 800), (900, 800));
        assert!(matches!(facts.run_check(&CHECK), Outcome::Clear(_)));
    }

    #[test]
    fn a_revision_that_fell() {
        let mut facts = etcd_cluster(3);
        let seen_at = "2026-11-23T12:00:00Z".parse().expect("a valid time");
        let remember = |facts: &mut TestFacts, revision, raft_index| {
            facts.etcd_facts_mut().remembered = Some(RememberedRevision { revision, raft_index, seen_at });
        };
        remember(&mut facts, 1000, 1100);
        assert_problems(&CHECK, &facts, &[]);
        remember(&mut facts, 1001, 1100);
        assert_problems(&CHECK, &facts, &[Severity::Critical]);
        remember(&mut facts, 5000, 9000);
        assert_problems(&CHECK, &facts, &[Severity::Warning]);
        let mut accepted = facts.clone();
        let backups = crate::facts::Backups {
            loss_accepted_at: Some(facts.0.taken_at.max(seen_at)),
            ..Default::default()
        };
        accepted.0.common.backups = Some(Observed::Known(backups));
        assert_problems(&CHECK, &accepted, &[]);
        let mut restored = facts.clone();
        for name in ["n1", "n2", "n3"] {
            restored.status_mut(name).raft_index = 10;
            set_readings(&mut restored, name, (10, 1000), (10, 1000));
        }
        assert_problems(&CHECK, &restored, &[Severity::Critical]);
        let mut applying = facts.status_mut("n1").clone();
        (applying.raft_applied, applying.revision) = (1090, 990);
        facts.etcd_member_mut("n1").status_again = Observed::Known(applying);
        assert!(
            !matches!(facts.run_check(&CHECK), Outcome::Judged { .. }),
            "a leader that is still applying"
        );
    }

    #[test]
    fn a_failed_second_reading_is_unknown() {
        let mut facts = etcd_cluster(3);
        for name in ["n1", "n2", "n3"] {
            facts.etcd_member_mut(name).status_again = Observed::unknown("no answer");
        }
        assert_unknown(&CHECK, &facts, Severity::Critical);
    }

    #[test]
    fn one_member_and_no_answer() {
        assert!(matches!(etcd_cluster(1).run_check(&CHECK), Outcome::NothingToCheck(_)));
        assert_unknown(&CHECK, &etcd_cluster(1).stop_member("n1"), Severity::Critical);
    }
}
