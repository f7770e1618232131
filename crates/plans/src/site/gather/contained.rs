//! Places of servers in pods and containers: their volumes, as a helper sees them.

use super::{
    FileReading, HOST_TIMEOUT, describe_lock_holder, inspect_disk, installed, layout, note_service, raft,
    read_version, restore_tool_names, server,
};
use crate::backend::zookeeper::RunningConfig;
use crate::error::{ErrorChain, format_err};
use crate::facts::BackendKind;
use crate::facts::Observed;
use crate::format::java::properties::decode_properties;
use crate::format::zookeeper::settings::parse_settings;
use crate::host::volumes::VolumeHost;
use crate::host::{Host, HostSpec};
use crate::plan::Ownership;
use crate::plan::driver::free_space_near;
use crate::profile::LogFormat;
use crate::service::{MemberContainer, ServiceManager};
use crate::site::observe::read_service;
use crate::site::{ServerConfig, Site};
use crate::target::{Containers, DeclaredMember, Target};
use crate::transport::Deadline;
use crate::trust::SETTINGS_LIMIT;
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// Gives each member of the target its container as its host and its service. Returns the `zoo.cfg` of those that run.
pub async fn declare_containers(
    target: &mut Target,
    containers: &Containers,
) -> BTreeMap<String, ServerConfig> {
    let platform = containers.platform.as_ref();
    let all = platform.describe().containers;
    let has_config = target.backend.profile().members.has_own_lists;
    let reads = all.iter().map(async |one| match has_config {
        true => RunningConfig::read(platform, &one.name, Deadline::after(HOST_TIMEOUT)).await.ok(),
        false => None,
    });
    let running = join_all(reads).await;
    let list_dirs = |config: &RunningConfig| {
        let settings = parse_settings(&config.text);
        let dirs =
            ["dataDir", "dataLogDir"].into_iter().map_while(|key| Some(config.cwd.join(settings.get(key)?)));
        dirs.collect::<Vec<PathBuf>>()
    };
    let of_others = running.iter().flatten().next().map(list_dirs);
    let mut configs = BTreeMap::new();
    for (one, config) in all.iter().zip(running) {
        let name = if target.members.contains_key(&one.member_name) { &one.member_name } else { &one.name };
        let Some(member) = target.members.get_mut(name) else { continue };
        let declared = Some(platform.find_dirs(&one.name)).filter(|dirs| {
            // A script may add the directory of the log.
            !dirs.is_empty() && of_others.as_ref().is_none_or(|others| !others.starts_with(dirs))
        });
        let mut dirs =
            config.as_ref().map(list_dirs).or(declared).or(of_others.clone()).into_iter().flatten();
        let [stop, start] = containers.volumes.runtime.name_commands(&one.name);
        member.host = Some(HostSpec::Container(one.name.clone()));
        member.service =
            Some(ServiceManager::Container(MemberContainer { name: one.name.clone(), stop, start }));
        member.bootstraps_alone = platform.bootstraps_alone(&one.name);
        let (data, log) = (dirs.next(), dirs.next());
        member.data_dir = member.data_dir.take().or(data);
        member.wal_dir = member.wal_dir.take().or(log);
        if let Some(config) = config {
            configs.insert(name.clone(), to_server_config(config, containers.volumes.open(&one.name)).await);
        }
    }
    configs
}

/// It is only read: the next start writes another one.
async fn to_server_config(config: RunningConfig, volumes: VolumeHost) -> ServerConfig {
    let dynamic = match parse_settings(&config.text).get("dynamicConfigFile") {
        Some(file) => volumes
            .read_file(&config.cwd.join(file), SETTINGS_LIMIT, Deadline::after(HOST_TIMEOUT))
            .await
            .ok(),
        None => None,
    };
    let owner = Ownership { uid: 0, gid: 0, mode: 0o644 };
    ServerConfig {
        path: config.path,
        is_replaceable: false,
        text: config.text,
        dynamic: dynamic.map(|bytes| decode_properties(&bytes)),
        properties: BTreeMap::new(),
        sasl: None,
        dir_owner: owner,
        has_next: false,
        owner,
    }
}

pub(super) async fn inspect_volumes(
    site: &mut Site,
    member: &DeclaredMember,
    host: &VolumeHost,
    reading: FileReading<'_>,
) {
    let deadline = Deadline::after(HOST_TIMEOUT);
    site.container_bootstraps_alone = member.bootstraps_alone;
    let dirs: Vec<PathBuf> = std::iter::once(site.data_dir.clone()).chain(member.wal_dir.clone()).collect();
    for dir in dirs {
        match find_volume_owner(host, &dir, deadline).await {
            // Only a helper that is root has to give files away.
            Ok(owner) => site.server_user = site.server_user.or(owner),
            Err(why) => return site.running = Observed::unknown(why),
        }
    }
    let deadline = Deadline::after(HOST_TIMEOUT);
    let state = read_service(&site.service.manager, None, host, deadline).await;
    if !note_service(site, state, host, deadline).await {
        return;
    }
    match site.backend {
        BackendKind::Etcd => inspect_etcd(site, member, host, reading).await,
        BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => {
            inspect_files(site, member, host, deadline).await
        }
    }
    let data = site.data_part();
    let free = free_space_near(host, data.parent().unwrap_or(&data), Deadline::after(HOST_TIMEOUT)).await;
    site.free = free.map_or_else(Observed::unknown, Observed::Known);
}

/// The owner of the directory, or of the nearest one above; `None` if the helper is not root. Fails if that is on no volume.
async fn find_volume_owner(
    host: &VolumeHost,
    dir: &Path,
    deadline: Deadline,
) -> Result<Option<Ownership>, ErrorChain> {
    for above in dir.ancestors() {
        let Some(found) = host.stat(above, deadline).await? else { continue };
        if host.same_filesystem(above, Path::new("/"), deadline).await? {
            break;
        }
        let is_root = host.user_id(deadline).await? == 0;
        return Ok(is_root.then_some(Ownership { uid: found.uid, gid: found.gid, mode: 0o700 }));
    }
    Err(format_err!("{} is on no volume that outlives {}", dir.display(), host.name()))
}

async fn inspect_etcd(site: &mut Site, member: &DeclaredMember, host: &VolumeHost, reading: FileReading<'_>) {
    let deadline = Deadline::after(HOST_TIMEOUT);
    site.wal_dir = member.wal_dir.clone().filter(|dir| *dir != site.data_dir.join("member/wal"));
    site.disk = inspect_disk(site, host, reading, deadline).await;
    site.wal_is_there = layout::is_log_there(site, host, deadline).await;
    site.is_in_use = server::is_in_use(site, host, deadline).await;
    site.locked_by = describe_lock_holder(site);
    site.program = find_version(host, &["etcd"], "--version").await;
    site.etcd.tool = match site.program.known() {
        Some((_, version)) => find_version(host, restore_tool_names(version), "version").await,
        None => site.program.clone(),
    };
}

async fn inspect_files(site: &mut Site, member: &DeclaredMember, host: &VolumeHost, deadline: Deadline) {
    site.part = site.backend.profile().files.state_dir.into();
    site.wal_dir = member.wal_dir.clone().filter(|dir| *dir != site.data_dir).map(|dir| dir.join(&site.part));
    site.disk =
        installed::inspect_data(site, host, deadline).await.map_or_else(Observed::unknown, Observed::Known);
    if let Some(log) = &site.wal_dir {
        site.wal_is_there = host.stat(log, deadline).await.map_or(true, |found| found.is_some());
    }
    site.identity = installed::read_identity(site, host, deadline).await;
    if site.backend.profile().files.log == LogFormat::RaftStore {
        raft::inspect_raft(site, member, host, deadline).await;
        let profile = site.backend.profile();
        let programs: Vec<&str> = std::iter::once(profile.program).chain(profile.fork_program).collect();
        site.program = find_version(host, &programs, "version").await;
    }
}

/// The first of these programs that the image has.
async fn find_version(host: &VolumeHost, names: &[&str], ask: &str) -> Observed<(PathBuf, String)> {
    let deadline = Deadline::after(HOST_TIMEOUT);
    for name in names {
        if let Some(program) = host.find_program(name, deadline).await {
            return read_version(host, program, ask, deadline).await;
        }
    }
    Observed::unknown(format!("its image has no {}", names[0]))
}
