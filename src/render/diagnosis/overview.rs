//! Each view of a diagnosis in one line: it can show a fault that no check knows.

use super::tables::{describe_heap, format_against};
use crate::facts::activity::{Activity, Counter, Gauge, KeyTotals, KeyUse, StoredKeys};
use crate::facts::history::{History, Level, MessageGroup};
use crate::logs::abridge_message;
use crate::report::ClusterReport;
use crate::value::{format_bytes, format_count, format_millis};

/// At most this many kinds, prefixes or clients are named in one line.
const NAMED: usize = 3;
const MESSAGES: usize = 3;
const NOTICES: usize = 2;
/// A prefix with less is not named.
const LEAST_PERCENT: f64 = 10.0;

/// This threshold is in bytes per second.
const NOTED_SENT_BYTES: f64 = 100_000.0;
const NOTED_BUSY_SECONDS: f64 = 0.01;
const NOTED_DISK_BYTES: f64 = 1e6;

/// The preallocated logs of a new server take less.
const NOTED_FILE_BYTES: u64 = 100 << 20;

const NOTED_SESSIONS: f64 = 100.0;

/// Names and texts. Not yet escaped.
pub(in crate::render) fn list_lines(
    cluster: &ClusterReport,
    activity: &Activity,
) -> Vec<(&'static str, String)> {
    let lines = [
        ("requests", describe_requests(activity)),
        ("writes", describe_writes(activity)),
        ("data", describe_data(activity)),
        ("files", describe_files(activity)),
        ("clients", describe_clients(activity)),
        ("process", describe_process(activity)),
        (
            "differs",
            activity.history.as_ref().and_then(|history| Some(history.outlier.as_ref()?.evidence.clone())),
        ),
    ];
    let messages = activity.history.iter().flat_map(|history| list_messages(history, activity, cluster));
    lines.into_iter().filter_map(|(name, text)| Some((name, text?))).chain(messages).collect()
}

pub(super) fn format_rate(per_second: f64) -> String {
    if per_second >= 10.0 || per_second == 0.0 {
        format!("{:.0}", per_second.abs())
    } else {
        format!("{per_second:.1}")
    }
}

fn describe_requests(activity: &Activity) -> Option<String> {
    activity.list_usages().next()?;
    let (details, kinds): (Vec<_>, Vec<_>) =
        activity.sum_requests().into_iter().partition(|kind| kind.is_detail);
    let total = kinds.iter().fold(0.0, |sum, kind| sum + kind.per_second);
    let mut text = format!("{}/s", format_rate(total));
    let used = kinds.iter().filter(|kind| kind.per_second > 0.0).take(NAMED);
    let named: Vec<String> =
        used.map(|kind| format!("{} {}/s", kind.kind, format_rate(kind.per_second))).collect();
    if !named.is_empty() {
        text += &format!(": {}", named.join(", "));
    }
    if let Some(detail) = details.first() {
        text += &format!("; busiest path: {} {}/s", detail.kind, format_rate(detail.per_second));
    }
    let sent: f64 = activity.list_usages().filter_map(|(_, usage)| usage.rate(Counter::SentBytes)).sum();
    if sent >= NOTED_SENT_BYTES {
        text += &format!("; answers of {}/s", format_bytes(sent as u64));
    }
    // etcd times only how long a member applies a write, and before 3.6 no read.
    let busiest = kinds
        .iter()
        .filter(|kind| kind.busy_seconds >= NOTED_BUSY_SECONDS)
        .max_by(|a, b| a.busy_seconds.total_cmp(&b.busy_seconds));
    if let Some((kind, mean)) = busiest.and_then(|kind| Some((&kind.kind, kind.mean_ms?))) {
        text += &format!("; of the timed kinds, {kind} takes most time, {} each", format_millis(mean));
    }
    Some(text)
}

/// The prefix with most of the count, and that with most of the bytes.
fn name_prefixes(keys: &KeyUse, counted: &str) -> String {
    let find = |amount: fn(&KeyTotals) -> u64| {
        keys.find_top(amount).filter(|(_, percent)| *percent >= LEAST_PERCENT)
    };
    match (find(|totals| totals.count), find(|totals| totals.bytes)) {
        (Some((one, count)), Some((other, bytes))) if one == other => {
            format!("; {} has {count}% of the {counted} and {bytes}% of the bytes", one.prefix)
        }
        (by_count, by_bytes) => [(by_count, counted), (by_bytes, "bytes")]
            .into_iter()
            .filter_map(|(top, what)| {
                top.map(|(top, percent)| format!("; {} has {percent}% of the {what}", top.prefix))
            })
            .collect(),
    }
}

fn describe_writes(activity: &Activity) -> Option<String> {
    let (count, bytes) = activity.find_write_rates();
    let bytes = bytes.map(|bytes| format!(", {}/s", format_bytes(bytes as u64))).unwrap_or_default();
    let prefixes = match &activity.writes {
        _ if count? == 0.0 => return Some("none".to_owned()),
        Some(writes) if writes.keys.total.count == 0 => "; they change no key".to_owned(),
        Some(writes) => name_prefixes(&writes.keys, "writes"),
        None => String::new(),
    };
    Some(format!("{}/s{bytes}{prefixes}", format_rate(count?)))
}

fn describe_data(activity: &Activity) -> Option<String> {
    let highest = |gauge| activity.find_highest(|usage| usage.gauge(gauge)).map(|amount| amount as u64);
    let live =
        activity.stored.as_ref().filter(|stored| stored.is_complete).map(|stored| stored.keys.total.bytes);
    let mut parts = Vec::from_iter(highest(Gauge::Keys).map(|keys| format_count(keys, "key")));
    parts.extend(highest(Gauge::Services).map(|services| format_count(services, "service instance")));
    match highest(Gauge::FileBytes).zip(highest(Gauge::DataBytes)) {
        Some((file, in_use)) => {
            parts.extend(live.map(|live| format!("{} live", format_bytes(live))));
            parts.push(format!("{} with history, in a file of {}", format_bytes(in_use), format_bytes(file)));
        }
        None => parts.extend(highest(Gauge::DataBytes).or(live).map(format_bytes)),
    }
    let prefixes =
        activity.stored.as_ref().map(|stored| name_stored(stored, highest(Gauge::Keys))).unwrap_or_default();
    (!parts.is_empty()).then(|| parts.join(", ") + &prefixes)
}

/// Shares of a part of the data would be false.
fn name_stored(stored: &StoredKeys, keys: Option<u64>) -> String {
    match (stored.covers_all(), stored.keys.find_top(|totals| totals.count)) {
        // Prefixes in parentheses do not belong to the key-value store.
        (true, Some((top, _))) if top.prefix.starts_with('(') => name_prefixes(&stored.keys, "records"),
        (true, _) => name_prefixes(&stored.keys, "keys"),
        (false, Some((top, _)))
            if top.totals.count as f64 * 100.0 >= keys.unwrap_or_default() as f64 * LEAST_PERCENT =>
        {
            format!("; {} has at least {}", top.prefix, format_count(top.totals.count, "key"))
        }
        (false, _) => String::new(),
    }
}

fn describe_files(activity: &Activity) -> Option<String> {
    let largest = activity.members.iter().filter_map(|member| Some((member, member.process.files.first()?)));
    let (member, group) =
        largest.max_by_key(|(_, group)| group.bytes).filter(|(_, group)| group.bytes >= NOTED_FILE_BYTES)?;
    let free = member
        .process
        .disk_free_bytes
        .map(|free| format!("; {} is free", format_bytes(free)))
        .unwrap_or_default();
    let files = format_count(group.count, "file");
    Some(format!("{} takes {} in {files} on {}{free}", group.pattern, format_bytes(group.bytes), member.name))
}

fn describe_clients(activity: &Activity) -> Option<String> {
    let known: Vec<_> =
        activity.members.iter().filter_map(|member| Some((&member.name, member.clients.as_ref()?))).collect();
    let sum = |gauge| activity.list_usages().filter_map(|(_, usage)| usage.gauge(gauge)).sum::<f64>() as u64;
    let connections = known.iter().fold(0_u64, |sum, (_, clients)| sum.saturating_add(clients.connections));
    let mut parts = Vec::from_iter((!known.is_empty()).then(|| format_count(connections, "connection")));
    parts.extend(
        Some(sum(Gauge::Watches))
            .filter(|watches| *watches > 0)
            .map(|watches| format_count(watches, "watch")),
    );
    let sessions = activity
        .find_highest(|usage| usage.gauge(Gauge::Sessions))
        .filter(|sessions| *sessions >= NOTED_SESSIONS);
    parts.extend(sessions.map(|sessions| format!("{sessions:.0} leases or sessions")));
    let mut text = Some(parts.join(", ")).filter(|text| !text.is_empty())?;
    let all = || {
        known
            .iter()
            .flat_map(|(member, clients)| clients.addresses.iter().map(move |client| (member, client)))
    };
    if let Some((member, most)) =
        all().max_by_key(|(_, client)| client.connections).filter(|(_, client)| client.connections > 0)
    {
        text +=
            &format!("; {} has {} to {member}", most.label(), format_count(most.connections, "connection"));
    }
    let rates = all()
        .filter_map(|(_, client)| Some((client, client.requests_per_second.filter(|rate| *rate >= 1.0)?)));
    if let Some((client, rate)) = rates.max_by(|a, b| a.1.total_cmp(&b.1)) {
        text += &format!("; {} sends {} requests/s", client.label(), format_rate(rate));
    }
    Some(text)
}

fn describe_process(activity: &Activity) -> Option<String> {
    let member = activity
        .members
        .iter()
        .max_by_key(|member| member.process.memory_bytes.or(member.process.heap_bytes))?;
    let process = &member.process;
    let memory = format_against(process.memory_bytes, process.memory_limit_bytes, format_bytes);
    let amount = match (memory, describe_heap(process)) {
        (Some(memory), Some(heap)) => format!("{memory} (heap {heap})"),
        (Some(memory), None) => memory,
        (None, heap) => format!("a heap of {}", heap?),
    };
    let mut text = format!("{} uses {amount}", member.name);
    let cores = activity.members.iter().filter_map(|member| Some((&member.name, member.process.cpu_cores?)));
    if let Some((name, cores)) = cores.max_by(|a, b| a.1.total_cmp(&b.1)) {
        text += &if *name == member.name {
            format!(" and {cores:.2} cores")
        } else {
            format!(", {name} {cores:.2} cores")
        };
    }
    if let Some(bytes) = member.process.disk_bytes_per_second.filter(|bytes| *bytes >= NOTED_DISK_BYTES) {
        text += &format!("; {} writes {}/s to its disks", member.name, format_bytes(bytes as u64));
    }
    Some(text)
}

/// Warnings, then the most frequent notices. Without those of a start, and those that a finding quotes.
fn list_messages(
    history: &History,
    activity: &Activity,
    cluster: &ClusterReport,
) -> Vec<(&'static str, String)> {
    let is_unusual =
        |group: &&MessageGroup| !group.routine && !history.is_part_of_start(group, activity.began_at);
    let warnings = history.messages.iter().filter(is_unusual).take(MESSAGES).map(|group| ("log", group));
    let notices = history.notices.iter().filter(is_unusual).take(NOTICES).map(|group| ("often", group));
    let described = warnings.chain(notices).filter_map(|(name, group)| {
        let message = abridge_message(&group.example);
        let members = Vec::from_iter(group.members.keys().map(String::as_str)).join(", ");
        let last = group
            .last
            .filter(|_| group.level > Level::Info)
            .map(|last| format!(", last at {}", last.strftime("%T")))
            .unwrap_or_default();
        let count = if group.count == 1 { "once".to_owned() } else { format!("{} times", group.count) };
        let is_quoted = cluster.findings.iter().any(|finding| finding.summary.ends_with(&message));
        (!is_quoted).then(|| (name, format!("{message} ({count} on {members}{last})")))
    });
    described.collect()
}
