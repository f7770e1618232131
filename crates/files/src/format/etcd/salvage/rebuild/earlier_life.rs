//! A snapshot is a copy of a whole file, so its free pages have lists and rows of the cluster that sent it, even of commits after
//! the snapshot. A restore keeps these pages, and counts entries from 1 again, so they can seem newer than all that followed.

use super::super::RemainingDatabase;
use super::super::log::{JoinedLog, Tie};
use super::super::pages::{BucketList, FilePages};
use super::super::proof::trees::find_list_revision;

/// Where the newest meta page says that the database is.
pub(super) fn find_stored_state(file: &FilePages<'_>) -> Option<Tie> {
    find_state(file, file.lists.iter().find(|list| list.is_current)?)
}

fn find_state(file: &FilePages<'_>, list: &BucketList) -> Option<Tie> {
    Some(Tie { index: list.applied(), revision: find_list_revision(file, list)? })
}

pub(super) fn forget_earlier_life(
    file: &mut FilePages<'_>,
    log: &JoinedLog<'_>,
    anchors: &[Tie],
    RemainingDatabase { is_member, is_as_saved, .. }: RemainingDatabase<'_>,
) {
    let current = file.lists.iter().find(|list| list.is_current).map(BucketList::applied);
    // An entry is in the log before it is applied.
    let last_index = current
        .filter(|applied| log.open_end.is_none() && (1..=log.last_index()).contains(applied))
        .map(|_| log.last_index());
    let is_after_the_end =
        |list: &BucketList| is_as_saved || last_index.is_some_and(|last| list.applied() > last);
    let lacks_writes = |list: &BucketList| {
        let applied = anchors[..anchors.partition_point(|anchor| anchor.index <= list.applied())].last();
        // The tree of a backup from before a restore can be damaged, and then only its rows show how far it goes.
        let last_row = || file.find_last_row().filter(|_| !is_member && list.applied() > log.last_index());
        let revision = find_list_revision(file, list).or_else(|| Some(last_row()?.main));
        applied.zip(revision).is_some_and(|(applied, revision)| revision < applied.revision)
    };
    let is_foreign = |list: &&BucketList| {
        let is_own = list.is_current && (is_member || !lacks_writes(list));
        !is_own && !log.begins_empty && (is_after_the_end(list) || lacks_writes(list))
    };
    let foreign: Vec<u64> = file.lists.iter().filter(is_foreign).map(|list| list.page).collect();
    let is_restored = is_as_saved || file.lists.iter().filter(is_foreign).any(is_after_the_end);
    file.lists.retain(|list| !foreign.contains(&list.page));
    // The log has all that this cluster has written later.
    if let Some(stored) = find_stored_state(file).filter(|_| is_restored) {
        let last = anchors.last().map_or(0, |anchor| anchor.revision).max(stored.revision);
        file.leaves.retain(|leaf| leaf.last.main <= last);
    }
}
