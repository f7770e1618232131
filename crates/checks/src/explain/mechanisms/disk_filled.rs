//! Files that are not the server's fill its disk.

use crate::explain::answer::{Explanation, HarmKind};
use crate::explain::evidence::Evidence;
use crate::explain::words::format_size;

pub(super) fn explain(evidence: &Evidence<'_>) -> Option<Explanation> {
    let name = evidence.find_harm(HarmKind::Disk)?.members.first()?;
    let process = &evidence
        .list_members()
        .find(|member| member.name == *name && !member.process.files.is_empty())?
        .process;
    let used = process.disk_total_bytes?.checked_sub(process.disk_free_bytes?)? as f64;
    let own: f64 = process.files.iter().map(|group| group.bytes as f64).sum();
    let explanation = Explanation::new("disk-filled", format!("other files fill the disk of {name}"))
        .on_members([name])
        .because(format!(
            "The server's files take {} of the {} that are in use.",
            format_size(own),
            format_size(used)
        ))
        .explaining(HarmKind::Disk, 1.0 - own / used);
    Some(explanation.advising(
        "Free space outside the data directory: `du -xh -d 2 MOUNT | sort -h | tail`. `lsof +L1` shows deleted files that are still open.",
        "Give the data directory a file system of its own.",
        "`df -h` on that host.",
    ))
}
