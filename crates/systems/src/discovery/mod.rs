//! Which servers a machine has: those that run, and those that are declared to run. What is
//! found is enough to ask the server, and to stop and start it.
//!
//! Any user can start a process that looks like a server, and so can a pod. Therefore a process counts only if root or
//! quorate's own user runs it, or a unit that starts this very program; a pod counts only by its manifest.
//!
//! - `contained/`: the same from the spec of a pod or a container.
//! - `service_start.rs`: which command a member's service starts. `named_paths.rs`: the paths in such a command.
//! - `start.rs`: what a member would start with. `validator.rs`: asks the server's own program about those settings.
//!   `tls_needs.rs`: reads the TLS files that they name.

pub(crate) mod certificates;
pub mod contained;
pub mod environment;
pub mod data_dir;
mod disk_writers;
pub mod distribution;
mod kubelet;
pub(crate) mod launched;
pub(crate) mod memory;
mod named_paths;
mod origin;
mod pods;
pub(crate) mod rancher;
mod running;
mod service_start;
mod settings_error;
pub mod serving_hosts;
pub(crate) mod needs;
pub(crate) mod tls_needs;
pub mod start;
pub(crate) mod units;
pub(crate) mod validator;

pub use crate::consul::discovery::ConsulSetup;
pub use crate::etcd::setup::{EtcdPeerUrls, EtcdSetup};
pub use crate::vault::discovery::VaultSetup;
pub use launched::LaunchedServer;
pub use named_paths::{NamedPaths, find_process_path};
pub use service_start::ServiceStart;
pub use settings_error::DeniedServer;
pub(crate) use settings_error::SettingsError;

use crate::error::ErrorChain;
use crate::facts::BackendKind;
use crate::host::launch::{Denied, LaunchCommand};
use crate::host::path_map::PathMap;
use crate::host::{Host, HostError, HostSpec, Process, is_same_dir};
use crate::system::find_system;
use crate::target::{DeclaredMember, TlsFiles};
use crate::transport::Deadline;
use async_trait::async_trait;
use contained::{ContainedServer, ContainerSpec, ServerLogin, ServerReader};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// A server, as it can be declared in the config file.
#[derive(Debug, Clone, PartialEq)]
pub struct InstalledServer {
    pub backend: BackendKind,
    /// The name of the server's member.
    pub name: String,
    /// An address at which clients on its machine reach it.
    pub endpoint: String,
    /// What a client on its machine can connect with.
    pub tls: TlsFiles,
    pub member: DeclaredMember,
    /// The file or directory among its arguments by which its process is recognised; `None` if it names none.
    pub process_path: Option<PathBuf>,
    /// Where its host has the files that it names.
    pub paths: PathMap,
    /// The members that it was configured with: servers with the same ones belong together. Empty if it names none.
    pub peers: BTreeSet<String>,
    /// What its command line sets with `-D`, if it runs on Java.
    pub java_properties: BTreeMap<String, String>,
    pub consul: Option<ConsulSetup>,
    pub vault: Option<VaultSetup>,
    /// How it was found, such as `the unit etcd`.
    pub found_as: String,
    /// The process id, if the server is running.
    pub pid: Option<u32>,
    /// Set if its address is known, but not all of the rest. Then it can be asked, but not be declared.
    pub unread: Option<Denied>,
}

impl InstalledServer {
    pub fn find_denial(&self) -> Option<DeniedServer> {
        let denied = self.unread.clone()?;
        Some(DeniedServer { backend: self.backend, found_as: self.found_as.clone(), denied })
    }
}

/// How the servers of one system are recognised and read. Errors are phrases.
#[async_trait(?Send)]
pub(crate) trait Discovery {
    fn is_server(&self, command: &LaunchCommand) -> bool;

    async fn describe_server(
        &self,
        server: &LaunchedServer,
        host: &dyn Host,
        deadline: Deadline,
    ) -> Result<InstalledServer, SettingsError>;

    async fn read_start_settings(
        &self,
        server: &LaunchedServer,
        data_dir: &Path,
        host: &dyn Host,
        deadline: Deadline,
    ) -> Result<start::StartReading, ErrorChain>;

    /// `None` if its program cannot judge its settings without a start.
    async fn find_validator(
        &self,
        _: &LaunchedServer,
        _: &dyn Host,
        _: Deadline,
    ) -> Option<crate::discovery::validator::Validator> {
        None
    }

    /// The words before the path in a command that starts a server with a file, or a directory, of settings.
    fn guess_command(&self, is_file: bool) -> Option<&'static [&'static str]>;

    /// For a container whose command does not show the server. `image` has no registry and no tag.
    fn is_server_image(&self, image: &str, spec: &ContainerSpec) -> bool;

    fn describe_container(&self, reader: &ServerReader<'_>) -> Result<ContainedServer, ErrorChain>;

    fn find_container_login(&self, reader: &ServerReader<'_>, server: &ContainedServer) -> ServerLogin;
}

/// What was found on one machine.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Inventory {
    pub servers: Vec<InstalledServer>,
    /// What looks like a server and was not used, each with the reason, as sentences.
    pub unused: Vec<String>,
    /// A manifest of a static pod, or their directory, that only root may read. It can be that of a server.
    pub forbidden: Option<PathBuf>,
    /// Servers whose address or data directory only root could find.
    pub denied: Vec<DeniedServer>,
}

/// Environment variables that set what arguments can set too.
pub const VARIABLES: [&str; 11] = [
    "ETCD_",
    "CONSUL_",
    "ZOO",
    "VAULT_RAFT_",
    "VAULT_API_ADDR",
    "VAULT_CLUSTER_ADDR",
    "VAULT_SEAL_TYPE",
    "BAO_RAFT_",
    "BAO_API_ADDR",
    "BAO_CLUSTER_ADDR",
    "BAO_SEAL_TYPE",
];

/// Finds the servers of a machine. Units are looked at for the systems of which no server was found otherwise; with `all`,
/// for every system.
pub async fn find_servers(
    host: &dyn Host,
    at: &HostSpec,
    all: bool,
    deadline: Deadline,
) -> Result<Inventory, HostError> {
    find_servers_of(&BackendKind::ALL, host, at, all, deadline).await
}

/// Finds the servers of the given systems only. Over ssh, each server that is found takes dozens of commands.
pub async fn find_servers_of(
    systems: &[BackendKind],
    host: &dyn Host,
    at: &HostSpec,
    all: bool,
    deadline: Deadline,
) -> Result<Inventory, HostError> {
    let running = running::find_running_servers(host, systems, deadline).await?;
    Ok(add_declared_servers(running, systems, host, at, all, deadline).await)
}

/// The servers that would be found if none of them ran: by their units and manifests.
pub async fn find_stopped_servers(
    system: BackendKind,
    host: &dyn Host,
    at: &HostSpec,
    deadline: Deadline,
) -> Result<Inventory, HostError> {
    let mut running = running::find_running_servers(host, &[system], deadline).await?;
    running.servers.clear();
    Ok(add_declared_servers(running, &[system], host, at, true, deadline).await)
}

/// The servers among processes that were listed with [`VARIABLES`]. Those in pods are left out: only a manifest describes them.
pub async fn describe_processes(
    system: BackendKind,
    processes: &[Process],
    host: &dyn Host,
    deadline: Deadline,
) -> Result<Vec<InstalledServer>, HostError> {
    let running = running::judge_processes(processes, host, &[system], deadline).await?;
    let mut servers = Vec::new();
    for server in &running.servers {
        servers.extend(Inventory::default().describe(server, host, deadline).await);
    }
    Ok(servers)
}

/// The server that has this data directory, possibly by a link.
pub async fn find_server_of_data(
    data_dir: &Path,
    servers: &[InstalledServer],
    host: &dyn Host,
    deadline: Deadline,
) -> Option<InstalledServer> {
    for server in servers {
        let Some(dir) = &server.member.data_dir else { continue };
        if dir == data_dir || is_same_dir(host, dir, data_dir, deadline).await.unwrap_or(false) {
            return Some(server.clone());
        }
    }
    None
}

async fn add_declared_servers(
    mut running: running::RunningServers,
    systems: &[BackendKind],
    host: &dyn Host,
    at: &HostSpec,
    all: bool,
    deadline: Deadline,
) -> Inventory {
    if host.is_local() {
        // A server in a container can have the same ports. It counts only if none listens here: its ports may be published.
        running.servers.sort_by_cached_key(is_in_other_network);
    }
    let manifest_dirs = kubelet::find_manifest_dirs(host, &running.kubelets, deadline).await;
    let pods::PodServers { servers: pods, forbidden } =
        pods::find_pod_servers(host, &manifest_dirs, deadline).await;
    let mut found = Inventory { unused: running.unused.clone(), forbidden, ..Inventory::default() };
    if found.forbidden.is_none() {
        found.unused.extend(running.describe_unknown_pods(&pods, &manifest_dirs));
    }
    for server in pods.iter().filter(|pod| systems.contains(&pod.backend)).chain(&running.servers) {
        if let Some(server) = found.describe(server, host, deadline).await {
            found.add(server);
        }
    }
    // A client agent of Consul runs, but is no server.
    let is_found = |system: &BackendKind| found.servers.iter().any(|server| server.backend == *system);
    let systems: Vec<BackendKind> =
        systems.iter().copied().filter(|system| all || !is_found(system)).collect();
    match units::find_unit_servers(host, &systems, deadline).await {
        Ok(units) => found.add_units(&units, all, host, deadline).await,
        Err(why) => found.unused.push(format!("systemd did not report which servers it starts: {why}")),
    }
    for server in &mut found.servers {
        server.member.host = Some(at.clone());
    }
    found
}

fn is_in_other_network(server: &LaunchedServer) -> bool {
    let network = |process: &str| std::fs::read_link(format!("/proc/{process}/ns/net")).ok();
    server.pid.and_then(|pid| network(&pid.to_string())).is_some_and(|theirs| Some(theirs) != network("self"))
}

impl Inventory {
    /// Beside other servers, one counts only if it has data: a package can bring an unused unit.
    async fn add_units(&mut self, units: &[LaunchedServer], all: bool, host: &dyn Host, deadline: Deadline) {
        let is_alone = self.servers.is_empty();
        for unit in units {
            let Some(server) = self.describe(unit, host, deadline).await else { continue };
            if all || is_alone || has_data(&server, host, deadline).await {
                self.add(server);
            }
        }
    }

    /// Notes why a server cannot be used. One that runs is looked at again as a unit, with the same result.
    async fn describe(
        &mut self,
        server: &LaunchedServer,
        host: &dyn Host,
        deadline: Deadline,
    ) -> Option<InstalledServer> {
        let (backend, found_as) = (server.backend, server.found_as());
        // The variables of a unit are also put into its arguments.
        let described = match server.command.unread.variables.clone().filter(|_| server.pid.is_none()) {
            Some(denied) => Err(denied.into()),
            None => find_system(backend).discovery().describe_server(server, host, deadline).await,
        };
        match described {
            Ok(server) => return Some(server),
            Err(SettingsError::Denied(denied)) => {
                if !self.denied.iter().any(|known| known.found_as == found_as) {
                    self.denied.push(DeniedServer { backend, found_as, denied });
                }
            }
            Err(SettingsError::Unusable(why)) => {
                let why = format!("{} ({found_as}): {why}", backend.name());
                if !self.unused.contains(&why) {
                    self.unused.push(why);
                }
            }
        }
        None
    }

    /// A server that runs is found by its process, and again by its unit.
    fn add(&mut self, server: InstalledServer) {
        let same = |known: &InstalledServer| {
            known.backend == server.backend
                && (known.endpoint == server.endpoint || known.member.data_dir == server.member.data_dir)
        };
        if !self.servers.iter().any(same) {
            self.servers.push(server);
        }
    }
}

/// What cannot be seen is taken to be there.
async fn has_data(server: &InstalledServer, host: &dyn Host, deadline: Deadline) -> bool {
    let Some(dir) = &server.member.data_dir else { return true };
    match host.list_dir(dir, deadline).await {
        Ok(names) => !names.is_empty(),
        Err(error) => !matches!(error, HostError::NotFound(_)),
    }
}

/// The server that a unit or a pod starts, possibly behind a shell or a program such as `nice`.
pub(crate) fn find_server_command(command: &LaunchCommand) -> Option<(BackendKind, LaunchCommand)> {
    let mut started = command.started_commands().into_iter();
    started.find_map(|command| Some((recognise_server(&command)?, command)))
}

/// Which system a command starts a server of.
pub fn recognise_server(command: &LaunchCommand) -> Option<BackendKind> {
    BackendKind::ALL.into_iter().find(|kind| find_system(*kind).discovery().is_server(command))
}
