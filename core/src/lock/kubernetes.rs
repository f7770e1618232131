//! Kubernetes: a Lease, as controllers use it for their elections. The resourceVersion of the write that took it is the token. There is no
//! queue: those who wait look again and again, and take a Lease whose holder has not changed it for its duration, by their own clocks.

mod access;

pub use access::KubernetesAccess;

use super::clock::boot_time;
use super::deadline::{BootTime, Renewal};
use super::{LockError, LockFuture, LockName, LockRequest, LockService, LockSession, QueueEntry};
use crate::backend::LocalBoxFuture;
use crate::consent::Consent;
use crate::facts::{Trouble, TroubleKind};
use crate::transport::Deadline;
use jiff::Timestamp;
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
    access: KubernetesAccess,
    /// The same moment by the wall clock and by ours.
    opened: (Timestamp, BootTime),
}

enum WriteResult {
    Done(Value),
    /// The object has changed, or is new.
    Conflict,
}

impl KubernetesLocks {
    /// Does not connect.
    pub fn new(access: KubernetesAccess, now: Timestamp) -> KubernetesLocks {
        KubernetesLocks { access, opened: (now, boot_time()) }
    }

    /// For people; no decision depends on it.
    fn format_now(&self) -> String {
        let passed = boot_time().since_boot().saturating_sub(self.opened.1.since_boot());
        format!("{:.6}", self.opened.0.checked_add(passed).unwrap_or(self.opened.0))
    }

    fn url(&self, name: &str) -> String {
        let KubernetesAccess { server, namespace, .. } = &self.access;
        format!("{server}/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases{name}")
    }

    /// GETs without a body, POSTs a new Lease, PUTs one that has a version. Returns the status, too.
    async fn request(
        &self,
        name: &str,
        lease: Option<&Value>,
        deadline: Deadline,
    ) -> Result<(u16, Value), LockError> {
        let unreadable =
            |error: std::io::Error| Trouble::new(TroubleKind::Unauthenticated, error.to_string());
        let token = self.access.token.as_ref().map(|token| token.header()).transpose().map_err(unreadable)?;
        let header = token.as_ref().map(|token| ("Authorization", token.expose()));
        let http = &self.access.http;
        let answer = match lease {
            None => http.get_with_header(&self.url(name), header, deadline).await?,
            Some(lease) if lease["metadata"]["resourceVersion"].is_string() => {
                http.put(&self.url(name), lease.to_string().as_bytes(), header, deadline).await?
            }
            Some(lease) => http.post(&self.url(""), lease.to_string().as_bytes(), header, deadline).await?,
        };
        let body: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
        let message = || body["message"].as_str().unwrap_or("no reason given").to_owned();
        let kind = match answer.status {
            200 | 201 | 404 | 409 => return Ok((answer.status, body)),
            401 => TroubleKind::Unauthenticated,
            403 => TroubleKind::PermissionDenied,
            400 | 422 => return Err(LockError::Refused(message())),
            _ => TroubleKind::ServerError,
        };
        Err(Trouble::new(kind, format!("HTTP status {}: {}", answer.status, message())).into())
    }

    async fn read(&self, name: &str, deadline: Deadline) -> Result<Option<Value>, LockError> {
        let (status, lease) = self.request(&format!("/{name}"), None, deadline).await?;
        Ok((status == 200).then_some(lease))
    }

    async fn write(&self, name: &str, lease: &Value, deadline: Deadline) -> Result<WriteResult, LockError> {
        let (status, lease) = self.request(&format!("/{name}"), Some(lease), deadline).await?;
        Ok(if matches!(status, 200 | 201) { WriteResult::Done(lease) } else { WriteResult::Conflict })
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
            let Some(mut lease) =
                self.read(name, deadline).await?.filter(|lease| read_holder(lease) == holder)
            else {
                return Ok(false);
            };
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

fn read_holder(lease: &Value) -> &str {
    lease["spec"]["holderIdentity"].as_str().unwrap_or_default()
}

/// Versions grow over all objects of the cluster. Kubernetes promises since 1.35 that they can be compared.
fn read_version(lease: &Value) -> Result<u64, LockError> {
    let version = lease["metadata"]["resourceVersion"].as_str().unwrap_or_default();
    version
        .parse()
        .map_err(|_| LockError::Refused(format!("the resourceVersion `{version}` is not a number")))
}

fn describe_lease(lease: &Value) -> Option<QueueEntry> {
    let holder = Some(read_holder(lease)).filter(|holder| !holder.is_empty())?;
    let noted = lease["metadata"]["annotations"][TOKEN_NOTE].as_str().and_then(|noted| noted.split_once(' '));
    let token = noted.filter(|(_, by)| *by == holder).and_then(|(token, _)| token.parse().ok());
    Some(QueueEntry {
        key: lease["metadata"]["name"].as_str().unwrap_or_default().to_owned(),
        holder: holder.to_owned(),
        // Without a note, the token is at most this.
        token: token.or_else(|| read_version(lease).ok()).unwrap_or_default(),
        session: lease["metadata"]["uid"].as_str().unwrap_or_default().to_owned(),
    })
}

impl LockService for KubernetesLocks {
    fn open_session<'a>(
        &'a self,
        request: &'a LockRequest,
        _: Deadline,
    ) -> LockFuture<'a, (Box<dyn LockSession + 'a>, Renewal)> {
        let entry = KubernetesEntry::new(self, request);
        let renewal = Renewal { sent: boot_time(), ttl: entry.ttl };
        let entry: Box<dyn LockSession + 'a> = Box::new(entry);
        Box::pin(std::future::ready(Ok((entry, renewal))))
    }

    /// Kubernetes stores its objects in etcd, whose versions a recovery raises. An old tool of etcd cannot do that: `runbooks/fencing.md`
    /// says so.
    fn read_epoch(&self, _: Deadline) -> LockFuture<'_, u64> {
        Box::pin(std::future::ready(Ok(0)))
    }

    fn list_queue<'a>(&'a self, name: &'a LockName, deadline: Deadline) -> LockFuture<'a, Vec<QueueEntry>> {
        Box::pin(async move {
            let lease = self.read(name.as_str(), deadline).await?;
            Ok(lease.as_ref().and_then(describe_lease).into_iter().collect())
        })
    }

    fn list_names(&self, deadline: Deadline) -> LockFuture<'_, Vec<String>> {
        Box::pin(async move {
            let (_, list) = self.request("", None, deadline).await?;
            let leases = list["items"].as_array().into_iter().flatten();
            Ok(leases.filter_map(describe_lease).map(|entry| entry.key).collect())
        })
    }

    fn take_from<'a>(
        &'a self,
        _: &'a Consent,
        name: &'a LockName,
        holder: &'a QueueEntry,
        deadline: Deadline,
    ) -> LockFuture<'a, ()> {
        Box::pin(async move {
            let release = |lease: &mut Value| self.release(lease);
            match self.change_held(name.as_str(), &holder.holder, release, deadline).await? {
                true => Ok(()),
                false => Err(LockError::Lost("it has another holder now".into())),
            }
        })
    }

    fn read_record<'a>(&'a self, name: &'a LockName, deadline: Deadline) -> LockFuture<'a, Option<String>> {
        Box::pin(async move {
            let lease = self.read(name.as_str(), deadline).await?.unwrap_or_default();
            Ok(lease["metadata"]["annotations"][RECORD_NOTE].as_str().map(str::to_owned))
        })
    }
}

/// One client that wants the Lease.
struct KubernetesEntry<'a> {
    locks: &'a KubernetesLocks,
    request: &'a LockRequest,
    ttl: Duration,
    /// As we wrote it last.
    lease: RefCell<Value>,
    /// 0 while it is not ours.
    token: Cell<u64>,
    /// The last version of another holder, and when we saw it first.
    seen: RefCell<Option<(String, BootTime)>>,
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

    /// A Lease with our name is written again: an earlier request of ours got no answer, and may have arrived long ago.
    async fn try_take(&self, deadline: Deadline) -> Result<Option<(u64, Renewal)>, LockError> {
        let found = self.locks.read(self.name(), deadline).await?;
        let is_ours = |lease: &Value| read_holder(lease) == self.request.holder;
        if found.as_ref().is_some_and(|lease| !is_ours(lease) && !self.is_free(lease)) {
            return Ok(None);
        }
        let mut lease = found.unwrap_or_else(|| {
            json!({ "apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": { "name": self.name() } })
        });
        let now = self.locks.format_now();
        let transitions = lease["spec"]["leaseTransitions"].as_u64();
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

    fn store_held_lease(&self, mut lease: Value) -> Result<u64, LockError> {
        let token = read_version(&lease)?;
        // Others can read it after the next renewal.
        lease["metadata"]["annotations"][TOKEN_NOTE] = format!("{token} {}", self.request.holder).into();
        self.token.set(token);
        self.lease.replace(lease);
        Ok(token)
    }

    /// Times that the holder wrote are not compared: its clock may be wrong.
    fn is_free(&self, lease: &Value) -> bool {
        if read_holder(lease).is_empty() {
            return true;
        }
        let version = lease["metadata"]["resourceVersion"].as_str().unwrap_or_default();
        let mut seen = self.seen.borrow_mut();
        match &*seen {
            Some((known, since)) if known == version => {
                let seconds = lease["spec"]["leaseDurationSeconds"].as_u64().unwrap_or(self.ttl.as_secs());
                boot_time() > since.after(Duration::from_secs(seconds))
            }
            _ => {
                *seen = Some((version.to_owned(), boot_time()));
                false
            }
        }
    }

    /// Writes our Lease again, changed.
    async fn rewrite(&self, change: impl Fn(&mut Value), deadline: Deadline) -> Result<(), LockError> {
        for _ in 0..ATTEMPTS {
            let mut lease = self.lease.borrow().clone();
            change(&mut lease);
            if let WriteResult::Done(lease) = self.locks.write(self.name(), &lease, deadline).await? {
                self.lease.replace(lease);
                return Ok(());
            }
            let found = self.locks.read(self.name(), deadline).await?;
            let ours = found.filter(|lease| read_holder(lease) == self.request.holder);
            self.lease.replace(ours.ok_or_else(|| self.lock_lost_error())?);
        }
        Err(Trouble::new(TroubleKind::ServerError, "other clients keep changing the Lease").into())
    }

    fn lock_lost_error(&self) -> LockError {
        LockError::Lost(format!("the Lease {} has another holder", self.name()))
    }
}

impl LockSession for KubernetesEntry<'_> {
    fn key(&self) -> String {
        format!("{}/{}", self.locks.access.namespace, self.name())
    }

    fn read_epoch(&self, deadline: Deadline) -> LockFuture<'_, u64> {
        self.locks.read_epoch(deadline)
    }

    fn join(&self, deadline: Deadline) -> LockFuture<'_, Option<u64>> {
        Box::pin(async move { Ok(self.try_take(deadline).await?.map(|(token, _)| token)) })
    }

    fn wait_for_turn(&self) -> LockFuture<'_, (u64, Option<Renewal>)> {
        Box::pin(async move {
            loop {
                tokio::time::sleep(POLL_INTERVAL).await;
                match self.try_take(Deadline::after(REQUEST_TIMEOUT)).await {
                    Ok(Some((token, renewal))) => return Ok((token, Some(renewal))),
                    Ok(None) | Err(LockError::Trouble(_)) => {}
                    Err(error) => return Err(error),
                }
            }
        })
    }

    fn renew(&self, deadline: Deadline) -> LockFuture<'_, Renewal> {
        Box::pin(async move {
            if self.token.get() == 0 {
                // Who waits has nothing in the cluster that could expire.
                return std::future::pending().await;
            }
            let renewal = Renewal { sent: boot_time(), ttl: self.ttl };
            let now = self.locks.format_now();
            self.rewrite(|lease| lease["spec"]["renewTime"] = now.as_str().into(), deadline).await?;
            Ok(renewal)
        })
    }

    fn watch_loss(&self) -> LocalBoxFuture<'_, String> {
        Box::pin(async move {
            loop {
                tokio::time::sleep(POLL_INTERVAL).await;
                let found = self.locks.read(self.name(), Deadline::after(REQUEST_TIMEOUT)).await;
                if found.is_ok_and(|lease| lease.as_ref().map(read_holder) != Some(&self.request.holder)) {
                    return self.lock_lost_error().to_string();
                }
            }
        })
    }

    fn write_record<'a>(&'a self, text: &'a str, deadline: Deadline) -> LockFuture<'a, ()> {
        Box::pin(
            self.rewrite(move |lease| lease["metadata"]["annotations"][RECORD_NOTE] = text.into(), deadline),
        )
    }

    fn release<'a>(self: Box<Self>, deadline: Deadline) -> LockFuture<'a, ()>
    where
        Self: 'a,
    {
        Box::pin(async move { self.rewrite(|lease| self.locks.release(lease), deadline).await })
    }

    fn abandon<'a>(self: Box<Self>, deadline: Deadline) -> LocalBoxFuture<'a, ()>
    where
        Self: 'a,
    {
        Box::pin(async move {
            let release = |lease: &mut Value| self.locks.release(lease);
            let _ = self.locks.change_held(self.name(), &self.request.holder, release, deadline).await;
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lock::held::HeldLock;
    use crate::transport::http::HttpClient;
    use crate::transport::tls::{TlsMaterial, install_provider};
    use std::io::{Read, Write};
    use std::net::{Shutdown, TcpListener};
    use std::thread::{JoinHandle, spawn};

    const TTL: Duration = Duration::from_secs(15);

    /// An API server that gives each request the next answer. Returns the methods of the requests.
    fn serve(answers: Vec<(u16, Value)>) -> (KubernetesLocks, JoinHandle<Vec<String>>) {
        install_provider();
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let server = format!("http://{}", listener.local_addr().expect("an address"));
        let answer = move |(status, lease): (u16, Value)| {
            let (mut client, _) = listener.accept().expect("a client");
            let (mut request, lease) = ([0; 4096], lease.to_string());
            let count = client.read(&mut request).expect("a request");
            let head = format!("HTTP/1.1 {status} X\r\ncontent-length: {}\r\nconnection: close", lease.len());
            write!(client, "{head}\r\n\r\n{lease}").expect("sent");
            // The rest of the request must be read before the connection is closed.
            let _ = client.shutdown(Shutdown::Write);
            let _ = std::io::copy(&mut client, &mut std::io::sink());
            String::from_utf8_lossy(&request[..count]).split(' ').next().unwrap_or_default().to_owned()
        };
        let requests = spawn(move || answers.into_iter().map(answer).collect());
        let http = HttpClient::new(&TlsMaterial::anonymous()).expect("a client");
        let access = KubernetesAccess { http, server, token: None, namespace: "default".into() };
        (KubernetesLocks::new(access, Timestamp::UNIX_EPOCH), requests)
    }

    fn lease(holder: &str, version: &str) -> Value {
        json!({
            "metadata": { "name": "job", "resourceVersion": version },
            "spec": { "holderIdentity": holder, "leaseDurationSeconds": TTL.as_secs() },
        })
    }

    fn request() -> LockRequest {
        LockRequest { name: "job".parse().expect("a name"), holder: "us".into(), ttl: TTL }
    }

    #[tokio::test]
    async fn a_lease_with_our_name_counts_from_another_write() {
        let (locks, requests) = serve(vec![(200, lease("us", "7")), (200, lease("us", "8"))]);
        let (request, began) = (request(), boot_time());
        let entry = KubernetesEntry::new(&locks, &request);
        let taken = entry.try_take(Deadline::after(TTL)).await.expect("an answer");
        let (token, renewal) = taken.expect("it is ours");
        assert!(token == 8 && renewal.sent > began, "{token} {renewal:?}");
        assert_eq!(requests.join().expect("no panic"), ["GET", "PUT"]);
    }

    #[tokio::test]
    async fn no_command_is_started_under_a_lease_that_another_client_has() {
        let (locks, requests) = serve(vec![(409, json!({})), (200, lease("another", "9"))]);
        let request = request();
        let entry = KubernetesEntry::new(&locks, &request);
        entry.store_held_lease(lease("us", "7")).expect("a version");
        // So old that it is renewed before a command.
        let renewal = Renewal { sent: boot_time().before(TTL / 2), ttl: TTL };
        let mut held = HeldLock { session: Box::new(entry), token: 7, epoch: 0, renewal };
        let renewed = held.renew_before_start(Duration::ZERO).await;
        assert!(matches!(renewed, Err(LockError::Lost(_))), "{renewed:?}");
        assert_eq!(requests.join().expect("no panic"), ["PUT", "GET"]);
    }
}
