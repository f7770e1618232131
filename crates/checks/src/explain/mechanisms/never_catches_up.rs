//! A follower loads a snapshot, and is so far behind again afterwards that it needs the next.

use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::facts::BackendKind;
use crate::facts::history::EventKind;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let behind = evidence.find_harm(HarmKind::MemberOut)?;
    let count = |name: &String| {
        evidence
            .list_events(&[EventKind::SnapshotReceived])
            .filter(|event| event.member == *name)
            .map(|event| event.count)
            .fold(0, u64::saturating_add)
    };
    let (name, count) =
        behind.members.iter().map(|name| (name, count(name))).find(|(_, count)| *count >= 2)?;
    let aid = match evidence.backend {
        BackendKind::Etcd => {
            "Keep more of the log: raise --snapshot-catchup-entries on the other members (before 3.6 with the prefix experimental-)."
        }
        BackendKind::Zookeeper => "Give it more time to load the snapshot: raise initLimit on every server.",
        BackendKind::Consul => {
            "Keep more of the log: raise raft_trailing_logs on the leader, and run `consul reload`."
        }
        BackendKind::Vault => "Keep more of the log: raise trailing_logs on every server.",
    };
    let explanation = Explanation::new(
        "never-catches-up",
        format!("{name} loads snapshots more slowly than the log moves on"),
    )
    .on_members([name])
    .because(format!("It has received {count} snapshots from the leader."))
    .absorbing(&["restore-window"]);
    Some(explanation.explaining(HarmKind::MemberOut, 0.85).advising(
        aid,
        "Write less, keep less data, or give it a faster disk.",
        "`quorate status --watch` shows its lag.",
    ))
}
