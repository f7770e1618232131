//! Clients that wait: by the timers of the window, and by the logs.

use crate::checks::SLOW_REQUEST;
use crate::explain::answer::{Harm, HarmKind, Span, Symptom};
use crate::explain::evidence::{Evidence, Period, SignTotals, count_seconds, find_period, overlaps};
use crate::explain::words::{describe_usual, format_wait, join_names};
use crate::facts::QuorumRead;
use crate::facts::activity::{Counter, Stage, Usage};
use crate::facts::history::{EventKind, Sign, SignKind};
use crate::quorum::{QuorumState, assess_quorum};
use crate::value::format_count;

/// etcd logs a trace for each slow request. With fewer levels, or before 3.5, only some of them appear, as `SlowRequest`.
const TRACED: [SignKind; 4] =
    [SignKind::CommitWait, SignKind::QuorumWait, SignKind::DatabaseWait, SignKind::LargeRead];
/// Slow requests with a longer time between them are separate spells.
const SPELL_GAP_SECONDS: f64 = 30.0;
/// Healthy clusters have a slow request now and then. A spell is harm with so many, or with one of `LONG_WAIT_MS`.
const LEAST_REQUESTS: u64 = 10;
const LONG_WAIT_MS: f64 = 1000.0;
/// One slow request says nothing about the others.
const LEAST_TIMED: f64 = 3.0;
/// A detail, such as a mount of Vault, must take this many times the limit: its work can be a password hash or a new key.
const MOUNT_FACTOR: f64 = 5.0;

/// What the timers show.
struct Timed {
    subject: String,
    ms: f64,
    usual_ms: Option<f64>,
    member: String,
}

pub(super) fn list_harms(evidence: &Evidence<'_>) -> Vec<Harm> {
    let timed = find_timed(evidence);
    let mut spells = list_spells(evidence);
    let is_present = |spell: &Vec<&Sign>| {
        spell.iter().any(|sign| count_seconds(sign.last, evidence.activity.began_at) <= SPELL_GAP_SECONDS)
    };
    let present = spells
        .pop_if(|spell| is_present(spell))
        .and_then(SignTotals::add_up)
        .filter(|spell| timed.is_some() || is_harmful(spell, evidence));
    spells.retain(|spell| {
        SignTotals::add_up(spell.iter().copied()).is_some_and(|spell| is_harmful(&spell, evidence))
    });
    let earlier = SignTotals::add_up(spells.concat())
        .map(|logged| describe_logged(HarmKind::SlowEarlier, &logged).during(Span::between(logged.period)));
    let now = match (present, timed) {
        (Some(logged), timed) => {
            let span = evidence.to_span(logged.period);
            Some(describe_logged(HarmKind::Slow, &logged).during(if timed.is_some() {
                span.join(Span::NOW)
            } else {
                span
            }))
        }
        (None, timed) => timed.map(|timed| describe_timed(&timed)).or_else(|| describe_silence(evidence)),
    };
    let mut harms = Vec::from_iter(now.into_iter().chain(earlier));
    harms.extend(
        describe_stalls(evidence)
            .filter(|stalls| harms.iter().all(|harm| harm.kind != stalls.kind && !covers(harm, stalls))),
    );
    harms
}

fn covers(harm: &Harm, stalls: &Harm) -> bool {
    harm.span.goes_on() && harm.span.since.is_some_and(|since| Some(since) <= stalls.span.ended_at)
}

fn is_harmful(spell: &SignTotals<'_>, evidence: &Evidence<'_>) -> bool {
    spell.count >= LEAST_REQUESTS || spell.worst_ms >= LONG_WAIT_MS || evidence.is_named(Symptom::Slow)
}

/// Each slow request once.
fn list_waits<'a>(evidence: &Evidence<'a>) -> Vec<&'a Sign> {
    let traced: Vec<&Sign> = evidence.list_signs(&TRACED).collect();
    let is_traced = |slow: &Sign| {
        traced.iter().any(|trace| {
            trace.member == slow.member && overlaps(Period::from_sign(trace), Period::from_sign(slow), 0.0)
        })
    };
    let others = evidence.list_signs(&[SignKind::SlowRequest]).filter(|slow| !is_traced(slow));
    others.chain(traced.iter().copied()).collect()
}

fn list_spells<'a>(evidence: &Evidence<'a>) -> Vec<Vec<&'a Sign>> {
    let mut waits = list_waits(evidence);
    waits.sort_by_key(|sign| sign.first);
    let (mut spells, mut end) = (Vec::<Vec<&Sign>>::new(), None);
    for sign in waits {
        match spells
            .last_mut()
            .filter(|_| end.is_some_and(|end| count_seconds(end, sign.first) <= SPELL_GAP_SECONDS))
        {
            Some(spell) => spell.push(sign),
            None => spells.push(vec![sign]),
        }
        end = end.max(Some(sign.last));
    }
    spells
}

fn describe_logged(kind: HarmKind, logged: &SignTotals<'_>) -> Harm {
    let mean_ms = logged.total_ms / logged.count.max(1) as f64;
    let summary = match logged.count {
        1 => format!("A request took {}.", format_wait(mean_ms)),
        count => format!(
            "{} were slow: {} on average, up to {}.",
            format_count(count, "request"),
            format_wait(mean_ms),
            format_wait(logged.worst_ms)
        ),
    };
    Harm::new(kind, summary, mean_ms.round(), "ms").on_members(&logged.members)
}

fn describe_timed(timed: &Timed) -> Harm {
    let summary =
        format!("{} {}{}.", timed.subject, format_wait(timed.ms), describe_usual(timed.usual_ms, timed.ms));
    Harm::new(HarmKind::Slow, summary, timed.ms, "ms").on_members([&timed.member])
}

/// Servers can be so slow that they give neither their timers nor the state of their quorum.
fn describe_silence(evidence: &Evidence<'_>) -> Option<Harm> {
    let facts = &evidence.facts?.common;
    let waits = facts.members.iter().filter_map(|member| match member.quorum_read.known()? {
        QuorumRead::Failed { after_ms, .. } if *after_ms >= LONG_WAIT_MS / 4.0 => {
            Some((member.label(), *after_ms))
        }
        QuorumRead::Failed { .. } | QuorumRead::Served { .. } => None,
    });
    let (members, waits): (Vec<String>, Vec<f64>) = waits.unzip();
    let ms =
        waits.into_iter().reduce(f64::max).filter(|_| assess_quorum(facts).state == QuorumState::Unknown)?;
    Some(
        Harm::new(HarmKind::Slow, format!("A read got no answer within {}.", format_wait(ms)), ms, "ms")
            .on_members(members),
    )
}

fn find_timed(evidence: &Evidence<'_>) -> Option<Timed> {
    let limit = if evidence.is_named(Symptom::Slow) { 0.0 } else { evidence.policy.value(&SLOW_REQUEST) };
    let all = evidence.activity.list_usages().flat_map(|(member, usage)| {
        list_timers(usage, limit).into_iter().map(|(subject, ms, usual_ms)| Timed {
            subject,
            ms,
            usual_ms,
            member: member.name.clone(),
        })
    });
    all.filter(|timed| timed.ms >= limit).max_by(|a, b| a.ms.total_cmp(&b.ms))
}

fn list_timers(usage: &Usage, limit: f64) -> Vec<(String, f64, Option<f64>)> {
    // A server that stalls finishes few requests.
    let is_enough =
        |per_second: f64, ms: f64| (per_second * usage.seconds).round() >= LEAST_TIMED || ms >= LONG_WAIT_MS;
    let stages = [
        (Stage::Write, "Writes take"),
        (Stage::Read, "Reads take"),
        (Stage::Request, "Requests take"),
        (Stage::Dns, "DNS queries take"),
    ];
    let whole = stages.into_iter().filter_map(|(stage, subject)| {
        let time = usage.find_stage(stage).filter(|time| is_enough(time.per_second, time.mean_ms))?;
        Some((subject.to_owned(), time.mean_ms, time.usual_ms))
    });
    let kinds = usage.requests.iter().filter_map(|kind| {
        let ms = kind.mean_ms.filter(|ms| {
            is_enough(kind.busy_seconds * 1000.0 / ms, *ms)
                && (!kind.is_detail || *ms >= MOUNT_FACTOR * limit)
        })?;
        Some((format!("Requests of the kind \"{}\" take", kind.kind), ms, None))
    });
    let mut timers: Vec<_> = kinds.chain(whole).collect();
    // Before 3.7, etcd times no whole request.
    if usage.find_stage(Stage::Write).is_none() && usage.rate(Counter::SlowRequests).is_some() {
        let usual_ms = usage.find_stage(Stage::Sync).and_then(|sync| sync.usual_ms);
        let sync_ms =
            usage.sync_ms().filter(|ms| is_enough(usage.rate(Counter::Syncs).unwrap_or_default(), *ms));
        timers.extend(sync_ms.map(|ms| ("Writes take at least".to_owned(), ms, usual_ms)));
        let slow = usage
            .rate(Counter::SlowRequests)
            .map(|rate| (rate * usage.seconds).round())
            .filter(|count| *count >= LEAST_TIMED);
        timers.extend(slow.map(|count| (format!("{count} requests took more than"), 100.0, None)));
    }
    timers
}

/// The other systems log no slow request, but their clients wait for as long as a server stands still.
fn describe_stalls(evidence: &Evidence<'_>) -> Option<Harm> {
    let stalls: Vec<_> = evidence.list_events(&[EventKind::DiskStall, EventKind::Pause]).collect();
    let worst_ms = stalls.iter().filter_map(|stall| stall.worst_ms).reduce(f64::max)?;
    let span = evidence.to_span(Period {
        first: stalls.iter().map(|stall| find_period(stall).first).min()?,
        last: stalls.iter().map(|stall| stall.until).max()?,
    });
    let members: std::collections::BTreeSet<&String> = stalls.iter().map(|stall| &stall.member).collect();
    let summary = format!("Clients of {} waited up to {}.", join_names(&members), format_wait(worst_ms));
    let kind = if span.goes_on() { HarmKind::Slow } else { HarmKind::SlowEarlier };
    Some(Harm::new(kind, summary, worst_ms, "ms").on_members(members).during(span))
}

pub(in crate::explain) fn is_part_of(period: Period, harm: &Harm) -> bool {
    harm.span.since.is_some_and(|since| period.last >= since)
        && harm.span.ended_at.is_none_or(|end| period.first <= end)
}

/// The share of the harm's logged waiting time that is within `periods`. Without logged waits, its stalls are used.
pub(in crate::explain) fn find_share_within(periods: &[Period], harm: &Harm, evidence: &Evidence<'_>) -> f64 {
    /// The requests that have queued up need a moment.
    const MARGIN_SECONDS: f64 = 2.0;
    let mut waits: Vec<(Period, f64)> =
        list_waits(evidence).iter().map(|sign| (Period::from_sign(sign), sign.total_ms)).collect();
    if !waits.iter().any(|(period, _)| is_part_of(*period, harm)) {
        let stalls = evidence.list_events(&[EventKind::DiskStall, EventKind::Pause]);
        waits = stalls
            .map(|stall| (find_period(stall), stall.count as f64 * stall.worst_ms.unwrap_or_default()))
            .collect();
    }
    waits.retain(|(period, _)| is_part_of(*period, harm));
    let count_covered = |(wait, ms): &(Period, f64)| {
        let near = periods.iter().filter(|period| overlaps(**period, *wait, MARGIN_SECONDS));
        let covered: f64 = near.map(|period| period.to_seconds() + 2.0 * MARGIN_SECONDS).sum();
        ms * (covered / wait.to_seconds().max(0.001)).min(1.0)
    };
    waits.iter().map(count_covered).sum::<f64>() / waits.iter().map(|(_, ms)| ms).sum::<f64>().max(1.0)
}

/// Returns this step's share of the time in the traces of this harm.
pub(in crate::explain) fn find_share_of_step(kind: SignKind, harm: &Harm, evidence: &Evidence<'_>) -> f64 {
    let sum = |kinds: &[SignKind]| -> f64 {
        evidence
            .list_signs(kinds)
            .filter(|sign| is_part_of(Period::from_sign(sign), harm))
            .map(|sign| sign.total_ms)
            .sum()
    };
    sum(&[kind]) / sum(&TRACED).max(1.0)
}
