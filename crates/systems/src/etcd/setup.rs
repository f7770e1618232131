//! The settings of an etcd server that a plan needs: its directories, its quota and its peer addresses.

use super::discovery::Settings;
use crate::discovery::{LaunchedServer, ServiceStart, find_process_path};
use crate::error::ErrorChain;
use crate::facts::{BackendKind, Observed, Quota, Reason};
use crate::host::Host;
use crate::service::Launch;
use crate::transport::Deadline;
use std::path::PathBuf;

/// What a shell or the kubelet replaces in an argument.
const SUBSTITUTIONS: [char; 2] = ['$', '`'];

/// The directories are those of its host.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct EtcdSetup {
    pub data_dir: Observed<PathBuf>,
    /// `Known(None)`: the log is in the data directory.
    pub wal_dir: Observed<Option<PathBuf>>,
    /// See [`find_process_path`].
    pub process_path: Option<PathBuf>,
    /// `None` if it is not known.
    pub quota: Option<Quota>,
    /// `None` if it is not known.
    pub client_cert_auth: Option<bool>,
    pub peers: EtcdPeerUrls,
}

/// Each is empty if the settings leave it at its default.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct EtcdPeerUrls {
    /// A server that has data ignores them, so they can be out of date.
    pub advertised: Vec<String>,
    pub listened: Vec<String>,
}

impl EtcdSetup {
    fn unknown(why: &Reason) -> EtcdSetup {
        EtcdSetup {
            data_dir: Observed::unknown(why),
            wal_dir: Observed::unknown(why),
            ..EtcdSetup::default()
        }
    }

    /// What the service would start the server with.
    pub async fn from_service(start: &ServiceStart, host: &dyn Host, deadline: Deadline) -> EtcdSetup {
        match (&start.server, &start.launch) {
            (Observed::Known(server), _) => EtcdSetup::read(server, host, deadline).await,
            // A script may add settings, and a path that it is given may be one in a container.
            (Observed::Unknown(why), Some(Launch::Command(script))) => {
                let script = LaunchedServer::from_command(BackendKind::Etcd, script.clone());
                let given = EtcdSetup::read(&script, host, deadline).await;
                let mut setup = EtcdSetup { peers: given.peers, ..EtcdSetup::unknown(why) };
                if script.command.etcd_setting("wal-dir").is_some() {
                    setup.wal_dir = given.wal_dir;
                }
                setup
            }
            (Observed::Unknown(why), Some(Launch::Containers(..)) | None) => EtcdSetup::unknown(why),
        }
    }

    pub async fn read(server: &LaunchedServer, host: &dyn Host, deadline: Deadline) -> EtcdSetup {
        let settings = match Settings::read(server, host, deadline).await {
            Ok(settings) => settings,
            Err(why) => {
                return EtcdSetup::unknown(&Reason::about(
                    "its settings could not be read",
                    ErrorChain::from(why),
                ));
            }
        };
        let command = &server.command;
        let is_open = |text: &str| server.pid.is_none() && text.contains(SUBSTITUTIONS);
        let by_shell = || format!("a shell completes the arguments in {}", server.name_start());
        // A setting that is not in sight has its default only if no variable and no further argument can set it.
        let hidden = match &command.unread.variables {
            _ if settings.file.is_some() => None,
            Some(denied) => Some(denied.to_string()),
            None => command.argv.iter().any(|word| word.starts_with(SUBSTITUTIONS)).then(by_shell),
        };
        let on_host = |dir: &str| match is_open(dir) {
            true => Observed::unknown(by_shell()),
            false => Observed::from_result(server.on_host(dir).map_err(ErrorChain::from)),
        };
        let urls =
            |flag: &str| settings.urls(flag).into_iter().filter(|url| !is_open(url.as_str())).collect();
        let quota = settings.get("quota-backend-bytes").or_else(|| hidden.is_none().then(|| "0".to_owned()));
        let is_auth_known = hidden.is_none() || command.flag("client-cert-auth").is_some();
        EtcdSetup {
            data_dir: match (settings.get("data-dir"), &hidden) {
                (None, Some(why)) => Observed::unknown(why),
                _ => on_host(&settings.data_dir()),
            },
            wal_dir: match (settings.get("wal-dir"), &hidden) {
                (Some(dir), _) => on_host(&dir).map(|dir| Some(dir.clone())),
                (None, Some(why)) => Observed::unknown(why),
                (None, None) => Observed::Known(None),
            },
            process_path: find_process_path(BackendKind::Etcd, command),
            quota: quota.and_then(|bytes| bytes.parse().ok()).map(Quota::from_setting),
            client_cert_auth: is_auth_known.then(|| settings.is_on("client-cert-auth")),
            peers: EtcdPeerUrls {
                advertised: urls("initial-advertise-peer-urls"),
                listened: urls("listen-peer-urls"),
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::host::launch::{Denied, LaunchCommand};
    use crate::host::local::LocalHost;
    use crate::service::ServiceManager;
    use std::path::Path;

    /// What the manifest of a pod says that sees `/data` of its host as `/var/lib/etcd`.
    async fn read_dirs(command: &str, settings: &str) -> EtcdSetup {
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
        let start = ServiceStart::read(BackendKind::Etcd, Some(&manager), &LocalHost, deadline).await;
        let found = EtcdSetup::from_service(&start, &LocalHost, deadline).await;
        // Its own directory is another one in each test.
        let relative = |path: &PathBuf| path.strip_prefix(&data).map_or(path.clone(), Path::to_owned);
        EtcdSetup {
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
        assert_eq!(found.process_path, Some("/var/lib/etcd/a".into()), "as its process will show it");
        let found = read_dirs("    - etcd\n    - --data-dir=/data\n    # - --wal-dir=/wal\n", "").await;
        assert!(
            found.data_dir.reason().is_some_and(|why| why.as_str().contains("only in its container")),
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
        assert_eq!(found.process_path, Some("/var/lib/etcd/etcd.conf".into()));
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

    #[tokio::test]
    async fn a_number_is_a_name_too() {
        let command = "    - etcd\n    - --config-file=/var/lib/etcd/etcd.conf\n";
        let found = read_dirs(command, "name: 1\n").await;
        assert!(found.data_dir.reason().is_some_and(|why| why.as_str().contains("1.etcd")), "{found:?}");
    }

    #[tokio::test]
    async fn a_setting_that_may_be_hidden_does_not_get_its_default() {
        let read = async |line: &str, variables: Option<Denied>| {
            let argv = line.split(' ').map(str::to_owned).collect();
            let mut command = LaunchCommand { argv, cwd: "/".into(), ..LaunchCommand::default() };
            command.unread.variables = variables;
            let server = LaunchedServer::from_command(BackendKind::Etcd, command);
            let deadline = Deadline::after(std::time::Duration::from_secs(10));
            let found = EtcdSetup::read(&server, &LocalHost, deadline).await;
            (found.data_dir.known().cloned(), found.wal_dir.known().cloned(), found.quota.is_some())
        };
        let data = || Some(PathBuf::from("/a"));
        assert_eq!(read("etcd --data-dir=/a", None).await, (data(), Some(None), true));
        assert_eq!(read("etcd --data-dir=/a", Some(Denied::Variables)).await, (data(), None, false));
        assert_eq!(read("etcd --data-dir=/a $OPTIONS", None).await, (data(), None, false));
        assert_eq!(read("etcd --data-dir=/a/$(hostname)", None).await, (None, Some(None), true));
    }
}
