//! A database file keeps its size after its data is deleted.

use super::space::{claim_space, find_space};
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::words::format_size;
use crate::facts::BackendKind;

const LEAST_BYTES: f64 = (16 << 20) as f64;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let space = find_space(evidence);
    let member = space.member?;
    [HarmKind::Quota, HarmKind::Size, HarmKind::Disk]
        .into_iter()
        .find_map(|kind| evidence.find_harm(kind))?;
    let (title, figure) = match (space.free >= LEAST_BYTES, space.raft_log > 0.0) {
        (true, _) => (
            "the database file is mostly empty pages",
            format!(
                "{} of it are free, and the data needs {}. The file never shrinks by itself.",
                format_size(space.free),
                format_size(space.live + space.history + space.unknown)
            ),
        ),
        (false, true) => (
            "raft.db keeps the size of the largest burst of writes",
            format!(
                "It takes {} on {}, far more than the data, and never shrinks by itself.",
                format_size(space.raft_log),
                member.name
            ),
        ),
        (false, false) => return None,
    };
    let (aid, fix) = match evidence.backend {
        BackendKind::Etcd => {
            ("Shrink the files, one member at a time: `quorate defrag`.", "Defragment after large deletions.")
        }
        BackendKind::Consul | BackendKind::Zookeeper => (
            "Let one follower at a time fetch its data again: step 4 of `quorate runbook show full-disk`.",
            "Write smaller values, or less often. From 1.15 on, the log store WAL gives its space back.",
        ),
        BackendKind::Vault => (
            "Let one standby at a time join again with new files: `quorate runbook show vault-replace-member`.",
            "The free pages are used again, so the file grows no further unless the data does.",
        ),
    };
    let explanation = Explanation::new("free-space-in-file", title)
        .on_members([&member.name])
        .because(figure)
        .explaining_all(claim_space(space.free + space.raft_log, true, &space))
        .absorbing(&["fragmentation", "log-store", "disk-use", "db-size-spread"]);
    Some(explanation.advising(aid, fix, "`quorate diagnose -v` lists the files and the live data."))
}
