use super::{count_events, format_clock, judge_activity, list_events};
use crate::facts::Facts;
use crate::facts::activity::{Activity, MemberActivity, Topic};
use crate::facts::history::EventKind;
use crate::finding::{Check, Family, Outcome, Problem, Remedy, Rule, Severity, format_bytes};
use crate::policy::Policy;

/// More than an installation and a change of settings take.
const FREQUENT_STARTS: u64 = 4;
pub(super) const RAISE_MEMORY: &str = "Raise the memory limit of its unit or pod, one member at a time. `quorate diagnose --deep -v` shows what \
    takes the memory.";

pub(super) const CHECK: Check = Check {
    slug: "restarts",
    family: Family::Activity,
    question: "Has no member crashed or been killed recently?",
    why: "A member that is killed and comes back looks healthy a minute later. Each time it drops its clients, and \
          as the leader it causes an election.",
    runbook: None,
    thresholds: &[],
    sources: &[
        "the logs of the members, as `quorate inspect` reads them",
        "the state of the unit, pod or container",
    ],
    rules: &[Rule::Whole {
        judge,
        remedy: Remedy::same(
            "See why it ended: the last lines of that run, the kernel's log (`journalctl -k`) for a lack of memory, \
          and the events of its pod for a failed liveness probe.",
        ),
    }],
};

fn judge(facts: &Facts, _: &Policy) -> Outcome {
    judge_activity(facts, &[Topic::Log], |activity, tally| {
        for member in &activity.members {
            tally.add_problems(
                describe_ends(activity, member, is_first_run(facts, member))
                    .map(|problem| problem.on_member(&member.name)),
            );
        }
    })
}

fn is_first_run(facts: &Facts, member: &MemberActivity) -> bool {
    let own = facts.common.reachable_members().find(|own| own.label() == member.name);
    let pod = own.and_then(|own| facts.common.workload.as_ref()?.find_container(own));
    pod.is_some_and(|pod| pod.restarts == Some(0))
}

fn describe_ends(activity: &Activity, member: &MemberActivity, is_first_run: bool) -> Option<Problem> {
    let starts = || list_events(activity, &member.name, EventKind::Start);
    if member.process.was_out_of_memory {
        let is_recent = starts().next().is_some() || member.log_command.is_none();
        let limit =
            member.process.memory_limit_bytes.map(|bytes| format!(" (limit {})", format_bytes(bytes)));
        let severity = if is_recent { Severity::Warning } else { Severity::Info };
        let problem = Problem::new(severity, "its previous run was killed for lack of memory{limit}");
        return Some(problem.with_value("limit", limit.unwrap_or_default()).with_remedy(RAISE_MEMORY));
    }
    // An entry script runs clients and a temporary server, whose ends are in the same log.
    if is_first_run && count_events(starts()) <= 2 {
        return None;
    }
    let silent = starts().filter(|start| start.after_silent_end);
    let ends: Vec<_> = list_events(activity, &member.name, EventKind::Exit).chain(silent).collect();
    let count = count_events(starts());
    match ends.iter().map(|end| end.until).max() {
        Some(last) => Some(
            Problem::new(Severity::Warning, "it crashed or was killed {count} times; last at about {last}")
                .with_value("count", count_events(ends.iter().copied()))
                .with_value("last", format_clock(last)),
        ),
        None if count >= FREQUENT_STARTS => Some(
            Problem::new(Severity::Warning, "it was told to stop, and started {count} times; last at {last}")
                .with_value("count", count)
                .with_value("last", format_clock(starts().last()?.until)),
        ),
        None => None,
    }
}
