use super::discovery::{Settings, bootstraps_alone, choose_endpoint};
use crate::address::Address;
use crate::discovery::contained::credentials::{ServerLogin, ServerTls, find_client_files};
use crate::discovery::contained::{ContainedServer, ServerReader, keep_literal, listens_on_loopback};
use crate::error::{ErrorChain, bail};
use crate::format::consul::{merge_settings, parse_settings};
use crate::target::{Auth, Secret};
use std::collections::BTreeMap;
use std::path::Path;

/// What the entry script of HashiCorp's image adds to the arguments.
const IMAGE_CONFIG_DIR: &str = "/consul/config";
const IMAGE_DATA_DIR: &str = "/consul/data";

const BITNAMI_VOLUME: &str = "/bitnami/consul";

/// RPC, and gossip in the LAN and the WAN.
const SERVER_PORTS: [(&str, i64); 3] =
    [("ports.server", 8300), ("ports.serf_lan", 8301), ("ports.serf_wan", 8302)];

fn read_settings(reader: &ServerReader<'_>) -> Settings {
    let command = &reader.command;
    let dirs = std::iter::once(IMAGE_CONFIG_DIR).chain(command.flags("config-dir"));
    let is_known = |path: &&Path| path.extension().is_some_and(|end| end == "json" || end == "hcl");
    let files = dirs.flat_map(|dir| reader.list_dir(dir)).filter(is_known);
    let files = files.chain(command.flags("config-file").into_iter().map(Path::new));
    let texts = files.filter_map(|path| reader.read_text(path));
    let given = reader.var("CONSUL_LOCAL_CONFIG").into_iter().chain(command.flags("hcl")).map(str::to_owned);
    let mut settings = BTreeMap::new();
    texts.chain(given).for_each(|text| merge_settings(&mut settings, parse_settings(&text)));
    Settings(settings)
}

pub(super) fn describe_server(reader: &ServerReader<'_>) -> Result<ContainedServer, ErrorChain> {
    let settings = read_settings(reader);
    let command = &reader.command;
    let value = |flag: &str, key: &str| command.flag(flag).map(str::to_owned).or_else(|| settings.text(key));
    // The files may be out of reach, or be written by a script.
    let has_server_port = settings.0.is_empty() && reader.find_port(&["server", "rpc-server"]).is_some();
    let is_server = command.has_switch("server")
        || command.has_switch("dev")
        || settings.is_true("server")
        || reader
            .var("CONSUL_AGENT_MODE")
            .map_or(reader.var("CONSUL_BOOTSTRAP_EXPECT").is_some(), |mode| mode == "server")
        || has_server_port;
    if !is_server {
        bail!("it is a client agent, not a server");
    }
    let listens = Address::parse(&choose_endpoint(command, &settings)?, false, 8500)?;
    if listens.is_socket() {
        bail!("its HTTP API is only on {}", listens.url());
    }
    let is_everywhere = |address: Option<String>| {
        address.is_none_or(|text| {
            text.split_whitespace()
                .any(|one| Address::parse(one, false, 1).is_ok_and(|at| listens_on_loopback(&at)))
        })
    };
    let mut ports = Vec::new();
    if is_everywhere(value("client", "client_addr"))
        && settings.0.keys().all(|key| !key.starts_with("addresses."))
    {
        let others =
            ["ports.https", "ports.grpc", "ports.grpc_tls"].iter().filter_map(|key| settings.number(key));
        ports.extend(others.chain([listens.port.into(), 8501, 8502, 8503]));
    }
    if is_everywhere(value("bind", "bind_addr")) && reader.var("CONSUL_BIND_INTERFACE").is_none() {
        ports.extend(SERVER_PORTS.map(|(key, default)| settings.number(key).unwrap_or(default)));
    }
    let usual_dir =
        [BITNAMI_VOLUME, IMAGE_DATA_DIR].into_iter().find(|dir| reader.is_mounted(dir)).map(str::to_owned);
    let name = value("node", "node_name").or_else(|| reader.var("CONSUL_NODE_NAME").map(str::to_owned));
    let joins = settings.text("retry_join[]").unwrap_or_default();
    let joins = joins.lines().chain(command.flags("retry-join")).chain(command.flags("join"));
    Ok(ContainedServer {
        name: name.and_then(keep_literal).unwrap_or_else(|| reader.spec.hostname.clone()),
        endpoint: reader.own_address(listens.tls, listens.port).url(),
        dirs: value("data-dir", "data_dir").or(usual_dir).iter().map(|dir| command.resolve(dir)).collect(),
        loopback_ports: ports.into_iter().filter_map(|port| port.try_into().ok()).collect(),
        peers: joins.filter_map(|join| Some(Address::parse(join, false, 8301).ok()?.host)).collect(),
        // An entry script can add the option, so its absence proves nothing.
        bootstraps_alone: bootstraps_alone(command, &settings).then_some(true),
        ..ContainedServer::default()
    })
}

pub(super) fn find_login(reader: &ServerReader<'_>, server: &ContainedServer) -> ServerLogin {
    let settings = read_settings(reader);
    let file = |key: &str| {
        [format!("tls.https.{key}"), format!("tls.defaults.{key}"), key.to_owned()]
            .iter()
            .find_map(|place| settings.text(place))
    };
    let in_settings = ["acl.tokens.initial_management", "acl.tokens.master", "acl_master_token"];
    let token = reader
        .find_secret("CONSUL_HTTP_TOKEN")
        .or_else(|| in_settings.iter().find_map(|key| settings.text(key).and_then(keep_literal)));
    let files = ServerTls {
        certificate: file("cert_file"),
        client_ca: file("ca_file"),
        other_files: file("key_file")
            .into_iter()
            .chain(reader.var("CONSUL_CACERT").map(str::to_owned))
            .collect(),
    };
    ServerLogin {
        tls: find_client_files(reader, &files, &server.endpoint),
        auth: token.map(|token| Auth::Token { token: Secret::new(token.trim()), file: None }),
    }
}
