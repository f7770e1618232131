//! Consul: the key `NAME/.lock`, as `consul lock` has it, held by a session. The ModifyIndex read after the acquisition is the token.

mod outage;
mod queue;
mod requests;

use super::client::Consul;
use crate::backend::{LOCK_EPOCH_KEY, LOCK_SESSION_PREFIX, OpenError};
use crate::consent::Consent;
use crate::diagnostic;
use crate::format::base64::{decode_base64, encode_base64};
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
use serde::Deserialize;
use serde_json::json;
use std::cell::Cell;
use std::time::Duration;

/// Marks a lock's key: `LockFlagValue` in Consul's client library, which refuses a key with other flags.
const LOCK_FLAGS: u64 = 0x2ddc_cbc0_58a5_0c18;

/// Consul allows no longer lock-delay.
const MAX_LOCK_DELAY: Duration = Duration::from_secs(60);

/// How long one request waits for a change of the key.
const WATCH_TIME: Duration = Duration::from_secs(10);

/// How long one request may take while waiting.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);

/// A free key whose holder died is refused for the lock-delay, without a notice of its end.
const RETRY_PAUSE: Duration = Duration::from_millis(500);

/// Most commands are short: until then their lock is not watched.
const WATCH_DELAY: Duration = Duration::from_millis(500);

pub(super) struct ConsulLocks {
    consul: Consul,
    endpoints: Vec<String>,
    scope: crate::target::LockScope,
    failover: Failover,
    /// Whether a request found no leader, and the pause after that is still due.
    had_outage: Cell<bool>,
}

#[derive(Deserialize)]
struct CreatedSession {
    #[serde(rename = "ID")]
    id: String,
}

#[derive(Deserialize, Clone)]
#[serde(rename_all = "PascalCase")]
struct StoredKey {
    key: String,
    value: Option<String>,
    flags: u64,
    modify_index: u64,
    session: Option<String>,
}

impl StoredKey {
    fn text(&self) -> String {
        let value = decode_base64(self.value.as_deref().unwrap_or_default()).unwrap_or_default();
        String::from_utf8_lossy(&value).into_owned()
    }

    fn is_held(&self) -> bool {
        self.session.as_ref().is_some_and(|session| !session.is_empty())
    }
}

impl ConsulLocks {
    pub(super) fn open(target: &Target) -> Result<ConsulLocks, OpenError> {
        let endpoints = target.endpoints.clone();
        let failover = Failover::new(endpoints.len());
        Ok(ConsulLocks {
            consul: Consul::open(target.clone())?,
            endpoints,
            scope: target.lock_scope.clone(),
            failover,
            had_outage: Cell::default(),
        })
    }
}

#[async_trait(?Send)]
impl LockService for ConsulLocks {
    async fn open_session<'a>(
        &'a self,
        request: &'a LockRequest,
        deadline: Deadline,
    ) -> Result<(Box<dyn LockSession + 'a>, Renewal), LockError> {
        self.wait_out_outage(deadline).await?;
        let deadline = deadline.extended_by(outage::RECOVERY_PAUSE);
        let key = lock_key(&request.name);
        let ttl = Duration::from_secs(request.ttl.as_secs_f64().ceil() as u64);
        // It does not depend on a node's health. If it is destroyed early, the lock-delay covers the time until we notice.
        let body = json!({
            "Name": format!("{LOCK_SESSION_PREFIX}{}", request.name),
            "TTL": format!("{}s", ttl.as_secs()),
            "Behavior": "release",
            "LockDelay": format!("{}s", ttl.min(MAX_LOCK_DELAY).as_secs()),
            "NodeChecks": [],
            "ServiceChecks": [],
        });
        let sent = boot_time();
        let body = body.to_string();
        let (created, found) = tokio::join!(
            self.put::<CreatedSession>("session/create", body.as_bytes(), deadline),
            self.read_key(&key, deadline)
        );
        let entry: Box<dyn LockSession + 'a> = Box::new(ConsulEntry {
            locks: self,
            request,
            ttl,
            key,
            session: created?.id,
            token: Cell::new(0),
            is_queued: Cell::new(false),
        });
        if let Some(found) = found?.filter(|found| found.flags != LOCK_FLAGS) {
            entry.abandon(deadline).await;
            let why = format!(
                "the key {} exists and is not a lock (flags {:#x}): use another name",
                found.key, found.flags
            );
            return Err(LockError::Refused(why));
        }
        Ok((entry, Renewal { sent, ttl }))
    }

    async fn read_epoch(&self, deadline: Deadline) -> Result<u64, LockError> {
        let found = self.read_key(LOCK_EPOCH_KEY, deadline).await?;
        found.map_or(Ok(0), |found| parse_epoch(found.text().as_bytes()))
    }

    async fn list_queue(&self, name: &LockName, deadline: Deadline) -> Result<Vec<QueueEntry>, LockError> {
        let found = self.read_key(&lock_key(name), deadline).await?;
        let entry =
            found.filter(|found| found.is_held() && found.flags == LOCK_FLAGS).map(|found| QueueEntry {
                holder: found.text(),
                token: found.modify_index,
                session: found.session.unwrap_or_default(),
                key: found.key,
                is_overdue: false,
            });
        Ok(entry.into_iter().collect())
    }

    async fn list_names(&self, deadline: Deadline) -> Result<Vec<String>, LockError> {
        let (keys, _) = self.get::<String>("kv/?keys&consistent", deadline).await?;
        let mut names = Vec::new();
        for name in keys.iter().filter_map(|key| key.strip_suffix("/.lock")) {
            if self.read_key(&format!("{name}/.lock"), deadline).await?.is_some_and(|key| key.is_held()) {
                names.push(name.to_owned());
            }
        }
        Ok(names)
    }

    async fn take_from(
        &self,
        _: &Consent,
        _: &LockName,
        holder: &QueueEntry,
        deadline: Deadline,
    ) -> Result<(), LockError> {
        let delete = json!({ "KV": { "Verb": "delete-cas", "Key": holder.key, "Index": holder.token } });
        match self.transact_if_held(&holder.key, &holder.session, delete, deadline).await? {
            true => Ok(()),
            false => Err(LockError::Lost("it has another holder now".into())),
        }
    }

    async fn read_record(&self, name: &LockName, deadline: Deadline) -> Result<Option<String>, LockError> {
        Ok(self.read_key(&record_key(name), deadline).await?.map(|found| found.text()))
    }
}

fn lock_key(name: &LockName) -> String {
    format!("{}/.lock", name.without_slash())
}

fn record_key(name: &LockName) -> String {
    format!("{OWN_PREFIX}/last/{}", name.without_slash())
}

/// One client that wants the key.
struct ConsulEntry<'a> {
    locks: &'a ConsulLocks,
    request: &'a LockRequest,
    ttl: Duration,
    key: String,
    session: String,
    token: Cell<u64>,
    /// Whether it may have a key in the queue.
    is_queued: Cell<bool>,
}

impl ConsulEntry<'_> {
    async fn try_acquire(&self, deadline: Deadline) -> Result<Option<u64>, LockError> {
        let path = format!("kv/{}?acquire={}&flags={LOCK_FLAGS}", self.key, self.session);
        if !self.locks.put::<bool>(&path, self.request.holder.as_bytes(), deadline).await? {
            return Ok(None);
        }
        // The answer has no index. While the key is ours, every index that can be read is below that of the next holder.
        let found = self.locks.read_key(&self.key, deadline).await?;
        let ours = found.filter(|found| self.is_ours(found)).ok_or_else(|| self.lock_lost_error())?;
        self.token.set(ours.modify_index);
        Ok(Some(ours.modify_index))
    }

    async fn acquire_after_wait(&self) -> Result<Option<u64>, LockError> {
        self.locks.wait_out_outage(Deadline::after(REQUEST_TIMEOUT)).await?;
        self.try_acquire(Deadline::after(REQUEST_TIMEOUT)).await
    }

    fn is_ours(&self, found: &StoredKey) -> bool {
        found.session.as_deref() == Some(&self.session)
    }

    fn lock_lost_error(&self) -> LockError {
        LockError::Lost(format!("the session does not hold the key {} any more", self.key))
    }

    async fn destroy(&self, deadline: Deadline) {
        self.leave_queue(deadline).await;
        let _ = self.locks.put::<bool>(&format!("session/destroy/{}", self.session), b"", deadline).await;
    }

    /// Before the session ends: its end would block the key for the lock-delay.
    async fn delete_if_held(&self, deadline: Deadline) -> Result<(), LockError> {
        let delete = json!({ "KV": { "Verb": "delete", "Key": self.key } });
        self.locks.transact_if_held(&self.key, &self.session, delete, deadline).await.map(drop)
    }
}

#[async_trait(?Send)]
impl LockSession for ConsulEntry<'_> {
    fn key(&self) -> String {
        self.key.clone()
    }

    fn id(&self) -> String {
        self.session.clone()
    }

    async fn read_epoch(&self, deadline: Deadline) -> Result<u64, LockError> {
        self.locks.read_or_create_epoch(deadline).await
    }

    async fn join(&self, deadline: Deadline) -> Result<Option<u64>, LockError> {
        self.try_acquire(deadline).await
    }

    async fn wait_for_turn(&self) -> Result<(u64, Option<Renewal>), LockError> {
        let mut index = 0;
        let mut is_behind = self.enter_queue().await;
        loop {
            if is_behind {
                (is_behind, index) = (self.wait_in_queue().await, 0);
            }
            let outcome = match self.locks.watch_key(&self.key, index).await {
                Ok((found, changed)) => {
                    index = changed;
                    match found.is_some_and(|found| found.is_held() && !self.is_ours(&found)) {
                        true => continue,
                        false => self.acquire_after_wait().await,
                    }
                }
                Err(error) => Err(error),
            };
            match outcome {
                Ok(Some(token)) => {
                    self.leave_queue(Deadline::after(REQUEST_TIMEOUT)).await;
                    return Ok((token, None));
                }
                Err(error) if !error.is_temporary() => return Err(error),
                Ok(None) | Err(_) => {
                    index = 0;
                    diagnostic::pause(RETRY_PAUSE).await;
                }
            }
        }
    }

    async fn renew(&self, deadline: Deadline) -> Result<Renewal, LockError> {
        let sent = boot_time();
        self.locks.renew_session(&self.session, deadline).await?;
        Ok(Renewal { sent, ttl: self.ttl })
    }

    async fn watch_loss(&self) -> String {
        diagnostic::pause(WATCH_DELAY).await;
        let mut index = 0;
        loop {
            match self.locks.watch_key(&self.key, index).await {
                Ok((Some(found), changed)) if self.is_ours(&found) => index = changed,
                Ok(_) => return self.lock_lost_error().to_string(),
                Err(_) => diagnostic::pause(RETRY_PAUSE).await,
            }
        }
    }

    async fn write_record(&self, text: &str, deadline: Deadline) -> Result<(), LockError> {
        let key = record_key(&self.request.name);
        let value = encode_base64(text.as_bytes());
        let set = json!({ "KV": { "Verb": "set", "Key": key, "Value": value } });
        match self.locks.transact_if_held(&self.key, &self.session, set, deadline).await? {
            true => Ok(()),
            false => Err(self.lock_lost_error()),
        }
    }

    async fn confirm(&self, deadline: Deadline) -> Result<(), LockError> {
        let found = self.locks.read_key(&self.key, deadline).await?;
        found.filter(|found| self.is_ours(found)).map(drop).ok_or_else(|| self.lock_lost_error())
    }

    async fn release(self: Box<Self>, deadline: Deadline) -> Result<(), LockError> {
        let outcome =
            repeat_until_answered(deadline, async |deadline| self.delete_if_held(deadline).await).await;
        self.destroy(deadline.limited_to(REQUEST_TIMEOUT)).await;
        outcome
    }

    async fn abandon(self: Box<Self>, deadline: Deadline) {
        // A key that we hold nevertheless must not wait for the lock-delay.
        if self.confirm(deadline).await.is_ok() {
            let _ = self.delete_if_held(deadline).await;
        }
        self.destroy(deadline).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_key_is_that_of_consul_lock() {
        let name: LockName = "/service/deploy".parse().expect("a name");
        assert_eq!(lock_key(&name), "service/deploy/.lock");
        assert_eq!(LOCK_FLAGS, 3_304_740_253_564_472_344);
    }
}
