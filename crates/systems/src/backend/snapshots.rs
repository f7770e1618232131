//! How `snapshot` streams the state of one member, and fetches the hash that verifies the file.

use crate::facts::Trouble;
use crate::transport::Deadline;
use async_trait::async_trait;
use std::time::Duration;

/// Which data a snapshot is to have.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SnapshotSource {
    /// Everything that was acknowledged before, as far as the system can guarantee it: needs a leader.
    Cluster,
    /// What this member has: works without a leader.
    Member,
}

/// Nothing here writes to the cluster.
#[async_trait(?Send)]
pub trait Snapshots {
    /// `connect` limits the time until the member begins to answer, and `idle` each later pause.
    async fn open_stream(
        &self,
        endpoint: &str,
        source: SnapshotSource,
        connect: Deadline,
        idle: Duration,
    ) -> Result<Box<dyn SnapshotStream>, Trouble>;
}

#[async_trait(?Send)]
pub trait SnapshotStream {
    /// The size that the member announced, without the checksum at the end; `None` if it announced none.
    fn announced_bytes(&self) -> Option<u64>;

    /// The zxid of the data; only ZooKeeper announces it.
    fn position(&self) -> Option<u64> {
        None
    }

    /// Appends the next message to `into`; false at the end.
    async fn next(&mut self, into: &mut Vec<u8>) -> Result<bool, Trouble>;
}

/// Members that hash their data at a revision on request.
#[async_trait(?Send)]
pub trait StoreHashes {
    async fn hash_at_revision(
        &self,
        endpoint: &str,
        revision: i64,
        deadline: Deadline,
    ) -> Result<StoreHash, Trouble>;
}

/// A hash over the keys of all revisions up to one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StoreHash {
    pub hash: u32,
    /// The last compaction, -1 for none. Only hashes with the same compaction are comparable.
    pub compacted: i64,
    pub current: i64,
}
