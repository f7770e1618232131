//! Reads what the cluster has of the keys of a backup.

use crate::backend::Backend;
use crate::backend::key_store::{KeyStore, LiveKey};
use crate::facts::{Facts, Trouble};
use crate::failure::Failure;
use crate::format::keys::{KeyState, KeyTable};
use crate::plan::keys::{REQUEST_TIMEOUT, open_key_store};
use crate::snapshot::save::rank_candidates;
use crate::transport::Deadline;
use std::collections::BTreeMap;

pub struct LiveCluster<'a> {
    pub backend: &'a dyn Backend,
    pub facts: &'a Facts,
}

pub(super) async fn read_keys(store: &dyn KeyStore, keys: &[&[u8]]) -> Result<Vec<LiveKey>, Trouble> {
    let mut found = Vec::with_capacity(keys.len());
    for some in keys.chunks(store.max_keys()) {
        found.extend(store.read(some, Deadline::after(REQUEST_TIMEOUT)).await?);
    }
    Ok(found)
}

impl LiveCluster<'_> {
    /// The highest revision, raft index or zxid of a member; 0 if none reports one.
    pub fn find_position(&self) -> i64 {
        rank_candidates(self.facts)
            .iter()
            .flatten()
            .map(|member| member.revision.cast_signed())
            .max()
            .unwrap_or(0)
    }

    pub(super) async fn with_store<T>(
        &self,
        read: impl AsyncFnOnce(&dyn KeyStore) -> Result<T, Trouble>,
    ) -> Result<T, Failure> {
        let explain =
            |trouble| Failure::failed(format!("cannot read the keys of {}: {trouble}", self.facts.cluster));
        let store = open_key_store(self.backend, self.facts).await.map_err(explain)?;
        let found = read(store.as_ref()).await;
        store.close(Deadline::after(REQUEST_TIMEOUT)).await;
        found.map_err(explain)
    }

    pub(super) fn require_system_of(&self, table: &KeyTable) -> Result<(), Failure> {
        let (saved, own) = (table.backend, self.facts.common.backend);
        if saved != own {
            return Err(Failure::refused(format!(
                "the backup is of {}, and {} is {}",
                saved.name(),
                self.facts.cluster,
                own.name()
            )));
        }
        Ok(())
    }

    /// In the order of the table.
    pub(super) async fn read_table(&self, table: &KeyTable) -> Result<Vec<LiveKey>, Failure> {
        self.require_system_of(table)?;
        let keys: Vec<&[u8]> = table.keys.keys().map(Vec::as_slice).collect();
        self.with_store(async |store| read_keys(store, &keys).await).await
    }

    /// Those keys of the table that exist. One that cannot be read counts as unchanged.
    pub async fn read_existing(&self, table: &KeyTable) -> Result<BTreeMap<Vec<u8>, KeyState>, Failure> {
        let pairs = table.keys.iter().zip(self.read_table(table).await?);
        let existing = pairs.filter_map(|((key, saved), live)| match live {
            LiveKey::Absent => None,
            LiveKey::Hidden => Some((key.clone(), saved.clone())),
            LiveKey::Present(live) => Some((key.clone(), live)),
        });
        Ok(existing.collect())
    }
}
