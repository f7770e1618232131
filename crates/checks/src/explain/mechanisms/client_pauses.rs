//! One client misses its heartbeats and loses its sessions, while the servers and the other clients are well.

use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::{Evidence, SignTotals};
use crate::explain::words::{count_times, format_wait};
use crate::facts::history::SignKind;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let lost = evidence.add_up_signs(&[SignKind::SessionLost])?;
    let client = evidence.label_client(lost.find_culprit()?);
    let timeouts = evidence.add_up_signs(&[SignKind::SessionTimeout]);
    let timeout_ms =
        timeouts.as_ref().and_then(SignTotals::find_culprit).and_then(|ms| ms.parse::<f64>().ok());
    let timeout = timeout_ms.map(|ms| format!(" of {}", format_wait(ms))).unwrap_or_default();
    let explanation = Explanation::new(
        "client-pauses",
        format!("the client {client} pauses for longer than its session timeout"),
    )
    .by_client(Some(client))
    .because(format!(
        "It came back {} after its timeout{timeout} had passed.",
        count_times(lost.subjects.first()?.1)
    ))
    .although("The servers cannot tell a pause of the client from a fault of its network.".to_owned())
    // A stall of a server at those times claims more.
    .explaining(HarmKind::SessionsLost, 0.8)
    .absorbing(&["client-sessions"]);
    Some(explanation.advising(
        "Look for garbage collection, swapping or a CPU limit on that client.",
        "Give it more memory, or a session timeout above its longest pause (at most maxSessionTimeout in ZooKeeper). Consul's clients have to renew a session themselves, twice in each TTL.",
        "The client's own log has a gap before each expiry.",
    ))
}
