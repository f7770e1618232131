//! Consul wakes every client that watches a key. So only the first client that waits watches the lock, and each other one
//! watches the key `NAME/.queue/SESSION` of the client before it. The queue only saves requests: the key of the lock alone
//! decides who holds it, and `consul lock`, which does not queue, is excluded as well.

use super::{ConsulEntry, LockError, REQUEST_TIMEOUT, RETRY_PAUSE, StoredKey};
use crate::diagnostic;
use crate::transport::Deadline;
use serde_json::json;

impl ConsulEntry<'_> {
    fn queue_key(&self, session: &str) -> String {
        format!("{}/.queue/{session}", self.request.name.without_slash())
    }

    /// False if that fails, for example because the token allows only the key of the lock.
    pub(super) async fn enter_queue(&self) -> bool {
        self.is_queued.set(true);
        let path = format!("kv/{}?acquire={}", self.queue_key(&self.session), self.session);
        self.locks
            .put::<bool>(&path, self.request.holder.as_bytes(), Deadline::after(REQUEST_TIMEOUT))
            .await
            .is_ok()
    }

    pub(super) async fn leave_queue(&self, deadline: Deadline) {
        if self.is_queued.get() && self.delete_key(&self.queue_key(&self.session), deadline).await {
            self.is_queued.set(false);
        }
    }

    /// Returns when this client should try the lock, and whether others may still be before it.
    pub(super) async fn wait_in_queue(&self) -> bool {
        match self.wait_for_predecessors().await {
            Ok(is_behind) => is_behind,
            Err(error) => {
                diagnostic::pause(RETRY_PAUSE).await;
                !error.is_final()
            }
        }
    }

    async fn wait_for_predecessors(&self) -> Result<bool, LockError> {
        while let Some(before) = self.find_predecessor().await? {
            let mut index = before.modify_index;
            while let (Some(found), changed) = self.locks.watch_key(&before.key, index).await?
                && found.is_held()
            {
                index = changed;
                // A client that was killed or paused stays in the queue until its session expires.
                let lock = self.locks.read_key(&self.key, Deadline::after(REQUEST_TIMEOUT)).await?;
                if !lock.is_some_and(|lock| lock.is_held() && !self.is_ours(&lock)) {
                    return Ok(true);
                }
            }
        }
        Ok(false)
    }

    /// Also deletes the keys of clients whose session has ended.
    async fn find_predecessor(&self) -> Result<Option<StoredKey>, LockError> {
        let prefix = self.queue_key("");
        let deadline = Deadline::after(REQUEST_TIMEOUT);
        let (mut keys, _) =
            self.locks.get::<StoredKey>(&format!("kv/{prefix}?recurse&consistent"), deadline).await?;
        let is_session = |id: &str| id.len() == 36 && id.chars().all(|c| c.is_ascii_hexdigit() || c == '-');
        keys.retain(|found| found.key.strip_prefix(&prefix).is_some_and(is_session));
        let (waiting, ended): (Vec<_>, Vec<_>) = keys.into_iter().partition(StoredKey::is_held);
        for found in ended {
            self.delete_key(&found.key, deadline).await;
        }
        let own = waiting.iter().find(|found| self.is_ours(found)).map_or(0, |own| own.modify_index);
        Ok(waiting
            .into_iter()
            .filter(|found| found.modify_index < own)
            .max_by_key(|found| found.modify_index))
    }

    async fn delete_key(&self, key: &str, deadline: Deadline) -> bool {
        self.locks.transact(json!([{ "KV": { "Verb": "delete", "Key": key } }]), deadline).await == Ok(true)
    }
}
