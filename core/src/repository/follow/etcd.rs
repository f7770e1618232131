//! The changes of etcd, from a watch. It begins at the last revision that was shipped, not after it: a cluster that was restored
//! would deliver another history without an error.

use super::collect::{Batch, ChangeSource, OpenedSource, SourceEnd};
use super::{ASK_TIMEOUT, Follower};
use crate::backend::etcd::Etcd;
use crate::backend::etcd::changes::{ChangeStream, WatchMessage, WatchedChange};
use crate::backend::snapshots::StoreHashes;
use crate::facts::{Trouble, TroubleKind};
use crate::failure::Failure;
use crate::format::changes::{Change, ChangeKind};
use crate::format::etcd::encode_lease;
use crate::repository::segment::{RecordedHash, SegmentHeader};
use crate::snapshot::save::SnapshotCandidate;
use crate::target::Target;
use crate::transport::Deadline;
use crate::value::format_hex;
use async_trait::async_trait;
use futures_util::stream::{self, StreamExt};
use jiff::Timestamp;
use sha2::{Digest, Sha256};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

const HASH_TIMEOUT: Duration = Duration::from_secs(120);

/// A member that hangs must not delay the changes for longer.
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);

/// For so long, a member may have newer revisions and send none.
const STALL_TIMEOUT: Duration = Duration::from_secs(15);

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
    let now = etcd.fetch_position(&member.endpoint, deadline).await.map_err(lost)?;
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
            after: now.revision,
            last: now.revision,
            until: (follower.clock)(),
            tail: None,
            hash: None,
            encrypted: false,
        },
    };
    let source = WatchedMember {
        stream: etcd.watch_changes(&member.endpoint, header.last, deadline).await.map_err(lost)?,
        label: member.label.clone(),
        clock: follower.clock.clone(),
        open: None,
        expects_tail: header.tail.is_some(),
        patience: Deadline::after(STALL_TIMEOUT),
        used_leases: BTreeSet::new(),
        ttls: BTreeMap::new(),
    };
    Ok((Box::new(source), header))
}

/// A revision of which more changes may come.
struct OpenRevision {
    revision: i64,
    time: Timestamp,
    records: Vec<u8>,
    tail: Sha256,
    leases: Vec<i64>,
}

struct WatchedMember {
    stream: ChangeStream,
    label: String,
    clock: Arc<dyn Fn() -> Timestamp + Send + Sync>,
    open: Option<OpenRevision>,
    /// Whether the last revision that was shipped is still to be compared.
    expects_tail: bool,
    patience: Deadline,
    /// By the puts of the batch.
    used_leases: BTreeSet<i64>,
    ttls: BTreeMap<i64, i64>,
}

impl WatchedMember {
    fn add_change(
        &mut self,
        change: &WatchedChange,
        time: Timestamp,
        batch: &mut Batch,
    ) -> Result<(), SourceEnd> {
        if self.open.as_ref().is_some_and(|open| open.revision != change.revision) {
            self.close_revision(batch)?;
        }
        let open = self.open.get_or_insert_with(|| OpenRevision {
            revision: change.revision,
            time,
            records: Vec::new(),
            tail: Sha256::new(),
            leases: Vec::new(),
        });
        let kind = if change.is_deletion { ChangeKind::Delete } else { ChangeKind::Put };
        Change { kind, position: change.revision, time_ms: open.time.as_millisecond(), body: &change.row }
            .encode_into(&mut open.records);
        // The header is not encrypted, and a short value could be guessed from its hash.
        open.tail.update(&change.row[..change.value.start]);
        open.tail.update(&change.row[change.value.end..]);
        open.leases.extend(Some(change.lease).filter(|lease| *lease != 0));
        Ok(())
    }

    fn close_revision(&mut self, batch: &mut Batch) -> Result<(), SourceEnd> {
        let Some(OpenRevision { revision, time, records, tail, leases }) = self.open.take() else {
            return Ok(());
        };
        let (header, tail) = (&mut batch.header, Some(format_hex(&tail.finalize()[..8])));
        if std::mem::take(&mut self.expects_tail) && (revision, &tail) != (header.last, &header.tail) {
            return Err(SourceEnd::Broken(format!(
                "revision {} is not the one that was shipped",
                header.last
            )));
        }
        if revision == header.last + 1 {
            batch.records.extend(records);
            self.used_leases.extend(leases);
            (header.last, header.until) = (revision, time);
        } else if revision != header.last {
            return Err(SourceEnd::Broken(format!("revision {revision} follows {}", header.last)));
        }
        header.tail = tail;
        self.patience = Deadline::after(STALL_TIMEOUT);
        Ok(())
    }

    /// A member without a leader leaves a watch silent.
    async fn check_member(&mut self, batch: &mut Batch) -> Result<(), SourceEnd> {
        let asked_at = (self.clock)();
        let status = self.stream.fetch_status(Deadline::after(STATUS_TIMEOUT)).await;
        let status = status.map_err(|trouble| explain_trouble(&self.label, &trouble))?;
        if status.leader.is_none() {
            return Err(SourceEnd::Lost(format!("{} has no leader", self.label)));
        }
        batch.header.term = batch.header.term.max(status.raft_term);
        if status.revision.cast_signed() <= batch.header.last {
            batch.header.until = asked_at;
            self.patience = Deadline::after(STALL_TIMEOUT);
        } else if self.patience.remaining().is_zero() {
            return Err(SourceEnd::Lost(format!("{} sends no changes", self.label)));
        }
        Ok(())
    }
}

#[async_trait(?Send)]
impl ChangeSource for WatchedMember {
    async fn collect(&mut self, batch: &mut Batch, deadline: Deadline) -> Result<(), SourceEnd> {
        while !batch.is_full() && !deadline.remaining().is_zero() {
            let Some(message) = deadline.run(self.stream.next_message()).await else { break };
            match message.map_err(|trouble| explain_trouble(&self.label, &trouble))? {
                WatchMessage::Compacted(revision) => {
                    return Err(SourceEnd::Broken(format!(
                        "the revisions from {} to {revision} were compacted before they were shipped",
                        batch.header.last
                    )));
                }
                WatchMessage::Changes { changes, is_fragment } => {
                    let time = (self.clock)();
                    changes.iter().try_for_each(|change| self.add_change(change, time, batch))?;
                    if !is_fragment {
                        self.close_revision(batch)?;
                    }
                }
            }
        }
        if batch.is_full() { Ok(()) } else { self.check_member(batch).await }
    }

    /// An event has only the id of its lease. A rebuild gives one without a record a short life.
    async fn complete(&mut self, batch: &mut Batch) {
        let used = std::mem::take(&mut self.used_leases);
        if self.ttls.len() > REMEMBERED_LEASES {
            self.ttls.clear();
        }
        let (deadline, watch) = (Deadline::after(STATUS_TIMEOUT / 2), &self.stream);
        let new: Vec<i64> = used.iter().copied().filter(|id| !self.ttls.contains_key(id)).collect();
        let asked =
            stream::iter(new).map(async |id| Some((id, watch.fetch_granted_ttl(id, deadline).await.ok()??)));
        self.ttls
            .extend(asked.buffer_unordered(LEASES_AT_A_TIME).collect::<Vec<_>>().await.into_iter().flatten());
        for (id, ttl) in used.iter().filter_map(|id| self.ttls.get_key_value(id)) {
            Change { kind: ChangeKind::Lease, position: 0, time_ms: 0, body: &encode_lease(*id, *ttl) }
                .encode_into(&mut batch.records);
        }
    }
}
