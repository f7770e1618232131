//! What a drill needs of the system it drills. Another system is one more file like `etcd.rs`, and its arm in
//! [`find_system`].

use super::consul::ConsulSystem;
use super::etcd::EtcdSystem;
use super::oracle::WriteOperation;
use super::vault::VaultSystem;
use super::zookeeper::ZookeeperSystem;
use crate::consent::Consent;
use crate::error::{ErrorChain, format_err};
use crate::facts::{BackendKind, Trouble};
use crate::lab::state::LabMember;
use crate::target::Target;
use crate::transport::Deadline;
use async_trait::async_trait;
use std::collections::BTreeMap;
use std::time::Duration;

/// A system that can be drilled.
#[async_trait(?Send)]
pub(super) trait DrillSystem: Sync {
    /// Opens a client of the one member at `endpoint`.
    async fn open_client(
        &self,
        target: &Target,
        consent: &Consent,
        endpoint: &str,
        deadline: Deadline,
    ) -> Result<Box<dyn KeyValueClient>, ErrorChain>;

    /// Why the scenario with this name means nothing for it, as a sentence fragment.
    fn explain_unsuited(&self, _scenario: &str) -> Option<&'static str> {
        None
    }

    /// What leads its own client to the lab, in commands of the user.
    fn list_client_variables(&self, _: &Target) -> Vec<(&'static str, String)> {
        Vec::new()
    }

    /// How locks are used in drills.
    fn lock_timing(&self) -> LockTiming;

    /// Damages the data of a member, like a disk that loses a write. Returns a description for the user.
    fn corrupt_data(&self, _: &LabMember) -> Result<String, ErrorChain> {
        Err(format_err!("a recovery of this system copies no files"))
    }
}

/// Locks that expire soon, so that a drill is short.
pub(super) struct LockTiming {
    pub(super) ttl: Duration,
    /// At most this long after the last renewal, another client has the lock.
    pub(super) takeover: Duration,
    /// Arguments for servers that must allow it.
    pub(super) arguments: &'static [&'static str],
}

/// A client of one member. It reconnects when the member comes back.
#[async_trait(?Send)]
pub(super) trait KeyValueClient {
    /// Changes a key. Returns when this member has the write, with its position in the cluster's history: the revision of
    /// etcd, the zxid of ZooKeeper, the index of Consul.
    async fn write(
        &mut self,
        key: &str,
        operation: &WriteOperation,
        deadline: Deadline,
    ) -> Result<u64, Trouble>;

    /// Reads every key with this prefix, confirmed by a quorum: never from one member's memory alone.
    async fn read_prefix(
        &mut self,
        prefix: &str,
        deadline: Deadline,
    ) -> Result<BTreeMap<String, String>, Trouble>;

    /// Reads the same from this member's own data alone.
    async fn read_own_copy(
        &mut self,
        prefix: &str,
        deadline: Deadline,
    ) -> Result<BTreeMap<String, String>, Trouble>;
}

pub(super) fn find_system(backend: BackendKind) -> &'static dyn DrillSystem {
    match backend {
        BackendKind::Etcd => &EtcdSystem,
        BackendKind::Zookeeper => &ZookeeperSystem,
        BackendKind::Consul => &ConsulSystem,
        BackendKind::Vault => &VaultSystem,
    }
}

/// Values as text: a drill writes nothing else.
pub(super) fn decode_values(keys: impl IntoIterator<Item = (String, Vec<u8>)>) -> BTreeMap<String, String> {
    keys.into_iter().map(|(key, value)| (key, String::from_utf8_lossy(&value).into_owned())).collect()
}
