//! Files on disk, with or without a running server: `inspect` shows them, `check --snapshot` judges them.

mod applications;
mod consul;
mod contents;
mod etcd;
mod etcd_database;
mod etcd_log;
mod landmarks;
mod salvage;
mod trail;
mod vault;
mod zookeeper;
mod zookeeper_refusal;

pub use applications::*;
pub use consul::*;
pub use contents::*;
pub use etcd::*;
pub use etcd_database::*;
pub use etcd_log::*;
pub use landmarks::*;
pub use salvage::*;
pub use trail::*;
pub use vault::*;
pub use zookeeper::*;
pub use zookeeper_refusal::StartRefusal;

use super::{
    BackendKind, CommonFacts, ConsulFacts, EtcdFacts, Facts, NativeFacts, Observed, VaultFacts,
    ZookeeperFacts,
};
use crate::facts::Reason;
use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// One damage.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct StoredDamage {
    /// Location: `page 7`, `offset 4096`, `bucket key, key 12/0`.
    pub at: String,
    /// Description.
    pub what: String,
}

/// Result of reading files.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum FilesVerdict {
    /// Everything was read and is undamaged.
    Sound,
    /// Damage found.
    #[default]
    Damaged,
    /// No damage found, but some data could not be read.
    Undecided,
}

impl FilesVerdict {
    /// Damage is certain, even if other data could not be read.
    pub fn new(damaged: bool, unread: bool) -> FilesVerdict {
        match (damaged, unread) {
            (true, _) => FilesVerdict::Damaged,
            (false, true) => FilesVerdict::Undecided,
            (false, false) => FilesVerdict::Sound,
        }
    }
}

/// Files of one system.
#[derive(Debug, Clone, PartialEq)]
pub enum FileFacts {
    /// A data directory, a log, a snapshot or a database of etcd.
    Etcd(Box<EtcdFiles>),
    /// A data directory or a snapshot of ZooKeeper.
    Zookeeper(Box<ZookeeperFiles>),
    /// A snapshot of Consul, or the newest in a data directory.
    Consul(Box<ConsulFiles>),
    /// A snapshot or a data directory of Vault.
    Vault(Box<VaultFiles>),
}

impl FileFacts {
    /// The system that wrote them.
    pub fn backend(&self) -> BackendKind {
        match self {
            FileFacts::Etcd(_) => BackendKind::Etcd,
            FileFacts::Zookeeper(_) => BackendKind::Zookeeper,
            FileFacts::Consul(_) => BackendKind::Consul,
            FileFacts::Vault(_) => BackendKind::Vault,
        }
    }

    /// The path as it was given.
    pub fn path(&self) -> &str {
        match self {
            FileFacts::Etcd(files) => &files.path,
            FileFacts::Zookeeper(files) => &files.path,
            FileFacts::Consul(files) => &files.path,
            FileFacts::Vault(files) => &files.path,
        }
    }

    pub fn verdict(&self) -> FilesVerdict {
        match self {
            FileFacts::Etcd(files) => files.verdict(),
            FileFacts::Zookeeper(files) => files.verdict,
            FileFacts::Consul(files) => files.verdict,
            FileFacts::Vault(files) => files.verdict,
        }
    }

    /// Reasons why some data could not be read.
    pub fn unread_reasons(&self) -> Vec<&Reason> {
        match self {
            FileFacts::Etcd(files) => files.gaps.iter().map(|gap| &gap.why).collect(),
            FileFacts::Zookeeper(_) => Vec::new(),
            FileFacts::Consul(files) => files.unread.iter().collect(),
            FileFacts::Vault(files) => files.unread.iter().collect(),
        }
    }

    /// Hex id of the cluster, from the manifest of a snapshot or the log of a data directory.
    fn cluster_id(&self) -> Option<String> {
        let FileFacts::Etcd(files) = self else { return None };
        let manifest = files.manifest.as_ref().map(|manifest| &manifest.cluster_id);
        manifest.or(files.identity.as_ref().map(|identity| &identity.cluster)).cloned()
    }
}

/// The reason why member facts are unknown when a file is judged.
pub const NO_CLUSTER_REASON: &str = "this check used a file, not a running cluster";

impl Facts {
    pub fn is_keeper(&self) -> bool {
        matches!(&self.native, NativeFacts::Zookeeper(zookeeper) if zookeeper.is_keeper)
    }

    /// Facts for files instead of a cluster: only the name is known.
    pub fn from_files(files: &FileFacts, now: Timestamp) -> Facts {
        let native = match files.backend() {
            BackendKind::Etcd => NativeFacts::Etcd(EtcdFacts {
                members: Vec::new(),
                kubernetes: Observed::unknown(NO_CLUSTER_REASON),
                auth_enabled: Observed::unknown(NO_CLUSTER_REASON),
                hashes: Observed::unknown(NO_CLUSTER_REASON),
                login_refused: None,
                remembered: None,
                serves_unseen: Default::default(),
            }),
            BackendKind::Zookeeper => NativeFacts::Zookeeper(ZookeeperFacts::default()),
            BackendKind::Consul => NativeFacts::Consul(ConsulFacts::default()),
            BackendKind::Vault => NativeFacts::Vault(VaultFacts::default()),
        };
        Facts {
            format: super::FACTS_FORMAT,
            quorate: env!("CARGO_PKG_VERSION").into(),
            cluster: files.path().to_owned(),
            taken_at: now,
            duration_ms: 0.0,
            common: CommonFacts {
                backend: files.backend(),
                endpoints: Vec::new(),
                cluster_ids: files.cluster_id().into_iter().collect(),
                members: Vec::new(),
                membership: Observed::unknown(NO_CLUSTER_REASON),
                views: Vec::new(),
                own_certificate: None,
                api_server_certificates: Default::default(),
                zones_declared: false,
                backups: None,
                data_dirs: Default::default(),
                machines: Default::default(),
                votes: super::VoteRule::Majority,
                forming: None,
                relayed_leader: None,
                foreign_servers: Vec::new(),
                silent_retired: Vec::new(),
                activity: None,
                workload: None,
                runs: Vec::new(),
                drills: None,
                baseline: None,
                unlisted: Vec::new(),
            },
            native,
        }
    }
}
