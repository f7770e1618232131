use super::{judge_activity, name_top_prefix};
use crate::facts::Facts;
use crate::facts::activity::{Activity, Counter, Gauge, MemberActivity, Topic, Usage};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Value};
use crate::policy::{Limit, Policy, Threshold};
use crate::value::version_numbers;

const LEAST_MEMORY: Threshold = Threshold {
    key: "explained_memory_from",
    default: Limit::Bytes(512 << 20),
    source: "our own: an empty server takes a tenth of it",
};
/// With its indexes, and with garbage that is not collected yet, data takes up to so many times its size.
const DATA_FACTOR: f64 = 8.0;
/// A log that is large beside the data is noted from so small a part of the limit on.
const NOTED_FACTOR: f64 = 4.0;

/// What etcd keeps for a follower that is behind.
const CATCH_UP_ENTRIES: f64 = 5000.0;
const IN_RAFT_LOG: &str = "it uses {memory} of memory for {data} of data: its raft log keeps up to {entries} entries in memory \
    (--snapshot-count), about {log}";
const SHORTEN_LOG: Fix = Fix::new(
    "Write smaller values, or lower --snapshot-count; since 3.6, lower --snapshot-catchup-entries. Compaction \
    and defragmentation do not free this memory.",
);

pub(super) const CHECK: Check = Check {
    slug: "memory-use",
    family: Family::Activity,
    question: "Is the memory of each member explained by its data?",
    why: "Beside its data, a server keeps its recent log, its watches and the answers that it is sending in memory. \
          Which of them is large decides the cure.",
    runbook: None,
    thresholds: &[LEAST_MEMORY],
    sources: &[
        "etcd server/etcdserver/server.go: DefaultSnapshotCount, DefaultSnapshotCatchUpEntries",
        "etcd: etcd_disk_wal_write_bytes_total, go_memstats_sys_bytes",
        "Consul telemetry: consul.runtime.alloc_bytes",
    ],
    rules: &[Rule::Whole {
        judge,
        remedy: Remedy::same(Fix::new(
            "Look for large lists, and for watches and connections that clients do not close: `quorate diagnose --deep \
          -v`.",
        )),
    }],
};

fn judge(facts: &Facts, policy: &Policy) -> Outcome {
    judge_activity(facts, &[Topic::Requests], |activity, tally| {
        // The heap of Java is as large as it is told to be.
        for (member, usage) in
            activity.list_usages().filter(|(_, usage)| usage.gauge(Gauge::Goroutines).is_some())
        {
            if is_embedded(facts, &member.name) {
                continue;
            }
            let stored = activity.stored.as_ref().map(|stored| stored.keys.total.bytes as f64);
            let memory = member
                .process
                .memory_bytes
                .map(|bytes| bytes as f64)
                .filter(|bytes| *bytes * NOTED_FACTOR >= policy.value(&LEAST_MEMORY));
            let Some((memory, data)) = memory.zip(usage.gauge(Gauge::DataBytes).or(stored)) else { continue };
            let in_log =
                estimate_raft_log(facts, &member.name, usage).filter(|(bytes, _)| *bytes >= memory / 4.0);
            let is_small = memory < policy.value(&LEAST_MEMORY);
            let problem = match in_log {
                _ if is_small && (in_log.is_none() || memory < DATA_FACTOR * data) => continue,
                _ if memory < DATA_FACTOR * data => describe_data(activity),
                Some((bytes, entries)) => {
                    Problem::new(if is_small { Severity::Info } else { Severity::Warning }, IN_RAFT_LOG)
                        .with_value("log", Value::Bytes(bytes.min(memory) as u64))
                        .with_value("entries", entries as u64)
                        .with_remedy(SHORTEN_LOG)
                }
                None => describe_rest(member, usage),
            };
            let problem = problem
                .with_value("memory", Value::Bytes(memory as u64))
                .with_value("data", Value::Bytes(data as u64));
            tally.add_problem(problem.on_member(&member.name));
        }
    })
}

/// The process of k3s also has the API server and the kubelet.
fn is_embedded(facts: &Facts, name: &str) -> bool {
    let members = facts.native.etcd().into_iter().flat_map(|etcd| &etcd.members);
    let mut programs = members
        .filter(|member| member.label() == name)
        .filter_map(|member| member.vars.known()?.cmdline.first());
    programs.any(|program| program.rsplit('/').next().is_some_and(|file| file.starts_with("k3s")))
}

fn describe_data(activity: &Activity) -> Problem {
    let stored = activity.stored.as_ref().map(|stored| &stored.keys);
    Problem::new(Severity::Info, "it uses {memory} of memory for {data} of data{top}")
        .with_value("top", name_top_prefix(stored, |totals| totals.bytes, "the bytes"))
        .with_remedy(Fix::new(
            "To use less, keep less data there: `quorate diagnose --deep -v` lists the largest prefixes.",
        ))
}

fn describe_rest(member: &MemberActivity, usage: &Usage) -> Problem {
    let count = |gauge| usage.gauge(gauge).unwrap_or_default() as u64;
    let message = "it uses {memory} of memory for {data} of data; it has {keys} keys, {watches} watches, {goroutines} goroutines and {files} open files";
    Problem::new(Severity::Warning, message)
        .with_value("keys", count(Gauge::Keys))
        .with_value("watches", count(Gauge::Watches))
        .with_value("goroutines", count(Gauge::Goroutines))
        .with_value("files", member.process.open_files.unwrap_or_default())
}

/// Bytes and entries of etcd's log in memory, by the mean size of an entry since the member's start.
pub(crate) fn estimate_raft_log(facts: &Facts, name: &str, usage: &Usage) -> Option<(f64, f64)> {
    let (native, status) =
        facts.native.etcd()?.responding_members(&facts.common).find(|(native, _)| native.label() == name)?;
    let setting = |flag| native.vars.known()?.flag_value(flag)?.parse::<f64>().ok();
    let kept = match version_numbers(&status.version) < vec![3, 6] {
        true => setting("snapshot-count").unwrap_or(100_000.0) + CATCH_UP_ENTRIES,
        false => setting("snapshot-catchup-entries").unwrap_or(CATCH_UP_ENTRIES),
    };
    let applied =
        usage.totals.get(&Counter::AppliedEntries).or(usage.totals.get(&Counter::Commits))?.max(1.0);
    let entries = applied.min(kept);
    Some((usage.totals.get(&Counter::WrittenBytes)? / applied * entries, entries))
}
