use super::judge_activity;
use crate::facts::Facts;
use crate::facts::activity::{FileGroup, MemberActivity, Topic};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Value};
use crate::policy::{Limit, Policy, Threshold};

const SURPLUS_WARN: Threshold = Threshold {
    key: "surplus_files_warn",
    default: Limit::Bytes(4 << 30),
    source: "our own: ten times what the logs of a server take by default",
};
/// Smaller files count too if they take so much, compared with the free space.
const SHARE_OF_FREE: f64 = 0.5;
/// A server allocates its log in pieces of 64 MiB.
const LEAST_BYTES: u64 = 100 << 20;
/// Beside its database, a log of raft has the entries since the last snapshots.
const DATA_FACTOR: f64 = 8.0;

/// Files that can pile up, by the end of their pattern, with the number that is normal.
const SURPLUS: [(&str, u64, Fix); 3] = [
    (
        "*.wal",
        6,
        Fix::changing_members(
            "etcd keeps --max-wals files of its log (by default 5), and all since its last snapshot (--snapshot-count). Lower these \
         settings, and restart one member at a time. Never delete these files by hand.",
        ),
    ),
    (
        "snapshots/*.tmp/state.bin",
        1,
        Fix::new(
            "These are snapshots that were never finished, and no server reads them. Delete the directories in raft/snapshots that \
         end with .tmp and are older than an hour, and no others.",
        ),
    ),
    (
        "raft.db",
        0,
        Fix::new(
            "This file keeps its size after a burst of writes. Step 4 of the runbook makes it smaller: `quorate runbook show full-disk`.",
        ),
    ),
];

pub(super) const CHECK: Check = Check {
    slug: "disk-use",
    family: Family::Activity,
    question: "Is the disk space of each member explained by its data?",
    why: "Old logs and unfinished snapshots can take many times the space of the data. Which files they are decides the cure.",
    runbook: Some("full-disk"),
    thresholds: &[SURPLUS_WARN],
    sources: &[
        "the files in each member's data directory",
        "etcd --max-wals",
        "hashicorp/raft file_snapshot.go: tmpSuffix",
    ],
    rules: &[Rule::Whole {
        judge,
        remedy: Remedy::same(Fix::new("See which files they are: `quorate diagnose -v`.")),
    }],
};

fn judge(facts: &Facts, policy: &Policy) -> Outcome {
    judge_activity(facts, &[Topic::Process], |activity, tally| {
        for member in &activity.members {
            let problems =
                member.process.files.iter().filter_map(|group| describe_surplus(group, member, policy));
            tally.add_problems(problems.map(|problem| problem.on_member(&member.name)));
        }
    })
}

fn describe_surplus(group: &FileGroup, member: &MemberActivity, policy: &Policy) -> Option<Problem> {
    let (_, normal, remedy) = SURPLUS.iter().find(|(end, ..)| group.pattern.ends_with(end))?;
    let near_full = member.process.disk_free_bytes.map_or(f64::MAX, |free| free as f64 * SHARE_OF_FREE);
    let is_large =
        group.bytes >= LEAST_BYTES && group.bytes as f64 >= policy.value(&SURPLUS_WARN).min(near_full);
    let others =
        member.process.files.iter().filter(|other| other.pattern != group.pattern).map(|other| other.bytes);
    let is_surplus = match normal {
        0 => group.bytes as f64 >= DATA_FACTOR * others.max().unwrap_or_default() as f64,
        normal => group.count > *normal,
    };
    (is_large && is_surplus).then(|| {
        Problem::new(Severity::Warning, "{pattern} takes {size} in {files} of its data directory")
            .with_value("pattern", group.pattern.as_str())
            .with_value("size", Value::Bytes(group.bytes))
            .with_value("files", crate::value::format_count(group.count, "file"))
            .with_remedy(*remedy)
    })
}
