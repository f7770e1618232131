//! etcd keeps its recent log in memory, and the entries are large.

use crate::checks::estimate_raft_log;
use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::words::format_size;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let name = evidence.find_harm(HarmKind::Memory)?.members.first()?;
    let member = evidence.list_members().find(|member| member.name == *name)?;
    let (bytes, entries) = estimate_raft_log(evidence.facts?, name, member.usage.as_ref()?)?;
    let memory = member.process.memory_bytes? as f64;
    let explanation = Explanation::new(
        "log-in-memory",
        "large writes stay in the raft log, which is kept in memory",
    )
    .on_members([name])
    .because(format!(
        "Its last {entries:.0} entries take about {}. Compaction and defragmentation do not free them.",
        format_size(bytes.min(memory))
    ))
    // Go keeps up to as much garbage as live data.
    .explaining(HarmKind::Memory, 2.0 * bytes / memory)
    .absorbing(&["memory-use"]);
    Some(explanation.advising(
        "Lower --snapshot-count, and from 3.6 on --snapshot-catchup-entries. Restart one member at a time: `quorate restart`.",
        "Write smaller values.",
        "The memory drops after a restart, and grows again with the writes.",
    ))
}
