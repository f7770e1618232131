use crate::facts::{CommonFacts, DiskWriter};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Tally, format_bytes};
use crate::policy::{Limit, Policy, Threshold};
use jiff::Timestamp;

const WARN: Threshold = Threshold {
    key: "shared_disk_warn",
    default: Limit::Bytes(1 << 20),
    source: "quorate: bytes in a second; system logs stay below it, and a busy database or a backup does not",
};

/// More would not fit a sentence.
const NAMED_WRITERS: usize = 3;

pub(in crate::checks) const CHECK: Check = Check {
    slug: "shared-disk",
    family: Family::Disk,
    question: "Do other programs write to the disk of a slow member?",
    why: "An fsync waits for the other writes to its disk. A database, a backup or a container runtime on the same disk is the \
          usual cause of slow writes and lost leaders.",
    runbook: Some("slow-disk"),
    thresholds: &[WARN],
    sources: &[
        "https://etcd.io/docs/v3.6/tuning/#disk",
        "/proc/PID/io and /proc/PID/fd, for 0.3 s, on members of this machine whose fsync is slow; with --deep on all of them",
    ],
    rules: &[Rule::Common {
        judge,
        remedy: Remedy::same(Fix::new(
            "Give the member a disk of its own, or move these programs to another disk. Until then, slow them down: `ionice -c 3 \
             -p PID`, or IOWriteBandwidthMax in their units.",
        )),
    }],
};

fn judge(facts: &CommonFacts, policy: &Policy, _: Timestamp) -> Outcome {
    let measured =
        facts.data_dirs.iter().filter_map(|(name, dir)| Some((name, dir.known()?.other_writers.as_ref()?)));
    let mut tally = Tally::new();
    let mut is_judged = false;
    for (name, writers) in measured {
        is_judged = true;
        let total: u64 = writers.iter().map(|writer| writer.bytes_per_second).sum();
        if total as f64 >= policy.value(&WARN) {
            let named: Vec<String> = writers.iter().take(NAMED_WRITERS).map(describe_writer).collect();
            let problem = Problem::new(Severity::Warning, "other programs write to its disk: {writers}");
            tally.add_problem(
                problem.on_member(name).with_value("writers", named).with_value("bytes_per_second", total),
            );
        }
    }
    let why_not = "it measures on the machine of a member whose fsync is slow: run it there as root, or pass --deep there";
    tally.into_outcome().clear_only_if(is_judged, why_not)
}

fn describe_writer(writer: &DiskWriter) -> String {
    let DiskWriter { pid, program, file, bytes_per_second } = writer;
    format!("{program} (process {pid}, {}/s, such as {file})", format_bytes(*bytes_per_second))
}
