//! Settings of an etcd server, from its arguments and variables, or from its file of settings. k3s runs etcd inside its own
//! process and writes such a file.

use crate::address::Address;
use crate::backend::DECLARED_PREFIX;
use crate::discovery::certificates::{ServerFiles, find_client_files};
use crate::discovery::launched::LaunchedServer;
use crate::discovery::rancher::find_data_dir;
use crate::discovery::start::{PemPaths, StartReading};
use crate::discovery::tls_needs::TlsNeed;
use crate::discovery::units::read_unit_command;
use crate::discovery::{InstalledServer, SettingsError, find_process_path, find_server_command};
use crate::error::{ErrorChain, ErrorContext};
use crate::facts::{BackendKind, ListedMember, StartSettings};
use crate::format::yaml::describe_yaml_error;
use crate::host::Host;
use crate::host::launch::LaunchCommand;
use crate::offline::read_stored_members;
use crate::service::{ServiceManager, Unit};
use crate::target::{DeclaredMember, KnownPeers, TlsFiles};
use crate::transport::Deadline;
use crate::value::parse_go_duration_ms;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The settings of k3s's etcd, in its data directory.
const K3S_SETTINGS: &str = "server/db/etcd/config";

/// What etcd does without a flag (server/embed/config.go).
const DEFAULT_NAME: &str = "default";
const DEFAULT_CLIENT_URL: &str = "http://localhost:2379";

pub(super) fn is_server(command: &LaunchCommand) -> bool {
    let other = command.argv.get(1).is_some_and(|word| matches!(word.as_str(), "gateway" | "grpc-proxy"));
    (command.program() == "etcd" && !other) || is_k3s(command)
}

/// k3s shows its arguments as one word: `/usr/local/bin/k3s server`.
fn is_k3s(command: &LaunchCommand) -> bool {
    let words = command.argv.iter().flat_map(|word| word.split_whitespace()).take(2);
    matches!(words.collect::<Vec<_>>()[..], [program, "server"] if program.rsplit('/').next() == Some("k3s"))
}

async fn find_k3s_settings(server: &LaunchedServer, host: &dyn Host, deadline: Deadline) -> PathBuf {
    let mut command = server.command.clone();
    // The process of k3s does not show the other arguments, but its unit does.
    if let (Some(_), Some(ServiceManager::Systemd(Unit(unit)))) = (server.pid, &server.service)
        && let Ok(unit) = read_unit_command(host, unit, deadline).await
        && let Some((_, unit)) = find_server_command(&unit)
    {
        command = unit;
    }
    find_data_dir(host, "k3s", &command, deadline).await.join(K3S_SETTINGS)
}

pub(super) struct Settings<'a> {
    pub(super) command: &'a LaunchCommand,
    /// With a file of settings etcd ignores every flag and variable.
    pub(super) file: Option<Value>,
}

impl<'a> Settings<'a> {
    pub(super) async fn read(
        server: &'a LaunchedServer,
        host: &dyn Host,
        deadline: Deadline,
    ) -> Result<Settings<'a>, SettingsError> {
        let command = &server.command;
        let path = match command.etcd_setting("config-file") {
            _ if is_k3s(command) => find_k3s_settings(server, host, deadline).await,
            Some(path) => server.on_host(path)?,
            None => return Ok(Settings { command, file: None }),
        };
        let text = server.read_file(host, &path, deadline).await?;
        let file = serde_saphyr::from_str(&text)
            .map_err(|error| describe_yaml_error(&error).context(path.display().to_string()))?;
        Ok(Settings { command, file: Some(file) })
    }

    /// In the file, the settings of a listener's TLS are in a section and have shorter names.
    pub(super) fn get(&self, flag: &str) -> Option<String> {
        let Some(file) = &self.file else { return self.command.etcd_setting(flag).map(str::to_owned) };
        let value = match flag {
            "cert-file" | "key-file" | "client-cert-file" | "client-key-file" | "trusted-ca-file" => {
                &file["client-transport-security"][flag]
            }
            "peer-cert-file"
            | "peer-key-file"
            | "peer-client-cert-file"
            | "peer-client-key-file"
            | "peer-trusted-ca-file" => &file["peer-transport-security"][&flag["peer-".len()..]],
            _ => &file[flag],
        };
        let text = match value {
            Value::String(text) => text.clone(),
            Value::Number(number) => number.to_string(),
            _ => return None,
        };
        Some(text).filter(|text| !text.is_empty())
    }

    /// A switch without a value is on, whatever word follows it.
    pub(super) fn is_on(&self, flag: &str) -> bool {
        match &self.file {
            Some(file) if flag == "client-cert-auth" => file["client-transport-security"][flag] == true,
            Some(file) => file[flag] == true,
            None => {
                let value = self.command.flag(flag).or_else(|| self.command.etcd_setting(flag));
                value.is_some_and(|value| !["0", "f", "false"].contains(&value.to_lowercase().as_str()))
            }
        }
    }

    pub(super) fn name(&self) -> String {
        self.get("name").unwrap_or_else(|| DEFAULT_NAME.to_owned())
    }

    pub(super) fn data_dir(&self) -> String {
        self.get("data-dir").unwrap_or_else(|| format!("{}.etcd", self.name()))
    }

    pub(super) fn urls(&self, flag: &str) -> Vec<String> {
        self.get(flag)
            .map(|urls| urls.split(',').map(|url| url.trim().to_owned()).collect())
            .unwrap_or_default()
    }
}

/// Where the metrics are, if not at the client port. The first address has the other pages too.
pub(super) const PAGE_ADDRESSES: [&str; 2] = ["listen-client-http-urls", "listen-metrics-urls"];

pub(super) async fn describe_server(
    server: &LaunchedServer,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<InstalledServer, SettingsError> {
    let settings = Settings::read(server, host, deadline).await?;
    let unread = server.command.unread.variables.clone().filter(|_| settings.file.is_none());
    if let Some(denied) = &unread
        && ["name", "data-dir", "listen-client-urls"].iter().any(|flag| settings.get(flag).is_none())
    {
        return Err(denied.clone().into());
    }
    let name = settings.name();
    let listens = settings.urls("listen-client-urls");
    let endpoint = choose_client_url(&listens, &settings.urls("advertise-client-urls"))?;
    let certificate = settings.get("cert-file").map(|path| server.on_host(&path)).transpose()?;
    let tls = match certificate.filter(|_| endpoint.starts_with("https://")) {
        Some(certificate) => {
            let ca = settings.get("trusted-ca-file").map(|path| server.on_host(&path)).transpose()?;
            find_client_files(host, &ServerFiles { certificate, client_ca: ca, user: server.user }, deadline)
                .await
        }
        None => TlsFiles::default(),
    };
    let wal_dir: Option<PathBuf> = settings.get("wal-dir").map(|dir| server.on_host(&dir)).transpose()?;
    let data_dir = server.on_host(&settings.data_dir())?;
    // The units of k3s and k0s also run the API server, and they decide how etcd starts.
    let service =
        server.service.clone().filter(|_| !is_k3s(&server.command) && !data_dir.ends_with("k0s/etcd"));
    let stored = (host.is_local() && server.pid.is_none())
        .then(|| read_stored_members(&data_dir.join("member/snap/db")));
    let members = stored.flatten().filter(|members| !members.is_empty());
    let members =
        members.unwrap_or_else(|| guess_members(&settings.urls("initial-cluster"), &name, &endpoint));
    let has_unlisted = ["discovery", "discovery-srv"].iter().any(|flag| settings.get(flag).is_some());
    Ok(InstalledServer {
        backend: BackendKind::Etcd,
        member: DeclaredMember {
            endpoint: Some(endpoint.clone()),
            metrics: PAGE_ADDRESSES
                .iter()
                .find_map(|flag| settings.urls(flag).first().and_then(|url| reachable_url(url))),
            data_dir: Some(data_dir),
            peers: KnownPeers { members, has_unlisted, ..KnownPeers::default() },
            wal_dir,
            service,
            ..DeclaredMember::default()
        },
        process_path: find_process_path(BackendKind::Etcd, &server.command),
        name,
        endpoint,
        tls,
        peers: settings.urls("initial-cluster").into_iter().collect::<BTreeSet<_>>(),
        java_properties: BTreeMap::new(),
        consul: None,
        vault: None,
        paths: server.paths.clone(),
        found_as: server.found_as(),
        pid: server.pid,
        unread,
    })
}

/// etcd reads it only after it has opened its ports, so no validator gets so far (embed/etcd.go).
fn judge_retention(text: &str) -> Option<String> {
    let is_valid = text.is_empty() || text.parse::<f64>().is_ok() || parse_go_duration_ms(text).is_some();
    (!is_valid).then(|| {
        format!("auto-compaction-retention is `{text}`, but must be a number, or a duration such as 24h")
    })
}

pub(super) async fn read_start_settings(
    server: &LaunchedServer,
    data_dir: &Path,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<StartReading, ErrorChain> {
    let settings = Settings::read(server, host, deadline).await?;
    let initial = settings.urls("initial-cluster");
    let names: BTreeSet<&str> = initial.iter().filter_map(|pair| Some(pair.split_once('=')?.0)).collect();
    let finds_others =
        ["discovery", "discovery-srv", "discovery-endpoints"].iter().any(|flag| settings.get(flag).is_some());
    let is_new = settings.get("initial-cluster-state").is_none_or(|state| state == "new");
    let tls = PemPaths { cert: settings.get("peer-cert-file"), ca: settings.get("peer-trusted-ca-file") };
    let log = match settings.get("wal-dir") {
        Some(dir) => server.on_host(&dir).ok(),
        None => Some(data_dir.join("member/wal")),
    };
    let found = StartSettings {
        node_id: None,
        lack: None,
        place: server.command.etcd_setting("config-file").map_or_else(|| server.name_start(), str::to_owned),
        serves_alone: settings.is_on("force-new-cluster"),
        bootstraps_alone: is_new && !finds_others && names.len() <= 1,
        refusal: None,
        rejection: settings.get("auto-compaction-retention").and_then(|text| judge_retention(&text)),
        peer_files: crate::discovery::start::read_pem_files(server, tls, host, deadline).await,
    };
    Ok(StartReading { settings: found, log_dir: log, tls_needs: list_tls_needs(&settings) })
}

fn list_tls_needs(settings: &Settings<'_>) -> Vec<TlsNeed> {
    let has_tls = |flag: &str| settings.urls(flag).iter().any(|url| url.starts_with("https"));
    let client = (has_tls("listen-client-urls") || PAGE_ADDRESSES.into_iter().any(has_tls)).then_some("");
    let peer = has_tls("listen-peer-urls").then_some("peer-");
    let list_files = |prefix: &str| {
        let get = |flag: &str| settings.get(&format!("{prefix}{flag}"));
        [
            TlsNeed::pair(get("cert-file"), get("key-file")),
            TlsNeed::pair(get("client-cert-file"), get("client-key-file")),
            get("trusted-ca-file").map(TlsNeed::Authorities),
        ]
    };
    client.into_iter().chain(peer).flat_map(list_files).flatten().collect()
}

/// From `NAME=PEER_URL` of `--initial-cluster`. The others are taken to serve clients on the same port as this server.
fn guess_members(initial: &[String], own: &str, endpoint: &str) -> BTreeMap<String, ListedMember> {
    let mut members = BTreeMap::<String, ListedMember>::new();
    for (name, peer_url) in initial.iter().filter_map(|pair| pair.split_once('=')) {
        let guess = || {
            let own = Address::parse(endpoint, false, 2379).ok()?;
            // Loopback would lead to this machine, and say nothing about that member.
            let peer = Address::parse(peer_url, false, 2380)
                .ok()
                .filter(|peer| !peer.is_loopback() || own.is_loopback())?;
            Some(Address { host: peer.host, ..own }.url())
        };
        let client_urls = if name == own { Some(endpoint.to_owned()) } else { guess() }.into_iter().collect();
        let member = ListedMember { name: name.to_owned(), voter: true, peer_urls: Vec::new(), client_urls };
        members
            .entry(format!("{DECLARED_PREFIX}{name}"))
            .or_insert(member)
            .peer_urls
            .push(peer_url.to_owned());
    }
    members
}

/// The address that the server tells others, if it listens there; else one on which it listens.
fn choose_client_url(listens: &[String], advertised: &[String]) -> Result<String, ErrorChain> {
    let default = [DEFAULT_CLIENT_URL.to_owned()];
    let listens = if listens.is_empty() { &default[..] } else { listens };
    let parse = |url: &String| Address::parse(url, false, 1).ok().filter(|address| !address.is_socket());
    let listening: Vec<Address> = listens.iter().filter_map(parse).collect();
    let is_served = |wanted: &Address| {
        listening.iter().any(|at| at.port == wanted.port && (at.host == wanted.host || is_wildcard(&at.host)))
    };
    let advertised = advertised.iter().filter_map(parse).find(is_served).map(|address| address.url());
    advertised
        .or_else(|| listens.iter().find_map(|url| reachable_url(url)))
        .or_else(|| listens.iter().find(|url| url.contains(":///")).cloned())
        .with_context(|| format!("it listens only on {}", listens.join(", ")))
}

/// An address that a client on the same machine can use; `None` for a socket.
fn reachable_url(url: &str) -> Option<String> {
    let address = Address::parse(url, false, 1).ok().filter(|address| !address.is_socket())?;
    let host = match address.host.as_str() {
        "0.0.0.0" => "127.0.0.1".to_owned(),
        "::" => "::1".to_owned(),
        other => other.to_owned(),
    };
    Some(Address { host, ..address }.url())
}

fn is_wildcard(host: &str) -> bool {
    matches!(host, "0.0.0.0" | "::")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_address_is_one_at_which_this_machine_reaches_the_server() {
        let choose = |listens: &[&str], advertised: &[&str]| {
            let owned = |urls: &[&str]| urls.iter().map(|url| (*url).to_owned()).collect::<Vec<_>>();
            choose_client_url(&owned(listens), &owned(advertised))
        };
        let kubeadm = ["https://127.0.0.1:2379", "https://10.0.0.1:2379"];
        assert_eq!(choose(&kubeadm, &["https://10.0.0.1:2379"]).as_deref(), Ok("https://10.0.0.1:2379"));
        assert_eq!(choose(&["http://0.0.0.0:2379"], &["http://n1:2379"]).as_deref(), Ok("http://n1:2379"));
        // Behind a port of a container, or a load balancer.
        assert_eq!(
            choose(&["http://0.0.0.0:2379"], &["http://n1:32379"]).as_deref(),
            Ok("http://127.0.0.1:2379")
        );
        assert_eq!(choose(&[], &[]).as_deref(), Ok("http://localhost:2379"));
        assert_eq!(choose(&["unix:///run/etcd.sock"], &[]).as_deref(), Ok("unix:///run/etcd.sock"));
    }

    #[tokio::test]
    async fn a_setting_that_could_not_be_read_is_not_the_default() {
        use crate::host::launch::{Denied, UnreadParts};
        let describe = async |line: &str| {
            let command = LaunchCommand {
                argv: line.split(' ').map(str::to_owned).collect(),
                unread: UnreadParts {
                    variables: Some(Denied::Variables),
                    directory: true,
                    has_own_files: false,
                },
                ..LaunchCommand::default()
            };
            let server = LaunchedServer { command, ..LaunchedServer::sample(BackendKind::Etcd) };
            let deadline = Deadline::after(std::time::Duration::from_secs(10));
            let found = describe_server(&server, &crate::host::local::LocalHost, deadline).await;
            found.map(|server| (server.name, server.unread))
        };
        assert_eq!(describe("etcd").await, Err(Denied::Variables.into()));
        assert_eq!(describe("etcd --name a --data-dir /a").await, Err(Denied::Variables.into()));
        assert_eq!(describe("etcd --config-file etcd.yml").await, Err(Denied::Directory.into()));
        let flags = "etcd --name a --listen-client-urls http://a:1 --data-dir";
        assert_eq!(describe(&format!("{flags} a")).await, Err(Denied::Directory.into()));
        assert_eq!(describe(&format!("{flags} /a")).await, Ok(("a".to_owned(), Some(Denied::Variables))));
    }

    #[test]
    fn k3s_is_a_server_and_a_gateway_is_not() {
        let is = |argv: &[&str]| {
            let argv = argv.iter().map(|word| (*word).to_owned()).collect();
            is_server(&LaunchCommand { argv, ..LaunchCommand::default() })
        };
        assert!(is(&["/usr/bin/etcd", "--name=a"]) && is(&["/usr/local/bin/k3s server"]));
        assert!(is(&["/usr/local/bin/k3s", "server", "--cluster-init"]));
        assert!(!is(&["etcd", "gateway", "start"]) && !is(&["k3s agent"]) && !is(&["etcdctl"]) && !is(&[]));
    }
}
