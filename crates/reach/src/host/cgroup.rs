//! `/proc/PID/cgroup`: which service, pod or container a process belongs to. A process cannot leave its control group
//! without root.

use super::{Host, HostError};
use crate::deadline::Deadline;
use crate::procfs::list_control_groups;
use std::path::Path;

/// Bytes of the file: a line for each of a dozen hierarchies.
const FILE_LIMIT: u64 = 64 << 10;

/// What started a process.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ProcessOrigin {
    /// A system unit, with its suffix.
    Unit(String),
    /// A pod of a kubelet.
    Pod,
    /// A container that no kubelet started.
    Container,
    /// The login session, or the own units, of a user.
    Session(u32),
    /// Something without a control group of its own.
    Other,
}

pub async fn find_process_origin(
    host: &dyn Host,
    pid: u32,
    deadline: Deadline,
) -> Result<ProcessOrigin, HostError> {
    let file = format!("/proc/{pid}/cgroup");
    let text = host.read_file(Path::new(&file), FILE_LIMIT, deadline).await?;
    Ok(parse_origin(&String::from_utf8_lossy(&text)))
}

/// `9:name=systemd:/system.slice/etcd.service` (v1) or `0::/system.slice/etcd.service` (v2).
fn parse_origin(text: &str) -> ProcessOrigin {
    let groups: Vec<_> = list_control_groups(text).collect();
    let parts = || groups.iter().flat_map(|group| group.pathname.split('/'));
    if parts().any(|part| part.contains("kubepods")) {
        return ProcessOrigin::Pod;
    }
    let container = |part: &str| {
        ["docker-", "libpod-", "cri-containerd-", "crio-", "nerdctl-"]
            .iter()
            .any(|name| part.starts_with(name))
            || matches!(part, "docker" | "libpod_parent" | "containerd" | "machine.slice")
    };
    let of_user = |part: &str| part.strip_prefix("user-")?.strip_suffix(".slice")?.parse().ok();
    if let Some(uid) = parts().find_map(of_user) {
        return ProcessOrigin::Session(uid);
    }
    // If units are nested, the outer one is the system's: it is what `systemctl` stops.
    let unit = parts().find(|part| part.ends_with(".service"));
    match unit {
        Some(unit) if !unit.starts_with("user@") => ProcessOrigin::Unit(unit.to_owned()),
        None if parts().any(container) => ProcessOrigin::Container,
        _ => ProcessOrigin::Other,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_groups_of_both_versions_tell_what_started_a_process() {
        let unit = |name: &str| ProcessOrigin::Unit(name.to_owned());
        for (text, wanted) in [
            ("0::/system.slice/etcd.service\n", unit("etcd.service")),
            ("9:name=systemd:/system.slice/etcd.service\n7:blkio:/\n0::/\n", unit("etcd.service")),
            ("0::/system.slice/system-etcd.slice/etcd@n1.service/payload\n", unit("etcd@n1.service")),
            (
                "0::/kubepods.slice/kubepods-burstable.slice/kubepods-pod1.slice/cri-containerd-ab.scope\n",
                ProcessOrigin::Pod,
            ),
            ("4:memory:/kubepods/burstable/pod1/ab\n", ProcessOrigin::Pod),
            ("0::/system.slice/docker-ab.scope\n", ProcessOrigin::Container),
            ("4:memory:/docker/ab\n", ProcessOrigin::Container),
            ("0::/user.slice/user-0.slice/session-3.scope\n", ProcessOrigin::Session(0)),
            (
                "0::/user.slice/user-1.slice/user@1.service/app.slice/etcd.service\n",
                ProcessOrigin::Session(1),
            ),
            ("0::/\n", ProcessOrigin::Other),
        ] {
            assert_eq!(parse_origin(text), wanted, "{text}");
        }
    }
}
