use super::client::parse::{parse_member_list, parse_settings};
use super::discovery::{config_paths, is_server, read_properties};
use crate::address::Address;
use crate::discovery::contained::credentials::{
    ServerLogin, ServerTls, choose_server_name, find_client_files,
};
use crate::discovery::contained::{ContainedServer, ServerReader, keep_literal, listens_on_loopback};
use crate::format::java::jaas::parse_jaas;
use crate::format::java::properties::decode_properties;
use crate::port_probe::certificate::parse_certificate;
use crate::target::{Auth, Secret, TlsFiles};
use crate::transport::four_letter::format_server_url;
use crate::transport::tls_files::{TlsReader, read_tls_file};
use std::collections::BTreeMap;
use std::path::PathBuf;

/// Java itself and the start scripts take options from them. A later one wins.
const JVM_VARIABLES: [&str; 5] =
    ["JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "SERVER_JVMFLAGS", "JVMFLAGS", "KAFKA_OPTS"];

/// Where the images of Apache, Bitnami and Confluent have their configuration.
const IMAGE_CONFIGS: [&str; 3] =
    ["/conf/zoo.cfg", "/opt/bitnami/zookeeper/conf/zoo.cfg", "/etc/kafka/zookeeper.properties"];

/// Settings, and the variables from which those images write them.
const VARIABLES: [(&str, &[&str]); 11] = [
    ("clientPort", &["ZOO_PORT_NUMBER", "ZOO_PORT", "ZOOKEEPER_CLIENT_PORT"]),
    ("secureClientPort", &["ZOO_TLS_PORT_NUMBER", "ZOOKEEPER_SECURE_CLIENT_PORT"]),
    ("dataDir", &["ZOO_DATA_DIR", "ZOOKEEPER_DATA_DIR"]),
    ("dataLogDir", &["ZOO_DATA_LOG_DIR", "ZOOKEEPER_DATA_LOG_DIR"]),
    ("admin.serverPort", &["ZOO_ADMIN_SERVER_PORT_NUMBER", "ZOOKEEPER_ADMIN_SERVER_PORT"]),
    ("metricsProvider.httpPort", &["ZOO_PROMETHEUS_METRICS_PORT_NUMBER"]),
    ("myid", &["ZOO_MY_ID", "ZOO_SERVER_ID", "ZOOKEEPER_SERVER_ID"]),
    ("ssl.keyStore.location", &["ZOO_TLS_CLIENT_KEYSTORE_FILE", "ZOOKEEPER_SSL_KEYSTORE_LOCATION"]),
    ("ssl.keyStore.password", &["ZOO_TLS_CLIENT_KEYSTORE_PASSWORD", "ZOOKEEPER_SSL_KEYSTORE_PASSWORD"]),
    ("ssl.trustStore.location", &["ZOO_TLS_CLIENT_TRUSTSTORE_FILE", "ZOOKEEPER_SSL_TRUSTSTORE_LOCATION"]),
    ("ssl.trustStore.password", &["ZOO_TLS_CLIENT_TRUSTSTORE_PASSWORD", "ZOOKEEPER_SSL_TRUSTSTORE_PASSWORD"]),
];

/// By a part of the image's name: its data directory, and that of its log.
const IMAGE_DIRS: [(&str, &[&str]); 3] = [
    ("bitnami", &["/bitnami/zookeeper/data"]),
    ("cp-zookeeper", &["/var/lib/zookeeper/data", "/var/lib/zookeeper/log"]),
    ("library/zookeeper:", &["/data", "/datalog"]),
];

/// Strimzi's start script, and the settings that it writes. Its plain port is only on the loopback of the pod.
const STRIMZI: (&str, [(&str, &str); 2]) =
    ("/opt/kafka/zookeeper_run.sh", [("secureClientPort", "2181"), ("dataDir", "/var/lib/zookeeper/data")]);

/// Later sources count more: variables, what a script writes, the file.
fn read_settings(reader: &ServerReader<'_>) -> BTreeMap<String, String> {
    let from_variable = |(key, names): &(&str, &[&str])| {
        Some(((*key).to_owned(), names.iter().find_map(|name| reader.find_secret(name))?))
    };
    let mut settings: BTreeMap<String, String> = VARIABLES.iter().filter_map(from_variable).collect();
    let (script, written) = STRIMZI;
    if reader.spec.has_word(&[script]) {
        settings.extend(written.map(|(key, value)| (key.to_owned(), value.to_owned())));
    }
    let lists = ["ZOO_CFG_EXTRA", "ZOO_SERVERS"].into_iter().filter_map(|name| reader.var(name));
    let words =
        reader.spec.command.argv.iter().map(String::as_str).chain(lists).flat_map(str::split_whitespace);
    for (key, value) in words.filter_map(|word| word.trim_matches(['"', '\'']).split_once('=')) {
        settings.extend(keep_literal(value).map(|value| (key.to_owned(), value.to_owned())));
    }
    let flags = JVM_VARIABLES.into_iter().filter_map(|name| reader.var(name)).flat_map(str::split_whitespace);
    let of_variables = flags.filter_map(|word| word.strip_prefix("-D")?.split_once('='));
    let properties = of_variables
        .map(|(key, value)| (key.to_owned(), value.to_owned()))
        .chain(read_properties(&reader.command));
    settings.extend(
        properties.filter_map(|(key, value)| Some((key.strip_prefix("zookeeper.")?.to_owned(), value))),
    );
    let named = if is_server(&reader.command) { config_paths(&reader.command) } else { Vec::new() };
    let mut paths = named.into_iter().chain(IMAGE_CONFIGS.map(PathBuf::from));
    settings.extend(
        paths
            .find_map(|path| reader.read_file(path))
            .into_iter()
            .flat_map(|bytes| parse_settings(&decode_properties(bytes))),
    );
    settings
}

fn find_image_dirs(image: &str) -> &'static [&'static str] {
    let image = if image.contains('/') { image.to_owned() } else { format!("library/{image}") } + ":";
    IMAGE_DIRS.iter().find(|(part, _)| image.contains(part)).map_or(&[], |(_, dirs)| dirs)
}

pub(super) fn describe_server(reader: &ServerReader<'_>) -> ContainedServer {
    let settings = read_settings(reader);
    let port =
        |key: &str| settings.get(key).and_then(|port| port.parse::<u16>().ok()).filter(|port| *port != 0);
    let declared = reader.find_port(&["client", "tcp-client", "clients"]);
    // The port without TLS needs no certificate. Bitnami's chart declares only those that it opens.
    let has_only_secure = declared.is_none() && reader.find_port(&["client-tls", "tcp-client-tls"]).is_some();
    let (tls, client_port) =
        match (port("clientPort").filter(|_| !has_only_secure).or(declared), port("secureClientPort")) {
            (None, Some(secure)) => (true, secure),
            (plain, _) => (false, plain.unwrap_or(2181)),
        };
    let bound = settings.get(if tls { "secureClientPortAddress" } else { "clientPortAddress" });
    let is_everywhere =
        bound.is_none_or(|host| Address::parse(host, false, 1).is_ok_and(|at| listens_on_loopback(&at)));
    let [admin, metrics] = ["admin.serverPort", "metricsProvider.httpPort"].map(port);
    let lines: String = settings
        .iter()
        .filter(|(key, _)| key.starts_with("server."))
        .map(|(key, value)| format!("{key}={value}\n"))
        .collect();
    let servers = parse_member_list(&lines).unwrap_or_default().servers;
    let hosts = servers.values().filter_map(|server| Address::parse(&server.quorum, false, 2888).ok());
    let usual = find_image_dirs(&reader.spec.image);
    let dir = |key: &str, at: usize| settings.get(key).map(String::as_str).or(usual.get(at).copied());
    let dirs =
        dir("dataDir", 0).map(|data| [Some(data), dir("dataLogDir", 1)]).into_iter().flatten().flatten();
    ContainedServer {
        name: settings.get("myid").map_or_else(|| reader.spec.hostname.clone(), |id| format!("server.{id}")),
        endpoint: format_server_url(&reader.own_address(tls, client_port)),
        metrics: metrics.map(|port| reader.own_address(false, port).url()),
        admin: admin.map(|port| reader.own_address(false, port).url()),
        dirs: dirs.map(|dir| reader.command.resolve(dir)).collect(),
        loopback_ports: [admin.unwrap_or(8080), metrics.unwrap_or(7000)]
            .into_iter()
            .chain(is_everywhere.then_some(client_port))
            .collect(),
        peers: hosts.filter(|at| !listens_on_loopback(at)).map(|at| at.host).collect(),
        ..ContainedServer::default()
    }
}

pub(super) fn find_login(reader: &ServerReader<'_>, server: &ContainedServer) -> ServerLogin {
    let has_tls = server.endpoint.starts_with("zk+tls://");
    let tls = has_tls.then(|| {
        find_stores(reader, &server.endpoint)
            .unwrap_or_else(|| find_client_files(reader, &ServerTls::default(), &server.endpoint))
    });
    ServerLogin { tls: tls.unwrap_or_default(), auth: find_account(reader) }
}

/// The server's own stores, unless a script makes them when the pod starts.
fn find_stores(reader: &ServerReader<'_>, endpoint: &str) -> Option<TlsFiles> {
    let settings = read_settings(reader);
    let mut files = TlsFiles::default();
    let mut add = |store: &str| {
        let path = settings.get(&format!("ssl.{store}.location"))?;
        let name = files.in_memory.insert(reader.name_file(path), reader.read_file(path)?);
        let in_file = || reader.read_text(settings.get(&format!("ssl.{store}.passwordPath"))?);
        let password = in_file().or_else(|| settings.get(&format!("ssl.{store}.password")).cloned());
        Some((
            name,
            password.map(|password| {
                files.in_memory.insert(reader.name_file(format!("ssl.{store}.password")), password.as_bytes())
            }),
        ))
    };
    // Both are asked for, so that both are fetched if they are missed.
    let (cert, keystore_password) = add("keyStore").unzip();
    let (ca, truststore_password) = add("trustStore")?;
    let files = TlsFiles {
        ca: Some(ca),
        truststore_password,
        cert,
        keystore_password: keystore_password.flatten(),
        ..files
    };
    let own = TlsReader { files: &files, read: &read_tls_file }
        .read_leaf()
        .and_then(|der| parse_certificate(&der).ok());
    Some(TlsFiles { server_name: own.and_then(|own| choose_server_name(&own, endpoint)), ..files })
}

/// The account in Bitnami's variables, or else in the section `Client` of a JAAS file.
fn find_account(reader: &ServerReader<'_>) -> Option<Auth> {
    let to_auth = |user: &str, password: &str| Auth::Sasl {
        user: user.to_owned(),
        password: Secret::new(password),
        file: reader.name_file("JAAS"),
    };
    if let Some((user, password)) =
        reader.var("ZOO_CLIENT_USER").zip(reader.find_secret("ZOO_CLIENT_PASSWORD"))
    {
        return Some(to_auth(user, &password));
    }
    let mut words = reader
        .command
        .argv
        .iter()
        .chain(reader.command.env.values())
        .flat_map(|text| text.split_whitespace());
    let path = words.find_map(|word| word.strip_prefix("-Djava.security.auth.login.config="))?;
    let modules = parse_jaas(&reader.read_text(path)?)?;
    let client = modules.iter().find(|module| module.section == "Client")?;
    Some(to_auth(client.options.get("username")?, client.options.get("password")?))
}
