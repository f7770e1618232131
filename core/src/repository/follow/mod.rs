//! Ships every change of a cluster to a repository, and saves full snapshots beside them. Four tasks share one thread: one collects
//! changes into segments, one uploads those, one saves snapshots, and one asks for hashes. None waits for another, unless the
//! segments that are not uploaded fill their memory.

mod collect;
mod etcd;
mod snapshots;
mod zookeeper;

use super::segment::{RecordedHash, SegmentHeader};
use super::{Recipients, Repository, StoreErrorKind};
use crate::backend::{ObserveOptions, open_backend};
use crate::facts::{BackendKind, Facts};
use crate::failure::Failure;
use crate::offline::{ClusterOrigin, OriginMatch, SnapshotManifest};
use crate::target::Target;
use crate::transport::Deadline;
use crate::{interrupt, quorum};
use jiff::Timestamp;
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

const ASK_TIMEOUT: Duration = Duration::from_secs(5);

/// How often a task looks at what the others have done.
const TICK: Duration = Duration::from_millis(50);

const RETRY_PAUSE: Duration = Duration::from_secs(1);

#[derive(Clone)]
pub struct Follower {
    pub target: Target,
    pub repository: Arc<Repository>,
    pub recipients: Arc<Recipients>,
    /// Between two full snapshots.
    pub every: Duration,
    /// Between two hashes of etcd.
    pub hash_every: Duration,
    /// Host name of this machine.
    pub machine: String,
    pub clock: Arc<dyn Fn() -> Timestamp + Send + Sync>,
    /// Gets a line for the log. Text from servers is raw.
    pub notify: Arc<dyn Fn(&str) + Send + Sync>,
}

#[derive(Debug)]
pub enum FollowEnd {
    /// After a signal, with all changes shipped.
    Stopped,
    /// Another follower has written to the history.
    Overlap,
}

/// Where a history ends.
#[derive(Debug, Clone)]
struct Cursor {
    history: String,
    next_number: u64,
    header: SegmentHeader,
}

/// The member whose changes arrive now.
#[derive(Debug, Clone, PartialEq)]
struct Connection {
    /// Each connection has another one.
    number: u64,
    endpoint: String,
    /// `None` if only full snapshots are saved.
    history: Option<String>,
}

/// What the tasks share.
#[derive(Default)]
struct Progress {
    connection: RefCell<Option<Connection>>,
    /// The last position that is in a segment.
    position: Cell<i64>,
    /// Names and bytes of segments.
    queue: RefCell<VecDeque<(String, Arc<Vec<u8>>)>>,
    /// For the next segment.
    hash: Cell<Option<RecordedHash>>,
    /// Of the last full snapshot.
    saved: RefCell<Option<SnapshotManifest>>,
    is_collected: Cell<bool>,
}

/// Says a thing once, until it is over.
#[derive(Default)]
struct Complaint(Option<String>);

impl Complaint {
    fn raise(&mut self, follower: &Follower, text: String) {
        if self.0.as_ref() != Some(&text) {
            (follower.notify)(&format!("warning: {}", self.0.insert(text)));
        }
    }

    fn end(&mut self, follower: &Follower, text: &str) {
        self.0.take().inspect(|_| (follower.notify)(text));
    }
}

async fn run_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, Failure> {
    tokio::task::spawn_blocking(work).await.map_err(|error| Failure::failed(error.to_string()))
}

impl Follower {
    /// For the one that is elected. An error is one that does not pass by itself.
    pub async fn lead(&self) -> Result<FollowEnd, Failure> {
        let progress = &Progress::default();
        let Some(cursor) = self.find_cursor(progress).await? else { return Ok(FollowEnd::Stopped) };
        let ship = async {
            let collect = async {
                let collected = self.collect_changes(cursor, progress).await;
                progress.is_collected.set(true);
                collected
            };
            tokio::pin!(collect);
            let upload = self.upload_segments(progress);
            tokio::pin!(upload);
            tokio::select! {
                end = &mut upload => end,
                collected = &mut collect => collected.and(upload.await),
            }
        };
        tokio::select! {
            end = ship => end,
            failure = self.save_snapshots(progress) => Err(failure),
            never = self.record_hashes(progress) => never,
        }
    }

    /// Fails without a quorum: a member may then have what the cluster will drop.
    async fn observe(&self) -> Result<Facts, String> {
        let options = ObserveOptions {
            timeout: self.target.extend_timeout(ASK_TIMEOUT),
            deep: false,
            for_checks: false,
            window: None,
            state_dir: None,
            now: (self.clock)(),
        };
        let mut facts =
            open_backend(&self.target).map_err(|error| error.to_string())?.observe(&options).await;
        quorum::mark_vouched_members(&mut facts);
        let quorum = quorum::assess_quorum(&facts.common);
        if quorum.state.is_serving() { Ok(facts) } else { Err(format!("no quorum is seen: {}", quorum.why)) }
    }

    /// Where the last follower of this cluster has stopped. The outer `None` is a signal.
    async fn find_cursor(&self, progress: &Progress) -> Result<Option<Option<Cursor>>, Failure> {
        let mut complaint = Complaint::default();
        while !interrupt::is_requested() {
            let found = match self.observe().await {
                Ok(facts) => {
                    let (own, cluster) = (self.clone(), ClusterOrigin::from_facts(&facts, &self.machine));
                    run_blocking(move || own.read_cursor(&cluster)).await?.map_err(|failure| failure.message)
                }
                Err(why) => Err(why),
            };
            match found {
                Ok((saved, cursor)) => {
                    progress.saved.replace(saved);
                    return Ok(Some(cursor));
                }
                Err(why) => complaint.raise(self, why),
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
        Ok(None)
    }

    fn read_cursor(
        &self,
        cluster: &ClusterOrigin,
    ) -> Result<(Option<SnapshotManifest>, Option<Cursor>), Failure> {
        self.repository.remove_abandoned_uploads();
        let recent =
            self.repository.read_recent((self.clock)())?.into_iter().filter(|kept| kept.trouble.is_none());
        let is_own = |manifest: &SnapshotManifest| {
            (manifest.history.is_some() || manifest.fingerprint.is_some())
                && ClusterOrigin::from_manifest(manifest).compare(cluster) == OriginMatch::Same
        };
        // With other keys, no one identity would open both the snapshot and its changes.
        let has_keys = |manifest: &SnapshotManifest| {
            manifest.stored.as_ref().is_some_and(|stored| stored.recipients == self.recipients.names())
        };
        let saved = recent.filter_map(|kept| kept.manifest).find(is_own).filter(has_keys);
        let Some(name) = saved.as_ref().and_then(|saved| saved.history.clone()) else {
            return Ok((saved, None));
        };
        let history = self.repository.open_history(&name)?;
        let Some(last) = history.last_number() else { return Ok((saved, None)) };
        // One that is damaged, or newer, ends its history.
        let bytes = self
            .repository
            .read_object(&super::history::name_segment(&name, last), super::segment::MAX_SEGMENT_BYTES)?;
        let header = super::parse_segment(&bytes).ok().map(|(header, _)| header);
        Ok((saved, header.map(|header| Cursor { history: name, next_number: last + 1, header })))
    }

    /// In order, so that no segment is missing before another.
    async fn upload_segments(&self, progress: &Progress) -> Result<FollowEnd, Failure> {
        let mut complaint = Complaint::default();
        loop {
            let Some((name, bytes)) = progress.queue.borrow().front().cloned() else {
                if progress.is_collected.get() {
                    return Ok(FollowEnd::Stopped);
                }
                tokio::time::sleep(TICK).await;
                continue;
            };
            let repository = self.repository.clone();
            match run_blocking(move || repository.create_object(&name, &bytes)).await? {
                Ok(()) => {
                    progress.queue.borrow_mut().pop_front();
                    complaint.end(self, "the repository takes changes again");
                }
                Err(error) if error.kind == StoreErrorKind::Exists => return Ok(FollowEnd::Overlap),
                Err(error) if error.kind != StoreErrorKind::Other => return Err(error.into()),
                Err(error) => {
                    complaint.raise(self, format!("changes are not shipped: {}", error.failure.message));
                    tokio::time::sleep(RETRY_PAUSE).await;
                }
            }
        }
    }

    /// A member reads its whole database for one.
    async fn record_hashes<T>(&self, progress: &Progress) -> T {
        let mut next = Deadline::after(Duration::ZERO);
        let mut hashed = None;
        loop {
            tokio::time::sleep(TICK).await;
            // Only one that is not older than the last snapshot can be compared with it.
            let base =
                progress.saved.borrow().as_ref().map(|saved| (saved.file.clone(), saved.content.revision));
            let position = progress.position.get();
            let is_new_base =
                hashed.as_ref().is_none_or(|(file, _)| Some(file) != base.as_ref().map(|base| &base.0));
            let has_moved = hashed.as_ref().is_none_or(|(_, at)| *at != position);
            let is_due = is_new_base || has_moved && next.remaining().is_zero();
            let Some((file, _)) =
                base.filter(|base| self.target.backend == BackendKind::Etcd && base.1 <= position && is_due)
            else {
                continue;
            };
            let Some(connection) = progress.connection.borrow().clone() else { continue };
            let hash = etcd::fetch_hash(&self.target, &connection.endpoint, position).await;
            if progress.connection.borrow().as_ref() == Some(&connection) {
                progress.hash.set(hash.or(progress.hash.get()));
            }
            (next, hashed) = (Deadline::after(self.hash_every), Some((file, position)));
        }
    }
}
