//! A client reads many keys at a time, again and again.

use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::{Evidence, SignTotals};
use crate::explain::harm::waits;
use crate::explain::words::{format_size, format_wait, name_client};
use crate::facts::BackendKind;
use crate::facts::activity::{Counter, Stage};
use crate::facts::history::SignKind;
use crate::value::format_count;

/// A fifth of a gigabit link, which heartbeats share.
const MUCH_SENT_BYTES: f64 = (25 << 20) as f64;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let (scans, answers) =
        (evidence.add_up_signs(&[SignKind::LargeRead]), evidence.add_up_signs(&[SignKind::LargeAnswer]));
    let by_socket: f64 = evidence
        .list_clients()
        .filter(|client| !evidence.is_from_peer(client))
        .filter_map(|client| client.sent_bytes_per_second)
        .sum();
    let sent =
        Some(evidence.sum_rates(Counter::SentBytes).max(by_socket)).filter(|bytes| *bytes >= MUCH_SENT_BYTES);
    let scan_ms = evidence
        .find_slowest(Stage::Scan)
        .map(|scan| scan.mean_ms)
        .filter(|ms| *ms >= 50.0 && scans.is_some());
    let paths = evidence.activity.sum_requests();
    let path = paths
        .iter()
        .filter(|kind| kind.is_detail && sent.is_some_and(|sent| 2.0 * kind.bytes_per_second >= sent))
        .find_map(|kind| kind.kind.rsplit(' ').next());
    let prefix = scans.as_ref().and_then(SignTotals::find_culprit).or(path);
    let logged_client =
        answers.as_ref().and_then(SignTotals::find_culprit).map(|address| evidence.label_client(address));
    let is_much = |(_, bytes): &(String, f64)| *bytes >= MUCH_SENT_BYTES / 25.0;
    let client = logged_client.or_else(|| {
        Some(evidence.find_busiest_client(|client| client.sent_bytes_per_second).filter(is_much)?.0)
    });
    let slow =
        [HarmKind::Slow, HarmKind::SlowEarlier].into_iter().filter_map(|kind| evidence.find_harm(kind));
    // The requests that queue up behind a large read take about as long again.
    let mut claims: Vec<_> = slow
        .map(|harm| (harm.kind, 2.0 * waits::find_share_of_step(SignKind::LargeRead, harm, evidence)))
        .collect();
    let load = if sent.is_some() || scan_ms.is_some() { 0.75 } else { 0.0 };
    claims.extend([(HarmKind::Slow, load), (HarmKind::Memory, load * 0.7)]);
    let place = prefix.map(|prefix| format!(" below {prefix}")).unwrap_or_default();
    let fix = match evidence.backend {
        _ if evidence.is_under_kubernetes() => {
            "Find who lists them in the API server's audit log. Use informers, or lists with resourceVersion=0."
        }
        BackendKind::Etcd => "Read in pages (limit), and watch instead of polling.",
        BackendKind::Zookeeper => "Keep values and lists of children small, and watch instead of polling.",
        BackendKind::Consul => "Use filters, blocking queries and ?stale, and read fewer keys at a time.",
        BackendKind::Vault => "Cache secrets in the client, or in a Vault agent.",
    };
    let explanation = Explanation::new(
        "large-reads",
        format!("{} reads large amounts of data{place}", name_client(client.as_ref())),
    )
    .by_client(client)
    .about(prefix)
    .because(scans.map(|scans| {
        format!(
            "{} spent their time on the keys themselves, up to {} each.",
            format_count(scans.count, "slow read"),
            format_wait(scans.worst_ms)
        )
    }))
    .because(sent.map(|bytes| format!("The members send {} a second to clients.", format_size(bytes))))
    .explaining_all(claims)
    .absorbing(&["slow-requests", "process-limits"]);
    Some(explanation.advising(
        "Stop that client, or make it read less often.",
        fix,
        "The waits end when that client stops.",
    ))
}
