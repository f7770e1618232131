use super::{format_clock, judge_activity};
use crate::facts::Facts;
use crate::facts::activity::Topic;
use crate::facts::history::MessageGroup;
use crate::finding::{Check, Family, Outcome, Problem, Remedy, Rule, Severity};
use crate::logs::abridge_message;
use crate::policy::Policy;

const LEAST_MESSAGES: u64 = 10;
/// The groups are in the order of their importance.
const MOST_GROUPS: usize = 3;

pub(super) const CHECK: Check = Check {
    slug: "repeated-errors",
    family: Family::Activity,
    question: "Are the logs free of warnings and errors that go on?",
    why: "A message that a member has logged many times, and logs again during the window, is about a fault that \
          lasts, also if no other check knows it.",
    runbook: None,
    thresholds: &[],
    sources: &["the logs of the members, as `quorate inspect` reads them"],
    rules: &[Rule::Whole {
        judge,
        remedy: Remedy::same(
            "Read the lines around it in the member's log. The addresses in it name the client or the peer.",
        ),
    }],
};

fn judge(facts: &Facts, _: &Policy) -> Outcome {
    judge_activity(facts, &[Topic::Log], |activity, tally| {
        let goes_on = |group: &&MessageGroup| {
            let has_lasted = group.first < Some(activity.began_at) && group.last >= Some(activity.began_at);
            !group.routine && group.count >= LEAST_MESSAGES && has_lasted
        };
        for group in
            activity.history.iter().flat_map(|history| &history.messages).filter(goes_on).take(MOST_GROUPS)
        {
            let problem = Problem::new(
                Severity::Warning,
                "logged {count} times since {first}, and again now: {message}",
            )
            .with_value("count", group.count)
            .with_value("first", format_clock(group.first.unwrap_or(activity.since)))
            .with_value("message", abridge_message(&group.example))
            .with_value("addresses", group.addresses.clone());
            tally.add_problem(problem.on_member(Vec::from_iter(group.members.keys().cloned()).join(", ")));
        }
    })
}
