//! The changes of etcd, from a watch. It begins at the last revision that was shipped, not after it: a cluster that was restored
//! would deliver another history without an error.

use super::arrivals::Arrivals;
use super::collect::{Batch, ChangeSource, OpenedSource, SourceEnd};
use super::{ASK_TIMEOUT, Follower, Progress};
use crate::backend::LocalBoxFuture;
use crate::backend::etcd::Etcd;
use crate::backend::etcd::changes::{
    ChangeStream, ClusterPosition, WatchMessage, WatchedChange, WatchedMember,
};
use crate::backend::snapshots::StoreHashes;
use crate::error::{ErrorChain, ErrorContext};
use crate::facts::{Trouble, TroubleKind};
use crate::failure::Failure;
use crate::format::changes::{Change, ChangeKind};
use crate::format::etcd::encode_lease;
use crate::format::sha256::Sha256;
use crate::repository::segment::{RecordedHash, SegmentHeader};
use crate::snapshot::save::SnapshotCandidate;
use crate::target::Target;
use crate::transport::Deadline;
use crate::value::{format_bytes, format_count, format_hex};
use async_trait::async_trait;
use futures_util::stream::{self, StreamExt};
use jiff::Timestamp;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

const HASH_TIMEOUT: Duration = Duration::from_secs(120);

/// Between two reads of the cluster's revision.
const READ_PAUSE: Duration = Duration::from_millis(500);
const READ_TIMEOUT: Duration = Duration::from_secs(3);

/// After so long without an answer, another member is tried. An election takes less.
const SILENCE: Duration = Duration::from_secs(5);

/// For so many reads in a row, 20 s or more, a member may have newer revisions and send none.
const MOST_READS_WITHOUT_CHANGES: u32 = 40;

const LEASES_AT_A_TIME: usize = 64;
const REMEMBERED_LEASES: usize = 100_000;

pub(super) async fn fetch_hash(target: &Target, endpoint: &str, revision: i64) -> Option<RecordedHash> {
    let answer = Etcd::open(target.clone())
        .ok()?
        .hash_at_revision(endpoint, revision, Deadline::after(HASH_TIMEOUT))
        .await
        .ok()?;
    // At the revision of a compaction, the versions differ in what they hash.
    (answer.compacted < revision).then_some(RecordedHash {
        revision,
        compacted: answer.compacted,
        hash: answer.hash,
    })
}

fn explain_trouble(label: &str, trouble: &Trouble) -> SourceEnd {
    match trouble.kind {
        TroubleKind::PermissionDenied => SourceEnd::Refused(
            Failure::failed(format!("{label}: {trouble}")).hint("the user needs the role root"),
        ),
        TroubleKind::Garbage => SourceEnd::Lost(format!("{label}: the connection broke: {}", trouble.detail)),
        _ => SourceEnd::Lost(format!("{label}: {trouble}")),
    }
}

pub(super) async fn open_source(
    follower: &Follower,
    member: &SnapshotCandidate,
    last: Option<&SegmentHeader>,
) -> Result<OpenedSource, SourceEnd> {
    let etcd = Etcd::open(follower.target.clone()).map_err(|error| SourceEnd::Lost(error.to_string()))?;
    let lost = |trouble| explain_trouble(&member.label, &trouble);
    let deadline = Deadline::after(ASK_TIMEOUT);
    let watched = etcd.connect_for_changes(&member.endpoint, deadline).await.map_err(lost)?;
    let asked_at = (follower.clock)();
    let now = watched.fetch_position(deadline).await.map_err(lost)?;
    let header = match last {
        Some(last) if last.cluster_id != now.cluster_id => {
            return Err(SourceEnd::Broken(format!("the cluster has the id {} now", now.cluster_id)));
        }
        Some(last) if now.revision < last.last || now.term < last.term => {
            return Err(SourceEnd::Broken(format!("the cluster went back, to revision {}", now.revision)));
        }
        Some(last) => SegmentHeader { term: now.term, ..last.clone() },
        None => SegmentHeader {
            cluster_id: now.cluster_id,
            term: now.term,
            ..SegmentHeader::begin_at(now.revision, asked_at)
        },
    };
    let mut arrivals = Arrivals::new(header.until.min(asked_at), now.revision);
    arrivals.add_reading(asked_at, now.revision);
    let source = WatchSource {
        reading: read_later(watched.clone(), follower.clock.clone(), READ_PAUSE),
        stream: watched.watch_changes(header.last, deadline).await.map_err(lost)?,
        label: member.label.clone(),
        clock: follower.clock.clone(),
        expects_tail: header.tail.is_some(),
        arrivals,
        silence: Deadline::after(SILENCE),
        reads_without_changes: 0,
        used_leases: BTreeSet::new(),
        ttls: BTreeMap::new(),
    };
    Ok((Box::new(source), header))
}

type Clock = Arc<dyn Fn() -> Timestamp + Send + Sync>;

/// A position of the cluster, with the time just before it was read.
type Reading = Result<(Timestamp, ClusterPosition), Trouble>;

/// It needs a quorum, so it also shows a member without a leader, which leaves a watch silent.
fn read_later(member: WatchedMember, clock: Clock, pause: Duration) -> LocalBoxFuture<'static, Reading> {
    let pause = tokio::time::sleep(pause);
    Box::pin(async move {
        pause.await;
        Ok((clock(), member.fetch_position(Deadline::after(READ_TIMEOUT)).await?))
    })
}

struct WatchSource {
    stream: ChangeStream,
    label: String,
    clock: Clock,
    /// Whether the last revision that was shipped is still to be compared.
    expects_tail: bool,
    reading: LocalBoxFuture<'static, Reading>,
    arrivals: Arrivals,
    silence: Deadline,
    reads_without_changes: u32,
    /// The leases that the puts of the batch use.
    used_leases: BTreeSet<i64>,
    ttls: BTreeMap<i64, i64>,
}

/// The header is not encrypted, and a short value could be guessed from its hash.
fn hash_without_values(changes: &[WatchedChange]) -> String {
    let mut hasher = Sha256::new();
    for change in changes {
        hasher.update(&change.row[..change.value.start]);
        hasher.update(&change.row[change.value.end..]);
    }
    format_hex(&hasher.finalize()[..8])
}

impl WatchSource {
    /// `changes` are all of one revision.
    fn add_revision(
        &mut self,
        changes: &[WatchedChange],
        time: Timestamp,
        batch: &mut Batch,
    ) -> Result<(), SourceEnd> {
        let Some(revision) = changes.first().map(|change| change.revision) else { return Ok(()) };
        let (header, tail) = (&mut batch.header, Some(hash_without_values(changes)));
        if std::mem::take(&mut self.expects_tail) && (revision, &tail) != (header.last, &header.tail) {
            return Err(SourceEnd::Broken(format!(
                "revision {} is not the one that was shipped",
                header.last
            )));
        }
        if revision == header.last + 1 {
            for change in changes {
                let kind = if change.is_deletion { ChangeKind::Delete } else { ChangeKind::Put };
                Change { kind, position: revision, time_ms: time.as_millisecond(), body: &change.row }
                    .encode_into(&mut batch.records);
                self.used_leases.extend(Some(change.lease).filter(|lease| *lease != 0));
            }
            batch.is_late |= self.arrivals.is_late(revision, (self.clock)());
            (header.last, header.until) = (revision, header.until.max(time));
        } else if revision != header.last {
            return Err(SourceEnd::Broken(format!("revision {revision} follows {}", header.last)));
        }
        header.tail = tail;
        self.reads_without_changes = 0;
        Ok(())
    }

    fn add_message(&mut self, message: WatchMessage, batch: &mut Batch) -> Result<(), SourceEnd> {
        let last = batch.header.last;
        match message {
            WatchMessage::Compacted(revision) => Err(SourceEnd::Broken(format!(
                "the revisions from {last} to {revision} were compacted before they were shipped"
            ))),
            WatchMessage::TooLarge(limit) => Err(SourceEnd::Broken(format!(
                "the changes after revision {last} come in one message of more than {}",
                format_bytes(limit as u64)
            ))),
            WatchMessage::Changes(changes) => {
                // This clock may be behind that of the shipper before.
                let time = (self.clock)().max(batch.header.until);
                let mut revisions = changes.chunk_by(|one, other| one.revision == other.revision);
                revisions.try_for_each(|changes| self.add_revision(changes, time, batch))
            }
        }
    }

    fn add_reading(&mut self, reading: Reading, batch: &mut Batch) -> Result<(), SourceEnd> {
        self.reading = read_later(self.stream.member.clone(), self.clock.clone(), READ_PAUSE);
        let (asked_at, position) = match reading {
            Ok(reading) => reading,
            Err(trouble) if self.silence.remaining().is_zero() => {
                return Err(explain_trouble(&self.label, &trouble));
            }
            Err(_) => return Ok(()),
        };
        self.silence = Deadline::after(SILENCE);
        self.arrivals.add_reading(asked_at, position.revision);
        batch.header.term = batch.header.term.max(position.term);
        let is_waiting = position.revision > batch.header.last || self.expects_tail;
        batch.is_current |= !is_waiting;
        self.reads_without_changes = if is_waiting { self.reads_without_changes + 1 } else { 0 };
        // Another watch would load a member in the same way.
        if self.reads_without_changes > MOST_READS_WITHOUT_CHANGES {
            let (label, last) = (&self.label, batch.header.last);
            return Err(SourceEnd::Broken(format!(
                "{label} does not send the changes after revision {last}"
            )));
        }
        Ok(())
    }

    /// Stops at the first lease that gets no answer: the member is then likely to be gone.
    async fn fetch_ttls(&mut self, leases: &mut BTreeSet<i64>, records: &mut Vec<u8>) -> Result<(), Trouble> {
        if self.ttls.len() > REMEMBERED_LEASES {
            self.ttls.clear();
        }
        let (member, known) = (&self.stream.member, &self.ttls);
        let ask = async |id: i64| match known.get(&id) {
            Some(ttl) => Ok((id, Some(*ttl))),
            None => Ok((id, member.fetch_granted_ttl(id, Deadline::after(ASK_TIMEOUT)).await?)),
        };
        let mut answers = stream::iter(leases.clone()).map(ask).buffer_unordered(LEASES_AT_A_TIME);
        let mut found = Vec::new();
        let ended = loop {
            match answers.next().await {
                Some(Ok((id, ttl))) => {
                    leases.remove(&id);
                    found.extend(ttl.map(|ttl| (id, ttl)));
                }
                Some(Err(trouble)) => break Err(trouble),
                None => break Ok(()),
            }
        };
        drop(answers);
        for &(id, ttl) in &found {
            Change { kind: ChangeKind::Lease, position: 0, time_ms: 0, body: &encode_lease(id, ttl) }
                .encode_into(records);
        }
        self.ttls.extend(found);
        ended
    }
}

#[async_trait(?Send)]
impl ChangeSource for WatchSource {
    async fn collect(
        &mut self,
        batch: &mut Batch,
        deadline: Deadline,
        hurries: bool,
    ) -> Result<(), SourceEnd> {
        let began_at = (self.clock)();
        if hurries {
            self.reading = read_later(self.stream.member.clone(), self.clock.clone(), Duration::ZERO);
        }
        while !batch.is_full() && !deadline.remaining().is_zero() {
            tokio::select! {
                message = self.stream.next_message() => {
                    self.add_message(message.map_err(|trouble| explain_trouble(&self.label, &trouble))?, batch)?;
                }
                reading = &mut self.reading => self.add_reading(reading, batch)?,
                () = tokio::time::sleep(deadline.remaining()) => {}
            }
            // Before the comparison, the member may have another history with as many revisions.
            if self.expects_tail {
                continue;
            }
            let confirmed_at = self.arrivals.confirm(batch.header.last);
            batch.header.until = batch.header.until.max(confirmed_at);
            // The changes that follow late ones get a segment of their own, with exact times.
            if hurries && confirmed_at >= began_at || batch.is_late && !self.arrivals.is_behind() {
                break;
            }
        }
        Ok(())
    }

    fn has_history(&self) -> bool {
        !self.expects_tail
    }

    /// An event has only the id of its lease, and no event shows a compaction.
    async fn complete(&mut self, batch: &mut Batch, progress: &Progress) -> Result<(), ErrorChain> {
        let has_changes = !batch.records.is_empty();
        let mut leases = progress.leases.take();
        leases.append(&mut self.used_leases);
        let asked = self.fetch_ttls(&mut leases, &mut batch.records).await;
        let left = format_count(leases.len(), "lease");
        progress.leases.replace(leases);
        asked.with_context(|| format!("the TTL of {left} is not shipped yet: {}", self.label))?;
        if has_changes {
            let known = batch.header.compacted;
            let asked = self
                .stream
                .member
                .fetch_compaction(known.unwrap_or(0), Deadline::after(READ_PAUSE * 2))
                .await;
            // The next segment asks again.
            batch.header.compacted = asked.ok().flatten().or(known);
        }
        Ok(())
    }
}
