//! A client and the servers do not agree on TLS.

use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::words::name_client;
use crate::facts::history::SignKind;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    evidence.find_harm(HarmKind::Handshakes)?;
    let lines = evidence.add_up_signs(&[SignKind::FailedHandshake])?;
    let client = lines.find_culprit().map(|address| evidence.label_client(address));
    let messages = evidence.activity.history.iter().flat_map(|history| &history.messages);
    let error = messages
        .filter_map(|group| group.example.split_once("tls: "))
        .map(|(_, error)| error.split(['"', '=']).next().unwrap_or_default())
        .next();
    let explanation = Explanation::new(
        "failed-handshakes",
        format!("{} does not get through TLS", name_client(client.as_ref())),
    )
    .on_members(&lines.members)
    .by_client(client)
    .because(error.map(|error| {
        format!(
            "The error is \"{}\".",
            error.trim_end_matches(|c| c != ' ').trim_end().chars().take(60).collect::<String>()
        )
    }))
    .absorbing(&["certificate-expiry", "certificate-names"]);
    Some(explanation.explaining(HarmKind::Handshakes, 0.8).advising(
        "Check that it uses https, trusts the servers' CA, and has a certificate that is still valid.",
        "Renew the certificates of clients together with those of the servers.",
        "From that client, `quorate probe tls HOST:PORT` shows what the server presents and demands.",
    ))
}
