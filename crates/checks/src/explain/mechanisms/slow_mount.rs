//! One of Vault's engines or login methods is slow, although its storage is quick: it waits for the service behind it.

use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::words::format_wait;
use crate::facts::activity::Stage;

const LEAST_MS: f64 = 100.0;
/// An engine can write several entries for one request.
const WRITES_PER_REQUEST: f64 = 5.0;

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
    let explanation =
        Explanation::new("slow-mount", format!("the mount {mount} is slow, or the service behind it"))
            .about(Some(&mount))
            .because(format!("A request spends {} in it{storage}.", format_wait(mean_ms)))
            .explaining(
                HarmKind::Slow,
                0.9 * slowest.busy_seconds / routes().map(|route| route.busy_seconds).sum::<f64>(),
            );
    Some(explanation.advising(
        "Check the database, directory or API that this mount calls, and the way to it from the active server.",
        "Let clients reuse their tokens and credentials. For PKI, sign requests or use EC keys: a new RSA key is slow.",
        "Time the same call to that service from the host of the active server.",
    ))
}
