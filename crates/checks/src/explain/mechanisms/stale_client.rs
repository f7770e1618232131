//! A client asks for a state that the cluster does not have: a compacted revision, or a transaction from before a restore.

use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::words::name_client;
use crate::facts::history::SignKind;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    evidence.find_harm(HarmKind::StaleRequests)?;
    let Some(ahead) = evidence.add_up_signs(&[SignKind::ClientAhead]) else {
        let explanation =
            Explanation::new("stale-client", "a client keeps asking for a revision that etcd does not have")
                .because("It is compacted, or the cluster was restored from an older backup.".to_owned());
        return Some(explanation.explaining(HarmKind::StaleRequests, 0.9).advising(
            "Restart that client, so that it reads the present state.",
            "Make it read again after this error, or keep more history (--auto-compaction-retention).",
            "The client logs \"required revision has been compacted\", or \"is a future revision\".",
        ));
    };
    let client = ahead.find_culprit().map(|address| evidence.label_client(address));
    let explanation = Explanation::new("stale-client", format!("{} has seen later transactions than the servers have", name_client(client.as_ref())))
        .on_members(&ahead.members)
        .by_client(client)
        .because("This happens after the servers lost their data or were restored, or if its connection string has servers of two ensembles.".to_owned());
    Some(explanation.explaining(HarmKind::StaleRequests, 1.0).advising(
        "First check that the servers have the data that you expect. Then restart that client, so that it forgets its zxid.",
        "Keep dataDir and dataLogDir on lasting storage, and restart all clients after a restore.",
        "The refusal in the server's log has both zxids.",
    ))
}
