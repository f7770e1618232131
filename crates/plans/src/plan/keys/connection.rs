//! Requests about keys at a limited rate, through whichever voter answers.

use super::{REQUEST_TIMEOUT, list_some_keys, open_key_store};
use crate::backend::key_store::{AclChange, KeyStore, KeyWrite, LiveKey, WriteOutcome};
use crate::diagnostic;
use crate::facts::{Trouble, TroubleKind};
use crate::format::kubernetes_objects::find_resource;
use crate::plan::prelude::*;
use futures_util::future::try_join_all;
use std::cell::Cell;
use std::collections::BTreeSet;
use std::time::Duration;

/// In base64, it fits into a transaction of Consul. A larger value goes alone.
const BATCH_BYTES: usize = 256 << 10;
/// For the rate, a key counts once more for each so many bytes.
const BYTES_PER_KEY: usize = 4 << 10;

/// ZooKeeper does not say that a request is longer than `jute.maxbuffer`: it closes the connection. A request above these bytes
/// that loses so many connections in a row is taken to be too large.
const SMALL_REQUEST_BYTES: usize = 4 << 10;
const MOST_LOST_CONNECTIONS: u32 = 3;

/// To any voter; it is opened again after an error.
pub(super) struct Connection<'a> {
    pub(super) driver: &'a LiveDriver,
    pub(super) consent: &'a Consent,
    password: Option<String>,
    store: Cell<Option<Box<dyn KeyStore>>>,
    /// Keys a second; 0 for no limit.
    rate: u32,
    next_request: Cell<Deadline>,
    /// The most bytes for the keys of one request. The limit falls when a server refuses that many.
    most_bytes: Cell<usize>,
}

impl<'a> Connection<'a> {
    pub(super) fn new(
        driver: &'a LiveDriver,
        consent: &'a Consent,
        password: Option<String>,
        rate: u32,
    ) -> Connection<'a> {
        let next_request = Cell::new(Deadline::after(Duration::ZERO));
        Connection {
            driver,
            consent,
            password,
            store: Cell::default(),
            rate,
            next_request,
            most_bytes: Cell::new(BATCH_BYTES),
        }
    }

    pub(super) async fn close(self) {
        self.show_progress(0, 0);
        if let Some(store) = self.store.take() {
            store.close(Deadline::after(QUERY_TIMEOUT)).await;
        }
    }

    /// Repeats the request until it is answered.
    pub(super) async fn call<T>(
        &self,
        request: impl AsyncFn(&dyn KeyStore, Deadline) -> Result<T, Trouble>,
    ) -> Result<T, ErrorChain> {
        let attempt = async || {
            let kept = self.store.take();
            let is_new = kept.is_none();
            let store = match kept {
                Some(store) => Ok(store),
                None => self.open(&self.driver.observe_same_cluster().await?).await,
            };
            let answer = async {
                let store = store?;
                let answer = request(store.as_ref(), Deadline::after(REQUEST_TIMEOUT)).await?;
                self.store.set(Some(store));
                Ok::<T, Trouble>(answer)
            };
            let is_refused = |trouble: &Trouble| {
                matches!(trouble.kind, TroubleKind::PermissionDenied | TroubleKind::Unauthenticated)
            };
            match answer.await {
                // An older login may only have expired.
                Err(trouble) if is_new && is_refused(&trouble) => Ok(Err(trouble.into())),
                answer => answer.map(Ok).map_err(|trouble| Delay::Expected(trouble.into())),
            }
        };
        self.driver.wait_until(attempt).await?
    }

    async fn open(&self, facts: &crate::facts::Facts) -> Result<Box<dyn KeyStore>, Trouble> {
        let store = open_key_store(self.driver.backend(), facts).await?;
        if let Some(password) = &self.password {
            store.add_identity(password, Deadline::after(REQUEST_TIMEOUT)).await?;
        }
        Ok(store)
    }

    pub(super) async fn read(&self, writes: &[KeyWrite<'_>]) -> Result<Vec<LiveKey>, ErrorChain> {
        let keys: Vec<&[u8]> = writes.iter().map(|write| write.key).collect();
        self.call(async |store, deadline| store.read(&keys, deadline).await).await
    }

    /// `requests` counts how often it was sent.
    pub(super) async fn write(
        &self,
        writes: &[KeyWrite<'_>],
        requests: &Cell<u32>,
    ) -> Result<WriteOutcome, ErrorChain> {
        let (bytes, lost) = (writes.iter().map(KeyWrite::count_bytes).sum::<usize>(), Cell::new(0));
        let send = async |store: &dyn KeyStore, deadline| {
            if lost.get() >= MOST_LOST_CONNECTIONS && bytes > SMALL_REQUEST_BYTES {
                return Ok(WriteOutcome::TooLarge);
            }
            requests.update(|count| count + 1);
            match store.write(self.consent, writes, deadline).await {
                Err(trouble) if trouble.kind == TroubleKind::PermissionDenied => {
                    Ok(WriteOutcome::Refused(trouble.to_string()))
                }
                answer => answer.inspect_err(|trouble| {
                    lost.update(
                        |count| if trouble.kind == TroubleKind::ConnectionReset { count + 1 } else { 0 },
                    )
                }),
            }
        };
        let outcome = self.call(send).await?;
        if outcome == WriteOutcome::TooLarge && writes.len() > 1 {
            self.most_bytes.update(|most| most.min(bytes / 2));
        }
        Ok(outcome)
    }

    /// Like [`Connection::take_turn`], but never for two objects of one resource of Kubernetes. They would share a revision, and a
    /// watch that ends between them goes on after both (kubernetes/kubernetes issue 110210).
    pub(super) async fn take_turn_to_write(
        &self,
        writes: impl Iterator<Item = KeyWrite<'_>>,
    ) -> Result<usize, ErrorChain> {
        let target = &self.driver.target;
        let find = |key| {
            find_resource(key, target.kubernetes_prefix.as_deref())
                .filter(|_| target.backend.profile().client.can_store_kubernetes)
        };
        let mut resources = BTreeSet::new();
        let writes =
            writes.take_while(|write| find(write.key).is_none_or(|resource| resources.insert(resource)));
        self.take_turn(writes.map(|write| write.count_bytes())).await
    }

    /// How many of these, from the first on, go into one request. It waits for the turn of that request.
    pub(super) async fn take_turn(&self, sizes: impl Iterator<Item = usize>) -> Result<usize, ErrorChain> {
        let most = self.call(async |store, _| Ok(store.max_keys())).await?;

        let most = if self.rate == 0 { most } else { most.min(self.rate as usize / 10).max(1) };
        let (mut count, mut bytes) = (0, 0);
        for size in sizes.take(most) {
            if count > 0 && bytes + size > self.most_bytes.get() {
                break;
            }
            (count, bytes) = (count + 1, bytes + size);
        }
        loop {
            let left = self.next_request.get().remaining();
            if self.driver.supervisor()?.is_interrupted() {
                bail!("interrupted");
            } else if left.is_zero() {
                break;
            }
            diagnostic::pause(left.min(POLL_INTERVAL)).await;
        }
        let pause = Duration::from_secs((count + bytes / BYTES_PER_KEY) as u64).checked_div(self.rate);
        self.next_request.set(Deadline::after(pause.unwrap_or_default()));
        Ok(count)
    }

    pub(super) fn show_progress(&self, done: usize, total: usize) {
        self.driver.supervisor().into_iter().for_each(|supervisor| supervisor.show_progress(done, total));
    }

    pub(super) fn warn_about(&self, keys: Vec<&[u8]>, what: &str) {
        if !keys.is_empty() {
            self.driver.notify(&format!("warning: {what}: {}", list_some_keys(keys)));
        }
    }

    pub(super) async fn change_acls(&self, mut changes: &[AclChange<'_>]) -> Result<(), ErrorChain> {
        let mut left = Vec::new();
        while !changes.is_empty() {
            let (batch, rest) = changes.split_at(self.take_turn(changes.iter().map(|_| 0)).await?);
            let send = async |store: &dyn KeyStore, deadline| {
                try_join_all(batch.iter().map(|change| store.change_acl(self.consent, *change, deadline)))
                    .await
            };
            left.extend(
                batch
                    .iter()
                    .zip(self.call(send).await?)
                    .filter(|(_, is_set)| !is_set)
                    .map(|(change, _)| change.key),
            );
            changes = rest;
        }
        self.warn_about(
            left,
            "the ACL is left as it is, because a client has changed the key or this login may not read it",
        );
        Ok(())
    }

    /// Returns the keys whose condition no longer holds, or that have children.
    pub(super) async fn send_undos<'k>(
        &self,
        writes: Vec<KeyWrite<'k>>,
    ) -> Result<Vec<&'k [u8]>, ErrorChain> {
        let mut left = Vec::new();
        let mut batches = vec![writes];
        while let Some(mut batch) = batches.pop().filter(|batch| !batch.is_empty()) {
            match self.write(&batch, &Cell::default()).await? {
                WriteOutcome::Written(_) => {}
                WriteOutcome::Refused(why) => return Err(ErrorChain::msg(why)),
                _ if batch.len() > 1 => batches.extend([batch.split_off(batch.len() / 2), batch]),
                WriteOutcome::TooLarge => return Err(ErrorChain::msg(describe_too_large([batch[0].key]))),
                WriteOutcome::Conflict(_) => left.push(batch[0].key),
            }
        }
        Ok(left)
    }
}

pub(super) fn describe_too_large<'k>(keys: impl IntoIterator<Item = &'k [u8]>) -> String {
    format!("a conditional write of {} is larger than the servers accept", list_some_keys(keys))
}
