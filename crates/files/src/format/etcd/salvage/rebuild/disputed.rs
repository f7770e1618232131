//! For `inspect`: finds lost writes in a database whose trees are well-formed.

use super::super::log::JoinedLog;
use super::super::pages::{BucketList, FilePages};
use super::super::{EtcdRemains, EtcdSalvageError, RemainingDatabase, Remains};
use super::Evidence;
use super::history::{History, ReplayBounds};
use super::trees::Coverage;
use crate::format::bbolt::loose::BucketPlace;
use crate::format::etcd::Revision;
use crate::format::etcd::wal::LogSegment;
use crate::format::etcd::wal::rescue::rescue_log;
use crate::format::source::{Damage, Source};
use std::collections::BTreeSet;

/// A lost write is among those of the last commits.
const RECENT_ENTRIES: usize = 20_000;

/// The revision of a write about which the rows of a database contradict its earlier commits, or its log up to the entry that it
/// claims to have applied.
pub fn find_disputed_write(
    database: &dyn Source,
    segments: &[LogSegment<'_>],
) -> Result<Option<i64>, Damage> {
    let mut log = JoinedLog::join(vec![rescue_log(segments)]);
    log.keep_last(RECENT_ENTRIES);
    let databases = vec![RemainingDatabase { source: database, is_member: true, is_as_saved: false }];
    let (remains, survey) = match Remains::read(&EtcdRemains { databases, ..EtcdRemains::default() }, log) {
        Ok(read) => read,
        Err(EtcdSalvageError::Read(damage)) => return Err(damage),
        Err(_) => return Ok(None),
    };
    let mut evidence = Evidence::gather(&remains, survey, None)?;
    let file = &evidence.files[0];
    if let Some(row) =
        file.lists.iter().find(|list| list.is_current).and_then(|list| find_lost_head(file, list.rows))
    {
        return Ok(Some(row.main));
    }
    // A server uses this list, and applies the later entries again.
    evidence.files[0].lists.retain(|list| list.is_current);
    let Some(list) = evidence.files[0].lists.first() else { return Ok(None) };
    let floor = evidence.stored_compaction();
    let coverage = Coverage::of_tree(&evidence.files[0], list.rows, floor);
    let (found, _) =
        History::new(&evidence, &coverage, ReplayBounds { floor, ceiling: floor }, false).run(None)?;
    let lacking = found.first_unstored.filter(|(index, _)| *index <= list.applied());
    // A server would apply it a second time.
    let early = found.last_stored.filter(|(index, _)| *index > list.applied());
    Ok(lacking.or(early).map(|(_, revision)| revision))
}

/// The row with which other commits since the same compaction begin, if this tree begins later: its top page is then a lower one.
/// A lost write can have left an older tree in the place of one commit, so one is enough only if this tree begins like a child of it.
fn find_lost_head(file: &FilePages<'_>, root: BucketPlace) -> Option<Revision> {
    let compaction =
        |list: &BucketList| Some(list.finished()).filter(|at| list.meta.scheduled_compaction == Some(*at));
    let top = |root: BucketPlace| match root {
        BucketPlace::Root(page) => Some((find_first_row(file, page, false)?, page)),
        BucketPlace::Inline(_) => None,
    };
    let own = compaction(file.lists.iter().find(|list| list.rows == root)?)?;
    let (first, _) = top(root)?;
    let others =
        file.lists.iter().filter(|list| compaction(list) == Some(own)).filter_map(|list| top(list.rows));
    let earlier: Vec<(Revision, u64)> =
        BTreeSet::from_iter(others.filter(|(row, page)| *row < first && file.branches.contains_key(page)))
            .into_iter()
            .collect();
    let is_parent = |page: &u64| file.branches[page].iter().any(|(child, _)| *child == first);
    let parent = earlier.iter().find(|(_, page)| is_parent(page));
    parent.or_else(|| Some(&earlier.windows(2).find(|pair| pair[0].0 == pair[1].0)?[0])).map(|(row, _)| *row)
}

fn find_first_row(file: &FilePages<'_>, page: u64, is_inline: bool) -> Option<Revision> {
    let of_branch = || Some(file.branches.get(&page).filter(|_| !is_inline)?.first()?.0);
    file.find_leaf(page, is_inline).map(|leaf| leaf.first).or_else(of_branch)
}
