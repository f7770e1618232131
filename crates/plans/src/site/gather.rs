//! What a plan needs to know of the members' hosts. Looks only; what cannot be seen stays unknown, with its reason.

mod layout;
mod boot;
mod consul;
mod contained;
mod copies;
mod launch;
mod logs;
mod installed;
mod programs;
mod raft;
mod vault;
mod zookeeper_files;
mod server;
mod stopped;
mod rights;

pub(crate) use boot::BOOT_TIME_S;
pub use consul::{read_consul_landmarks, read_consul_survivor};
pub use contained::declare_containers;
pub use copies::read_copies;
pub use logs::find_logs;
pub use programs::{find_image_programs, find_local_program, restore_tool_names};
pub use raft::read_raft_members;
pub use rights::{check_sudo, list_missing_rights};
pub use server::find_data_dirs;
pub use stopped::{count_log_files, inspect_as_stopped};
pub use vault::read_vault_landmarks;
pub use zookeeper_files::{read_log_times, read_server_files};

use super::{MemberDisk, Site};
use crate::diagnostic::Wait;
use crate::discovery::start::{StartPlace, Validation, read_start};
use crate::facts::{BackendKind, Observed};
use crate::host::{Host, HostError, HostSpec, Hosts};
use crate::offline::{self, EtcdFiles};
use crate::plan::driver::free_space_near;
use crate::plan::operation::fetch_files;
use crate::plan::{Ownership, ProcessSpec, ServiceSpec};
use crate::service::{RunStatus, Service, ServiceError, ServiceManager, ServiceState};
use crate::target::DeclaredMember;
use crate::transport::Deadline;
use futures_util::future::join_all;
use programs::{find_on_path, find_programs, read_trusted_version, read_version};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::path::Path;
use std::time::Duration;

/// Time for one host.
const HOST_TIMEOUT: Duration = Duration::from_secs(30);

/// Time for the files of one host to arrive: a database may have gigabytes, and what hangs is noticed much sooner.
const FETCH_TIMEOUT: Duration = Duration::from_secs(3600);

/// Bytes that are left free where files of other hosts are put to be read.
const FREE_SPACE_MARGIN: u64 = 64 << 20;

/// Bytes of the routing table: that of a router is not read.
const ROUTES_LIMIT: u64 = 1 << 20;

/// Which data directories of etcd are read, entry by entry.
#[derive(Debug, Clone, Copy)]
pub enum FileReading<'a> {
    None,
    Local,
    /// Those of other hosts are copied to this private directory.
    All(&'a Path),
}

/// Every declared member's place, by the member's name.
pub async fn inspect_sites(
    hosts: &Hosts,
    backend: BackendKind,
    declared: &BTreeMap<String, DeclaredMember>,
    reading: FileReading<'_>,
) -> BTreeMap<String, Site> {
    let looks = declared.iter().enumerate().filter_map(|(at, (name, declared))| {
        let host = declared.host.as_ref()?;
        let service = declared.service.as_ref()?;
        let dir = declared.data_dir.as_ref()?;
        Some(async move {
            let scratch;
            let reading = match reading {
                FileReading::All(all) => {
                    scratch = all.join(at.to_string());
                    FileReading::All(&scratch)
                }
                other => other,
            };
            (name.clone(), inspect_site(hosts, backend, declared, host, service, dir, reading).await)
        })
    });
    join_all(looks).await.into_iter().collect()
}

/// Logs in to all hosts at the same time, so that those that are gone cost one timeout together. The next query of a host
/// reports its error.
pub async fn log_in(hosts: &Hosts, declared: &BTreeMap<String, DeclaredMember>) {
    let with_site = declared.values().filter(|member| member.service.is_some() && member.data_dir.is_some());
    let remote =
        with_site.filter_map(|member| member.host.as_ref()).filter(|host| host.ssh_destination().is_some());
    join_all(remote.map(async |spec| hosts.open(spec)?.user_id(Deadline::after(HOST_TIMEOUT)).await)).await;
}

/// What keeps [`inspect_sites`] from a member whose host is known.
pub fn list_missing_keys(declared: &BTreeMap<String, DeclaredMember>) -> BTreeMap<String, Vec<&'static str>> {
    let list = |(name, member): (&String, &DeclaredMember)| {
        let keys = [("data_dir", member.data_dir.is_none()), ("service", member.service.is_none())];
        let keys: Vec<_> =
            keys.into_iter().filter_map(|(key, is_missing)| is_missing.then_some(key)).collect();
        (member.host.is_some() && !keys.is_empty()).then(|| (name.clone(), keys))
    };
    declared.iter().filter_map(list).collect()
}

async fn inspect_site(
    hosts: &Hosts,
    backend: BackendKind,
    member: &DeclaredMember,
    at: &HostSpec,
    by: &ServiceManager,
    data_dir: &Path,
    reading: FileReading<'_>,
) -> Site {
    let spec = at.clone();
    let manager = by.clone();
    let program = backend.profile().program;
    let trace = ProcessSpec { program: program.into(), path: data_dir.to_owned(), data_dir: None };
    let service = ServiceSpec { manager, standing: ServiceState::Commands, trace };
    let mut site = Site::unread(backend, spec.clone(), service, data_dir.to_owned());
    site.addresses.endpoint.clone_from(&member.endpoint);
    site.addresses.declared_peer.clone_from(&member.peer_url);
    if !rights::inspect_login(hosts, &mut site).await {
        return site;
    }
    match hosts.open(&spec) {
        Ok(host) if host.is_local() && !crate::os::IS_LINUX => {
            site.running = Observed::unknown(crate::os::NO_LOCAL_SERVERS)
        }
        Err(error) => site.running = Observed::unknown(error.to_string()),
        Ok(host) => match (host.volumes(), backend) {
            (Some(volumes), _) => contained::inspect_volumes(&mut site, member, volumes, reading).await,
            (None, BackendKind::Etcd) => inspect_host(&mut site, member, host.as_ref(), reading).await,
            (None, BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault) => {
                installed::inspect_server(&mut site, member, host.as_ref()).await
            }
        },
    }
    if let Some(host) =
        hosts.open(&spec).ok().filter(|_| site.running.known().is_some() && !site.is_container())
    {
        let processes = site.service.trace.to_matcher();
        let place = StartPlace {
            backend,
            service: Some(by),
            data_dir,
            wal_dir: member.wal_dir.as_deref().or(site.wal_dir.as_deref()),
            seen_settings: Some(&site.service.trace.path),
            processes: Some(&processes),
            validation: Validation::Wanted(
                site.program.known().map(|(path, _)| path.as_path()).or(member.program.as_deref()),
            ),
        };
        site.start = read_start(place, host.as_ref(), Deadline::after(HOST_TIMEOUT)).await;
        site.addresses.ips = read_interfaces(host.as_ref()).await;
    }
    if let Some(host) = hosts.open(&spec).ok().filter(|_| site.running.known().is_some()) {
        let boot = Service::new(host.as_ref(), by, None).read_boot(Deadline::after(HOST_TIMEOUT)).await;
        site.boot = Observed::from_result(boot);
    }
    site
}

/// Empty if they cannot be read. A host without IPv6 lacks the second file.
async fn read_interfaces(host: &dyn Host) -> BTreeSet<IpAddr> {
    let read = async |path: &str| {
        let bytes =
            host.read_file(Path::new(path), ROUTES_LIMIT, Deadline::after(HOST_TIMEOUT)).await.ok()?;
        String::from_utf8(bytes).ok()
    };
    let Some(routes) = read("/proc/net/fib_trie").await else { return BTreeSet::new() };
    super::addresses::parse_interfaces(&routes, &read("/proc/net/if_inet6").await.unwrap_or_default())
}

/// Whether its host could be asked.
async fn read_service_state(site: &mut Site, host: &dyn Host, deadline: Deadline) -> bool {
    let trace = site.service.trace.to_matcher();
    let server = Service::new(host, &site.service.manager, Some(&trace));
    let read = async { Ok((server.read_state(deadline).await?, server.status(deadline).await?)) };
    let read: Result<_, ServiceError> = read.await;
    match read {
        Ok((standing, status)) => {
            site.service.standing = standing;
            site.running = match status {
                RunStatus::Running | RunStatus::Starting => Observed::Known(true),
                RunStatus::Stopped => Observed::Known(false),
                RunStatus::Unknown(why) => Observed::unknown(why),
            };
        }
        Err(error) => {
            site.running = Observed::unknown(error.to_string());
            match &error {
                ServiceError::Host(error) if error.is_slow_answer() => {
                    site.timed_out = Some(error.to_string())
                }
                ServiceError::Host(HostError::Unreachable { .. }) => {}
                ServiceError::Host(_) => {
                    site.about_to_start_s = boot::seconds_since_boot(site, host, deadline).await
                }
                _ => {}
            }
            return matches!(error, ServiceError::Missing { .. });
        }
    }
    true
}

async fn inspect_host(site: &mut Site, member: &DeclaredMember, host: &dyn Host, reading: FileReading<'_>) {
    let deadline = Deadline::after(HOST_TIMEOUT);
    // Where there is no such service, another one may run the server.
    if !read_service_state(site, host, deadline).await {
        return;
    }
    let (process, dirs) = server::find_server(site, host, deadline).await;
    site.about_to_start_s = boot::seconds_since_boot(site, host, deadline).await;
    site.etcd.quota = dirs.quota;
    site.etcd.peers = dirs.peers.clone();
    site.etcd.client_cert_auth = dirs.client_cert_auth;
    if let Some(declared) = &member.wal_dir {
        server::compare_wal_dir(site, declared, &dirs, host, deadline).await;
    }
    let wal_dir = match &member.wal_dir {
        Some(declared) if process.is_none() => Observed::Known(Some(declared.clone())),
        _ => dirs.wal_dir,
    };
    site.wal_unknown = wal_dir.reason().map(str::to_owned);
    let inside = site.data_dir.join("member/wal");
    site.wal_dir = wal_dir.known().cloned().flatten().filter(|dir| *dir != inside);
    site.disk = inspect_disk(site, host, reading, deadline).await;
    site.wal_is_there = layout::is_log_there(site, host, deadline).await;
    site.mount_owners = layout::find_mount_owners(site, host, deadline).await;
    site.server_user = server::find_server_user(&site.service.manager, host, deadline).await;
    let deadline = Deadline::after(HOST_TIMEOUT);
    site.foreign_entry = layout::find_foreign_entry(site, host, deadline).await;
    site.is_in_use = server::is_in_use(site, process.is_some(), host, deadline).await;
    if site.running.known() == Some(&false) {
        site.locked_by = find_lock_holder(site, host, deadline).await;
    }
    site.has_process = if site.process.is_some() { Some(true) } else { site.is_in_use.known().copied() };
    let data = site.data_part();
    site.free = free_space_near(host, data.parent().unwrap_or(&data), deadline)
        .await
        .map_or_else(Observed::unknown, Observed::Known);
    find_programs(site, member, process.as_ref(), host, deadline).await;
}

async fn inspect_disk(
    site: &mut Site,
    host: &dyn Host,
    reading: FileReading<'_>,
    deadline: Deadline,
) -> Observed<Option<MemberDisk>> {
    if let Err(why) = layout::find_movable_parts(site, host, deadline).await {
        return Observed::unknown(why);
    }
    let found = match host.stat(&site.data_part(), deadline).await {
        Ok(None) => return Observed::Known(None),
        Ok(Some(found)) => found,
        Err(error) => return Observed::unknown(error.to_string()),
    };
    let db = match host.stat(&site.data_dir.join("member/snap/db"), deadline).await {
        Ok(db) => db,
        Err(error) => return Observed::unknown(error.to_string()),
    };
    let copy = match (&db, &site.spec, reading) {
        (None, _, _) => Observed::unknown("it has no database"),
        (_, _, FileReading::None) => Observed::unknown("its files were not read"),
        (_, HostSpec::Local, _) => match read_copy(&site.data_dir, site.wal_dir.as_deref()).await {
            Ok(copy) => Observed::Known(Box::new(copy)),
            Err(why) => Observed::unknown(why),
        },
        (_, _, FileReading::Local) => Observed::unknown("its files are on another host and were not read"),
        (_, _, FileReading::All(scratch)) => match read_remote_copy(site, host, scratch).await {
            Ok(copy) => Observed::Known(Box::new(copy)),
            Err(why) => Observed::unknown(why),
        },
    };
    Observed::Known(Some(MemberDisk {
        db_bytes: db.map_or(0, |db| db.size),
        owner: Ownership { uid: found.uid, gid: found.gid, mode: found.mode },
        copy,
    }))
}

/// Beside everything else that is waited for.
async fn read_copy(dir: &Path, wal_dir: Option<&Path>) -> Result<EtcdFiles, String> {
    let _wait = Wait::begin("quorate is verifying the database and the log of a member");
    let dir = dir.to_owned();
    let wal_dir = wal_dir.map(Path::to_owned);
    let read = tokio::task::spawn_blocking(move || offline::read_etcd_files(&dir, wal_dir.as_deref()));
    read.await.map_err(|error| error.to_string())?.map_err(|error| error.to_string())
}

/// What is in the directory of another host, read in a copy that is here. It is called what it is called there.
async fn read_remote_copy(site: &Site, host: &dyn Host, scratch: &Path) -> Result<EtcdFiles, String> {
    let deadline = Deadline::after(FETCH_TIMEOUT);
    let member = scratch.join("data/member");
    let log = scratch.join("log");
    fetch_files(host, &site.data_dir.join("member"), &member, FREE_SPACE_MARGIN, deadline).await?;
    if let Some(wal) = &site.wal_dir {
        fetch_files(host, wal, &log, FREE_SPACE_MARGIN, deadline).await?;
    }
    let data = scratch.join("data");
    let log = site.wal_dir.as_ref().map(|_| log);
    let mut copy = read_copy(&data, log.as_deref()).await?;
    let named = |path: &str| {
        let path = Path::new(path);
        let in_log = || Some(site.wal_dir.as_ref()?.join(path.strip_prefix(log.as_ref()?).ok()?));
        let there = path.strip_prefix(&data).ok().map(|below| site.data_dir.join(below)).or_else(in_log);
        there.unwrap_or_else(|| path.to_owned()).display().to_string()
    };
    copy.path = site.data_dir.display().to_string();
    for damage in &mut copy.damage {
        damage.file = named(&damage.file);
    }
    Ok(copy)
}

/// A server that its service does not know of shows by its locks.
async fn find_lock_holder(site: &Site, host: &dyn Host, deadline: Deadline) -> Option<String> {
    let copy = site.disk.known().and_then(Option::as_ref).and_then(|disk| disk.copy.known());
    if let Some(holder) = copy.and_then(|copy| copy.holder.as_ref()) {
        let process = holder.pid.map_or_else(|| "a process".to_owned(), |pid| format!("process {pid}"));
        let command = holder.command.as_ref().map_or_else(String::new, |command| format!(" ({command})"));
        return Some(process + &command);
    }
    match host.is_locked(&site.data_dir.join("member/snap/db"), deadline).await {
        Ok(true) => Some("a process".to_owned()),
        Ok(false) | Err(HostError::NotFound(_)) => None,
        Err(error) => Some(format!("possibly a process that cannot be identified ({error})")),
    }
}
