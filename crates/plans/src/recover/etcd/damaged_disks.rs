//! Disks that were read and that nothing can be recovered from: which, why, and what else there is.

use super::{Refusal, RefusalRule, Situation};
use crate::offline::{EtcdFiles, IndexSpan, SnapshotAhead};
use crate::quote::shell_join;

/// Why the first damaged disk is of no use; `None` when none is damaged.
pub(super) fn refuse_damaged_disk(situation: &Situation) -> Option<Refusal> {
    situation.sites.iter().find_map(|(name, site)| {
        let copy = site.etcd_files()?;
        let damage = copy.damage.first()?;
        if let Some(refusal) = refuse_missing_entries(name, copy) {
            return Some(refusal);
        }
        let why = format!(
            "the disk of {name} is damaged, and no other voter is left: {} ({}): {}",
            damage.file, damage.place, damage.what
        );
        Some(Refusal::new(RefusalRule::NoSurvivor, why, situation.advise_to_salvage(site)))
    })
}

/// A database that is older than its newest snapshot, and a log that does not hold what it lacks.
fn refuse_missing_entries(name: &str, copy: &EtcdFiles) -> Option<Refusal> {
    let SnapshotAhead { applied, snapshot, missing, .. } = copy.snapshot_ahead.as_ref()?;
    let IndexSpan { first, last } = missing.unwrap_or(IndexSpan { first: applied + 1, last: *snapshot });
    let database = copy.database.as_ref()?;
    let why = format!(
        "the database of {name} ends at entry {applied}, its newest snapshot is of entry {snapshot}, and entries {first} to \
         {last} are neither in the database nor in the log: no server starts on it, and no other voter is left"
    );
    let recover = shell_join(&["--snapshot".into(), database.path.clone()]);
    let instead = format!(
        "Use a backup that is newer than revision {}. If there is none, use this database: `{recover}`. Then every \
         write after entry {applied} is lost.",
        database.revision
    );
    Some(Refusal::new(RefusalRule::NoSurvivor, why, instead))
}
