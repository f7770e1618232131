//! Where the command of a service puts a server's settings and log.

use crate::facts::BackendKind;
use crate::host::Host;
use crate::host::launch::LaunchCommand;
use crate::host::path_map::PathMap;
use crate::service::{Launch, run_script};
use crate::transport::Deadline;
use std::path::{Path, PathBuf};

/// `zkServer.sh` puts the user and the host into the name.
const NEWEST_ZOOKEEPER_LOG: &str =
    r#"ls -1t -- "$1"/zookeeper*.log "$1"/zookeeper*.out 2>/dev/null | head -n 1"#;

#[derive(Debug, Default, PartialEq)]
pub struct NamedPaths {
    /// The file or directory of its settings, on its host.
    pub file: Option<PathBuf>,
    /// A path by which its process is recognised, in the words of its arguments.
    pub given_path: Option<PathBuf>,
    log_file: Option<PathBuf>,
    log_dir: Option<PathBuf>,
}

impl NamedPaths {
    pub fn read(backend: BackendKind, launch: &Launch) -> NamedPaths {
        let on_host = PathMap::default();
        let launched: Vec<(&LaunchCommand, &PathMap)> = match launch {
            Launch::Command(command) => vec![(command, &on_host)],
            Launch::Containers(_, containers) => {
                containers.iter().map(|one| (&one.command, &one.paths)).collect()
            }
        };
        let mut found = launched.into_iter().flat_map(|(command, paths)| {
            let started = command.started_commands().into_iter();
            started.map(move |command| NamedPaths::from_command(backend, &command, paths))
        });
        found.find(|settings| *settings != NamedPaths::default()).unwrap_or_default()
    }

    fn from_command(backend: BackendKind, command: &LaunchCommand, paths: &PathMap) -> NamedPaths {
        let on_host = |path: &str| paths.to_host(&command.resolve(path));
        let mut settings = NamedPaths::default();
        let (file, data_dir) = match backend {
            BackendKind::Etcd => {
                let mut outputs = command.etcd_setting("log-outputs").unwrap_or_default().split(',');
                settings.log_file = outputs.find(|output| output.starts_with('/')).and_then(on_host);
                (command.etcd_setting("config-file"), command.etcd_setting("data-dir"))
            }
            BackendKind::Consul => {
                (command.flag("config-dir").or(command.flag("config-file")), command.flag("data-dir"))
            }
            BackendKind::Vault => (command.flag("config"), None),
            BackendKind::Zookeeper => {
                let dir =
                    command.flag("Dzookeeper.log.dir").or(command.env.get("ZOO_LOG_DIR").map(String::as_str));
                let script = Path::new(command.argv.first().map_or("", String::as_str));
                let beside_script = script
                    .parent()
                    .filter(|_| script.ends_with("zkServer.sh"))
                    .map(|bin| bin.join("../logs"));
                settings.log_dir = dir.and_then(on_host).or(beside_script);
                let mut words = command.argv.iter().map(String::as_str).filter(|word| !word.starts_with('-'));
                (words.rfind(|word| word.ends_with(".cfg") || word.ends_with(".properties")), None)
            }
        };
        settings.file = file.and_then(on_host);
        settings.given_path = file.or(data_dir).map(PathBuf::from);
        settings
    }

    pub async fn find_log(&self, host: &dyn Host, deadline: Deadline) -> Option<PathBuf> {
        let Some(dir) = &self.log_dir else { return self.log_file.clone() };
        let newest = run_script(host, NEWEST_ZOOKEEPER_LOG, &[dir.to_str()?], deadline).await.ok()?;
        String::from_utf8(newest).ok()?.lines().next().map(PathBuf::from)
    }
}
