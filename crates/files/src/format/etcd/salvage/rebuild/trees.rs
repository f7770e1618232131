//! Which leaves the rebuilding believes about the time up to a compaction: those that the checker's rules date, and no others.

use super::super::pages::{
    END, FilePages, LeafAt, RevisionSpan, START, after, first_above, list_uncovered, list_within,
};
use super::super::proof::trees::{Covers, list_leaves};
use crate::format::bbolt::loose::BucketPlace;
use crate::format::etcd::Revision;
use std::collections::{BTreeSet, HashSet};

/// A branch leads to more revisions than this, so none is lost between two that are so close.
const MAX_SEAM_REVISIONS: i64 = 32;

#[derive(Default)]
pub(super) struct Coverage {
    pub(super) leaves: HashSet<LeafAt>,
    /// Ascending: where no believed leaf says which rows there are.
    holes: Vec<RevisionSpan>,
    /// Ascending: what lies between the first and the last row of any leaf.
    within_leaves: Vec<RevisionSpan>,
    /// Rows that a branch names, and whose page is lost.
    pub(super) lost_rows: BTreeSet<Revision>,
    /// Whether there is no hole up to the last row of any page.
    pub(super) is_whole: bool,
}

impl Coverage {
    /// Returns the coverage of one tree, as a server sees the file.
    pub(super) fn of_tree(file: &FilePages<'_>, root: BucketPlace, floor: i64) -> Coverage {
        let leaves = list_leaves(file, root);
        let end = leaves.last().map_or(START, |leaf| after(leaf.last)).max(first_above(floor));
        Coverage {
            leaves: leaves.iter().map(|leaf| leaf.at).collect(),
            holes: vec![RevisionSpan { low: end, high: END }],
            ..Coverage::default()
        }
    }

    /// Up to `floor` there are only the rows that a compaction has left. Above it, each revision has a row.
    pub(super) fn find(files: &[FilePages<'_>], covers: &Covers, floor: i64) -> Coverage {
        let believed = covers.leaves.iter().filter(|cover| cover.is_in_tree && cover.alive_until >= floor);
        let heads = covers.heads.iter().filter(|(_, date)| *date >= floor).map(|(span, _)| *span);
        let gaps = files.iter().flat_map(list_gaps);
        let gaps = gaps.filter(|gap| gap.high <= first_above(floor));
        let holes =
            list_uncovered(believed.clone().map(|cover| cover.span).chain(heads).chain(gaps).collect());
        let last = files
            .iter()
            .filter_map(FilePages::find_last_row)
            .max()
            .map_or(START, |last| first_above(last.main));
        let is_whole = list_within(&holes, RevisionSpan { low: first_above(1), high: last }).next().is_none();
        let leaves = believed.map(|cover| cover.at).collect();
        let spans = files
            .iter()
            .flat_map(|file| &file.leaves)
            .map(|leaf| RevisionSpan { low: leaf.first, high: after(leaf.last) });
        let within_leaves = list_uncovered(list_uncovered(spans.collect()));
        let mut coverage = Coverage { leaves, holes, within_leaves, lost_rows: BTreeSet::new(), is_whole };
        coverage.lost_rows = covers.named.iter().copied().filter(|row| coverage.is_in_hole(*row)).collect();
        coverage
    }

    pub(super) fn is_in_hole(&self, revision: Revision) -> bool {
        self.list_holes(RevisionSpan { low: revision, high: after(revision) }).next().is_some()
    }

    /// If no page has such a row, a compaction has removed it.
    pub(super) fn is_within_leaf(&self, row: Revision) -> bool {
        list_within(&self.within_leaves, RevisionSpan { low: row, high: after(row) }).next().is_some()
    }

    /// The parts of the span that lie in holes.
    pub(super) fn list_holes(&self, span: RevisionSpan) -> impl Iterator<Item = RevisionSpan> + '_ {
        list_within(&self.holes, span)
    }

    pub(super) fn has_hole_up_to(&self, revision: i64) -> bool {
        // The first write has revision 2.
        self.list_holes(RevisionSpan { low: first_above(1), high: first_above(revision) }).next().is_some()
    }
}

/// A guess: whatever its age, a branch is right that no row follows one of its leaves before the next leaf, or the next branch.
fn list_gaps<'a>(file: &'a FilePages<'_>) -> impl Iterator<Item = RevisionSpan> + 'a {
    let rows: BTreeSet<Revision> = file.leaves.iter().map(|leaf| leaf.first).collect();
    let firsts: BTreeSet<Revision> =
        file.branches.values().map(|children| children[0].0).filter(|first| rows.contains(first)).collect();
    let children = file.branches.values().flat_map(|children| {
        children.iter().zip(children.iter().skip(1).map(|(next, _)| Some(*next)).chain([None]))
    });
    children.filter_map(move |((first, page), next)| {
        let end = after(file.find_leaf(*page, false).filter(|leaf| leaf.first == *first)?.last);
        let seam = || firsts.range(end..first_above(end.main + MAX_SEAM_REVISIONS)).next().copied();
        Some(RevisionSpan { low: end, high: next.or_else(seam)? }).filter(|gap| gap.low < gap.high)
    })
}

/// A guess: whether a row that no page has was on a lost leaf. Most short gaps between leaves are what a compaction has left.
pub(super) fn may_be_lost(covers: &Covers, row: Revision) -> bool {
    let around = RevisionSpan {
        low: first_above(row.main - MAX_SEAM_REVISIONS),
        high: first_above(row.main + MAX_SEAM_REVISIONS),
    };
    covers.list_holes(around).find(|hole| (hole.low..hole.high).contains(&row)).is_some_and(
        |RevisionSpan { low, high }| {
            high.main - low.main >= MAX_SEAM_REVISIONS || covers.named.range(low..high).next().is_some()
        },
    )
}
