//! Consul's servers cannot reach those of another datacenter.

use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::{Evidence, SignTotals};
use crate::facts::history::SignKind;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    evidence.find_harm(HarmKind::Federation)?;
    let lines = evidence.add_up_signs(&[SignKind::DatacenterFailed]);
    let datacenter = lines.as_ref().and_then(SignTotals::find_culprit);
    let explanation = match lines {
        Some(_) => Explanation::new(
            "remote-datacenter",
            format!("no server of the datacenter {} can be reached", datacenter.unwrap_or("in question")),
        )
        .although("A client may also ask for a datacenter that no longer exists.".to_owned()),
        None => Explanation::new("remote-datacenter", "replication from the primary datacenter fails"),
    };
    Some(explanation.about(datacenter).explaining(HarmKind::Federation, 0.8).advising(
        "See whether its servers are alive: `consul members -wan`. Check ports 8300 and 8302 between them, and the replication token.",
        "List servers of each datacenter in retry_join_wan, and remove a datacenter that is gone from its clients.",
        "`/v1/acl/replication` has the time and the error of the last replication.",
    ))
}
