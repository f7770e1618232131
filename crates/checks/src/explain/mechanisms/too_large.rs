//! A request or an answer is larger than the other side takes.

use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::{Evidence, SignTotals};
use crate::explain::harm::refusals;
use crate::explain::words::{format_size, name_client};
use crate::facts::BackendKind;
use crate::facts::history::SignKind;

/// A tenth of etcd's default limit.
const LARGE_REQUEST_BYTES: f64 = 150_000.0;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let lines = evidence.add_up_signs(&[SignKind::TooLarge]);
    if let Some(bytes) = refusals::find_large_answer(evidence).filter(|_| lines.is_none()) {
        return Some(explain_answer(bytes, evidence));
    }
    let rejected = evidence
        .activity
        .sum_requests()
        .into_iter()
        .find(|kind| refusals::classify_error(kind) == Some(HarmKind::TooLarge));
    let sender = rejected.as_ref().and_then(|kind| {
        let (client, bytes) = evidence.find_busiest_client(|client| client.received_bytes_per_second)?;
        (bytes / kind.failed_per_second >= LARGE_REQUEST_BYTES).then_some((client, bytes))
    });
    // etcd answers other mistakes with the same status. A transaction can have too many operations, however small it is.
    let is_measured = evidence.list_clients().any(|client| client.received_bytes_per_second.is_some());
    if lines.is_none() && sender.is_none() && !rejected.is_some_and(|kind| kind.kind == "Txn" || !is_measured)
    {
        return None;
    }
    let client = lines
        .as_ref()
        .and_then(SignTotals::find_culprit)
        .map(|address| evidence.label_client(address))
        .or(sender.clone().map(|(client, _)| client));
    let (limit, default_bytes) = match evidence.backend {
        BackendKind::Etcd => ("--max-request-bytes or --max-txn-ops on every member", 3 << 19),
        BackendKind::Zookeeper => ("jute.maxbuffer on every server and client", 1 << 20),
        BackendKind::Consul => ("limits.kv_max_value_size or txn_max_req_len on every agent", 1 << 19),
        BackendKind::Vault => ("max_entry_size on every server", 1 << 20),
    };
    let prefixes = evidence.activity.stored.iter().flat_map(|stored| &stored.keys.prefixes);
    let largest = prefixes
        .max_by_key(|prefix| prefix.totals.largest_bytes)
        .filter(|prefix| prefix.totals.largest_bytes >= default_bytes / 10 * 9);
    let explanation = Explanation::new(
        "too-large",
        format!("{} sends requests that are too large", name_client(client.as_ref())),
    )
    .by_client(client)
    .although(
        (lines.is_none() && sender.is_none())
            .then(|| "etcd gives the same status for other invalid requests.".to_owned()),
    )
    .because(largest.map(|largest| {
        format!(
            "The largest stored value is at {}, and has {}.",
            largest.prefix,
            format_size(largest.totals.largest_bytes as f64)
        )
    }))
    .because(sender.map(|(_, bytes)| {
        format!("It sends {} a second, which is most of what the members receive.", format_size(bytes))
    }))
    .explaining(HarmKind::TooLarge, 0.9);
    Some(explanation.advising(
        match (evidence.backend, largest) {
            (BackendKind::Zookeeper, None) => {
                "Make it split the value or the multi. If it fails just after it connects, it sets too many watches again: raise jute.maxbuffer."
            }
            _ => "Make it split or compress the value.",
        },
        format!("If it must be so large, raise {limit}. The default size is {}, because large writes delay all others.", format_size(default_bytes as f64)),
        "The log of that client has the error.",
    ))
}

fn explain_answer(bytes: f64, evidence: &Evidence<'_>) -> Explanation {
    let top =
        evidence.activity.stored.as_ref().and_then(|stored| stored.keys.find_top(|totals| totals.count));
    Explanation::new("too-large", "a znode has more children than a client can list")
        .about(top.map(|(top, _)| &top.prefix))
        .because(format!(
            "A server has sent an answer of {}, and clients take 1 MiB by default.",
            format_size(bytes)
        ))
        .because(top.map(|(top, percent)| format!("{} has {percent}% of the znodes.", top.prefix)))
        .explaining(HarmKind::TooLarge, 0.8)
        .absorbing(&["failed-requests", "large-nodes"])
        .advising(
            "Raise -Djute.maxbuffer of the clients that list it.",
            "Delete old children, or spread them over several parents.",
            "The client logs \"Packet len … is out of range\".",
        )
}
