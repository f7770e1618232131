//! A cluster with the credentials for it. `cli::settings` builds it from flags, environment and config file.

use crate::dialer::Dialer;
use crate::facts::{BackendKind, ListedMember};
use crate::host::HostSpec;
use crate::service::ServiceManager;
use std::collections::BTreeMap;
use std::path::PathBuf;

#[derive(Debug, Clone)]
pub struct Target {
    /// From the config file, or derived from the endpoints.
    pub name: String,
    pub backend: BackendKind,
    /// Client URLs, scheme included, without duplicates.
    pub endpoints: Vec<String>,
    pub tls: TlsFiles,
    pub auth: Option<Auth>,
    /// Prefix of Kubernetes objects in etcd, `/…/`, if it is not a usual one.
    pub kubernetes_prefix: Option<String>,
    /// Directory of its snapshots, if the config file declares it.
    pub snapshots: Option<PathBuf>,
    /// Members in the config file, or found on this machine, by name.
    pub members: BTreeMap<String, DeclaredMember>,
    /// Whether it is the server of this machine: commands find it again without a TARGET.
    pub found_here: bool,
    pub dialer: Dialer,
}

#[derive(Debug, Clone, Default, PartialEq)]
pub struct TlsFiles {
    /// CA bundle (PEM); the system's CAs when absent.
    pub ca: Option<PathBuf>,
    pub cert: Option<PathBuf>,
    pub key: Option<PathBuf>,
    /// Name to verify instead of the dialled one.
    pub server_name: Option<String>,
    /// Accept any server certificate; problems with it are still reported.
    pub insecure_skip_verify: bool,
}

#[derive(Debug, Clone)]
pub enum Auth {
    Password {
        user: String,
        password: Secret,
        /// The file that it was read from.
        file: Option<PathBuf>,
    },
    Token {
        token: Secret,
        /// The file that it was read from.
        file: Option<PathBuf>,
    },
}

/// Never printed.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(String);

impl Secret {
    pub fn new(secret: impl Into<String>) -> Self {
        Secret(secret.into())
    }

    /// Only for the code that sends it.
    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl std::fmt::Debug for Secret {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("(secret)")
    }
}

/// A member as the config file declares it.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct DeclaredMember {
    pub zone: Option<String>,
    /// Client URL.
    pub endpoint: Option<String>,
    /// URL of its HTTP pages, if not `endpoint`: for etcd with `--listen-client-http-urls` or `--listen-metrics-urls`, and for
    /// ZooKeeper's Prometheus provider if not on port 7000.
    pub metrics: Option<String>,
    /// URL of ZooKeeper's AdminServer, if not on its default port.
    pub admin: Option<String>,
    /// Data directory on its host.
    pub data_dir: Option<PathBuf>,
    /// Directory of its log, if outside the data directory. Used if the server is not running.
    pub wal_dir: Option<PathBuf>,
    /// File to which the server writes its messages, if its service does not tell.
    pub log: Option<PathBuf>,
    /// Program of the server. Used if the server is not running.
    pub program: Option<PathBuf>,
    pub host: Option<HostSpec>,
    /// Whether its URLs are reached through its ssh host.
    pub has_tunnel: bool,
    pub service: Option<ServiceManager>,
    pub peers: KnownPeers,
}

/// What the machine of a server that was found there tells of its cluster. It counts only when no member answers.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct KnownPeers {
    /// The members in its data, by id; else those in its settings, by name. Empty if neither has a list.
    pub members: BTreeMap<String, ListedMember>,
    /// Client URLs at which other members may answer.
    pub guessed_urls: Vec<String>,
    /// Whether it has peers that no list names.
    pub has_unlisted: bool,
    /// The server lines in the files of a ZooKeeper server; none if it runs standalone.
    pub ensemble: Option<crate::facts::ZookeeperConfig>,
}
