//! Collects the changes of one member after the other into segments.

use super::counting::KeyCounter;
use super::outbox::{Outbox, QueuedSegment};
use super::{Complaint, Connection, Cursor, Follower, Progress, RETRY_PAUSE, TICK, etcd, zookeeper};
use crate::backend::Occasion;
use crate::diagnostic;
use crate::error::ErrorChain;
use crate::facts::Facts;
use crate::failure::Failure;
use crate::offline::format_file_timestamp;
use crate::profile::ChangeFeed;
use crate::repository::segment::{SegmentHeader, pack_changes};
use crate::snapshot::sanitise_name;
use crate::snapshot::save::{SnapshotCandidate, rank_candidates};
use crate::transport::Deadline;
use crate::trust::random_hex;
use crate::value::format_millis;
use async_trait::async_trait;
use std::sync::Arc;
use std::time::Duration;

/// With its upload, a change is at most 5 s old when it is in the repository.
const SEGMENT_TIME: Duration = Duration::from_secs(2);

/// The size of a segment before compression. A rebuild has eight segments in memory.
const SEGMENT_BYTES: usize = 4 << 20;

/// Without a change, a segment says that the shipper still runs.
const QUIET_SEGMENT_TIME: Duration = Duration::from_secs(60);

/// The changes of the next segment, and where they end.
pub(super) struct Batch {
    pub(super) records: Vec<u8>,
    pub(super) header: SegmentHeader,
    /// Whether a change may have been made well before the time in its record.
    pub(super) is_late: bool,
    /// Whether the cluster was seen to have nothing more.
    pub(super) is_current: bool,
}

impl Batch {
    pub(super) fn is_full(&self) -> bool {
        self.records.len() >= SEGMENT_BYTES
    }
}

pub(super) enum SourceEnd {
    /// This member gives no changes now; another may.
    Lost(String),
    /// The history cannot be continued.
    Broken(String),
    Refused(Failure),
}

#[async_trait(?Send)]
pub(super) trait ChangeSource {
    /// Adds whole positions until the deadline, or until the batch is full. With `hurries`, only those that the cluster has now.
    async fn collect(
        &mut self,
        batch: &mut Batch,
        deadline: Deadline,
        hurries: bool,
    ) -> Result<(), SourceEnd>;

    /// Whether the member is known to have the history that is continued. A wiped or restored one may have its positions again.
    fn has_history(&self) -> bool;

    /// Adds what the changes of the batch need beside them. An error says what is still missing.
    async fn complete(&mut self, _: &mut Batch, _: &Progress) -> Result<(), ErrorChain> {
        Ok(())
    }
}

/// With the header of an empty segment that ends where the source begins.
pub(super) type OpenedSource = (Box<dyn ChangeSource>, SegmentHeader);

/// The state that outlasts the connection to one member.
struct CollectorState {
    cursor: Option<Cursor>,
    /// The id of the member that was tried last. The next attempt prefers another member.
    failed: Option<String>,
}

impl Follower {
    /// Returns when the turn ends.
    pub(super) async fn collect_changes(
        &self,
        cursor: Option<Cursor>,
        progress: &Progress,
        outbox: &Outbox,
    ) -> Result<(), Failure> {
        let mut complaint = Complaint::default();
        let mut state = CollectorState { cursor, failed: None };
        for number in (0..).take_while(|_| !progress.is_ending()) {
            let end = match self.observe(Occasion::Single).await {
                Ok(facts) => {
                    self.follow_member(&facts, number, &mut state, &mut complaint, progress, outbox).await
                }
                Err(why) => Err(SourceEnd::Lost(why.to_string())),
            };
            progress.connection.replace(None);
            outbox.source.replace(None);
            match end {
                Ok(()) => {}
                Err(SourceEnd::Refused(failure)) => return Err(failure),
                Err(SourceEnd::Broken(why)) => {
                    (self.notify)(&format!("{why}: beginning again with a full snapshot"));
                    progress.hash.set(None);
                    progress.leases.take();
                    if state.cursor.take().is_none_or(|ended| ended.next_number <= 1) {
                        diagnostic::pause(RETRY_PAUSE).await;
                    }
                }
                Err(SourceEnd::Lost(why)) => {
                    complaint.raise(self, format!("no changes arrive: {why}"));
                    diagnostic::pause(RETRY_PAUSE / 4).await;
                }
            }
        }
        Ok(())
    }

    async fn follow_member(
        &self,
        facts: &Facts,
        number: u64,
        CollectorState { cursor, failed }: &mut CollectorState,
        complaint: &mut Complaint,
        progress: &Progress,
        outbox: &Outbox,
    ) -> Result<(), SourceEnd> {
        let mut members = rank_candidates(facts).map_err(|error| SourceEnd::Lost(error.to_string()))?;
        let backend =
            crate::backend::open_backend(&self.target).map_err(|error| SourceEnd::Lost(error.to_string()))?;
        let has_files = |member: &SnapshotCandidate| zookeeper::has_files(&self.target, facts, member);
        members.sort_by_key(|member| {
            (
                !has_files(member),
                !backend.sends_credentials_to(&member.endpoint),
                failed.as_ref() == Some(&member.id),
            )
        });
        let member = members.first().ok_or_else(|| SourceEnd::Lost("no member answers".into()))?;
        *failed = Some(member.id.clone());
        let last = cursor.as_ref().map(|cursor| &cursor.header);
        // The users may have changed while no shipper was connected.
        if let Ok(Some(fingerprint)) = self.fetch_fingerprint(&member.endpoint).await {
            progress.auth.replace(Some(fingerprint.auth));
        }
        let opened = match self.target.backend.profile().backups.feed {
            ChangeFeed::Watch => Some(etcd::open_source(self, member, last).await?),
            ChangeFeed::TransactionLog => zookeeper::open_source(self, facts, member, last).await?,
            ChangeFeed::None => None,
        };
        let mut connection = Connection { number, endpoint: member.endpoint.clone(), history: None };
        let Some((mut source, header)) = opened else {
            (self.notify)(match self.target.backend.profile().backups.feed {
                ChangeFeed::TransactionLog => {
                    "warning: only full snapshots are saved: the config file has no `host` and `data_dir` of a member"
                }
                ChangeFeed::Watch | ChangeFeed::None => "saving full snapshots",
            });
            progress.connection.replace(Some(connection));
            while !progress.is_ending() {
                progress.note_progress();
                diagnostic::pause(TICK).await;
            }
            return Ok(());
        };
        let cursor = match cursor {
            Some(cursor) => cursor,
            None => {
                let (name, time) = (sanitise_name(&self.target.name), format_file_timestamp((self.clock)()));
                let history = format!(
                    "{name}-{time}-{}",
                    random_hex::<4>().map_err(|error| SourceEnd::Refused(error.into()))?
                );
                cursor.insert(Cursor { history, next_number: 0, header: header.clone() })
            }
        };
        if let Ok(ahead) = Duration::try_from(header.until.duration_since((self.clock)()))
            && ahead > SEGMENT_TIME
        {
            let ahead = format_millis(ahead.as_secs_f64() * 1000.0);
            (self.notify)(&format!(
                "warning: the repository ends {ahead} in the future: compare the clocks of the machines"
            ));
        }
        cursor.header = header;
        complaint.forget();
        let position =
            crate::offline::SnapshotContent::new(self.target.backend, cursor.header.last.cast_unsigned())
                .position();
        (self.notify)(&format!("shipping the changes of {} after {position}", member.label));
        connection.history = Some(cursor.history.clone());
        progress.position.set(cursor.header.last);
        self.fill_segments(source.as_mut(), cursor, &connection, progress, outbox).await
    }

    async fn fill_segments(
        &self,
        source: &mut dyn ChangeSource,
        cursor: &mut Cursor,
        connection: &Connection,
        progress: &Progress,
        outbox: &Outbox,
    ) -> Result<(), SourceEnd> {
        let mut quiet = Deadline::after(Duration::ZERO);
        let mut counter = KeyCounter::new(cursor.header.last);
        let mut written_until = cursor.header.until;
        let mut complaint = Complaint::default();
        loop {
            // Snapshots and hashes become part of the history, and the buffer relies on the member to have its changes.
            if source.has_history() {
                progress.connection.replace(Some(connection.clone()));
                outbox.source.replace(Some((cursor.history.clone(), cursor.header.compacted.unwrap_or(0))));
            }
            while outbox.is_full() && !progress.is_ending() {
                // Nothing shows meanwhile whether the cluster still has what waits.
                outbox.source.replace(None);
                diagnostic::pause(TICK).await;
            }
            let is_last = progress.is_ending();
            let header = SegmentHeader {
                after: cursor.header.last,
                hash: None,
                encrypted: !self.recipients.is_empty(),
                ..cursor.header.clone()
            };
            let mut batch = Batch { records: Vec::new(), header, is_late: false, is_current: false };
            let hurries =
                is_last || cursor.next_number == 0 || cursor.header.stretch.is_some_and(|own| own.is_late);
            let collected = source.collect(&mut batch, Deadline::after(SEGMENT_TIME), hurries).await;
            match source.complete(&mut batch, progress).await {
                Ok(()) => complaint.forget(),
                Err(why) => complaint.raise(self, why.to_string()),
            }
            if batch.is_current || batch.header.last > cursor.header.last {
                progress.note_progress();
            }
            counter.count(
                &mut batch,
                progress
                    .saved
                    .borrow()
                    .as_ref()
                    .filter(|saved| saved.history.as_ref() == Some(&cursor.history)),
            );
            if source.has_history() {
                batch.header.auth.clone_from(&progress.auth.borrow());
            }
            batch.header.hash = progress.hash.take();
            if is_last
                && collected.is_ok()
                && source.has_history()
                && self.target.backend.profile().backups.feed == ChangeFeed::Watch
            {
                let asked = Deadline::after(SEGMENT_TIME)
                    .run(etcd::fetch_hash(&self.target, &connection.endpoint, batch.header.last))
                    .await;
                batch.header.hash = asked.flatten().or(batch.header.hash);
            }
            let stretch = Some(cursor.header.continue_stretch(cursor.next_number, batch.is_late));
            // A segment without changes tells a reader up to when there were none.
            let is_due = is_last
                || collected.is_err()
                || quiet.remaining().is_zero()
                || stretch != cursor.header.stretch;
            let has_news = batch.header.hash.is_some() || batch.header.auth != cursor.header.auth;
            if !batch.records.is_empty()
                || has_news
                || is_due && (batch.header.until > written_until || cursor.next_number == 0)
            {
                batch.header.stretch = stretch;
                let packed = pack_changes(&batch.records, &self.recipients)
                    .map_err(|error| SourceEnd::Refused(error.into()))?;
                outbox.push(QueuedSegment {
                    history: cursor.history.clone(),
                    number: cursor.next_number,
                    header: batch.header.clone(),
                    packed: Arc::new(packed),
                });
                progress.position.set(batch.header.last);
                cursor.next_number += 1;
                (quiet, written_until) = (Deadline::after(QUIET_SEGMENT_TIME), batch.header.until);
            }
            cursor.header = batch.header;
            if is_last || collected.is_err() {
                return collected;
            }
        }
    }
}
