//! A limit that an operator has set refuses requests.

use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::facts::BackendKind;
use crate::facts::activity::Counter;
use crate::facts::history::SignKind;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    evidence.find_harm(HarmKind::RateLimited)?;
    let limit = evidence.find_largest_part(Counter::Refusals);
    // A limit for all clients refuses each in proportion to what it sends.
    let lines = evidence.add_up_signs(&[SignKind::RateLimit]);
    let first = lines
        .and_then(|lines| lines.subjects.first().copied().filter(|(_, count)| *count > lines.count / 5 * 3));
    let client = first.map(|(address, _)| evidence.label_client(address));
    let fix = match evidence.backend {
        BackendKind::Vault => "If the load is normal, raise the quota: `vault list sys/quotas/rate-limit`.",
        BackendKind::Consul if limit.is_some() => {
            "If the load is normal, raise limits.request_limits on the servers."
        }
        BackendKind::Consul | BackendKind::Etcd | BackendKind::Zookeeper => {
            "If the load is normal, raise limits.rpc_rate on that agent, or limits.request_limits on the servers."
        }
    };
    let name = limit.map_or_else(|| "a rate limit".to_owned(), |limit| format!("the limit \"{limit}\""));
    let explanation = Explanation::new("rate-limit", format!("clients send more than {name} allows"))
        .about(limit)
        .because(client.as_ref().map(|client| format!("Most refusals hit {client}.")))
        .by_client(client)
        .absorbing(&["rpc-limits"]);
    Some(explanation.explaining(HarmKind::RateLimited, 1.0).advising(
        "Make the busiest client send less, and wait before it retries.",
        fix,
        "The clients get HTTP 429.",
    ))
}
