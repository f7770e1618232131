use super::{count_events, format_clock, judge_activity, list_events};
use crate::facts::Facts;
use crate::facts::activity::Topic;
use crate::facts::history::EventKind;
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Value};
use crate::policy::Policy;

pub(super) const FIND_STALL: Fix = Fix::new(
    "Find what else uses that disk at those times, such as backups, image pulls or a volume that has spent its \
          credits. Give the log a disk of its own, and measure it: `quorate probe disk DIR`.",
);
pub(super) const FIND_PAUSE: Fix = Fix::new(
    "Find why its process did not run at those times: garbage collection, swapping, a CPU limit, or a virtual \
    machine that was frozen for a snapshot or a migration. If pauses cannot be avoided, raise the election timeout above the longest.",
);

pub(super) const CHECK: Check = Check {
    slug: "stalls",
    family: Family::Activity,
    question: "Has no member waited a second or more for its disk, or been paused?",
    why: "A percentile hides a rare stall. One that is longer than the election timeout costs the leader its term, \
          and clients their sessions.",
    runbook: Some("slow-disk"),
    thresholds: &[],
    sources: &["the logs of the members, as `quorate inspect` reads them"],
    rules: &[Rule::Whole { judge, remedy: Remedy::same(FIND_STALL) }],
};

fn judge(facts: &Facts, _: &Policy) -> Outcome {
    judge_activity(facts, &[Topic::Log], |activity, tally| {
        tally.judge_each(activity.members.iter().map(|member| &member.name), |name, tally| {
            let describe = |kind, message| {
                let events: Vec<_> = list_events(activity, name, kind).collect();
                let count = count_events(events.iter().copied());
                let worst = events.iter().filter_map(|event| event.worst_ms).reduce(f64::max)?;
                let problem = Problem::new(Severity::Warning, message).with_value("count", count);
                let problem = problem.with_value("worst", Value::Millis(worst.round()));
                Some(problem.with_value("last", format_clock(events.last()?.until)))
            };
            let disk = describe(EventKind::DiskStall, "its disk stalled {count} times, for up to {worst}; last at {last}");
            let pause = describe(EventKind::Pause, "it was paused {count} times, for up to {worst}; last at {last}");
            let late = "it sent heartbeats late {count} times, by up to {worst}, and logged no slow write; last at {last}";
            let late = describe(EventKind::LateHeartbeat, late).filter(|_| disk.is_none());
            tally.add_problems(disk);
            tally.add_problems(pause.or(late).map(|problem| problem.with_remedy(FIND_PAUSE)));
        });
    })
}
