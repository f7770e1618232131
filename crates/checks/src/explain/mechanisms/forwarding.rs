//! Vault's standbys cannot reach the active server at its cluster address.

use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::words::count_times;
use crate::facts::history::SignKind;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let unknown = evidence.add_up_signs(&[SignKind::UnknownClusterName]).filter(|lines| lines.count >= 3);
    let failed = evidence.find_harm(HarmKind::Forwarding);
    if let Some(lines) = unknown {
        let explanation = Explanation::new("forwarding", "the servers have different cluster certificates, as after a restore")
            .on_members(&lines.members)
            .because(format!("A peer refused the name in the certificate {}. Servers that ran through a restore keep the old one in memory.", count_times(lines.count)));
        let share = if evidence.to_span(lines.period).goes_on() { 0.92 } else { 0.0 };
        return Some(
            explanation
                .explaining_all([
                    (HarmKind::Forwarding, 0.95),
                    (HarmKind::MemberOut, share),
                    (HarmKind::Outage, share),
                    (HarmKind::Handshakes, 0.9),
                ])
                .advising(
                    "Restart and unseal the servers that have run since before the restore, one at a time. One whose disk is from before a \
                     recovery stays outside: stop it, and run `quorate member replace NAME`.",
                    "Restart all servers after a restore from another cluster.",
                    "The servers log \"tls: unrecognized name\".",
                ),
        );
    }
    let explanation =
        Explanation::new("forwarding", "the standbys cannot reach the cluster address of the active server")
            .on_members(&failed?.members);
    Some(explanation.explaining(HarmKind::Forwarding, 0.6).advising(
        "Check that cluster_addr of the active server is its own address, and that its port 8201 is open. Send clients to it meanwhile.",
        "Keep load balancers and TLS proxies away from the cluster port.",
        "`vault read sys/leader` shows the address that the standbys use.",
    ))
}
