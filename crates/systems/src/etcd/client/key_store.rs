//! Reads and conditional writes of many keys, as transactions.

use super::connect::await_response;
use super::{Etcd, EtcdError};
use crate::backend::key_store::{KeyStore, KeyVisitor, KeyWrite, LiveKey, WriteOutcome};
use crate::consent::Consent;
use crate::facts::{Trouble, TroubleKind};
use crate::format::etcd::KeyValue;
use crate::format::keys::KeyState;
use crate::transport::Deadline;
use async_trait::async_trait;
use etcd_client::{Compare, CompareOp, GetOptions, KvClient, Txn, TxnOp, TxnOpResponse};

/// The default of `--max-txn-ops`.
const MAX_OPERATIONS: usize = 128;
/// Room for `MAX_OPERATIONS` values of 2 MiB.
const MAX_ANSWER_BYTES: usize = MAX_OPERATIONS << 21;
/// The server loads their values, although it does not send them.
const LISTED_KEYS: i64 = 512;

pub(super) struct EtcdKeyStore(KvClient);

fn is_too_large(trouble: &Trouble) -> bool {
    let causes = [
        EtcdError::TooManyOperations,
        EtcdError::RequestTooLarge,
        EtcdError::MessageTooLarge,
        EtcdError::AnswerTooLarge,
    ];
    causes.iter().any(|cause| cause.is_cause_of(trouble))
}

fn describe_answer(answer: TxnOpResponse) -> Option<LiveKey> {
    let TxnOpResponse::Get(answer) = answer else { return None };
    Some(answer.kvs().first().map_or(LiveKey::Absent, |kv| LiveKey::Present(describe_key(kv))))
}

fn describe_key(kv: &etcd_client::KeyValue) -> KeyState {
    let row = KeyValue {
        key: kv.key(),
        create_revision: kv.create_revision(),
        mod_revision: kv.mod_revision(),
        version: kv.version(),
        value: kv.value(),
        lease: kv.lease(),
    };
    row.to_state()
}

impl EtcdKeyStore {
    pub(super) async fn open(
        etcd: &Etcd,
        endpoint: &str,
        deadline: Deadline,
    ) -> Result<EtcdKeyStore, Trouble> {
        Ok(EtcdKeyStore(
            etcd.client_for(endpoint, deadline)
                .await?
                .kv_client()
                .max_decoding_message_size(MAX_ANSWER_BYTES),
        ))
    }

    async fn read_with(
        &self,
        keys: &[&[u8]],
        options: GetOptions,
        deadline: Deadline,
    ) -> Result<Vec<LiveKey>, Trouble> {
        let mut found = Vec::new();
        let mut count = keys.len();
        while found.len() < keys.len() {
            let reads =
                keys[found.len()..].iter().take(count).map(|key| TxnOp::get(*key, Some(options.clone())));
            let reads: Vec<TxnOp> = reads.collect();
            let wanted = found.len() + reads.len();
            match await_response(deadline, self.0.clone().txn(Txn::new().and_then(reads))).await {
                Err(trouble) if count > 1 && is_too_large(&trouble) => count /= 2,
                answer => {
                    found.extend(answer?.op_responses().into_iter().filter_map(describe_answer));
                    if found.len() != wanted {
                        return Err(Trouble::new(
                            TroubleKind::Garbage,
                            "the transaction has no result for each key",
                        ));
                    }
                }
            }
        }
        Ok(found)
    }
}

#[async_trait(?Send)]
impl KeyStore for EtcdKeyStore {
    fn max_keys(&self) -> usize {
        MAX_OPERATIONS
    }

    async fn read(&self, keys: &[&[u8]], deadline: Deadline) -> Result<Vec<LiveKey>, Trouble> {
        self.read_with(keys, GetOptions::new(), deadline).await
    }

    async fn read_positions(&self, keys: &[&[u8]], deadline: Deadline) -> Result<Vec<Option<i64>>, Trouble> {
        let found = self.read_with(keys, GetOptions::new().with_keys_only(), deadline).await?;
        Ok(found.iter().map(|live| Some(live.state()?.modified)).collect())
    }

    async fn read_past(
        &self,
        keys: &[(&[u8], i64)],
        position: i64,
        deadline: Deadline,
    ) -> Result<Vec<Option<LiveKey>>, Trouble> {
        let names: Vec<&[u8]> = keys.iter().map(|(name, _)| *name).collect();
        let causes = [EtcdError::Compacted, EtcdError::FutureRevision];
        match self.read_with(&names, GetOptions::new().with_revision(position), deadline).await {
            Err(trouble) if causes.iter().any(|cause| cause.is_cause_of(&trouble)) => {
                Ok(vec![None; keys.len()])
            }
            found => Ok(found?.into_iter().map(Some).collect()),
        }
    }

    async fn list_some(&self, deadline: Deadline) -> Result<Vec<(Vec<u8>, KeyState)>, Trouble> {
        let options = GetOptions::new().with_all_keys().with_keys_only().with_limit(LISTED_KEYS);
        let page = await_response(deadline, self.0.clone().get("", Some(options))).await?;
        Ok(page.kvs().iter().map(|kv| (kv.key().to_owned(), describe_key(kv))).collect())
    }

    async fn write(
        &self,
        _: &Consent,
        writes: &[KeyWrite<'_>],
        deadline: Deadline,
    ) -> Result<WriteOutcome, Trouble> {
        // A key that does not exist has the revision 0.
        let conditions = writes
            .iter()
            .map(|write| Compare::mod_revision(write.key, CompareOp::Equal, write.expected.unwrap_or(0)));
        let operations = writes.iter().map(|write| match write.content {
            Some(content) => TxnOp::put(write.key, content.value.clone(), None),
            None => TxnOp::delete(write.key, None),
        });
        let txn = Txn::new().when(conditions.collect::<Vec<_>>()).and_then(operations.collect::<Vec<_>>());
        match await_response(deadline, self.0.clone().txn(txn)).await {
            Ok(answer) if answer.succeeded() => {
                Ok(WriteOutcome::Written(answer.header().map(|header| header.revision())))
            }
            Ok(_) => Ok(WriteOutcome::Conflict(None)),
            Err(trouble) if is_too_large(&trouble) => Ok(WriteOutcome::TooLarge),
            Err(trouble) if EtcdError::NoSpace.is_cause_of(&trouble) => {
                Ok(WriteOutcome::Refused(trouble.detail.to_string()))
            }
            Err(trouble) => Err(trouble),
        }
    }

    async fn scan(
        &self,
        prefix: &[u8],
        visit: &mut KeyVisitor<'_>,
        deadline: Deadline,
    ) -> Result<(), Trouble> {
        // The character after `/`.
        let end = [prefix.strip_suffix(b"/").unwrap_or(prefix), b"0"].concat();
        let options = GetOptions::new().with_range(end).with_limit(MAX_OPERATIONS as i64);
        let mut from = prefix.to_vec();
        loop {
            let page = await_response(deadline, self.0.clone().get(from, Some(options.clone()))).await?;
            let goes_on =
                page.kvs().iter().try_for_each(|kv| visit(kv.key(), &describe_key(kv))).is_continue();
            let Some(last) = page.kvs().last().filter(|_| goes_on && page.more()) else { return Ok(()) };
            from = [last.key(), b"\0"].concat();
        }
    }
}
