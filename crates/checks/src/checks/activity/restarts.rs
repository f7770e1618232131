use super::{count_events, format_clock, judge_activity, list_events};
use crate::facts::activity::{Activity, MemberActivity, Topic};
use crate::facts::history::{EventKind, TimelineEvent};
use crate::facts::{BackendKind, CommonFacts, Facts};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, format_bytes};
use crate::policy::Policy;

/// More than an installation and a change of settings take.
const FREQUENT_STARTS: u64 = 4;
/// A server that logs nothing when it is told to stop may have been restarted on purpose, but hardly so often.
const SILENT_RESTARTS: u64 = 3;
pub(super) const RAISE_MEMORY: Fix = Fix::new(
    "Raise the memory limit of its unit or pod, one member at a time. `quorate diagnose --deep -v` shows what \
    takes the memory.",
);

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
        remedy: Remedy::same(Fix::new(
            "See why it ended: the last lines of that run, the kernel's log (`journalctl -k`) for a lack of memory, \
          and the events of its pod for a failed liveness probe.",
        )),
    }],
};

fn judge(facts: &Facts, _: &Policy) -> Outcome {
    judge_activity(facts, &[Topic::Log], |activity, tally| {
        for member in &activity.members {
            tally.add_problems(
                describe_ends(&facts.common, activity, member).map(|problem| problem.on_member(&member.name)),
            );
        }
    })
}

/// The ends of a member's runs that nobody has asked for. One without a message is dated by the next start.
pub(crate) fn list_crashes<'a>(
    backend: BackendKind,
    facts: Option<&CommonFacts>,
    activity: &'a Activity,
    name: &'a str,
) -> Vec<&'a TimelineEvent> {
    let starts = || list_events(activity, name, EventKind::Start);
    // An entry script runs clients and a temporary server, whose ends are in the same log.
    if facts.is_some_and(|facts| is_first_run(facts, name)) && count_events(starts()) <= 2 {
        return Vec::new();
    }
    let is_unasked =
        |end: &&TimelineEvent| !activity.is_during_upkeep(end.time) || !activity.is_during_upkeep(end.until);
    let mut ends: Vec<_> = starts().filter(|start| start.after_silent_end).filter(is_unasked).collect();
    let logs_its_stop = match backend {
        BackendKind::Etcd | BackendKind::Consul | BackendKind::Vault => true,
        BackendKind::Zookeeper => false,
    };
    if !logs_its_stop && count_events(ends.iter().copied()) < SILENT_RESTARTS {
        ends.clear();
    }
    ends.extend(list_events(activity, name, EventKind::Exit).filter(is_unasked));
    ends
}

fn is_first_run(facts: &CommonFacts, name: &str) -> bool {
    let own = facts.reachable_members().find(|own| own.label() == name);
    let pod = own.and_then(|own| facts.workload.as_ref()?.find_container(own));
    pod.is_some_and(|pod| pod.restarts == Some(0))
}

fn describe_ends(facts: &CommonFacts, activity: &Activity, member: &MemberActivity) -> Option<Problem> {
    let starts = || {
        list_events(activity, &member.name, EventKind::Start)
            .filter(|start| !activity.is_during_upkeep(start.time))
    };
    if member.process.was_out_of_memory {
        let is_recent = starts().next().is_some() || member.log_command.is_none();
        let limit =
            member.process.memory_limit_bytes.map(|bytes| format!(" (limit {})", format_bytes(bytes)));
        let severity = if is_recent { Severity::Warning } else { Severity::Info };
        let problem = Problem::new(severity, "its previous run was killed for lack of memory{limit}");
        return Some(problem.with_value("limit", limit.unwrap_or_default()).with_remedy(RAISE_MEMORY));
    }
    let ends = list_crashes(facts.backend, Some(facts), activity, &member.name);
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
