//! What has become of the keys of a backup in the cluster.

use super::observe::read_keys;
use super::{LiveCluster, is_internal};
use crate::backend::key_store::LiveKey;
use crate::failure::Failure;
use crate::format::keys::KeyTable;
use crate::plan::keys::REQUEST_TIMEOUT;
use crate::quorum::{QuorumState, assess_quorum};
use crate::snapshot::{KeyDifferenceKind, KeyDifferences};
use crate::transport::Deadline;

/// Keys of leases, sessions and locks are left out, and so are new keys.
#[derive(Debug, Default)]
pub struct ChangesSince {
    /// Those only in the backup are deleted.
    pub keys: KeyDifferences,
    /// Keys that exist, and that this login may not read.
    pub hidden: u64,
    pub compared: u64,
    /// Whether the cluster is proven to have had the data of the backup. A key at the same position is then the same.
    pub has_same_past: bool,
}

impl ChangesSince {
    pub async fn add_table(
        &mut self,
        table: &KeyTable,
        cluster: &LiveCluster<'_>,
        examples: usize,
    ) -> Result<(), Failure> {
        cluster.require_system_of(table)?;
        let quorum = assess_quorum(&cluster.facts.common);
        if quorum.state == QuorumState::Lost {
            return Err(Failure::failed(format!("keys cannot be read without a quorum: {}", quorum.why)));
        }
        let lasting = table
            .keys
            .iter()
            .filter(|(key, saved)| !saved.content.lifetime.has_owner() && !is_internal(table.backend, key));
        let keys: Vec<&[u8]> = lasting.map(|(key, _)| key.as_slice()).collect();
        self.compared += keys.len() as u64;
        let compare = cluster.with_store(async |store| {
            for some in keys.chunks(store.max_keys()) {
                let positions = match self.has_same_past {
                    true => store.read_positions(some, Deadline::after(REQUEST_TIMEOUT)).await?,
                    false => vec![None; some.len()],
                };
                let moved = some
                    .iter()
                    .zip(positions)
                    .filter(|(key, position)| *position != Some(table.keys[**key].modified));
                let moved: Vec<&[u8]> = moved.map(|(key, _)| *key).collect();
                for (key, live) in moved.iter().zip(read_keys(store, &moved).await?) {
                    match live {
                        LiveKey::Absent => self.keys.add_key(key, KeyDifferenceKind::OnlyInA, examples),
                        LiveKey::Hidden => self.hidden += 1,
                        LiveKey::Present(live) if live.has_content_of(&table.keys[*key]) => {}
                        LiveKey::Present(_) => self.keys.add_key(key, KeyDifferenceKind::Changed, examples),
                    }
                }
            }
            Ok(())
        });
        compare.await
    }
}
