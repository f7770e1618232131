use super::{format_clock, judge_activity};
use crate::facts::Facts;
use crate::facts::activity::Topic;
use crate::facts::history::{Election, ElectionCause};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity};
use crate::policy::Policy;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

/// A rolling restart of five members can cause so many.
const PLANNED_ELECTIONS: usize = 5;
const FIND_OPERATOR: Fix = Fix::new(
    "If that was not intended, find what stops the members or moves the leadership: a liveness probe, an \
    operator, a job or configuration management.",
);

const WRITE_LESS: Fix = Fix::new(
    "Make the busiest clients write less, or join their writes with multi. An election at a quiet time also begins \
    a new epoch.",
);

pub(super) const CHECK: Check = Check {
    slug: "election-causes",
    family: Family::Activity,
    question: "Was every recent election intended?",
    why: "Writes stop during an election. Its cause is in the logs of the previous leader and of the member that \
          won.",
    runbook: None,
    thresholds: &[],
    sources: &["the logs of the members, as `quorate inspect` reads them"],
    rules: &[Rule::Whole {
        judge,
        remedy: Remedy::same(Fix::new(
            "Read the logs of all members around those times: `quorate diagnose -v`. A leader that logged nothing was \
          killed, frozen or cut off.",
        )),
    }],
};

fn judge(facts: &Facts, _: &Policy) -> Outcome {
    judge_activity(facts, &[Topic::Log], |activity, tally| {
        let mut by_cause = BTreeMap::<_, Vec<&Election>>::new();
        for election in activity
            .history
            .iter()
            .flat_map(|history| &history.elections)
            .filter(|election| !activity.is_during_upkeep(election.time))
        {
            by_cause.entry(election.cause).or_default().push(election);
        }
        let mut groups: Vec<_> = by_cause.into_values().collect();
        groups.sort_by_key(|group| Reverse(group.len()));
        tally.add_problems(groups.iter().filter_map(|group| describe_group(group)));
    })
}

/// The elections of one cause.
fn describe_group(elections: &[&Election]) -> Option<Problem> {
    let last = elections.last()?;
    let when_repeated = |least| if elections.len() >= least { Severity::Warning } else { Severity::Info };
    let (severity, remedy) = match last.cause {
        ElectionCause::Start => return None,
        ElectionCause::Restart | ElectionCause::Handover => {
            (when_repeated(PLANNED_ELECTIONS + 1), Some(FIND_OPERATOR))
        }
        ElectionCause::NotKnown => (when_repeated(2), None),
        ElectionCause::DiskStall => (Severity::Warning, Some(super::stalls::FIND_STALL)),
        ElectionCause::Pause => (Severity::Warning, Some(super::stalls::FIND_PAUSE)),
        ElectionCause::Rollover => (Severity::Warning, Some(WRITE_LESS)),
        ElectionCause::Link => (Severity::Warning, Some(super::peer_links::FIND_LINK)),
    };
    let members: BTreeSet<&str> =
        elections.iter().filter_map(|election| election.member.as_deref()).collect();
    let problem = Problem::new(
        severity,
        if elections.len() == 1 {
            "an election at {last}, cause: {cause}; {evidence}"
        } else {
            "{count} elections, cause: {cause}. Last at {last}: {evidence}"
        },
    )
    .with_value("count", elections.len())
    .with_value("cause", last.cause.label())
    .with_value("last", format_clock(last.time))
    .with_value("evidence", last.evidence.as_str());
    let member = (!members.is_empty()).then(|| Vec::from_iter(members).join(", "));
    Some(Problem { member, remedy, ..problem })
}
