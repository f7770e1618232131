//! The rows of all leaves in the order of their revisions, each once. A row never changes, so any copy of it is true; only the leaves
//! that overlap are in memory.

use super::super::pages::{FilePages, Leaf, LeafAt, parse_row_key};
use super::trees::Coverage;
use crate::format::bbolt::loose::LoosePage;
use crate::format::etcd::revision::{Revision, Row};
use crate::format::source::{Damage, Location};
use std::collections::BTreeMap;

/// Beyond so many bytes of leaves that overlap, further ones from free pages are left out.
const MAX_OPEN_BYTES: usize = 64 << 20;

/// What the leaves say about a row.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct RowSigns {
    /// A leaf of the believed tree has it.
    pub(super) is_in_tree: bool,
    /// A leaf has earlier and later rows, and not this one: a compaction has removed it.
    pub(super) is_compacted: bool,
    /// One leaf has rows on both sides of the gap before it.
    pub(super) is_gap_spanned: bool,
    /// The row's copies differ in the value, or a part of it is a page of zeros.
    pub(super) is_suspect: bool,
    /// Another file has another row at this revision.
    pub(super) is_disputed: bool,
}

pub(super) struct FoundRow<'a> {
    pub(super) key: &'a [u8],
    pub(super) value: &'a [u8],
    pub(super) row: Row<'a>,
    pub(super) leaf: LeafAt,
    pub(super) element: u16,
    pub(super) signs: RowSigns,
}

struct OpenLeaf {
    at: LeafAt,
    page: LoosePage,
    element: usize,
    is_in_tree: bool,
}

pub(super) struct RowMerge<'a, 's> {
    files: &'a [FilePages<'s>],
    coverage: &'a Coverage,
    /// By their first rows, the earliest last.
    waiting: Vec<&'a Leaf>,
    /// The open leaves, ordered by their next rows.
    open: BTreeMap<(Revision, LeafAt), OpenLeaf>,
    open_bytes: usize,
    /// The leaves that have the row that was returned last.
    holders: Vec<OpenLeaf>,
}

impl<'a, 's> RowMerge<'a, 's> {
    pub(super) fn new(files: &'a [FilePages<'s>], coverage: &'a Coverage) -> RowMerge<'a, 's> {
        let mut waiting: Vec<&Leaf> = files.iter().flat_map(|file| &file.leaves).collect();
        waiting.sort_unstable_by_key(|leaf| std::cmp::Reverse((leaf.first, leaf.at)));
        RowMerge { files, coverage, waiting, open: BTreeMap::new(), open_bytes: 0, holders: Vec::new() }
    }

    /// The next row, and whether one leaf has rows on both sides of the gap before it.
    pub(super) fn peek(&mut self) -> Option<(Revision, bool)> {
        self.advance_holders();
        let open = self.open.keys().next().map(|(revision, _)| *revision);
        let next = open.into_iter().chain(self.waiting.last().map(|leaf| leaf.first)).min()?;
        Some((next, open.is_some()))
    }

    /// The next row, if it is not above this revision.
    pub(super) fn next_until(&mut self, last: i64) -> Result<Option<FoundRow<'_>>, Damage> {
        let (revision, is_gap_spanned) = loop {
            let Some(next) = self.peek().filter(|(next, _)| next.main <= last) else { return Ok(None) };
            self.collect_holders(next.0)?;
            if !self.holders.is_empty() {
                break next;
            }
        };
        let is_doubted = |leaf: &OpenLeaf| leaf.page.touches_zero_page(leaf.element);
        let best = self.holders.iter().max_by_key(|leaf| (!is_doubted(leaf), leaf.is_in_tree));
        let read = best.and_then(|best| Some((best, best.page.record(best.element)?)));
        let parsed =
            read.and_then(|(best, (key, value))| Some((best, key, value, Row::parse(key, value).ok()?)));
        let Some((best, key, value, row)) = parsed.filter(|(.., row)| row.revision == revision) else {
            return Err(Damage::new(Location::File, "it has changed while it was read"));
        };
        let mut signs = RowSigns {
            is_in_tree: self.holders.iter().any(|leaf| leaf.is_in_tree),
            is_compacted: !self.open.is_empty(),
            is_gap_spanned,
            is_suspect: is_doubted(best),
            is_disputed: false,
        };
        for other in self.holders.iter().filter(|other| other.at != best.at && !is_doubted(other)) {
            let Some((_, copy)) = other.page.record(other.element).filter(|(_, copy)| *copy != value) else {
                continue;
            };
            // A free page of a restored file can have rows that the old cluster wrote while it sent the snapshot.
            signs.is_suspect |= copy.len() == value.len() || !best.is_in_tree;
            signs.is_disputed |= other.at.file != best.at.file;
        }
        Ok(Some(FoundRow { key, value, row, leaf: best.at, element: best.element as u16, signs }))
    }

    fn collect_holders(&mut self, revision: Revision) -> Result<(), Damage> {
        while let Some(next) = self.open.first_entry().filter(|next| next.key().0 == revision) {
            self.holders.push(next.remove());
        }
        while let Some(leaf) = self.waiting.pop_if(|leaf| leaf.first == revision) {
            let is_in_tree = self.coverage.leaves.contains(&leaf.at);
            if is_in_tree || self.open_bytes < MAX_OPEN_BYTES {
                let page = self.files[usize::from(leaf.at.file)].read_leaf(leaf.at)?;
                self.open_bytes += page.memory_bytes();
                self.holders.push(OpenLeaf { at: leaf.at, page, element: 0, is_in_tree });
            }
        }
        Ok(())
    }

    fn advance_holders(&mut self) {
        for mut leaf in self.holders.drain(..) {
            leaf.element += 1;
            match leaf.page.record(leaf.element).and_then(|(key, _)| parse_row_key(key)) {
                Some(next) => drop(self.open.insert((next, leaf.at), leaf)),
                None => self.open_bytes -= leaf.page.memory_bytes(),
            }
        }
    }
}
