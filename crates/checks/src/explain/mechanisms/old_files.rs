//! Old logs and snapshots pile up in the data directory.

use super::space::{claim_space, find_space};
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::words::format_size;
use crate::facts::BackendKind;
use crate::facts::history::SignKind;
use crate::value::format_count;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let space = find_space(evidence);
    [HarmKind::Size, HarmKind::Disk].into_iter().find_map(|kind| evidence.find_harm(kind))?;
    let (member, largest) = space.member.zip(space.old_files.first())?;
    let (aid, fix) = match evidence.backend {
        BackendKind::Zookeeper => (
            "Purge them with ZooKeeper's own tool: `zkCleanup.sh -n 3`. Never delete single files.",
            "Set autopurge.purgeInterval=1 and autopurge.snapRetainCount=3, and restart one server at a time.",
        ),
        BackendKind::Etcd => (
            "Lower --snapshot-count and --max-wals, and restart one member at a time. Never delete these files by hand.",
            "Write smaller values: etcd keeps its whole log since its last snapshot.",
        ),
        BackendKind::Consul | BackendKind::Vault => (
            "Delete the directories in raft/snapshots that end with .tmp and are older than an hour, and no others.",
            "These snapshots were never finished: find why in the log, such as a full disk or a kill.",
        ),
    };
    let explanation =
        Explanation::new("old-files", format!("old logs and snapshots pile up on {}", member.name))
            .on_members([&member.name])
            .about(Some(&largest.pattern))
            .because(format!(
                "{} takes {} in {}.",
                largest.pattern,
                format_size(largest.bytes as f64),
                format_count(largest.count, "file")
            ))
            .explaining_all(claim_space(space.sum_old_files(), false, &space))
            .explaining(
                HarmKind::Crashes,
                if evidence.list_signs(&[SignKind::OutOfSpace]).next().is_some() { 0.7 } else { 0.0 },
            )
            .absorbing(&["disk-use", "autopurge", "data-growth"]);
    Some(explanation.advising(aid, fix, "`quorate diagnose -v` lists the files by their pattern."))
}
