//! The DNS server to which Consul passes other domains does not answer.

use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::facts::history::SignKind;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    evidence.find_harm(HarmKind::Dns)?;
    let lines = evidence.add_up_signs(&[SignKind::RecursorFailed])?;
    let recursor = lines.find_culprit();
    let explanation = Explanation::new(
        "dns-recursor",
        format!(
            "the DNS recursor {}does not answer",
            recursor.map(|address| format!("{address} ")).unwrap_or_default()
        ),
    )
    .on_members(&lines.members)
    .about(recursor)
    .because("Each query outside .consul waits for it, 2 s by default.".to_owned());
    Some(explanation.explaining(HarmKind::Dns, 1.0).advising(
        "Repair that resolver, or change `recursors` and restart one agent at a time. It must not forward back to Consul.",
        "Send only .consul to Consul, and other domains straight to the resolver.",
        "From that host, `dig @RECURSOR example.com`.",
    ))
}
