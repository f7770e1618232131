use super::client::{parse_api_address, parse_cluster_address};
use super::discovery::{VaultSetup, choose_listener, is_settings_file, list_joins, require_raft};
use crate::discovery::contained::credentials::{ServerLogin, ServerTls, find_client_files};
use crate::discovery::contained::{ContainedServer, ServerReader, keep_literal, listens_on_loopback};
use crate::error::ErrorChain;
use crate::format::vault::VaultSettings;
use std::path::Path;

/// The entry scripts of the images add them to the arguments. The Helm charts start the server with a copy of a file in them.
const IMAGE_CONFIG_DIRS: [&str; 2] = ["/vault/config", "/openbao/config"];
const CHART_DATA_DIRS: [&str; 2] = ["/vault/data", "/openbao/data"];
/// The charts replace this word in that copy.
const CHART_HOSTNAME: &str = "HOSTNAME";

fn read_settings(reader: &ServerReader<'_>) -> VaultSettings {
    let given = reader.command.flags("config");
    let (files, dirs): (Vec<&Path>, Vec<&Path>) =
        IMAGE_CONFIG_DIRS.into_iter().chain(given).map(Path::new).partition(|path| is_settings_file(path));
    let in_dirs = dirs.into_iter().flat_map(|dir| reader.list_dir(dir)).filter(|path| is_settings_file(path));
    let texts = in_dirs.chain(files).filter_map(|path| reader.read_text(path));
    let local = ["VAULT_LOCAL_CONFIG", "BAO_LOCAL_CONFIG"]
        .into_iter()
        .filter_map(|name| reader.var(name))
        .map(str::to_owned);
    let texts: Vec<String> =
        texts.chain(local).map(|text| text.replace(CHART_HOSTNAME, &reader.spec.hostname)).collect();
    VaultSettings::parse(&texts, &reader.command.env)
}

pub(super) fn describe_server(reader: &ServerReader<'_>) -> Result<ContainedServer, ErrorChain> {
    let settings = read_settings(reader);
    require_raft(&reader.command, &settings)?;
    // The files may be out of reach.
    let of_client = || parse_api_address(reader.var("VAULT_ADDR").or(reader.var("BAO_ADDR"))?);
    let listens = choose_listener(&settings).map(|(address, _)| address).or_else(of_client);
    let (tls, port) = listens.as_ref().map_or((true, 8200), |address| (address.tls, address.port));
    let setup = VaultSetup::new(&settings);
    let cluster = setup.cluster_address.as_deref().and_then(parse_cluster_address);
    let ports = [Some(port), cluster.as_ref().map(|address| address.port)].into_iter().flatten();
    let usual_dir = CHART_DATA_DIRS.into_iter().find(|dir| reader.is_mounted(dir));
    Ok(ContainedServer {
        name: settings.node_id.clone().and_then(keep_literal).unwrap_or_else(|| reader.spec.hostname.clone()),
        endpoint: reader.own_address(tls, port).url(),
        dirs: settings.path.as_deref().or(usual_dir).iter().map(|dir| reader.command.resolve(dir)).collect(),
        advertised_hosts: cluster.map(|address| address.host).into_iter().collect(),
        loopback_ports: ports.filter(|_| listens.as_ref().is_none_or(listens_on_loopback)).collect(),
        peers: list_joins(&settings).map(|address| address.host).collect(),
        bootstraps_alone: (setup.bootstraps_alone || settings.storage.is_some())
            .then_some(setup.bootstraps_alone),
        ..ContainedServer::default()
    })
}

/// `VAULT_TOKEN` in a server's container is for the Vault that unseals it.
pub(super) fn find_login(reader: &ServerReader<'_>, server: &ContainedServer) -> ServerLogin {
    let settings = read_settings(reader);
    let listener = choose_listener(&settings)
        .map(|(_, listener)| listener.clone())
        .filter(|listener| listener.uses_tls)
        .unwrap_or_default();
    let of_client =
        ["VAULT_CACERT", "BAO_CACERT"].into_iter().filter_map(|name| reader.var(name)).map(str::to_owned);
    let of_joins = settings.joins.into_iter().filter_map(|join| join.ca_file);
    let files = ServerTls {
        certificate: listener.cert_file,
        client_ca: listener.client_ca_file,
        other_files: listener.key_file.into_iter().chain(of_client).chain(of_joins).collect(),
    };
    ServerLogin { tls: find_client_files(reader, &files, &server.endpoint), auth: None }
}
