//! Places of servers of ZooKeeper, Consul and Vault.

use super::{HOST_TIMEOUT, boot, server};
use crate::discovery::InstalledServer;
use crate::error::{ErrorChain, ErrorContext, bail, format_err};
use crate::facts::Observed;
use crate::format::java::jaas::parse_jaas;
use crate::format::java::properties::decode_properties;
use crate::format::zookeeper::settings::parse_settings;
use crate::host::launch::manifest::PodContainer;
use crate::host::{FileKind, Host, HostError, is_same_dir};
use crate::profile::LogFormat;
use crate::site::SaslAccounts;
use crate::site::observe::HostObservation;

use crate::plan::Ownership;
use crate::plan::driver::free_space_near;
use crate::service::ServiceManager;
use crate::site::{MemberDisk, NEXT_DYNAMIC_SUFFIX, ServerConfig, ServiceMismatch, Site};
use crate::target::DeclaredMember;
use crate::transport::Deadline;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

/// Size limit of `myid` and `node-id` in bytes.
const IDENTITY_LIMIT: u64 = 4096;
/// Size limit of a `zoo.cfg` in bytes.
const CONFIG_LIMIT: u64 = 1 << 20;

/// Notes the settings even if the state of the service is unknown: they may show that another service is meant.
pub(super) async fn note_settings(
    site: &mut Site,
    member: &DeclaredMember,
    seen: &HostObservation,
    host: &dyn Host,
) {
    let deadline = Deadline::after(HOST_TIMEOUT);
    match &seen.found.installed {
        Some(found) => {
            site.service_mismatch = find_other_unit(site, found);
            site.has_process = Some(found.pid.is_some() || seen.process().is_some());
            site.consul.setup = found.consul.clone();
            site.vault.setup = found.vault.clone();
            site.other_wal_dir = find_other_log_dir(site, member, found, host, deadline).await;
        }
        None => {
            site.other_data_dir = find_other_data_dir(site, member, &seen.other_servers, host, deadline).await
        }
    }
    let pod = seen.service.find_container(member.data_dir.as_deref());
    site.liveness_probe =
        pod.and_then(|(manifest, container)| Some((manifest.to_owned(), container.liveness_probe.clone()?)));
}

pub(super) async fn inspect_server(
    site: &mut Site,
    member: &DeclaredMember,
    seen: &HostObservation,
    host: &dyn Host,
) {
    let deadline = Deadline::after(HOST_TIMEOUT);
    let found = &seen.found.installed;
    site.about_to_start_s = boot::seconds_since_boot(site, host, deadline).await;
    site.part = site.backend.profile().files.state_dir.into();
    if found.is_none() && member.wal_dir.is_none() {
        site.wal_unknown = Some("neither its process nor its unit shows it".to_owned());
    }
    let log = member.wal_dir.clone().or_else(|| found.as_ref()?.member.wal_dir.clone());
    site.wal_dir = log.filter(|dir| *dir != site.data_dir).map(|dir| dir.join(&site.part));
    site.disk = match inspect_data(site, host, deadline).await {
        Ok(disk) => Observed::Known(disk),
        Err(why) => Observed::unknown(why),
    };
    if let Some(log) = &site.wal_dir {
        site.wal_is_there = host.stat(log, deadline).await.map_or(true, |found| found.is_some());
    }
    site.identity = read_identity(site, host, deadline).await;
    if site.backend.profile().members.has_own_lists
        && let Some(found) = found
    {
        let pod = seen.service.find_container(member.data_dir.as_deref()).map(|(_, container)| container);
        let config = read_server_config(found, pod, host, deadline).await;
        site.zookeeper.config = config.map_or_else(Observed::unknown, Observed::Known);
    }
    if site.backend.profile().files.log == LogFormat::RaftStore {
        super::raft::inspect_raft(site, member, host, deadline).await;
    }
    site.server_user = server::find_server_user(&site.service.manager, host, deadline).await;
    let free = free_space_near(host, &site.data_dir, deadline).await;
    site.free = free.map_or_else(Observed::unknown, Observed::Known);
}

/// A `zoo.cfg` and the file with the member list.
async fn read_server_config(
    server: &InstalledServer,
    pod: Option<&PodContainer>,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<ServerConfig, ErrorChain> {
    let read = async |path: &Path| -> Result<String, ErrorChain> {
        let bytes = host.read_file(path, CONFIG_LIMIT, deadline).await?;
        Ok(decode_properties(&bytes))
    };
    let stat = async |path: &Path| host.stat(path, deadline).await.map_err(ErrorChain::from);
    let on_host = |path: &Path| {
        let why = || format_err!("{} is a relative path, or only in its container", path.display());
        server.paths.to_host(path).ok_or_else(why)
    };
    let given = server.process_path.as_deref().context("its start command names no configuration")?;
    let path = &on_host(given)?;
    let found = stat(path).await?.filter(|found| found.kind == FileKind::File);
    let found = found.with_context(|| format!("{} is not a plain file", path.display()))?;
    let text = read(path).await?;
    let dynamic = match parse_settings(&text).get("dynamicConfigFile") {
        Some(file) => Some(read(&on_host(Path::new(file))?).await?),
        None => None,
    };
    let next = format!("{}{NEXT_DYNAMIC_SUFFIX}", path.display());
    // zkServer.sh takes further properties from this file.
    let dir = path.parent().unwrap_or(path);
    let script = read(&dir.join("java.env")).await.unwrap_or_default();
    let mut all = parse_java_properties(&script);
    all.extend(server.java_properties.clone());
    let dir_stat = stat(dir).await?.with_context(|| format!("{} does not exist", dir.display()))?;
    let mounted = pod.and_then(|pod| pod.paths.to_host(given.parent()?));
    let section = all.get("zookeeper.sasl.serverconfig").map_or("Server", String::as_str);
    let jaas = match all.get("java.security.auth.login.config").map(|file| on_host(Path::new(file))) {
        Some(Ok(file)) => host.read_file(&file, CONFIG_LIMIT, deadline).await.ok(),
        _ => None,
    };
    let modules = jaas.and_then(|bytes| parse_jaas(&String::from_utf8_lossy(&bytes)));
    Ok(ServerConfig {
        sasl: modules.and_then(|modules| SaslAccounts::from_modules(&modules, section)),
        is_replaceable: path == given || mounted.as_deref() == Some(dir),
        path: path.to_owned(),
        text,
        dynamic,
        properties: all,
        dir_owner: Ownership { uid: dir_stat.uid, gid: dir_stat.gid, mode: dir_stat.mode },
        has_next: stat(Path::new(&next)).await?.is_some(),
        owner: Ownership { uid: found.uid, gid: found.gid, mode: found.mode },
    })
}

/// What a shell script sets with `-Dkey=value`.
fn parse_java_properties(script: &str) -> BTreeMap<String, String> {
    let lines = script.lines().filter(|line| !line.trim_start().starts_with('#'));
    let words = lines.flat_map(|line| line.split(|c: char| c.is_whitespace() || c == '"' || c == '\''));
    let properties = words.filter_map(|word| word.split_once("-D")?.1.split_once('='));
    properties.map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
}

/// What gives a server its identity.
pub(super) async fn read_identity(
    site: &Site,
    host: &dyn Host,
    deadline: Deadline,
) -> Observed<Option<String>> {
    let Some(name) = site.backend.profile().files.identity else {
        return Observed::unknown(format!("{} has its identity in its log", site.backend.name()));
    };
    match host.read_file(&site.data_dir.join(name), IDENTITY_LIMIT, deadline).await {
        Ok(text) => Observed::Known(Some(String::from_utf8_lossy(&text).trim().to_owned())),
        Err(HostError::NotFound(_)) => Observed::Known(None),
        Err(error) => Observed::unknown(ErrorChain::from(error)),
    }
}

/// Where the server has its logs, if the config file declares another directory. Without them, its data would look old.
async fn find_other_log_dir(
    site: &Site,
    member: &DeclaredMember,
    found: &InstalledServer,
    host: &dyn Host,
    deadline: Deadline,
) -> Option<PathBuf> {
    let own = found.member.wal_dir.as_ref().unwrap_or(&site.data_dir);
    let is_same = is_same_dir(host, member.wal_dir.as_ref()?, own, deadline).await.ok()?;
    (!is_same).then(|| own.clone())
}

/// The unit that starts the server, if the config file has another one.
fn find_other_unit(site: &Site, found: &InstalledServer) -> Option<ServiceMismatch> {
    let (Some(ServiceManager::Systemd(own)), ServiceManager::Systemd(declared)) =
        (&found.member.service, &site.service.manager)
    else {
        return None;
    };
    (own.short_name() != declared.short_name()).then(|| ServiceMismatch::OtherUnit(own.0.clone()))
}

/// The directory of the server that the declared service or address belongs to, where no server has the declared one.
async fn find_other_data_dir(
    site: &Site,
    member: &DeclaredMember,
    servers: &[InstalledServer],
    host: &dyn Host,
    deadline: Deadline,
) -> Option<PathBuf> {
    let is_declared = |server: &&InstalledServer| {
        let own = &server.member;
        (own.service.is_some() && own.service == member.service)
            || (own.endpoint.is_some() && own.endpoint == member.endpoint)
    };
    if let Some(own) = servers.iter().find(is_declared).and_then(|server| server.member.data_dir.clone()) {
        return Some(own);
    }
    // A wrong path that is easily declared: the directory in which the server has its data.
    let is_state =
        site.data_dir.file_name().is_some_and(|name| name == site.backend.profile().files.state_dir);
    let is_there = is_state && matches!(host.stat(&site.data_dir, deadline).await, Ok(Some(_)));
    site.data_dir.parent().filter(|_| is_there).map(Path::to_owned)
}

/// `None` if there is no such directory.
pub(super) async fn inspect_data(
    site: &Site,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<Option<MemberDisk>, ErrorChain> {
    let data = site.data_part();
    let Some(found) = host.stat(&data, deadline).await? else {
        return Ok(None);
    };
    let above = data.parent().unwrap_or(&data);
    let is_movable =
        found.kind == FileKind::Directory && host.same_filesystem(&data, above, deadline).await?;
    if !is_movable {
        bail!(
            "{} is a link or a mount point: quorate can only exchange data if the disk is mounted at {}",
            data.display(),
            site.data_dir.display()
        );
    }
    Ok(Some(MemberDisk {
        db_bytes: directory_size(&data, host, deadline).await?,
        owner: Ownership { uid: found.uid, gid: found.gid, mode: found.mode },
        copy: Observed::unknown("its files are not checked while it is stopped"),
    }))
}

/// Bytes of all files below a directory.
async fn directory_size(dir: &Path, host: &dyn Host, deadline: Deadline) -> Result<u64, ErrorChain> {
    if let Some(bytes) = measure_in_one_command(dir, host, deadline).await {
        return Ok(bytes);
    }
    let mut bytes = 0;
    let mut dirs = vec![dir.to_owned()];
    while let Some(dir) = dirs.pop() {
        for name in host.list_dir(&dir, deadline).await? {
            let path = dir.join(name);
            match host.stat(&path, deadline).await? {
                Some(found) if found.kind == FileKind::Directory => dirs.push(path),
                Some(found) => bytes += found.size,
                None => {}
            }
        }
    }
    Ok(bytes)
}

/// Over SSH, a walk costs a round trip for each file. `None` on other hosts, and if a file has vanished or could not be read.
async fn measure_in_one_command(dir: &Path, host: &dyn Host, deadline: Deadline) -> Option<u64> {
    if host.is_local() || host.volumes().is_some() {
        return None;
    }
    let mut argv: Vec<OsString> = vec!["find".into(), dir.into()];
    argv.extend(["!", "-type", "d", "-printf", "%s\\n"].map(OsString::from));
    let output = host.run_read_only(&argv, deadline).await.ok()?;
    if output.code != 0 || output.truncated {
        return None;
    }
    String::from_utf8_lossy(&output.stdout).lines().map(|size| size.parse::<u64>().ok()).sum()
}

#[cfg(test)]
mod tests {
    use super::parse_java_properties;

    #[test]
    fn properties_of_a_script_that_sets_the_options_of_java() {
        let script = "#!/bin/sh\n# SERVER_JVMFLAGS=-Dold=1\nexport SERVER_JVMFLAGS=\"-Xmx1g -Djute.maxbuffer=4194304\"\n\
                      JVMFLAGS='-Dzookeeper.digest.enabled=false'\n";
        let found = parse_java_properties(script);
        assert_eq!(found.len(), 2, "{found:?}");
        assert_eq!(found["jute.maxbuffer"], "4194304");
        assert_eq!(found["zookeeper.digest.enabled"], "false");
    }
}
