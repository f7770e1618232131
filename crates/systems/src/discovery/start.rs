//! Reads what a member would start with: its service and its files as they are now, not as its process has read them.
//! Only for its TLS files, the process stands in for a service that hides the settings.

use super::find_server_command;
use super::launched::LaunchedServer;
use super::tls_needs::{TlsInspector, TlsNeed};
use crate::facts::{BackendKind, Observed, PeerFiles, StartFacts, StartSettings, StartTls};
use crate::host::cgroup::ProcessOrigin;
use crate::host::launch::{LaunchCommand, UnitLaunch};
use crate::host::path_map::PathMap;
use crate::host::{FileKind, Host, HostError};
use crate::port_probe::peer_files::read_peer_files;
use crate::profile::LogFormat;
use crate::service::{Launch, ProcessMatcher, Service, ServiceManager};
use crate::system::find_system;
use crate::target::TlsFiles;
use crate::transport::Deadline;
use crate::transport::tls::TlsFileError;
use std::io::{Error, ErrorKind};
use std::path::{Path, PathBuf};

/// A CA file with all public roots has some hundred thousand bytes.
const FILE_LIMIT: u64 = 1 << 20;

/// Where a member is.
#[derive(Clone, Copy)]
pub struct StartPlace<'a> {
    pub backend: BackendKind,
    pub service: Option<&'a ServiceManager>,
    pub data_dir: &'a Path,
    /// As it is declared.
    pub wal_dir: Option<&'a Path>,
    /// The file of settings that its process was seen with. It counts if the service does not show the server's command.
    pub seen_settings: Option<&'a Path>,
    /// Recognises its running process.
    pub processes: Option<&'a ProcessMatcher>,
    pub validation: Validation<'a>,
}

/// Whether the TLS files are read, and the server's own program is asked about its settings.
#[derive(Debug, Clone, Copy)]
pub enum Validation<'a> {
    Skipped,
    /// With a trusted program, for the case that the service names none that is trusted.
    Wanted(Option<&'a Path>),
}

/// What the settings of one server say about its start.
pub(crate) struct StartReading {
    pub(crate) settings: StartSettings,
    /// The directory of its log, if that decides whether it has data.
    pub(crate) log_dir: Option<PathBuf>,
    pub(crate) tls_needs: Vec<TlsNeed>,
}

/// A server as its service would start it.
struct DeclaredStart {
    server: LaunchedServer,
    reading: StartReading,
    /// A script hides the command, so only the file of settings was read.
    is_guessed: bool,
}

pub async fn read_start(place: StartPlace<'_>, host: &dyn Host, deadline: Deadline) -> StartFacts {
    let read = read_settings(place, host, deadline).await;
    let tls = match place.validation {
        Validation::Skipped => StartTls::Hidden,
        Validation::Wanted(_) => inspect_tls(read.as_ref().ok(), place, host, deadline).await,
    };
    let read = read.map(|declared| declared.reading);
    let data_dir = place.data_dir;
    let list = async |dir: &Path| match host.list_dir(dir, deadline).await {
        Ok(names) => Ok(names.iter().map(|name| name.to_string_lossy().into_owned()).collect::<Vec<_>>()),
        Err(HostError::NotFound(_)) => Ok(Vec::new()),
        Err(error) => Err(error.to_string()),
    };
    let has = |names: Result<Vec<String>, String>, is_data: fn(&str) -> bool| {
        names.map(|names| names.iter().any(|name| is_data(name)))
    };
    let mut has_peers_file = false;
    let has_data = match place.backend.profile().files.log {
        // etcd decides by its log. Where the place of that is unknown, the database stands for it.
        LogFormat::Wal => match read.as_ref().ok().and_then(|read| read.log_dir.as_deref()).or(place.wal_dir)
        {
            Some(log) => has(list(log).await, |name| name.ends_with(".wal")),
            None => has(list(&data_dir.join("member/snap")).await, |name| name == "db"),
        },
        LogFormat::TransactionLog => has(list(&data_dir.join("version-2")).await, |name| {
            name.starts_with("snapshot.") || name.starts_with("log.")
        }),
        LogFormat::RaftStore => {
            let names = list(&data_dir.join("raft")).await;
            has_peers_file = names.iter().flatten().any(|name| name == "peers.json");
            has(names, |name| name == "raft.db" || name == "wal")
        }
    };
    StartFacts {
        data_dir: data_dir.display().to_string(),
        has_data: Observed::from_result(has_data),
        has_peers_file,
        settings: Observed::from_result(read.map(|read| read.settings)),
        tls,
        ..StartFacts::default()
    }
}

async fn inspect_tls(
    declared: Option<&DeclaredStart>,
    place: StartPlace<'_>,
    host: &dyn Host,
    deadline: Deadline,
) -> StartTls {
    let by_service = match declared {
        Some(DeclaredStart { server, reading, .. }) => {
            TlsInspector { server, host, deadline }.inspect(&reading.tls_needs).await
        }
        None => StartTls::Hidden,
    };
    let shown = declared.filter(|declared| !declared.is_guessed);
    if shown.is_some() && !matches!(by_service, StartTls::Unread { .. }) {
        return by_service;
    }
    let Some(RunningStart { server, needs }) = read_running_start(place, host, deadline).await else {
        return by_service;
    };
    // The process shows where the same paths lead. If the service names other files by now, the process proves nothing.
    if shown.is_some_and(|declared| declared.reading.tls_needs != needs) {
        return by_service;
    }
    TlsInspector { server: &server, host, deadline }.inspect(&needs).await
}

/// A server that runs, and the TLS files that it would read if it were started in the same way again.
struct RunningStart {
    server: LaunchedServer,
    needs: Vec<TlsNeed>,
}

async fn read_running_start(
    place: StartPlace<'_>,
    host: &dyn Host,
    deadline: Deadline,
) -> Option<RunningStart> {
    let found = Service::new(host, place.service?, place.processes).find_processes(deadline).await.ok()??;
    // ZooKeeper locks nothing, so no process of it is proven by a lock.
    let has_no_lock = place.processes?.data.databases.is_empty();
    let process = found.proven.first().or(found.unlocked.first().filter(|_| has_no_lock))?;
    let command = LaunchCommand::from_process(process);
    let server =
        LaunchedServer::from_process(host, place.backend, process, command, ProcessOrigin::Other, deadline)
            .await;
    let discovery = find_system(place.backend).discovery();
    let needs = discovery.read_start_settings(&server, place.data_dir, host, deadline).await.ok()?.tls_needs;
    // Variables that could not be read may name TLS files.
    (process.env.is_some() || !needs.is_empty()).then_some(RunningStart { server, needs })
}

async fn read_settings(
    place: StartPlace<'_>,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<DeclaredStart, String> {
    let service = place.service.ok_or("its service is not known")?;
    let found = find_command(service, place.backend, host, deadline).await;
    let is_guessed = found.is_err();
    let (command, paths) = match found {
        Ok(found) => found,
        Err(why) => (guess_command(place, host, deadline).await.ok_or(why)?, PathMap::default()),
    };
    let service = Some(service.clone());
    let server = LaunchedServer { backend: place.backend, command, paths, service, pid: None, user: None };
    let discovery = find_system(place.backend).discovery();
    let mut reading = discovery.read_start_settings(&server, place.data_dir, host, deadline).await?;
    // The program of a container is not on its host.
    let (Validation::Wanted(declared), true) = (place.validation, server.paths == PathMap::default()) else {
        return Ok(DeclaredStart { server, reading, is_guessed });
    };
    let settings = &mut reading.settings;
    settings.lack =
        super::needs::find_missing_program(&server, host, deadline).await.or(settings.lack.take());
    if settings.lack.is_none()
        && settings.rejection.is_none()
        && let Some(validator) = discovery.find_validator(&server, host, deadline).await
    {
        settings.rejection = validator.ask(&server, declared, host, deadline).await;
    }
    Ok(DeclaredStart { server, reading, is_guessed })
}

async fn find_command(
    service: &ServiceManager,
    backend: BackendKind,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<(LaunchCommand, PathMap), String> {
    let mut unexported = Vec::new();
    let launched = match service {
        ServiceManager::Commands(lines) => {
            let command;
            (command, unexported) = read_shell_line(&lines.start, host, deadline).await?;
            vec![(command, PathMap::default())]
        }
        other => match other.kind().read_launch(host, deadline).await? {
            Launch::Command(command) if command.unread.has_own_files => {
                return Err(format!(
                    "{} gives the server other files than its host has",
                    name_service(service)
                ));
            }
            Launch::Command(command) => vec![(command, PathMap::default())],
            Launch::Containers(_, all) => all.into_iter().map(|one| (one.command, one.paths)).collect(),
        },
    };
    let mut servers =
        launched.into_iter().filter_map(|(command, paths)| Some((find_server_command(&command)?, paths)));
    let name = name_service(service);
    match servers.find(|((found, _), _)| *found == backend) {
        None => Err(format!("{name} does not start the server itself")),
        Some(((_, command), _)) if command.argv.iter().any(|word| word.contains(['$', '`'])) => {
            Err(format!("a shell completes the arguments in {name}"))
        }
        Some(((_, mut command), paths)) => {
            command
                .env
                .retain(|name, value| !unexported.iter().any(|own| (&own.0, &own.1) == (name, &*value)));
            Ok((command, paths))
        }
    }
}

/// A start command can be long, and have a secret.
pub(super) fn name_service(service: &ServiceManager) -> String {
    match service {
        ServiceManager::Commands(_) => "its start command".to_owned(),
        other => other.kind().describe(),
    }
}

async fn guess_command(place: StartPlace<'_>, host: &dyn Host, deadline: Deadline) -> Option<LaunchCommand> {
    let path = place.seen_settings.filter(|path| path.is_absolute() && *path != place.data_dir)?;
    let is_file = host.stat(path, deadline).await.ok()??.kind != FileKind::Directory;
    let words = find_system(place.backend).discovery().guess_command(is_file)?;
    let argv = words.iter().map(|word| (*word).to_owned()).chain([path.display().to_string()]).collect();
    Some(LaunchCommand { argv, ..LaunchCommand::default() })
}

/// With the variables of the files that it reads first. Also returns those of them that only the shell has.
async fn read_shell_line(
    line: &str,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<(LaunchCommand, Vec<(String, String)>), String> {
    let (mut unexported, mut exports_all) = (Vec::new(), false);
    let mut command =
        LaunchCommand { argv: ["sh", "-c", line].map(str::to_owned).into(), ..LaunchCommand::default() };
    for part in command.started_commands() {
        match part.argv.iter().map(String::as_str).collect::<Vec<_>>()[..] {
            ["." | "source", file] if file.starts_with('/') => {
                let text = host
                    .read_file(Path::new(file), FILE_LIMIT, deadline)
                    .await
                    .map_err(|error| error.to_string())?;
                let text = String::from_utf8_lossy(&text);
                let read = UnitLaunch { command: LaunchCommand::default(), variable_files: Vec::new() };
                let variables =
                    read.with_variables(std::iter::once(text.replace("export ", "").as_str())).env;
                let may_export = exports_all || ["export", "set -"].iter().any(|word| text.contains(word));
                unexported.extend(variables.clone().into_iter().filter(|_| !may_export));
                command.env.extend(variables);
            }
            ["set", ..] => exports_all = true,
            ["." | "source" | "eval" | "export", ..] => {
                return Err("a shell sets the variables of its server".to_owned());
            }
            _ => {}
        }
    }
    Ok((command, unexported))
}

/// Reads no key. A relative path is left out: the directory of a start command is not known.
pub(crate) async fn read_pem_files(
    server: &LaunchedServer,
    [cert, ca]: [Option<String>; 2],
    host: &dyn Host,
    deadline: Deadline,
) -> Option<PeerFiles> {
    let on_host = |path: Option<String>| server.on_host(&path.filter(|path| path.starts_with('/'))?).ok();
    let (cert, ca) = (on_host(cert)?, on_host(ca)?);
    let fetch = |path| host.read_file(path, FILE_LIMIT, deadline);
    let (cert_bytes, ca_bytes) = tokio::join!(fetch(&cert), fetch(&ca));
    let read = |what, path: &Path| {
        (if path == cert { &cert_bytes } else { &ca_bytes }).as_ref().cloned().map_err(|error| {
            let kind =
                if matches!(error, HostError::NotFound(_)) { ErrorKind::NotFound } else { ErrorKind::Other };
            TlsFileError::Unreadable { what, path: path.into(), source: Error::new(kind, error.to_string()) }
        })
    };
    Some(read_peer_files(
        &TlsFiles { cert: Some(cert.clone()), ca: Some(ca.clone()), ..TlsFiles::default() },
        &read,
    ))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::TlsDefect;
    use crate::host::local::LocalHost;
    use std::time::Duration;

    /// `DIR` stands for a directory that has these files.
    async fn read(backend: BackendKind, start: &str, files: &[(&str, &str)]) -> StartFacts {
        let dir = tempfile::tempdir().expect("a directory");
        let fill = |text: &str| text.replace("DIR", &dir.path().display().to_string());
        for (name, text) in files {
            let path = dir.path().join(name);
            std::fs::create_dir_all(path.parent().expect("a parent")).expect("made");
            std::fs::write(path, fill(text)).expect("written");
        }
        let lines = serde_json::json!({ "commands": { "start": fill(start), "stop": "", "status": "" } });
        let service = serde_json::from_value(lines).expect("a service");
        let place = StartPlace {
            backend,
            service: Some(&service),
            data_dir: dir.path(),
            wal_dir: None,
            seen_settings: None,
            processes: None,
            validation: Validation::Wanted(None),
        };
        read_start(place, &LocalHost, Deadline::after(Duration::from_secs(60))).await
    }

    /// Whether it has data, serves alone, and bootstraps alone.
    fn summarize(facts: &StartFacts) -> Option<[bool; 3]> {
        let settings = facts.settings.known()?;
        Some([*facts.has_data.known()?, settings.serves_alone, settings.bootstraps_alone])
    }

    #[tokio::test]
    async fn etcd_is_read_from_flags_variables_and_its_file() {
        let files = [
            ("member/wal/0-0.wal", ""),
            ("member/snap/db", ""),
            ("etcd.yaml", "force-new-cluster: true\n"),
            ("env", "export ETCD_FORCE_NEW_CLUSTER=true\nOPTIONS=--initial-cluster-state=existing\n"),
        ];
        for (start, expected) in [
            ("etcd --initial-cluster a=http://a:1,b=http://b:1", Some([true, false, false])),
            ("nohup etcd --initial-cluster a=http://a:1,a=http://a:2 >log &", Some([true, false, true])),
            ("etcd --initial-cluster-state existing --wal-dir DIR/other", Some([false, false, false])),
            ("etcd --force-new-cluster --name a", Some([true, true, true])),
            ("etcd --force-new-cluster=false", Some([true, false, true])),
            ("ETCD_FORCE_NEW_CLUSTER=1 etcd", Some([true, true, true])),
            ("etcd --config-file DIR/etcd.yaml", Some([true, true, true])),
            ("set -a; . DIR/env; setsid etcd $OPTIONS", Some([true, true, false])),
            (". env; etcd", None),
            ("etcd $OPTIONS", None),
            ("./start.sh", None),
        ] {
            assert_eq!(summarize(&read(BackendKind::Etcd, start, &files).await), expected, "{start}");
        }
        let dir = tempfile::tempdir().expect("a directory");
        let (file, service) =
            (dir.path().join("etcd.yaml"), ServiceManager::static_pod(dir.path().join("none.yaml")));
        std::fs::write(&file, "force-new-cluster: true\n").expect("written");
        let (data_dir, seen_settings) = (dir.path(), Some(file.as_path()));
        let place = StartPlace {
            backend: BackendKind::Etcd,
            service: Some(&service),
            data_dir,
            wal_dir: None,
            seen_settings,
            processes: None,
            validation: Validation::Skipped,
        };
        let by_process = read_start(place, &LocalHost, Deadline::after(Duration::from_secs(60))).await;
        assert_eq!(summarize(&by_process), Some([false, true, true]));

        let missing =
            read(BackendKind::Etcd, "etcd --peer-cert-file DIR/c --peer-trusted-ca-file DIR/ca", &[]).await;
        let files = missing.settings.known().and_then(|settings| settings.peer_files.as_ref());
        assert!(
            files.and_then(|files| files.unfit.as_ref()).is_some_and(|why| why.ends_with("does not exist"))
        );
    }

    #[tokio::test]
    async fn zookeeper_is_read_as_its_server_reads_it() {
        let read = async |lines: &str| {
            let config =
                format!("tickTime=2000\ninitLimit=5\nsyncLimit=2\nclientPort=2181\ndataDir=DIR\n{lines}");
            let files = [("zoo.cfg", config.as_str()), ("myid", "1\n"), ("version-2/snapshot.0", "")];
            read(BackendKind::Zookeeper, "zkServer.sh start DIR/zoo.cfg", &files).await
        };
        let refusal =
            |facts: &StartFacts| facts.settings.known().and_then(|settings| settings.refusal.clone());
        let whole = read("server.1=a:1:2\nserver.2=b:1:2\n").await;
        assert_eq!((summarize(&whole), refusal(&whole)), (Some([true, false, false]), None));
        for lines in ["", "server.1=a:1:2\n"] {
            assert_eq!(summarize(&read(lines).await), Some([true, true, false]), "{lines}");
        }
        assert!(refusal(&read("server.1=a:1:2 \nserver.2=b:1:2\n").await).is_some());
    }

    #[tokio::test]
    async fn the_tls_files_of_every_system_are_read() {
        let etcd = "etcd --listen-peer-urls https://a:1 --peer-cert-file DIR/c --peer-key-file DIR/k";
        let zoo = "dataDir=DIR\nsecureClientPort=2281\nssl.keyStore.location=DIR/c\n";
        let consul = r#"tls { defaults { cert_file = "DIR/c" key_file = "DIR/k" } }"#;
        let vault = r#"listener "tcp" { tls_cert_file = "DIR/c" tls_key_file = "DIR/k" }"#;
        for (backend, start, config) in [
            (BackendKind::Etcd, etcd, ""),
            (BackendKind::Zookeeper, "zkServer.sh start DIR/a.hcl", zoo),
            (BackendKind::Consul, "consul agent -server -config-file DIR/a.hcl", consul),
            (BackendKind::Vault, "vault server -config DIR/a.hcl", vault),
        ] {
            let judge = async |files: &[(&str, &str)]| {
                read(backend, start, &[files, &[("a.hcl", config)]].concat()).await.tls
            };
            let missing = judge(&[("k", "")]).await;
            assert!(matches!(missing, StartTls::Unusable(TlsDefect::Missing { .. })), "{start}: {missing:?}");
            let empty = judge(&[("c", ""), ("k", "")]).await;
            assert!(
                matches!(empty, StartTls::Unusable(TlsDefect::NoCertificate { .. })),
                "{start}: {empty:?}"
            );
            let unread = judge(&[("c/below", ""), ("k", "")]).await;
            assert!(matches!(unread, StartTls::Unread { .. }), "{start}: {unread:?}");
        }
        assert_eq!(
            read(BackendKind::Etcd, "etcd --cert-file DIR/c --key-file DIR/k", &[]).await.tls,
            StartTls::Usable
        );
        assert_eq!(read(BackendKind::Etcd, "./start.sh", &[]).await.tls, StartTls::Hidden);
    }

    #[tokio::test]
    async fn consul_is_read_with_its_peers_file() {
        let files = [("raft/peers.json", "[]"), ("conf/a.hcl", "bootstrap_expect = 1")];
        let found = read(BackendKind::Consul, "consul agent -server -config-dir DIR/conf", &files).await;
        assert_eq!((summarize(&found), found.has_peers_file), (Some([false, false, true]), true));
    }
}
