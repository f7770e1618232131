//! A member's place: its host, its service and its directories, as they are found, and what steps do there.
//!
//! - `observe/` is the one look at a member's server on its host, with a depth. `gather/` builds a [`Site`] for a plan on it, and
//!   `machine/` the facts about a member that does not serve.
//! - `steps.rs` has what steps do there. `member_servers.rs`: the search of `config init`.
//! - `takeover/` makes the untrusted copy of a journal a run of this machine.

pub mod member_servers;
mod addresses;
mod boot;
mod consul;
mod raft;
pub mod container_hold;
pub(crate) mod declarations;
mod etcd;
pub mod gather;
pub(crate) mod joining;
pub mod machine;
mod observe;
pub(crate) mod planned_rename;
pub(crate) mod startable;
pub(crate) mod steps;
pub mod takeover;
mod vault;
mod zookeeper;

pub use crate::discovery::EtcdPeerUrls;
pub(crate) use addresses::parse_ip;
pub use addresses::{InvalidPeerUrl, OwnAddresses, parse_peer_urls};
pub use consul::{ConsulSite, KEYRING_FILE};
pub use etcd::EtcdSite;
pub use raft::UnusableData;
pub use vault::VaultSite;
pub use zookeeper::{NEXT_DYNAMIC_SUFFIX, SaslAccounts, ServerConfig, ZookeeperSite};

use crate::facts::{BackendKind, Observed};
use crate::host::HostSpec;
use crate::host::cgroup::ProcessOrigin;
use crate::host::launch::manifest::Probe;
use crate::offline::EtcdFiles;
use crate::plan::refusal::Refusal;
use crate::plan::{Ownership, ServiceSpec};
use crate::service::ServiceManager;
use std::path::PathBuf;

/// A member's place.
#[derive(Debug, Clone)]
pub struct Site {
    pub backend: BackendKind,
    /// What steps call its host.
    pub host: String,
    pub spec: HostSpec,
    pub service: ServiceSpec,
    /// Whether the server runs; unknown when the host did not tell.
    pub running: Observed<bool>,
    /// What its host did not answer in time. Such a host may be slow, and is not taken for absent.
    pub timed_out: Option<String>,
    /// Why the login on its host cannot do the work of a plan. Such a host is running, and is not taken for absent.
    pub login_refusal: Option<Refusal>,
    /// Seconds since its machine started, while its service may still be about to start its server by itself.
    pub about_to_start_s: Option<u64>,
    /// What holds its database though its service says that it does not run, as a phrase.
    pub locked_by: Option<String>,
    /// Its process and when it began, when it runs.
    pub process: Option<(u32, u64)>,
    /// Whether a process of its server was seen; `None` if it would not be recognised.
    pub has_process: Option<bool>,
    pub addresses: OwnAddresses,
    /// Why the declared service is another one.
    pub service_mismatch: Option<ServiceMismatch>,
    /// The data directory that its service gives to the server, if that is another one.
    pub other_data_dir: Option<PathBuf>,
    /// The log directory that its service gives to the server, if that is not the declared one.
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
    /// What is in the data directory; `None` when nothing is at the path of its part.
    pub disk: Observed<Option<MemberDisk>>,
    /// What it would start with. Not read in containers.
    pub start: crate::facts::StartFacts,
    /// Whether the settings of its container make a cluster of their own without data.
    pub container_bootstraps_alone: Option<bool>,
    /// Whether its server starts after a reboot of its host.
    pub boot: Observed<crate::facts::BootStart>,
    /// Whom files of its server have to belong to, by its unit.
    pub server_user: Option<Ownership>,
    /// Mount points in which its server has to make files, and whom they belong to.
    pub mount_owners: Vec<(PathBuf, Ownership)>,
    /// Bytes that may be written beside it.
    pub free: Observed<u64>,
    /// The server's program there, with its version: of its process, else as it is declared or found.
    pub program: Observed<(PathBuf, String)>,
    /// ZooKeeper and Consul: that of its static pod, and where the manifest is now.
    pub liveness_probe: Option<(PathBuf, Probe)>,
    /// The server's program and its restore tool, where they are in the image of its container, which may be deleted when the container is
    /// stopped.
    pub image_programs: Vec<PathBuf>,
    // The fields of the other systems stay as they are before a host is asked.
    pub etcd: EtcdSite,
    pub zookeeper: ZookeeperSite,
    pub consul: ConsulSite,
    pub raft: raft::RaftSite,
    pub vault: VaultSite,
}

impl Site {
    /// A site whose host has not been asked yet.
    pub fn unread(backend: BackendKind, spec: HostSpec, service: ServiceSpec, data_dir: PathBuf) -> Site {
        Site {
            backend,
            host: spec.name(),
            spec,
            service,
            running: Observed::unknown("its host was not queried"),
            timed_out: None,
            container_bootstraps_alone: None,
            login_refusal: None,
            about_to_start_s: None,
            locked_by: None,
            process: None,
            has_process: None,
            addresses: OwnAddresses::default(),
            service_mismatch: None,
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
            disk: Observed::unknown("its host was not queried"),
            start: Default::default(),
            boot: Observed::unknown("its host was not queried"),
            server_user: None,
            mount_owners: Vec::new(),
            free: Observed::unknown("its host was not queried"),
            program: Observed::unknown("its host was not queried"),
            liveness_probe: None,
            image_programs: Vec::new(),
            etcd: EtcdSite::default(),
            zookeeper: ZookeeperSite::default(),
            consul: ConsulSite::default(),
            raft: raft::RaftSite::default(),
            vault: VaultSite::default(),
        }
    }
}

/// One refusal for all of these places whose login lacks rights.
pub fn check_logins<'a>(sites: impl IntoIterator<Item = &'a Site>) -> Result<(), Refusal> {
    Refusal::join(sites.into_iter().filter_map(|site| site.login_refusal.clone()).map(Err))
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
