//! One transaction writes our key, finds the oldest one, and reads the epoch.

use super::{EtcdEntry, LockError, decode_epoch};
use crate::backend::LOCK_EPOCH_KEY;
use crate::transport::Deadline;
use etcd_client::{Compare, CompareOp, GetOptions, KeyValue, PutOptions, SortOrder, SortTarget, Txn, TxnOp};

impl EtcdEntry<'_> {
    pub(super) async fn join_queue(&self, deadline: Deadline) -> Result<Option<u64>, LockError> {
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
            // Older keys can belong to a lock with a longer name, or to no lock.
            let before = self.find_predecessor(deadline).await?;
            return Ok(before.is_none().then(|| self.created.get().cast_unsigned()));
        }
        self.epoch.set(outcome.found.get(1).map(decode_epoch).transpose()?);
        Ok(Some(self.created.get().cast_unsigned()))
    }
}
