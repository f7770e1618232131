//! Whether a cluster has fallen behind one of its own backups. A later backup does not end that: a repair does, or the operator's
//! acceptance. Each manifest carries the answer on, so that a machine needs only the recent ones.

use super::copy::{SavedCopy, lacked_quorum};
use super::descent::has_other_lineage;
use super::live::BackupPlace;
use super::store::{StoredSnapshot, taken_at};
use crate::copies::{Kinship, Verdict, find_restore_position, is_recovery_jump, is_recovery_term};
use crate::facts::LostBackup;
use crate::offline::{ClusterOrigin, SnapshotManifest, Standing};
use crate::profile::SnapshotFormat;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// The cluster is asked about so many backups before the newest, each with a request for its keys.
const MOST_EARLIER_ASKED: usize = 3;

/// A loss that this machine has seen. Its proof can fade: the position catches up, and etcd is compacted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct RememberedLoss {
    pub(crate) file: String,
    pub(crate) seen_at: Timestamp,
}

/// A backup from the place of a cluster.
#[derive(Clone, Copy)]
pub(crate) struct DatedCopy<'a> {
    pub(crate) file: &'a str,
    pub(crate) taken_at: Timestamp,
    pub(crate) saved: SavedCopy<'a>,
    pub(crate) manifest: Option<&'a SnapshotManifest>,
}

/// How far the leader of a cluster is.
#[derive(Clone, Copy)]
pub(crate) struct LeaderState {
    pub(crate) position: Option<u64>,
    /// 0 if unknown.
    pub(crate) term: u64,
}

/// What came after a backup: another one, or the cluster itself.
struct Successor {
    end: Option<u64>,
    term: u64,
    /// How the successor relates to the backup.
    verdict: Verdict,
    is_unrelated: bool,
}

impl<'a> DatedCopy<'a> {
    /// `None` if its member need not have had the data of the cluster.
    pub(crate) fn from_manifest(file: &'a str, manifest: &'a SnapshotManifest) -> Option<DatedCopy<'a>> {
        let copy = DatedCopy {
            file,
            taken_at: taken_at(manifest)?,
            saved: SavedCopy::from_manifest(manifest),
            manifest: Some(manifest),
        };
        (!lacked_quorum(manifest) && !manifest.diverged).then_some(copy)
    }

    fn find_standing(&self) -> Option<&'a Standing> {
        self.manifest?.standing.as_ref()
    }

    /// Whether its writer has compared the cluster with the backup before. `backup` does; a shipper only within one history.
    fn vouches_for(&self, older: &DatedCopy<'_>) -> bool {
        let before = older.manifest.and_then(|manifest| manifest.history.as_ref());
        self.manifest.is_some_and(|own| own.history.is_none() || own.history.as_ref() == before)
    }

    fn succeed(&self, older: &DatedCopy<'_>) -> Successor {
        let verdict = self.saved.relate_to(&older.saved);
        let lineages =
            older.manifest.zip(self.manifest).is_some_and(|(old, new)| has_other_lineage(old, new));
        let is_unrelated = lineages || verdict.kin == Kinship::Foreign;
        Successor { end: Some(self.saved.cluster_end), term: self.saved.term, verdict, is_unrelated }
    }

    /// Consul and Vault have more than keys.
    fn is_empty(&self) -> bool {
        self.saved.last_write == Some(0)
            && self.saved.backend.profile().backups.format != SnapshotFormat::RaftArchive
    }

    fn is_raised_to(&self, end: Option<u64>) -> bool {
        end.is_some_and(|end| is_recovery_jump(self.saved.backend, end.saturating_sub(self.saved.least_end)))
    }

    /// Without a known last write, a backup from after a recovery does not show whether a rollback has lost anything.
    fn may_be_rolled_back(&self, next: &Successor) -> bool {
        let fall = next.end.map_or(0, |end| self.saved.least_end.saturating_sub(end));
        self.saved.last_write.is_none() && !next.is_unrelated && is_recovery_jump(self.saved.backend, fall)
    }

    /// Whether old servers have gone on without the recovery that this backup is of. A raised position shows that by itself.
    fn is_missed_by(&self, next: &Successor) -> bool {
        let fall = next.end.map_or(0, |end| self.saved.least_end.saturating_sub(end));
        is_recovery_term(self.saved.backend, self.saved.term, next.term)
            && !is_recovery_jump(self.saved.backend, fall)
    }

    /// Whether `next` has other data than this backup, or has been recovered since.
    fn is_replaced_in(&self, next: &Successor) -> bool {
        next.is_unrelated || is_recovery_term(self.saved.backend, next.term, self.saved.term)
    }

    fn is_lost_in(&self, next: &Successor) -> bool {
        // A recovery goes back on purpose. One that follows another raises the position by little.
        let restored = find_restore_position(self.saved.backend, self.taken_at);
        let is_recovered = self.is_raised_to(next.end)
            || is_recovery_term(self.saved.backend, next.term, self.saved.term)
            || self.saved.least_end <= restored && next.end > Some(restored);
        !self.is_empty()
            && (next.is_unrelated || self.is_missed_by(next) || next.verdict.forward.is_no() && !is_recovered)
    }

    /// `has_other_data`: whether the data has been replaced since the backup before `next`.
    fn is_repaired_in(&self, next: &Successor, has_other_data: bool) -> bool {
        let forward = next.verdict.forward;
        !next.is_unrelated
            && !self.is_missed_by(next)
            && (self.is_raised_to(next.end) || forward.is_yes() || has_other_data && !forward.is_no())
    }

    pub(crate) fn describe_loss(&self) -> LostBackup {
        LostBackup { file: self.file.to_owned(), taken_at: self.taken_at }
    }
}

/// The backups of one cluster since the operator last accepted a loss, the oldest first.
pub(crate) struct BackupSeries<'a> {
    copies: Vec<DatedCopy<'a>>,
    pub(crate) accepted_at: Option<Timestamp>,
}

impl<'a> BackupSeries<'a> {
    pub(crate) fn new(mut oldest_first: Vec<DatedCopy<'a>>) -> BackupSeries<'a> {
        let accepted_at = oldest_first.iter().filter_map(|copy| copy.find_standing()?.accepted_at).max();
        // Other backups of the same second can be from before the acceptance.
        let knows_it =
            |copy: &DatedCopy<'_>| copy.find_standing().is_some_and(|own| own.accepted_at == accepted_at);
        oldest_first.retain(|copy| Some(copy.taken_at) > accepted_at || knows_it(copy));
        BackupSeries { copies: oldest_first, accepted_at }
    }

    /// The backup whose data the newest one lacks.
    pub(crate) fn find_lost(&self) -> Option<DatedCopy<'a>> {
        let mut lost: Option<DatedCopy<'a>> = None;
        for (at, next) in self.copies.iter().enumerate() {
            let earlier = &self.copies[..at];
            let step = |lost| follow_loss(lost, earlier, &|older| next.succeed(older));
            lost = match next.find_standing() {
                None => step(lost),
                // Its writer has seen the earlier manifests in their true order, and no backup of another program.
                Some(standing) => {
                    let named = self.copies.iter().find(|copy| Some(copy.file) == standing.behind.as_deref());
                    let of_others = lost.filter(|lost| lost.manifest.is_none());
                    let needs_step =
                        of_others.is_some() || earlier.last().is_some_and(|last| last.manifest.is_none());
                    named.copied().or_else(|| needs_step.then(|| step(of_others)).flatten())
                }
            };
        }
        lost
    }

    /// The backup whose data the cluster lacks. `relate_to` gives the verdict of the cluster to a backup.
    pub(crate) fn find_lost_in_cluster(
        &self,
        leader: LeaderState,
        relate_to: &dyn Fn(&DatedCopy<'_>) -> Verdict,
    ) -> Option<DatedCopy<'a>> {
        let succeed = |older: &DatedCopy<'_>| succeed_by_cluster(leader, relate_to(older));
        follow_loss(self.find_lost(), &self.copies, &succeed).or_else(|| {
            // Two backups cannot tell a lost key from a deleted one, but the cluster may.
            let steps = self.copies.array_windows().rev().take(MOST_EARLIER_ASKED);
            let mut doubted = steps.filter(|[older, next]| !next.vouches_for(older)).map(|[older, _]| *older);
            doubted.find(|older| {
                let next = succeed(older);
                !next.is_unrelated && !older.may_be_rolled_back(&next) && older.is_lost_in(&next)
            })
        })
    }

    /// The backup of a loss that was seen earlier, unless that is accepted, or a later backup or the cluster shows its repair.
    pub(crate) fn follow_remembered(
        &self,
        seen: &RememberedLoss,
        leader: LeaderState,
        relate_to: &dyn Fn(&DatedCopy<'_>) -> Verdict,
    ) -> Option<DatedCopy<'a>> {
        let mut lost = *self.copies.iter().find(|copy| copy.file == seen.file)?;
        for (at, next) in self.copies.iter().enumerate().filter(|(_, next)| next.taken_at > seen.seen_at) {
            lost = follow_loss(Some(lost), &self.copies[..at], &|older| next.succeed(older))?;
        }
        follow_loss(Some(lost), &self.copies, &|older| succeed_by_cluster(leader, relate_to(older)))
    }
}

fn succeed_by_cluster(leader: LeaderState, verdict: Verdict) -> Successor {
    Successor {
        end: leader.position,
        term: leader.term,
        verdict,
        is_unrelated: verdict.kin == Kinship::Foreign,
    }
}

/// The backup that is lost after one more step. `succeed` compares the end of that step with an earlier backup.
fn follow_loss<'a>(
    lost: Option<DatedCopy<'a>>,
    earlier: &[DatedCopy<'a>],
    succeed: &dyn Fn(&DatedCopy<'_>) -> Successor,
) -> Option<DatedCopy<'a>> {
    if let Some(lost) = lost {
        let has_other_data = earlier.last().is_some_and(|last| last.is_replaced_in(&succeed(last)));
        return Some(lost).filter(|lost| !lost.is_repaired_in(&succeed(lost), has_other_data));
    }
    let mut steps = earlier.iter().rev().map(|older| (older, succeed(older)));
    let (older, next) = steps.find(|(older, next)| !older.may_be_rolled_back(next))?;
    older.is_lost_in(&next).then_some(*older)
}

/// Whether a cluster has gone on from data before the backup `file`, at any position. A recovery does that on purpose.
pub(crate) fn has_forked(file: &str, older: &SnapshotManifest, newer: &SnapshotManifest) -> bool {
    let copies = DatedCopy::from_manifest(file, older).zip(DatedCopy::from_manifest(&newer.file, newer));
    copies.is_some_and(|(older, newer)| {
        let is_recorded = newer.find_standing().is_some_and(|own| own.behind.as_deref() == Some(file));
        let next = newer.succeed(&older);
        !next.is_unrelated && (is_recorded || older.is_lost_in(&next))
    })
}

/// For a new snapshot, whose manifest is complete but for this. `None` if no earlier one can be seen, as by a writer that may not read.
/// `lost_backup` is what the cluster itself has shown, which can be more than the samples of two manifests do.
pub(super) fn choose_standing(
    new: &SnapshotManifest,
    newest_first: &[StoredSnapshot],
    accepts_loss: bool,
    lost_backup: Option<&str>,
) -> Option<Standing> {
    if accepts_loss {
        return Some(Standing { behind: None, accepted_at: taken_at(new) });
    }
    let cluster = ClusterOrigin::from_manifest(new);
    let earlier = newest_first.iter().rev().filter_map(|kept| {
        let manifest =
            kept.manifest.as_ref().filter(|old| BackupPlace::from_manifest(old, &cluster).is_here())?;
        DatedCopy::from_manifest(&kept.file, manifest)
    });
    let mut series = BackupSeries::new(earlier.collect());
    if series.copies.is_empty() && lost_backup.is_none() {
        return None;
    }
    series.copies.extend(DatedCopy::from_manifest(&new.file, new));
    Some(Standing {
        behind: series.find_lost().map(|lost| lost.file).or(lost_backup).map(str::to_owned),
        accepted_at: series.accepted_at,
    })
}
