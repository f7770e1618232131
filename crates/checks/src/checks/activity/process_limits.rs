use super::judge_activity;
use super::restarts::RAISE_MEMORY;
use crate::facts::Facts;
use crate::facts::activity::{ProcessUse, Topic};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Value};
use crate::policy::{Limit, Policy, Threshold};

const THROTTLED_WARN: Threshold = Threshold {
    key: "cpu_throttled_warn",
    default: Limit::Percent(25.0),
    source: "kubernetes-mixin alerts: CPUThrottlingHigh (above 25 % of the periods)",
};
const NEAR_LIMIT: f64 = 0.9;
/// A kernel also swaps out pages that a process never uses again.
const MUCH_SWAP_BYTES: u64 = 64 << 20;
const MUCH_STEAL_PERCENT: f64 = 25.0;
const MUCH_IOWAIT_PERCENT: f64 = 25.0;
const BUSY_PERCENT: f64 = 95.0;

const RESUME: Fix = Fix::new("Find who suspended it. `kill -CONT` lets it go on.");
const LOWER_HEAP: Fix = Fix::new(
    "Set -Xmx to three quarters of the memory limit or less, or raise that limit, one server at a time.",
);
const NO_SWAP: Fix =
    Fix::new("Give its machine more memory, or move other processes away, and turn off swap there.");
const RAISE_CPU: Fix =
    Fix::new("Raise the CPU limit of its unit or pod, or keep only a request, one member at a time.");
const OWN_MACHINE: Fix = Fix::new("Move other work away from its machine, or give it dedicated CPUs.");

pub(super) const CHECK: Check = Check {
    slug: "process-limits",
    family: Family::Activity,
    question: "Does every server have the CPU, memory and open files that it needs?",
    why: "A process is limited by its control group long before its machine looks busy. At its CPU limit it stands \
          still for the rest of each period, and at its memory limit it is killed.",
    runbook: None,
    thresholds: &[THROTTLED_WARN],
    sources: &[
        "/proc/PID and the control group of the process, on a member's machine or in its container",
        "the limits in the spec of a pod or a container",
    ],
    rules: &[Rule::Whole {
        judge,
        remedy: Remedy::same(Fix::new("Raise that limit in its unit or pod, one member at a time.")),
    }],
};

fn judge(facts: &Facts, policy: &Policy) -> Outcome {
    judge_activity(facts, &[Topic::Process], |activity, tally| {
        for member in &activity.members {
            let process = &member.process;
            let suspended =
                Problem::new(Severity::Warning, "its process is suspended by a signal").with_remedy(RESUME);
            let problems = [
                process.is_suspended.then_some(suspended),
                describe_memory(process),
                describe_cpu(process, policy),
                describe_machine(process),
                describe_files(process),
            ];
            tally.add_problems(problems.into_iter().flatten().map(|problem| problem.on_member(&member.name)));
        }
    })
}

fn describe_memory(process: &ProcessUse) -> Option<Problem> {
    let limit = process.memory_limit_bytes?;
    let warn = |message, bytes, remedy| {
        let problem = Problem::new(Severity::Warning, message).with_value("bytes", Value::Bytes(bytes));
        problem.with_value("limit", Value::Bytes(limit)).with_remedy(remedy)
    };
    let heap = process.heap_limit_bytes.filter(|heap| *heap >= limit);
    let heap = heap.map(|heap| {
        warn("its heap may grow to {bytes} (-Xmx), and its process is killed at {limit}", heap, LOWER_HEAP)
    });
    let used = process.memory_bytes.filter(|used| *used as f64 >= limit as f64 * NEAR_LIMIT);
    let used =
        used.map(|used| warn("it uses {bytes} of the {limit} of memory that it may use", used, RAISE_MEMORY));
    let swapped = process.swapped_bytes.filter(|swapped| *swapped >= MUCH_SWAP_BYTES);
    heap.or(used).or(swapped.map(|swapped| warn("{bytes} of its memory are swapped out", swapped, NO_SWAP)))
}

fn describe_cpu(process: &ProcessUse, policy: &Policy) -> Option<Problem> {
    let (used, limit) = process.cpu_cores.zip(process.cpu_limit_cores)?;
    let problem = match process.throttled_percent {
        Some(percent) if percent >= policy.value(&THROTTLED_WARN) => Problem::new(
            Severity::Warning,
            "its CPU limit of {limit} cores throttled it in {percent} of the periods",
        )
        .with_value("percent", Value::Percent(percent.round())),
        None if used >= limit * NEAR_LIMIT => {
            Problem::new(Severity::Warning, "it uses all of its CPU limit of {limit} cores")
        }
        Some(_) | None => return None,
    };
    let cores = format!("{}", (limit * 100.0).round() / 100.0);
    Some(
        problem
            .with_value("limit", cores)
            .with_value("used_cores", Value::Number(used))
            .with_remedy(RAISE_CPU),
    )
}

/// A busy machine alone harms no server that gets its turn in time.
fn describe_machine(process: &ProcessUse) -> Option<Problem> {
    let machine = process.machine?;
    let (severity, message, percent) = if machine.steal_percent >= MUCH_STEAL_PERCENT {
        (
            Severity::Warning,
            "its hypervisor gave {percent} of the CPU time to other machines",
            machine.steal_percent,
        )
    } else if machine.busy_percent >= BUSY_PERCENT {
        (Severity::Info, "the CPUs of the machine were {percent} busy", machine.busy_percent)
    } else if machine.iowait_percent >= MUCH_IOWAIT_PERCENT {
        (
            Severity::Info,
            "the CPUs of its machine waited for disks {percent} of the time",
            machine.iowait_percent,
        )
    } else {
        return None;
    };
    Some(
        Problem::new(severity, message)
            .with_value("percent", Value::Percent(percent))
            .with_remedy(OWN_MACHINE),
    )
}

fn describe_files(process: &ProcessUse) -> Option<Problem> {
    let (open, limit) = process.open_files.zip(process.open_files_limit)?;
    let problem = Problem::new(Severity::Warning, "it has {open} open files, and its limit is {limit}");
    (open as f64 >= limit as f64 * NEAR_LIMIT)
        .then(|| problem.with_value("open", open).with_value("limit", limit))
}
