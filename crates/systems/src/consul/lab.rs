//! A Consul server with the settings recommended for production, without calls to the internet. Dead servers stay in the
//! membership until they are removed.

use crate::facts::BackendKind;
use crate::format::base64::encode_base64;
use crate::lab::member::{ClusterSetup, LabServer, MemberLocation, MemberSpec, PortRole, Readiness};
use crate::lab::servers::{ProgramForm, ServerProgram};
use crate::value::{format_hex, version_numbers};
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub const PROGRAM: ServerProgram = ServerProgram {
    server: "consul",
    variable: "QUORATE_CONSUL",
    form: ProgramForm::Executable {
        program: "consul",
        version_argument: "version",
        version_prefix: "Consul",
    },
    default_version: "1.14.11",
    install_commands: &[],
    download_url: "https://releases.hashicorp.com/consul/",
    fork: None,
};

/// Consul 1.12 and later: older versions have no `tls` stanza.
#[derive(Debug)]
pub struct ConsulServer;

const HTTP: &str = "http";
const HTTPS: &str = "https";
const RPC: &str = "server";
const GOSSIP: &str = "serf-lan";

/// The name in every server's certificate that `verify_server_hostname` requires.
const SERVER_NAME: &str = "server.dc1.consul";

/// Name of the configuration file in the member's directory.
const CONFIG: &str = "consul.json";

impl LabServer for ConsulServer {
    fn backend(&self) -> BackendKind {
        BackendKind::Consul
    }

    fn program(&self) -> &'static ServerProgram {
        &PROGRAM
    }

    fn port_roles(&self) -> &'static [PortRole] {
        &[
            PortRole { name: HTTP, usual: 8500 },
            PortRole { name: HTTPS, usual: 8501 },
            PortRole { name: RPC, usual: 8300 },
            PortRole { name: GOSSIP, usual: 8301 },
        ]
    }

    fn endpoint(&self, location: &MemberLocation, tls: bool) -> String {
        if tls {
            format!("https://{}", location.host_port(HTTPS))
        } else {
            format!("http://{}", location.host_port(HTTP))
        }
    }

    fn certificate_names(&self) -> &'static [&'static str] {
        &[SERVER_NAME]
    }

    /// With TLS, the lab also uses ACLs. This is their first token.
    fn client_token(&self, setup: &ClusterSetup) -> Option<String> {
        setup.tls.map(|_| format_uuid(setup.secret))
    }

    fn member_spec(&self, location: &MemberLocation, setup: &ClusterSetup) -> MemberSpec {
        let mut config = base_config(location, setup);
        if let Value::Object(settings) = &mut config {
            settings.extend(security_config(self, location, setup));
        }
        let file = location.member_dir().join(CONFIG);
        let mut arguments = vec!["agent".to_owned(), format!("-config-file={}", file.display())];
        arguments.extend(setup.extra_arguments.iter().cloned());
        MemberSpec {
            program: setup.program.clone(),
            arguments,
            environment: BTreeMap::new(),
            declared: BTreeMap::new(),
            files: BTreeMap::from([(CONFIG.into(), format!("{config:#}\n"))]),
            readiness: readiness_check(self.endpoint(location, setup.tls.is_some()), location, setup),
        }
    }
}

/// Checks an entry that was replicated through the log to this server's own state.
fn readiness_check(endpoint: String, location: &MemberLocation, setup: &ClusterSetup) -> Readiness {
    match setup.tls {
        None => Readiness {
            url: format!("{endpoint}/v1/catalog/nodes?stale"),
            contains: format!(r#""Node":"{}""#, location.name),
            ca: None,
        },
        // Readable without a token, and created after the first token.
        Some(_) => Readiness {
            url: format!("{endpoint}/v1/connect/ca/roots?stale"),
            contains: r#""Active":true"#.into(),
            ca: None,
        },
    }
}

fn base_config(location: &MemberLocation, setup: &ClusterSetup) -> Value {
    let others = setup.locations.iter().filter(|other| other.name != location.name);
    json!({
        "node_name": location.name,
        "server": true,
        "data_dir": location.data_dir,
        "bind_addr": location.address,
        "client_addr": location.address,
        "bootstrap_expect": setup.locations.len(),
        "retry_join": others.map(|other| other.host_port(GOSSIP)).collect::<Vec<_>>(),
        "retry_interval": "1s",
        "ports": port_config(location, setup),
        // What HashiCorp recommends for production; the default of 5 is for small machines.
        "performance": { "raft_multiplier": 1 },
        // A lost server stays a voter, so that the broken cluster can be examined. By default, autopilot removes it
        // within seconds.
        "autopilot": { "min_quorum": setup.locations.len() },
        // A stopped server will return.
        "leave_on_terminate": false,
        "disable_update_check": true,
    })
}

fn port_config(location: &MemberLocation, setup: &ClusterSetup) -> Value {
    let port = |role: &str| location.ports.get(role).copied().unwrap_or_default();
    let (http, https) =
        if setup.tls.is_some() { (json!(-1), json!(port(HTTPS))) } else { (json!(port(HTTP)), json!(-1)) };
    let mut ports = json!({
        "http": http, "https": https, "server": port(RPC), "serf_lan": port(GOSSIP),
        "serf_wan": -1, "dns": -1, "grpc": -1,
    });
    if version_numbers(&setup.version) >= vec![1, 14] {
        ports["grpc_tls"] = json!(-1);
    }
    ports
}

/// TLS for all connections, encrypted gossip, and ACLs that deny by default.
fn security_config(
    server: &ConsulServer,
    location: &MemberLocation,
    setup: &ClusterSetup,
) -> serde_json::Map<String, Value> {
    let Some(tls) = setup.tls else { return serde_json::Map::new() };
    let token = server.client_token(setup);
    let settings = json!({
        "tls": {
            "defaults": {
                "ca_file": tls.ca,
                "cert_file": tls.cert_of(&location.name),
                "key_file": tls.key_of(&location.name),
                "verify_incoming": true,
                "verify_outgoing": true,
            },
            "https": { "verify_incoming": setup.client_cert_auth },
            "internal_rpc": { "verify_server_hostname": true },
        },
        // Connect is on by default since Consul 1.14.
        "connect": { "enabled": true },
        // 16 bytes select AES-128.
        "encrypt": encode_base64(&setup.secret[16..]),
        "acl": {
            "enabled": true,
            "default_policy": "deny",
            "tokens": { "initial_management": token, "agent": token },
        },
    });
    match settings {
        Value::Object(settings) => settings,
        _ => serde_json::Map::new(),
    }
}

/// The first 16 bytes as a UUID: the format of Consul's tokens.
fn format_uuid(secret: &[u8; 32]) -> String {
    let hex = format_hex(&secret[..16]);
    format!("{}-{}-{}-{}-{}", &hex[..8], &hex[8..12], &hex[12..16], &hex[16..20], &hex[20..])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_has_the_form_that_consul_takes() {
        assert_eq!(format_uuid(&[0xab; 32]), "abababab-abab-abab-abab-abababababab");
    }

    #[test]
    fn a_port_that_an_old_version_does_not_know_is_not_configured() {
        let location = MemberLocation {
            name: "n1".into(),
            address: "127.0.0.1".into(),
            ports: BTreeMap::from([(HTTP.into(), 8500)]),
            data_dir: "/lab/n1/data".into(),
        };
        let locations = [location.clone()];
        let of = |version: &str| {
            let setup = ClusterSetup {
                program: "consul".into(),
                version: version.into(),
                token: "t".into(),
                secret: &[7; 32],
                locations: &locations,
                tls: None,
                client_cert_auth: false,
                extra_arguments: &[],
            };
            port_config(&location, &setup)
        };
        assert_eq!(of("1.13.9").get("grpc_tls"), None);
        assert_eq!(of("1.14.11").get("grpc_tls"), Some(&json!(-1)));
        assert_eq!(of("1.14.11")["http"], json!(8500));
    }
}
