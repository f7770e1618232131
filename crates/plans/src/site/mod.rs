//! A member's place: its host, its service and its directories, as they are found, and what steps do there.

pub mod container_hold;
pub(crate) mod declarations;
pub mod gather;
pub(crate) mod joining;
pub mod machine;
pub(crate) mod planned_rename;
pub(crate) mod startable;
pub(crate) mod steps;
pub mod takeover;

use crate::backend::zookeeper::parse::parse_member_list;
use crate::discovery::ConsulSetup;
use crate::facts::ZookeeperConfig;
use crate::facts::{BackendKind, ConsulLogStore, KeyWrites, Landmarks, Observed};
use crate::format::java::jaas::LoginModule;
use crate::host::HostSpec;
use crate::host::cgroup::ProcessOrigin;
use crate::host::launch::manifest::Probe;
use crate::offline::EtcdFiles;
use crate::plan::{Ownership, ServiceSpec};
use crate::service::ServiceManager;
use crate::target::Secret;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::path::PathBuf;

/// A member's place.
#[derive(Debug, Clone)]
pub struct Site {
    pub backend: BackendKind,
    /// What steps call its host.
    pub host: String,
    pub spec: HostSpec,
    pub service: ServiceSpec,
    pub consul: ConsulSite,
    /// Whether the server runs; unknown when the host did not tell.
    pub running: Observed<bool>,
    /// What its host did not answer in time. Such a host may be slow, and is not taken for absent.
    pub timed_out: Option<String>,
    /// Seconds since its machine started, while its service may still be about to start its server by itself.
    pub about_to_start_s: Option<u64>,
    /// What holds its database though its service says that it does not run, as a phrase.
    pub locked_by: Option<String>,
    /// Its process and when it began, when it runs.
    pub process: Option<(u32, u64)>,
    /// Why the declared service is another one.
    pub service_mismatch: Option<ServiceMismatch>,
    /// The data directory that its service gives to the server, if that is another one.
    pub other_data_dir: Option<PathBuf>,
    /// The same of its log.
    pub other_wal_dir: Option<PathBuf>,
    /// Something in a declared directory that shows that it has no data of a member, and never had.
    pub foreign_entry: Option<PathBuf>,
    /// Whether a process has the database open.
    pub is_in_use: Observed<bool>,
    pub data_dir: PathBuf,
    /// The part of the data directory that gets another name when new data takes its place: nothing for all of it,
    /// `member` where the directory is a mount point.
    pub part: PathBuf,
    /// The directory of its log, where it is not in that part.
    pub wal_dir: Option<PathBuf>,
    /// Whether that is a mount point.
    pub log_is_mount: bool,
    /// Whether something is there; where `wal_dir` is `None`, in the data directory's own place for it.
    pub wal_is_there: bool,
    /// Why it is not known where its log is; then `wal_dir` is `None`.
    pub wal_unknown: Option<String>,
    /// The member that the files of the server say it is (`myid`, `node-id`); `None` if there is no such file.
    pub identity: Observed<Option<String>>,
    /// The `zoo.cfg` of a ZooKeeper server.
    pub server_config: Observed<ServerConfig>,
    /// What is in the data directory; `None` when nothing is at the path of its part.
    pub disk: Observed<Option<MemberDisk>>,
    /// What it would start with. Not read in containers.
    pub start: crate::facts::StartFacts,
    /// Whom files of its server have to belong to, by its unit.
    pub server_user: Option<Ownership>,
    /// Mount points in which its server has to make files, and whom they belong to.
    pub mount_owners: Vec<(PathBuf, Ownership)>,
    /// Bytes that may be written beside it.
    pub free: Observed<u64>,
    /// The server's program there, with its version: of its process, else as it is declared or found.
    pub program: Observed<(PathBuf, String)>,
    /// `etcdutl` or `etcdctl` of the server's minor version there, with its version.
    pub tool: Observed<(PathBuf, String)>,
    /// What etcd is started with there, if its process or its unit shows that.
    pub quota: Option<crate::facts::Quota>,
    /// Whether etcd takes the name in a client certificate as a login; known in the same way.
    pub client_cert_auth: Option<bool>,
    /// The image of its static pod, if the tool was not found.
    pub image: Option<String>,
    /// ZooKeeper and Consul: that of its static pod, and where the manifest is now.
    pub liveness_probe: Option<(PathBuf, Probe)>,
    /// Those of the two programs that are in the image of its container, which may be deleted when the container is
    /// stopped.
    pub image_programs: Vec<PathBuf>,
}

impl Site {
    /// Before its host is asked.
    pub fn unread(backend: BackendKind, spec: HostSpec, service: ServiceSpec, data_dir: PathBuf) -> Site {
        Site {
            backend,
            host: spec.name(),
            spec,
            service,
            running: Observed::unknown("its host was not queried"),
            timed_out: None,
            about_to_start_s: None,
            locked_by: None,
            process: None,
            service_mismatch: None,
            consul: Default::default(),
            other_data_dir: None,
            other_wal_dir: None,
            foreign_entry: None,
            is_in_use: Observed::unknown("its host was not queried"),
            data_dir,
            part: PathBuf::new(),
            wal_dir: None,
            log_is_mount: false,
            wal_is_there: false,
            wal_unknown: None,
            identity: Observed::unknown("it was not read"),
            server_config: Observed::unknown("neither its process nor its unit shows it"),
            disk: Observed::unknown("its host was not queried"),
            start: Default::default(),
            server_user: None,
            mount_owners: Vec::new(),
            free: Observed::unknown("its host was not queried"),
            program: Observed::unknown("its host was not queried"),
            tool: Observed::unknown("its host was not queried"),
            quota: None,
            client_cert_auth: None,
            image: None,
            liveness_probe: None,
            image_programs: Vec::new(),
        }
    }
}

/// Where a Consul server keeps its gossip keys, below its data directory.
pub const KEYRING_FILE: &str = "serf/local.keyring";

/// What only the place of a Consul server has. Each part is empty if it was not found.
#[derive(Debug, Clone, Default)]
pub struct ConsulSite {
    /// From its process or its unit.
    pub setup: Option<ConsulSetup>,
    /// The primary key first.
    pub keyring: Option<Vec<Secret>>,
    /// Certificates in its CA file for RPC, as DER.
    pub authorities: BTreeSet<Vec<u8>>,
    /// Names in its directory `raft`.
    pub raft_files: Vec<OsString>,
    /// Whether there is a `server_metadata.json`.
    pub has_last_seen_file: bool,
    /// The time in it.
    pub last_seen: Option<jiff::Timestamp>,
    /// Of its snapshot, with the writes in its log. Read only where a backup may take the place of its data.
    pub landmarks: Option<Result<(Landmarks, KeyWrites), String>>,
}

impl ConsulSite {
    pub(crate) fn has_raft_file(&self, name: &str) -> bool {
        self.raft_files.iter().any(|file| file == name)
    }

    /// The store of its files; `None` without a log.
    pub(crate) fn log_store(&self) -> Option<ConsulLogStore> {
        ConsulLogStore::find_used(|name| self.has_raft_file(name))
    }

    /// A server reads `encrypt` only if it has no keyring. Empty without encryption; `None` if it is not known.
    pub(crate) fn gossip_keys(&self) -> Option<&[Secret]> {
        self.keyring.as_deref().or_else(|| Some(self.setup.as_ref()?.gossip_key.as_slice()))
    }
}

/// What is added to the path of a `zoo.cfg` for a reconfiguration that is not committed yet.
pub const NEXT_DYNAMIC_SUFFIX: &str = ".dynamic.next";

/// A `zoo.cfg` with its member list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerConfig {
    /// On the host.
    pub path: PathBuf,
    /// Whether the server would read a new file at that path after a restart. A container may get a new directory each time.
    pub is_replaceable: bool,
    pub text: String,
    /// The text of its dynamic file; `None` if the list is in `text`.
    pub dynamic: Option<String>,
    /// System properties of the command line that starts the server, and of the `java.env` beside the file.
    pub properties: BTreeMap<String, String>,
    /// Whom its JAAS file lets log in; `None` if that file is not known.
    pub sasl: Option<SaslAccounts>,
    /// Of the directory in which it is.
    pub dir_owner: Ownership,
    /// Whether there is a `.dynamic.next` beside it.
    pub has_next: bool,
    pub owner: Ownership,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SaslAccounts {
    Kerberos,
    /// Passwords by user.
    Digest(BTreeMap<String, Secret>),
}

impl SaslAccounts {
    fn from_modules(modules: &[LoginModule], section: &str) -> Option<SaslAccounts> {
        let own = || modules.iter().filter(|module| module.section == section);
        if own().any(LoginModule::is_kerberos) {
            return Some(SaslAccounts::Kerberos);
        }
        let options = own().flat_map(|module| &module.options);
        let users = options
            .filter_map(|(key, value)| Some((key.strip_prefix("user_")?.to_owned(), Secret::new(value))));
        own().next().map(|_| SaslAccounts::Digest(users.collect()))
    }
}

impl ServerConfig {
    pub(crate) fn read_member_list(&self) -> Option<ZookeeperConfig> {
        parse_member_list(self.dynamic.as_deref().unwrap_or(&self.text))
    }
}

/// Why the declared service is not that of the server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ServiceMismatch {
    /// Something else started the server's process.
    StartedBy {
        pid: u32,
        origin: ProcessOrigin,
        /// What to declare instead, where that is known.
        manager: Option<ServiceManager>,
    },
    /// The server does not run, and the unit starts this program.
    StartsOther(PathBuf),
    /// This unit starts a server with the member's data.
    OtherUnit(String),
}

/// A data directory.
#[derive(Debug, Clone)]
pub struct MemberDisk {
    pub db_bytes: u64,
    pub owner: Ownership,
    /// What is in it; of another host, in a copy that was made to be read.
    pub copy: Observed<Box<EtcdFiles>>,
}
