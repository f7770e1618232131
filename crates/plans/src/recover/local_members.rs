//! Completes a target with the member that is installed on this machine.

use crate::discovery::{self, InstalledServer, Inventory};
use crate::failure::Failure;
use crate::host::local::LocalHost;
use crate::host::{HostError, HostSpec};
use crate::recover::planning::QUERY_TIMEOUT;
use crate::target::{DeclaredMember, Target};
use crate::transport::address::Address;
use crate::transport::{Deadline, block_on};

/// Completes what the config file does not say of the member on this machine. Whether the data found there is that
/// member's is checked when the plan is made.
pub fn add_local_members(target: &mut Target) -> Result<(), Failure> {
    let deadline = Deadline::after(QUERY_TIMEOUT);
    add_found_members(target, discovery::find_servers(&LocalHost, &HostSpec::Local, false, deadline))
}

/// Only what would also be found after the server has stopped.
pub fn add_installed_members(target: &mut Target) -> Result<(), Failure> {
    let (backend, deadline) = (target.backend, Deadline::after(QUERY_TIMEOUT));
    add_found_members(
        target,
        discovery::find_stopped_servers(backend, &LocalHost, &HostSpec::Local, deadline),
    )
}

fn add_found_members(
    target: &mut Target,
    search: impl Future<Output = Result<Inventory, HostError>>,
) -> Result<(), Failure> {
    let is_complete = |member: &DeclaredMember| {
        member.host.is_some() && member.data_dir.is_some() && member.service.is_some()
    };
    if target.found_here
        || target.containers.is_some()
        || !target.members.is_empty() && target.members.values().all(is_complete)
    {
        return Ok(());
    }
    // A machine that cannot be searched has no more to say than the config file.
    let found = block_on(search)?.unwrap_or_default();
    let backend = target.backend;
    let endpoints = target.endpoints.clone();
    let is_target = |server: &InstalledServer| {
        server.backend == backend
            && server.unread.is_none()
            && endpoints.iter().any(|endpoint| is_same_port(endpoint, &server.endpoint))
    };
    for server in found.servers.into_iter().filter(is_target) {
        let declared = target.members.entry(server.name).or_default();
        if declared.host.is_none() || declared.host == server.member.host {
            let own = declared.clone();
            let found = server.member;
            *declared = DeclaredMember {
                endpoint: own.endpoint.or(found.endpoint),
                host: found.host,
                data_dir: own.data_dir.or(found.data_dir),
                wal_dir: own.wal_dir.or(found.wal_dir),
                service: own.service.or(found.service),
                ..own
            };
        }
    }
    Ok(())
}

/// Whether an address of a target is that of a server on this machine.
fn is_same_port(given: &str, found: &str) -> bool {
    let (Ok(given), Ok(found)) = (Address::parse(given, false, 1), Address::parse(found, false, 1)) else {
        return false;
    };
    let is_loopback = matches!(given.host.as_str(), "127.0.0.1" | "::1" | "localhost");
    given.port == found.port && (is_loopback || given.host == found.host)
}
