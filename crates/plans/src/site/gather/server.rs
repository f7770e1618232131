//! Which process is a member's server, whether it is the one that the declared service starts, and whether it uses the
//! declared data directory.

use super::launch::{self, ServerDirs};
use super::{HOST_TIMEOUT, Hosts};
use crate::discovery;
use crate::facts::{Member, Observed};
use crate::host::cgroup::{ProcessOrigin, find_process_origin};
use crate::host::launch::LaunchCommand;
use crate::host::trusted::ServerProcesses;
use crate::host::{Host, HostError, HostSpec, Process, is_same_dir};
use crate::plan::Ownership;
use crate::service::{Launch, Service, ServiceManager};
use crate::site::{ServiceMismatch, Site};
use crate::transport::Deadline;
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

const SHELLS: [&str; 3] = ["sh", "bash", "dash"];

/// The process that certainly is the member's server, and the directories that it was given, or will be.
pub(super) async fn find_server(
    site: &mut Site,
    host: &dyn Host,
    deadline: Deadline,
) -> (Option<Process>, ServerDirs) {
    let mut found = find_processes(site, host, deadline).await;
    if found.running().next().is_none()
        && let Some(path) = find_other_name(site, host, deadline).await
    {
        (site.service.trace.path, site.service.trace.data_dir) = (path, Some(site.data_dir.clone()));
        found = find_processes(site, host, deadline).await;
    }
    site.process = found.running().next().map(|process| (process.id.pid, process.id.start_ticks));
    let process = found.proven.first().cloned();
    let started = launch::dirs_of_service(&site.service.manager, host, deadline).await;
    compare_data_dir(site, &started, host, deadline).await;
    let Some(process) = process else {
        site.service_mismatch = find_other_program(site, host, deadline).await;
        return (None, started);
    };
    site.service_mismatch = find_service_mismatch(site, process.id.pid, host, deadline).await;
    let dirs = launch::dirs_of_process(&process, host, deadline).await;
    (Some(process), dirs)
}

async fn find_processes(site: &Site, host: &dyn Host, deadline: Deadline) -> ServerProcesses {
    let trace = site.service.trace.to_matcher();
    let server = Service::new(host, &site.service.manager, Some(&trace));
    server.find_processes(deadline).await.ok().flatten().unwrap_or_default()
}

/// What the process that has the database open calls the data directory: a link to it, or its path in a container.
async fn find_other_name(site: &Site, host: &dyn Host, deadline: Deadline) -> Option<PathBuf> {
    let database = site.data_dir.join("member/snap/db");
    let holders = host.lock_holders(&database, deadline).await.ok().filter(|pids| !pids.is_empty())?;
    let all = host.list_processes(&["ETCD_"], deadline).await.ok()?;
    let holder = all.iter().find(|process| holders.contains(&process.id.pid))?;
    launch::find_given_path(&LaunchCommand::from_process(holder))
}

/// Notes the directory that the service gives to the server it starts, if that is another one than the declared.
async fn compare_data_dir(site: &mut Site, started: &ServerDirs, host: &dyn Host, deadline: Deadline) {
    let Some(dir) = started.data_dir.known() else { return };
    match is_same_dir(host, &site.data_dir, dir, deadline).await {
        Ok(false) => site.other_data_dir = Some(dir.clone()),
        // Its process will be recognised by the words that it is given.
        Ok(true) if site.process.is_none() => {
            if let Some(given) = started.given_path.as_ref().filter(|given| **given != site.data_dir) {
                let trace = &mut site.service.trace;
                (trace.path, trace.data_dir) = (given.clone(), Some(site.data_dir.clone()));
            }
        }
        Ok(true) | Err(_) => {}
    }
}

/// The same of the log.
pub(super) async fn compare_wal_dir(
    site: &mut Site,
    declared: &Path,
    started: &ServerDirs,
    host: &dyn Host,
    deadline: Deadline,
) {
    let Some(started) = started.wal_dir.known() else { return };
    let started = started.clone().unwrap_or_else(|| site.data_dir.join("member/wal"));
    if matches!(is_same_dir(host, declared, &started, deadline).await, Ok(false)) {
        site.other_wal_dir = Some(started);
    }
}

/// Whether a process has the database open, `proven` or not.
pub(super) async fn is_in_use(
    site: &Site,
    proven: bool,
    host: &dyn Host,
    deadline: Deadline,
) -> Observed<bool> {
    if proven {
        return Observed::Known(true);
    }
    match host.is_locked(&site.data_dir.join("member/snap/db"), deadline).await {
        Ok(locked) => Observed::Known(locked),
        Err(HostError::NotFound(_)) => Observed::Known(false),
        Err(error) => Observed::unknown(error.to_string()),
    }
}

/// Finds the data directories of members that answer and do not use the declared ones, by the addresses that their processes
/// were given. Only processes of root and of quorate's user count: anyone can start one with such addresses.
pub async fn find_data_dirs(hosts: &Hosts, sites: &mut BTreeMap<String, Site>, members: &[Member]) {
    let searches = sites.iter_mut().map(async |(name, site)| {
        let member = members.iter().find(|member| member.reachable && member.name == *name);
        if let Some(member) = member
            && site.is_in_use.known() == Some(&false)
            && site.other_data_dir.is_none()
        {
            site.other_data_dir = find_data_dir(hosts, site, member).await;
        }
    });
    join_all(searches).await;
}

async fn find_data_dir(hosts: &Hosts, site: &Site, member: &Member) -> Option<PathBuf> {
    let deadline = Deadline::after(HOST_TIMEOUT);
    let host = hosts.open(&site.spec).ok()?;
    let all = host.list_processes(&["ETCD_"], deadline).await.ok()?;
    let user = host.user_id(deadline).await.ok()?;
    let urls: Vec<&String> = member.client_urls.iter().chain(&member.peer_urls).collect();
    let server = all.iter().find(|process| {
        (process.uid == 0 || process.uid == user)
            && site.service.trace.is_program_of(process)
            && has_own_url(&LaunchCommand::from_process(process), &urls)
    })?;
    let own = launch::dirs_of_process(server, host.as_ref(), deadline).await.data_dir;
    own.known().cloned().filter(|own| *own != site.data_dir)
}

/// `--initial-cluster` has the URLs of the other members too.
fn has_own_url(command: &LaunchCommand, urls: &[&String]) -> bool {
    let given =
        ["advertise-client-urls", "initial-advertise-peer-urls"].map(|flag| command.etcd_setting(flag));
    given.into_iter().flatten().flat_map(|list| list.split(',')).any(|own| urls.iter().any(|url| *url == own))
}

/// A service that did not start the server does not stop it either.
async fn find_service_mismatch(
    site: &Site,
    pid: u32,
    host: &dyn Host,
    deadline: Deadline,
) -> Option<ServiceMismatch> {
    let origin = find_process_origin(host, pid, deadline).await.ok()?;
    if site.service.manager.kind().has_started(&origin, host, deadline).await? {
        return None;
    }
    let manager = match &origin {
        ProcessOrigin::Unit(unit) => Some(ServiceManager::systemd(unit.trim_end_matches(".service"))),
        ProcessOrigin::Pod => find_manifest(host, deadline).await,
        ProcessOrigin::Container | ProcessOrigin::Session(_) | ProcessOrigin::Other => None,
    };
    Some(ServiceMismatch::StartedBy { pid, origin, manager })
}

/// The manifest of the static pod that starts etcd on this host.
async fn find_manifest(host: &dyn Host, deadline: Deadline) -> Option<ServiceManager> {
    let found = discovery::find_servers(host, &HostSpec::Local, false, deadline).await.ok()?;
    let mut of_etcd =
        found.servers.into_iter().filter(|server| server.backend.profile().client.can_store_kubernetes);
    of_etcd.find_map(|server| {
        server.member.service.filter(|service| matches!(service, ServiceManager::StaticPod(_)))
    })
}

/// Of a server that does not run: the program that its unit starts, if that is certainly no etcd. A script or a container
/// may start one.
async fn find_other_program(site: &Site, host: &dyn Host, deadline: Deadline) -> Option<ServiceMismatch> {
    let manager = site.service.manager.kind();
    let Launch::Command(starts) = manager.read_launch(host, deadline).await.ok()? else { return None };
    let starts = launch::find_etcd(&starts).unwrap_or(starts);
    let program = PathBuf::from(starts.argv.first()?);
    let name = starts.program();
    let may_start_etcd = SHELLS.contains(&name)
        || starts.starts_container()
        || starts.argv.iter().any(|word| word.contains("etcd"));
    let runs = manager.has_process(host, deadline).await?;
    // Where the unit runs, and no server does, what it runs is something else.
    let is_other = !may_start_etcd || runs && !site.service.trace.is_program(&program);
    is_other.then_some(ServiceMismatch::StartsOther(program))
}

pub(super) async fn find_server_user(
    manager: &ServiceManager,
    host: &dyn Host,
    deadline: Deadline,
) -> Option<Ownership> {
    let user = manager.kind().find_user(host, deadline).await?;
    Some(Ownership { uid: user.uid, gid: user.gid, mode: 0o700 })
}
