//! Ships every change of a cluster to a repository, and saves full snapshots beside them. Its tasks share one thread: they collect
//! changes into segments, upload those, save snapshots, ask for hashes, and keep the lock. None waits for another, unless the
//! segments that are not uploaded fill their memory.

mod arrivals;
mod collect;
mod counting;
mod election;
mod etcd;
mod login;
pub(super) mod outbox;
mod snapshots;
mod unelected;
mod zookeeper;

use super::coverage::Moment;
use super::history::Window;
use super::segment::{MAX_SEGMENT_BYTES, RecordedHash, SegmentHeader, name_segment, parse_segment};
use super::{Recipients, Repository};
use crate::advice::{Advice, QuorateCommand};
use crate::backend::{ObserveOptions, Occasion, open_backend};
use crate::diagnostic;
use crate::error::{ErrorChain, format_err};
use crate::facts::Facts;
use crate::failure::Failure;
use crate::offline::{ClusterOrigin, OriginMatch, SnapshotManifest};
use crate::profile::ChangeFeed;
use crate::target::{Auth, Target};
use crate::transport::Deadline;
use crate::{interrupt, quorum};
use jiff::Timestamp;
use outbox::Outbox;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

const ASK_TIMEOUT: Duration = Duration::from_secs(5);

/// How often a task looks at what the others have done.
const TICK: Duration = Duration::from_millis(50);

const RETRY_PAUSE: Duration = Duration::from_secs(1);

/// A shipper that makes no progress for so long gives up the lock. Its successor then has the other half of a minute.
const STALL_TIME: Duration = Duration::from_secs(30);

/// Between two looks at the files of public keys.
const KEYS_INTERVAL: Duration = Duration::from_secs(5);

#[derive(Clone)]
pub struct Follower {
    pub target: Target,
    pub repository: Arc<Repository>,
    pub recipients: Arc<Recipients>,
    /// Reads the recipients again.
    pub read_recipients: Arc<dyn Fn() -> Result<Recipients, Failure> + Send + Sync>,
    /// True once after a file with a password, a token or a certificate has changed.
    pub take_changed_credentials: Arc<dyn Fn() -> bool + Send + Sync>,
    /// Reads the login of the target again. It may block.
    pub read_login: Arc<dyn Fn() -> Result<Option<Auth>, Failure> + Send + Sync>,
    /// Asks the checks whether the members have different data.
    pub has_diverged: fn(&Facts) -> bool,
    /// The interval between two full snapshots.
    pub every: Duration,
    /// Between two hashes of etcd.
    pub hash_every: Duration,
    /// Host name of this machine.
    pub machine: String,
    pub clock: Arc<dyn Fn() -> Timestamp + Send + Sync>,
    /// The command that checks the cluster, as the user has to type it.
    pub check_command: QuorateCommand,
    /// Gets a line for the log. Text from servers is raw.
    pub notify: Arc<dyn Fn(&str) + Send + Sync>,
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

/// What the tasks of one turn share.
struct Progress {
    connection: RefCell<Option<Connection>>,
    /// The last position that is in a segment.
    position: Cell<i64>,
    /// The hash to record in the next segment.
    hash: Cell<Option<RecordedHash>>,
    /// The auth hash to record in the next segment; see [`SegmentHeader::auth`].
    auth: RefCell<Option<String>>,
    /// Leases that shipped keys use, and whose TTL is still to be asked for.
    leases: RefCell<BTreeSet<i64>>,
    /// The manifest of the last full snapshot.
    saved: RefCell<Option<SnapshotManifest>>,
    /// Runs out unless the shipper keeps up with the cluster.
    stalls_at: Cell<Deadline>,
    /// Set while a snapshot fails without which nothing new can be rebuilt.
    snapshot_stalls_at: Cell<Option<Deadline>>,
    /// The turn ends with the next segment.
    must_end: Cell<bool>,
}

impl Progress {
    fn new() -> Progress {
        Progress {
            connection: RefCell::default(),
            position: Cell::default(),
            hash: Cell::default(),
            auth: RefCell::default(),
            leases: RefCell::default(),
            saved: RefCell::default(),
            stalls_at: Cell::new(Deadline::after(STALL_TIME)),
            snapshot_stalls_at: Cell::default(),
            must_end: Cell::default(),
        }
    }

    fn note_progress(&self) {
        self.stalls_at.set(Deadline::after(STALL_TIME));
    }

    fn find_stall(&self) -> Option<&'static str> {
        if self.snapshot_stalls_at.get().is_some_and(|at| at.remaining().is_zero()) {
            return Some("no full snapshot could be saved");
        }
        self.stalls_at.get().remaining().is_zero().then_some("nothing was shipped")
    }

    fn is_ending(&self) -> bool {
        self.must_end.get() || interrupt::is_requested()
    }

    async fn wait_for_end(&self) {
        while !self.is_ending() {
            diagnostic::pause(TICK).await;
        }
    }
}

/// Says each thing once, until the trouble is over. Members that are tried in turn fail with different words.
#[derive(Default)]
struct Complaint(VecDeque<String>);

impl Complaint {
    const REMEMBERED: usize = 16;

    fn raise(&mut self, follower: &Follower, text: String) {
        if !self.0.contains(&text) {
            (follower.notify)(&format!("warning: {text}"));
            self.0.truncate(Self::REMEMBERED - 1);
            self.0.push_front(text);
        }
    }

    fn is_raised(&self) -> bool {
        !self.0.is_empty()
    }

    fn forget(&mut self) {
        self.0.clear();
    }

    fn end(&mut self, follower: &Follower, text: &str) {
        if self.is_raised() {
            (follower.notify)(text);
        }
        self.forget();
    }
}

async fn run_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T, Failure> {
    tokio::task::spawn_blocking(work).await.map_err(Failure::failed)
}

impl Follower {
    /// One turn: it goes on where the repository ends. An error is one that does not pass by itself.
    async fn lead(&self, progress: &Progress, outbox: &Outbox) -> Result<(), Failure> {
        let find_cursor = async {
            outbox.wait_until_empty().await;
            self.find_cursor(progress, outbox).await
        };
        let cursor = tokio::select! {
            cursor = find_cursor => cursor?,
            () = progress.wait_for_end() => return Ok(()),
        };
        outbox.is_overtaken.set(false);
        outbox.is_collecting.set(true);
        let mut failure = None;
        let save = async {
            failure = Some(self.save_snapshots(progress).await);
            progress.must_end.set(true);
            std::future::pending().await
        };
        let collected = tokio::select! {
            collected = self.collect_changes(cursor, progress, outbox) => collected,
            never = save => never,
            never = self.record_hashes(progress) => never,
            never = self.watch_for_end(progress, outbox) => never,
        };
        outbox.is_collecting.set(false);
        failure.map_or(collected, Err)
    }

    /// With other keys, no one identity would open both a snapshot and its changes. So new keys begin a new turn, and a new history.
    async fn watch_for_end<T>(&self, progress: &Progress, outbox: &Outbox) -> T {
        let mut complaint = Complaint::default();
        let mut next_look = Deadline::after(KEYS_INTERVAL);
        while !outbox.is_overtaken.get() {
            diagnostic::pause(TICK).await;
            if !next_look.remaining().is_zero() {
                continue;
            }
            next_look = Deadline::after(KEYS_INTERVAL);
            match self.find_new_recipients() {
                Ok(None) => complaint.forget(),
                Ok(Some(_)) => {
                    (self.notify)("the public keys have changed: beginning again with a full snapshot");
                    break;
                }
                Err(failure) => {
                    complaint.raise(self, format!("the earlier public keys stay in use: {}", failure))
                }
            }
        }
        progress.must_end.set(true);
        std::future::pending().await
    }

    fn find_new_recipients(&self) -> Result<Option<Arc<Recipients>>, Failure> {
        match Some((self.read_recipients)()?).filter(|new| new.names() != self.recipients.names()) {
            Some(new) if new.is_empty() => {
                Err(Failure::usage("none is configured now; restart to write in clear text"))
            }
            new => Ok(new.map(Arc::new)),
        }
    }

    /// Fails without a quorum: a member may then have what the cluster will drop. Fails in a split brain too.
    async fn observe(&self, occasion: Occasion) -> Result<Facts, ErrorChain> {
        let options = ObserveOptions::for_one_look(self.target.extend_timeout(ASK_TIMEOUT), (self.clock)());
        let mut facts = open_backend(&self.target)?.observe(&ObserveOptions { occasion, ..options }).await;
        if facts.common.shows_several_clusters() {
            return Err(format_err!("split brain: nothing is saved while several clusters answer")
                .advise(Advice::offer("see ", self.check_command.clone())));
        }
        quorum::mark_vouched_members(&mut facts);
        let quorum = quorum::assess_quorum(&facts.common);
        if quorum.state.is_serving() {
            Ok(facts)
        } else {
            Err(format_err!("no quorum is seen: {}", quorum.why))
        }
    }

    /// Where the last shipper of this cluster has stopped.
    async fn find_cursor(&self, progress: &Progress, outbox: &Outbox) -> Result<Option<Cursor>, Failure> {
        let mut complaint = Complaint::default();
        loop {
            let found = match self.observe(Occasion::Single).await {
                Ok(facts) => {
                    let (own, cluster) = (self.clone(), ClusterOrigin::from_facts(&facts, &self.machine));
                    let written = outbox.last_history.borrow().clone();
                    run_blocking(move || own.read_cursor(&cluster, written.as_deref()))
                        .await?
                        .map_err(ErrorChain::from)
                }
                Err(why) => Err(why),
            };
            match found {
                Ok((saved, cursor)) => {
                    progress.saved.replace(saved);
                    return Ok(cursor);
                }
                Err(why) => complaint.raise(self, why.to_string()),
            }
            diagnostic::pause(RETRY_PAUSE).await;
        }
    }

    /// `written` is the history to which this process has last written.
    fn read_cursor(
        &self,
        cluster: &ClusterOrigin,
        written: Option<&str>,
    ) -> Result<(Option<SnapshotManifest>, Option<Cursor>), Failure> {
        self.repository.remove_abandoned_uploads();
        let recent =
            self.repository.read_recent((self.clock)())?.into_iter().filter(|kept| kept.trouble.is_none());
        let is_own = |manifest: &SnapshotManifest| {
            (manifest.history.is_some() || manifest.fingerprint.is_some())
                && ClusterOrigin::from_manifest(manifest).is_same_or_successor(cluster)
        };
        // After a rollback, the history before the recovery would hide that the cluster has had other data since.
        let is_same = |manifest: &SnapshotManifest| {
            ClusterOrigin::from_manifest(manifest).compare(cluster) == OriginMatch::Same
        };
        let has_keys = |manifest: &SnapshotManifest| {
            manifest.stored.as_ref().is_some_and(|stored| stored.recipients == self.recipients.names())
        };
        let saved = recent.filter_map(|kept| kept.manifest).find(is_own).filter(is_same).filter(has_keys);
        let Some(name) = saved.as_ref().and_then(|saved| saved.history.clone()) else {
            return Ok((saved, None));
        };
        // No lock stops an upload that is under way. So if the store lets it replace a segment, a history has only one writer.
        if written != Some(&name) && !self.repository.objects.excludes_writers()? {
            return Ok((saved, None));
        }
        let history = self.repository.open_history(&name, Window::END)?;
        // One that is damaged, or newer, ends its history.
        let Some((last, _)) = history.find_last() else { return Ok((saved, None)) };
        let header = match self.repository.read_object(&name_segment(&name, last), MAX_SEGMENT_BYTES) {
            Err(error) if error.is_of_one_object() => None,
            bytes => parse_segment(&bytes?).ok().map(|(header, _)| header),
        };
        Ok((saved, header.map(|header| Cursor { history: name, next_number: last + 1, header })))
    }

    /// Why the newest changes cannot be rebuilt from this snapshot any more, as a clause.
    fn find_damage(&self, saved: &SnapshotManifest) -> Result<Option<String>, Failure> {
        for name in [saved.file.clone(), format!("{}.json", saved.file)] {
            match self.repository.read_object(&name, 1) {
                Ok(bytes) if bytes.is_empty() => return Ok(Some(format!("{name} is empty"))),
                Err(error) if error.is_of_one_object() => return Ok(Some(error.failure.to_string())),
                read => drop(read?),
            }
        }
        let Some(name) = &saved.history else { return Ok(None) };
        let position = saved.content.revision;
        let index = self.repository.open_history(name, Window::Between(position, Moment::Newest))?.index;
        let is_cut_off = index.list_chains().last().is_some_and(|chain| chain.start.position > position);
        Ok(is_cut_off.then(|| format!("changes after {} are missing or cannot be read", saved.file)))
    }

    /// A member reads its whole database for one.
    async fn record_hashes<T>(&self, progress: &Progress) -> T {
        let mut next = Deadline::after(Duration::ZERO);
        let mut hashed = None;
        loop {
            diagnostic::pause(TICK).await;
            // Only one that is not older than the last snapshot can be compared with it.
            let base =
                progress.saved.borrow().as_ref().map(|saved| (saved.file.clone(), saved.content.revision));
            let position = progress.position.get();
            let is_new_base =
                hashed.as_ref().is_none_or(|(file, _)| Some(file) != base.as_ref().map(|base| &base.0));
            let has_moved = hashed.as_ref().is_none_or(|(_, at)| *at != position);
            let is_due = is_new_base || has_moved && next.remaining().is_zero();
            let Some((file, _)) = base.filter(|base| {
                self.target.backend.profile().backups.feed == ChangeFeed::Watch
                    && base.1 <= position
                    && is_due
            }) else {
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
