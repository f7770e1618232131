//! A server of Vault has lost the leadership during a pause, and has missed that. It looks like a second cluster.

use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::harm::outage;
use crate::facts::VaultState;
use crate::facts::history::ElectionCause;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    outage::find_divergence(evidence).filter(|failed| failed.check == "split-brain")?;
    let last = evidence.list_elections().last().filter(|election| election.cause == ElectionCause::Pause)?;
    let (old, new) =
        last.previous_leader.as_ref().zip(last.leader.as_ref()).filter(|(old, new)| old != new)?;
    let facts = evidence.facts?;
    let active = facts
        .native
        .vault()?
        .list_answers(&facts.common)
        .filter(|(_, server)| server.state == VaultState::Active);
    let active: Vec<String> = active.map(|(member, _)| member.label()).collect();
    if !active.contains(old) || !active.contains(new) || facts.common.cluster_ids.len() > 1 {
        return None;
    }
    let explanation = Explanation::new(
        "stale-leader",
        format!("{old} has lost the leadership, and still calls itself active"),
    )
    .on_members([old])
    .because(format!("{new} was elected at {}, while {old} paused.", last.time.strftime("%T UTC")))
    .explaining_all([(HarmKind::Divergence, 1.0), (HarmKind::MemberOut, 0.9), (HarmKind::Forwarding, 0.9)])
    .absorbing(&["split-brain", "leader-agreement", "quorum-margin"]);
    Some(explanation.advising(
        format!("Send clients to {new}. Restart {old} on its own data, and unseal it."),
        "Find what paused it: CPU limits, swapping, or snapshots of the virtual machine.",
        format!("The log of {old} has \"entering follower state\", and no \"leadership lost\" after it."),
    ))
}
