use crate::checks::NO_LOCAL_DISK;
use crate::facts::{CommonFacts, DataDir, DirAccess, Reason, ZookeeperFacts};
use crate::finding::{
    Check, Family, Fix, Outcome, Problem, Prohibition, Remedy, Rule, Severity, Tally, Value,
};
use crate::policy::{Limit, Policy, Threshold};
use jiff::Timestamp;

const WARN: Threshold = Threshold {
    key: "disk_free_warn",
    default: Limit::Percent(5.0),
    source: "prometheus/node_exporter node-mixin: NodeFilesystemAlmostOutOfSpace warns below 5 %",
};
const CRITICAL: Threshold = Threshold {
    key: "disk_free_critical",
    default: Limit::Percent(3.0),
    source: "prometheus/node_exporter node-mixin: NodeFilesystemAlmostOutOfSpace is critical below 3 %",
};

/// All three systems allocate a file of this size for their log. At its start a member may also write or receive a
/// snapshot.
const LOG_SEGMENT_BYTES: u64 = 64 << 20;

const REMEDY: Fix = Fix::new(
    "Delete files outside the data directory: old log files, packages, core dumps. Delete nothing \
                      in the data directory, unless a finding names it. Or move the data to a larger disk, one member at a time.",
);

pub(super) const CHECK: Check = Check {
    slug: "disk-space",
    family: Family::Disk,
    question: "Does every member have enough free disk space?",
    why: "A member with a full disk can no longer write its log, and stops. Snapshots, defragmentation and recovery \
          write a new copy before they delete the old one, so they need free space for one more copy of the data.",
    runbook: Some("full-disk"),
    thresholds: &[WARN, CRITICAL],
    sources: &[
        "statvfs of the data directory, on members with host = { local = true } in the config file",
        "consul issue 21875: a new snapshot is written before an old one is deleted",
        "etcd.io/docs/v3.6/op-guide/maintenance: defragmentation writes a second database",
    ],
    rules: &[
        Rule::Zookeeper {
            judge: judge_zookeeper,
            remedy: Fix::changing_members(
                "Remove old snapshots and logs with `zkCleanup.sh -n 5`, and never by hand. Delete files outside the \
                     data directory: old log files, packages, core dumps. Or move the data to a larger disk, one server at a time.",
            ),
        },
        Rule::Common { judge, remedy: Remedy::same(REMEDY) },
    ],
};

fn judge(facts: &CommonFacts, policy: &Policy, _: Timestamp) -> Outcome {
    if facts.data_dirs.is_empty() {
        return Outcome::NotApplicable(NO_LOCAL_DISK.into());
    }
    judge_data_dirs(facts, policy).into_outcome()
}

/// ZooKeeper can keep its log on a separate device, and stops when that device is full.
fn judge_zookeeper(zookeeper: &ZookeeperFacts, facts: &CommonFacts, policy: &Policy) -> Outcome {
    let local = || zookeeper.responding_members().filter_map(|member| Some((member, member.here.known()?)));
    if facts.data_dirs.is_empty() && local().next().is_none() {
        return Outcome::NotApplicable(NO_LOCAL_DISK.into());
    }
    let mut tally = judge_data_dirs(facts, policy);
    tally.judge_each(local(), |(_, local), tally| {
        tally.add_problems(local.separate_log_dir().and_then(|dir| low_space_problem(dir, policy)));
    });
    tally.into_outcome()
}

fn judge_data_dirs(facts: &CommonFacts, policy: &Policy) -> Tally {
    let mut tally = Tally::new();
    tally.judge_each(&facts.data_dirs, |(_, dir), tally| {
        let Some(dir) = tally.need("its free disk space", dir, Severity::Critical) else { return };
        let why = dir.not_all_seen.as_deref().unwrap_or_default();
        match (dir.access, low_space_problem(dir, policy)) {
            (DirAccess::Hidden, _) => {
                tally.add_gap_out_of_sight(Reason::about("its free disk space", why), Severity::Critical)
            }
            (_, Some(problem)) => tally.add_problem(problem),
            (DirAccess::Closed, None) => {
                let missing = Reason::about("whether its disk has room for a copy of its data", why);
                tally.add_gap_out_of_sight(missing, Severity::Warning);
            }
            (DirAccess::Open, None) => tally.keep_nearest(-free_percent(dir), disk_values(dir)),
        }
    });
    tally
}

fn low_space_problem(dir: &DataDir, policy: &Policy) -> Option<Problem> {
    let percent = free_percent(dir);
    let (severity, message) = if dir.free_bytes == 0 && percent < policy.value(&CRITICAL) {
        (Severity::Critical, "the disk of {path} is full: {free} of {total} free")
    } else if percent < policy.value(&CRITICAL) {
        (Severity::Critical, "the disk of {path} is nearly full: {free} of {total} free")
    } else if percent < policy.value(&WARN) {
        (Severity::Warning, "the disk of {path} is filling up: {free} of {total} free")
    } else if dir.free_bytes < dir.used_bytes {
        (Severity::Warning, "the disk of {path} has {free} free, but a copy of its data needs {used}")
    } else {
        return None;
    };
    let has_no_room = severity == Severity::Critical && dir.free_bytes < dir.used_bytes + LOG_SEGMENT_BYTES;
    let problem = Problem::new(severity, message).with_values(disk_values(dir));
    Some(problem.with_prohibitions(has_no_room.then_some(Prohibition::Restart)))
}

fn free_percent(dir: &DataDir) -> f64 {
    dir.free_bytes as f64 / dir.total_bytes.max(1) as f64 * 100.0
}

fn disk_values(dir: &DataDir) -> Vec<(&'static str, Value)> {
    vec![
        ("path", dir.path.as_str().into()),
        ("free", Value::Bytes(dir.free_bytes)),
        ("total", Value::Bytes(dir.total_bytes)),
        ("used", Value::Bytes(dir.used_bytes)),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::{
        TestFacts, assert_problems, assert_unknown, etcd_cluster, zookeeper_ensemble,
    };
    use crate::checks::{Selection, evaluate_checks};
    use crate::facts::Observed;
    use crate::finding::Status;

    #[test]
    fn a_separate_log_disk_is_checked() {
        let mut sample = zookeeper_ensemble(3);
        assert_problems(&CHECK, &sample, &[]);
        sample.zookeeper_local_mut("n2").directories[1].room.free_bytes = 1 << 30;
        assert_problems(&CHECK, &sample, &[Severity::Critical]);
        // If the log is on the data disk, the finding about the data covers it.
        sample.zookeeper_local_mut("n2").directories[1].device = 1;
        assert_problems(&CHECK, &sample, &[]);
    }

    fn disk_with(free_bytes: u64, used_bytes: u64) -> TestFacts {
        let mut sample = etcd_cluster(3);
        let dir = DataDir { free_bytes, total_bytes: 1000, used_bytes, ..DataDir::default() };
        sample.0.common.data_dirs.insert("n2".into(), Observed::Known(dir));
        sample
    }

    #[test]
    fn warns_about_a_full_disk_and_no_room_for_a_copy() {
        assert!(matches!(etcd_cluster(3).run_check(&CHECK), Outcome::NotApplicable(_)));
        assert_problems(&CHECK, &disk_with(51, 20), &[]);
        assert_problems(&CHECK, &disk_with(49, 20), &[Severity::Warning]);
        assert_problems(&CHECK, &disk_with(29, 20), &[Severity::Critical]);
        assert_problems(&CHECK, &disk_with(300, 301), &[Severity::Warning]);
        let mut unseen = etcd_cluster(3);
        unseen.0.common.data_dirs.insert("n1".into(), Observed::unknown("permission denied"));
        assert_unknown(&CHECK, &unseen, Severity::Critical);
    }

    #[test]
    fn a_closed_directory_fails_only_if_its_disk_is_full() {
        let judge = |access, free_bytes| {
            let mut sample = etcd_cluster(3);
            let dir = DataDir { access, free_bytes, total_bytes: 1000, ..DataDir::default() };
            sample.0.common.data_dirs.insert("n2".into(), Observed::Known(dir));
            let findings = evaluate_checks(&sample.0, &Policy::default(), &[], &Selection::default());
            let finding = findings.iter().find(|one| one.check.slug == CHECK.slug).expect("a finding");
            (finding.status, finding.is_out_of_sight)
        };
        assert_eq!(judge(DirAccess::Closed, 500), (Status::Unknown, true));
        assert_eq!(judge(DirAccess::Closed, 10), (Status::Fail, false));
        assert_eq!(judge(DirAccess::Hidden, 0), (Status::Unknown, true));
    }
}
