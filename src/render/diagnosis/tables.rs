//! The views of a diagnosis in full, as rows of text for the terminal and for the page.

use super::overview::format_rate;
use crate::facts::activity::{Activity, Counter, Gauge, LinkState, MemberActivity, ProcessUse, Usage};
use crate::value::{format_bytes, format_millis};

/// The cells are not yet escaped.
pub(in crate::render) struct Table {
    pub(in crate::render) title: &'static str,
    pub(in crate::render) header: Vec<&'static str>,
    pub(in crate::render) rows: Vec<Vec<String>>,
}

impl Table {
    /// Builds a table without the columns in which nothing is known.
    fn new<const N: usize>(
        title: &'static str,
        header: [&'static str; N],
        rows: impl IntoIterator<Item = [Option<String>; N]>,
    ) -> Table {
        let rows = Vec::from_iter(rows);
        let columns: Vec<usize> = (0..N).filter(|at| rows.iter().any(|row| row[*at].is_some())).collect();
        let pick = |row: &[Option<String>; N]| {
            columns.iter().map(|at| row[*at].clone().unwrap_or_else(|| "-".to_owned())).collect()
        };
        Table {
            title,
            header: columns.iter().map(|at| header[*at]).collect(),
            rows: rows.iter().map(pick).collect(),
        }
    }
}

pub(in crate::render) fn list_tables(activity: &Activity) -> Vec<Table> {
    let tables = [
        list_load,
        list_stages,
        list_processes,
        list_waits,
        list_files,
        list_requests,
        list_writes,
        list_stored,
        list_clients,
        list_links,
    ];
    tables.iter().map(|list| list(activity)).filter(|table| table.header.len() > 1).collect()
}

fn unless_zero(amount: u64) -> Option<u64> {
    (amount > 0).then_some(amount)
}

fn format_count(count: u64) -> Option<String> {
    unless_zero(count).map(|count| count.to_string())
}

fn format_size(bytes: f64) -> Option<String> {
    unless_zero(bytes as u64).map(format_bytes)
}

fn list_load(activity: &Activity) -> Table {
    let describe = |(member, usage): (&MemberActivity, &Usage)| {
        let level = |gauge| format_count(usage.gauge(gauge)? as u64);
        [
            Some(member.name.clone()),
            Some(format_rate(usage.count_requests_per_second())),
            usage.rate(Counter::Commits).map(format_rate),
            usage.sync_ms().map(format_millis),
            usage.rate(Counter::SentBytes).and_then(format_size),
            level(Gauge::Watches),
            level(Gauge::Sessions),
            level(Gauge::Queued),
        ]
    };
    let header = ["MEMBER", "REQUESTS/S", "COMMITS/S", "FSYNC", "SENT/S", "WATCHES", "SESSIONS", "QUEUED"];
    Table::new("Load", header, activity.list_usages().map(describe))
}

fn list_stages(activity: &Activity) -> Table {
    let mut stages: Vec<_> = activity
        .list_usages()
        .flat_map(|(member, usage)| usage.stages.iter().map(move |time| (member, time)))
        .collect();
    stages.sort_by_key(|(_, time)| time.stage);
    let rows = stages.into_iter().map(|(member, time)| {
        let peer = time.peer.as_ref().map(|peer| format!(" to {peer}")).unwrap_or_default();
        [
            Some(format!("{}{peer}", time.stage.label())),
            Some(member.name.clone()),
            Some(format_rate(time.per_second)),
            Some(format_millis(time.mean_ms)),
            time.usual_ms.map(format_millis),
        ]
    });
    Table::new("Stages of requests", ["STAGE", "MEMBER", "PER SECOND", "MEAN", "SINCE START"], rows)
}

fn list_waits(activity: &Activity) -> Table {
    let describe = |member: &MemberActivity| {
        let (process, traffic) = (&member.process, member.peer_traffic);
        [
            Some(member.name.clone()),
            process
                .cpu_wait
                .map(|wait| format!("{:.0}%, {} a turn", wait.percent, format_millis(wait.mean_ms))),
            process.collections.map(|collections| {
                format!("{:.0}%, {} full", collections.paused_percent, collections.full_count)
            }),
            traffic.map(|traffic| format_millis(traffic.round_trip_ms)),
            traffic.map(|traffic| format!("{} of {}", traffic.resent_segments, traffic.segments)),
        ]
    };
    Table::new(
        "Waits",
        ["MEMBER", "FOR A CPU", "FOR THE GC", "PEER ROUND TRIP", "PACKETS RESENT"],
        activity.members.iter().map(describe),
    )
}

pub(super) fn format_against<T>(
    used: Option<T>,
    limit: Option<T>,
    format: impl Fn(T) -> String,
) -> Option<String> {
    Some(format(used?) + &limit.map(|limit| format!(" of {}", format(limit))).unwrap_or_default())
}

pub(super) fn describe_heap(process: &ProcessUse) -> Option<String> {
    format_against(process.heap_bytes, process.heap_limit_bytes, format_bytes)
        .or_else(|| Some(format!("up to {}", format_bytes(process.heap_limit_bytes?))))
}

fn list_files(activity: &Activity) -> Table {
    let groups = activity
        .members
        .iter()
        .flat_map(|member| member.process.files.iter().map(|group| (&member.name, group)));
    let rows = groups.map(|(name, group)| {
        [group.pattern.clone(), name.clone(), group.count.to_string(), format_bytes(group.bytes)].map(Some)
    });
    Table::new("Files", ["PATTERN", "MEMBER", "FILES", "SIZE"], rows)
}

fn list_processes(activity: &Activity) -> Table {
    let describe = |MemberActivity { name, process, .. }: &MemberActivity| {
        [
            Some(name.clone()),
            format_against(process.memory_bytes, process.memory_limit_bytes, format_bytes),
            describe_heap(process),
            format_against(process.cpu_cores, process.cpu_limit_cores, |cores| format!("{cores:.2}")),
            process.throttled_percent.map(|percent| format!("{percent:.0}%")),
            format_against(process.open_files, process.open_files_limit, |files| files.to_string()),
            process.disk_bytes_per_second.and_then(format_size),
            process.restarts.and_then(format_count),
        ]
    };
    let header = ["MEMBER", "MEMORY", "HEAP", "CORES", "THROTTLED", "OPEN FILES", "TO DISK/S", "RESTARTS"];
    Table::new("Processes", header, activity.members.iter().map(describe))
}

fn list_requests(activity: &Activity) -> Table {
    let mut kinds = activity.sum_requests();
    kinds.sort_by_key(|kind| kind.is_detail);
    let rows = kinds.into_iter().map(|kind| {
        [
            Some(if kind.is_detail { format!("({})", kind.kind) } else { kind.kind }),
            Some(format_rate(kind.per_second)),
            kind.mean_ms.map(format_millis),
            kind.mean_ms.map(|_| format_millis(kind.busy_seconds * 1000.0)),
            format_size(kind.bytes_per_second),
            kind.error.map(|error| format!("{} {error}", format_rate(kind.failed_per_second))),
        ]
    });
    Table::new("Requests", ["KIND", "PER SECOND", "MEAN", "TIME/S", "BYTES/S", "FAILED/S"], rows)
}

fn list_writes(activity: &Activity) -> Table {
    let rows = activity.writes.iter().flat_map(|writes| {
        writes.keys.prefixes.iter().map(|row| {
            [
                Some(row.prefix.clone()),
                Some(format_rate(writes.per_second(row.totals.count))),
                format_size(writes.per_second(row.totals.bytes)),
                format_size(row.totals.largest_bytes as f64),
                format_count(row.totals.created),
                format_count(row.totals.deleted),
            ]
        })
    });
    Table::new("Writes", ["PREFIX", "PER SECOND", "BYTES/S", "LARGEST", "CREATED", "DELETED"], rows)
}

fn list_stored(activity: &Activity) -> Table {
    let rows = activity.stored.iter().flat_map(|stored| &stored.keys.prefixes).map(|row| {
        let totals = row.totals;
        [
            Some(row.prefix.clone()),
            format_count(totals.count),
            format_size(totals.bytes as f64),
            format_size(totals.largest_bytes as f64),
        ]
    });
    let title = match activity.stored.as_ref().map(|stored| (stored.is_complete, stored.is_estimate)) {
        Some((true, _)) => "Live data",
        Some((_, true)) => "Live data, estimated",
        _ => "Live data, as far as it could be read",
    };
    Table::new(title, ["PREFIX", "KEYS", "BYTES", "LARGEST"], rows)
}

fn list_clients(activity: &Activity) -> Table {
    let rows = activity.members.iter().flat_map(|member| {
        member.clients.iter().flat_map(|clients| &clients.addresses).map(|client| {
            let limit = client.limit.map(|limit| format!(" of {limit}")).unwrap_or_default();
            [
                Some(client.label()),
                Some(member.name.clone() + &client.port.map(|port| format!(":{port}")).unwrap_or_default()),
                Some(format!("{}{limit}", client.connections)),
                format_count(client.opened),
                client.requests_per_second.map(format_rate),
                client.watches.and_then(format_count),
                client.received_bytes_per_second.and_then(format_size),
                client.sent_bytes_per_second.and_then(format_size),
            ]
        })
    });
    Table::new(
        "Clients",
        ["CLIENT", "TO", "CONNECTIONS", "OPENED", "REQUESTS/S", "WATCHES", "IN/S", "OUT/S"],
        rows,
    )
}

fn list_links(activity: &Activity) -> Table {
    let rows = activity.members.iter().flat_map(|member| {
        member.links.iter().map(|link| {
            let state = match link.state {
                LinkState::Open => "open",
                LinkState::Refused => "refused",
                LinkState::Silent => "no answer",
                LinkState::Unreachable => "unreachable",
            };
            [member.name.as_str(), &link.peer, &link.address, state].map(|text| Some(text.to_owned()))
        })
    });
    Table::new("Connections tried between members", ["FROM", "TO", "ADDRESS", "RESULT"], rows)
}
