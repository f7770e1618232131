//! What has become of the keys of a backup in the cluster.

use super::observe::read_keys;
use super::{LiveCluster, is_internal};
use crate::backend::key_store::{KeyStore, LiveKey};
use crate::facts::Trouble;
use crate::failure::Failure;
use crate::format::keys::{KeyState, KeyTable};
use crate::plan::keys::REQUEST_TIMEOUT;
use crate::quorum::{QuorumState, assess_quorum};
use crate::snapshot::{KeyDifferenceKind, KeyDifferences};
use crate::transport::Deadline;

/// Keys of leases, sessions and locks are left out, and so are new keys.
#[derive(Debug, Default)]
pub struct ChangesSince {
    /// A key that is only in the backup has been deleted since.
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
        let is_lasting = |(key, saved): &(&[u8], KeyState)| {
            !saved.content.lifetime.has_owner() && !is_internal(table.backend, key)
        };
        let mut lasting = table.keys.iter().filter(|item| item.as_ref().map_or(true, is_lasting));
        let compare = cluster.with_store(async |store| {
            loop {
                match lasting.by_ref().take(store.max_keys()).collect::<Result<Vec<_>, _>>() {
                    Ok(some) if !some.is_empty() => self.add_keys(&some, store, examples).await?,
                    ended => return Ok(ended.map(drop)),
                }
            }
        });
        Ok(compare.await??)
    }

    async fn add_keys(
        &mut self,
        saved: &[(&[u8], KeyState)],
        store: &dyn KeyStore,
        examples: usize,
    ) -> Result<(), Trouble> {
        self.compared += saved.len() as u64;
        let names: Vec<&[u8]> = saved.iter().map(|(key, _)| *key).collect();
        let positions = match self.has_same_past {
            true => store.read_positions(&names, Deadline::after(REQUEST_TIMEOUT)).await?,
            false => vec![None; names.len()],
        };
        let moved =
            saved.iter().zip(positions).filter(|((_, saved), position)| *position != Some(saved.modified));
        let (names, moved): (Vec<&[u8]>, Vec<&KeyState>) =
            moved.map(|((key, saved), _)| (*key, saved)).unzip();
        for ((key, saved), live) in names.iter().zip(moved).zip(read_keys(store, &names).await?) {
            match live {
                LiveKey::Absent => self.keys.add_key(key, KeyDifferenceKind::OnlyInA, examples),
                LiveKey::Hidden => self.hidden += 1,
                LiveKey::Present(live) if live.has_content_of(saved) => {}
                LiveKey::Present(_) => self.keys.add_key(key, KeyDifferenceKind::Changed, examples),
            }
        }
        Ok(())
    }
}
