//! What the pages prove about the rows that exist, and since when.
//!
//! - A leaf had all rows between its first and its last one. Rows are only appended, or removed by a compaction.
//! - A branch shows that nothing lies between a leaf and the next one, if no revision is missing between them.
//! - A tree that a list of buckets names has seen that list's compaction. Its rows were alive then, and its gaps are the compaction's.

use super::super::Remains;
use super::super::log::Tie;
use super::super::pages::{BucketList, FilePages, Leaf, LeafAt, MAX_DEPTH};
use super::super::pages::{END, RevisionSpan, START, after, first_above, list_uncovered, list_within};
use crate::format::bbolt::loose::BucketPlace;
use crate::format::etcd::Revision;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// The newest lists of each compaction that are looked at.
pub(in super::super) const MAX_LISTS: usize = 8;

/// A leaf, with what its branches add.
#[derive(Clone, Copy)]
pub(in super::super) struct Cover {
    pub(in super::super) at: LeafAt,
    /// No row in it is alive unless the leaf has it.
    pub(in super::super) span: RevisionSpan,
    /// No deletion up to this revision is hidden from the leaf's rows.
    pub(in super::super) alive_until: i64,
    pub(in super::super) is_in_tree: bool,
}

#[derive(Default)]
pub(in super::super) struct Covers {
    /// The leaves, sorted by their first rows.
    pub(in super::super) leaves: Vec<Cover>,
    /// The span before the first leaf of a tree, and the compaction that has emptied it.
    pub(in super::super) heads: Vec<(RevisionSpan, i64)>,
    /// Both ends of all spans, each ascending.
    starts: Vec<Revision>,
    ends: Vec<Revision>,
    /// Ascending: where no page says which rows there are.
    holes: Vec<RevisionSpan>,
    /// Rows that a branch names.
    pub(in super::super) named: BTreeSet<Revision>,
}

impl Covers {
    /// No compaction after `limit` is believed. With a limit, a top page is not believed merely because the newest list names it.
    pub(in super::super) fn find(remains: &Remains<'_>, ties: &[Tie], limit: i64) -> Covers {
        let log = &remains.log;
        // No tree from before a compaction reaches the first revision after its request, which may be older than a whole log.
        let find_later_revision = |compaction: i64| {
            let request = remains.requests.compactions.iter().find(|(_, revision)| *revision == compaction);
            let is_whole = log.open_end.is_none() && !log.has_hole();
            let index = request.map(|(index, _)| *index).or(is_whole.then_some(0))?;
            ties.get(ties.partition_point(|tie| tie.index < index)).map(|tie| tie.revision)
        };
        let mut covers = Covers::default();
        for (file, database) in remains.files.iter().zip(&remains.databases) {
            // Of a snapshot with a right digest, only the current tree counts.
            let is_as_saved = database.is_as_saved;
            let mut tree = FileCovers::new(file);
            covers.heads.extend(tree.add_trees(limit, is_as_saved, &find_later_revision));
            covers.leaves.extend(tree.covers.iter().filter(|cover| cover.is_in_tree || !is_as_saved));
            covers
                .named
                .extend(file.branches.values().flatten().map(|(first, _)| *first).filter(|_| !is_as_saved));
        }
        // Another file can have the rows that a tree lacks. After a contradiction, any such row is enough.
        covers.heads.retain(|(head, date)| {
            let is_believed =
                |cover: &Cover| limit < i64::MAX || cover.is_in_tree && cover.alive_until >= *date;
            !covers.leaves.iter().any(|cover| cover.span.low < head.high && is_believed(cover))
        });
        covers.leaves.sort_unstable_by_key(|cover| (cover.span.low, cover.at));
        let spans: Vec<RevisionSpan> = covers
            .leaves
            .iter()
            .map(|cover| cover.span)
            .chain(covers.heads.iter().map(|(span, _)| *span))
            .collect();
        (covers.starts, covers.ends) = spans.iter().map(|span| (span.low, span.high)).unzip();
        covers.starts.sort_unstable();
        covers.ends.sort_unstable();
        covers.holes = list_uncovered(spans);
        covers
    }

    /// If fewer leaves than this have the row, a compaction has removed it.
    pub(in super::super) fn count_spans(&self, row: Revision) -> usize {
        self.starts.partition_point(|start| *start <= row) - self.ends.partition_point(|end| *end <= row)
    }

    pub(in super::super) fn list_holes(&self, span: RevisionSpan) -> impl Iterator<Item = RevisionSpan> + '_ {
        list_within(&self.holes, span)
    }
}

/// The revision of the store when it wrote this list, if the right edge of its tree is sound.
pub(in super::super) fn find_list_revision(file: &FilePages<'_>, list: &BucketList) -> Option<i64> {
    let last = match Tree::walk(file, list.rows, true).parts.last() {
        Some((Some(leaf), _)) => file.leaves[*leaf].last.main,
        None if matches!(list.rows, BucketPlace::Inline(_)) => 1,
        _ => return None,
    };
    Some(last.max(list.scheduled()))
}

/// The earliest row on the top page of any list that has finished this compaction. A page that was used again since has no earlier
/// row than the tree, so a tree that begins later has lost its top.
fn find_earliest_top(file: &FilePages<'_>, compaction: i64) -> Option<Revision> {
    let first = |list: &BucketList| {
        let BucketPlace::Root(page) = list.rows else { return None };
        let leaf =
            || Some(file.leaves[find_leaf(file, page, false, RevisionSpan { low: START, high: END })?].first);
        file.branches.get(&page).map(|children| children[0].0).or_else(leaf)
    };
    file.lists.iter().filter(|list| list.finished() >= compaction).filter_map(first).min()
}

/// In order, without those that are lost.
pub(in super::super) fn list_leaves<'a>(file: &'a FilePages<'_>, root: BucketPlace) -> Vec<&'a Leaf> {
    Tree::walk(file, root, false).parts.iter().filter_map(|(leaf, _)| Some(&file.leaves[(*leaf)?])).collect()
}

struct FileCovers<'a, 's> {
    file: &'a FilePages<'s>,
    /// One cover for each leaf, in the order of `file.leaves`.
    covers: Vec<Cover>,
}

impl<'a, 's> FileCovers<'a, 's> {
    fn new(file: &'a FilePages<'s>) -> FileCovers<'a, 's> {
        let cover = |leaf: &Leaf| Cover {
            at: leaf.at,
            span: RevisionSpan { low: leaf.first, high: after(leaf.last) },
            alive_until: 0,
            is_in_tree: false,
        };
        let mut covers = FileCovers { file, covers: file.leaves.iter().map(cover).collect() };
        for [(first, page), (next, _)] in file.branches.values().flat_map(|children| children.array_windows())
        {
            find_leaf(file, *page, false, RevisionSpan { low: *first, high: *next })
                .inspect(|leaf| covers.extend(*leaf, *next, 0));
        }
        covers
    }

    /// A leaf that ends too early is a copy from the time when it was the last one, and proves nothing beyond its rows.
    fn extend(&mut self, leaf: usize, next: Revision, compaction: i64) {
        if next <= first_above(self.file.leaves[leaf].last.main.max(compaction)) {
            self.covers[leaf].span.high = self.covers[leaf].span.high.max(next);
        }
    }

    /// Returns the span before the first leaf, if it is proven to have no row.
    fn add_trees(
        &mut self,
        limit: i64,
        is_as_saved: bool,
        find_later_revision: &dyn Fn(i64) -> Option<i64>,
    ) -> Option<(RevisionSpan, i64)> {
        let file = self.file;
        let newest_leaf = file.leaves.iter().max_by_key(|leaf| leaf.last);
        let (current, others): (Vec<&BucketList>, Vec<_>) =
            file.lists.iter().partition(|list| list.is_current);
        let groups =
            others.chunk_by(|one, next| one.scheduled() == next.scheduled()).take(2).filter(|_| !is_as_saved);
        let listed =
            current.into_iter().chain(groups.flat_map(|lists| lists.iter().take(MAX_LISTS).copied()));
        // A branch whose list is lost has seen the last compaction too, if it leads to a later row.
        let mut loose: Vec<_> =
            file.branches.keys().filter(|_| !is_as_saved).map(|page| BucketPlace::Root(*page)).collect();
        loose.sort_by_cached_key(|root| Reverse(Tree::walk(file, *root, true).find_reach()));
        let unlisted =
            loose.into_iter().take(2 * MAX_LISTS).filter_map(|root| Some((root, file.lists.first()?, false)));
        let mut heads = Vec::new();
        for (root, list, is_listed) in listed.map(|list| (list.rows, list, true)).chain(unlisted) {
            let tree = Tree::walk(file, root, false);
            let date = list.scheduled().min(limit);
            let (Some(reach), Some((_, RevisionSpan { low: first, .. }))) =
                (tree.find_reach(), tree.parts.first())
            else {
                heads.extend(matches!(root, BucketPlace::Inline(_)).then_some((END, date, true)));
                continue;
            };
            let is_newest = is_listed && (list.is_current || list.applied() == file.lists[0].applied());
            let has_end = is_newest && (is_as_saved || newest_leaf.is_some_and(|leaf| leaf.last == reach));
            // A lost write can leave a tree from before the compaction in the place of this one.
            let last_leaf = newest_leaf.map(|leaf| leaf.first.main).filter(|_| is_listed);
            let later = find_later_revision(list.scheduled()).or(last_leaf);
            if !has_end && date > 0 && later.is_none_or(|later| reach.main < later) {
                continue;
            }
            let has_hole = self.add_tree(&tree, list, date, has_end);
            let ends_before = |children: &Vec<(Revision, u64)>| {
                children[0].0 < *first && children[children.len() - 1].0 <= *first
            };
            let is_first = file.leaves.iter().all(|leaf| leaf.first >= *first)
                || tree.parts.len() > 1 && !file.branches.values().any(ends_before);
            let is_named = list.is_current || file.pages.metas.is_empty();
            heads.push((*first, date, is_listed && is_first || has_end && is_named && limit == i64::MAX));
            let is_confirmed =
                is_first || heads.iter().filter(|head| **head == (*first, date, true)).count() > 1;
            if !has_hole && is_confirmed && heads[0] == (*first, date, true) && is_listed {
                break;
            }
        }
        // Nothing names the first key of a top page, so a lower page can be in its place. The earliest tree decides.
        let date = heads.iter().map(|(_, date, _)| *date).max()?;
        let (first, _, is_top) =
            heads.into_iter().filter(|head| head.1 == date).min_by_key(|head| (head.0, !head.2))?;
        let is_top = is_top && (is_as_saved || find_earliest_top(file, date).is_none_or(|row| row >= first));
        is_top.then_some((RevisionSpan { low: START, high: first.min(first_above(date)) }, date))
    }

    /// Returns whether the tree has a hole.
    fn add_tree(&mut self, tree: &Tree<'_, '_>, list: &BucketList, date: i64, has_end: bool) -> bool {
        // A restore can mark revisions as compacted without removing a row.
        let is_only_marked = self.file.bumps.contains(&(list.finished() + 1));
        let finished = if is_only_marked { 0 } else { list.finished().min(date) };
        // A compaction goes from old rows to new ones. While it runs, only a hole can hide a deletion from an earlier row.
        let mut first_hole = END;
        for (leaf, RevisionSpan { low, high }) in tree.parts.iter().rev() {
            let Some(leaf) = *leaf else {
                first_hole = *low;
                continue;
            };
            let end = first_above(self.file.leaves[leaf].last.main.max(date));
            self.extend(leaf, if *high == END && has_end { end } else { *high }, date);
            let cover = &mut self.covers[leaf];
            if cover.span.high < *high && !(*high == END && has_end) {
                first_hole = cover.span.high;
            }
            let alive_until = date.min(first_hole.main - 1).max(finished);
            (cover.alive_until, cover.is_in_tree) = (cover.alive_until.max(alive_until), true);
        }
        tree.parts.iter().any(|(leaf, _)| leaf.is_none()) || first_hole.main <= date
    }
}

/// The position of the page among the leaves of the file, if its rows fit the span.
fn find_leaf(
    file: &FilePages<'_>,
    page: u64,
    is_inline: bool,
    RevisionSpan { low, high }: RevisionSpan,
) -> Option<usize> {
    let at = file.leaves.binary_search_by_key(&page, |leaf| leaf.at.page.into()).ok()?;
    let leaf = &file.leaves[at];
    (leaf.at.is_inline == is_inline && (low == START || leaf.first == low) && leaf.last < high).then_some(at)
}

struct Tree<'a, 's> {
    file: &'a FilePages<'s>,
    is_right_edge: bool,
    /// In order: each leaf, or `None` for a lost page, with the span that its parent gives it.
    parts: Vec<(Option<usize>, RevisionSpan)>,
}

impl<'a, 's> Tree<'a, 's> {
    fn walk(file: &'a FilePages<'s>, root: BucketPlace, is_right_edge: bool) -> Tree<'a, 's> {
        let mut tree = Tree { file, is_right_edge, parts: Vec::new() };
        let (BucketPlace::Root(page) | BucketPlace::Inline(page)) = root;
        if let Some(leaf) =
            find_leaf(file, page, root == BucketPlace::Inline(page), RevisionSpan { low: START, high: END })
        {
            tree.parts.push((Some(leaf), RevisionSpan { low: file.leaves[leaf].first, high: END }));
        } else if let Some(children) = file.branches.get(&page) {
            tree.visit(page, RevisionSpan { low: children[0].0, high: END }, 0);
        }
        tree
    }

    /// The last row that the tree has or names.
    fn find_reach(&self) -> Option<Revision> {
        self.parts.last().map(|(leaf, span)| leaf.map_or(span.low, |leaf| self.file.leaves[leaf].last))
    }

    /// A page is of another time if it does not begin with its key in the parent, or has fewer levels below it than a sibling.
    fn visit(&mut self, page: u64, span: RevisionSpan, depth: usize) {
        let children: Vec<_> = self.list_children(page, span, depth).collect();
        let levels: Vec<_> =
            children.iter().map(|(child, span)| self.count_levels(*child, *span, depth + 1)).collect();
        let most = levels.iter().flatten().max().copied();
        let skipped = if self.is_right_edge { children.len().saturating_sub(1) } else { 0 };
        for ((child, span), levels) in children.into_iter().zip(levels).skip(skipped) {
            match levels.filter(|_| levels == most) {
                Some(1..) => self.visit(child, span, depth + 1),
                fits => self.parts.push((fits.and_then(|_| find_leaf(self.file, child, false, span)), span)),
            }
        }
    }

    /// None unless the page is a branch for this span.
    fn list_children(
        &self,
        page: u64,
        RevisionSpan { low, high }: RevisionSpan,
        depth: usize,
    ) -> impl Iterator<Item = (u64, RevisionSpan)> + use<'a> {
        let fits =
            |children: &&Vec<(Revision, u64)>| children[0].0 == low && children[children.len() - 1].0 < high;
        let children = self.file.branches.get(&page).filter(|children| depth < MAX_DEPTH && fits(children));
        let children = children.map_or(&[][..], Vec::as_slice);
        let ends = children.iter().skip(1).map(|(first, _)| *first).chain([high]);
        children
            .iter()
            .zip(ends)
            .map(|((first, child), end)| (*child, RevisionSpan { low: *first, high: end }))
    }

    /// By two children, because one may be of another time. `None` if the page is lost.
    fn count_levels(&self, page: u64, span: RevisionSpan, depth: usize) -> Option<usize> {
        if find_leaf(self.file, page, false, span).is_some() {
            return Some(0);
        }
        let mut children = self.list_children(page, span, depth).peekable();
        children.peek()?;
        let below = children.filter_map(|(child, span)| self.count_levels(child, span, depth + 1));
        Some(1 + below.take(2).max().unwrap_or(0))
    }
}
