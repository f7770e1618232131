//! Judges a 99th percentile from a lower and an upper bound. The documented limits are not bucket bounds (10 ms is
//! between 8 and 16 ms), and more samples would never decide. So a limit between the bounds is compared with the
//! estimate, as etcd's own alerts do. Without an estimate, the result is unknown.

use crate::facts::{CommonFacts, EtcdFacts, Member, Observed, Reason, ReasonKind, SyncLatency, Window};
use crate::finding::{Outcome, Problem, Severity, Tally, Value, each_member, fill_template};
use crate::policy::{Policy, Threshold};

/// So many samples above 100 ms decide before there are a hundred. A server that starts can have one or two.
const ENOUGH_VERY_SLOW: f64 = 10.0;

/// What is judged and by which limits.
pub(super) struct LatencyLimits {
    /// What one sample is called, in the plural: `fsyncs`.
    pub(super) samples: &'static str,
    /// The latency of a member.
    pub(super) pick: fn(&Member) -> &Observed<SyncLatency>,
    pub(super) warn: &'static Threshold,
    pub(super) critical: &'static Threshold,
}

/// Judges every member that answered.
pub(super) fn judge_percentile(
    limits: &LatencyLimits,
    etcd: &EtcdFacts,
    common: &CommonFacts,
    policy: &Policy,
) -> Outcome {
    let mut tally = each_member(etcd.responding_members(common), Severity::Critical, |(member, _), tally| {
        let latency = common.find_member(&member.id).map(limits.pick);
        match (&member.metrics, latency) {
            (_, Some(Observed::Known(latency))) => {
                judge_member(limits, latency, member.label(), policy, tally);
            }
            // The metrics have no sample: a server without writes cannot be too slow.
            (Observed::Known(_), latency) => {
                let why = latency
                    .and_then(Observed::reason)
                    .map_or_else(|| "it is not in the member list".into(), Reason::clone);
                tally.add_gap(why, Severity::Warning);
            }
            (Observed::Unknown(why), _) => {
                tally.add_gap(Reason::about("its metrics", why), Severity::Critical)
            }
        }
    });
    // A balancer has fetched their metrics.
    let hidden = common.members.iter().filter(|member| !member.reachable);
    tally.judge_each(
        hidden.filter_map(|member| Some((member, (limits.pick)(member).known()?))),
        |(member, latency), tally| {
            judge_member(limits, latency, member.label(), policy, tally);
        },
    );
    tally.into_outcome()
}

fn judge_member(
    limits: &LatencyLimits,
    latency: &SyncLatency,
    member: String,
    policy: &Policy,
    tally: &mut Tally,
) {
    let warn = policy.value(limits.warn);
    let critical = policy.value(limits.critical);
    if let Some(high) = latency.p99_ms.or(latency.p99_high_ms).filter(|high| *high <= warn) {
        let mut values = latency_values(limits, latency, warn);
        values.insert(0, ("slowest_member", member.into()));
        return tally.keep_nearest(high, values);
    }
    // The slowest of a few samples proves nothing about the rest, in either direction.
    let few = latency.slowest_only;
    let very_slow = (latency.over_100ms * latency.samples as f64).round();
    if few && very_slow >= ENOUGH_VERY_SLOW && warn < 100.0 {
        let message = "{slow} of its {samples} {what} {window} took more than 100 ms (limit {limit})";
        let problem = Problem::new(Severity::Warning, message).with_value("slow", very_slow as u64);
        return tally.add_problem(problem.with_values(latency_values(limits, latency, warn)));
    }
    let severity = match latency.p99_ms.unwrap_or(latency.p99_low_ms) {
        low if few || low < warn => None,
        low if low >= critical => Some(Severity::Critical),
        _ => Some(Severity::Warning),
    };
    let limit = if severity == Some(Severity::Critical) { critical } else { warn };
    let values = latency_values(limits, latency, limit);
    let message = message_for(latency, limit);
    if let Some(severity) = severity {
        return tally.add_problem(Problem::new(severity, message).with_values(values));
    }
    let may_be_critical = !few && latency.p99_high_ms.is_none_or(|high| high > critical);
    let at_worst = if may_be_critical { Severity::Critical } else { Severity::Warning };
    let missing = Reason::from(fill_template(message, &values));
    tally.add_gap(if few { missing.with_kind(ReasonKind::TooFewSamples) } else { missing }, at_worst);
}

fn message_for(latency: &SyncLatency, limit: f64) -> &'static str {
    match (latency.slowest_only, latency.p99_high_ms) {
        _ if latency.p99_ms.is_some() && latency.p99_low_ms < limit => {
            "p99 is about {estimate} (limit {limit}), from {samples} {what} {window}"
        }
        (false, Some(_)) => "p99 is {low} to {high} (limit {limit}), from {samples} {what} {window}",
        (false, None) => "p99 is above {low} (limit {limit}), from {samples} {what} {window}",
        (true, Some(_)) => {
            "the slowest of only {samples} {what} {window} took {low} to {high} (limit {limit}); at least 100 samples \
             are needed for a result"
        }
        (true, None) => {
            "the slowest of only {samples} {what} {window} took more than {low} (limit {limit}); at least 100 samples \
             are needed for a result"
        }
    }
}

fn latency_values(limits: &LatencyLimits, latency: &SyncLatency, limit: f64) -> Vec<(&'static str, Value)> {
    let mut values = vec![
        ("low", Value::Millis(latency.p99_low_ms)),
        ("samples", latency.samples.into()),
        ("what", limits.samples.into()),
        ("window", describe_window(latency.window).into()),
        ("limit", Value::Millis(limit)),
        ("mean", Value::Millis((latency.mean_ms * 100.0).round() / 100.0)),
        ("slower_than_100ms", Value::Percent(latency.over_100ms * 100.0)),
    ];
    if let Some(high) = latency.p99_high_ms {
        values.insert(1, ("high", Value::Millis(high)));
    }
    values.extend(latency.p99_ms.map(|ms| ("estimate", Value::Millis((ms * 10.0).round() / 10.0))));
    values
}

/// Over which time, as it follows a count.
pub(super) fn describe_window(window: Window) -> String {
    match window {
        Window::SinceStart { seconds: None } => "since its start".into(),
        Window::SinceStart { seconds: Some(seconds) } => {
            format!("since its start {} ago", Value::Seconds(seconds.round()).to_text())
        }
        Window::SinceLastRun { seconds } => {
            format!("since the last run {} ago", Value::Seconds(seconds.round()).to_text())
        }
        Window::SinceEarlierRun { seconds } => {
            format!("since a run {} ago", Value::Seconds(seconds.round()).to_text())
        }
        Window::LastInterval { seconds } | Window::Measured { seconds } => {
            format!("in {}", Value::Seconds(seconds.round()).to_text())
        }
    }
}
