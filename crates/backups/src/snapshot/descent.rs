//! The lineage of a new snapshot, from its landmarks and the manifests of earlier ones. Ids are derived, so that two machines
//! that save at once give the same one.

use super::copy::{SavedCopy, Step, lacked_quorum};
use super::fall::list_earlier;
use super::store::StoredSnapshot;
use crate::copies::{AppliedEntry, DataCopy, Kinship, RECOVERY_JUMP, Rebirth, is_recovery_jump, relate};
use crate::facts::{BackendKind, Landmarks};
use crate::format::sha256::Sha256;
use crate::offline::{ClusterOrigin, Lineage, SnapshotManifest, StoredLandmarks};
use crate::profile::SnapshotFormat;
use crate::value::format_hex;

/// How a snapshot is related to an earlier one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Descent {
    /// One has the past of the other.
    Continued,
    /// A recovery went back to a past that both have.
    Forked,
    Undecided,
    Unrelated,
}

/// `new` is complete but for its lineage.
pub(super) fn choose_lineage(
    new: &SnapshotManifest,
    landmarks: &Landmarks,
    newest_first: &[StoredSnapshot],
) -> Lineage {
    let origin = ClusterOrigin::from_manifest(new);
    let earlier = list_earlier(newest_first, &origin).filter_map(|(_, old)| {
        let lineage = old.lineage.as_ref()?;
        Some((old, &lineage.id, judge_descent(old, new, landmarks)))
    });
    let earlier: Vec<_> = earlier.collect();
    let stored = Some(StoredLandmarks::new(landmarks));
    let Some(&(newest, newest_id, descent)) = earlier.first() else {
        return Lineage { id: derive_id(&origin.list_identifiers()), first: true, landmarks: stored };
    };
    // One script can give the first keys of an older snapshot again. Only a restore leads back to that snapshot.
    let can_be_source = |old: &SnapshotManifest| {
        std::ptr::eq(old, newest)
            || !new.content.backend.profile().members.has_cluster_id
            || was_restored(old, new)
            || old.cluster_id == new.cluster_id && newest.cluster_id != new.cluster_id
    };
    let find = |wanted| earlier.iter().find(|(old, _, descent)| *descent == wanted && can_be_source(old));
    let id = match find(Descent::Continued).or_else(|| find(Descent::Forked)) {
        Some((_, id, _)) => (*id).clone(),
        None if descent == Descent::Undecided => newest_id.clone(),
        None => derive_id(&[newest_id.clone(), newest.content.sha256.clone()]),
    };
    Lineage { id, first: false, landmarks: stored }
}

/// Whether two snapshots of one cluster are of different lineages; false if one has none. A writer that may not read its
/// repository sees no earlier snapshot, so its ids say nothing, and the landmarks decide. The same holds after a move.
pub fn has_other_lineage(older: &SnapshotManifest, newer: &SnapshotManifest) -> bool {
    let Some((before, now)) = older.lineage.as_ref().zip(newer.lineage.as_ref()) else { return false };
    match SavedCopy::from_manifest(newer).parse_keys().filter(|_| now.first || has_moved(older, newer)) {
        Some(landmarks) => judge_descent(older, newer, &landmarks) == Descent::Unrelated,
        None => before.id != now.id,
    }
}

fn has_moved(older: &SnapshotManifest, newer: &SnapshotManifest) -> bool {
    !ClusterOrigin::from_manifest(older).is_same_or_successor(&ClusterOrigin::from_manifest(newer))
}

fn judge_descent(old: &SnapshotManifest, new: &SnapshotManifest, landmarks: &Landmarks) -> Descent {
    let before = SavedCopy::from_manifest(old);
    let now = SavedCopy { last_write: landmarks.last_write, ..SavedCopy::from_manifest(new) };
    let old_keys = before.parse_keys();
    let verdict = relate(
        &DataCopy { applied: find_applied(new), ..now.to_later(Some(landmarks)) },
        &DataCopy { applied: find_applied(old), ..before.to_earlier(old_keys.as_ref()) },
    );
    let step = now.judge_step_from(&before);
    let was_raised = is_recovery_jump(before.backend, before.least_end.saturating_sub(now.cluster_end));
    let is_restored = was_restored(old, new)
        || step == Step::RolledBack && (was_raised || old.cluster_id != new.cluster_id);
    let has_begun_again = step != Step::Onward || verdict.rebirth == Rebirth::First;
    let is_contradicted = verdict.contradicted_keys > 0;
    match verdict.kin {
        Kinship::Foreign => Descent::Unrelated,
        Kinship::Proven if is_contradicted => Descent::Forked,
        Kinship::Proven => Descent::Continued,
        // One script gives two clusters the same names at the same positions.
        Kinship::Likely
            if is_contradicted && is_restored && verdict.agreed_keys >= verdict.contradicted_keys =>
        {
            Descent::Forked
        }
        Kinship::Likely if is_contradicted || has_begun_again && !is_restored && !lacked_quorum(new) => {
            Descent::Unrelated
        }
        Kinship::Likely => Descent::Continued,
        Kinship::Unknown if has_begun_again => Descent::Unrelated,
        Kinship::Unknown => Descent::Undecided,
    }
}

fn find_applied(manifest: &SnapshotManifest) -> Option<AppliedEntry> {
    let content = &manifest.content;
    let index = match content.backend {
        BackendKind::Etcd => content.raft_index.filter(|index| *index > 0)?,
        BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => return None,
    };
    Some(AppliedEntry { index, revision: content.revision.cast_unsigned() })
}

/// Whether the new data has certainly been through a restore.
fn was_restored(old: &SnapshotManifest, new: &SnapshotManifest) -> bool {
    match new.content.backend.profile().backups.format {
        SnapshotFormat::Database => find_applied(new).is_some_and(AppliedEntry::is_after_restore),
        SnapshotFormat::RaftArchive => {
            new.content.revision.cast_unsigned().saturating_sub(old.content.revision.cast_unsigned())
                >= RECOVERY_JUMP
        }
        SnapshotFormat::ServerFiles => false,
    }
}

fn derive_id(parts: &[String]) -> String {
    format_hex(&Sha256::digest(parts.join("\n"))[..8])
}

#[cfg(test)]
mod tests;
