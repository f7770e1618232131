//! One transaction writes our key, finds the oldest one, and reads the epoch.

use super::{EtcdEntry, EtcdLocks, LockError, decode_epoch};
use crate::backend::LOCK_EPOCH_KEY;
use crate::backend::etcd::await_response;
use crate::lock::RECOVERY_PAUSE;
use crate::transport::Deadline;
use etcd_client::{
    Client, Compare, CompareOp, GetOptions, KeyValue, PutOptions, SortOrder, SortTarget, Txn, TxnOp,
};

/// The term of the first leader, also after a restore.
pub(super) const FIRST_TERM: u64 = 2;
/// A log with fewer entries was begun a moment ago.
const NEW_LOG_ENTRIES: u64 = 64;
/// From here on, the restore has raised the revisions.
const RAISED_REVISION: u64 = 1_000_000_000;

impl EtcdEntry<'_> {
    pub(super) async fn join_queue(&self, deadline: Deadline) -> Result<Option<u64>, LockError> {
        let is_restored = async { self.is_first_term && self.locks.was_just_restored(deadline).await };
        let (token, is_restored) = tokio::join!(self.write_key(deadline), is_restored);
        if is_restored && !self.locks.has_paused.replace(true) {
            self.locks.revoke(self.lease, deadline).await?;
            tokio::time::sleep(RECOVERY_PAUSE).await;
            return Err(LockError::Lost("the cluster was just restored".into()));
        }
        token
    }

    async fn write_key(&self, deadline: Deadline) -> Result<Option<u64>, LockError> {
        let put = TxnOp::put(self.key.as_str(), self.holder, Some(PutOptions::new().with_lease(self.lease)));
        let oldest = GetOptions::new()
            .with_prefix()
            .with_keys_only()
            .with_sort(SortTarget::Create, SortOrder::Ascend)
            .with_limit(1);
        let oldest = TxnOp::get(self.prefix.as_str(), Some(oldest));
        let epoch = TxnOp::get(LOCK_EPOCH_KEY, None);
        // A request without an answer is sent again, and may find the key that the first one wrote.
        let txn = Txn::new()
            .when([Compare::create_revision(self.key.as_str(), CompareOp::Equal, 0)])
            .and_then([put, oldest.clone(), epoch.clone()])
            .or_else([oldest, epoch, TxnOp::get(self.key.as_str(), None)]);
        let outcome = self.locks.transact(txn, deadline).await?;
        let earlier = outcome.found.get(2).and_then(|own| own.kvs().first());
        self.created.set(earlier.map_or(outcome.revision, KeyValue::create_revision));
        if !outcome.found.first().is_some_and(|oldest| self.is_own(oldest)) {
            return Ok(None);
        }
        self.epoch.set(outcome.found.get(1).map(decode_epoch).transpose()?);
        Ok(Some(self.created.get().cast_unsigned()))
    }
}

impl EtcdLocks {
    /// By a tool that cannot raise revisions: the recovery is about to raise the epoch instead. Only a restored cluster has more
    /// revisions than entries.
    async fn was_just_restored(&self, deadline: Deadline) -> bool {
        // With authentication, later versions report their status only to root. Their tools can raise revisions.
        let ask = async |client: Client, deadline| {
            Ok(await_response(deadline, client.maintenance_client().status()).await.ok())
        };
        let Ok(Some(status)) = self.request(deadline, ask).await else { return false };
        let revision = status.header().map_or(0, |header| header.revision().cast_unsigned());
        status.raft_index() < NEW_LOG_ENTRIES.min(revision) && revision < RAISED_REVISION
    }
}
