//! One of Vault's engines or login methods is slow, although its storage is quick: it waits for the service behind it.

use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::words::format_wait;
use crate::facts::activity::Stage;

const LEAST_MS: f64 = 100.0;
/// An engine can write several entries for one request.
const WRITES_PER_REQUEST: f64 = 5.0;
const MANY_WRITES: f64 = 50.0;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let requests = evidence.activity.sum_requests();
    let routes = || requests.iter().filter(|kind| kind.is_detail && kind.kind.ends_with('/'));
    let slowest = routes()
        .filter(|route| route.mean_ms >= Some(LEAST_MS))
        .max_by(|a, b| a.busy_seconds.total_cmp(&b.busy_seconds))?;
    let storage_ms = evidence.find_slowest(Stage::Write).map(|time| time.mean_ms);
    let mean_ms = slowest.mean_ms.filter(|ms| *ms >= WRITES_PER_REQUEST * storage_ms.unwrap_or_default())?;
    let mount = slowest.kind.split_once(' ')?.1;
    let mount =
        mount.strip_prefix("auth-").map_or_else(|| mount.to_owned(), |method| format!("auth/{method}"));
    let storage = storage_ms
        .map(|ms| format!(", while a write to the storage takes {}", format_wait(ms)))
        .unwrap_or_default();
    let writes = evidence.activity.writes.as_ref().map(|writes| writes.per_second(writes.keys.total.count));
    let requests_per_second: f64 = routes().map(|route| route.per_second).sum();
    let writes_each = writes
        .map(|writes| writes / requests_per_second)
        .filter(|each| each.is_finite() && *each >= MANY_WRITES);
    let (fault, aid) = match writes_each {
        Some(_) => (
            "rewrites much of its data for each request",
            "Stop the client that adds to it. In PKI, each change of an issuer rewrites all issuers: delete the old ones.",
        ),
        None => (
            "is slow, or the service behind it",
            "Check the database, directory or API that this mount calls, and the way to it from the active server.",
        ),
    };
    let explanation = Explanation::new("slow-mount", format!("the mount {mount} {fault}"))
        .because(
            writes_each.map(|each| format!("There are {each:.0} writes to the storage for each request.")),
        )
        .about(Some(&mount))
        .because(format!("A request spends {} in it{storage}.", format_wait(mean_ms)))
        .explaining(
            HarmKind::Slow,
            0.9 * slowest.busy_seconds / routes().map(|route| route.busy_seconds).sum::<f64>(),
        );
    Some(explanation.advising(
        aid,
        "Let clients reuse their tokens and credentials. For PKI, sign requests or use EC keys: a new RSA key is slow.",
        "Time the same call to that service from the host of the active server.",
    ))
}
