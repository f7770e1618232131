//! A Kubernetes API server that stores its objects in the etcd of a lab. It is one more process of the lab, beside its members.

use super::home::LabHome;
use super::member::{MemberSpec, Readiness};
use super::ready::{StartProgress, wait_until_ready};
use super::servers::{ProgramForm, ServerProgram};
use super::state::{Lab, LabMember, MemberState};
use super::up::{ports_in_use, start_members, write_files};
use super::{LabError, io_error, ports};
use crate::private;
use crate::transport::Deadline;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

const NAME: &str = "apiserver";

const PROGRAM: ServerProgram = ServerProgram {
    server: "kube-apiserver",
    variable: "QUORATE_KUBE_APISERVER",
    form: ProgramForm::Executable {
        program: "kube-apiserver",
        version_argument: "--version",
        version_prefix: "Kubernetes",
    },
    default_version: "1.34.3",
    install_commands: &[],
    download_url: "https://kubernetes.io/releases/download/",
    fork: None,
};

/// The length of the token of the user `admin`. The server listens on the loopback interface only.
const TOKEN_BYTES: usize = 16;

const KUBECONFIG: &str = "kubeconfig";
const TOKENS: &str = "tokens.csv";
const SIGNING_KEY: &str = "service-accounts.key";
const PUBLIC_KEY: &str = "service-accounts.pub";

pub(super) fn find_program(home: &LabHome<'_>) -> Result<PathBuf, LabError> {
    Ok(home.server_search().find_server(&PROGRAM, None)?.path)
}

impl LabMember {
    pub fn is_api_server(&self) -> bool {
        self.name == NAME
    }
}

impl Lab {
    /// The file with which `kubectl` reaches the API server; `None` without one.
    pub fn kubeconfig(&self) -> Option<PathBuf> {
        self.members.iter().any(LabMember::is_api_server).then(|| self.dir.join(NAME).join(KUBECONFIG))
    }
}

/// Starts it, and waits until it answers.
pub(super) async fn start_api_server(
    lab: &mut Lab,
    program: PathBuf,
    home: &LabHome<'_>,
    deadline: Deadline,
    on_progress: &mut dyn FnMut(StartProgress),
) -> Result<(), LabError> {
    let reserved = ports::reserve_ports(1, &ports::port_range(home.env)?, &ports_in_use(home)?)?;
    let dir = lab.dir.join(NAME);
    let endpoint = format!("https://127.0.0.1:{}", reserved.ports[0]);
    let member = LabMember {
        name: NAME.to_owned(),
        state: MemberState::Starting,
        pid: None,
        started_ticks: None,
        address: "127.0.0.1".to_owned(),
        ports: BTreeMap::from([("client".to_owned(), reserved.ports[0])]),
        namespace: None,
        data_dir: dir.join("data"),
        log: dir.join("server.log"),
        spec: describe_server(lab, program, &dir, &endpoint)?,
        endpoint,
    };
    lab.members.push(member);
    // Before any of its files, so that `down` can remove everything.
    lab.write()?;
    private::create_private_dir(&dir.join("data")).map_err(io_error("cannot create", &dir))?;
    write_files(&lab.members[lab.members.len() - 1..])?;
    drop(reserved);
    let names = [NAME.to_owned()];
    start_members(lab, &names, home)?;
    wait_until_ready(lab, &names, deadline, on_progress).await
}

fn describe_server(lab: &Lab, program: PathBuf, dir: &Path, endpoint: &str) -> Result<MemberSpec, LabError> {
    let file = |name: &str| dir.join(name).display().to_string();
    let port = endpoint.rsplit(':').next().unwrap_or_default();
    let mut arguments = vec![
        format!("--etcd-servers={}", lab.endpoints().join(",")),
        "--bind-address=127.0.0.1".to_owned(),
        // Written to the list of API servers, which must not name the loopback interface.
        "--advertise-address=192.0.2.1".to_owned(),
        format!("--secure-port={port}"),
        format!("--cert-dir={}", file("data")),
        format!("--token-auth-file={}", file(TOKENS)),
        format!("--service-account-key-file={}", file(PUBLIC_KEY)),
        format!("--service-account-signing-key-file={}", file(SIGNING_KEY)),
        "--service-account-issuer=https://kubernetes.default.svc".to_owned(),
        "--service-cluster-ip-range=10.0.0.0/24".to_owned(),
        "--authorization-mode=RBAC".to_owned(),
    ];
    if let Some(tls) = &lab.tls {
        arguments.extend([
            format!("--etcd-cafile={}", tls.ca.display()),
            format!("--etcd-certfile={}", tls.cert.display()),
            format!("--etcd-keyfile={}", tls.key.display()),
        ]);
    }
    let certificate = dir.join("data/apiserver.crt");
    let token = crate::value::format_hex(&super::random_bytes::<TOKEN_BYTES>()?);
    let pair = super::certificates::generate_key()?;
    let files = BTreeMap::from([
        (PathBuf::from(KUBECONFIG), kubeconfig_text(endpoint, &certificate, &token)),
        (PathBuf::from(TOKENS), format!("{token},admin,admin,\"system:masters\"\n")),
        (PathBuf::from(SIGNING_KEY), pair.serialize_pem()),
        (PathBuf::from(PUBLIC_KEY), pair.public_key_pem()),
    ]);
    Ok(MemberSpec {
        program,
        arguments,
        environment: BTreeMap::new(),
        files,
        declared: BTreeMap::new(),
        readiness: Readiness {
            url: format!("{endpoint}/readyz"),
            contains: "ok".to_owned(),
            ca: Some(certificate),
        },
    })
}

/// JSON is YAML too.
fn kubeconfig_text(endpoint: &str, certificate: &Path, token: &str) -> String {
    let config = serde_json::json!({
        "apiVersion": "v1", "kind": "Config", "current-context": "lab",
        "clusters": [{"name": "lab", "cluster": {"server": endpoint, "certificate-authority": certificate}}],
        "users": [{"name": "admin", "user": {"token": token}}],
        "contexts": [{"name": "lab", "context": {"cluster": "lab", "user": "admin"}}],
    });
    format!("{config:#}\n")
}
