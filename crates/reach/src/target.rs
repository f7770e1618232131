//! A cluster with the credentials for it. `cli::settings` builds it from flags, environment and config file.

use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::dialer::Dialer;
use crate::error::ErrorChain;
use crate::facts::{BackendKind, ListedMember, MemberMachine, Workload};
use crate::host::{CommandOutput, HostSpec};
use crate::offline::Declaration;
use crate::service::{LogTail, ServiceManager};
use async_trait::async_trait;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::fs::File;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

#[derive(Debug, Clone)]
pub struct Target {
    /// The name is from the config file, or derived from the endpoints.
    pub name: String,
    pub backend: BackendKind,
    /// Client URLs, scheme included, without duplicates.
    pub endpoints: Vec<String>,
    pub tls: TlsFiles,
    pub auth: Option<Auth>,
    /// `USER:PASSWORD` for a proxy in front of the HTTP API.
    pub proxy_login: Option<Secret>,
    pub lock_scope: LockScope,
    /// Prefix of Kubernetes objects in etcd, `/…/`, if it is not a usual one.
    pub kubernetes_prefix: Option<String>,
    /// `timeout` of the config file.
    pub timeout: Option<Duration>,
    /// Directory or bucket of its snapshots, if the config file declares it.
    pub snapshots: Option<PathBuf>,
    /// Members in the config file, or found on this machine, by name.
    pub members: BTreeMap<String, DeclaredMember>,
    /// Client URLs of former members. They get no password or token that an address from a member list would not get.
    pub retired_endpoints: Vec<String>,
    /// Whether an observation also asks the addresses of the config file that belong to no member.
    pub seeks_other_clusters: bool,
    /// Whether it is the server of this machine: commands find it again without a TARGET.
    pub found_here: bool,
    pub dialer: Dialer,
    /// Set if it is named by its StatefulSet or its containers.
    pub containers: Option<Containers>,
}

#[derive(Debug, Clone)]
pub struct Containers {
    pub platform: Arc<dyn Platform>,
    /// A recovery reaches the data through these volumes.
    pub volumes: Arc<crate::host::volumes::VolumeHosts>,
    /// A URL such as `k8s://milvus/etcd`.
    pub url: String,
    /// The options with which the user has named it, each as one word.
    pub options: Vec<String>,
}

/// What runs the containers of one cluster. `container` is the name of a pod, or of a container of Docker.
#[async_trait]
pub trait Platform: Debug + Send + Sync {
    /// The workload as it was when a connection was last opened.
    fn describe(&self) -> Workload;

    /// By its settings: its data directory, then that of its log if it has one. Empty if they do not tell.
    fn find_dirs(&self, container: &str) -> Vec<PathBuf>;

    /// Whether its server makes a cluster of its own if it has no data. `None` if its settings do not tell.
    fn bootstraps_alone(&self, container: &str) -> Option<bool>;

    /// The `ETCD_` variables of a server, if no script can have changed them.
    fn find_variables(&self, container: &str) -> Option<BTreeMap<String, String>>;

    /// The command of a server in a static pod, whose files are those of its node.
    fn find_static_command(&self, _container: &str) -> Option<Vec<String>> {
        None
    }

    /// Its state, and the logs that are still to be read: the likeliest one first.
    async fn look(
        &self,
        container: &str,
        deadline: Deadline,
    ) -> Result<(MemberMachine, Vec<LogTail>), ErrorChain>;

    /// Runs a program of the server's image beside the server. The caller guarantees that it changes nothing. With `into`, its output
    /// goes there, whatever its length.
    async fn run_read_only(
        &self,
        container: &str,
        argv: &[&str],
        into: Option<&File>,
        deadline: Deadline,
    ) -> Result<CommandOutput, ErrorChain>;

    /// Writes what its server has logged in the last `span`, also in the run before, with the platform's time before each line.
    async fn copy_log(
        &self,
        container: &str,
        span: Duration,
        into: &File,
        deadline: Deadline,
    ) -> Result<(), ErrorChain>;

    fn find_limits(&self, container: &str) -> ContainerLimits;

    /// The pod or the container that has this address, if it may be seen.
    async fn name_address(&self, address: IpAddr, deadline: Deadline) -> Option<String>;

    /// Reads the current state of the container from the platform.
    async fn read_instance(
        &self,
        container: &str,
        deadline: Deadline,
    ) -> Result<ContainerInstance, ErrorChain>;

    /// Whether a restart would be accepted. The error says why not.
    async fn check_restart(&self, container: &str, deadline: Deadline) -> Result<(), ErrorChain>;

    /// Ends this instance, and lets a new one start with the same volumes. It may return sooner. Another instance is left alone.
    /// Returns why it may not restart yet, as a phrase.
    async fn restart(
        &self,
        consent: &Consent,
        container: &str,
        instance: &str,
        deadline: Deadline,
    ) -> Result<Option<String>, ErrorChain>;

    /// What a person would type for that.
    fn restart_command(&self, container: &str) -> Vec<String>;
}

/// What the spec of a container allows it.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct ContainerLimits {
    pub memory_bytes: Option<u64>,
    pub cpu_cores: Option<f64>,
}

/// One life of a pod, or one run of a container of Docker.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ContainerInstance {
    /// Empty if there is none now.
    pub id: String,
    /// Whether its server runs.
    pub is_running: bool,
    /// Whether the platform sends clients to it.
    pub is_ready: bool,
    /// Whether it is known that its server does not start.
    pub has_failed: bool,
    /// The platform's word for the state, such as `CrashLoopBackOff`.
    pub state: String,
}

/// A query opens several connections, one after the other. Each port-forward takes four round trips to the API server, and each
/// connection through a tunnel starts `ssh`.
const FORWARDING_ALLOWANCE: Duration = Duration::from_secs(3);

impl Target {
    /// Reached directly, without credentials or declared members.
    pub fn new(name: String, backend: BackendKind, endpoints: Vec<String>) -> Target {
        Target {
            name,
            backend,
            endpoints,
            tls: TlsFiles::default(),
            auth: None,
            proxy_login: None,
            lock_scope: LockScope::default(),
            kubernetes_prefix: None,
            timeout: None,
            snapshots: None,
            members: BTreeMap::new(),
            retired_endpoints: Vec::new(),
            seeks_other_clusters: true,
            found_here: false,
            dialer: Dialer::default(),
            containers: None,
        }
    }

    /// A default time limit for a query of all members.
    pub fn extend_timeout(&self, usual: Duration) -> Duration {
        let is_forwarded = self.containers.is_some() || self.members.values().any(|member| member.has_tunnel);
        self.raise_timeout(if is_forwarded { usual + FORWARDING_ALLOWANCE } else { usual })
    }

    /// The config file never lowers the limit of a command that changes the cluster: a slow member must not be taken for a lost one.
    pub fn raise_timeout(&self, usual: Duration) -> Duration {
        self.timeout.map_or(usual, |declared| declared.max(usual))
    }

    /// The credential files that are on this machine.
    pub fn list_credential_files(&self) -> impl Iterator<Item = PathBuf> {
        let login = self.auth.as_ref().and_then(|auth| match auth {
            Auth::Sasl { file, .. } => Some(file),
            Auth::Kerberos(login) => login.keytab.as_ref(),
            Auth::Password { file, .. } | Auth::Token { file, .. } => file.as_ref(),
        });
        self.tls.list_files().map(|(.., path)| path).chain(login).cloned()
    }

    pub fn describe_workload(&self) -> Option<Workload> {
        Some(self.containers.as_ref()?.platform.describe())
    }
}

impl<'a> From<&'a Target> for Declaration<'a> {
    fn from(target: &'a Target) -> Self {
        let members = target.members.values().filter_map(|member| member.endpoint.as_ref());
        Declaration {
            backend: target.backend,
            name: &target.name,
            endpoints: target.endpoints.iter().chain(members).collect(),
            place: target.describe_workload().map(|workload| workload.place),
        }
    }
}

#[derive(Debug, Clone, Default, PartialEq)]
pub struct TlsFiles {
    /// A file or a directory; the system's CAs when absent.
    pub ca: Option<PathBuf>,
    pub cert: Option<PathBuf>,
    /// Absent if the key is in `cert`.
    pub key: Option<PathBuf>,
    /// File with the password of `cert` and `key`.
    pub keystore_password: Option<PathBuf>,
    /// File with the password of `ca`, if that is another.
    pub truststore_password: Option<PathBuf>,
    /// Name to verify instead of the dialled one.
    pub server_name: Option<String>,
    /// Accept any server certificate; problems with it are still reported.
    pub insecure_skip_verify: bool,
    /// The content of those files above that are not on this machine.
    pub in_memory: MemoryFiles,
}

/// Content of a kubeconfig, a Secret or a container, by the name that errors give it. It is never printed or written.
#[derive(Clone, Default, PartialEq)]
pub struct MemoryFiles(BTreeMap<PathBuf, Arc<[u8]>>);

impl MemoryFiles {
    /// Returns the name.
    pub fn insert(&mut self, name: impl Into<PathBuf>, content: &[u8]) -> PathBuf {
        let name = name.into();
        self.0.insert(name.clone(), content.into());
        name
    }

    pub fn get(&self, name: &Path) -> Option<&[u8]> {
        self.0.get(name).map(|content| &**content)
    }

    pub fn iter(&self) -> impl Iterator<Item = (&Path, &[u8])> {
        self.0.iter().map(|(name, content)| (name.as_path(), &**content))
    }
}

impl std::fmt::Debug for MemoryFiles {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}

impl TlsFiles {
    /// Each file of this machine that is given, with its key in the config file and its option.
    pub fn list_files(&self) -> impl Iterator<Item = (&'static str, &'static str, &PathBuf)> {
        let files = [
            ("ca", "--cacert", &self.ca),
            ("cert", "--cert", &self.cert),
            ("key", "--key", &self.key),
            ("keystore_password_file", "--keystore-password-file", &self.keystore_password),
            ("truststore_password_file", "--truststore-password-file", &self.truststore_password),
        ];
        let given = files.into_iter().filter_map(|(key, option, file)| Some((key, option, file.as_ref()?)));
        given.filter(|(.., file)| self.in_memory.get(file).is_none())
    }

    /// Takes from `other` what is not given here.
    #[must_use]
    pub fn or(self, other: &TlsFiles) -> TlsFiles {
        TlsFiles {
            ca: self.ca.or_else(|| other.ca.clone()),
            cert: self.cert.or_else(|| other.cert.clone()),
            key: self.key.or_else(|| other.key.clone()),
            keystore_password: self.keystore_password.or_else(|| other.keystore_password.clone()),
            truststore_password: self.truststore_password.or_else(|| other.truststore_password.clone()),
            server_name: self.server_name.or_else(|| other.server_name.clone()),
            insecure_skip_verify: self.insecure_skip_verify || other.insecure_skip_verify,
            in_memory: MemoryFiles(other.in_memory.0.clone().into_iter().chain(self.in_memory.0).collect()),
        }
    }
}

/// The part of a cluster in which locks are taken.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct LockScope {
    /// ZooKeeper: the path at the end of a connect string, such as `/kafka`.
    pub chroot: Option<String>,
    /// Namespaces exist only in Consul Enterprise.
    pub namespace: Option<String>,
    pub partition: Option<String>,
}

#[derive(Debug, Clone)]
pub enum Auth {
    /// ZooKeeper: SASL GSSAPI.
    Kerberos(KerberosLogin),
    /// ZooKeeper: SASL DIGEST-MD5, and nothing else.
    Sasl {
        user: String,
        password: Secret,
        /// The JAAS file that it was read from.
        file: PathBuf,
    },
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

impl Auth {
    pub fn as_kerberos(&self) -> Option<&KerberosLogin> {
        if let Auth::Kerberos(login) = self { Some(login) } else { None }
    }

    /// User and password.
    pub fn to_account(&self) -> Option<(String, Secret)> {
        match self {
            Auth::Password { user, password, .. } | Auth::Sasl { user, password, .. } => {
                Some((user.clone(), password.clone()))
            }
            Auth::Token { .. } | Auth::Kerberos(_) => None,
        }
    }
}

/// Its files are read only for a session, so a command that needs none works without them.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct KerberosLogin {
    pub keytab: Option<PathBuf>,
    pub cache: Option<TicketCache>,
    /// The default is the only principal in the keytab, or the principal of the cache.
    pub principal: Option<String>,
    /// `_HOST` in it stands for the host of each server.
    pub server_principal: Option<String>,
    /// The `krb5.conf` files.
    pub settings_files: Vec<PathBuf>,
    /// The file that names the keytab or the cache.
    pub jaas_file: Option<PathBuf>,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum TicketCache {
    /// The cache that `krb5.conf` names.
    Default,
    /// A cache name such as `FILE:/tmp/krb5cc_0`.
    Named(String),
}

/// A secret is never printed.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(String);

impl Secret {
    pub fn new(secret: impl Into<String>) -> Self {
        Secret(secret.into())
    }

    /// Only the code that sends the secret may call this.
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
    /// Where other members reach it. It outranks the server's settings.
    pub peer_url: Option<String>,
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
    /// What [`Platform::bootstraps_alone`] says of its container.
    pub bootstraps_alone: Option<bool>,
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tunnel_to_one_member_extends_the_default_time_limit() {
        let member = |has_tunnel| DeclaredMember { has_tunnel, ..DeclaredMember::default() };
        let mut target = Target {
            members: BTreeMap::from([("n1".into(), member(false))]),
            ..Target::new("prod".into(), BackendKind::Zookeeper, Vec::new())
        };
        assert_eq!(target.extend_timeout(Duration::from_secs(2)), Duration::from_secs(2));
        target.members.insert("n2".into(), member(true));
        assert_eq!(target.extend_timeout(Duration::from_secs(2)), Duration::from_secs(5));
    }
}
