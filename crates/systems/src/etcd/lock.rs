//! etcd: keys `NAME/LEASE` as `etcdctl lock` writes them. The oldest holds the lock; its create_revision is the token.

mod join;
mod requests;

use super::client::{Etcd, EtcdError, await_response, list_lock_keys};
use crate::backend::{LOCK_EPOCH_KEY, OpenError};
use crate::consent::Consent;
use crate::diagnostic;
use crate::error::ErrorChain;
use crate::facts::{Trouble, TroubleKind};
use crate::lock::clock::boot_time;
use crate::lock::deadline::Renewal;
use crate::lock::failover::Failover;
use crate::lock::repeat::repeat_until_answered;
use crate::lock::{
    LockError, LockName, LockRequest, LockService, LockSession, OWN_PREFIX, QueueEntry, parse_epoch,
};
use crate::target::Target;
use crate::transport::Deadline;
use async_trait::async_trait;
use etcd_client::{
    Client, Compare, CompareOp, Error, GetOptions, GetResponse, KeyValue, SortOrder, SortTarget, Txn, TxnOp,
    TxnOpResponse, WatchFilterType, WatchOptions, WatchStream,
};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::Mutex;

/// How long a watch is believed before the keys are read again: a connection can die without a sign.
const WATCH_TIME: Duration = Duration::from_secs(30);

/// How long one request may take while waiting.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);

const RETRY_PAUSE: Duration = Duration::from_millis(250);

/// Most commands are short: until then their lock is not watched.
const WATCH_DELAY: Duration = Duration::from_millis(500);

/// So many entries are read at a time when the one before ours is looked for.
const PAGE: i64 = 16;

pub(super) struct EtcdLocks {
    etcd: Etcd,
    endpoints: Vec<String>,
    failover: Failover,
    /// By position of the endpoint. The lock is held during a login: one is enough for several requests.
    clients: Mutex<BTreeMap<usize, Client>>,
}

impl EtcdLocks {
    pub(super) fn open(target: &Target) -> Result<EtcdLocks, OpenError> {
        let endpoints = target.endpoints.clone();
        let failover = Failover::new(endpoints.len());
        Ok(EtcdLocks { etcd: Etcd::open(target.clone())?, endpoints, failover, clients: Mutex::default() })
    }

    async fn get(
        &self,
        key: &str,
        options: GetOptions,
        deadline: Deadline,
    ) -> Result<GetResponse, LockError> {
        let get = async |client: Client, deadline| {
            Ok(await_response(deadline, client.kv_client().get(key, Some(options.clone()))).await?)
        };
        self.request(deadline, get).await
    }

    async fn transact(&self, txn: Txn, deadline: Deadline) -> Result<Outcome, LockError> {
        let send = async |client: Client, deadline| {
            let answer = await_response(deadline, client.kv_client().txn(txn.clone())).await?;
            let revision = answer.header().map_or(0, |header| header.revision());
            let found = answer.op_responses().into_iter().filter_map(|response| match response {
                TxnOpResponse::Get(get) => Some(get),
                _ => None,
            });
            Ok(Outcome { succeeded: answer.succeeded(), revision, found: found.collect() })
        };
        self.request(deadline, send).await
    }

    async fn revoke(&self, lease: i64, deadline: Deadline) -> Result<(), LockError> {
        let revoke = async |client: Client, deadline: Deadline| match await_response(
            deadline,
            client.lease_client().revoke(lease),
        )
        .await
        {
            Err(trouble) if !EtcdError::LeaseNotFound.is_cause_of(&trouble) => Err(trouble.into()),
            _ => Ok(()),
        };
        self.request(deadline, revoke).await
    }

    /// Returns when one of the keys was deleted after `revision`, or when it is time to read them again.
    async fn watch_deletion(&self, keys: &[&str], revision: i64) -> Result<(), LockError> {
        let watch = async |client: Client, _: Deadline| {
            let Some((first, others)) = keys.split_first() else { return Ok(()) };
            let options = || {
                let options = WatchOptions::new().with_start_revision(revision + 1);
                Some(options.with_filters([WatchFilterType::NoPut]))
            };
            let open = Deadline::after(REQUEST_TIMEOUT);
            let mut stream = await_response(open, client.watch_client().watch(*first, options())).await?;
            for key in others {
                await_response(open, stream.watch(*key, options())).await?;
            }
            match Deadline::after(WATCH_TIME).run(wait_for_event(&mut stream)).await {
                Some(ended) => Ok(ended?),
                None => Ok(()),
            }
        };
        // The timeout covers the connection and the login, during which other requests wait.
        self.failover.until_moved(self.request_once(Deadline::after(REQUEST_TIMEOUT), watch)).await
    }
}

/// An error if the server does not watch any more, for example because the revision is compacted.
async fn wait_for_event(stream: &mut WatchStream) -> Result<(), Trouble> {
    while let Some(answer) = stream
        .message()
        .await
        .map_err(|error| Trouble::new(TroubleKind::ConnectionReset, ErrorChain::from(error)))?
    {
        if answer.canceled() {
            let why = format!("the server has canceled the watch {}", answer.cancel_reason());
            return Err(Trouble::new(TroubleKind::ServerError, why));
        }
        if !answer.events().is_empty() {
            return Ok(());
        }
    }
    Err(Trouble::new(TroubleKind::ConnectionReset, "the server has ended the watch"))
}

struct Outcome {
    succeeded: bool,
    revision: i64,
    /// The answers to reads, in order.
    found: Vec<GetResponse>,
}

#[async_trait(?Send)]
impl LockService for EtcdLocks {
    async fn open_session<'a>(
        &'a self,
        request: &'a LockRequest,
        deadline: Deadline,
    ) -> Result<(Box<dyn LockSession + 'a>, Renewal), LockError> {
        let seconds = i64::try_from(request.ttl.as_secs_f64().ceil() as u64).unwrap_or(i64::MAX);
        let grant = async |client: Client, deadline| {
            let sent = boot_time();
            let lease = await_response(deadline, client.lease_client().grant(seconds, None)).await?;
            let renewal = Renewal { sent, ttl: Duration::from_secs(lease.ttl().unsigned_abs()) };
            Ok((lease.id(), renewal))
        };
        let (lease, renewal) = self.request(deadline, grant).await?;
        let prefix = queue_prefix(&request.name);
        let entry = EtcdEntry {
            locks: self,
            holder: &request.holder,
            lease,
            ttl: renewal.ttl,
            key: format!("{prefix}{lease:x}"),
            record: record_key(&request.name),
            prefix,
            created: Cell::new(0),
            epoch: Cell::new(None),
        };
        let entry: Box<dyn LockSession + 'a> = Box::new(entry);
        Ok((entry, renewal))
    }

    async fn read_epoch(&self, deadline: Deadline) -> Result<u64, LockError> {
        decode_epoch(&self.get(LOCK_EPOCH_KEY, GetOptions::new(), deadline).await?)
    }

    async fn list_queue(&self, name: &LockName, deadline: Deadline) -> Result<Vec<QueueEntry>, LockError> {
        let prefix = queue_prefix(name);
        let options = GetOptions::new().with_prefix().with_sort(SortTarget::Create, SortOrder::Ascend);
        let found = self.get(&prefix, options, deadline).await?;
        Ok(found.kvs().iter().filter(|pair| is_queue_entry(pair, &prefix)).map(read_entry).collect())
    }

    async fn list_names(&self, deadline: Deadline) -> Result<Vec<String>, LockError> {
        let list = async |client: Client, deadline| {
            let keys = list_lock_keys(&client, deadline).await?;
            let mut names: Vec<String> =
                keys.iter().map(|lock| String::from_utf8_lossy(lock.name()).into_owned()).collect();
            names.sort();
            names.dedup();
            Ok(names)
        };
        self.request(deadline, list).await
    }

    async fn take_from(
        &self,
        _: &Consent,
        _: &LockName,
        holder: &QueueEntry,
        deadline: Deadline,
    ) -> Result<(), LockError> {
        let created = holder.token.cast_signed();
        let same = Compare::create_revision(holder.key.as_str(), CompareOp::Equal, created);
        let txn = Txn::new().when([same]).and_then([TxnOp::delete(holder.key.as_str(), None)]);
        match self.transact(txn, deadline).await?.succeeded {
            true => Ok(()),
            false => Err(LockError::Lost("it has another holder now".into())),
        }
    }

    async fn read_record(&self, name: &LockName, deadline: Deadline) -> Result<Option<String>, LockError> {
        let found = self.get(&record_key(name), GetOptions::new(), deadline).await?;
        Ok(found.kvs().first().map(|pair| String::from_utf8_lossy(pair.value()).into_owned()))
    }
}

fn decode_epoch(found: &GetResponse) -> Result<u64, LockError> {
    found.kvs().first().map_or(Ok(0), |pair| parse_epoch(pair.value()))
}

fn queue_prefix(name: &LockName) -> String {
    format!("{name}/")
}

/// `a` and `/a` are two locks, as for `etcdctl lock`.
fn record_key(name: &LockName) -> String {
    format!("{OWN_PREFIX}/last/{name}")
}

/// The lock `a` is the prefix `a/`, which also contains the lock `a/b`.
fn is_child(pair: &KeyValue, prefix: &str) -> bool {
    let id = pair.key().strip_prefix(prefix.as_bytes());
    id.is_some_and(|id| !id.is_empty() && !id.contains(&b'/'))
}

/// The key of a client ends in the id of its lease.
fn is_queue_entry(pair: &KeyValue, prefix: &str) -> bool {
    pair.lease() != 0 && pair.key() == format!("{prefix}{:x}", pair.lease()).as_bytes()
}

fn read_entry(pair: &KeyValue) -> QueueEntry {
    QueueEntry {
        key: String::from_utf8_lossy(pair.key()).into_owned(),
        holder: String::from_utf8_lossy(pair.value()).into_owned(),
        token: pair.create_revision().cast_unsigned(),
        session: format!("{:x}", pair.lease()),
        is_overdue: false,
    }
}

/// One client in the queue.
struct EtcdEntry<'a> {
    locks: &'a EtcdLocks,
    holder: &'a str,
    lease: i64,
    ttl: Duration,
    prefix: String,
    key: String,
    record: String,
    /// create_revision of the key, once it is written.
    created: Cell<i64>,
    /// The epoch that was read with the token, if the lock was free.
    epoch: Cell<Option<u64>>,
}

impl EtcdEntry<'_> {
    /// The key before ours in the queue, with the revision at which it was there. `None` if ours is the first. One read that a
    /// quorum confirms says so, and that our own key is there.
    async fn find_predecessor(&self, deadline: Deadline) -> Result<Option<(String, i64)>, LockError> {
        let mut newest = self.created.get() - 1;
        loop {
            let before = GetOptions::new()
                .with_prefix()
                .with_max_create_revision(newest)
                .with_sort(SortTarget::Create, SortOrder::Descend)
                .with_limit(PAGE);
            let own = TxnOp::get(self.key.as_str(), Some(GetOptions::new().with_keys_only()));
            let txn = Txn::new().and_then([own, TxnOp::get(self.prefix.as_str(), Some(before))]);
            let outcome = self.locks.transact(txn, deadline).await?;
            let [own, before] = outcome.found.as_slice() else {
                return Err(Trouble::new(TroubleKind::Garbage, "a transaction without results").into());
            };
            if !self.is_own(own) {
                return Err(self.deleted());
            }
            if let Some(pair) = before.kvs().iter().find(|pair| is_child(pair, &self.prefix)) {
                let key = String::from_utf8_lossy(pair.key()).into_owned();
                if !is_queue_entry(pair, &self.prefix) {
                    // It can be data, or the lock of a client with another recipe.
                    return Err(LockError::Refused(format!(
                        "the key {key} exists and is not a lock: use another name"
                    )));
                }
                return Ok(Some((key, outcome.revision)));
            }
            match before.kvs().last() {
                Some(pair) if before.kvs().len() as i64 == PAGE => newest = pair.create_revision() - 1,
                _ => return Ok(None),
            }
        }
    }

    fn is_own(&self, found: &GetResponse) -> bool {
        found.kvs().first().is_some_and(|pair| pair.create_revision() == self.created.get())
    }

    fn deleted(&self) -> LockError {
        LockError::Lost(format!("the key {} was deleted", self.key))
    }

    /// The revision at which our key was there; `None` if it is gone.
    async fn confirm_key(&self, deadline: Deadline) -> Result<Option<i64>, LockError> {
        let own = self.locks.get(&self.key, GetOptions::new().with_keys_only(), deadline).await?;
        Ok(self.is_own(&own).then(|| own.header().map_or(0, |header| header.revision())))
    }
}

#[async_trait(?Send)]
impl LockSession for EtcdEntry<'_> {
    fn key(&self) -> String {
        self.key.clone()
    }

    fn id(&self) -> String {
        format!("{:x}", self.lease)
    }

    async fn read_epoch(&self, deadline: Deadline) -> Result<u64, LockError> {
        match self.epoch.take() {
            Some(epoch) => Ok(epoch),
            None => self.locks.read_epoch(deadline).await,
        }
    }

    async fn join(&self, deadline: Deadline) -> Result<Option<u64>, LockError> {
        self.join_queue(deadline).await
    }

    async fn wait_for_turn(&self) -> Result<(u64, Option<Renewal>), LockError> {
        loop {
            let waited = match self.find_predecessor(Deadline::after(REQUEST_TIMEOUT)).await {
                Ok(None) => return Ok((self.created.get().cast_unsigned(), None)),
                Ok(Some((before, revision))) => {
                    self.locks.watch_deletion(&[&before, &self.key], revision).await
                }
                Err(error) => Err(error),
            };
            match waited {
                Err(error) if error.is_temporary() => diagnostic::pause(RETRY_PAUSE).await,
                other => other?,
            }
        }
    }

    async fn renew(&self, deadline: Deadline) -> Result<Renewal, LockError> {
        let renew = async |client: Client, deadline: Deadline| {
            let sent = boot_time();
            // Opening the stream renews once; dropping it ends the stream, not the lease.
            let mut leases = client.lease_client();
            let answer = deadline.run(leases.keep_alive(self.lease)).await;
            if let Some(Err(Error::LeaseKeepAliveError(why))) = &answer
                && why.contains("lease not found")
            {
                return Err(LockError::Lost("its lease has expired or was revoked".into()));
            }
            let answer =
                answer.ok_or_else(|| Trouble::new(TroubleKind::NoAnswer, "no answer within the deadline"))?;
            await_response(deadline, async { answer }).await?;
            Ok(Renewal { sent, ttl: self.ttl })
        };
        self.locks.request(deadline, renew).await
    }

    async fn watch_loss(&self) -> String {
        diagnostic::pause(WATCH_DELAY).await;
        loop {
            let watched = match self.confirm_key(Deadline::after(REQUEST_TIMEOUT)).await {
                Ok(None) => return self.deleted().to_string(),
                Ok(Some(revision)) => self.locks.watch_deletion(&[&self.key], revision).await,
                Err(error) => Err(error),
            };
            if watched.is_err() {
                diagnostic::pause(RETRY_PAUSE).await;
            }
        }
    }

    async fn write_record(&self, text: &str, deadline: Deadline) -> Result<(), LockError> {
        let ours = Compare::create_revision(self.key.as_str(), CompareOp::Equal, self.created.get());
        let txn = Txn::new().when([ours]).and_then([TxnOp::put(self.record.as_str(), text, None)]);
        match self.locks.transact(txn, deadline).await?.succeeded {
            true => Ok(()),
            false => Err(self.deleted()),
        }
    }

    async fn confirm(&self, deadline: Deadline) -> Result<(), LockError> {
        self.confirm_key(deadline).await?.map(drop).ok_or_else(|| self.deleted())
    }

    async fn release(self: Box<Self>, deadline: Deadline) -> Result<(), LockError> {
        // The end of the lease deletes the key.
        repeat_until_answered(deadline, async |deadline| self.locks.revoke(self.lease, deadline).await).await
    }

    async fn abandon(self: Box<Self>, deadline: Deadline) {
        let _ = self.locks.revoke(self.lease, deadline).await;
    }
}
