//! One adapter for each system. A capability that only some systems have returns `None` for the others.
//!
//! - `last_run.rs`, `samples.rs`: the counters of earlier checks. `memory.rs`: what one process keeps instead.
//! - `usage.rs`: what `diagnose` asks. `key_store.rs`: reads and conditional writes of the keys of clients.
//! - `other_clusters.rs`: a second cluster at the addresses of the config file.
//! - `upkeep_mark.rs`: the key that keeps a second operator out. `hashicorp/`: what Consul and Vault share.

pub(crate) mod clock;
pub mod commit_probe;
pub(crate) mod connection;
pub(crate) mod exposure;
pub mod fleet;
pub(crate) mod hashicorp;
pub mod key_store;
pub mod last_run;
pub mod membership;
pub(crate) mod memory;
pub(crate) mod other_clusters;
pub(crate) mod quorum_read;
pub(crate) mod refused_connection;
pub mod samples;
pub mod snapshots;
pub mod upkeep_mark;
pub mod usage;
mod workload;

pub use crate::consul::client as consul;
pub use crate::etcd::client as etcd;
pub use crate::vault::client as vault;
pub use crate::zookeeper::client as zookeeper;
pub use connection::DECLARED_PREFIX;
pub use memory::RunMemory;

use crate::facts::{BackendKind, Facts, Member, Role, Trouble, TroubleKind};
use crate::failure::Failure;
use crate::system::find_system;
use crate::target::Target;
use crate::transport::Deadline;
use crate::transport::tls::TlsFileError;
use async_trait::async_trait;
use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

/// The epoch of fencing tokens, which is compared before the token: a key of etcd and of Consul.
pub const LOCK_EPOCH_KEY: &str = "quorate.lock/epoch";

/// How the names of Consul sessions begin that hold a lock of quorate.
pub const LOCK_SESSION_PREFIX: &str = "quorate lock ";

/// Why a cluster is looked at. That decides whether the log and the keys of Consul are read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Occasion {
    /// One of many looks in a row, as while a run waits. It reads neither.
    Poll,
    /// It reads the logs on this machine, and compares the keys with `deep` or after a sign of damage.
    Single,
    /// It always compares the keys: the log of a server on another host cannot be read, and a backup keeps a wrong value for good.
    Backup,
}

#[derive(Debug, Clone)]
pub struct ObserveOptions {
    /// Longest time for all queries together.
    pub timeout: Duration,
    /// Also run queries that are expensive for the servers: hashes, every stored object, legacy TLS.
    pub deep: bool,
    /// Also read what only checks use: the gossip keys of Consul, which takes up to 300 ms, the hashes of etcd members that may
    /// have started on empty volumes, and whether another ZooKeeper server answers at the address of one that does not serve.
    pub for_checks: bool,
    pub occasion: Occasion,
    /// Time between two readings of the metrics; `None` for one reading.
    pub window: Option<Duration>,
    /// Directory for the last run; `None` saves nothing.
    pub state_dir: Option<std::path::PathBuf>,
    /// The wall clock at the start.
    pub now: jiff::Timestamp,
}

impl ObserveOptions {
    /// For a command that only needs the members and their positions. Nothing is remembered.
    pub fn for_one_look(timeout: Duration, now: jiff::Timestamp) -> ObserveOptions {
        ObserveOptions {
            timeout,
            deep: false,
            for_checks: false,
            occasion: Occasion::Single,
            window: None,
            state_dir: None,
            now,
        }
    }
}

/// A future that an object-safe trait can return.
pub type LocalBoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + 'a>>;

/// The adapter of one system.
#[async_trait(?Send)]
pub trait Backend: Send {
    fn kind(&self) -> BackendKind;

    /// Whether the target's credentials, if any, are sent to this endpoint. They are withheld from an address that only a member
    /// reports and that does not prove its identity.
    fn sends_credentials_to(&self, endpoint: &str) -> bool;

    /// Whether the credentials have the rights that a recovery needs. It only reads, and needs a quorum.
    async fn check_recovery_login(&self, endpoint: &str, deadline: Deadline) -> Result<(), Trouble>;

    /// When its token expires. `None` if it never does, or if that cannot be read.
    async fn fetch_token_expiry(&self, _endpoint: &str, _: Deadline) -> Option<jiff::Timestamp> {
        None
    }

    /// Reads the state of the cluster within `options.timeout`, and never writes to it. What cannot be read is in the facts as
    /// unknown, with the reason.
    async fn observe(&self, options: &ObserveOptions) -> Facts;

    /// From now on it remembers its runs in `memory` instead of a file, and keeps its connections and what it has found at listeners.
    /// All observations must then use one runtime. To see all of it again, open a new backend.
    fn keep_state(&mut self, memory: Arc<RunMemory>);

    /// From now on it may leave out whatever the quorum does not rest on, as long as all voters serve.
    fn limit_to_quorum(&mut self) {}

    /// From now on, these are the members while no server reports any. For systems that forget them at a restart.
    fn remember_members(&self, _: membership::ListedMembers, _: &ObserveOptions) {}

    /// Ends the connections that it has kept, and keeps the rest.
    fn close_connections(&self);

    fn marks(&self) -> &dyn upkeep_mark::MarkStore;

    fn usage(&self) -> &dyn usage::UsageSource;

    async fn open_key_store(
        &self,
        _endpoint: &str,
        _: Deadline,
    ) -> Result<Box<dyn key_store::KeyStore>, Trouble> {
        Err(Trouble::new(TroubleKind::WrongService, "quorate cannot read single keys of this system"))
    }

    fn commit_probe(&self) -> Option<&dyn commit_probe::CommitProbe> {
        None
    }

    fn membership(&self) -> Option<&dyn membership::Membership> {
        None
    }

    fn snapshots(&self) -> Option<&dyn snapshots::Snapshots> {
        None
    }

    fn store_hashes(&self) -> Option<&dyn snapshots::StoreHashes> {
        None
    }
}

/// The best voter for a request that needs a login: one that receives the credentials, and the leader if possible. With
/// `by_leader`, only the leader can serve the request.
pub fn choose_voter<'f>(backend: &dyn Backend, facts: &'f Facts, by_leader: bool) -> Option<&'f Member> {
    let answering =
        facts.common.reachable_members().filter(|member| member.voter && member.endpoint.is_some());
    answering.min_by_key(|member| {
        let withheld = !member.endpoint.as_deref().is_some_and(|url| backend.sends_credentials_to(url));
        let follows = member.role != Role::Leader;
        if by_leader { (follows, withheld) } else { (withheld, follows) }
    })
}

/// Reads the TLS files of the target; does not connect.
pub fn open_backend(target: &Target) -> Result<Box<dyn Backend>, OpenError> {
    find_system(target.backend).open(target)
}

#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    #[error(transparent)]
    Tls(#[from] TlsFileError),
    #[error("endpoint {endpoint}: {reason}")]
    Endpoint {
        endpoint: String,
        /// The error, and what to write instead.
        reason: String,
    },
    /// What the system does not have, and why.
    #[error("{0}")]
    Unsupported(&'static str),
}

impl From<OpenError> for Failure {
    fn from(error: OpenError) -> Self {
        match error {
            OpenError::Tls(error) => error.into(),
            OpenError::Unsupported(why) => Failure::refused(why),
            other => Failure::usage(other.to_string()),
        }
    }
}
