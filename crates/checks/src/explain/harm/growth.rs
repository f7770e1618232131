//! What fills up: the quota, the heap, the memory, a disk, and the tables of watches and leases.

use crate::checks::{TIME_UNTIL_FULL, find_soonest_limit, is_doubling};
use crate::explain::answer::{Harm, HarmKind, Symptom};
use crate::explain::evidence::Evidence;
use crate::explain::words::{format_size, format_wait};
use crate::facts::activity::{Gauge, MemberActivity};
use crate::facts::history::{EventKind, SignKind};
use crate::facts::parse_alarm;

/// The same threshold as in the check `db-quota`.
const NEAR_QUOTA: f64 = 0.8;
const NEAR_LIMIT: f64 = 0.9;
/// A large disk has enough room with less than a tenth free.
const ROOMY_BYTES: u64 = 2 << 30;
/// What a znode takes in the heap beside its path and its value, with its entries in two maps.
const ZNODE_BYTES: f64 = 350.0;
const MUCH_COLLECTING_PERCENT: f64 = 10.0;
/// Applications that start set up fewer. With a named symptom, a tenth of it counts.
const LEAST_PILE: f64 = 2000.0;

pub(in crate::explain) fn list_harms(evidence: &Evidence<'_>) -> Vec<Harm> {
    let full = [describe_quota(evidence), describe_heap(evidence), describe_disk(evidence)];
    let mut harms: Vec<Harm> = full.into_iter().flatten().collect();
    if harms.is_empty() {
        harms.extend(describe_forecast(evidence));
        harms.extend(describe_size(evidence));
    }
    harms.extend(describe_memory(evidence));
    harms.extend(describe_pile(HarmKind::Watches, Gauge::Watches, "watches", &["watchers"], evidence));
    harms.extend(describe_pile(
        HarmKind::Leases,
        Gauge::Sessions,
        "leases or sessions",
        &["leases", "lease-count"],
        evidence,
    ));
    harms
}

fn describe_quota(evidence: &Evidence<'_>) -> Option<Harm> {
    let sizes = evidence.activity.list_usages().filter_map(|(member, usage)| {
        Some((member, usage.gauge(Gauge::FileBytes)?, usage.gauge(Gauge::QuotaBytes)?))
    });
    let (member, file, quota) = sizes.max_by(|a, b| (a.1 / a.2).total_cmp(&(b.1 / b.2)))?;
    let statuses = evidence
        .facts
        .iter()
        .filter_map(|facts| Some(facts.native.etcd()?.responding_members(&facts.common)))
        .flatten();
    let has_alarm = statuses
        .flat_map(|(_, status)| &status.errors)
        .filter_map(|error| parse_alarm(error))
        .any(|(_, alarm)| alarm == "NOSPACE");
    let outcome = if has_alarm { ", and writes are refused" } else { "" };
    let summary =
        format!("The database takes {} of its quota of {}{outcome}.", format_size(file), format_size(quota));
    let percent = if has_alarm { 100.0 } else { (file / quota * 100.0).round() };
    (has_alarm || file >= quota * NEAR_QUOTA)
        .then(|| Harm::new(HarmKind::Quota, summary, percent, "percent").on_members([&member.name]))
}

/// The part of a JVM's heap that its znodes need.
pub(in crate::explain) fn estimate_tree_share(member: &MemberActivity) -> Option<f64> {
    let usage = member.usage.as_ref()?;
    let bytes = usage.gauge(Gauge::Keys)? * ZNODE_BYTES + usage.gauge(Gauge::DataBytes).unwrap_or_default();
    Some(bytes / member.process.heap_limit_bytes.filter(|limit| *limit > 0)? as f64)
}

/// What is in use includes garbage, so it counts only with the size of the tree, or with the work of the collector.
pub(in crate::explain) fn has_full_heap(member: &MemberActivity) -> bool {
    let process = &member.process;
    let is_used = |used: Option<u64>, limit: Option<u64>, share: f64| {
        used.zip(limit).is_some_and(|(used, limit)| used as f64 >= limit as f64 * share)
    };
    let collections = process.collections.unwrap_or_default();
    let is_old_full = is_used(collections.old_bytes, collections.old_limit_bytes, NEAR_LIMIT);
    let has_large_tree = estimate_tree_share(member) >= Some(0.6);
    collections.paused_percent >= MUCH_COLLECTING_PERCENT && collections.full_count > 0
        || is_old_full && (collections.full_count > 0 || has_large_tree)
        || has_large_tree && is_used(process.heap_bytes, process.heap_limit_bytes, 0.7)
}

fn describe_heap(evidence: &Evidence<'_>) -> Option<Harm> {
    let Some(member) = evidence.list_members().find(|member| has_full_heap(member)) else {
        let lines = evidence.add_up_signs(&[SignKind::OutOfHeap])?;
        let harm = Harm::new(HarmKind::Heap, "The JVM ran out of heap.".to_owned(), 100.0, "percent");
        return Some(harm.on_members(&lines.members).during(evidence.to_span(lines.period)));
    };
    let limit = member
        .process
        .heap_limit_bytes
        .map(|limit| format!(" of {}", format_size(limit as f64)))
        .unwrap_or_default();
    let paused = member
        .process
        .collections
        .map(|collections| collections.paused_percent)
        .filter(|percent| *percent >= 1.0);
    let outcome =
        paused.map(|percent| format!(", and collections stop it {percent}% of the time")).unwrap_or_default();
    let summary = format!("The heap{limit} of {} is nearly full{outcome}.", member.name);
    let full = evidence.list_members().filter(|member| has_full_heap(member));
    Some(
        Harm::new(HarmKind::Heap, summary, NEAR_LIMIT * 100.0, "percent")
            .on_members(full.map(|member| &member.name)),
    )
}

pub(in crate::explain) fn is_near_memory_limit(member: &MemberActivity) -> bool {
    let memory = member.process.memory_bytes.zip(member.process.memory_limit_bytes);
    memory.is_some_and(|(used, limit)| used as f64 >= limit as f64 * NEAR_LIMIT)
}

pub(in crate::explain) fn was_just_killed_for_memory(
    member: &MemberActivity,
    evidence: &Evidence<'_>,
) -> bool {
    member.process.was_out_of_memory
        && (member.log_command.is_none()
            || evidence.list_events(&[EventKind::Start]).any(|start| start.member == member.name))
}

fn describe_memory(evidence: &Evidence<'_>) -> Option<Harm> {
    let is_tight = |member: &&MemberActivity| {
        is_near_memory_limit(member) || was_just_killed_for_memory(member, evidence)
    };
    let is_asked = evidence.is_named(Symptom::Memory) || evidence.find_failure("memory-use").is_some();
    let largest =
        || evidence.list_members().max_by_key(|member| member.process.memory_bytes).filter(|_| is_asked);
    let member = evidence.list_members().find(is_tight).or_else(largest)?;
    let (used, limit) = (
        member.process.memory_bytes.map(|used| used as f64),
        member.process.memory_limit_bytes.map(|limit| limit as f64),
    );
    let allowed = limit.map(|limit| format!("; its limit is {}", format_size(limit))).unwrap_or_default();
    let (summary, percent) = match was_just_killed_for_memory(member, evidence) {
        true => (format!("{} was killed for lack of memory{allowed}.", member.name), 100.0),
        false => (
            format!("{} uses {} of memory{allowed}.", member.name, format_size(used?)),
            (used? / limit.unwrap_or(f64::MAX) * 100.0).round(),
        ),
    };
    Some(Harm::new(HarmKind::Memory, summary, percent, "percent").on_members([&member.name]))
}

fn describe_disk(evidence: &Evidence<'_>) -> Option<Harm> {
    let disks = evidence.list_members().filter_map(|member| {
        Some((member, member.process.disk_free_bytes?, member.process.disk_total_bytes?))
    });
    let mut full = disks.filter(|(_, free, total)| {
        *free < ROOMY_BYTES && (*free as f64) < *total as f64 * (1.0 - NEAR_LIMIT)
    });
    let Some((member, free, total)) = full.next() else {
        let is_of_audit = evidence.list_signs(&[SignKind::AuditFailed]).next().is_some();
        let lines = evidence.add_up_signs(&[SignKind::OutOfSpace]).filter(|_| !is_of_audit)?;
        let harm = Harm::new(HarmKind::Disk, "A write failed on a full disk.".to_owned(), 100.0, "percent");
        return Some(harm.on_members(&lines.members).during(evidence.to_span(lines.period)));
    };
    let summary = format!(
        "The disk of {} has only {} of {} free.",
        member.name,
        format_size(free as f64),
        format_size(total as f64)
    );
    Some(
        Harm::new(HarmKind::Disk, summary, (100.0 - free as f64 / total as f64 * 100.0).round(), "percent")
            .on_members([&member.name]),
    )
}

fn describe_forecast(evidence: &Evidence<'_>) -> Option<Harm> {
    let forecast = find_soonest_limit(evidence.activity)
        .filter(|forecast| forecast.seconds * 1000.0 < evidence.policy.value(&TIME_UNTIL_FULL))?;
    let left = format_wait((forecast.seconds / 60.0).ceil() * 60_000.0);
    let summary = format!(
        "{} grows by {} a second, so its {} is full in about {left}.",
        forecast.member,
        format_size(forecast.bytes_per_second),
        forecast.limit
    );
    Some(
        Harm::new(HarmKind::Growth, summary, forecast.seconds.round(), "seconds left")
            .on_members([forecast.member]),
    )
}

fn describe_size(evidence: &Evidence<'_>) -> Option<Harm> {
    let measure = |member: &MemberActivity| {
        let files =
            member.process.files.iter().map(|group| group.bytes as f64).reduce(|sum, bytes| sum + bytes);
        let usage = member.usage.as_ref();
        files.or_else(|| usage?.gauge(Gauge::FileBytes)).or_else(|| usage?.gauge(Gauge::DataBytes))
    };
    let is_asked = evidence.is_named(Symptom::Growth)
        || ["disk-use", "store-size"].iter().any(|check| evidence.find_failure(check).is_some());
    let sizes =
        evidence.list_members().filter(|_| is_asked).filter_map(|member| Some((member, measure(member)?)));
    let (member, bytes) = sizes.max_by(|a, b| a.1.total_cmp(&b.1))?;
    Some(
        Harm::new(
            HarmKind::Size,
            format!("The files of {} take {}.", member.name, format_size(bytes)),
            bytes,
            "bytes",
        )
        .on_members([&member.name]),
    )
}

/// The member with the most, their number, and how many more it gets in a second.
pub(in crate::explain) fn find_pile<'a>(
    gauge: Gauge,
    evidence: &Evidence<'a>,
) -> Option<(&'a MemberActivity, f64, f64)> {
    let piles = evidence.activity.list_usages().filter_map(|(member, usage)| {
        Some((member, usage.gauge(gauge)?, usage.trend(gauge).unwrap_or_default()))
    });
    piles.max_by(|a, b| a.1.total_cmp(&b.1))
}

fn describe_pile(
    kind: HarmKind,
    gauge: Gauge,
    noun: &str,
    checks: &[&str],
    evidence: &Evidence<'_>,
) -> Option<Harm> {
    let (member, level, growth) = find_pile(gauge, evidence)?;
    let is_named = evidence.is_named(Symptom::Memory) || evidence.is_named(Symptom::Growth);
    let is_leak = is_doubling(level, growth, if is_named { LEAST_PILE / 10.0 } else { LEAST_PILE });
    let is_large = level >= LEAST_PILE && checks.iter().any(|check| evidence.find_failure(check).is_some());
    let more = if growth >= 1.0 { format!(", and {growth:.0} more each second") } else { String::new() };
    let summary = format!("{} has {level:.0} {noun}{more}.", member.name);
    (is_leak || is_large).then(|| Harm::new(kind, summary, level, "count").on_members([&member.name]))
}
