//! The conclusions of `diagnose`. They judge a window and the recent logs, so a plain check has none of them.

mod client_load;
mod data_growth;
mod disk_use;
mod election_causes;
mod failed_requests;
mod memory_use;
mod peer_links;
mod process_limits;
mod repeated_errors;
mod restarts;
mod settings_drift;
mod slow_requests;
mod stalls;
#[cfg(test)]
mod tests;
mod write_load;

pub(crate) use client_load::find_watching_client;
pub(crate) use data_growth::{TIME_LEFT_WARN as TIME_UNTIL_FULL, find_soonest_limit};
pub(crate) use memory_use::estimate_raft_log;
pub(crate) use restarts::list_crashes;
pub(crate) use slow_requests::MEAN_WARN as SLOW_REQUEST;

use crate::facts::activity::{Activity, KeyTotals, KeyUse, Topic};
use crate::facts::history::{EventKind, TimelineEvent};
use crate::facts::{Facts, Reason};
use crate::finding::{Check, Outcome, Severity, Tally, Value};
use jiff::Timestamp;

pub(super) const CHECKS: &[&Check] = &[
    &election_causes::CHECK,
    &stalls::CHECK,
    &restarts::CHECK,
    &peer_links::CHECK,
    &slow_requests::CHECK,
    &failed_requests::CHECK,
    &write_load::CHECK,
    &data_growth::CHECK,
    &client_load::CHECK,
    &process_limits::CHECK,
    &memory_use::CHECK,
    &disk_use::CHECK,
    &settings_drift::CHECK,
    &repeated_errors::CHECK,
];

/// They report a symptom of speed, size or elections.
const SYMPTOMS: &[&str] = &[
    "commit-latency",
    "db-quota",
    "disk-space",
    "election-time",
    "file-descriptors",
    "heartbeats",
    "leader-churn",
    "memory",
    "proposals",
    "raft-saturation",
    "store-size",
    "wal-fsync",
];

/// Whether a check should send its user to `diagnose`.
pub fn is_explained_by_diagnosis(slug: &str) -> bool {
    SYMPTOMS.contains(&slug)
}

/// What is unread of these topics is a gap.
fn judge_activity(facts: &Facts, topics: &[Topic], judge: impl FnOnce(&Activity, &mut Tally)) -> Outcome {
    let Some(activity) = &facts.common.activity else {
        return Outcome::NotApplicable("only `quorate diagnose` measures it".into());
    };
    let mut tally = Tally::new();
    if activity.members.is_empty() {
        tally.add_gap(Reason::nobody_to_ask("no member answered"), Severity::Warning);
    }
    judge(activity, &mut tally);
    for unread in activity.unread.iter().filter(|unread| topics.contains(&unread.topic)) {
        let missing = Reason::about(unread.topic.label(), &unread.why);
        match &unread.member {
            Some(member) => tally.add_gap_on(member, missing, Severity::Warning),
            None => tally.add_gap(missing, Severity::Warning),
        }
    }
    tally.into_outcome()
}

fn list_events<'a>(
    activity: &'a Activity,
    member: &'a str,
    kind: EventKind,
) -> impl Iterator<Item = &'a TimelineEvent> {
    let events = activity.history.iter().flat_map(|history| &history.events);
    events.filter(move |event| event.kind == kind && event.member == member)
}

/// The counts of an archive can be any number.
fn count_events<'a>(events: impl IntoIterator<Item = &'a TimelineEvent>) -> u64 {
    events.into_iter().fold(0, |sum, event| sum.saturating_add(event.count))
}

/// Whether a level rises as in a leak: it is not small, and doubles within the hour.
pub(crate) fn is_doubling(level: f64, per_second: f64, least_level: f64) -> bool {
    const LEAST_PER_SECOND: f64 = 10.0;
    level >= least_level && per_second >= LEAST_PER_SECOND && level / per_second <= 3600.0
}

fn format_clock(time: Timestamp) -> Value {
    time.strftime("%T UTC").to_string().into()
}

/// Rounded, because it is measured over seconds.
fn round_rate(per_second: f64) -> Value {
    Value::Number((per_second * 10.0).round() / 10.0)
}

/// The end of a sentence that names the prefix with the most of something; empty if the keys were not read.
fn name_top_prefix(keys: Option<&KeyUse>, amount: fn(&KeyTotals) -> u64, what: &str) -> Value {
    let top = keys.and_then(|keys| keys.find_top(amount));
    top.map(|(top, percent)| format!("; {} has {percent}% of {what}", top.prefix)).unwrap_or_default().into()
}
