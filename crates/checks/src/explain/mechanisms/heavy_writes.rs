//! A client writes more than a coordination service is meant for.

use crate::checks::find_soonest_limit;
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::words::{format_size, name_client};
use crate::facts::activity::KeyTotals;

/// The same threshold as in the check `write-load`.
const MUCH_BYTES: f64 = (1 << 20) as f64;
const MANY_WRITES: f64 = 1000.0;

/// Bytes in a second.
pub(super) fn find_heavy_rate(evidence: &Evidence<'_>) -> Option<f64> {
    evidence.activity.find_write_rates().1.filter(|bytes| *bytes >= MUCH_BYTES)
}

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let (count, bytes) = evidence.activity.find_write_rates();
    let (count, bytes) = (count?, bytes.unwrap_or_default());
    let is_heavy = bytes >= MUCH_BYTES || count >= MANY_WRITES;
    let growth =
        find_soonest_limit(evidence.activity).filter(|_| evidence.find_harm(HarmKind::Growth).is_some());
    if !is_heavy && growth.is_none() {
        return None;
    }
    let (amount, what): (fn(&KeyTotals) -> u64, _) = match count >= MANY_WRITES && bytes < MUCH_BYTES {
        true => (|totals| totals.count, "writes"),
        false => (|totals| totals.bytes, "bytes"),
    };
    let top = evidence
        .activity
        .writes
        .as_ref()
        .and_then(|writes| writes.keys.find_top(amount))
        .filter(|(_, percent)| *percent >= 50.0);
    let client = evidence
        .find_busiest_client(|client| client.received_bytes_per_second)
        .filter(|(_, received)| 2.0 * received >= bytes)
        .map(|(client, _)| client);
    let place = top.map(|(top, _)| format!(" to {}", top.prefix)).unwrap_or_default();
    let share =
        top.map(|(_, percent)| format!(", and that prefix has {percent}% of the {what}")).unwrap_or_default();
    // Ten times as much is too much for a sound disk as well.
    let load = (bytes / MUCH_BYTES).max(count / MANY_WRITES);
    let strain: f64 = if load >= 10.0 {
        0.95
    } else if is_heavy {
        0.55
    } else {
        0.0
    };
    let explanation =
        Explanation::new("heavy-writes", format!("{} writes too much{place}", name_client(client.as_ref())))
            .by_client(client)
            .about(top.map(|(top, _)| &top.prefix))
            .because(format!("There are {count:.0} writes and {} a second{share}.", format_size(bytes)))
            // A write takes more room than its bytes: in pages that are half full, and in the log.
            .explaining(
                HarmKind::Growth,
                growth.map_or(0.0, |forecast| 4.0 * bytes / forecast.bytes_per_second),
            )
            .explaining_all([
                (HarmKind::Slow, strain),
                (HarmKind::Memory, strain.min(0.5)),
                (HarmKind::Heap, strain.min(0.65)),
                (HarmKind::MemberOut, strain - 0.2),
            ])
            .absorbing(&["write-load", "data-growth"]);
    Some(explanation.advising(
        "Stop that client, or make it write less often.",
        "Write only what has changed, and keep large or busy data in a database.",
        "`quorate diagnose -v` lists the writes by prefix, and the bytes by client.",
    ))
}
