//! The description of a system's members: all that the lab needs to run them.

use super::servers::ServerProgram;
use super::state::{Lab, LabMember, TlsPaths};
use crate::backend::LocalBoxFuture;
use crate::facts::{BackendKind, Trouble};
use crate::transport::Deadline;
use crate::transport::http::HttpClient;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// A system that the lab can run.
pub trait LabServer: Sync {
    fn backend(&self) -> BackendKind;

    fn program(&self) -> &'static ServerProgram;

    /// The ports on which each member listens.
    fn port_roles(&self) -> &'static [PortRole];

    /// The URL that clients use.
    fn endpoint(&self, location: &MemberLocation, tls: bool) -> String;

    /// Additional DNS names in the certificate of each member.
    fn certificate_names(&self) -> &'static [&'static str] {
        &[]
    }

    /// The token for clients, if the members require one. The lab stores it in a file.
    fn client_token(&self, _: &ClusterSetup) -> Option<String> {
        None
    }

    /// How to run a member, and how to check that it is ready.
    fn member_spec(&self, location: &MemberLocation, setup: &ClusterSetup) -> MemberSpec;

    /// What an operator has to do before a member that runs is ready. It is repeated until it succeeds.
    fn activate<'a>(
        &self,
        _: &'a Lab,
        _: &'a LabMember,
        _: &'a HttpClient,
        _: Deadline,
    ) -> LocalBoxFuture<'a, Result<(), Trouble>> {
        Box::pin(async { Ok(()) })
    }

    /// Does only the part of `activate` that a key holder does.
    fn unseal<'a>(
        &self,
        _: &'a Lab,
        _: &'a LabMember,
        _: &'a HttpClient,
        _: Deadline,
    ) -> LocalBoxFuture<'a, Result<(), Trouble>> {
        Box::pin(async { Ok(()) })
    }
}

#[derive(Debug)]
pub struct PortRole {
    /// A name such as `client` or `peer`.
    pub name: &'static str,
    /// Default port number, used if every member has its own address.
    pub usual: u16,
}

/// Address, ports and data directory of a member.
#[derive(Debug, Clone)]
pub struct MemberLocation {
    /// `n1`, `n2`, …
    pub name: String,
    /// IPv4 address it listens on.
    pub address: String,
    pub ports: BTreeMap<String, u16>,
    /// An empty directory.
    pub data_dir: PathBuf,
}

impl MemberLocation {
    /// The directory with the member's log and files, above its data directory.
    pub fn member_dir(&self) -> &Path {
        self.data_dir.parent().unwrap_or(&self.data_dir)
    }

    /// `ADDRESS:PORT` of a role.
    pub fn host_port(&self, role: &str) -> String {
        format!("{}:{}", self.address, self.ports.get(role).copied().unwrap_or_default())
    }
}

/// Settings of all members of a lab.
#[derive(Debug)]
pub struct ClusterSetup<'a> {
    pub program: PathBuf,
    /// The server version, such as `3.6.16`.
    pub version: String,
    /// Unique to this cluster.
    pub token: String,
    /// Random bytes for keys and tokens.
    pub secret: &'a [u8; 32],
    /// All members, including the one that is described.
    pub locations: &'a [MemberLocation],
    /// TLS files; `None` without TLS.
    pub tls: Option<&'a TlsPaths>,
    /// Whether clients must present a certificate.
    pub client_cert_auth: bool,
    /// Additional arguments from the user.
    pub extra_arguments: &'a [String],
}

/// How to run one member. Stored in `lab.json`, so that it can be started again.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct MemberSpec {
    /// The program.
    pub program: PathBuf,
    /// Its arguments.
    pub arguments: Vec<String>,
    /// Its environment, in addition to PATH and HOME. No other variables are passed on.
    pub environment: BTreeMap<String, String>,
    /// Files that it needs before its first start, by name in the member's directory (the parent of its data
    /// directory) or, with a leading `data/`, in its data directory. Only their owner can read them. They can contain
    /// secrets, so they are not stored or printed elsewhere.
    #[serde(default, skip_serializing)]
    pub files: BTreeMap<PathBuf, String>,
    /// Additional keys of the member in the lab's config file.
    #[serde(default)]
    pub declared: BTreeMap<String, String>,
    /// How to check that it is ready.
    pub readiness: Readiness,
}

/// The readiness check of a member: a GET request, or `zk://HOST:PORT/WORD` for a four-letter command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct Readiness {
    /// URL of the request.
    pub url: String,
    /// Text that the answer (status 200) contains when the member is ready.
    pub contains: String,
    /// The certificate to trust; `null` for that of the lab.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ca: Option<PathBuf>,
}
