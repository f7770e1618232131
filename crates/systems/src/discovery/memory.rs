//! The memory that a process of this machine uses, and may use.

use crate::facts::ProcessMemory;
use crate::procfs::{ProcessCGroup, find_kibibytes, list_control_groups};
use crate::trust;
use std::path::Path;

pub(crate) fn read_memory(pid: u32) -> Option<ProcessMemory> {
    let used_bytes = read_status_bytes(pid, "RssAnon:")?;
    let machine = read_machine_memory()?;
    let groups = trust::read_text(format!("/proc/{pid}/cgroup")).unwrap_or_default();
    let limit_bytes = list_control_groups(&groups).flat_map(list_limits).fold(machine, u64::min);
    Some(ProcessMemory { used_bytes, limit_bytes })
}

/// The machine's total memory, in bytes.
pub(crate) fn read_machine_memory() -> Option<u64> {
    find_kibibytes(&trust::read_record(Path::new("/proc/meminfo")).ok()?, "MemTotal:")
}

/// `name` is that of a line of `/proc/PID/status`, such as `VmSwap:`.
pub(crate) fn read_status_bytes(pid: u32, name: &str) -> Option<u64> {
    find_kibibytes(&trust::read_record(Path::new(&format!("/proc/{pid}/status"))).ok()?, name)
}

/// In version 2 or 1: the limits of that group and of those above it.
fn list_limits(group: ProcessCGroup) -> Vec<u64> {
    let (root, file) = match &group.controllers[..] {
        [] => ("/sys/fs/cgroup", "memory.max"),
        [only] if only == "memory" => ("/sys/fs/cgroup/memory", "memory.limit_in_bytes"),
        _ => return Vec::new(),
    };
    let read = |group: &Path| {
        trust::read_text(format!("{root}{}/{file}", group.display())).ok()?.trim().parse().ok()
    };
    Path::new(&group.pathname).ancestors().filter_map(read).collect()
}
