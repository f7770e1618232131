use crate::checks::consul_helpers::recreate_if_others_serve;
use crate::facts::{
    CommonFacts, ConsulFacts, ConsulMember, Observed, RaftSnapshot, RaftSnapshotsDir, Reason,
};
use crate::finding::{
    Check, Family, Fix, Outcome, Problem, Prohibition, Rule, Severity, Tally, Value, each_member,
};
use crate::policy::{Limit, Policy, Threshold};

const OVERDUE_FACTOR: Threshold = Threshold {
    key: "snapshot_overdue_warn",
    default: Limit::Count(4.0),
    source: "our own: every raft_snapshot_interval (30 s) raft checks for raft_snapshot_threshold new entries; four \
             times as many mean that a snapshot failed or takes very long",
};

const UNFINISHED_AFTER: Threshold = Threshold {
    key: "snapshot_begun_warn",
    default: Limit::Millis(3_600_000.0),
    source: "our own: a snapshot file without a write for one hour is abandoned",
};

pub(super) const CHECK: Check = Check {
    slug: "raft-snapshots",
    family: Family::Disk,
    question: "Does every server take raft snapshots, and is the newest one undamaged?",
    why: "A server starts from its newest snapshot and the log after it. A damaged snapshot is noticed only at the \
          next start. That start fails when the log does not go back to the previous snapshot. Without new snapshots, \
          the log grows until the disk is full.",
    runbook: Some("replace-member"),
    thresholds: &[OVERDUE_FACTOR, UNFINISHED_AFTER],
    sources: &[
        "hashicorp/raft file_snapshot.go: meta.json holds the CRC-64 of state.bin, and two snapshots are kept",
        "consul issues 6991, 318: a bad snapshot on disk and a server that does not start",
        "files are read on members with host = { local = true } in the config file; large ones with --deep",
    ],
    rules: &[Rule::Consul { judge, remedy: RECREATE }],
};

const RECREATE: Fix = Fix::changing_members(
    "Save a backup from the leader first (`quorate snapshot save`). Then, while the other servers are \
                        healthy, stop this server and remove it from raft: `consul operator raft remove-peer -id ID` (a \
                        voter without its log must not vote). Move its whole raft directory away, not only part of it. \
                        Then start the server: it joins again.",
);

fn judge(consul: &ConsulFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let tally =
        each_member(consul.responding_members(facts), Severity::Critical, |(member, native), tally| {
            tally.need("the entries since its newest snapshot", &native.raft, Severity::Warning);
            tally.add_problems(overdue_problem(native, policy));
            let Some(local) = native.here.known() else { return };
            if let Some(dir) = tally.need("its snapshots", &local.snapshots, Severity::Critical) {
                judge_snapshots_dir(dir, recreate_if_others_serve(facts, member, RECREATE), policy, tally);
            }
        });
    tally.into_outcome()
}

/// Finding if there are far more entries since the newest snapshot than configured.
fn overdue_problem(native: &ConsulMember, policy: &Policy) -> Option<Problem> {
    let raft = native.raft.known()?;
    let threshold = native.settings.known()?.snapshot_threshold?;
    let since = raft.applied_index.saturating_sub(raft.last_snapshot_index);
    if (since as f64) < threshold as f64 * policy.value(&OVERDUE_FACTOR) {
        return None;
    }
    let message = "{since} log entries since its newest snapshot, but raft takes one after {threshold}: snapshots fail \
                or are very slow";
    let problem = Problem::new(Severity::Warning, message)
        .with_value("since", since)
        .with_value("threshold", threshold);
    Some(problem.with_remedy(Fix::new(
        "Look for \"failed to take snapshot\" in its log. Check the free disk space, and the permissions of \
         raft/snapshots in its data directory.",
    )))
}

/// `repair`: the remedy for a damaged newest snapshot.
fn judge_snapshots_dir(dir: &RaftSnapshotsDir, repair: Fix, policy: &Policy, tally: &mut Tally) {
    for (at, snapshot) in dir.finished.iter().enumerate() {
        match &snapshot.damage {
            Observed::Known(None) => {}
            Observed::Known(Some(damage)) => {
                tally.add_problem(damaged_problem(snapshot, damage, at == 0, repair))
            }
            // A snapshot that was not checked is neither damaged nor undamaged.
            Observed::Unknown(why) if at == 0 => {
                let missing =
                    Reason::about(format!("whether its newest snapshot {} is undamaged", snapshot.name), why);
                tally.add_gap(missing, Severity::Info);
            }
            Observed::Unknown(_) => {}
        }
    }
    let idle_ms = policy.value(&UNFINISHED_AFTER);
    for begun in dir.begun.iter().filter(|begun| begun.idle_seconds * 1000.0 >= idle_ms) {
        let message = "raft/snapshots contains an unfinished snapshot ({name}, {bytes}): the server stopped or the disk \
                       was full while it was written";
        let problem = Problem::new(Severity::Warning, message)
            .with_value("name", begun.name.as_str())
            .with_value("bytes", Value::Bytes(begun.bytes))
            .with_value("idle", Value::Millis(begun.idle_seconds * 1000.0));
        tally.add_problem(problem.with_remedy(
            Fix::new("Raft never deletes it. Check that the disk has free space, then delete only this directory; the server can \
             keep running."),
        ));
    }
    if let Some(newest) = dir.finished.first() {
        let values = vec![
            ("snapshots", dir.finished.len().into()),
            ("newest", newest.taken.map_or(Value::from("unknown"), Value::Time)),
            ("bytes", Value::Bytes(newest.bytes)),
        ];
        tally.keep_nearest(newest.bytes as f64, values);
    }
}

fn damaged_problem(snapshot: &RaftSnapshot, damage: &str, newest: bool, repair: Fix) -> Problem {
    let (severity, message) = match newest {
        true => (
            Severity::Critical,
            "its newest snapshot {name} is damaged: {damage}. At the next start the server uses an older snapshot or \
             does not start",
        ),
        false => (Severity::Warning, "its older snapshot {name} is damaged: {damage}"),
    };
    let problem = Problem::new(severity, message)
        .with_value("name", snapshot.name.as_str())
        .with_value("damage", damage)
        .with_value("bytes", Value::Bytes(snapshot.bytes));
    if newest {
        return problem.with_remedy(repair).with_prohibitions([Prohibition::Restart]);
    }
    problem.with_remedy(
        Fix::new("No action is needed for this file: raft deletes it after the next snapshots and starts from the newest one. \
         Check the disk: the same fault can damage other files."),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{TestFacts, assert_problems, assert_unknown, consul_cluster};
    use crate::facts::UnfinishedSnapshot;

    fn snapshots_with(change: fn(&mut RaftSnapshotsDir)) -> TestFacts {
        let mut sample = consul_cluster(3);
        let one = |name: &str| RaftSnapshot {
            name: name.into(),
            index: 7,
            taken: None,
            bytes: 9,
            damage: Observed::Known(None),
        };
        let mut dir =
            RaftSnapshotsDir { finished: vec![one("2-16-2000"), one("2-7-1000")], begun: Vec::new() };
        change(&mut dir);
        sample.consul_local_mut("n2").snapshots = Observed::Known(dir);
        sample
    }

    #[test]
    fn damaged_unfinished_and_unread_snapshots() {
        assert_problems(&CHECK, &consul_cluster(3), &[]);
        assert_problems(&CHECK, &snapshots_with(|_| ()), &[]);
        let broken = |at: usize| {
            let change: fn(&mut RaftSnapshotsDir) = match at {
                0 => |dir| dir.finished[0].damage = Observed::Known(Some("no meta.json".into())),
                _ => |dir| dir.finished[1].damage = Observed::Known(Some("no meta.json".into())),
            };
            snapshots_with(change)
        };
        assert_problems(&CHECK, &broken(0), &[Severity::Critical]);
        assert_problems(&CHECK, &broken(1), &[Severity::Warning]);
        let begun = |idle_seconds| UnfinishedSnapshot { name: "2-9-3.tmp".into(), bytes: 1, idle_seconds };
        let mut writing = snapshots_with(|_| ());
        let Observed::Known(dir) = &mut writing.consul_local_mut("n2").snapshots else { return };
        dir.begun.push(begun(10.0));
        assert_problems(&CHECK, &writing, &[]);
        let mut left = snapshots_with(|_| ());
        let Observed::Known(dir) = &mut left.consul_local_mut("n2").snapshots else { return };
        dir.begun.push(begun(3600.0));
        assert_problems(&CHECK, &left, &[Severity::Warning]);
        assert_unknown(
            &CHECK,
            &snapshots_with(|dir| dir.finished[0].damage = Observed::unknown("too large")),
            Severity::Info,
        );
        let mut unread = consul_cluster(3);
        unread.consul_local_mut("n1").snapshots = Observed::unknown("permission denied");
        assert_unknown(&CHECK, &unread, Severity::Critical);
    }

    #[test]
    fn snapshots_that_are_not_taken() {
        let applied = |index| {
            let mut sample = consul_cluster(3);
            sample.consul_settings_mut("n1").snapshot_threshold = Some(16_384);
            sample.raft_stats_mut("n1").last_snapshot_index = 100;
            (sample.raft_stats_mut("n1").applied_index, sample.raft_stats_mut("n1").commit_index) =
                (index, index);
            sample
        };
        assert_problems(&CHECK, &applied(65_635), &[]);
        assert_problems(&CHECK, &applied(65_636), &[Severity::Warning]);
    }

    #[test]
    fn a_log_is_given_up_only_if_the_others_serve_without_it() {
        let damaged = snapshots_with(|dir| dir.finished[0].damage = Observed::Known(Some("bad CRC".into())));
        assert_eq!(damaged.prohibitions_of(&CHECK), [Prohibition::Restart]);
        let remedy = |sample: &TestFacts| match sample.run_check(&CHECK) {
            Outcome::Judged { problems, .. } => problems[0].remedy,
            _ => None,
        };
        assert_eq!(remedy(&damaged), Some(RECREATE));
        assert!(
            remedy(&damaged.stop_member("n3")).is_some_and(|remedy| remedy.text.starts_with("Do not stop"))
        );
    }
}
