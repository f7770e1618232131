use super::{format_clock, judge_activity};
use crate::causes;
use crate::facts::Facts;
use crate::facts::activity::Topic;
use crate::facts::history::MessageGroup;
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity};
use crate::logs::abridge_message;
use crate::policy::Policy;
use jiff::{SignedDuration, Timestamp};

/// One member must have logged the message at least this often.
const LEAST_MESSAGES: u64 = 4;
/// Clients and agents try again within this time.
const RETRY: SignedDuration = SignedDuration::from_secs(40);
/// A shorter series is one incident.
const LEAST_SPAN: SignedDuration = SignedDuration::from_secs(15);
/// The groups are in the order of their importance.
const MOST_GROUPS: usize = 3;

const FIND_WAIT: Fix = Fix::new(
    "These lines report waits. If they name a range of keys, make that client read fewer keys at a time, or watch \
    instead of polling. Otherwise look at the member's disk and CPU: `quorate diagnose -v`.",
);

const MAY_BE_OWN: Fix = Fix::new(
    "These connections come from the container's own loopback, as quorate's probes through a port-forward do. Act only \
    if the message also appears while quorate does not run.",
);

/// What ZooKeeper logs, without an address, for the probes of its TLS port and of its quorum port.
const PROBE_TRACES: [&str; 3] = [
    "Unsuccessful handshake with session 0x0",
    "Empty client certificate chain",
    "Unexpected exception in LearnerHandler: java.io.EOFException",
];

const MAY_BE_PROBE: Fix = Fix::new(
    "Each check of quorate causes this message too. Act only if it also appears while quorate does not run.",
);

pub(super) const CHECK: Check = Check {
    slug: "repeated-errors",
    family: Family::Activity,
    question: "Are the logs free of warnings and errors that go on?",
    why: "A message that a member has logged several times, up to now, is about a fault that \
          lasts, also if no other check knows it.",
    runbook: None,
    thresholds: &[],
    sources: &["the logs of the members, as `quorate inspect` reads them"],
    rules: &[Rule::Whole {
        judge,
        remedy: Remedy::same(Fix::new(
            "`quorate diagnose` explains the messages that it knows. For others, `quorate diagnose -v` has the whole line, and the \
             addresses in it.",
        )),
    }],
};

fn judge(facts: &Facts, _: &Policy) -> Outcome {
    judge_activity(facts, &[Topic::Log], |activity, tally| {
        let goes_on = |group: &&MessageGroup| {
            let lasts = |(first, last): (Timestamp, Timestamp)| {
                last.duration_since(first) >= LEAST_SPAN && activity.began_at.duration_since(last) <= RETRY
            };
            !group.routine
                && group.members.values().any(|count| *count >= LEAST_MESSAGES)
                && group.first.zip(group.last).is_some_and(lasts)
                && !activity.history.iter().any(|history| history.is_part_of_start(group, activity.began_at))
        };
        let mut groups: Vec<_> =
            activity.history.iter().flat_map(|history| &history.messages).filter(goes_on).collect();
        groups.sort_by_key(|group| explain_own_share(facts, group).is_some());
        for group in groups.into_iter().take(MOST_GROUPS) {
            let doubt = explain_own_share(facts, group);
            let problem = Problem::new(
                if doubt.is_some() { Severity::Info } else { Severity::Warning },
                "logged {count} times from {first} to {last}{meaning}: {message}",
            )
            .with_value("count", group.count)
            .with_value("first", format_clock(group.first.unwrap_or(activity.since)))
            .with_value("last", format_clock(group.last.unwrap_or(activity.since)))
            .with_value("message", abridge_message(&group.example))
            .with_value("meaning", explain_message(facts, &group.example))
            .with_value("addresses", group.addresses.clone());
            let problem = Problem { remedy: group.worst_ms.map(|_| FIND_WAIT).or(doubt), ..problem };
            tally.add_problem(problem.on_member(Vec::from_iter(group.members.keys().cloned()).join(", ")));
        }
    })
}

/// The remedy, if quorate itself may have caused the messages.
fn explain_own_share(facts: &Facts, group: &MessageGroup) -> Option<Fix> {
    if facts.common.workload.is_some() && group.addresses == ["127.0.0.1"] {
        return Some(MAY_BE_OWN);
    }
    let is_trace = PROBE_TRACES.iter().any(|trace| group.example.contains(trace));
    // No schedule of checks comes to one in a second.
    let seconds = group.last?.duration_since(group.first?).as_secs().unsigned_abs();
    (is_trace && group.addresses.is_empty() && group.members.values().all(|count| *count <= seconds))
        .then_some(MAY_BE_PROBE)
}

/// What the causes of a failed start know of it. Their fixes are for a member that does not serve.
fn explain_message(facts: &Facts, message: &str) -> String {
    let reading = causes::read_log(message.as_bytes(), facts.common.backend).ok();
    let found = reading.as_ref().and_then(|reading| causes::find_first_cause(facts.common.backend, reading));
    let summary =
        found.map(|(cause, logged)| causes::advise(cause, logged, &causes::Placeholders::default()).summary);
    summary.map(|summary| format!(" ({})", summary.trim_end_matches('.'))).unwrap_or_default()
}
