//! A backup as a copy of the data, for [`relate`].

use super::reading::BackupSummary;
use crate::copies::{DataCopy, Verdict, is_recovery_term, relate};
use crate::facts::{BackendKind, Landmarks};
use crate::offline::{SnapshotManifest, StoredLandmarks};
use crate::quorum::QuorumState;

/// What a manifest or a summary says about the data of a backup.
#[derive(Debug, Clone, Copy)]
pub(crate) struct SavedCopy<'a> {
    pub(crate) backend: BackendKind,
    /// How far the cluster had certainly got. The other members were asked before the transfer; with `--all-members`, before the
    /// first of several transfers.
    pub(crate) least_end: u64,
    /// The end of the furthest member. The one that has sent the backup may have lagged.
    pub(crate) cluster_end: u64,
    /// `None` if unknown, as for a rebuilt snapshot: its landmarks are those of its full snapshot.
    pub(crate) last_write: Option<u64>,
    pub(crate) landmarks: Option<&'a StoredLandmarks>,
    /// 0 if unknown.
    pub(crate) term: u64,
}

/// What the position of a cluster has done between two backups.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Step {
    Onward,
    /// It fell, and no write of a client was given up. A recovery had raised it, and could be rolled back only because no client had
    /// written since.
    RolledBack,
    WentBack,
}

impl<'a> SavedCopy<'a> {
    pub(crate) fn from_manifest(manifest: &'a SnapshotManifest) -> SavedCopy<'a> {
        let own = manifest.content.revision.cast_unsigned();
        // A ZooKeeper server that does not serve reports no zxid.
        let others = manifest.others.iter().map(|other| other.revision).filter(|at| *at > 0).max();
        let landmarks = manifest.lineage.as_ref().and_then(|lineage| lineage.landmarks.as_ref());
        SavedCopy {
            backend: manifest.content.backend,
            least_end: others.map_or(own, |others| others.min(own)),
            cluster_end: own.max(others.unwrap_or_default()),
            last_write: landmarks
                .filter(|sample| sample.position >= own)
                .and_then(|sample| sample.last_write),
            landmarks,
            term: manifest.content.raft_term,
        }
    }

    pub(crate) fn from_summary(backend: BackendKind, summary: &'a BackupSummary) -> SavedCopy<'a> {
        let sample = &summary.landmarks;
        SavedCopy {
            backend,
            least_end: sample.position,
            cluster_end: sample.position,
            last_write: sample.last_write,
            landmarks: Some(sample),
            term: 0,
        }
    }

    /// For a backup with the changes that were shipped after it.
    #[must_use]
    pub(crate) fn extend_to(self, end: u64, last_write: Option<u64>) -> SavedCopy<'a> {
        SavedCopy { least_end: end, cluster_end: end, last_write, ..self }
    }

    pub(crate) fn parse_keys(&self) -> Option<Landmarks> {
        self.landmarks?.parse()
    }

    /// Without a known last write, each of its positions may be one.
    pub(crate) fn to_earlier<'k>(self, keys: Option<&'k Landmarks>) -> DataCopy<'k> {
        let last_write = self.last_write.map_or(self.least_end, |write| write.min(self.least_end));
        DataCopy { keys, last_write: Some(last_write), ..DataCopy::at_position(self.backend, self.least_end) }
    }

    pub(crate) fn to_later<'k>(self, keys: Option<&'k Landmarks>) -> DataCopy<'k> {
        DataCopy {
            keys,
            last_write: self.last_write,
            ..DataCopy::at_position(self.backend, self.cluster_end)
        }
    }

    /// How this backup relates to one that was saved before it.
    pub(crate) fn relate_to(&self, older: &SavedCopy<'_>) -> Verdict {
        relate(&self.to_later(self.parse_keys().as_ref()), &older.to_earlier(older.parse_keys().as_ref()))
    }

    pub(crate) fn judge_step_from(&self, older: &SavedCopy<'_>) -> Step {
        match () {
            () if self.cluster_end >= older.least_end => Step::Onward,
            // Old servers that have returned can pass the position of the recovered cluster.
            () if is_recovery_term(self.backend, self.term, older.term) => Step::Onward,
            () if self.relate_to(older).forward.is_no() => Step::WentBack,
            () => Step::RolledBack,
        }
    }
}

/// Its member may then have been any that was left behind.
pub(crate) fn lacked_quorum(manifest: &SnapshotManifest) -> bool {
    [QuorumState::Lost, QuorumState::Unknown].iter().any(|state| manifest.quorum == state.name())
}

pub(crate) fn judge_step(older: &SnapshotManifest, newer: &SnapshotManifest) -> Step {
    SavedCopy::from_manifest(newer).judge_step_from(&SavedCopy::from_manifest(older))
}
