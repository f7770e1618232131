//! Reads what a member would start with: its service and its files as they are now, not as its process has read them.
//! Only for its TLS files, the process stands in for a service that hides the settings.

use super::launched::LaunchedServer;
use super::service_start::ServiceStart;
use super::tls_needs::{TlsInspector, TlsNeed};
use crate::error::{ErrorChain, ErrorContext};
use crate::facts::{Observed, PeerFiles, StartFacts, StartMounts, StartSettings, StartTls};
use crate::host::cgroup::ProcessOrigin;
use crate::host::declared_mounts::find_unmounted_disk;
use crate::host::launch::LaunchCommand;
use crate::host::path_map::PathMap;
use crate::host::{FileKind, Host, HostError, Process};
use crate::port_probe::peer_files::read_peer_files;
use crate::profile::LogFormat;
use crate::system::find_system;
use crate::target::TlsFiles;
use crate::transport::Deadline;
use crate::transport::tls::TlsFileError;
use std::io::{Error, ErrorKind};
use std::path::{Path, PathBuf};

/// A CA file with all public roots has some hundred thousand bytes.
pub(super) const FILE_LIMIT: u64 = 1 << 20;

/// Where a member is.
#[derive(Clone, Copy)]
pub struct StartPlace<'a> {
    pub service: &'a ServiceStart,
    pub data_dir: &'a Path,
    /// The WAL directory, as it is declared or was found.
    pub wal_dir: Option<&'a Path>,
    /// The file of settings that its process was seen with. It counts if the service does not show the server's command.
    pub seen_settings: Option<&'a Path>,
    /// The server's process, if it is running.
    pub process: Option<&'a Process>,
    pub validation: Validation<'a>,
}

/// Whether the TLS files are read, and the server's own program is asked about its settings.
#[derive(Debug, Clone, Copy)]
pub enum Validation<'a> {
    Skipped,
    /// With a trusted program, for the case that the service names none that is trusted.
    Wanted(Option<&'a Path>),
}

/// What the settings of one server say about its start.
pub(crate) struct StartReading {
    pub(crate) settings: StartSettings,
    /// The directory of its log, if that decides whether it has data.
    pub(crate) log_dir: Option<PathBuf>,
    pub(crate) tls_needs: Vec<TlsNeed>,
}

/// A server as its service would start it.
struct DeclaredStart {
    server: LaunchedServer,
    reading: StartReading,
    /// A script hides the command, so only the file of settings was read.
    is_guessed: bool,
}

pub async fn read_start(place: StartPlace<'_>, host: &dyn Host, deadline: Deadline) -> StartFacts {
    let read = read_settings(place, host, deadline).await;
    let tls = match place.validation {
        Validation::Skipped => StartTls::Hidden,
        Validation::Wanted(_) => {
            inspect_tls(read.as_ref().ok(), place, async { place.process.cloned() }, host, deadline).await
        }
    };
    let read = read.map(|declared| declared.reading);
    let data_dir = place.data_dir;
    let list = async |dir: &Path| match host.list_dir(dir, deadline).await {
        Ok(names) => Ok(names.iter().map(|name| name.to_string_lossy().into_owned()).collect::<Vec<_>>()),
        Err(HostError::NotFound(_)) => Ok(Vec::new()),
        Err(error) => Err(error.into()),
    };
    let has = |names: Result<Vec<String>, ErrorChain>, is_data: fn(&str) -> bool| {
        names.map(|names| names.iter().any(|name| is_data(name)))
    };
    let log_dir = read.as_ref().ok().and_then(|read| read.log_dir.as_deref()).or(place.wal_dir);
    let mut has_peers_file = false;
    let has_data = match place.service.backend.profile().files.log {
        // etcd decides by its log. Where the place of that is unknown, the database stands for it.
        LogFormat::Wal => match log_dir {
            Some(log) => has(list(log).await, |name| name.ends_with(".wal")),
            None => has(list(&data_dir.join("member/snap")).await, |name| name == "db"),
        },
        LogFormat::TransactionLog => has(list(&data_dir.join("version-2")).await, |name| {
            name.starts_with("snapshot.") || name.starts_with("log.")
        }),
        LogFormat::RaftStore => {
            let names = list(&data_dir.join("raft")).await;
            has_peers_file = names.iter().flatten().any(|name| name == "peers.json");
            has(names, |name| name == "raft.db" || name == "wal")
        }
    };
    let mounts = inspect_mounts(place, log_dir, host, deadline).await;
    StartFacts {
        mounts,
        data_dir: data_dir.display().to_string(),
        has_data: Observed::from_result(has_data),
        has_peers_file,
        settings: Observed::from_result(read.map(|read| read.settings)),
        tls,
        ..StartFacts::default()
    }
}

/// Only the TLS files of [`read_start`]. The server's program is not run, and `process` is awaited only if the service does not
/// show the files.
pub async fn read_start_tls(
    place: StartPlace<'_>,
    process: impl Future<Output = Option<Process>>,
    host: &dyn Host,
    deadline: Deadline,
) -> StartTls {
    let read = read_settings(StartPlace { validation: Validation::Skipped, ..place }, host, deadline).await;
    inspect_tls(read.as_ref().ok(), place, process, host, deadline).await
}

async fn inspect_mounts(
    place: StartPlace<'_>,
    log_dir: Option<&Path>,
    host: &dyn Host,
    deadline: Deadline,
) -> StartMounts {
    let state_dir = place.data_dir.join(place.service.backend.profile().files.state_dir);
    let dirs: Vec<PathBuf> =
        [place.data_dir, &state_dir].into_iter().chain(log_dir).map(Path::to_owned).collect();
    match find_unmounted_disk(host, &dirs, deadline).await {
        Ok(None) => StartMounts::Complete,
        Ok(Some(disk)) => StartMounts::Missing {
            mount_point: disk.point.display().to_string(),
            declared_in: disk.file.display().to_string(),
        },
        Err(error) => StartMounts::Unread { why: error.to_string() },
    }
}

async fn inspect_tls(
    declared: Option<&DeclaredStart>,
    place: StartPlace<'_>,
    process: impl Future<Output = Option<Process>>,
    host: &dyn Host,
    deadline: Deadline,
) -> StartTls {
    let by_service = match declared {
        Some(DeclaredStart { server, reading, .. }) => {
            TlsInspector { server, host, deadline }.inspect(&reading.tls_needs).await
        }
        None => StartTls::Hidden,
    };
    let shown = declared.filter(|declared| !declared.is_guessed);
    if shown.is_some() && !matches!(by_service, StartTls::Unread { .. }) {
        return by_service;
    }
    let Some(process) = process.await else { return by_service };
    let Some(RunningStart { server, needs }) = read_running_start(place, &process, host, deadline).await
    else {
        return by_service;
    };
    // The process shows where the same paths lead. If the service names other files by now, the process proves nothing.
    if shown.is_some_and(|declared| declared.reading.tls_needs != needs) {
        return by_service;
    }
    TlsInspector { server: &server, host, deadline }.inspect(&needs).await
}

/// A server that runs, and the TLS files that it would read if it were started in the same way again.
struct RunningStart {
    server: LaunchedServer,
    needs: Vec<TlsNeed>,
}

async fn read_running_start(
    place: StartPlace<'_>,
    process: &Process,
    host: &dyn Host,
    deadline: Deadline,
) -> Option<RunningStart> {
    let server =
        LaunchedServer::from_process(host, place.service.backend, process, ProcessOrigin::Other, deadline)
            .await;
    let discovery = find_system(place.service.backend).discovery();
    let needs = discovery.read_start_settings(&server, place.data_dir, host, deadline).await.ok()?.tls_needs;
    // Variables that could not be read may name TLS files.
    (process.env.is_some() || !needs.is_empty()).then_some(RunningStart { server, needs })
}

async fn read_settings(
    place: StartPlace<'_>,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<DeclaredStart, ErrorChain> {
    let (server, is_guessed) = match place.service.find_complete_server() {
        Observed::Known(server) => (server, false),
        Observed::Unknown(why) => (guess_server(place, host, deadline).await.context(why.as_str())?, true),
    };
    let discovery = find_system(place.service.backend).discovery();
    let mut reading = discovery.read_start_settings(&server, place.data_dir, host, deadline).await?;
    // The program of a container is not on its host.
    let (Validation::Wanted(declared), true) = (place.validation, server.paths == PathMap::default()) else {
        return Ok(DeclaredStart { server, reading, is_guessed });
    };
    let settings = &mut reading.settings;
    settings.lack =
        super::needs::find_missing_program(&server, host, deadline).await.or(settings.lack.take());
    if settings.lack.is_none()
        && settings.rejection.is_none()
        && let Some(validator) = discovery.find_validator(&server, host, deadline).await
    {
        settings.rejection = validator.ask(&server, declared, host, deadline).await;
    }
    Ok(DeclaredStart { server, reading, is_guessed })
}

async fn guess_server(place: StartPlace<'_>, host: &dyn Host, deadline: Deadline) -> Option<LaunchedServer> {
    let service = Some(place.service.service.clone()?);
    let path = place.seen_settings.filter(|path| path.is_absolute() && *path != place.data_dir)?;
    let is_file = host.stat(path, deadline).await.ok()??.kind != FileKind::Directory;
    let words = find_system(place.service.backend).discovery().guess_command(is_file)?;
    let argv = words.iter().map(|word| (*word).to_owned()).chain([path.display().to_string()]).collect();
    let command = LaunchCommand { argv, ..LaunchCommand::default() };
    Some(LaunchedServer { service, ..LaunchedServer::from_command(place.service.backend, command) })
}

/// The paths as the settings of a server have them.
pub(crate) struct PemPaths {
    pub(crate) cert: Option<String>,
    pub(crate) ca: Option<String>,
}

/// Reads no key. A relative path is left out: the directory of a start command is not known.
pub(crate) async fn read_pem_files(
    server: &LaunchedServer,
    PemPaths { cert, ca }: PemPaths,
    host: &dyn Host,
    deadline: Deadline,
) -> Option<PeerFiles> {
    let on_host = |path: Option<String>| server.on_host(&path.filter(|path| path.starts_with('/'))?).ok();
    let (cert, ca) = (on_host(cert)?, on_host(ca)?);
    let fetch = |path| host.read_file(path, FILE_LIMIT, deadline);
    let (cert_bytes, ca_bytes) = tokio::join!(fetch(&cert), fetch(&ca));
    let read = |what, path: &Path| {
        (if path == cert { &cert_bytes } else { &ca_bytes }).as_ref().cloned().map_err(|error| {
            let kind =
                if matches!(error, HostError::NotFound(_)) { ErrorKind::NotFound } else { ErrorKind::Other };
            TlsFileError::Unreadable { what, path: path.into(), source: Error::new(kind, error.to_string()) }
        })
    };
    Some(read_peer_files(
        &TlsFiles { cert: Some(cert.clone()), ca: Some(ca.clone()), ..TlsFiles::default() },
        &read,
    ))
}

#[cfg(test)]
mod tests;
