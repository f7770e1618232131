//! Whether the declared service is the one that starts a member of etcd, and whether that uses the declared directories.

use super::{HOST_TIMEOUT, Hosts};
use crate::discovery::{self, EtcdSetup, LaunchedServer, ServiceStart};
use crate::error::ErrorChain;
use crate::facts::{Member, Observed};
use crate::host::cgroup::{ProcessOrigin, find_process_origin};
use crate::host::launch::LaunchCommand;
use crate::host::{Host, HostError, HostSpec, is_same_dir};
use crate::plan::Ownership;
use crate::service::{Launch, ServiceManager};
use crate::site::observe::HostObservation;
use crate::site::{ServiceMismatch, Site};
use crate::transport::Deadline;
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

const SHELLS: [&str; 3] = ["sh", "bash", "dash"];

/// What the server was started with, or will be. Notes where the service contradicts the config file.
pub(super) async fn read_setup(
    site: &mut Site,
    seen: &HostObservation,
    host: &dyn Host,
    deadline: Deadline,
) -> EtcdSetup {
    let started = EtcdSetup::from_service(&seen.service, host, deadline).await;
    compare_data_dir(site, &started, host, deadline).await;
    let Some(process) = seen.found.proven() else {
        site.service_mismatch = find_other_program(site, &seen.service, host, deadline).await;
        return started;
    };
    let origin = find_process_origin(host, process.id.pid, deadline).await.ok();
    if let Some(origin) = origin.clone() {
        site.service_mismatch = find_service_mismatch(site, process.id.pid, origin, host, deadline).await;
    }
    let origin = origin.unwrap_or(ProcessOrigin::Other);
    let server = LaunchedServer::from_process(host, site.backend, process, origin, deadline).await;
    EtcdSetup::read(&server, host, deadline).await
}

/// Notes the directory that the service gives to the server it starts, if that is another one than the declared.
async fn compare_data_dir(site: &mut Site, started: &EtcdSetup, host: &dyn Host, deadline: Deadline) {
    let Some(dir) = started.data_dir.known() else { return };
    let is_same =
        if *dir == site.data_dir { Ok(true) } else { is_same_dir(host, &site.data_dir, dir, deadline).await };
    match is_same {
        Ok(false) => site.other_data_dir = Some(dir.clone()),
        // Its process will be recognised by the words that it is given.
        Ok(true) if site.process.is_none() => {
            if let Some(given) = started.process_path.as_ref().filter(|given| **given != site.data_dir) {
                let trace = &mut site.service.trace;
                (trace.path, trace.data_dir) = (given.clone(), Some(site.data_dir.clone()));
            }
        }
        Ok(true) | Err(_) => {}
    }
}

/// Notes the log directory that the service gives to the server it starts, if that is not the declared one.
pub(super) async fn compare_wal_dir(
    site: &mut Site,
    declared: &Path,
    started: &EtcdSetup,
    host: &dyn Host,
    deadline: Deadline,
) {
    let Some(started) = started.wal_dir.known() else { return };
    let started = started.clone().unwrap_or_else(|| site.data_dir.join("member/wal"));
    if matches!(is_same_dir(host, declared, &started, deadline).await, Ok(false)) {
        site.other_wal_dir = Some(started);
    }
}

/// Whether any process has the database open.
pub(super) async fn is_in_use(site: &Site, host: &dyn Host, deadline: Deadline) -> Observed<bool> {
    match host.is_locked(&site.data_dir.join("member/snap/db"), deadline).await {
        Ok(locked) => Observed::Known(locked),
        Err(HostError::NotFound(_)) => Observed::Known(false),
        Err(error) => Observed::unknown(ErrorChain::from(error)),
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
    let server =
        LaunchedServer::from_process(host.as_ref(), site.backend, server, ProcessOrigin::Other, deadline)
            .await;
    let own = EtcdSetup::read(&server, host.as_ref(), deadline).await.data_dir;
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
    origin: ProcessOrigin,
    host: &dyn Host,
    deadline: Deadline,
) -> Option<ServiceMismatch> {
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

/// The program that the unit of a stopped server starts, if that is certainly not etcd. A script or a container may start one.
async fn find_other_program(
    site: &Site,
    service: &ServiceStart,
    host: &dyn Host,
    deadline: Deadline,
) -> Option<ServiceMismatch> {
    let manager = site.service.manager.kind();
    let Some(Launch::Command(declared)) = &service.launch else { return None };
    let starts = service.server.known().map_or(declared, |server| &server.command);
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
