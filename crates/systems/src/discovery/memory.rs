//! The memory that a process of this machine uses, and may use.

use crate::facts::ProcessMemory;
use crate::trust;
use std::path::Path;

pub(crate) fn read_memory(pid: u32) -> Option<ProcessMemory> {
    let used_bytes = read_kibibytes(&format!("/proc/{pid}/status"), "RssAnon:")?;
    let machine = read_kibibytes("/proc/meminfo", "MemTotal:")?;
    let groups = trust::read_text(format!("/proc/{pid}/cgroup")).unwrap_or_default();
    let limit_bytes = groups.lines().flat_map(list_limits).fold(machine, u64::min);
    Some(ProcessMemory { used_bytes, limit_bytes })
}

fn read_kibibytes(file: &str, name: &str) -> Option<u64> {
    let text = trust::read_text(file).ok()?;
    let value = text.lines().find_map(|line| line.strip_prefix(name))?;
    value.split_whitespace().next()?.parse::<u64>().ok()?.checked_mul(1024)
}

/// Of one line of `/proc/PID/cgroup`, in version 2 or 1: the limits of that group and of those above it.
fn list_limits(line: &str) -> Vec<u64> {
    let (root, file, group) = match line.splitn(3, ':').collect::<Vec<_>>()[..] {
        [_, "", group] => ("/sys/fs/cgroup", "memory.max", group),
        [_, "memory", group] => ("/sys/fs/cgroup/memory", "memory.limit_in_bytes", group),
        _ => return Vec::new(),
    };
    let read = |group: &Path| {
        trust::read_text(format!("{root}{}/{file}", group.display())).ok()?.trim().parse().ok()
    };
    Path::new(group).ancestors().filter_map(read).collect()
}
