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
        Some((client, bytes / kind.failed_per_second)).filter(|(_, each)| *each >= LARGE_REQUEST_BYTES)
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
    let limit = match evidence.backend {
        BackendKind::Etcd => "--max-request-bytes (1.5 MiB) or --max-txn-ops (128) on every member",
        BackendKind::Zookeeper => "jute.maxbuffer (1 MiB) on every server and client",
        BackendKind::Consul => "limits.kv_max_value_size or txn_max_req_len (512 KiB) on every agent",
        BackendKind::Vault => "max_entry_size (1 MiB) on every server",
    };
    let explanation = Explanation::new(
        "too-large",
        format!("{} sends requests that are too large", name_client(client.as_ref())),
    )
    .by_client(client)
    .although(
        (lines.is_none() && sender.is_none())
            .then(|| "etcd gives the same status for other invalid requests.".to_owned()),
    )
    .because(sender.map(|(_, each)| format!("It sends about {} for each refusal.", format_size(each))))
    .explaining(HarmKind::TooLarge, 0.9);
    Some(explanation.advising(
        "Make it split or compress the value.",
        format!("If it must be so large, raise {limit}. Large writes delay all others."),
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
