//! Kubernetes: a Lease, as controllers use it for their elections. The resourceVersion of the write that took it is the token. There is no
//! queue: those who wait look again and again, and take a Lease whose holder has not changed it for its duration, by their own clocks.

mod requests;
#[cfg(test)]
mod tests;

use super::clock::boot_time;
use super::deadline::{BootTime, Renewal};
use super::repeat::repeat_until_answered;
use super::{LockError, LockName, LockRequest, LockService, LockSession, QueueEntry, Succession};
use crate::consent::Consent;
use crate::diagnostic;
use crate::facts::{Trouble, TroubleKind};
use crate::kubernetes::{ApiServer, ObjectFields, WithJson, convert_time, parse_object};
use crate::transport::Deadline;
use async_trait::async_trait;
use jiff::Timestamp;
use k8s_openapi::List;
use k8s_openapi::api::coordination::v1::Lease;
use serde_json::{Value, json};
use std::cell::{Cell, RefCell};
use std::time::Duration;

/// How often a Lease is looked at.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

const REQUEST_TIMEOUT: Duration = Duration::from_secs(3);

/// Another client may change the object between our read and our write.
const ATTEMPTS: usize = 3;

const TOKEN_NOTE: &str = "quorate.lock/token";
const RECORD_NOTE: &str = "quorate.lock/last-run";

pub struct KubernetesLocks {
    api: ApiServer,
    namespace: String,
    /// The same moment by the wall clock and by ours.
    opened: (Timestamp, BootTime),
}

/// A PUT replaces the whole Lease, so each change is made to its JSON, which has the fields that the type does not know.
type StoredLease = WithJson<Lease>;

enum WriteResult {
    Done(StoredLease),
    /// The object has changed, or is new.
    Conflict,
}

impl KubernetesLocks {
    /// No connection is made before the first request.
    pub fn new(api: ApiServer, namespace: String, now: Timestamp) -> KubernetesLocks {
        KubernetesLocks { api, namespace, opened: (now, boot_time()) }
    }

    /// This time is shown to people, and limits how long a client waits. It never decides who holds a Lease.
    fn now(&self) -> Timestamp {
        let passed = boot_time().since_boot().saturating_sub(self.opened.1.since_boot());
        self.opened.0.checked_add(passed).unwrap_or(self.opened.0)
    }

    fn format_now(&self) -> String {
        format!("{:.6}", self.now())
    }

    async fn read(&self, name: &str, deadline: Deadline) -> Result<Option<StoredLease>, LockError> {
        if name.contains('/') {
            return Err(LockError::Refused(format!("the name of a Lease cannot contain a slash: {name}")));
        }
        let (status, lease) = self.request(&format!("/{name}"), None, deadline).await?;
        Ok(if status == 200 { Some(parse_object(lease)?) } else { None })
    }

    async fn write(&self, name: &str, lease: &Value, deadline: Deadline) -> Result<WriteResult, LockError> {
        let (status, lease) = self.request(&format!("/{name}"), Some(lease), deadline).await?;
        Ok(if matches!(status, 200 | 201) {
            WriteResult::Done(parse_object(lease)?)
        } else {
            WriteResult::Conflict
        })
    }

    /// Changes a Lease of this holder. False if it has another one.
    async fn change_held(
        &self,
        name: &str,
        holder: &str,
        change: impl Fn(&mut Value),
        deadline: Deadline,
    ) -> Result<bool, LockError> {
        for _ in 0..ATTEMPTS {
            let Some(lease) = self.read(name, deadline).await?.filter(|lease| read_holder(lease) == holder)
            else {
                return Ok(false);
            };
            let mut lease = lease.into_json();
            change(&mut lease);
            if let WriteResult::Done(_) = self.write(name, &lease, deadline).await? {
                return Ok(true);
            }
        }
        Err(Trouble::new(TroubleKind::ServerError, "other clients keep changing the Lease").into())
    }

    fn release(&self, lease: &mut Value) {
        lease["spec"]["holderIdentity"] = "".into();
        lease["spec"]["leaseDurationSeconds"] = 1.into();
        lease["spec"]["renewTime"] = self.format_now().into();
    }
}

fn read_holder(lease: &Lease) -> &str {
    lease.spec.as_ref().and_then(|spec| spec.holder_identity.as_deref()).unwrap_or_default()
}

/// Versions grow over all objects of the cluster. Kubernetes promises since 1.35 that they can be compared.
fn read_version(lease: &Lease) -> Result<u64, LockError> {
    let version = lease.metadata.resource_version.as_deref().unwrap_or_default();
    version
        .parse()
        .map_err(|_| LockError::Refused(format!("the resourceVersion `{version}` is not a number")))
}

fn is_same_version(one: &Lease, other: &Lease) -> bool {
    one.metadata.resource_version == other.metadata.resource_version
}

fn read_duration(lease: &Lease) -> Option<Duration> {
    lease.spec.as_ref()?.lease_duration_seconds?.try_into().ok().map(Duration::from_secs)
}

fn is_overdue(lease: &Lease, now: Timestamp) -> bool {
    let renewed = lease.spec.as_ref().and_then(|spec| convert_time(spec.renew_time.as_ref()?.0));
    let Some(renewed) = renewed else { return true };
    renewed.checked_add(read_duration(lease).unwrap_or_default()).is_ok_and(|end| end < now)
}

fn describe_lease(lease: &Lease, now: Timestamp) -> Option<QueueEntry> {
    let holder = Some(read_holder(lease)).filter(|holder| !holder.is_empty())?;
    let noted = lease.annotation(TOKEN_NOTE).and_then(|noted| noted.split_once(' '));
    let token = noted.filter(|(_, by)| *by == holder).and_then(|(token, _)| token.parse().ok());
    Some(QueueEntry {
        key: lease.name().to_owned(),
        holder: holder.to_owned(),
        // Without a note, the token is at most this.
        token: token.or_else(|| read_version(lease).ok()).unwrap_or_default(),
        session: lease.uid().to_owned(),
        is_overdue: is_overdue(lease, now),
    })
}

#[async_trait(?Send)]
impl LockService for KubernetesLocks {
    async fn open_session<'a>(
        &'a self,
        request: &'a LockRequest,
        _: Deadline,
    ) -> Result<(Box<dyn LockSession + 'a>, Renewal), LockError> {
        let entry = KubernetesEntry::new(self, request);
        let renewal = Renewal { sent: boot_time(), ttl: entry.ttl };
        let entry: Box<dyn LockSession + 'a> = Box::new(entry);
        std::future::ready(Ok((entry, renewal))).await
    }

    /// Kubernetes stores its objects in etcd, whose versions a recovery raises. An old tool of etcd cannot do that: `runbooks/fencing.md`
    /// says so.
    async fn read_epoch(&self, _: Deadline) -> Result<u64, LockError> {
        std::future::ready(Ok(0)).await
    }

    async fn list_queue(&self, name: &LockName, deadline: Deadline) -> Result<Vec<QueueEntry>, LockError> {
        let lease = self.read(name.as_str(), deadline).await?;
        Ok(lease.as_ref().and_then(|lease| describe_lease(lease, self.now())).into_iter().collect())
    }

    async fn list_names(&self, deadline: Deadline) -> Result<Vec<String>, LockError> {
        let (status, list) = self.request("", None, deadline).await?;
        let list: List<Lease> =
            if matches!(status, 200 | 201) { parse_object(list)? } else { List::default() };
        let leases = list.items.iter();
        Ok(leases.filter_map(|lease| describe_lease(lease, self.now())).map(|entry| entry.key).collect())
    }

    async fn take_from(
        &self,
        _: &Consent,
        name: &LockName,
        holder: &QueueEntry,
        deadline: Deadline,
    ) -> Result<(), LockError> {
        let release = |lease: &mut Value| self.release(lease);
        match self.change_held(name.as_str(), &holder.holder, release, deadline).await? {
            true => Ok(()),
            false => Err(LockError::Lost("it has another holder now".into())),
        }
    }

    async fn read_record(&self, name: &LockName, deadline: Deadline) -> Result<Option<String>, LockError> {
        let lease = self.read(name.as_str(), deadline).await?;
        Ok(lease.and_then(|lease| lease.annotation(RECORD_NOTE).map(str::to_owned)))
    }
}

/// One client that wants the Lease.
struct KubernetesEntry<'a> {
    locks: &'a KubernetesLocks,
    request: &'a LockRequest,
    ttl: Duration,
    /// The Lease after our last write. Its version is the condition of the next one.
    lease: RefCell<StoredLease>,
    /// The token is 0 while the Lease is not ours.
    token: Cell<u64>,
    /// The last Lease of another holder, and when we saw this version first.
    seen: RefCell<Option<(StoredLease, BootTime)>>,
}

impl<'a> KubernetesEntry<'a> {
    fn new(locks: &'a KubernetesLocks, request: &'a LockRequest) -> KubernetesEntry<'a> {
        KubernetesEntry {
            locks,
            request,
            ttl: Duration::from_secs(request.ttl.as_secs_f64().ceil() as u64),
            lease: RefCell::default(),
            token: Cell::new(0),
            seen: RefCell::default(),
        }
    }

    fn name(&self) -> &str {
        self.request.name.as_str()
    }

    async fn try_take(&self, deadline: Deadline) -> Result<Option<(u64, Renewal)>, LockError> {
        self.take_if_free(self.locks.read(self.name(), deadline).await?, deadline).await
    }

    /// A Lease with our name is written again: an earlier request of ours got no answer, and may have arrived long ago.
    async fn take_if_free(
        &self,
        mut found: Option<StoredLease>,
        deadline: Deadline,
    ) -> Result<Option<(u64, Renewal)>, LockError> {
        if found.as_ref().is_some_and(|lease| !self.is_ours(lease) && !self.is_free(lease)) {
            return Ok(None);
        }
        for _ in 0..ATTEMPTS {
            if let Some(taken) = self.write_as_holder(found, deadline).await? {
                return Ok(Some(taken));
            }
            // A write that was repeated conflicts with itself.
            found = self.read_own(deadline).await?;
            if found.is_none() {
                break;
            }
        }
        Ok(None)
    }

    fn is_ours(&self, lease: &Lease) -> bool {
        read_holder(lease) == self.request.holder
    }

    /// `None` if the Lease is gone or has another holder.
    async fn read_own(&self, deadline: Deadline) -> Result<Option<StoredLease>, LockError> {
        Ok(self.locks.read(self.name(), deadline).await?.filter(|lease| self.is_ours(lease)))
    }

    /// `None` if the Lease has changed since it was found.
    async fn write_as_holder(
        &self,
        found: Option<StoredLease>,
        deadline: Deadline,
    ) -> Result<Option<(u64, Renewal)>, LockError> {
        let transitions =
            found.as_ref().and_then(|lease| u64::try_from(lease.spec.as_ref()?.lease_transitions?).ok());
        let mut lease = found.map(StoredLease::into_json).unwrap_or_else(|| {
            json!({ "apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": { "name": self.name() } })
        });
        let now = self.locks.format_now();
        lease["spec"] = json!({
            "holderIdentity": self.request.holder,
            "leaseDurationSeconds": self.ttl.as_secs(),
            "acquireTime": now,
            "renewTime": now,
            "leaseTransitions": transitions.map_or(0, |count| count + 1),
        });
        let renewal = Renewal { sent: boot_time(), ttl: self.ttl };
        match self.locks.write(self.name(), &lease, deadline).await? {
            WriteResult::Done(lease) => Ok(Some((self.store_held_lease(lease)?, renewal))),
            WriteResult::Conflict => Ok(None),
        }
    }

    fn store_held_lease(&self, lease: StoredLease) -> Result<u64, LockError> {
        let token = read_version(&lease)?;
        let mut lease = lease.into_json();
        // Others can read it after the next renewal.
        lease["metadata"]["annotations"][TOKEN_NOTE] = format!("{token} {}", self.request.holder).into();
        self.lease.replace(parse_object(lease)?);
        self.token.set(token);
        Ok(token)
    }

    /// Times that the holder wrote are not compared: its clock may be wrong.
    fn is_free(&self, lease: &StoredLease) -> bool {
        if read_holder(lease).is_empty() {
            return true;
        }
        let mut seen = self.seen.borrow_mut();
        match &*seen {
            Some((known, since)) if is_same_version(known, lease) => {
                boot_time() > since.after(read_duration(lease).unwrap_or(self.ttl))
            }
            _ => {
                *seen = Some((lease.clone(), boot_time()));
                false
            }
        }
    }

    /// Writes our Lease again, changed.
    async fn rewrite(&self, change: impl Fn(&mut Value), deadline: Deadline) -> Result<(), LockError> {
        for _ in 0..ATTEMPTS {
            let mut lease = self.lease.borrow().json().clone();
            change(&mut lease);
            if let WriteResult::Done(lease) = self.locks.write(self.name(), &lease, deadline).await? {
                self.lease.replace(lease);
                return Ok(());
            }
            let ours = self.read_own(deadline).await?;
            self.lease.replace(ours.ok_or_else(|| self.lock_lost_error())?);
        }
        Err(Trouble::new(TroubleKind::ServerError, "other clients keep changing the Lease").into())
    }

    fn lock_lost_error(&self) -> LockError {
        LockError::Lost(format!("the Lease {} was released or deleted, or has another holder", self.name()))
    }
}

#[async_trait(?Send)]
impl LockSession for KubernetesEntry<'_> {
    fn key(&self) -> String {
        format!("{}/{}", self.locks.namespace, self.name())
    }

    fn id(&self) -> String {
        self.lease.borrow().uid().to_owned()
    }

    async fn read_epoch(&self, deadline: Deadline) -> Result<u64, LockError> {
        self.locks.read_epoch(deadline).await
    }

    async fn join(&self, deadline: Deadline) -> Result<Option<u64>, LockError> {
        Ok(self.try_take(deadline).await?.map(|(token, _)| token))
    }

    fn succeed_dead_holder(&self) -> Option<Succession<'_>> {
        let (lease, _) =
            self.seen.borrow().clone().filter(|(lease, _)| is_overdue(lease, self.locks.now()))?;
        Some(Box::pin(async move {
            loop {
                diagnostic::pause(POLL_INTERVAL).await;
                let deadline = Deadline::after(REQUEST_TIMEOUT);
                let found = self.locks.read(self.name(), deadline).await?;
                if found.as_ref().is_some_and(|found| !is_same_version(found, &lease)) {
                    return Ok(None);
                }
                if let Some(taken) = self.take_if_free(found, deadline).await? {
                    return Ok(Some(taken));
                }
            }
        }))
    }

    async fn wait_for_turn(&self) -> Result<(u64, Option<Renewal>), LockError> {
        let mut answered = boot_time();
        loop {
            diagnostic::pause(POLL_INTERVAL).await;
            match self.try_take(Deadline::after(REQUEST_TIMEOUT)).await {
                Ok(Some((token, renewal))) => return Ok((token, Some(renewal))),
                Ok(None) => answered = boot_time(),
                // An API server that starts can deny requests until it has read the roles.
                Err(LockError::Trouble(_)) if boot_time() < answered.after(self.ttl) => {}
                Err(error) => return Err(error),
            }
        }
    }

    async fn renew(&self, deadline: Deadline) -> Result<Renewal, LockError> {
        if self.token.get() == 0 {
            // A client that waits has nothing in the cluster that could expire.
            return std::future::pending().await;
        }
        let renewal = Renewal { sent: boot_time(), ttl: self.ttl };
        let now = self.locks.format_now();
        self.rewrite(|lease| lease["spec"]["renewTime"] = now.as_str().into(), deadline).await?;
        Ok(renewal)
    }

    async fn watch_loss(&self) -> String {
        loop {
            diagnostic::pause(POLL_INTERVAL).await;
            if let Err(LockError::Lost(why)) = self.confirm(Deadline::after(REQUEST_TIMEOUT)).await {
                return why;
            }
        }
    }

    async fn write_record(&self, text: &str, deadline: Deadline) -> Result<(), LockError> {
        self.rewrite(move |lease| lease["metadata"]["annotations"][RECORD_NOTE] = text.into(), deadline).await
    }

    async fn confirm(&self, deadline: Deadline) -> Result<(), LockError> {
        self.read_own(deadline).await?.map(drop).ok_or_else(|| self.lock_lost_error())
    }

    async fn release(self: Box<Self>, deadline: Deadline) -> Result<(), LockError> {
        let release = async |deadline| self.rewrite(|lease| self.locks.release(lease), deadline).await;
        match repeat_until_answered(deadline, release).await {
            // An attempt without an answer has released it.
            Err(LockError::Lost(_)) => Ok(()),
            other => other,
        }
    }

    async fn abandon(self: Box<Self>, deadline: Deadline) {
        let release = |lease: &mut Value| self.locks.release(lease);
        let _ = self.locks.change_held(self.name(), &self.request.holder, release, deadline).await;
    }
}
