//! A server whose start is known: what it is called, and what its files say.

use super::SettingsError;
use crate::error::format_err;
use crate::facts::BackendKind;
use crate::host::cgroup::ProcessOrigin;
use crate::host::launch::{Denied, LaunchCommand};
use crate::host::path_map::PathMap;
use crate::host::{Host, Process};
use crate::service::ServiceManager;
use crate::transport::Deadline;
use std::path::{Path, PathBuf};

/// A configuration has a few thousand bytes.
const FILE_LIMIT: u64 = 1 << 20;

#[derive(Debug, Clone)]
pub struct LaunchedServer {
    pub(crate) backend: BackendKind,
    pub command: LaunchCommand,
    /// Where the host has the files that the server names.
    pub(crate) paths: PathMap,
    /// `None` if nothing is known that can stop it and start it again.
    pub(crate) service: Option<ServiceManager>,
    pub(crate) pid: Option<u32>,
    /// Who runs it, if it runs.
    pub(crate) user: Option<u32>,
}

impl LaunchedServer {
    #[cfg(test)]
    pub(crate) fn sample(backend: BackendKind) -> LaunchedServer {
        LaunchedServer::from_command(backend, LaunchCommand::default())
    }

    /// A server that does not run, and that sees the files of its host.
    pub fn from_command(backend: BackendKind, command: LaunchCommand) -> LaunchedServer {
        LaunchedServer { backend, command, paths: PathMap::default(), service: None, pid: None, user: None }
    }

    pub async fn from_process(
        host: &dyn Host,
        backend: BackendKind,
        process: &Process,
        origin: ProcessOrigin,
        deadline: Deadline,
    ) -> LaunchedServer {
        let paths = PathMap::of_process(host, process.id.pid, deadline).await;
        let command = LaunchCommand::from_process(process);
        let (command, service) = match origin {
            ProcessOrigin::Unit(unit) => (
                super::units::complete_from_unit(command, &unit, host, deadline).await,
                Some(ServiceManager::systemd(unit_name(&unit))),
            ),
            _ => (command, None),
        };
        LaunchedServer {
            backend,
            command,
            paths,
            service,
            pid: Some(process.id.pid),
            user: Some(process.uid),
        }
    }

    pub(crate) fn found_as(&self) -> String {
        match (&self.service, self.pid) {
            (Some(service), _) => service.kind().describe(),
            (None, Some(pid)) => format!("process {pid}"),
            (None, None) => "a server".to_owned(),
        }
    }

    pub(crate) fn name_start(&self) -> String {
        self.service.as_ref().map_or_else(|| self.found_as(), super::service_start::name_service)
    }

    /// A path that the server names, as its host has it.
    pub(crate) fn on_host(&self, path: &str) -> Result<PathBuf, SettingsError> {
        if self.command.unread.directory && Path::new(path).is_relative() {
            return Err(Denied::Directory.into());
        }
        let path = self.command.resolve(path);
        self.paths
            .to_host(&path)
            .ok_or_else(|| format_err!("{} is only in its container", path.display()).into())
    }

    pub(crate) async fn read_file(
        &self,
        host: &dyn Host,
        path: &Path,
        deadline: Deadline,
    ) -> Result<String, SettingsError> {
        String::from_utf8(read_bytes(host, path, deadline).await?)
            .map_err(|_| format_err!("{} is not a text file", path.display()).into())
    }

    pub(crate) async fn read_properties(
        &self,
        host: &dyn Host,
        path: &Path,
        deadline: Deadline,
    ) -> Result<String, SettingsError> {
        Ok(crate::format::java::properties::decode_properties(&read_bytes(host, path, deadline).await?))
    }
}

async fn read_bytes(host: &dyn Host, path: &Path, deadline: Deadline) -> Result<Vec<u8>, SettingsError> {
    host.read_file(path, FILE_LIMIT, deadline).await.map_err(|error| SettingsError::from_host(error, path))
}

/// `etcd.service` → `etcd`.
pub(super) fn unit_name(unit: &str) -> &str {
    unit.strip_suffix(".service").unwrap_or(unit)
}
