//! What a plan needs to know of the members' hosts. Looks only; what cannot be seen stays unknown, with its reason.

mod layout;
mod boot;
mod consul;
mod contained;
mod copies;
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
pub use raft::{read_lists_of_outsiders, read_raft_members};
pub use rights::{check_sudo, list_missing_rights};
pub use server::find_data_dirs;
pub use stopped::{count_log_files, inspect_as_stopped};
pub use vault::read_vault_landmarks;
pub use zookeeper_files::{read_log_times, read_server_files};

use super::observe::{Depth, HostObservation, MemberFiles, MemberHost, ServiceReading, observe_host};
use super::{MemberDisk, Site};
use crate::diagnostic::Wait;
use crate::error::ErrorChain;
use crate::facts::{BackendKind, Observed, Reason};
use crate::host::{Host, HostError, HostSpec, Hosts};
use crate::offline::{self, EtcdFiles};
use crate::plan::driver::free_space_near;
use crate::plan::operation::fetch_files;
use crate::plan::{Ownership, ProcessSpec, ServiceSpec};
use crate::service::{RunStatus, Service, ServiceError, ServiceManager, ServiceState};
use crate::target::DeclaredMember;
use crate::transport::Deadline;
use futures_util::future::join_all;
use programs::{ProgramSearch, find_on_path, read_trusted_version, read_version};
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

/// The time limit for one host.
const HOST_TIMEOUT: Duration = Duration::from_secs(30);

/// Time for the files of one host to arrive: a database may have gigabytes, and what hangs is noticed much sooner.
const FETCH_TIMEOUT: Duration = Duration::from_secs(3600);

/// Bytes that are left free where files of other hosts are put to be read.
const FREE_SPACE_MARGIN: u64 = 64 << 20;

/// Which data directories of etcd are read, entry by entry.
#[derive(Debug, Clone, Copy)]
pub enum FileReading<'a> {
    None,
    Local,
    /// The files of other hosts are copied to this private directory.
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
        Err(error) => site.running = Observed::unknown(ErrorChain::from(error)),
        Ok(host) => {
            let host = host.as_ref();
            match host.volumes() {
                Some(volumes) => contained::inspect_volumes(&mut site, member, volumes, reading).await,
                None => inspect_machine(&mut site, MemberHost { backend, member, at, host }, reading).await,
            }
            if site.running.known().is_some() {
                let boot = Service::new(host, by, None).read_boot(Deadline::after(HOST_TIMEOUT)).await;
                site.boot = Observed::from_result(boot.map_err(ErrorChain::from));
            }
        }
    }
    site
}

async fn inspect_machine(site: &mut Site, place: MemberHost<'_>, reading: FileReading<'_>) {
    let MemberHost { backend, member, host, .. } = place;
    let deadline = Deadline::after(HOST_TIMEOUT);
    let mut seen = match observe_host(place, Depth::Plan, deadline).await {
        Ok(seen) => seen,
        Err(error) => return note_failure(site, error.into(), host, deadline).await,
    };
    if let Some(trace) = &seen.found.trace {
        site.service.trace = trace.clone();
    }
    let Some(state) = seen.state.take() else { return };
    let is_reached = note_service(site, state, host, deadline).await;
    let data_dir = site.data_dir.clone();
    match backend {
        BackendKind::Etcd if is_reached => inspect_etcd(site, member, &seen, host, reading).await,
        BackendKind::Etcd => {}
        BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => {
            installed::note_settings(site, member, &seen, host).await;
            if is_reached {
                installed::inspect_server(site, member, &seen, host).await;
            }
        }
    }
    if site.running.known().is_some() {
        let files = MemberFiles {
            data_dir: &data_dir,
            wal_dir: member.wal_dir.as_deref().or(site.wal_dir.as_deref()),
            program: site.program.known().map(|(path, _)| path.as_path()).or(member.program.as_deref()),
        };
        site.start = seen.read_start(files, host, Deadline::after(HOST_TIMEOUT)).await;
        site.addresses.ips = seen.addresses.into_iter().collect();
    }
}

/// Returns whether the host could be asked. Where there is no such service, another one may run the server.
async fn note_service(site: &mut Site, state: ServiceReading, host: &dyn Host, deadline: Deadline) -> bool {
    match (state.standing, state.status) {
        (Ok(standing), Ok(status)) => {
            site.service.standing = standing;
            site.running = match status {
                RunStatus::Running | RunStatus::Starting => Observed::Known(true),
                RunStatus::Stopped => Observed::Known(false),
                RunStatus::Unknown(why) => Observed::unknown(why),
            };
            true
        }
        (Err(error), _) | (_, Err(error)) => {
            let is_missing = matches!(error, ServiceError::Missing { .. });
            note_failure(site, error, host, deadline).await;
            is_missing
        }
    }
}

async fn note_failure(site: &mut Site, error: ServiceError, host: &dyn Host, deadline: Deadline) {
    match &error {
        ServiceError::Host(error) if error.is_slow_answer() => site.timed_out = Some(error.to_string()),
        ServiceError::Host(HostError::Unreachable { .. }) => {}
        ServiceError::Host(_) => site.about_to_start_s = boot::seconds_since_boot(site, host, deadline).await,
        _ => {}
    }
    site.running = Observed::unknown(ErrorChain::from(error));
}

async fn inspect_etcd(
    site: &mut Site,
    member: &DeclaredMember,
    seen: &HostObservation,
    host: &dyn Host,
    reading: FileReading<'_>,
) {
    let deadline = Deadline::after(HOST_TIMEOUT);
    let process = seen.found.proven();
    site.process = seen.process().map(|process| (process.id.pid, process.id.start_ticks));
    let setup = server::read_setup(site, seen, host, deadline).await;
    site.about_to_start_s = boot::seconds_since_boot(site, host, deadline).await;
    if let Some(declared) = &member.wal_dir {
        server::compare_wal_dir(site, declared, &setup, host, deadline).await;
    }
    site.etcd.quota = setup.quota;
    site.etcd.peers = setup.peers;
    site.etcd.client_cert_auth = setup.client_cert_auth;
    let wal_dir = match &member.wal_dir {
        Some(declared) if process.is_none() || setup.wal_dir.known().is_none() => {
            Observed::Known(Some(declared.clone()))
        }
        _ => setup.wal_dir,
    };
    site.wal_unknown = wal_dir.reason().map(Reason::to_string);
    let inside = site.data_dir.join("member/wal");
    site.wal_dir = wal_dir.known().cloned().flatten().filter(|dir| *dir != inside);
    // The programs are asked for their versions while the files are fetched and verified.
    let search = ProgramSearch { member, service: &seen.service, process };
    let (disk, programs) =
        tokio::join!(inspect_disk(site, host, reading, deadline), search.find(host, deadline));
    site.disk = disk;
    let deadline = Deadline::after(HOST_TIMEOUT);
    programs.note(site, host, deadline).await;
    site.wal_is_there = layout::is_log_there(site, host, deadline).await;
    site.mount_owners = layout::find_mount_owners(site, host, deadline).await;
    site.server_user = server::find_server_user(&site.service.manager, host, deadline).await;
    site.foreign_entry = layout::find_foreign_entry(site, host, deadline).await;
    site.is_in_use = match process {
        Some(_) => Observed::Known(true),
        None => server::is_in_use(site, host, deadline).await,
    };
    site.locked_by = describe_lock_holder(site);
    site.has_process = if site.process.is_some() { Some(true) } else { site.is_in_use.known().copied() };
    let data = site.data_part();
    site.free = free_space_near(host, data.parent().unwrap_or(&data), deadline)
        .await
        .map_or_else(Observed::unknown, Observed::Known);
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
        Err(error) => return Observed::unknown(ErrorChain::from(error)),
    };
    let db = match host.stat(&site.data_dir.join("member/snap/db"), deadline).await {
        Ok(db) => db,
        Err(error) => return Observed::unknown(ErrorChain::from(error)),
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
async fn read_copy(dir: &Path, wal_dir: Option<&Path>) -> Result<EtcdFiles, ErrorChain> {
    let _wait = Wait::begin("quorate is verifying the database and the log of a member");
    let dir = dir.to_owned();
    let wal_dir = wal_dir.map(Path::to_owned);
    let read = tokio::task::spawn_blocking(move || offline::read_etcd_files(&dir, wal_dir.as_deref()));
    read.await?.map_err(ErrorChain::from)
}

/// What is in the directory of another host, read in a copy that is here. It is called what it is called there.
async fn read_remote_copy(site: &Site, host: &dyn Host, scratch: &Path) -> Result<EtcdFiles, ErrorChain> {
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
fn describe_lock_holder(site: &Site) -> Option<String> {
    if site.running.known() != Some(&false) {
        return None;
    }
    let copy = site.disk.known().and_then(Option::as_ref).and_then(|disk| disk.copy.known());
    if let Some(holder) = copy.and_then(|copy| copy.holder.as_ref()) {
        let process = holder.pid.map_or_else(|| "a process".to_owned(), |pid| format!("process {pid}"));
        let command = holder.command.as_ref().map_or_else(String::new, |command| format!(" ({command})"));
        return Some(process + &command);
    }
    match &site.is_in_use {
        Observed::Known(is_locked) => is_locked.then(|| "a process".to_owned()),
        Observed::Unknown(why) => Some(format!("possibly a process that cannot be identified ({why})")),
    }
}
