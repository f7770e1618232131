//! Settings of a ZooKeeper server, from the `zoo.cfg` that it was started with.

use super::client::parse::{SERVER_CLASSES, parse_member_list, parse_settings};
use super::client::read_quorum_stores;
use crate::address::Address;
use crate::discovery::launched::LaunchedServer;
use crate::discovery::start::StartReading;
use crate::discovery::tls_needs::{JavaStore, TlsNeed};
use crate::discovery::{InstalledServer, SettingsError};
use crate::error::{ErrorChain, ErrorContext, format_err};
use crate::facts::{BackendKind, StartSettings, ZookeeperConfig, ZookeeperServer, ZookeeperStartFiles};
use crate::format::zookeeper::settings::parse_start_settings;
use crate::host::launch::LaunchCommand;
use crate::host::path_map::PathMap;
use crate::host::{Host, HostError};
use crate::offline::zookeeper::{find_invalid_value, find_start_refusals};
use crate::target::{DeclaredMember, KnownPeers, TlsFiles};
use crate::transport::Deadline;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::path::{Path, PathBuf};

/// The script that starts the server, for units that are not running.
const START_SCRIPT: &str = "zkServer.sh";

/// The start scripts of Kafka, and of Confluent's Kafka packages. Their argument is the configuration.
const KAFKA_SCRIPTS: [&str; 2] = ["zookeeper-server-start.sh", "zookeeper-server-start"];

const MYID_LIMIT: u64 = 4096;

const TLS_SCHEME: &str = "zk+tls://";

/// Where Debian's package has its configuration.
const DEBIAN_CONFIG: &str = "/etc/zookeeper/conf/zoo.cfg";

pub(super) fn is_server(command: &LaunchCommand) -> bool {
    let program = command.program();
    program == START_SCRIPT || KAFKA_SCRIPTS.contains(&program) || class_position(command).is_some()
}

fn class_position(command: &LaunchCommand) -> Option<usize> {
    command.argv.iter().position(|word| SERVER_CLASSES.contains(&word.as_str()))
}

pub(super) fn read_properties(command: &LaunchCommand) -> BTreeMap<String, String> {
    let properties = command.argv.iter().filter_map(|word| word.strip_prefix("-D")?.split_once('='));
    properties.map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
}

/// Where its `zoo.cfg` may be. The class has it as its argument; `zkServer.sh start` has a default.
pub(super) fn config_paths(command: &LaunchCommand) -> Vec<PathBuf> {
    if let Some(class) = class_position(command) {
        return command.argv.get(class + 1).map(|path| command.resolve(path)).into_iter().collect();
    }
    let mut words = command.argv.iter().skip(1).map(String::as_str).peekable();
    if KAFKA_SCRIPTS.contains(&command.program()) {
        return words
            .find(|word| !word.starts_with('-'))
            .map(|path| command.resolve(path))
            .into_iter()
            .collect();
    }
    // `zkServer.sh [--config DIRECTORY] start [FILE]` (bin/zkEnv.sh)
    let given = words.next_if_eq(&"--config").and_then(|_| words.next()).map(PathBuf::from);
    let script = Path::new(command.argv.first().map_or("", String::as_str));
    let beside = || script.parent().and_then(Path::parent).map(|home| home.join("conf"));
    let dir = given.or_else(|| command.env.get("ZOOCFGDIR").map(PathBuf::from)).or_else(beside);
    let dir = dir.unwrap_or_default();
    match words.nth(1) {
        Some(named) => vec![command.resolve(named), dir.join(named)],
        None => {
            vec![dir.join(command.env.get("ZOOCFG").map_or("zoo.cfg", String::as_str)), DEBIAN_CONFIG.into()]
        }
    }
}

pub(super) async fn describe_server(
    server: &LaunchedServer,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<InstalledServer, SettingsError> {
    let (config, text) = read_config(server, host, deadline).await?;
    let settings = parse_settings(&text);
    let data_dir = settings.get("dataDir").context("its configuration names no dataDir")?;
    let data_dir = server.on_host(data_dir)?;
    let mut unread = None;
    // A standalone server has no `myid`.
    let mut keep_read = |read| match read {
        Ok(text) => Some(text),
        Err(SettingsError::Denied(denied)) => {
            unread = Some(denied);
            None
        }
        Err(SettingsError::Unusable(_)) => None,
    };
    let id: Option<String> = keep_read(server.read_file(host, &data_dir.join("myid"), deadline).await);
    let id = id.map(|id| id.trim().to_owned());
    // Since 3.5 the list may be in a file of its own.
    let dynamic = match settings.get("dynamicConfigFile") {
        Some(path) => keep_read(server.read_properties(host, &server.on_host(path)?, deadline).await),
        None => None,
    };
    let dynamic = dynamic.unwrap_or_default();
    let list = parse_member_list(&dynamic).or_else(|| parse_member_list(&text)).unwrap_or_default();
    let endpoint = choose_endpoint(&settings, id.as_ref().and_then(|id| list.servers.get(id)))
        .or_else(|why| guess_own_endpoint(&list).filter(|_| id.is_none() && unread.is_none()).ok_or(why))
        .map_err(|why| unread.clone().map_or(SettingsError::Unusable(why), SettingsError::Denied))?;
    let tls = match endpoint.starts_with(TLS_SCHEME) {
        true => find_stores(&settings, &config, server),
        false => TlsFiles::default(),
    };
    let log_dir = settings.get("dataLogDir").map(|dir| server.on_host(dir)).transpose()?;
    let has_dynamic_list = settings.contains_key("dynamicConfigFile");
    let known_peers = KnownPeers {
        guessed_urls: guess_peer_endpoints(&list, id.as_deref(), &endpoint),
        ensemble: Some(list.clone())
            .filter(|list| !list.servers.is_empty() || !has_dynamic_list && !text.contains("server.")),
        ..KnownPeers::default()
    };
    Ok(InstalledServer {
        backend: BackendKind::Zookeeper,
        process_path: Some(config),
        name: id.map_or_else(|| "zookeeper".to_owned(), |id| format!("server.{id}")),
        member: DeclaredMember {
            endpoint: Some(endpoint.clone()),
            wal_dir: log_dir.filter(|dir| *dir != data_dir),
            data_dir: Some(data_dir),
            service: server.service.clone(),
            peers: known_peers,
            ..DeclaredMember::default()
        },
        endpoint,
        tls,
        peers: list.servers.values().map(|server| server.election.clone()).collect::<BTreeSet<_>>(),
        java_properties: read_properties(&server.command),
        consul: None,
        vault: None,
        paths: server.paths.clone(),
        found_as: server.found_as(),
        pid: server.pid,
        unread,
    })
}

pub(super) async fn read_start_settings(
    server: &LaunchedServer,
    data_dir: &Path,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<StartReading, ErrorChain> {
    let (config, text) = read_config(server, host, deadline).await?;
    let file = parse_start_settings(&text);
    let dynamic = match file.get("dynamicConfigFile") {
        Some(path) => Some(server.read_properties(host, &server.on_host(path)?, deadline).await?),
        None => None,
    };
    let myid = match host.read_file(&data_dir.join("myid"), MYID_LIMIT, deadline).await {
        Ok(bytes) => Some(String::from_utf8_lossy(&bytes).lines().next().unwrap_or_default().to_owned()),
        Err(HostError::NotFound(_)) => None,
        Err(error) => return Err(error.into()),
    };
    let dynamic = dynamic.as_deref().map(parse_start_settings);
    let files = ZookeeperStartFiles { file, dynamic, myid, left_over: None };
    let lines = files.dynamic.as_ref().unwrap_or(&files.file);
    // That reader opens the files of this machine.
    let is_here = host.is_local() && server.paths == PathMap::default();
    let properties = read_properties(&server.command);
    // The server copies its zoo.cfg over the properties of its command line (QuorumPeerConfig.parseProperties).
    let tls_needs = list_tls_needs(|key| {
        files.file.get(key).or_else(|| properties.get(&format!("zookeeper.{key}"))).cloned()
    });
    let settings = StartSettings {
        node_id: None,
        lack: super::login_files::find_missing_login_file(server, &properties, host, deadline).await,
        rejection: find_invalid_value(&files).map(|refusal| format!("{}: {}", refusal.at, refusal.what)),
        place: config.display().to_string(),
        serves_alone: lines.keys().filter(|key| key.starts_with("server.")).count() <= 1,
        bootstraps_alone: false,
        refusal: find_start_refusals(&files)
            .first()
            .map(|refusal| format!("{}: {}", refusal.at, refusal.what)),
        peer_files: is_here.then(|| read_quorum_stores(|key| files.file.get(key).cloned(), &text)).flatten(),
    };
    Ok(StartReading { settings, log_dir: None, tls_needs })
}

fn list_tls_needs(get: impl Fn(&str) -> Option<String>) -> Vec<TlsNeed> {
    let get = |key: &str| get(key).map(|value| value.trim().to_owned()).filter(|value| !value.is_empty());
    let is_on = |key: &str| get(key).is_some_and(|value| value.eq_ignore_ascii_case("true"));
    let find_store = |name: String| {
        Some(JavaStore {
            path: get(&format!("{name}.location"))?,
            password: get(&format!("{name}.password")),
            password_file: get(&format!("{name}.passwordPath")),
        })
    };
    let quorum = is_on("sslQuorum").then_some("ssl.quorum");
    let client = (get("secureClientPort").is_some() || is_on("client.portUnification")).then_some("ssl");
    let list_stores = |prefix: &str| {
        [
            find_store(format!("{prefix}.keyStore")).map(TlsNeed::KeyStore),
            find_store(format!("{prefix}.trustStore")).map(TlsNeed::TrustStore),
        ]
    };
    quorum.into_iter().chain(client).flat_map(list_stores).flatten().collect()
}

/// A server that has lost its disk has no `myid`, and so no line of its own. It cannot start, but its settings are still needed.
fn guess_own_endpoint(list: &ZookeeperConfig) -> Option<String> {
    let line = list.servers.values().next()?;
    let scheme = if line.client.is_some() { "" } else { TLS_SCHEME };
    let port = line.client.as_ref().or(line.secure_client.as_ref())?.rsplit(':').next()?;
    Some(format!("{scheme}127.0.0.1:{port}"))
}

/// Where a line has no client address, its server probably has the port of this one.
fn guess_peer_endpoints(list: &ZookeeperConfig, own_id: Option<&str>, endpoint: &str) -> Vec<String> {
    let scheme = if endpoint.starts_with(TLS_SCHEME) { TLS_SCHEME } else { "" };
    let guess = |server: &ZookeeperServer| {
        if let Some(client) = server.find_client(!scheme.is_empty()) {
            return Some(format!("{scheme}{client}"));
        }
        let port = endpoint.rsplit(':').next()?.parse().ok()?;
        let peer = Address { port, ..Address::parse(&server.quorum, false, 1).ok()? };
        (!peer.is_loopback() && !peer.is_unspecified()).then(|| format!("{scheme}{}", peer.authority()))
    };
    let others = list.servers.iter().filter(|(id, _)| Some(id.as_str()) != own_id);
    others.filter_map(|(_, server)| guess(server)).collect()
}

/// The path, as the server is given it, and the text.
async fn read_config(
    server: &LaunchedServer,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<(PathBuf, String), SettingsError> {
    let argv = &server.command.argv;
    if let Some(given) = class_position(&server.command).and_then(|class| argv.get(class + 1)) {
        // A relative path needs the directory of the process.
        server.on_host(given)?;
    }
    let mut why = SettingsError::from(format_err!("its start command names no configuration"));
    for path in config_paths(&server.command) {
        let on_host = server.on_host(&path.display().to_string())?;
        match server.read_properties(host, &on_host, deadline).await {
            Ok(text) => {
                let class = class_position(&server.command);
                let given = class.and_then(|class| server.command.argv.get(class + 1)).map(PathBuf::from);
                return Ok((given.unwrap_or(path), text));
            }
            // The next file would be that of another server.
            Err(denied @ SettingsError::Denied(_)) => return Err(denied),
            Err(error) => why = error,
        }
    }
    Err(why)
}

/// The port without TLS if there is one: it needs no certificate.
fn choose_endpoint(
    settings: &BTreeMap<String, String>,
    own_line: Option<&ZookeeperServer>,
) -> Result<String, ErrorChain> {
    let local = |port: &String, address: &str| {
        let host = settings.get(address).map_or("0.0.0.0", |host| host.trim_matches(['[', ']']));
        match host.parse::<IpAddr>() {
            Ok(ip) if ip.is_unspecified() => format!("127.0.0.1:{port}"),
            Ok(IpAddr::V6(ip)) => format!("[{ip}]:{port}"),
            _ => format!("{host}:{port}"),
        }
    };
    if let Some(port) = settings.get("clientPort") {
        return Ok(local(port, "clientPortAddress"));
    }
    if let Some(listed) = own_line.and_then(|line| line.client.clone()) {
        return Ok(listed);
    }
    if let Some(listed) = own_line.and_then(|line| line.secure_client.as_ref()) {
        return Ok(format!("{TLS_SCHEME}{listed}"));
    }
    let port = settings.get("secureClientPort").context("its configuration names no port for clients")?;
    // A certificate has the name by which the peers know the server, and rarely loopback.
    let known_as = own_line.and_then(|line| Address::parse(&line.quorum, false, 1).ok());
    match known_as
        .filter(|address| !address.is_unspecified() && !settings.contains_key("secureClientPortAddress"))
        .zip(port.parse().ok())
    {
        Some((address, port)) => Ok(format!("{TLS_SCHEME}{}", Address { port, ..address }.authority())),
        None => Ok(format!("{TLS_SCHEME}{}", local(port, "secureClientPortAddress"))),
    }
}

/// The server's own stores. A password that is written in its `zoo.cfg` is read from there.
fn find_stores(settings: &BTreeMap<String, String>, config: &Path, server: &LaunchedServer) -> TlsFiles {
    let properties = read_properties(&server.command);
    let path = |key: String| {
        let named = settings.get(&key).or_else(|| properties.get(&format!("zookeeper.{key}")));
        server.on_host(named?).ok()
    };
    let password = |store: &str| {
        let is_written = settings.contains_key(&format!("ssl.{store}.password"));
        let written = || server.on_host(&config.display().to_string()).ok().filter(|_| is_written);
        path(format!("ssl.{store}.passwordPath")).or_else(written)
    };
    TlsFiles {
        ca: path("ssl.trustStore.location".into()),
        cert: path("ssl.keyStore.location".into()),
        keystore_password: password("keyStore"),
        truststore_password: password("trustStore"),
        ..TlsFiles::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn command(line: &str) -> LaunchCommand {
        LaunchCommand {
            argv: line.split(' ').map(str::to_owned).collect(),
            cwd: "/opt".into(),
            ..Default::default()
        }
    }

    #[test]
    fn the_configuration_is_where_the_server_reads_it() {
        let of = |line: &str| {
            config_paths(&command(line)).iter().map(|p| p.display().to_string()).collect::<Vec<_>>()
        };
        let class = SERVER_CLASSES[0];
        assert_eq!(of(&format!("java -Dx=y -cp a:b {class} conf/zoo.cfg")), ["/opt/conf/zoo.cfg"]);
        assert_eq!(of("/opt/zk/bin/zkServer.sh start-foreground"), ["/opt/zk/conf/zoo.cfg", DEBIAN_CONFIG]);
        assert_eq!(of("/opt/zk/bin/zkServer.sh start /etc/a.cfg"), ["/etc/a.cfg", "/etc/a.cfg"]);
        assert_eq!(
            of("/opt/zk/bin/zkServer.sh --config /etc/zk start-foreground"),
            ["/etc/zk/zoo.cfg", DEBIAN_CONFIG]
        );
        for kafka in [
            "/opt/kafka/bin/zookeeper-server-start.sh",
            "/usr/bin/zookeeper-server-start",
            "a/zookeeper-server-start.sh -daemon",
        ] {
            assert_eq!(of(&format!("{kafka} /opt/kafka/zk.properties")), ["/opt/kafka/zk.properties"]);
        }
        assert!(is_server(&command("zkServer.sh start")) && !is_server(&command("java -jar kafka.jar")));
    }

    #[test]
    fn the_address_is_one_that_a_client_can_use() {
        let endpoint = |text: &str| choose_endpoint(&parse_settings(text), None);
        for (address, wanted) in [
            ("fd00::5", "[fd00::5]:2181"),
            ("[fd00::5]", "[fd00::5]:2181"),
            ("10.0.0.1", "10.0.0.1:2181"),
            ("zk1.example", "zk1.example:2181"),
            ("0.0.0.0", "127.0.0.1:2181"),
            ("::", "127.0.0.1:2181"),
        ] {
            let text = format!("clientPort=2181\nclientPortAddress={address}\n");
            assert_eq!(endpoint(&text).as_deref(), Ok(wanted), "{address}");
        }
        let secure = endpoint("secureClientPort=2281\nsecureClientPortAddress=fd00::5\n");
        assert_eq!(secure.as_deref(), Ok("zk+tls://[fd00::5]:2281"));
    }
}
