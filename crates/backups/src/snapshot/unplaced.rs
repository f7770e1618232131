//! Backups of ZooKeeper without a manifest, unless they list only other servers. Only their data and their times show whether they
//! are from before a loss of this cluster, or of another cluster that shares the directory.

use super::backups::FoundBackup;
use super::live::{BackupPlace, ServingCluster};
use crate::copies::Kinship;
use crate::facts::BackendKind;

/// Each is compared with all earlier backups.
const MOST_OUTSIDERS: usize = 8;

impl FoundBackup {
    pub(crate) fn is_unplaced(&self, serving: &ServingCluster<'_>) -> bool {
        self.manifest.is_none()
            && self
                .find_summary()
                .is_some_and(|summary| serving.locate_members(summary) == BackupPlace::Unknown)
    }

    pub(crate) fn is_kin_of(&self, other: &FoundBackup, backend: BackendKind) -> bool {
        let copies = self.to_copy(backend).zip(other.to_copy(backend));
        copies.is_some_and(|(own, theirs)| own.relate_to(&theirs).kin == Kinship::Proven)
    }
}

/// Selects the backups with the data of the cluster's newest backup, and those whose data has ended before the present data began, as in a
/// wipe. Data that is still saved after that is of another cluster.
pub(super) fn select_predecessors<'f>(
    oldest_first: &'f [FoundBackup],
    newest_own: Option<&FoundBackup>,
    backend: BackendKind,
    serving: &ServingCluster<'_>,
) -> Vec<&'f FoundBackup> {
    let is_own = |one: &&FoundBackup| {
        newest_own.is_some_and(|newest| std::ptr::eq(newest, *one) || newest.is_kin_of(one, backend))
    };
    let (mut own, others): (Vec<_>, Vec<_>) =
        oldest_first.iter().filter(|one| one.is_unplaced(serving)).partition(is_own);
    let Some(created_at) = others.first().and_then(|_| serving.find_first_creation()) else { return own };
    let began_at = own.iter().map(|one| one.written_at).fold(created_at, Ord::min);
    let (earlier, outsiders): (Vec<_>, Vec<_>) =
        others.into_iter().partition(|one| one.written_at < began_at);
    let goes_on =
        |one: &FoundBackup| outsiders.iter().take(MOST_OUTSIDERS).any(|later| later.is_kin_of(one, backend));
    own.extend(earlier.into_iter().filter(|one| !goes_on(one)));
    own
}
