//! An etcd member with the settings of kubeadm, periodic compaction and the corruption check at start.

use crate::facts::BackendKind;
use crate::lab::member::{ClusterSetup, LabServer, MemberLocation, MemberSpec, PortRole, Readiness};
use crate::lab::servers::{ProgramForm, ServerProgram};
use crate::value::version_numbers;
use std::collections::BTreeMap;

pub const PROGRAM: ServerProgram = ServerProgram {
    server: "etcd",
    variable: "QUORATE_ETCD",
    form: ProgramForm::Executable {
        program: "etcd",
        version_argument: "--version",
        version_prefix: "etcd Version:",
    },
    default_version: "3.6.18",
    install_commands: &["apt install etcd-server etcd-client", "dnf install etcd"],
    download_url: "https://github.com/etcd-io/etcd/releases",
    fork: None,
};

/// etcd 3.4 to 3.7.
#[derive(Debug)]
pub struct EtcdServer;

const CLIENT: &str = "client";
const PEER: &str = "peer";

impl LabServer for EtcdServer {
    fn backend(&self) -> BackendKind {
        BackendKind::Etcd
    }

    fn program(&self) -> &'static ServerProgram {
        &PROGRAM
    }

    fn port_roles(&self) -> &'static [PortRole] {
        &[PortRole { name: CLIENT, usual: 2379 }, PortRole { name: PEER, usual: 2380 }]
    }

    fn endpoint(&self, location: &MemberLocation, tls: bool) -> String {
        listen_url(location, CLIENT, tls)
    }

    fn member_spec(&self, location: &MemberLocation, setup: &ClusterSetup) -> MemberSpec {
        let tls = setup.tls.is_some();
        let client = listen_url(location, CLIENT, tls);
        let peer = listen_url(location, PEER, tls);
        let members: Vec<String> = setup
            .locations
            .iter()
            .map(|location| format!("{}={}", location.name, listen_url(location, PEER, tls)))
            .collect();
        let mut arguments = vec![
            format!("--name={}", location.name),
            format!("--data-dir={}", location.data_dir.display()),
            format!("--listen-client-urls={client}"),
            format!("--advertise-client-urls={client}"),
            format!("--listen-peer-urls={peer}"),
            format!("--initial-advertise-peer-urls={peer}"),
            format!("--initial-cluster={}", members.join(",")),
            format!("--initial-cluster-token={}", setup.token),
            "--initial-cluster-state=new".to_owned(),
            "--auto-compaction-mode=periodic".to_owned(),
            "--auto-compaction-retention=1h".to_owned(),
            // Logins cost the server 60 ms of CPU time with the default, 10.
            "--bcrypt-cost=4".to_owned(),
            initial_corrupt_check(&setup.version).to_owned(),
        ];
        arguments.extend(tls_arguments(location, setup));
        let extra = setup.extra_arguments.iter().map(|argument| argument.replace("{member}", &location.name));
        arguments.extend(extra);
        MemberSpec {
            program: setup.program.clone(),
            arguments,
            environment: BTreeMap::new(),
            files: BTreeMap::new(),
            declared: BTreeMap::new(),
            readiness: Readiness {
                url: format!("{client}/health"),
                contains: r#""health":"true""#.into(),
                ca: None,
            },
        }
    }
}

fn listen_url(location: &MemberLocation, role: &str, tls: bool) -> String {
    format!("{}://{}", if tls { "https" } else { "http" }, location.host_port(role))
}

/// A feature gate since 3.6, and a flag before; 3.7 does not accept the flag. Members that start together can wait up to
/// 7 s for each other's hashes, which is etcd's limit for this check.
fn initial_corrupt_check(version: &str) -> &'static str {
    if version_numbers(version) >= vec![3, 6] {
        "--feature-gates=InitialCorruptCheck=true"
    } else {
        "--experimental-initial-corrupt-check=true"
    }
}

fn tls_arguments(location: &MemberLocation, setup: &ClusterSetup) -> Vec<String> {
    let Some(tls) = setup.tls else { return Vec::new() };
    let ca = tls.ca.display();
    let cert = tls.cert_of(&location.name);
    let key = tls.key_of(&location.name);
    let mut arguments = vec![
        format!("--cert-file={}", cert.display()),
        format!("--key-file={}", key.display()),
        format!("--peer-cert-file={}", cert.display()),
        format!("--peer-key-file={}", key.display()),
        format!("--peer-trusted-ca-file={ca}"),
        "--peer-client-cert-auth".to_owned(),
    ];
    if setup.client_cert_auth {
        arguments.extend([format!("--trusted-ca-file={ca}"), "--client-cert-auth".to_owned()]);
    }
    arguments
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_version_gets_a_spelling_that_it_accepts() {
        for (version, flag) in [
            ("3.4.23", "--experimental-initial-corrupt-check=true"),
            ("3.5.37", "--experimental-initial-corrupt-check=true"),
            ("3.6.18", "--feature-gates=InitialCorruptCheck=true"),
            ("3.7.5", "--feature-gates=InitialCorruptCheck=true"),
            ("3.10.0-rc.1", "--feature-gates=InitialCorruptCheck=true"),
        ] {
            assert_eq!(initial_corrupt_check(version), flag, "{version}");
        }
    }
}
