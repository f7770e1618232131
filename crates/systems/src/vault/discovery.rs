//! Settings of a Vault server, from its arguments, its variables and its files.

use super::client::{parse_api_address, parse_cluster_address};
use crate::address::Address;
use crate::discovery::certificates::{ServerFiles, find_client_files};
use crate::discovery::contained::keep_literal;
use crate::discovery::launched::LaunchedServer;
use crate::discovery::start::StartReading;
use crate::discovery::tls_needs::TlsNeed;
use crate::discovery::{InstalledServer, SettingsError, find_process_path};
use crate::error::{ErrorChain, ErrorContext, format_err};
use crate::facts::{BackendKind, ConsulLogStore, StartSettings};
use crate::format::vault::{TcpListener, VaultSettings};
use crate::host::Host;
use crate::host::launch::LaunchCommand;
use crate::target::{DeclaredMember, KnownPeers, TlsFiles};
use crate::transport::Deadline;
use std::collections::BTreeMap;
use std::path::Path;

/// The settings that a recovery needs.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct VaultSetup {
    /// It is used instead of the file `node-id`.
    pub node_id: Option<String>,
    /// `HOST:PORT`; `None` if only the server can work it out.
    pub cluster_address: Option<String>,
    /// The log store that a server without data uses.
    pub log_store: ConsulLogStore,
    /// The service that unseals it; `None` if key holders do.
    pub seal: Option<String>,
    /// The API addresses of its `retry_join`.
    pub joins: Vec<String>,
    /// Whether it makes a cluster of its own if it has no data.
    pub bootstraps_alone: bool,
}

impl VaultSetup {
    pub(super) fn new(settings: &VaultSettings) -> VaultSetup {
        let address =
            settings.cluster_address.as_deref().and_then(keep_literal).and_then(parse_cluster_address);
        VaultSetup {
            node_id: settings.node_id.clone(),
            cluster_address: address.map(|address| address.authority()),
            log_store: if settings.uses_wal { ConsulLogStore::Wal } else { ConsulLogStore::BoltDb },
            seal: settings.seal.clone(),
            bootstraps_alone: settings.initializes_itself,
            joins: settings
                .joins
                .iter()
                .map(|join| join.address.clone().unwrap_or_else(|| "the servers of `auto_join`".to_owned()))
                .collect(),
        }
    }
}

pub(super) fn is_server(command: &LaunchCommand) -> bool {
    matches!(command.program(), "vault" | "bao") && command.argv.get(1).is_some_and(|word| word == "server")
}

/// In a config directory, a server reads only the JSON and HCL files.
pub(super) fn is_settings_file(path: &Path) -> bool {
    path.extension().is_some_and(|end| end == "json" || end == "hcl")
}

pub(super) fn require_raft(command: &LaunchCommand, settings: &VaultSettings) -> Result<(), ErrorChain> {
    match settings.storage.as_deref() {
        None if command.has_switch("dev") => Err(format_err!("it keeps its data in memory (-dev)")),
        Some("raft") | None => Ok(()),
        Some(other) => Err(format_err!("its storage is {other}, not raft")),
    }
}

/// One that other machines reach, if there is one.
pub(super) fn choose_listener(settings: &VaultSettings) -> Option<(Address, &TcpListener)> {
    let addresses = settings.listeners.iter().filter_map(|listener| {
        // Only Vault evaluates a template, such as {{ GetPrivateIP }}:8200.
        let (host, port) = listener.address.rsplit_once(':')?;
        let host = keep_literal(host).filter(|host| !host.is_empty()).unwrap_or("0.0.0.0");
        Some((Address::parse(&format!("{host}:{port}"), listener.uses_tls, 8200).ok()?, listener))
    });
    addresses.min_by_key(|(address, _)| address.is_loopback())
}

pub(super) fn list_joins(settings: &VaultSettings) -> impl Iterator<Item = Address> {
    settings.joins.iter().filter_map(|join| parse_api_address(join.address.as_ref()?))
}

async fn read_settings(
    server: &LaunchedServer,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<VaultSettings, SettingsError> {
    let mut texts = Vec::new();
    for path in server.command.flags("config") {
        let path = server.on_host(path)?;
        let mut files: Vec<_> =
            host.list_dir(&path, deadline).await.iter().flatten().map(|name| path.join(name)).collect();
        files.retain(|file| is_settings_file(file));
        // Then it is a file, or its reading says why it cannot be listed.
        if files.is_empty() {
            files.push(path);
        }
        for file in files {
            texts.push(server.read_file(host, &file, deadline).await?);
        }
    }
    let settings = VaultSettings::parse(&texts, &server.command.env);
    // OpenBao has no WAL, and ignores `raft_wal`.
    Ok(VaultSettings { uses_wal: settings.uses_wal && server.command.program() != "bao", ..settings })
}

pub(super) async fn describe_server(
    server: &LaunchedServer,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<InstalledServer, SettingsError> {
    let settings = read_settings(server, host, deadline).await?;
    require_raft(&server.command, &settings)?;
    let data_dir = match (&settings.path, &server.command.unread.variables) {
        (Some(path), _) => server.on_host(path)?,
        (None, Some(denied)) => return Err(denied.clone().into()),
        (None, None) => return Err(format_err!("its settings have no path for the storage raft").into()),
    };
    let (listens, listener) = choose_listener(&settings).context("it has no TCP listener")?;
    let endpoint = choose_endpoint(listens, &settings).url();
    let name = match &settings.node_id {
        Some(id) => id.clone(),
        None => {
            server.read_file(host, Path::new("/proc/sys/kernel/hostname"), deadline).await?.trim().to_owned()
        }
    };
    let joins = list_joins(&settings).map(|address| address.url());
    Ok(InstalledServer {
        backend: BackendKind::Vault,
        member: DeclaredMember {
            endpoint: Some(endpoint.clone()),
            data_dir: Some(data_dir),
            service: server.service.clone(),
            // Servers can have been joined by hand.
            peers: KnownPeers { guessed_urls: joins.collect(), has_unlisted: true, ..KnownPeers::default() },
            ..DeclaredMember::default()
        },
        process_path: find_process_path(BackendKind::Vault, &server.command),
        name,
        endpoint,
        tls: find_tls_files(server, listener, &settings, host, deadline).await,
        peers: list_joins(&settings).map(|address| address.authority()).collect(),
        java_properties: BTreeMap::new(),
        consul: None,
        vault: Some(VaultSetup::new(&settings)),
        paths: server.paths.clone(),
        found_as: server.found_as(),
        pid: server.pid,
        unread: server.command.unread.variables.clone(),
    })
}

/// A standby is known only by its address, so one that the cluster knows is better than loopback. Certificates have the name in
/// `api_addr`, but that can be a load balancer, which mostly has another port.
fn choose_endpoint(listens: Address, settings: &VaultSettings) -> Address {
    let advertised = settings.api_address.as_deref().and_then(keep_literal).and_then(parse_api_address);
    let advertised =
        advertised.filter(|api| listens.tls && api.tls && api.port == listens.port && !listens.is_loopback());
    let cluster = settings.cluster_address.as_deref().and_then(keep_literal).and_then(parse_cluster_address);
    match (advertised, cluster) {
        (Some(api), cluster) if cluster.as_ref().is_none_or(Address::has_ip) => api,
        (_, Some(cluster)) if listens.is_unspecified() || listens.tls && !listens.is_loopback() => {
            Address { host: cluster.host, ..listens }
        }
        _ if listens.is_unspecified() => Address { host: "127.0.0.1".to_owned(), ..listens },
        _ => listens,
    }
}

async fn find_tls_files(
    server: &LaunchedServer,
    listener: &TcpListener,
    settings: &VaultSettings,
    host: &dyn Host,
    deadline: Deadline,
) -> TlsFiles {
    let on_host = |path: &Option<String>| server.on_host(path.as_ref()?).ok();
    let Some(certificate) = on_host(&listener.cert_file).filter(|_| listener.uses_tls) else {
        return TlsFiles::default();
    };
    let files = ServerFiles { certificate, client_ca: on_host(&listener.client_ca_file), user: server.user };
    let of_joins =
        TlsFiles { ca: settings.joins.iter().find_map(|join| on_host(&join.ca_file)), ..TlsFiles::default() };
    find_client_files(host, &files, deadline).await.or(&of_joins)
}

pub(super) async fn read_start_settings(
    server: &LaunchedServer,
    host: &dyn Host,
    deadline: Deadline,
) -> Result<StartReading, ErrorChain> {
    let settings = read_settings(server, host, deadline).await?;
    let listeners = settings.listeners.iter().filter(|listener| listener.uses_tls);
    let mut tls_needs = Vec::new();
    for listener in listeners {
        tls_needs.extend(TlsNeed::pair(listener.cert_file.clone(), listener.key_file.clone()));
        tls_needs.extend(listener.client_ca_file.clone().map(TlsNeed::Authorities));
    }
    let settings = StartSettings {
        node_id: settings.node_id.clone(),
        lack: super::seal_service::find_seal_lack(server, &settings, host, deadline).await,
        place: server.name_start(),
        serves_alone: ["dev", "recovery"].iter().any(|flag| server.command.has_switch(flag)),
        bootstraps_alone: settings.initializes_itself,
        refusal: require_raft(&server.command, &settings).err().map(|why| why.to_string()),
        ..StartSettings::default()
    };
    Ok(StartReading { settings, log_dir: None, tls_needs })
}
