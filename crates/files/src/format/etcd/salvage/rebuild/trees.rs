//! Which leaves can be believed about the time before a compaction. A compaction frees a put together with its deletion, and the page
//! of the deletion may be used again first. So only a tree of that time says which of the old rows are alive.

use super::super::pages::{BucketList, FilePages, Leaf, LeafAt};
use crate::format::bbolt::loose::BucketPlace;
use crate::format::etcd::revision::Revision;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};

pub(super) const START: Revision = Revision { main: 0, sub: 0 };
pub(super) const END: Revision = Revision { main: i64::MAX, sub: 0 };
/// No tree of etcd is nearly as deep.
const MAX_DEPTH: usize = 12;
/// Other trees that are tried for the holes of the first.
const MAX_FILLERS: usize = 16;

/// From the first revision up to the second, which is not included.
pub(super) type Span = (Revision, Revision);

/// The tree that is believed, and the compaction that it has seen.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Basis {
    pub(super) file: usize,
    pub(super) root: Option<BucketPlace>,
    /// Up to this revision there are only the rows that a compaction has left. Above it, each revision has a row.
    pub(super) floor: i64,
    /// Whether the log has shown that the tree is older than its list.
    pub(super) is_stale: bool,
}

/// How sure it is that a believed leaf is from after the compaction, the surest first.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Standing {
    #[default]
    Believed,
    /// Only a branch without a list leads to it, so it does not outweigh a request of the log.
    Undated,
    /// It stands in for a lost leaf that only a compaction writes again, or for a top page.
    Contested,
}

#[derive(Default)]
pub(super) struct Coverage {
    pub(super) leaves: HashMap<LeafAt, Standing>,
    /// Ascending: where no sound leaf says which rows there are.
    holes: Vec<Span>,
    /// Rows that a branch names, and whose page is lost.
    pub(super) lost_rows: BTreeSet<Revision>,
    /// Whether the first tree is sound by itself, and no page has a later row.
    pub(super) is_whole: bool,
    /// Whether another tree has given leaves.
    pub(super) is_patched: bool,
}

pub(super) fn after(revision: Revision) -> Revision {
    Revision { sub: revision.sub + 1, ..revision }
}

pub(super) fn first_above(main: i64) -> Revision {
    Revision { main: main + 1, sub: 0 }
}

impl Coverage {
    /// As a server sees the file.
    pub(super) fn of_tree(file: &FilePages<'_>, root: BucketPlace, floor: i64) -> Coverage {
        let walk = Walk::run(file, root, floor, (START, END));
        let end = walk.last_row.map_or(START, after).max(first_above(floor));
        Coverage {
            leaves: walk.leaves.into_iter().map(|at| (at, Standing::Believed)).collect(),
            holes: vec![(end, END)],
            ..Coverage::default()
        }
    }

    pub(super) fn find(files: &[FilePages<'_>], basis: Basis) -> Coverage {
        let own = &files[basis.file];
        let mut coverage = Coverage { holes: vec![(START, END)], ..Coverage::default() };
        let mut tops = Tops::new(own);
        let has_top = basis.root.is_some_and(|root| coverage.add_first_tree(own, root, basis, &mut tops));
        let own_leaves = coverage.leaves.len();
        // The pages at the top and at the right edge are written again with each commit, so their older copies have the same old rows.
        let border = first_above(basis.floor);
        let edge = coverage.find_hole(Revision { main: basis.floor, sub: 0 }).filter(|hole| hole.1 >= border);
        let low = if has_top { edge.map_or(border, |edge| edge.0) } else { START };
        let fillers = list_fillers(own, basis, &mut tops, (low, border));
        let believed: BTreeMap<Revision, Revision> = own
            .leaves
            .iter()
            .filter(|leaf| !fillers.is_empty() && coverage.leaves.contains_key(&leaf.at))
            .map(|leaf| (leaf.first, leaf.last))
            .collect();
        let is_removed = |row: Revision| {
            let is_on_leaf = believed.range(..=row).next_back().is_some_and(|(_, last)| row <= *last);
            row < border && !is_on_leaf && !coverage.is_in_hole(row)
        };
        // A branch that names a row which the compaction has removed is from before it.
        let is_older = |root: &BucketPlace| match root {
            BucketPlace::Root(page) => {
                own.branches.get(page).into_iter().flatten().any(|(row, _)| is_removed(*row))
            }
            BucketPlace::Inline(_) => false,
        };
        let mut inner = Vec::new();
        for root in fillers.iter().copied().filter(|root| !is_older(root)).collect::<Vec<_>>() {
            inner.extend(list_inner_holes(&coverage.holes, basis.floor));
            let is_listed = own.lists.iter().any(|list| list.rows == root && finished(list) >= basis.floor);
            let standing = if is_listed { Standing::Believed } else { Standing::Undated };
            coverage.fill_holes((low, border), own, root, basis.floor, tops.is_top(root), standing);
        }
        if let Some(list) =
            own.lists.first().filter(|list| basis.root.is_none() && finished(list) == basis.floor)
        {
            let newest = Walk::run(own, list.rows, basis.floor, (START, END));
            inner.extend(list_inner_holes(&newest.holes, basis.floor));
        }
        coverage.contest_leaves(own, &join_spans(inner));
        // What a later compaction has left was alive at this one.
        for other in files.iter().enumerate().filter(|(at, _)| *at != basis.file).map(|(_, file)| file) {
            if let Some(list) = other.lists.first().filter(|list| finished(list) >= basis.floor) {
                let is_top = Tops::new(other).is_top(list.rows);
                coverage.fill_holes(
                    (START, border),
                    other,
                    list.rows,
                    finished(list),
                    is_top,
                    Standing::Believed,
                );
            }
        }
        coverage.is_patched = coverage.leaves.len() > own_leaves;
        coverage
    }

    /// Returns whether it is known to be a whole tree, and not a part of one.
    fn add_first_tree(
        &mut self,
        file: &FilePages<'_>,
        root: BucketPlace,
        basis: Basis,
        tops: &mut Tops<'_, '_>,
    ) -> bool {
        let newest_row = file.leaves.iter().map(|leaf| leaf.last).max();
        let mut walk = Walk::run(file, root, basis.floor, (START, END));
        // Only the open end is left.
        let has_newest = walk.holes.len() <= 1 && walk.last_row.is_some() && walk.last_row == newest_row;
        let is_listed = file.lists.iter().any(|list| list.rows == root);
        let begins_in_time =
            walk.first_row <= Some(first_above(basis.floor.max(1))) && find_lost_head(file, root).is_none();
        let is_whole = has_newest && is_listed && begins_in_time && !basis.is_stale;
        let is_empty = matches!(root, BucketPlace::Inline(_)) && walk.last_row.is_none();
        self.is_whole = is_whole || is_empty && newest_row.is_none();
        if is_whole || is_empty {
            // The newest rows were deletions, if the tree ends before the compaction.
            walk.holes = vec![(walk.last_row.map_or(START, after).max(first_above(basis.floor)), END)];
        }
        let is_top = is_whole && file.lists[0].rows == root || tops.is_top(root);
        // A lost write can leave a lower page from before the compaction in the place of the top. The list does not date that page.
        let is_dated = is_whole || is_empty || !is_listed || tops.is_deepest(root);
        let standing = if is_dated { Standing::Believed } else { Standing::Contested };
        self.add_walk(walk, (START, END), is_top, standing);
        is_top
    }

    /// `spans` are ascending.
    fn contest_leaves(&mut self, file: &FilePages<'_>, spans: &[Span]) {
        for leaf in &file.leaves {
            let span = spans.get(spans.partition_point(|span| span.1 <= leaf.first));
            if span.is_some_and(|span| span.0 <= leaf.last) {
                self.leaves.entry(leaf.at).and_modify(|standing| *standing = Standing::Contested);
            }
        }
    }

    /// The holes that begin within the span.
    fn fill_holes(
        &mut self,
        span: Span,
        file: &FilePages<'_>,
        root: BucketPlace,
        floor: i64,
        is_top: bool,
        standing: Standing,
    ) {
        let is_open = |hole: &&Span| (span.0..span.1).contains(&hole.0) && hole.1 > first_above(1);
        for hole in self.holes.iter().filter(is_open).copied().collect::<Vec<Span>>() {
            self.add_walk(Walk::run(file, root, floor, hole), hole, is_top, standing);
        }
    }

    /// `is_top`: whether the tree is known to have nothing before its first row.
    fn add_walk(&mut self, walk: Walk<'_, '_>, hole: Span, is_top: bool, standing: Standing) {
        let head = walk.first_row.filter(|_| !is_top).map(|first| (START, first));
        let left = head.into_iter().chain(walk.holes).filter_map(|span| intersect(span, hole));
        let at = self.holes.partition_point(|other| other.0 < hole.0);
        self.holes.splice(at..=at, left);
        self.holes = join_spans(std::mem::take(&mut self.holes));
        for at in walk.leaves {
            let known = self.leaves.entry(at).or_insert(standing);
            *known = standing.min(*known);
        }
        self.lost_rows.extend(walk.lost_rows);
    }

    fn find_hole(&self, revision: Revision) -> Option<Span> {
        let at = self.holes.partition_point(|hole| hole.1 <= revision);
        self.holes.get(at).copied().filter(|hole| hole.0 <= revision)
    }

    pub(super) fn is_in_hole(&self, revision: Revision) -> bool {
        self.find_hole(revision).is_some()
    }

    /// The parts of the span that lie in holes.
    pub(super) fn list_holes(&self, span: Span) -> impl Iterator<Item = Span> + '_ {
        let later = &self.holes[self.holes.partition_point(|hole| hole.1 <= span.0)..];
        later.iter().map_while(move |hole| intersect(*hole, span))
    }

    pub(super) fn has_hole_up_to(&self, revision: i64) -> bool {
        // The first write has revision 2.
        self.list_holes((first_above(1), first_above(revision))).next().is_some()
    }
}

/// The row with which other commits since the same compaction begin, if this tree begins later: its top page is then a lower one.
/// One such commit is no proof, because a lost write can have left an older tree in its place.
pub(super) fn find_lost_head(file: &FilePages<'_>, root: BucketPlace) -> Option<Revision> {
    let compaction =
        |list: &BucketList| Some(finished(list)).filter(|at| list.meta.scheduled_compaction == Some(*at));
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
    earlier.windows(2).find(|pair| pair[0].0 == pair[1].0).map(|pair| pair[0].0)
}

/// The last row of a tree whose right edge is sound.
pub(super) fn find_last_row(file: &FilePages<'_>, root: BucketPlace) -> Option<Revision> {
    Walk::run(file, root, 0, (Revision { main: END.main - 1, sub: 0 }, END)).last_row
}

/// Not those at the ends of the old rows, which a lost top page or a lost right edge leaves.
fn list_inner_holes(holes: &[Span], floor: i64) -> Vec<Span> {
    holes.iter().copied().filter(|(low, high)| *low > START && *high < first_above(floor)).collect()
}

/// Ascending, and without overlaps.
fn join_spans(mut spans: Vec<Span>) -> Vec<Span> {
    spans.sort_unstable();
    spans.dedup_by(|next, before| {
        let touches = next.0 <= before.1;
        before.1 = if touches { before.1.max(next.1) } else { before.1 };
        touches
    });
    spans
}

fn intersect(one: Span, other: Span) -> Option<Span> {
    Some((one.0.max(other.0), one.1.min(other.1))).filter(|(low, high)| low < high)
}

pub(super) fn finished(list: &BucketList) -> i64 {
    list.meta.finished_compaction.unwrap_or(0)
}

/// Trees of other commits since the compaction, and branches without a list. A lost write can leave a tree from before the compaction
/// in the place of one of them. Most of its pages have been used again, so those with the fewest holes in the span come first.
fn list_fillers(file: &FilePages<'_>, basis: Basis, tops: &mut Tops<'_, '_>, span: Span) -> Vec<BucketPlace> {
    let listed = file.lists.iter().filter(|list| finished(list) >= basis.floor).map(|list| list.rows);
    let loose = list_loose_roots(file).into_iter();
    let loose = loose.filter(|(last, root)| last.main > basis.floor || tops.is_deepest(*root));
    let mut roots: Vec<BucketPlace> = Vec::new();
    for root in listed.take(MAX_FILLERS).chain(loose.map(|(_, root)| root).take(MAX_FILLERS)) {
        if Some(root) != basis.root && !roots.contains(&root) && span.0 < span.1 {
            roots.push(root);
        }
    }
    roots.sort_by_cached_key(|root| {
        let walk = Walk::run(file, *root, basis.floor, span);
        let holes = walk.holes.iter().filter_map(|hole| intersect(*hole, span));
        holes.map(|(low, high)| high.main - low.main + 1).sum::<i64>()
    });
    roots
}

/// Branches with their last key, the highest first.
pub(super) fn list_loose_roots(file: &FilePages<'_>) -> Vec<(Revision, BucketPlace)> {
    let ends = file.branches.iter().filter_map(|(page, children)| Some((children.last()?.0, *page)));
    let mut ends: Vec<(Revision, u64)> = ends.collect();
    // Of two with the same end, the one from after a compaction has fewer children.
    ends.sort_by_key(|(last, page)| (Reverse(*last), file.branches[page].len()));
    ends.into_iter().map(|(last, page)| (last, BucketPlace::Root(page))).collect()
}

/// One tree, within a span.
struct Walk<'a, 's> {
    file: &'a FilePages<'s>,
    floor: i64,
    within: Span,
    leaves: Vec<LeafAt>,
    holes: Vec<Span>,
    lost_rows: Vec<Revision>,
    /// By the top page.
    first_row: Option<Revision>,
    /// Of the last leaf, if that is sound.
    last_row: Option<Revision>,
}

impl<'a, 's> Walk<'a, 's> {
    fn run(file: &'a FilePages<'s>, root: BucketPlace, floor: i64, within: Span) -> Walk<'a, 's> {
        let (leaves, holes, lost_rows) = (Vec::new(), Vec::new(), Vec::new());
        let mut walk =
            Walk { file, floor, within, leaves, holes, lost_rows, first_row: None, last_row: None };
        let (page, is_inline) = match root {
            BucketPlace::Root(page) => (page, false),
            BucketPlace::Inline(page) => (page, true),
        };
        walk.first_row = find_first_row(file, page, is_inline);
        match walk.first_row {
            Some(first) => walk.visit(page, is_inline, (first, END), 0),
            None => walk.holes.push((START, END)),
        }
        walk
    }

    /// A page is of another time if it does not begin with its key in the parent, or has fewer levels below it than a sibling.
    fn visit(&mut self, page: u64, is_inline: bool, (low, high): Span, depth: usize) {
        if intersect((low, high), self.within).is_none() {
            return;
        }
        if let Some(leaf) = self.find_leaf(page, is_inline, (low, high)) {
            self.leaves.push(leaf.at);
            self.last_row = (high == END).then_some(leaf.last);
            // Revisions above the floor would follow: this is a copy from the time when it was the last leaf.
            if high > first_above(self.floor.max(leaf.last.main)) {
                self.holes.push((after(leaf.last), high));
            }
        } else if let Some(children) = self.list_children(page, (low, high), depth) {
            let children: Vec<(u64, Span, Option<usize>)> = children
                .map(|(child, span)| (child, span, self.count_levels(child, span, depth + 1)))
                .collect();
            let most = children.iter().filter_map(|(.., levels)| *levels).max();
            for (child, span, levels) in children {
                match levels == most {
                    true => self.visit(child, false, span, depth + 1),
                    false => self.add_lost_page(span),
                }
            }
        } else {
            self.add_lost_page((low, high));
        }
    }

    fn add_lost_page(&mut self, span: Span) {
        if intersect(span, self.within).is_some() {
            self.holes.push(span);
            self.lost_rows.push(span.0);
        }
    }

    fn find_leaf(&self, page: u64, is_inline: bool, (low, high): Span) -> Option<&'a Leaf> {
        self.file.find_leaf(page, is_inline).filter(|leaf| leaf.first == low && leaf.last < high)
    }

    /// Each with its span. `None` unless the page is a branch for this span.
    fn list_children(
        &self,
        page: u64,
        (low, high): Span,
        depth: usize,
    ) -> Option<impl Iterator<Item = (u64, Span)> + use<'a>> {
        let children: &'a [(Revision, u64)] = self.file.branches.get(&page)?;
        let ends = children.iter().skip(1).map(|(first, _)| *first).chain([high]);
        (depth < MAX_DEPTH && children.first()?.0 == low && children.last()?.0 < high)
            .then(|| children.iter().zip(ends).map(|((first, child), end)| (*child, (*first, end))))
    }

    /// The levels of branches from this page down, by two children, because one may be of another time. `None` if the page is lost.
    fn count_levels(&self, page: u64, span: Span, depth: usize) -> Option<usize> {
        if self.find_leaf(page, false, span).is_some() {
            return Some(0);
        }
        let children = self.list_children(page, span, depth)?;
        let below = children.filter_map(|(child, span)| self.count_levels(child, span, depth + 1));
        Some(1 + below.take(2).max().unwrap_or(0))
    }
}

fn find_first_row(file: &FilePages<'_>, page: u64, is_inline: bool) -> Option<Revision> {
    let of_branch = || Some(file.branches.get(&page).filter(|_| !is_inline)?.first()?.0);
    file.find_leaf(page, is_inline).map(|leaf| leaf.first).or_else(of_branch)
}

/// Tells the top pages of trees. Nothing names the first key of one, so a lost write or a later commit can leave a lower page in its
/// place, and all keys before that would be missed.
struct Tops<'a, 's> {
    file: &'a FilePages<'s>,
    known: HashMap<u64, usize>,
    deepest: usize,
    first_row: Option<Revision>,
}

impl<'a, 's> Tops<'a, 's> {
    fn new(file: &'a FilePages<'s>) -> Tops<'a, 's> {
        let first_row = file.leaves.iter().map(|leaf| leaf.first).min();
        let mut tops = Tops { file, known: HashMap::new(), deepest: 0, first_row };
        // A leaf is a whole tree only if it has the first row of all.
        let least = usize::from(file.leaves.iter().any(|leaf| Some(leaf.first) != first_row));
        tops.deepest = file.branches.keys().map(|page| tops.measure(*page, 0)).fold(least, usize::max);
        tops
    }

    fn is_top(&mut self, root: BucketPlace) -> bool {
        let BucketPlace::Root(page) = root else { return true };
        let Some(first) = find_first_row(self.file, page, false) else { return false };
        let is_of_meta = |list: &BucketList| self.file.pages.metas.iter().any(|meta| meta.root == list.page);
        let mut lists = self.file.lists.iter().filter(|list| list.rows == root);
        let is_named = lists.any(|list| is_of_meta(list) || Some(first) <= self.first_row);
        first <= first_above(1) || is_named && self.is_deepest(root)
    }

    fn is_deepest(&mut self, root: BucketPlace) -> bool {
        matches!(root, BucketPlace::Root(page) if self.measure(page, 0) == self.deepest)
    }

    /// The levels of branches from this page down.
    fn measure(&mut self, page: u64, level: usize) -> usize {
        let file = self.file;
        let Some(children) = file.branches.get(&page).filter(|_| level < MAX_DEPTH) else { return 0 };
        if let Some(depth) = self.known.get(&page) {
            return *depth;
        }
        self.known.insert(page, 1);
        let is_own = |(first, child): &&(Revision, u64)| {
            *child != page && find_first_row(file, *child, false) == Some(*first)
        };
        let below = children.iter().filter(is_own).map(|(_, child)| self.measure(*child, level + 1));
        // The first child may be an older copy of this page.
        let depth = 1 + below.min().unwrap_or(0);
        self.known.insert(page, depth);
        depth
    }
}
