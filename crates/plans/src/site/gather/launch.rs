//! Which directories a server is started with, for its data and for its write-ahead log: a process tells it, else a unit or a
//! manifest. Of logs, what is known of one member is tried for the others, and counts only where the log found there is that
//! member's own.

use crate::facts::{Observed, Quota};
use crate::format::yaml::describe_yaml_error;
use crate::host::launch::LaunchCommand;
use crate::host::launch::manifest::PodContainer;
use crate::host::path_map::PathMap;
use crate::host::{Host, Process};
use crate::service::{Launch, ServiceManager};
use crate::site::EtcdPeerUrls;
use crate::transport::Deadline;
use serde_json::Value;
use std::path::{Path, PathBuf};

/// Bytes of a settings file: it has a few thousand.
const SETTINGS_LIMIT: u64 = 1 << 20;

const QUOTA_FLAG: &str = "quota-backend-bytes";
const CERT_AUTH_FLAG: &str = "client-cert-auth";

/// `Known(None)`: the log is in the data directory.
pub(super) type WalDir = Observed<Option<PathBuf>>;

/// Directories of a server on its host.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct ServerDirs {
    pub(super) data_dir: Observed<PathBuf>,
    pub(super) wal_dir: WalDir,
    /// A path in its arguments or variables by which its process is recognised, in the very words.
    pub(super) given_path: Option<PathBuf>,
    /// `None` if it is not known.
    pub(super) quota: Option<Quota>,
    /// `None` if it is not known.
    pub(super) client_cert_auth: Option<bool>,
    pub(super) peers: EtcdPeerUrls,
}

impl ServerDirs {
    fn unknown(why: impl std::fmt::Display) -> ServerDirs {
        let why = why.to_string();
        ServerDirs {
            data_dir: Observed::unknown(why.clone()),
            wal_dir: Observed::unknown(why),
            given_path: None,
            quota: None,
            client_cert_auth: None,
            peers: EtcdPeerUrls::default(),
        }
    }
}

/// `paths`: where the host has the files that the server names.
async fn find_dirs(
    launch: &LaunchCommand,
    paths: &PathMap,
    host: &dyn Host,
    deadline: Deadline,
) -> ServerDirs {
    // With a file of settings etcd ignores every flag and variable.
    let Some(file) = launch.etcd_setting("config-file") else {
        return to_dirs(launch, paths, |flag| launch.etcd_setting(flag));
    };
    match read_settings(&launch.resolve(file), paths, host, deadline).await {
        Ok(file) => ServerDirs {
            quota: Some(Quota::from_setting(file[QUOTA_FLAG].as_f64().unwrap_or(0.0))),
            client_cert_auth: Some(file["client-transport-security"][CERT_AUTH_FLAG] == true),
            ..to_dirs(launch, paths, |flag| file[flag].as_str().filter(|value| !value.is_empty()))
        },
        Err(why) => ServerDirs::unknown(format!("its settings could not be read: {why}")),
    }
}

async fn read_settings(
    file: &Path,
    paths: &PathMap,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<Value, String> {
    let file = paths.to_host(file).ok_or_else(|| describe_hidden(file))?;
    let text = host.read_file(&file, SETTINGS_LIMIT, deadline).await.map_err(|error| error.to_string())?;
    serde_saphyr::from_str(&String::from_utf8_lossy(&text))
        .map_err(|error| format!("{}: {}", file.display(), describe_yaml_error(&error)))
}

fn describe_hidden(path: &Path) -> String {
    format!("{} is only in its container", path.display())
}

fn to_dirs<'a>(
    launch: &LaunchCommand,
    paths: &PathMap,
    find: impl Fn(&str) -> Option<&'a str>,
) -> ServerDirs {
    let on_host = |dir: &str| {
        let dir = launch.resolve(dir);
        Observed::from_option(paths.to_host(&dir), describe_hidden(&dir))
    };
    let default = || format!("{}.etcd", find("name").unwrap_or("default"));
    let urls = |flag| {
        let urls = find(flag).into_iter().flat_map(|urls| urls.split(',')).map(str::trim);
        // A shell or the kubelet would complete it.
        urls.filter(|url| !url.contains('$')).map(str::to_owned).collect()
    };
    ServerDirs {
        peers: EtcdPeerUrls {
            advertised: urls("initial-advertise-peer-urls"),
            listened: urls("listen-peer-urls"),
        },
        data_dir: on_host(&find("data-dir").map_or_else(default, str::to_owned)),
        wal_dir: match find("wal-dir") {
            Some(dir) => on_host(dir).map(|dir| Some(dir.clone())),
            None => Observed::Known(None),
        },
        given_path: find_given_path(launch),
        quota: find(QUOTA_FLAG).unwrap_or("0").parse().ok().map(Quota::from_setting),
        client_cert_auth: Some(
            launch
                .flag(CERT_AUTH_FLAG)
                .or_else(|| find(CERT_AUTH_FLAG))
                .is_some_and(|value| !value.starts_with(['0', 'f', 'F'])),
        ),
    }
}

/// Of a server that runs.
pub(super) async fn dirs_of_process(process: &Process, host: &dyn Host, deadline: Deadline) -> ServerDirs {
    let paths = PathMap::of_process(host, process.id.pid, deadline).await;
    let launch = LaunchCommand::from_process(process);
    let mut dirs = find_dirs(&launch, &paths, host, deadline).await;
    // They can be in variables that could not be read.
    if process.env.is_none() && launch.flag("config-file").is_none() {
        dirs.quota = launch.flag(QUOTA_FLAG).and(dirs.quota);
        dirs.client_cert_auth = launch.flag(CERT_AUTH_FLAG).and(dirs.client_cert_auth);
    }
    dirs
}

/// The data directory, or the file of settings that names it, in the very words of arguments or variables.
pub(super) fn find_given_path(launch: &LaunchCommand) -> Option<PathBuf> {
    launch.etcd_setting("config-file").or_else(|| launch.etcd_setting("data-dir")).map(PathBuf::from)
}

/// Of a server that does not run, from what starts it.
pub(super) async fn dirs_of_service(
    manager: &ServiceManager,
    host: &dyn Host,
    deadline: Deadline,
) -> ServerDirs {
    match manager.kind().read_launch(host, deadline).await {
        Ok(Launch::Command(launch)) => {
            dirs_of_command(manager, find_etcd(&launch).unwrap_or(launch), host, deadline).await
        }
        Ok(Launch::Containers(_, containers)) => dirs_of_containers(&containers, host, deadline).await,
        Err(why) => ServerDirs::unknown(why),
    }
}

async fn dirs_of_command(
    manager: &ServiceManager,
    launch: LaunchCommand,
    host: &dyn Host,
    deadline: Deadline,
) -> ServerDirs {
    let mut dirs = find_dirs(&launch, &PathMap::default(), host, deadline).await;
    if launch.program() != "etcd" {
        // A path that it is given may be one in a container.
        let why = || format!("{} does not start etcd itself", manager.kind().describe());
        dirs.data_dir = Observed::unknown(why());
        dirs.quota = None;
        dirs.client_cert_auth = None;
        if launch.etcd_setting("wal-dir").is_none() {
            dirs.wal_dir = Observed::unknown(why());
        }
    }
    dirs
}

pub(super) fn find_etcd(launch: &LaunchCommand) -> Option<LaunchCommand> {
    launch.started_commands().into_iter().find(|command| command.program() == "etcd")
}

async fn dirs_of_containers(containers: &[PodContainer], host: &dyn Host, deadline: Deadline) -> ServerDirs {
    let etcd = containers.iter().find_map(|container| Some((find_etcd(&container.command)?, container)));
    match etcd {
        Some((launch, container)) => find_dirs(&launch, &container.paths, host, deadline).await,
        None => ServerDirs::unknown("its manifest does not start etcd itself"),
    }
}

/// The image of the container that starts etcd, else of the first one.
pub(super) async fn read_image(
    manager: &ServiceManager,
    host: &dyn Host,
    deadline: Deadline,
) -> Option<String> {
    let Ok(Launch::Containers(_, containers)) = manager.kind().read_launch(host, deadline).await else {
        return None;
    };
    let etcd = containers.iter().find(|container| find_etcd(&container.command).is_some());
    etcd.or(containers.first()).map(|container| container.image.clone()).filter(|image| !image.is_empty())
}

/// A member and where it keeps its data and its log.
#[derive(Debug, Clone, Copy)]
pub(super) struct LayoutExample<'a> {
    pub(super) name: &'a str,
    pub(super) data_dir: &'a Path,
    pub(super) wal_dir: &'a Path,
}

/// Where the log of member `name` may be, if it is laid out as that of another member: at the same place beside the data
/// directory, or at the same path, with the one name in place of the other.
pub(super) fn candidate_wal_dirs(example: LayoutExample<'_>, name: &str, data_dir: &Path) -> Vec<PathBuf> {
    let renamed = |path: &Path| PathBuf::from(path.to_string_lossy().replace(example.name, name));
    let shared =
        example.data_dir.components().zip(example.wal_dir.components()).take_while(|(a, b)| a == b).count();
    let up = example.data_dir.components().count() - shared;
    let below: PathBuf = example.wal_dir.components().skip(shared).collect();
    let beside = data_dir.ancestors().nth(up).map(|above| above.join(renamed(&below)));
    let mut found: Vec<PathBuf> = Vec::new();
    for path in beside.into_iter().chain([renamed(example.wal_dir), example.wal_dir.to_owned()]) {
        if !found.contains(&path) && path != data_dir {
            found.push(path);
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::host::local::LocalHost;

    /// What the manifest of a pod says that sees `/data` of its host as `/var/lib/etcd`.
    async fn read_dirs(command: &str, settings: &str) -> ServerDirs {
        let dir = tempfile::tempdir().expect("a directory");
        let (manifest, data) = (dir.path().join("etcd.yaml"), dir.path().join("data"));
        std::fs::create_dir(&data).expect("made");
        std::fs::write(data.join("etcd.conf"), settings).expect("written");
        let text = format!(
            "spec:\n  containers:\n  - command:\n{command}    volumeMounts:\n    - mountPath: /var/lib/etcd\n      name: \
             data\n  volumes:\n  - hostPath:\n      path: {}\n    name: data\n",
            data.display()
        );
        std::fs::write(&manifest, text).expect("written");
        let manager = ServiceManager::static_pod(manifest);
        let deadline = Deadline::after(std::time::Duration::from_secs(10));
        let found = dirs_of_service(&manager, &LocalHost, deadline).await;
        // Its own directory is another one in each test.
        let relative = |path: &PathBuf| path.strip_prefix(&data).map_or(path.clone(), Path::to_owned);
        ServerDirs {
            data_dir: found.data_dir.map(relative),
            wal_dir: found.wal_dir.map(|dir| dir.as_ref().map(relative)),
            ..found
        }
    }

    #[tokio::test]
    async fn a_manifest_names_directories_of_its_host() {
        let items = "    - etcd\n    - --data-dir=/var/lib/etcd/a\n    # - --wal-dir=/var/lib/etcd/old\n    - --wal-dir\n    \
                     - /var/lib/etcd/wal\n";
        let found = read_dirs(items, "").await;
        assert_eq!(found.data_dir, Observed::Known("a".into()));
        assert_eq!(found.wal_dir, Observed::Known(Some("wal".into())));
        assert_eq!(found.given_path, Some("/var/lib/etcd/a".into()), "as its process will show it");
        let found = read_dirs("    - etcd\n    - --data-dir=/data\n    # - --wal-dir=/wal\n", "").await;
        assert!(
            found.data_dir.reason().is_some_and(|why| why.contains("only in its container")),
            "{found:?}"
        );
        assert_eq!(found.wal_dir, Observed::Known(None));
        assert!(read_dirs("    - kube-apiserver\n", "").await.data_dir.known().is_none());
    }

    #[tokio::test]
    async fn a_file_of_settings_replaces_all_flags() {
        let settings =
            "name: a\n# wal-dir: /old\n\"wal-dir\": '/var/lib/etcd/wal' # here\ndata-dir: /var/lib/etcd/b\n";
        let command =
            "    - etcd\n    - --config-file=/var/lib/etcd/etcd.conf\n    - --data-dir=/var/lib/etcd/a\n";
        let found = read_dirs(command, settings).await;
        assert_eq!(found.data_dir, Observed::Known("b".into()));
        assert_eq!(found.wal_dir, Observed::Known(Some("wal".into())));
        assert_eq!(found.given_path, Some("/var/lib/etcd/etcd.conf".into()));
        assert_eq!(found.quota, Some(Quota::Bytes(2 << 30)));
        assert_eq!(read_dirs(command, "quota-backend-bytes: 4096\n").await.quota, Some(Quota::Bytes(4096)));
        assert_eq!(
            read_dirs("    - etcd\n    - --quota-backend-bytes=-1\n", "").await.quota,
            Some(Quota::Disabled)
        );
        for (command, settings, is_on) in [
            (command, "name: a\n", false),
            (command, "client-transport-security: {client-cert-auth: true}\n", true),
            ("    - etcd\n    - --peer-client-cert-auth\n", "", false),
            ("    - etcd\n    - --client-cert-auth=false\n", "", false),
            ("    - etcd\n    - --client-cert-auth\n", "", true),
        ] {
            assert_eq!(
                read_dirs(command, settings).await.client_cert_auth,
                Some(is_on),
                "{command}{settings}"
            );
        }
    }

    #[test]
    fn one_member_shows_where_the_others_may_keep_their_logs() {
        let found = |data: &str, wal: &str, other: &str| -> Vec<String> {
            let example = LayoutExample { name: "n1", data_dir: Path::new(data), wal_dir: Path::new(wal) };
            let paths = candidate_wal_dirs(example, "n2", Path::new(other));
            paths.iter().map(|path| path.display().to_string()).collect()
        };
        assert_eq!(found("/lab/n1/data", "/lab/wal-n1", "/lab/n2/data"), ["/lab/wal-n2", "/lab/wal-n1"]);
        assert_eq!(found("/var/lib/etcd", "/fast/wal", "/var/lib/etcd"), ["/fast/wal"]);
        assert_eq!(found("/a/one/data", "/a/one/wal", "/b/two/data"), ["/b/two/wal", "/a/one/wal"]);
    }
}
