//! ZooKeeper: ephemeral sequence znodes below the znode of the lock. The client with the lowest number holds the lock; the czxid of its
//! nodes is the token. kazoo and Curator look for different names, so each client has a node for either, made in one transaction.

mod names;
mod paths;
mod search;

use super::client::{EnsembleSession, Zookeeper};
use crate::backend::OpenError;
use crate::consent::Consent;
use crate::diagnostic::{self, Activity};
use crate::error::ErrorChain;
use crate::facts::{Trouble, TroubleKind};
use crate::lock::clock::boot_time;
use crate::lock::deadline::Renewal;
use crate::lock::repeat::repeat_until_answered;
use crate::lock::{
    LockError, LockName, LockRequest, LockService, LockSession, OWN_PREFIX, QueueEntry, parse_epoch,
};
use crate::target::Target;
use crate::transport::Deadline;
use crate::trust::random_hex;
use async_trait::async_trait;
use names::{CURATOR_MARK, KAZOO_MARK, read_sequence, sort_queue};
use search::{MAX_SEARCHED, search_locks};
use std::cell::RefCell;
use std::time::Duration;
use zookeeper_client::{Acls, Client, CreateMode, Error, MultiWriteResult, Stat};

/// A follower tells the leader twice in a tick which sessions it has heard from. Ticks of up to 3 s are covered.
const HEARTBEAT: Duration = Duration::from_millis(1500);

/// Most commands are short: until then their lock is not watched.
const WATCH_DELAY: Duration = Duration::from_millis(500);

/// How long a watch is believed before the znodes are read again.
const WATCH_TIME: Duration = Duration::from_secs(30);

const RETRY_PAUSE: Duration = Duration::from_millis(250);

/// The timeout of sessions that only read.
const READER_TIMEOUT: Duration = Duration::from_secs(4);

pub(super) struct ZookeeperLocks {
    zookeeper: Zookeeper,
    /// The chroot, or nothing. It is put before each name, because the epoch of the tokens is that of the whole ensemble.
    root: String,
}

impl ZookeeperLocks {
    pub(super) fn open(target: &Target) -> Result<ZookeeperLocks, OpenError> {
        let root = target.lock_scope.chroot.clone().unwrap_or_default();
        Ok(ZookeeperLocks { zookeeper: Zookeeper::open(target.clone())?, root })
    }

    fn lock_path(&self, name: &LockName) -> String {
        format!("{}/{}", self.root, name.without_slash())
    }

    /// A mistyped chroot must not give a second lock of the same name. Java's client does not create one either.
    async fn open_at(
        &self,
        path: &str,
        timeout: Duration,
        deadline: Deadline,
    ) -> Result<EnsembleSession, LockError> {
        let session = EnsembleSession::open(&self.zookeeper, path, timeout, deadline).await?;
        let find_root = async || {
            session.client.sync(&self.root).await?;
            session
                .client
                .check_stat(&self.root)
                .await
                .map(|stat| stat.is_some())
                .or_else(|error| (error == Error::NoAuth).then_some(true).ok_or(error))
        };
        if self.root.is_empty() || answer(deadline, find_root()).await? {
            return Ok(session);
        }
        session.close(deadline).await;
        Err(LockError::Refused(format!(
            "the chroot {} does not exist: correct it, or create that znode",
            self.root
        )))
    }

    /// A session for one piece of work, at `path` or below.
    async fn with_client<T>(
        &self,
        path: &str,
        deadline: Deadline,
        work: impl AsyncFn(&Client) -> Result<T, Error>,
    ) -> Result<T, LockError> {
        let session = self.open_at(path, READER_TIMEOUT, deadline).await?;
        let outcome = answer(deadline, work(&session.client)).await;
        session.close(deadline).await;
        outcome
    }
}

async fn answer<T>(deadline: Deadline, call: impl Future<Output = Result<T, Error>>) -> Result<T, LockError> {
    let activity = Activity::begin(|| "request for a ZooKeeper lock".to_owned());
    match deadline.run(call).await.map(|result| activity.end_with(result)) {
        Some(outcome) => outcome.map_err(explain_error),
        None => Err(Trouble::new(TroubleKind::NoAnswer, "no answer within the deadline").into()),
    }
}

fn explain_error(error: Error) -> LockError {
    let kind = match error {
        Error::SessionExpired | Error::SessionMoved | Error::ClientClosed => {
            return LockError::Lost("its session has expired".into());
        }
        Error::NoChildrenForEphemerals => {
            return LockError::Refused(
                "an ephemeral znode has the path of this lock: use another name".into(),
            );
        }
        Error::NoAuth | Error::InvalidAcl => TroubleKind::PermissionDenied,
        Error::AuthFailed => TroubleKind::Unauthenticated,
        Error::ConnectionLoss | Error::Timeout => TroubleKind::ConnectionReset,
        _ => TroubleKind::ServerError,
    };
    Trouble::new(kind, ErrorChain::from(error)).into()
}

fn record_path(lock_path: &str) -> String {
    format!("/{OWN_PREFIX}/last/{}", lock_path.trim_start_matches('/').replace('/', "|"))
}

#[async_trait(?Send)]
impl LockService for ZookeeperLocks {
    async fn open_session<'a>(
        &'a self,
        request: &'a LockRequest,
        deadline: Deadline,
    ) -> Result<(Box<dyn LockSession + 'a>, Renewal), LockError> {
        let sent = boot_time();
        let session = self.open_at(&self.lock_path(&request.name), request.ttl, deadline).await?;
        let renewal = Renewal { sent, ttl: session.client.session_timeout() };
        let entry = ZookeeperEntry {
            ttl: renewal.ttl,
            session,
            request,
            parent: self.lock_path(&request.name),
            own: RefCell::default(),
        };
        let entry: Box<dyn LockSession + 'a> = Box::new(entry);
        Ok((entry, renewal))
    }

    async fn read_epoch(&self, deadline: Deadline) -> Result<u64, LockError> {
        self.with_client(&self.root, deadline, read_epoch).await?
    }

    async fn list_queue(&self, name: &LockName, deadline: Deadline) -> Result<Vec<QueueEntry>, LockError> {
        let parent = self.lock_path(name);
        let list = async |client: &Client| {
            client.sync(&parent).await?;
            let children = match client.list_children(&parent).await {
                Err(Error::NoNode) => Vec::new(),
                children => children?,
            };
            let mut entries = Vec::new();
            for node in sort_queue(children, i32::MIN) {
                let key = format!("{parent}/{node}");
                match client.get_data(&key).await {
                    Err(Error::NoNode) => {}
                    Ok((_, stat)) if stat.ephemeral_owner == 0 => {}
                    found => entries.push(describe_entry(key, found?)),
                }
            }
            // The two nodes of one client were made in one transaction.
            entries.dedup_by_key(|entry| entry.token);
            Ok(entries)
        };
        self.with_client(&parent, deadline, list).await
    }

    async fn list_names(&self, deadline: Deadline) -> Result<Vec<String>, LockError> {
        let (names, is_complete) = self
            .with_client(&self.root, deadline, async |client| search_locks(client, &self.root).await)
            .await?;
        match is_complete {
            true => Ok(names),
            false => Err(LockError::Refused(format!(
                "there are more than {MAX_SEARCHED} znodes to search for locks: name a lock"
            ))),
        }
    }

    async fn take_from(
        &self,
        _: &Consent,
        name: &LockName,
        holder: &QueueEntry,
        deadline: Deadline,
    ) -> Result<(), LockError> {
        let parent = self.lock_path(name);
        let delete = async |client: &Client| {
            let mut nodes = Vec::new();
            for node in client.list_children(&parent).await? {
                let path = format!("{parent}/{node}");
                let stat = client.check_stat(&path).await?;
                if stat.is_some_and(|stat| stat.czxid.cast_unsigned() == holder.token) {
                    nodes.push(path);
                }
            }
            delete_nodes(client, &nodes).await
        };
        match self.with_client(&parent, deadline, delete).await? {
            true => Ok(()),
            false => Err(LockError::Lost("it has another holder now".into())),
        }
    }

    async fn read_record(&self, name: &LockName, deadline: Deadline) -> Result<Option<String>, LockError> {
        let path = record_path(&self.lock_path(name));
        let read = async |client: &Client| read_newest(client, &path).await;
        let text = self.with_client(&path, deadline, read).await?;
        Ok(text.map(|text| String::from_utf8_lossy(&text).into_owned()))
    }
}

/// All or none; false if they are gone already.
async fn delete_nodes(client: &Client, paths: &[String]) -> Result<bool, Error> {
    let mut writer = client.new_multi_writer();
    for path in paths {
        writer.add_delete(path, None)?;
    }
    match writer.commit().await.map_err(Error::from) {
        Err(Error::NoNode) => Ok(false),
        deleted => deleted.map(|_| !paths.is_empty()),
    }
}

async fn read_epoch(client: &Client) -> Result<Result<u64, LockError>, Error> {
    let text = read_newest(client, &format!("/{OWN_PREFIX}/epoch")).await?;
    Ok(text.map_or(Ok(0), |text| parse_epoch(&text)))
}

/// After the server has caught up with the leader.
async fn read_newest(client: &Client, path: &str) -> Result<Option<Vec<u8>>, Error> {
    client.sync(path).await?;
    match client.get_data(path).await {
        Err(Error::NoNode) => Ok(None),
        found => Ok(Some(found?.0)),
    }
}

fn describe_entry(key: String, (data, stat): (Vec<u8>, Stat)) -> QueueEntry {
    QueueEntry {
        key,
        holder: String::from_utf8_lossy(&data).into_owned(),
        token: stat.czxid.cast_unsigned(),
        session: format!("{:x}", stat.ephemeral_owner),
        is_overdue: false,
    }
}

#[derive(Debug, Clone, Default)]
struct OwnNodes {
    /// The one that kazoo sees.
    path: String,
    /// The one that Curator sees.
    twin: String,
    /// The lower of their numbers.
    sequence: i32,
    token: u64,
}

/// One client in the queue.
struct ZookeeperEntry<'a> {
    session: EnsembleSession,
    request: &'a LockRequest,
    ttl: Duration,
    parent: String,
    own: RefCell<OwnNodes>,
}

impl ZookeeperEntry<'_> {
    fn own_nodes(&self) -> OwnNodes {
        self.own.borrow().clone()
    }

    async fn create_nodes(&self) -> Result<OwnNodes, Error> {
        let random = random_hex::<16>().map_err(|error| Error::UnexpectedError(error.to_string()))?;
        // Curator sorts names that it does not know by their beginning: a letter comes after all numbers.
        let starts = [KAZOO_MARK, CURATOR_MARK].map(|mark| format!("{}/q{random}{mark}", self.parent));
        let client = &self.session.client;
        let (path, twin) = match self.create_both(&starts).await {
            Err(Error::NoNode) => {
                paths::create_path(client, &self.parent).await?;
                self.create_both(&starts).await?
            }
            created => created?,
        };
        // Several versions return no stat for what a transaction has created.
        let stat = client.check_stat(&path).await?.ok_or(Error::SessionExpired)?;
        let sequence = read_sequence(&path)
            .ok_or_else(|| Error::UnexpectedError(format!("the znode {path} has no number")))?;
        Ok(OwnNodes { path, twin, sequence, token: stat.czxid.cast_unsigned() })
    }

    async fn create_both(&self, starts: &[String; 2]) -> Result<(String, String), Error> {
        let options = CreateMode::EphemeralSequential.with_acls(Acls::anyone_read());
        let mut writer = self.session.client.new_multi_writer();
        for start in starts {
            writer.add_create(start, self.request.holder.as_bytes(), &options)?;
        }
        let mut created = writer.commit().await.map_err(Error::from)?.into_iter();
        match (created.next(), created.next()) {
            (
                Some(MultiWriteResult::Create { path, .. }),
                Some(MultiWriteResult::Create { path: twin, .. }),
            ) => Ok((path, twin)),
            _ => Err(Error::UnexpectedError("the transaction has no result".into())),
        }
    }

    /// Our server has applied the creation of our node, so it knows all older ones. A persistent znode belongs to no client.
    async fn find_predecessor(&self, own: &OwnNodes) -> Result<Option<String>, Error> {
        let client = &self.session.client;
        let queue = sort_queue(client.list_children(&self.parent).await?, own.sequence);
        let is_older = |node: &&String| {
            read_sequence(node).is_some_and(|sequence| sequence.wrapping_sub(own.sequence) < 0)
        };
        for node in queue.iter().rev().filter(is_older) {
            let path = format!("{}/{node}", self.parent);
            if client.check_stat(&path).await?.is_some_and(|stat| stat.ephemeral_owner != 0) {
                return Ok(Some(path));
            }
        }
        Ok(None)
    }

    /// Asks the leader.
    async fn is_still_ours(&self, own: &OwnNodes) -> Result<bool, Error> {
        let client = &self.session.client;
        client.sync(&own.path).await?;
        let stats = tokio::try_join!(client.check_stat(&own.path), client.check_stat(&own.twin))?;
        let is_own =
            |stat: Option<Stat>| stat.is_some_and(|stat| stat.ephemeral_owner == client.session_id().0);
        Ok(is_own(stats.0) && is_own(stats.1))
    }

    /// `None`: another one has gone, or it is time to look again.
    async fn take_turn(&self, own: &OwnNodes) -> Result<Option<u64>, Error> {
        let client = &self.session.client;
        let Some(before) = self.find_predecessor(own).await? else {
            return if self.is_still_ours(own).await? {
                Ok(Some(own.token))
            } else {
                Err(Error::SessionExpired)
            };
        };
        let ((older, older_watch), (ours, our_watch)) =
            tokio::try_join!(client.check_and_watch_stat(&before), client.check_and_watch_stat(&own.path))?;
        if ours.is_none() {
            return Err(Error::SessionExpired);
        }
        if older.is_some() {
            tokio::select! {
                _ = older_watch.changed() => {}
                _ = our_watch.changed() => {}
                () = tokio::time::sleep(WATCH_TIME) => {}
            }
        }
        Ok(None)
    }
}

fn deleted(own: &OwnNodes) -> LockError {
    LockError::Lost(format!("the znode {} was deleted", own.path))
}

#[async_trait(?Send)]
impl LockSession for ZookeeperEntry<'_> {
    fn key(&self) -> String {
        self.own_nodes().path
    }

    fn id(&self) -> String {
        format!("{:x}", self.session.client.session_id().0)
    }

    async fn read_epoch(&self, deadline: Deadline) -> Result<u64, LockError> {
        answer(deadline, read_epoch(&self.session.client)).await?
    }

    async fn join(&self, deadline: Deadline) -> Result<Option<u64>, LockError> {
        let own = answer(deadline, self.create_nodes()).await?;
        self.own.replace(own.clone());
        let before = answer(deadline, self.find_predecessor(&own)).await?;
        Ok(before.is_none().then_some(own.token))
    }

    async fn wait_for_turn(&self) -> Result<(u64, Option<Renewal>), LockError> {
        let own = self.own_nodes();
        loop {
            match self.take_turn(&own).await.map_err(explain_error) {
                Ok(Some(token)) => return Ok((token, None)),
                Ok(None) => {}
                Err(error) if error.is_temporary() => diagnostic::pause(RETRY_PAUSE).await,
                Err(error) => return Err(error),
            }
        }
    }

    async fn renew(&self, deadline: Deadline) -> Result<Renewal, LockError> {
        let own = self.own_nodes();
        let sent = boot_time();
        answer(deadline, self.session.client.sync(&own.path)).await?;
        // The answer to the second request proves that the leader has received the heartbeat after the first.
        diagnostic::pause(HEARTBEAT).await;
        match answer(deadline.extended_by(HEARTBEAT), self.is_still_ours(&own)).await? {
            true => Ok(Renewal { sent, ttl: self.ttl }),
            false => Err(deleted(&own)),
        }
    }

    fn shortest_renewal(&self) -> Duration {
        HEARTBEAT
    }

    async fn watch_loss(&self) -> String {
        diagnostic::pause(WATCH_DELAY).await;
        let own = self.own_nodes();
        loop {
            match self.session.client.check_and_watch_stat(&own.path).await.map_err(explain_error) {
                Ok((None, _)) => return deleted(&own).to_string(),
                Ok((Some(_), watch)) => drop(watch.changed().await),
                Err(LockError::Lost(why)) => return why,
                Err(_) => {}
            }
            diagnostic::pause(RETRY_PAUSE).await;
        }
    }

    async fn write_record(&self, text: &str, deadline: Deadline) -> Result<(), LockError> {
        let own = self.own_nodes();
        let path = record_path(&self.parent);
        let client = &self.session.client;
        let write = async {
            if client.check_stat(&path).await?.is_none() {
                paths::create_path(client, &path).await?;
            }
            let mut writer = client.new_multi_writer();
            writer.add_check_version(&own.path, 0)?;
            writer.add_set_data(&path, text.as_bytes(), None)?;
            writer.commit().await.map(drop).map_err(Error::from)
        };
        match answer(deadline, write).await {
            Err(LockError::Trouble(trouble)) if trouble.detail.as_str() == Error::NoNode.to_string() => {
                Err(deleted(&own))
            }
            other => other,
        }
    }

    async fn confirm(&self, deadline: Deadline) -> Result<(), LockError> {
        let own = self.own_nodes();
        if answer(deadline, self.is_still_ours(&own)).await? { Ok(()) } else { Err(deleted(&own)) }
    }

    async fn release(self: Box<Self>, deadline: Deadline) -> Result<(), LockError> {
        let own = self.own_nodes();
        let nodes = [own.path, own.twin];
        let client = &self.session.client;
        let delete = async |deadline| answer(deadline, delete_nodes(client, &nodes)).await;
        let deleted = repeat_until_answered(deadline, delete).await;
        self.session.close(deadline).await;
        match deleted {
            Err(error) if error.is_temporary() => Err(error),
            // The end of the session deletes the nodes, also without the permission for that.
            Ok(_) | Err(_) => Ok(()),
        }
    }

    async fn abandon(self: Box<Self>, deadline: Deadline) {
        self.session.close(deadline).await
    }
}
