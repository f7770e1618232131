//! Settings of a Consul server, from its arguments and its files, JSON or HCL.

use crate::address::Address;
use crate::discovery::launched::LaunchedServer;
use crate::discovery::start::{PemPaths, StartReading};
use crate::discovery::tls_needs::TlsNeed;
use crate::discovery::{InstalledServer, SettingsError, find_process_path};
use crate::error::{ErrorChain, bail, format_err};
use crate::facts::{BackendKind, ConsulLogStore, StartSettings};
use crate::format::consul::{merge_settings, parse_settings};
use crate::format::process::SocketTable;
use crate::host::Host;
use crate::host::launch::LaunchCommand;
use crate::target::{DeclaredMember, KnownPeers, Secret, TlsFiles};
use crate::transport::Deadline;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::path::{Path, PathBuf};

const DEFAULT_HTTP_PORT: i64 = 8500;

/// This limit is enough for about 400,000 sockets.
const SOCKET_TABLE_LIMIT: u64 = 64 << 20;

/// The settings that decide whether a Consul server without data joins its cluster.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ConsulSetup {
    /// Whether it makes a cluster of its own.
    pub bootstraps_alone: bool,
    /// Whether it has no address of another server: `retry_join`, or its older forms.
    pub joins_nobody: bool,
    pub datacenter: String,
    /// It is used instead of the file `node-id`.
    pub node_id: Option<String>,
    pub gossip_key: Option<Secret>,
    /// The CA for RPC between servers.
    pub ca_file: Option<PathBuf>,
    /// `raft_logstore.backend`, if it is set.
    pub log_store: Option<ConsulLogStore>,
    pub has_acls: bool,
    /// A leader creates this management token if it does not exist.
    pub initial_token: Option<Secret>,
    /// Whether another datacenter is the primary one.
    pub is_secondary: bool,
    pub address: ConsulAddress,
    /// Whom it joins at its start, also in other datacenters.
    pub joins: BTreeSet<String>,
}

/// Where other servers reach it.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct ConsulAddress {
    /// `None` if the server chooses among the addresses of its host.
    pub ip: Option<IpAddr>,
    /// `None` for the defaults.
    pub server_port: Option<u16>,
    pub gossip_port: Option<u16>,
}

pub(super) fn is_server(command: &LaunchCommand) -> bool {
    command.program() == "consul" && command.argv.get(1).is_some_and(|word| word == "agent")
}

/// Every setting that it was started with, later ones over earlier ones.
pub(super) struct Settings(pub(super) BTreeMap<String, String>);

impl Settings {
    async fn read(
        server: &LaunchedServer,
        host: &dyn Host,
        deadline: Deadline,
    ) -> Result<Settings, SettingsError> {
        let mut settings = BTreeMap::new();
        for path in config_files(server, host, deadline).await? {
            merge_settings(&mut settings, parse_settings(&server.read_file(host, &path, deadline).await?));
        }
        for text in server.command.flags("hcl") {
            merge_settings(&mut settings, parse_settings(text));
        }
        Ok(Settings(settings))
    }

    pub(super) fn text(&self, path: &str) -> Option<String> {
        self.0.get(path).filter(|text| !text.is_empty()).cloned()
    }

    pub(super) fn number(&self, path: &str) -> Option<i64> {
        self.0.get(path)?.parse().ok()
    }

    pub(super) fn is_true(&self, path: &str) -> bool {
        self.0.get(path).is_some_and(|value| value == "true")
    }
}

/// The files that it reads, in its order: those of a directory by name, if they end in `.json` or `.hcl`. With
/// `-config-format`, it reads all files of a directory.
pub(super) async fn config_files(
    server: &LaunchedServer,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<Vec<PathBuf>, SettingsError> {
    let mut files = Vec::new();
    for file in server.command.flags("config-file") {
        files.push(server.on_host(file)?);
    }
    for dir in server.command.flags("config-dir") {
        let dir = server.on_host(dir)?;
        let names =
            host.list_dir(&dir, deadline).await.map_err(|error| SettingsError::from_host(error, &dir))?;
        for path in names.iter().map(|name| dir.join(name)) {
            let is_read = match server.command.flag("config-format") {
                Some(_) => host.list_dir(&path, deadline).await.is_err(),
                None => path.extension().is_some_and(|end| end == "json" || end == "hcl"),
            };
            files.extend(is_read.then_some(path));
        }
    }
    Ok(files)
}

pub(super) async fn describe_server(
    server: &LaunchedServer,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<InstalledServer, SettingsError> {
    let settings = Settings::read(server, host, deadline).await?;
    let command = &server.command;
    let is_dev = command.has_switch("dev");
    if !is_dev && !command.has_switch("server") && !settings.is_true("server") {
        return Err(format_err!("it is a client agent, not a server").into());
    }
    let mut endpoint = choose_endpoint(command, &settings)?;
    let addresses = ["client_addr", "addresses.http", "addresses.https"].map(|key| settings.text(key));
    if addresses
        .iter()
        .flatten()
        .map(String::as_str)
        .chain(command.flag("client"))
        .any(|text| text.contains("{{"))
    {
        endpoint = find_listener(server, &endpoint, host, deadline).await.unwrap_or(endpoint);
    }
    let data_dir = command.flag("data-dir").map(str::to_owned).or_else(|| settings.text("data_dir"));
    let name = match command.flag("node").map(str::to_owned).or_else(|| settings.text("node_name")) {
        Some(name) => name,
        None => {
            server.read_file(host, Path::new("/proc/sys/kernel/hostname"), deadline).await?.trim().to_owned()
        }
    };
    let tls =
        if endpoint.starts_with("https://") { client_files(server, &settings) } else { TlsFiles::default() };
    Ok(InstalledServer {
        backend: BackendKind::Consul,
        member: DeclaredMember {
            endpoint: Some(endpoint.clone()),
            data_dir: data_dir.map(|dir| server.on_host(&dir)).transpose()?,
            service: server.service.clone(),
            peers: guess_peers(command, &settings, &endpoint),
            ..DeclaredMember::default()
        },
        process_path: find_process_path(BackendKind::Consul, command),
        name,
        endpoint,
        tls,
        peers: retry_join(command, &settings),
        java_properties: BTreeMap::new(),
        consul: Some(read_setup(server, &settings)),
        vault: None,
        paths: server.paths.clone(),
        found_as: server.found_as(),
        pid: server.pid,
        unread: None,
    })
}

/// Only Consul evaluates a template: its result is the one address at which something listens on that port.
async fn find_listener(
    server: &LaunchedServer,
    endpoint: &str,
    host: &dyn Host,
    deadline: Deadline,
) -> Option<String> {
    let presumed = Address::parse(endpoint, false, 8500).ok()?;
    let mut tables = String::new();
    for table in ["tcp", "tcp6"] {
        let path = PathBuf::from(format!("/proc/{}/net/{table}", server.pid?));
        tables += &String::from_utf8_lossy(
            &host.read_file(&path, SOCKET_TABLE_LIMIT, deadline).await.unwrap_or_default(),
        );
    }
    match SocketTable::from_rows(&tables).list_listeners(&[presumed.port])[..] {
        [only] if !only.ip().is_unspecified() => {
            Some(Address { host: only.ip().to_string(), ..presumed }.url())
        }
        _ => None,
    }
}

fn read_setup(server: &LaunchedServer, settings: &Settings) -> ConsulSetup {
    let value =
        |flag: &str, key: &str| server.command.flag(flag).map(str::to_owned).or_else(|| settings.text(key));
    let datacenter = value("datacenter", "datacenter").unwrap_or_else(|| "dc1".to_owned()).to_lowercase();
    let find = |keys: &[&str]| keys.iter().find_map(|key| settings.text(key));
    let primary = find(&["primary_datacenter", "acl_datacenter"]);
    let port = |flag, key| value(flag, key)?.parse().ok();
    let advertised = value("advertise", "advertise_addr").or_else(|| value("bind", "bind_addr"));
    let ip = advertised.and_then(|text| text.trim_matches(['[', ']']).parse::<IpAddr>().ok());
    ConsulSetup {
        address: ConsulAddress {
            ip: ip.filter(|ip| !ip.is_unspecified()),
            server_port: port("server-port", "ports.server"),
            gossip_port: port("serf-lan-port", "ports.serf_lan"),
        },
        joins: list_all_joins(&server.command, settings),
        // The second is the older way to turn them on.
        has_acls: settings.is_true("acl.enabled") || settings.text("acl_datacenter").is_some(),
        initial_token: find(&["acl.tokens.initial_management", "acl.tokens.master", "acl_master_token"])
            .map(Secret::new),
        is_secondary: primary.is_some_and(|primary| primary.to_lowercase() != datacenter),
        bootstraps_alone: bootstraps_alone(&server.command, settings),
        joins_nobody: find(&["retry_join[]", "retry_join", "start_join[]"]).is_none()
            && ["retry-join", "join"].iter().all(|flag| server.command.flags(flag).is_empty()),
        datacenter,
        node_id: value("node-id", "node_id"),
        gossip_key: value("encrypt", "encrypt").map(Secret::new),
        ca_file: find_tls_file(server, settings, "internal_rpc", "ca_file"),
        log_store: match settings.text("raft_logstore.backend").as_deref() {
            Some("boltdb") => Some(ConsulLogStore::BoltDb),
            Some("wal") => Some(ConsulLogStore::Wal),
            _ => None,
        },
    }
}

fn find_tls_file(server: &LaunchedServer, settings: &Settings, listener: &str, key: &str) -> Option<PathBuf> {
    server.on_host(&find_tls_setting(settings, listener, key)?).ok()
}

fn find_tls_setting(settings: &Settings, listener: &str, key: &str) -> Option<String> {
    let places = [format!("tls.{listener}.{key}"), format!("tls.defaults.{key}"), key.to_owned()];
    places.iter().find_map(|place| settings.text(place))
}

pub(super) async fn read_start_settings(
    server: &LaunchedServer,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<StartReading, ErrorChain> {
    let settings = Settings::read(server, host, deadline).await?;
    let find = |key| find_tls_setting(&settings, "internal_rpc", key);
    let verifies = ["verify_incoming", "verify_outgoing", "verify_server_hostname"].map(find);
    let is_verified = verifies.into_iter().flatten().any(|value| value == "true");
    let find_verified = |key| find(key).filter(|_| is_verified);
    let tls = PemPaths { cert: find_verified("cert_file"), ca: find_verified("ca_file") };
    let mut tls_needs = Vec::new();
    for listener in ["internal_rpc", "https", "grpc"] {
        let [cert, key, ca] =
            ["cert_file", "key_file", "ca_file"].map(|key| find_tls_setting(&settings, listener, key));
        tls_needs.extend(TlsNeed::pair(cert, key).into_iter().chain(ca.map(TlsNeed::Authorities)));
    }
    let settings = StartSettings {
        node_id: server.command.flag("node-id").map(str::to_owned).or_else(|| settings.text("node_id")),
        lack: None,
        place: server.name_start(),
        serves_alone: server.command.has_switch("dev"),
        bootstraps_alone: bootstraps_alone(&server.command, &settings),
        refusal: None,
        rejection: None,
        peer_files: crate::discovery::start::read_pem_files(server, tls, host, deadline).await,
    };
    Ok(StartReading { settings, log_dir: None, tls_needs })
}

/// `bootstrap_expect = 1` is the same as `bootstrap` (agent/config/builder.go), and a server for development needs neither.
pub(super) fn bootstraps_alone(command: &LaunchCommand, settings: &Settings) -> bool {
    let expected = command.flag("bootstrap-expect").and_then(|number| number.parse().ok());
    let is_first = match command.flag("bootstrap") {
        Some(value) => value != "false",
        None => settings.is_true("bootstrap"),
    };
    is_first || command.has_switch("dev") || expected.or(settings.number("bootstrap_expect")) == Some(1)
}

/// The servers that it looks for. A server that leaves itself out does not belong to them by this alone.
fn retry_join(command: &LaunchCommand, settings: &Settings) -> BTreeSet<String> {
    let listed = settings.text("retry_join[]").unwrap_or_default();
    let given = command.flags("retry-join").into_iter().chain(command.flags("join"));
    given.chain(listed.lines()).map(str::to_owned).collect()
}

fn list_all_joins(command: &LaunchCommand, settings: &Settings) -> BTreeSet<String> {
    let mut joins = retry_join(command, settings);
    for key in ["start_join[]", "retry_join_wan[]", "start_join_wan[]"] {
        joins.extend(settings.text(key).unwrap_or_default().lines().map(str::to_owned));
    }
    joins.extend(
        command.flags("retry-join-wan").into_iter().chain(command.flags("join-wan")).map(str::to_owned),
    );
    joins
}

/// `retry_join` is no member list: it can have this server, a name for several, or a query of a cloud.
fn guess_peers(command: &LaunchCommand, settings: &Settings, endpoint: &str) -> KnownPeers {
    let joins = retry_join(command, settings);
    let guess = |join: &String| {
        let peer = Address::parse(join, false, 8301).ok().filter(|peer| !peer.is_loopback())?;
        Some(Address { host: peer.host, ..Address::parse(endpoint, false, 8500).ok()? }.url())
    };
    KnownPeers {
        guessed_urls: joins.iter().filter_map(guess).collect(),
        has_unlisted: !joins.is_empty() || !bootstraps_alone(command, settings),
        ..KnownPeers::default()
    }
}

/// HTTP if it is on, else HTTPS.
pub(super) fn choose_endpoint(command: &LaunchCommand, settings: &Settings) -> Result<String, ErrorChain> {
    let given = command.flag("http-port").and_then(|port| port.parse().ok());
    let http = given.or_else(|| settings.number("ports.http")).unwrap_or(DEFAULT_HTTP_PORT);
    let https = settings.number("ports.https").unwrap_or(-1);
    let (scheme, key, port) = if http > 0 { ("http", "http", http) } else { ("https", "https", https) };
    if port <= 0 {
        bail!("its HTTP API is off");
    }
    let client = command.flag("client").map(str::to_owned).or_else(|| settings.text("client_addr"));
    let address = settings.text(&format!("addresses.{key}")).or(client);
    // Several addresses are separated by blanks; a template such as {{ GetPrivateIP }} is evaluated by Consul only.
    let first =
        address.as_deref().and_then(|text| text.split_whitespace().next()).filter(|at| !at.contains("{{"));
    let host = match first.map(|address| address.trim_matches(['[', ']'])) {
        None | Some("0.0.0.0" | "::") => "127.0.0.1".to_owned(),
        Some(socket) if socket.starts_with("unix:///") && http > 0 => return Ok(socket.to_owned()),
        Some(socket) if socket.starts_with("unix:") => bail!("its HTTP API is on {socket}"),
        Some(ip) if ip.contains(':') => format!("[{ip}]"),
        Some(host) => host.to_owned(),
    };
    Ok(format!("{scheme}://{host}:{port}"))
}

/// The agent's own files: it is a client of the other servers with them too.
fn client_files(server: &LaunchedServer, settings: &Settings) -> TlsFiles {
    let file = |key: &str| find_tls_file(server, settings, "https", key);
    TlsFiles { ca: file("ca_file"), cert: file("cert_file"), key: file("key_file"), ..TlsFiles::default() }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn endpoint(line: &str, files: &[&str]) -> Result<String, ErrorChain> {
        let command =
            LaunchCommand { argv: line.split(' ').map(str::to_owned).collect(), ..Default::default() };
        let settings = Settings(files.iter().flat_map(|text| parse_settings(text)).collect());
        choose_endpoint(&command, &settings)
    }

    #[test]
    fn the_address_is_that_of_its_http_api() {
        assert_eq!(endpoint("consul agent -server", &["{}"]).as_deref(), Ok("http://127.0.0.1:8500"));
        let files = [
            r#"{"ports": {"http": -1, "https": 8501}}"#,
            "client_addr = \"10.0.0.1 127.0.0.1\"\nserver = true\n",
        ];
        assert_eq!(endpoint("consul agent", &files).as_deref(), Ok("https://10.0.0.1:8501"));
        let hcl = "ports {\n  http = 18500\n}\naddresses {\n  http = \"0.0.0.0\"\n}\n";
        assert_eq!(endpoint("consul agent", &[hcl]).as_deref(), Ok("http://127.0.0.1:18500"));
        assert_eq!(endpoint("consul agent -http-port=9", &[hcl]).as_deref(), Ok("http://127.0.0.1:9"));
        assert!(endpoint("consul agent", &["ports { http = -1 }"]).is_err());
        let only_hcl_1 = r#""ports" { http = -1, https = 9 }"#;
        assert_eq!(endpoint("consul agent", &[only_hcl_1]).as_deref(), Ok("https://127.0.0.1:9"));
        let socket = "addresses { http = \"unix:///run/consul.sock\" }";
        assert_eq!(endpoint("consul agent", &[socket]).as_deref(), Ok("unix:///run/consul.sock"));
        for address in ["fd00::5", "[fd00::5]"] {
            let line = format!("consul agent -client={address}");
            assert_eq!(endpoint(&line, &[]).as_deref(), Ok("http://[fd00::5]:8500"));
        }
    }

    #[test]
    fn a_server_may_make_a_cluster_of_its_own() {
        let is_alone = |line: &str, file: &str| {
            let argv = line.split(' ').map(str::to_owned).collect();
            let command = LaunchCommand { argv, ..Default::default() };
            bootstraps_alone(&command, &Settings(parse_settings(file)))
        };
        for (line, file, wanted) in [
            ("consul agent -server", "{}", false),
            ("consul agent -server -bootstrap", "{}", true),
            ("consul agent -bootstrap -server", "{}", true),
            ("consul agent -server -bootstrap-expect=1", "{}", true),
            ("consul agent -server -bootstrap-expect 3", "bootstrap_expect = 1\n", false),
            ("consul agent", "server = true\nbootstrap = true\n", true),
            ("consul agent", "server = true\nbootstrap_expect = 1\n", true),
            ("consul agent", r#"{"server": true, "bootstrap_expect": 3}"#, false),
            ("consul agent -bootstrap=false", "bootstrap = true\n", false),
            ("consul agent -dev", "{}", true),
        ] {
            assert_eq!(is_alone(line, file), wanted, "{line} {file}");
        }
    }
}
