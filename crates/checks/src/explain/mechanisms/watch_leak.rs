//! A client opens watches or blocking queries, and does not end them.

use crate::checks::find_watching_client;
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::harm::growth;
use crate::explain::words::name_client;
use crate::facts::activity::Client;
use crate::facts::activity::Gauge;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    evidence.find_harm(HarmKind::Watches)?;
    let (member, _, growth) = growth::find_pile(Gauge::Watches, evidence)?;
    let culprit = find_watching_client(member, growth);
    let client = culprit.map(Client::label);
    let proof = culprit.map(|culprit| match culprit.watches {
        Some(watches) => format!("It holds {watches} of them."),
        None => "It is the only client that sends enough requests to open so many.".to_owned(),
    });
    let explanation = Explanation::new(
        "watch-leak",
        format!("{} opens watches, and does not cancel them", name_client(client.as_ref())),
    )
    .on_members([&member.name])
    .by_client(client)
    .because(proof)
    .because("Each watch takes memory, and time at every write.".to_owned())
    .although(culprit.is_none().then(|| "The traffic does not show which client it is.".to_owned()))
    .explaining_all([
        (HarmKind::Watches, 1.0),
        (HarmKind::Memory, 0.6),
        (HarmKind::Heap, 0.65),
        (HarmKind::Slow, 0.4),
    ])
    .absorbing(&["client-load", "watchers", "store-size"]);
    Some(explanation.advising(
        "Restart that client, which frees its watches.",
        "Make it cancel the watches that it no longer needs, and watch a prefix instead of each key.",
        "The number of watches drops when that client disconnects.",
    ))
}
