//! Reads what the cluster has of the keys of a backup.

use crate::backend::Backend;
use crate::backend::key_store::{KeyStore, LiveKey};
use crate::facts::{Facts, Trouble};
use crate::failure::Failure;
use crate::format::keys::{KeyMap, KeyState, KeyTable};
use crate::plan::keys::{REQUEST_TIMEOUT, open_key_store};
use crate::snapshot::save::rank_candidates;
use crate::spool::SpoolError;
use crate::transport::Deadline;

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

    /// Gives `each` every key of the map in order, with its state in the backup and in the cluster.
    pub(super) async fn visit_pairs<K: AsRef<[u8]>>(
        &self,
        mut saved: impl Iterator<Item = Result<(K, KeyState), SpoolError>>,
        mut each: impl FnMut(K, KeyState, LiveKey) -> Result<(), SpoolError>,
    ) -> Result<(), Failure> {
        let visit = self.with_store(async |store| {
            loop {
                let some: Vec<(K, KeyState)> = match saved.by_ref().take(store.max_keys()).collect() {
                    Ok(some) => some,
                    Err(error) => return Ok(Err(error)),
                };
                if some.is_empty() {
                    return Ok(Ok(()));
                }
                let live =
                    read_keys(store, &some.iter().map(|(key, _)| key.as_ref()).collect::<Vec<_>>()).await?;
                if let Err(error) =
                    some.into_iter().zip(live).try_for_each(|((key, saved), live)| each(key, saved, live))
                {
                    return Ok(Err(error));
                }
            }
        });
        Ok(visit.await??)
    }

    /// Reads the keys of the table that exist. A key that cannot be read counts as unchanged.
    pub async fn read_existing(&self, table: &KeyTable) -> Result<KeyMap, Failure> {
        self.require_system_of(table)?;
        let mut existing = KeyMap::default();
        let keep = |key: &[u8], saved, live| match live {
            LiveKey::Absent => Ok(()),
            LiveKey::Hidden => existing.insert(key, &saved),
            LiveKey::Present(live) => existing.insert(key, &live),
        };
        self.visit_pairs(table.keys.iter(), keep).await?;
        Ok(existing)
    }
}
