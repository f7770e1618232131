//! One file for each way in which a cluster comes to harm its clients. Each serves all systems that have it.

mod agents_flap;
mod audit_device;
pub(super) mod bad_network;
mod broken_link;
mod client_pauses;
mod connection_leak;
pub(super) mod cpu_starved;
mod crashes;
mod data_piles_up;
mod dead_services;
mod disk_filled;
mod divergence;
mod dns_recursor;
mod effects;
mod failed_check;
mod failed_handshakes;
mod file_limit;
mod forwarding;
mod free_space_in_file;
mod full_heap;
mod heavy_writes;
mod history_piles_up;
mod large_reads;
mod lease_pile;
mod log_in_memory;
mod logins;
mod maintenance;
mod never_catches_up;
mod old_files;
mod pause;
mod planned_elections;
mod rate_limit;
mod reads_on_leader;
mod refused_credentials;
mod remote_datacenter;
pub(super) mod request_flood;
mod revocations_fail;
pub(super) mod slow_disk;
mod slow_mount;
mod space;
mod stale_client;
mod stale_leader;
mod stopped;
mod too_large;
mod watch_leak;

use super::answer::Explanation;
use super::evidence::Evidence;

/// The order decides only between explanations that account for the same harm equally well.
pub(super) const MECHANISMS: &[fn(&Evidence<'_>) -> Option<Explanation>] = &[
    cpu_starved::explain,
    slow_disk::explain,
    pause::explain,
    broken_link::explain,
    bad_network::explain,
    failed_check::explain,
    stopped::explain,
    stale_leader::explain,
    divergence::explain,
    large_reads::explain,
    maintenance::explain,
    audit_device::explain,
    slow_mount::explain,
    logins::explain,
    data_piles_up::explain,
    full_heap::explain,
    history_piles_up::explain,
    free_space_in_file::explain,
    old_files::explain,
    disk_filled::explain,
    heavy_writes::explain,
    log_in_memory::explain,
    watch_leak::explain,
    lease_pile::explain,
    connection_leak::explain,
    file_limit::explain,
    client_pauses::explain,
    refused_credentials::explain,
    too_large::explain,
    stale_client::explain,
    rate_limit::explain,
    failed_handshakes::explain,
    forwarding::explain,
    revocations_fail::explain,
    agents_flap::explain,
    dead_services::explain,
    dns_recursor::explain,
    remote_datacenter::explain,
    never_catches_up::explain,
    crashes::explain,
    planned_elections::explain,
    request_flood::explain,
    reads_on_leader::explain,
];
