//! What a repository can give back of one cluster, as a pure value. Every command that reads a repository asks it.

mod choice;
mod fall;
mod segments;
mod spans;

pub use choice::{Moment, ShortfallKind};
pub(super) use choice::{Shortfall, Way};
pub use fall::Fall;
pub(super) use fall::{DataState, FALL_LASTS, count_keys, is_emptied};
pub(super) use segments::{Chain, SegmentIndex};
pub use spans::{CoveredSpan, Span, SpanEnd, SpanKind};

use crate::facts::BackendKind;
use crate::offline::SnapshotManifest;
pub(super) use crate::offline::format_position;
use crate::profile::{Consensus, SnapshotFormat};
use crate::snapshot::store::taken_at;
use crate::snapshot::{Step, StoredSnapshot, judge_step, lacked_quorum};
use jiff::{SignedDuration, Timestamp};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Point {
    pub(super) time: Timestamp,
    /// Revision, raft index or zxid.
    pub(super) position: i64,
}

/// A full snapshot.
#[derive(Debug, Clone)]
pub(super) struct Base<'s> {
    pub(super) file: &'s str,
    pub(super) manifest: &'s SnapshotManifest,
    /// Its data is that of some instant between these two.
    pub(super) taken_at: Timestamp,
    pub(super) complete_at: Timestamp,
    /// Whether the clock that dated it was ahead of ours.
    is_in_future: bool,
    /// Why it cannot be used, as a clause that names it.
    pub(super) trouble: Option<String>,
}

impl<'s> Base<'s> {
    /// `None` without a manifest that has a time.
    pub(super) fn new(kept: &'s StoredSnapshot) -> Option<Base<'s>> {
        let manifest = kept.manifest.as_ref()?;
        let taken_at = taken_at(manifest)?;
        // The time is rounded down. The files of ZooKeeper grow while they are copied.
        let copying = if manifest.content.backend.profile().backups.format == SnapshotFormat::ServerFiles {
            manifest.duration_ms
        } else {
            0
        };
        let window = SignedDuration::from_millis(1000 + copying.min(1 << 40).cast_signed());
        let trouble = (kept.trouble.as_ref())
            .map(|why| format!("{} has {} bytes, but {why}", kept.file, kept.size_bytes));
        Some(Base {
            file: &kept.file,
            manifest,
            taken_at,
            complete_at: taken_at.checked_add(window).ok()?,
            is_in_future: kept.age_seconds.is_some_and(|age| age < -60),
            trouble,
        })
    }

    pub(super) fn position(&self) -> i64 {
        self.manifest.content.revision
    }

    pub(super) fn point(&self) -> Point {
        Point { time: self.complete_at, position: self.position() }
    }

    pub(super) fn is_usable(&self) -> bool {
        self.trouble.is_none()
    }

    pub(super) fn history(&self) -> Option<&'s str> {
        self.manifest.history.as_deref()
    }

    /// Whether its member may have lacked changes that the cluster had.
    fn may_be_stale(&self) -> bool {
        self.manifest.behind_entries > 0 || self.lacked_quorum()
    }

    fn lacked_quorum(&self) -> bool {
        lacked_quorum(self.manifest)
    }
}

/// A snapshot of which only the name is known: its file is gone, or its manifest cannot be read.
#[derive(Debug, Clone)]
pub(super) struct LostSnapshot {
    pub(super) time: Timestamp,
    pub(super) kind: SpanKind,
    /// A clause that names it.
    pub(super) what: String,
}

/// The snapshots of one cluster, across its recoveries and wipes.
#[derive(Debug, Clone)]
pub(super) struct ClusterBackups<'s> {
    /// The cluster's name in its newest snapshot.
    pub(super) name: &'s str,
    pub(super) backend: BackendKind,
    /// The full snapshots, oldest first.
    pub(super) bases: Vec<Base<'s>>,
    pub(super) lost: Vec<LostSnapshot>,
}

pub(super) struct Coverage<'s> {
    pub(super) backups: ClusterBackups<'s>,
    /// A snapshot whose history was not read counts as one without changes.
    pub(super) histories: Vec<(SegmentIndex, Vec<Chain>)>,
}

impl<'s> Coverage<'s> {
    pub(super) fn new(backups: ClusterBackups<'s>, histories: Vec<SegmentIndex>) -> Coverage<'s> {
        let with_chains = |index: SegmentIndex| {
            let chains = index.list_chains();
            (index, chains)
        };
        Coverage { backups, histories: histories.into_iter().map(with_chains).collect() }
    }

    pub(super) fn find_manifest(&self, base: usize) -> &'s SnapshotManifest {
        self.bases()[base].manifest
    }

    pub(super) fn bases(&self) -> &[Base<'s>] {
        &self.backups.bases
    }

    /// The changes that can be added to a snapshot.
    pub(super) fn find_chain(&self, base: &Base<'_>) -> Option<(&SegmentIndex, &Chain)> {
        let (index, chains) = self.histories.iter().find(|(index, _)| base.history() == Some(&index.name))?;
        Some((index, chains.iter().find(|chain| chain.contains(base.position()))?))
    }

    /// The last moment that can be rebuilt from a snapshot.
    pub(super) fn find_end(&self, base: &Base<'_>) -> Point {
        match self.find_chain(base) {
            Some((_, chain)) => Point { time: chain.end.time.max(base.complete_at), ..chain.end },
            None => base.point(),
        }
    }

    /// Whether a snapshot is from a member that had fallen behind what an earlier backup has, or is dated after a backup with more
    /// data by a clock that is ahead. It then says nothing of its own time.
    fn is_superseded(&self, at: usize) -> bool {
        let own = &self.bases()[at];
        // If the leader was behind too, the whole cluster has gone back.
        let knows_leader = !own.lacked_quorum() && !own.is_in_future && !own.manifest.others.is_empty();
        let has_more = |earlier: &Base<'_>| {
            earlier.manifest.cluster_id == own.manifest.cluster_id
                && !(knows_leader && judge_step(earlier.manifest, own.manifest) != Step::Onward)
                && self.find_end(earlier).position > self.find_end(own).position
        };
        let is_trusted = |base: &&Base<'_>| !base.may_be_stale() && !base.is_in_future;
        !is_trusted(&own) && self.bases()[..at].iter().rfind(is_trusted).is_some_and(has_more)
    }

    /// Formats a position in the notation of the cluster's system.
    pub(super) fn format_position(&self, position: i64) -> String {
        format_position(self.backups.backend, position)
    }
}

/// `None` across the epochs of ZooKeeper: the last zxid of an epoch is not known.
pub(super) fn count_positions(backend: BackendKind, from: i64, to: i64) -> Option<u64> {
    let is_comparable = backend.profile().consensus != Consensus::Zab || from >> 32 == to >> 32;
    is_comparable.then(|| to.saturating_sub(from).max(0).cast_unsigned())
}
