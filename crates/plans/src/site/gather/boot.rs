//! Machines that have just started: their services may not have come to their servers yet.

use crate::host::{Host, ProcessStat};
use crate::procfs::{TICKS_PER_SECOND, parse_uptime};
use crate::site::Site;
use crate::transport::Deadline;
use std::path::Path;

/// How long after its start a machine may take to start its services. A kubelet starts its pods after about a minute.
pub(crate) const BOOT_TIME_S: u64 = 300;

/// Size limit of the files in `/proc`, in bytes.
const FILE_LIMIT: u64 = 4096;

/// Seconds since the machine started, if the service may still start its server by itself.
pub(super) async fn seconds_since_boot(site: &Site, host: &dyn Host, deadline: Deadline) -> Option<u64> {
    if site.process.is_some() || !is_expected_to_start(site, host, deadline).await {
        return None;
    }
    let uptime = host.read_file(Path::new("/proc/uptime"), FILE_LIMIT, deadline).await.ok()?;
    let uptime = parse_uptime(&uptime)? as u64;
    // In a container it is the first process that started with it.
    let first = host.read_file(Path::new("/proc/1/stat"), FILE_LIMIT, deadline).await.ok()?;
    let began = ProcessStat::parse(&first)?.start_ticks / TICKS_PER_SECOND;
    uptime.checked_sub(began).filter(|seconds| *seconds < BOOT_TIME_S)
}

async fn is_expected_to_start(site: &Site, host: &dyn Host, deadline: Deadline) -> bool {
    let waits = site.service.manager.kind().waits_for_start(&site.service.standing, host, deadline).await;
    // Before systemd answers, the state of its units is unknown.
    waits.unwrap_or(site.running.known().is_none())
}
