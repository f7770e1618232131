//! Which process is a member's server. The cheapest evidence comes first: a path among its arguments, then the lock of the
//! database, then the settings of each server that runs.

use super::{Depth, MemberHost};
use crate::discovery::distribution::Distribution;
use crate::discovery::{self, InstalledServer, ServiceStart, find_process_path, recognise_server};
use crate::facts::BackendKind;
use crate::host::launch::LaunchCommand;
use crate::host::trusted::{ServerProcesses, identify_server_processes};
use crate::host::{HostError, Process};
use crate::plan::ProcessSpec;
use crate::service::Launch;
use crate::transport::Deadline;
use std::path::{Path, PathBuf};

#[derive(Default)]
pub(in crate::site) struct FoundProcess {
    /// How the process is recognised from now on. `None` if the data directory is not declared.
    pub(in crate::site) trace: Option<ProcessSpec>,
    pub(in crate::site) processes: ServerProcesses,
    /// The settings of the server, where they were read.
    pub(in crate::site) installed: Option<InstalledServer>,
}

impl FoundProcess {
    pub(in crate::site) fn running(&self) -> Option<&Process> {
        self.processes.running().next()
    }

    /// The process whose arguments are believed: it holds the lock. ZooKeeper locks nothing.
    pub(in crate::site) fn proven(&self) -> Option<&Process> {
        let has_no_lock = self.trace.as_ref()?.to_matcher().data.databases.is_empty();
        self.processes.proven.first().or(self.processes.unlocked.first().filter(|_| has_no_lock))
    }
}

/// Finds only a process that names the member's data directory. This is for a member that serves, where a check cannot afford a search.
pub(in crate::site) async fn find_named_process(
    place: MemberHost<'_>,
    deadline: Deadline,
) -> Option<Process> {
    let listed = place.host.list_processes(&discovery::VARIABLES, deadline).await.ok()?;
    let search = ProcessSearch { place, listed: &listed, deadline };
    search.by_path(place.member.data_dir.as_deref()?).await.ok()?.proven().cloned()
}

pub(super) struct ProcessSearch<'a> {
    pub(super) place: MemberHost<'a>,
    /// All processes of the host.
    pub(super) listed: &'a [Process],
    pub(super) deadline: Deadline,
}

impl ProcessSearch<'_> {
    pub(super) async fn find(&self, service: &ServiceStart, depth: Depth) -> Result<FoundProcess, HostError> {
        let member = self.place.member;
        let Some(data_dir) = &member.data_dir else { return Ok(FoundProcess::default()) };
        if member.service.is_none() && Distribution::recognise(member).is_some() {
            return self.find_supervisor(data_dir).await;
        }
        let mut found = self.by_path(data_dir).await?;
        // Each container that an engine starts can have the same path inside.
        let starts_container = matches!(&service.launch, Some(Launch::Command(command))
            if command.started_commands().iter().any(LaunchCommand::starts_container));
        let named = service.find_named_paths().process_path;
        if found.running().is_none() && !starts_container {
            found = self.prefer_path(named.clone().filter(|path| path != data_dir), found).await?;
        }
        let servers = self.list_servers();
        if found.processes.proven.is_empty() && !servers.is_empty() {
            found = self
                .prefer_path(self.find_path_of_lock_holder(data_dir, &servers, &found).await, found)
                .await?;
        }
        if found.running().is_none() && !servers.is_empty() && (named.is_none() || depth == Depth::Plan) {
            let installed = self.describe_own(data_dir, &servers).await;
            let path = installed.as_ref().and_then(|server| server.process_path.clone());
            found = FoundProcess { installed, ..self.prefer_path(path, found).await? };
        }
        Ok(found)
    }

    /// Reads the settings of the server from its process, else from its service. Only if neither has the member's data directory,
    /// the whole host is searched. Returns the servers that are there, if the member's is not among them.
    pub(super) async fn describe(
        &self,
        service: &ServiceStart,
        found: &mut FoundProcess,
    ) -> Result<Vec<InstalledServer>, HostError> {
        let MemberHost { backend, member, at, host } = self.place;
        let Some(data_dir) = &member.data_dir else { return Ok(Vec::new()) };
        match backend {
            // A plan needs only its `EtcdSetup`, which is also known where its addresses are not.
            BackendKind::Etcd => return Ok(Vec::new()),
            BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => {}
        }
        let mut own = found.installed.take();
        // Only its manifest describes a pod.
        let is_pod = matches!(service.launch, Some(Launch::Containers(..)));
        if let Some(process) = found.running().filter(|_| own.is_none() && !is_pod) {
            own = self.describe_own(data_dir, std::slice::from_ref(process)).await;
        }
        if own.is_none() {
            let declared = service.describe(host, self.deadline).await;
            own = discovery::find_server_of_data(data_dir, declared.as_slice(), host, self.deadline).await;
        }
        if own.is_none() {
            let all = discovery::find_servers_of(&[backend], host, at, true, self.deadline).await;
            let all = all.unwrap_or_default().servers;
            own = discovery::find_server_of_data(data_dir, &all, host, self.deadline).await;
            if own.is_none() {
                return Ok(all);
            }
        }
        // Even a server that does not run will be recognised by the words that it is given.
        if let Some(path) = own.as_ref().and_then(|server| server.process_path.as_deref())
            && found.trace.as_ref().is_none_or(|trace| trace.path != path)
        {
            let named = self.by_path(path).await?;
            if named.running().is_some() || found.running().is_none() {
                *found = named;
            }
        }
        found.installed = own;
        Ok(Vec::new())
    }

    /// No process, and the trace of a server that is given its data directory.
    pub(super) fn by_data_dir(&self) -> FoundProcess {
        FoundProcess {
            trace: self.place.member.data_dir.as_deref().map(|dir| self.trace(dir)),
            ..FoundProcess::default()
        }
    }

    fn trace(&self, path: &Path) -> ProcessSpec {
        ProcessSpec {
            program: self.place.backend.profile().program.into(),
            path: path.to_owned(),
            data_dir: self.place.member.data_dir.clone().filter(|dir| dir != path),
        }
    }

    /// Costs no command if no process names the path.
    async fn by_path(&self, path: &Path) -> Result<FoundProcess, HostError> {
        let trace = self.trace(path);
        let matcher = trace.to_matcher();
        let named = self.listed.iter().filter(|&process| (matcher.belongs)(process)).cloned().collect();
        let processes =
            identify_server_processes(self.place.host, named, &matcher.data, self.deadline).await?;
        Ok(FoundProcess { trace: Some(trace), processes, installed: None })
    }

    /// The processes that name this path if one of them may be the server, else those of `before`.
    async fn prefer_path(
        &self,
        path: Option<PathBuf>,
        before: FoundProcess,
    ) -> Result<FoundProcess, HostError> {
        let Some(path) = path else { return Ok(before) };
        let found = self.by_path(&path).await?;
        Ok(if found.running().is_some() || found.processes.doubtful.is_some() { found } else { before })
    }

    /// The processes that look like a server of the member's system.
    fn list_servers(&self) -> Vec<Process> {
        let is_server = |process: &&Process| {
            recognise_server(&LaunchCommand::from_process(process)) == Some(self.place.backend)
                && self.trace(Path::new("/")).is_program_of(process)
        };
        self.listed.iter().filter(is_server).cloned().collect()
    }

    /// The holder can call the data directory by a link or by its path in a container, or name only a file of settings.
    async fn find_path_of_lock_holder(
        &self,
        data_dir: &Path,
        servers: &[Process],
        judged: &FoundProcess,
    ) -> Option<PathBuf> {
        if servers.iter().all(|server| judged.processes.unlocked.contains(server)) {
            return None;
        }
        for database in &self.trace(data_dir).to_matcher().data.databases {
            let holders = self.place.host.lock_holders(database, self.deadline).await.unwrap_or_default();
            if let Some(holder) = servers.iter().find(|process| holders.contains(&process.id.pid)) {
                return find_process_path(self.place.backend, &LaunchCommand::from_process(holder));
            }
        }
        None
    }

    async fn describe_own(&self, data_dir: &Path, processes: &[Process]) -> Option<InstalledServer> {
        let MemberHost { backend, host, .. } = self.place;
        let servers = discovery::describe_processes(backend, processes, host, self.deadline).await.ok()?;
        discovery::find_server_of_data(data_dir, &servers, host, self.deadline).await
    }

    /// The server of a distribution has no service of its own, and can run inside the process of its supervisor.
    async fn find_supervisor(&self, data_dir: &Path) -> Result<FoundProcess, HostError> {
        let data = self.trace(data_dir).to_matcher().data;
        let all =
            identify_server_processes(self.place.host, self.listed.to_vec(), &data, self.deadline).await?;
        let processes = ServerProcesses { proven: all.proven, ..ServerProcesses::default() };
        Ok(FoundProcess { processes, ..self.by_data_dir() })
    }
}
