//! Where a command puts a server's settings and log, and by which of its paths the process is recognised.

use crate::facts::BackendKind;
use crate::host::Host;
use crate::host::launch::LaunchCommand;
use crate::host::path_map::PathMap;
use crate::service::run_script;
use crate::transport::Deadline;
use std::path::{Path, PathBuf};

/// `zkServer.sh` puts the user and the host into the name.
const NEWEST_ZOOKEEPER_LOG: &str =
    r#"ls -1t -- "$1"/zookeeper*.log "$1"/zookeeper*.out 2>/dev/null | head -n 1"#;

#[derive(Debug, Default, PartialEq)]
pub struct NamedPaths {
    /// The file or directory of its settings, on its host.
    pub file: Option<PathBuf>,
    /// See [`find_process_path`].
    pub process_path: Option<PathBuf>,
    log_file: Option<PathBuf>,
    log_dir: Option<PathBuf>,
}

impl NamedPaths {
    pub fn read(backend: BackendKind, command: &LaunchCommand, paths: &PathMap) -> NamedPaths {
        let on_host = |path: &str| paths.to_host(&command.resolve(path));
        let mut named =
            NamedPaths { process_path: find_process_path(backend, command), ..NamedPaths::default() };
        let file = match backend {
            BackendKind::Etcd => {
                let mut outputs = command.etcd_setting("log-outputs").unwrap_or_default().split(',');
                named.log_file = outputs.find(|output| output.starts_with('/')).and_then(on_host);
                command.etcd_setting("config-file")
            }
            BackendKind::Consul => command.flag("config-dir").or(command.flag("config-file")),
            BackendKind::Vault => command.flag("config"),
            BackendKind::Zookeeper => {
                let dir =
                    command.flag("Dzookeeper.log.dir").or(command.env.get("ZOO_LOG_DIR").map(String::as_str));
                let script = Path::new(command.argv.first().map_or("", String::as_str));
                let beside_script = script
                    .parent()
                    .filter(|_| script.ends_with("zkServer.sh"))
                    .map(|bin| bin.join("../logs"));
                named.log_dir = dir.and_then(on_host).or(beside_script);
                find_zookeeper_config(command)
            }
        };
        named.file = file.and_then(on_host);
        named
    }

    pub async fn find_log(&self, host: &dyn Host, deadline: Deadline) -> Option<PathBuf> {
        let Some(dir) = &self.log_dir else { return self.log_file.clone() };
        let newest = run_script(host, NEWEST_ZOOKEEPER_LOG, &[dir.to_str()?], deadline).await.ok()?;
        String::from_utf8(newest).ok()?.lines().next().map(PathBuf::from)
    }
}

/// The path that tells a server from others on its host, in the very words of its arguments or variables.
pub fn find_process_path(backend: BackendKind, command: &LaunchCommand) -> Option<PathBuf> {
    let path = match backend {
        // With a file of settings, etcd ignores every flag and variable.
        BackendKind::Etcd => command.etcd_setting("config-file").or_else(|| command.etcd_setting("data-dir")),
        // Agents on one host can share a directory of settings.
        BackendKind::Consul => {
            ["data-dir", "config-file", "config-dir"].into_iter().find_map(|flag| command.flag(flag))
        }
        BackendKind::Vault => command.flag("config"),
        BackendKind::Zookeeper => find_zookeeper_config(command),
    };
    path.map(PathBuf::from)
}

fn find_zookeeper_config(command: &LaunchCommand) -> Option<&str> {
    let mut words = command.argv.iter().map(String::as_str).filter(|word| !word.starts_with('-'));
    words.rfind(|word| word.ends_with(".cfg") || word.ends_with(".properties"))
}
