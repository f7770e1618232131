//! The addresses, directories and login of an etcd member in a pod or a container, from how that is started.

use super::discovery::{PAGE_ADDRESSES, Settings};
use crate::address::Address;
use crate::discovery::contained::credentials::{ServerLogin, ServerTls, find_client_files};
use crate::discovery::contained::{ContainedServer, ServerReader, keep_literal, listens_on_loopback};
use crate::target::{Auth, Secret};
use std::path::PathBuf;

/// Where Bitnami's image has its data, without a variable that says so.
const BITNAMI_VOLUME: &str = "/bitnami/etcd";

fn read_settings<'a>(reader: &'a ServerReader<'_>) -> Settings<'a> {
    let text = reader.command.etcd_setting("config-file").and_then(|path| reader.read_text(path));
    Settings { command: &reader.command, file: text.and_then(|text| serde_saphyr::from_str(&text).ok()) }
}

/// A host that only a shell could complete is kept as it is: the scheme and the port still count.
fn parse_urls(settings: &Settings<'_>, flag: &str) -> Vec<Address> {
    let parse = |url: &String| Address::parse(url.rsplit('=').next()?, false, 1).ok();
    settings
        .urls(flag)
        .iter()
        .filter_map(parse)
        .filter(|address| !address.is_socket() && address.port != 1)
        .collect()
}

pub(super) fn describe_server(reader: &ServerReader<'_>) -> ContainedServer {
    let settings = read_settings(reader);
    let urls = |flag| parse_urls(&settings, flag);
    let listens = urls("listen-client-urls");
    let advertised = urls("advertise-client-urls");
    let is_advertised = |at: &&Address| advertised.iter().any(|other| other.port == at.port);
    let (tls, port) = match listens.iter().find(is_advertised).or(listens.first()) {
        Some(address) => (address.tls, address.port),
        None => (settings.get("cert-file").is_some(), reader.find_port(&["client"]).unwrap_or(2379)),
    };
    let peer_hosts = urls("initial-advertise-peer-urls").into_iter().filter(|at| !listens_on_loopback(at));
    let advertised_hosts: Vec<String> =
        peer_hosts.filter_map(|at| keep_literal(at.host.to_ascii_lowercase())).collect();
    // A client URL can be that of a Service for all members.
    let is_own = |at: &&Address| {
        let is_named = |host: &String| {
            at.host == *host || host.ends_with(".svc") && at.host.starts_with(&format!("{host}."))
        };
        at.port == port && reader.spec.hosts.iter().chain(&advertised_hosts).any(is_named)
    };
    let own = advertised
        .iter()
        .find(is_own)
        .map_or_else(|| reader.own_address(tls, port), |at| Address { tls, ..at.clone() });
    let pages = PAGE_ADDRESSES.iter().find_map(|flag| urls(flag).into_iter().next());
    let all = ["listen-client-urls", "listen-peer-urls"].into_iter().chain(PAGE_ADDRESSES).flat_map(urls);
    let mut loopback_ports: Vec<u16> = all.filter(listens_on_loopback).map(|at| at.port).collect();
    loopback_ports.extend(listens.is_empty().then_some(port));
    let runs_itself = reader.spec.command.program() == "etcd";
    let variables = reader.command.env.iter().filter(|(name, _)| name.starts_with("ETCD_"));
    let data_dir = settings
        .get("data-dir")
        .or_else(|| reader.is_mounted(BITNAMI_VOLUME).then(|| format!("{BITNAMI_VOLUME}/data")));
    // etcd's default is in its working directory.
    let data_dir = data_dir.or_else(|| runs_itself.then(|| "default.etcd".to_owned()));
    let dirs = data_dir.map(|dir| [Some(dir), settings.get("wal-dir")]).into_iter().flatten().flatten();
    ContainedServer {
        name: settings.get("name").and_then(keep_literal).unwrap_or_else(|| reader.spec.hostname.clone()),
        metrics: pages.map(|at| Address { host: own.host.clone(), ..at }.url()),
        endpoint: own.url(),
        admin: None,
        dirs: dirs.map(|dir| reader.command.resolve(&dir)).collect::<Vec<PathBuf>>(),
        advertised_hosts,
        loopback_ports,
        peers: urls("initial-cluster").into_iter().map(|at| at.host).collect(),
        bootstraps_alone: None,
        variables: runs_itself
            .then(|| variables.map(|(name, value)| (name.clone(), value.clone())).collect()),
    }
}

pub(super) fn find_login(reader: &ServerReader<'_>, server: &ContainedServer) -> ServerLogin {
    let settings = read_settings(reader);
    let (user, given) = match reader.var("ETCDCTL_USER") {
        Some(user) => {
            user.split_once(':').map_or((user, None), |(user, password)| (user, Some(password.to_owned())))
        }
        None => ("root", reader.find_secret("ETCD_ROOT_PASSWORD")),
    };
    let password = given.or_else(|| reader.find_secret("ETCDCTL_PASSWORD"));
    let files = ServerTls {
        certificate: settings.get("cert-file"),
        client_ca: settings.get("trusted-ca-file"),
        other_files: ["ETCDCTL_CACERT", "ETCDCTL_CERT", "ETCDCTL_KEY"]
            .iter()
            .filter_map(|name| reader.var(name).map(str::to_owned))
            .chain(settings.get("key-file"))
            .collect(),
    };
    ServerLogin {
        tls: find_client_files(reader, &files, &server.endpoint),
        auth: password.map(|password| Auth::Password {
            user: user.to_owned(),
            password: Secret::new(password),
            file: None,
        }),
    }
}
