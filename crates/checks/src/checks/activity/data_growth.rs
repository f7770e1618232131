use super::{is_doubling, judge_activity, name_top_prefix, round_rate};
use crate::facts::Facts;
use crate::facts::activity::{Activity, Gauge, MemberActivity, Topic, Usage};
use crate::finding::{Check, Family, Fix, Outcome, Problem, Remedy, Rule, Severity, Value};
use crate::policy::{Limit, Policy, Threshold};

pub(crate) const TIME_LEFT_WARN: Threshold = Threshold {
    key: "time_until_full_warn",
    default: Limit::Millis(3_600_000.0),
    source: "our own: a window of seconds says little about a later time",
};
/// Up to so many times that limit, a forecast is noted.
const NOTED_FACTOR: f64 = 24.0;
/// Less is a page now and then.
const LEAST_BYTES_PER_SECOND: f64 = 4096.0;
/// What a key takes in etcd's database beside its name and its value.
const ROW_BYTES: f64 = 100.0;
/// Pages are at least a quarter full.
const HISTORY_FACTOR: f64 = 8.0;
const LARGE_HISTORY_BYTES: f64 = (256 << 20) as f64;
const LEAST_KEYS_PER_SECOND: f64 = 10.0;
/// A smaller store may just be getting its first data.
const MANY_KEYS: f64 = 100_000.0;

pub(super) const CHECK: Check = Check {
    slug: "data-growth",
    family: Family::Activity,
    question: "Is there time before the quota, the heap or the disk is full?",
    why: "A limit that is far away now can be minutes away at the present rate. What grows can be new keys, or only \
          the history of a few.",
    runbook: Some("full-disk"),
    thresholds: &[TIME_LEFT_WARN],
    sources: &[
        "etcd: etcd_mvcc_db_total_size_in_use_in_bytes at both ends of the window",
        "ZooKeeper mntr: approximate_data_size, znode_count",
        "Consul telemetry: consul.state.kv_entries",
    ],
    rules: &[Rule::Whole {
        judge,
        remedy: Remedy {
            etcd: Fix::new(
                "Find the application that owns these keys. If it rewrites the same ones, compact the history more often \
          (--auto-compaction-retention); `quorate defrag --compact` frees it now. If it makes new ones, it has to \
          delete the old ones.",
            ),
            zookeeper: Fix::new(
                "Find the application that owns these paths: it has to delete what it no longer needs. If only the logs \
          grow, set autopurge.purgeInterval=1.",
            ),
            consul: Fix::new(
                "Find the application that owns these keys or services: it has to delete what it no longer needs.",
            ),
            vault: Fix::new(
                "Find the client that makes these entries: the audit log names it. Below sys/ they are tokens and \
                    leases: let it use its token again instead of a new login, and shorten the TTLs.",
            ),
        },
    }],
};

fn judge(facts: &Facts, policy: &Policy) -> Outcome {
    judge_activity(facts, &[Topic::Requests], |activity, tally| {
        tally.add_problems(
            find_soonest_limit(activity).and_then(|forecast| describe_forecast(&forecast, activity, policy)),
        );
        tally.add_problems(describe_history(activity));
        tally.add_problems(describe_new_keys(activity));
    })
}

pub(crate) struct Forecast<'a> {
    pub(crate) member: &'a str,
    pub(crate) limit: &'static str,
    pub(crate) bytes_per_second: f64,
    pub(crate) seconds: f64,
}

pub(crate) fn find_soonest_limit(activity: &Activity) -> Option<Forecast<'_>> {
    let forecasts = activity.list_usages().flat_map(|(member, usage)| list_forecasts(member, usage));
    forecasts.min_by(|a, b| a.seconds.total_cmp(&b.seconds))
}

fn list_forecasts<'a>(
    member: &'a MemberActivity,
    usage: &Usage,
) -> impl Iterator<Item = Forecast<'a>> + use<'a> {
    let (data, growth) = (usage.gauge(Gauge::DataBytes).unwrap_or_default(), usage.trend(Gauge::DataBytes));
    let limits = [
        ("quota", usage.gauge(Gauge::QuotaBytes).map(|quota| quota - data), growth),
        ("heap", member.process.heap_limit_bytes.map(|heap| heap as f64 - data), growth),
        (
            "disk",
            member.process.disk_free_bytes.map(|free| free as f64),
            member.process.disk_fill_bytes_per_second,
        ),
    ];
    limits.into_iter().filter_map(|(limit, room, growth)| {
        let bytes_per_second = growth.filter(|growth| *growth >= LEAST_BYTES_PER_SECOND)?;
        Some(Forecast {
            member: &member.name,
            limit,
            bytes_per_second,
            seconds: room?.max(0.0) / bytes_per_second,
        })
    })
}

fn describe_forecast(forecast: &Forecast<'_>, activity: &Activity, policy: &Policy) -> Option<Problem> {
    let severity = match forecast.seconds * 1000.0 / policy.value(&TIME_LEFT_WARN) {
        ..1.0 => Severity::Warning,
        ..NOTED_FACTOR => Severity::Info,
        _ => return None,
    };
    // What is written now says little about a store that is mostly full already.
    let stored = activity.stored.as_ref().filter(|stored| stored.covers_all()).map(|stored| &stored.keys);
    let top = match stored
        .filter(|stored| stored.total.bytes as f64 >= forecast.bytes_per_second * forecast.seconds)
    {
        Some(_) => name_top_prefix(stored, |totals| totals.bytes, "the data"),
        None => name_top_prefix(
            activity.writes.as_ref().map(|writes| &writes.keys),
            |totals| totals.bytes,
            "the written bytes",
        ),
    };
    let left = if forecast.seconds < 600.0 {
        forecast.seconds.round()
    } else {
        (forecast.seconds / 60.0).round() * 60.0
    };
    let problem =
        Problem::new(severity, "it grows by {rate} a second, so its {limit} is full in about {left}{top}")
            .with_value("rate", Value::Bytes(forecast.bytes_per_second as u64))
            .with_value("limit", forecast.limit)
            .with_value("left", Value::Seconds(left))
            .with_value("top", top);
    Some(problem.on_member(forecast.member))
}

/// Only a system with a quota keeps old values.
fn describe_history(activity: &Activity) -> Option<Problem> {
    let live = activity.stored.as_ref().filter(|stored| stored.covers_all())?.keys.total;
    let in_use = activity.find_highest(|usage| usage.gauge(Gauge::DataBytes))?;
    let quota = activity.find_highest(|usage| usage.gauge(Gauge::QuotaBytes))?;
    let needed = live.bytes as f64 + live.count as f64 * ROW_BYTES;
    let problem = Problem::new(
        Severity::Warning,
        "{in_use} of the database are in use, and its {keys} keys have only {live}: the rest is history",
    )
    .with_value("in_use", Value::Bytes(in_use as u64))
    .with_value("keys", live.count)
    .with_value("live", Value::Bytes(live.bytes));
    (in_use >= HISTORY_FACTOR * needed && in_use >= (quota / 4.0).min(LARGE_HISTORY_BYTES)).then_some(problem)
}

fn describe_new_keys(activity: &Activity) -> Option<Problem> {
    let rate = activity
        .find_highest(|usage| usage.trend(Gauge::Keys))
        .filter(|rate| *rate >= LEAST_KEYS_PER_SECOND)?;
    let keys = activity.find_highest(|usage| usage.gauge(Gauge::Keys))?;
    let written = activity.writes.as_ref().map(|writes| &writes.keys);
    let top = match written.is_some_and(|keys| keys.total.created > 0) {
        true => name_top_prefix(written, |totals| totals.created, "the new keys"),
        false => name_top_prefix(written, |totals| totals.count, "the writes"),
    };
    let severity = if keys >= MANY_KEYS || is_doubling(keys, rate, MANY_KEYS / 10.0) {
        Severity::Warning
    } else {
        Severity::Info
    };
    let problem = Problem::new(severity, "it has {keys} keys, and {rate} more each second{top}");
    Some(problem.with_value("keys", keys as u64).with_value("rate", round_rate(rate)).with_value("top", top))
}
