//! The one look at a member's server on its host: what its service starts, which process it is, and whether it runs. Checks,
//! `diagnose` and plans all begin here, so that they cannot disagree. A greater [`Depth`] asks more questions, not other ones.

mod process;
#[cfg(all(test, target_os = "linux"))]
mod tests;

pub(super) use process::{FoundProcess, find_named_process};

use super::addresses::read_interfaces;
use crate::discovery::start::{StartPlace, Validation, read_start};
use crate::discovery::{self, InstalledServer, NamedPaths, ServiceStart};
use crate::facts::{BackendKind, StartFacts};
use crate::host::launch::LaunchCommand;
use crate::host::path_map::PathMap;
use crate::host::trusted::ServerProcesses;
use crate::host::{Host, HostError, HostSpec, Process};
use crate::service::{RunStatus, Service, ServiceError, ServiceManager, ServiceState};
use crate::target::DeclaredMember;
use crate::transport::Deadline;
use std::net::IpAddr;
use std::path::Path;

/// Each depth includes those before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Depth {
    /// The command of the service, and the process of the server: enough to measure it.
    Process,
    /// The addresses of the host, and the state of the service if no process runs: enough to explain a failure.
    Failure,
    /// The state of the service in any case, and the settings of the server: enough to change it.
    Plan,
}

/// A member, and its host.
#[derive(Clone, Copy)]
pub(super) struct MemberHost<'a> {
    pub(super) backend: BackendKind,
    pub(super) member: &'a DeclaredMember,
    pub(super) at: &'a HostSpec,
    pub(super) host: &'a dyn Host,
}

pub(super) struct HostObservation {
    pub(super) service: ServiceStart,
    /// From the command of the service, else from that of the process.
    pub(super) named: NamedPaths,
    pub(super) found: FoundProcess,
    /// `None` if no service is declared, or the depth does not ask for it.
    pub(super) state: Option<ServiceReading>,
    /// Empty if they were not read.
    pub(super) addresses: Vec<IpAddr>,
    /// The servers on the host, if none of them has the member's data directory. Only [`Depth::Plan`] searches for them.
    pub(super) other_servers: Vec<InstalledServer>,
}

pub(super) struct ServiceReading {
    pub(super) status: Result<RunStatus, ServiceError>,
    pub(super) standing: Result<ServiceState, ServiceError>,
}

/// Fails if the processes of the host cannot be listed.
pub(super) async fn observe_host(
    place: MemberHost<'_>,
    depth: Depth,
    deadline: Deadline,
) -> Result<HostObservation, HostError> {
    let MemberHost { backend, member, host, .. } = place;
    // A host that cannot be reached is waited for once: the first error ends the other reads.
    let (listed, service, addresses) = tokio::try_join!(
        biased;
        host.list_processes(&discovery::VARIABLES, deadline),
        async { Ok(ServiceStart::read(backend, member.service.as_ref(), host, deadline).await) },
        async { Ok(if depth >= Depth::Failure { read_interfaces(host, deadline).await } else { Vec::new() }) },
    )?;
    let mut named = service.find_named_paths();
    let search = process::ProcessSearch { place, listed: &listed, deadline };
    let mut other_servers = Vec::new();
    let found = async {
        let mut found = search.find(&service, depth).await?;
        if depth == Depth::Plan {
            other_servers = search.describe(&service, &mut found).await?;
        }
        Ok::<_, HostError>(found)
    };
    let (found, failure) = match found.await {
        Ok(found) => (found, None),
        Err(error) => (search.by_data_dir(), Some(error)),
    };
    if let Some(process) = found.running().filter(|_| named == NamedPaths::default()) {
        named = NamedPaths::read(backend, &LaunchCommand::from_process(process), &PathMap::default());
    }
    let asks_service = depth == Depth::Plan || depth == Depth::Failure && found.running().is_none();
    let state = match member.service.as_ref().filter(|_| asks_service) {
        Some(manager) => {
            let processes = found.trace.as_ref().map(|_| &found.processes);
            let read = read_service(manager, processes, host, deadline).await;
            Some(ServiceReading { status: failure.map_or(read.status, |error| Err(error.into())), ..read })
        }
        None => None,
    };
    Ok(HostObservation { service, named, found, state, addresses, other_servers })
}

/// `processes` is `None` where those of the server would not be recognised, as from the volumes of a container.
pub(super) async fn read_service(
    manager: &ServiceManager,
    processes: Option<&ServerProcesses>,
    host: &dyn Host,
    deadline: Deadline,
) -> ServiceReading {
    let service = Service::new(host, manager, None);
    let (standing, status) =
        tokio::join!(service.read_state(deadline), service.judge_status(processes, deadline));
    ServiceReading { status, standing }
}

/// Where a member has its files and its program: as declared, or as a plan has found them.
#[derive(Clone, Copy)]
pub(super) struct MemberFiles<'a> {
    pub(super) data_dir: &'a Path,
    pub(super) wal_dir: Option<&'a Path>,
    pub(super) program: Option<&'a Path>,
}

impl HostObservation {
    /// What the server would start with.
    pub(super) async fn read_start(
        &self,
        files: MemberFiles<'_>,
        host: &dyn Host,
        deadline: Deadline,
    ) -> StartFacts {
        let described = self.found.installed.as_ref().and_then(|server| server.process_path.as_deref());
        let place = StartPlace {
            service: &self.service,
            data_dir: files.data_dir,
            wal_dir: files.wal_dir,
            seen_settings: self.named.file.as_deref().or(described),
            process: self.found.proven(),
            validation: Validation::Wanted(files.program),
        };
        read_start(place, host, deadline).await
    }

    pub(super) fn process(&self) -> Option<&Process> {
        self.found.running()
    }
}
