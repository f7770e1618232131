//! The rows of all pages in the order of their revisions, and the gaps between them. A row never changes, so any copy of it is true.

use super::super::pages::{FilePages, RevisionSpan, after, first_above};
use super::keys::Value;
use super::trees::{Cover, Covers};
use crate::format::etcd::{Revision, Row, RowChange};
use crate::format::source::{Damage, Location};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

pub(super) struct PageRow {
    pub(super) revision: Revision,
    /// Empty for a row that only raises the revision.
    pub(super) key: Vec<u8>,
    /// `None` for a deletion.
    pub(super) value: Option<Value>,
    pub(super) alive_until: i64,
    pub(super) is_in_tree: bool,
    /// A compaction has removed it, so a later write has replaced or deleted it.
    pub(super) is_removed: bool,
    /// The row's copies differ, or a part of it is a page of zeros.
    pub(super) is_suspect: bool,
    copies: usize,
    has_zero_page: bool,
    overflows: bool,
}

pub(super) struct PageRows<'a, 's> {
    files: &'a [FilePages<'s>],
    covers: &'a Covers,
    unread: &'a [Cover],
    pending: BTreeMap<Revision, PageRow>,
    /// Later rows may be of the last commits. Unless the log or a second copy has them, a power cut can have torn their values.
    pub(super) logged_until: i64,
}

impl<'a, 's> PageRows<'a, 's> {
    pub(super) fn new(files: &'a [FilePages<'s>], covers: &'a Covers) -> PageRows<'a, 's> {
        PageRows { files, covers, unread: &covers.leaves, pending: BTreeMap::new(), logged_until: i64::MAX }
    }

    /// The next row, if it is not above this revision.
    pub(super) fn next_until(&mut self, last: i64) -> Result<Option<PageRow>, Damage> {
        while let Some((cover, rest)) = self.unread.split_first()
            && self.pending.first_key_value().is_none_or(|(next, _)| cover.span.low <= *next)
        {
            self.unread = rest;
            self.read_leaf(cover)?;
        }
        let row = self.pending.first_entry().filter(|next| next.key().main <= last).map(|next| next.remove());
        Ok(row.map(|row| PageRow {
            is_removed: self.covers.count_spans(row.revision) > row.copies,
            is_suspect: row.is_suspect
                || row.overflows && row.copies == 1 && row.revision.main > self.logged_until,
            ..row
        }))
    }

    pub(super) fn take_until(&mut self, last: i64) -> Result<Vec<PageRow>, Damage> {
        std::iter::from_fn(|| self.next_until(last).transpose()).collect()
    }

    /// The rows of one revision, without passing any.
    pub(super) fn peek_at(&mut self, main: i64) -> Result<impl Iterator<Item = &PageRow>, Damage> {
        while let Some(cover) = self.unread.first().filter(|cover| cover.span.low.main <= main) {
            self.unread = &self.unread[1..];
            self.read_leaf(cover)?;
        }
        Ok(self.pending.range(first_above(main - 1)..first_above(main)).map(|(_, row)| row))
    }

    fn read_leaf(&mut self, cover: &Cover) -> Result<(), Damage> {
        let page = self.files[usize::from(cover.at.file)].read_leaf(cover.at)?;
        for element in 0..page.count() {
            let row = page.record(element).and_then(|(key, value)| Row::parse(key, value).ok());
            let row = row.ok_or_else(|| Damage::new(Location::File, "it has changed while it was read"))?;
            let (key, value) = match &row.change {
                RowChange::Put(put) => (put.key, Some(Value::of_row(put))),
                RowChange::Delete(key) => (*key, None),
                RowChange::Bump => (&[][..], None),
            };
            let has_zero_page = page.touches_zero_page(element);
            let copy = PageRow {
                revision: row.revision,
                key: key.to_vec(),
                value,
                alive_until: cover.alive_until,
                is_in_tree: cover.is_in_tree,
                is_removed: false,
                is_suspect: has_zero_page,
                copies: 1,
                has_zero_page,
                overflows: page.overflows(element),
            };
            match self.pending.entry(row.revision) {
                Entry::Vacant(place) => drop(place.insert(copy)),
                Entry::Occupied(mut known) => known.get_mut().add_copy(copy),
            }
        }
        Ok(())
    }
}

impl PageRow {
    fn add_copy(&mut self, mut other: PageRow) {
        if (other.has_zero_page, !other.is_in_tree) < (self.has_zero_page, !self.is_in_tree) {
            std::mem::swap(self, &mut other);
        }
        // A free page of a restored file can have other rows, which the old cluster wrote while it sent the snapshot.
        let is_other_write = self.is_in_tree && !other.is_in_tree && self.key != other.key;
        let differs = (&self.key, self.value) != (&other.key, other.value) || other.is_suspect;
        self.is_suspect |= differs && !other.has_zero_page && !is_other_write;
        self.alive_until = self.alive_until.max(other.alive_until);
        self.is_in_tree |= other.is_in_tree;
        self.copies += other.copies;
    }
}

/// Finds the gaps between rows. Until a compaction, each revision has rows, numbered from 0.
pub(super) struct Gaps<'a> {
    covers: &'a Covers,
    next: Revision,
    /// Whether the last row looks like a part of a transaction or of the deletion of a range.
    may_be_part: bool,
}

impl<'a> Gaps<'a> {
    pub(super) fn after_revision(covers: &'a Covers, revision: i64) -> Gaps<'a> {
        Gaps { covers, next: first_above(revision), may_be_part: false }
    }

    pub(super) fn pass(&mut self, row: &PageRow) -> Option<RevisionSpan> {
        let gap = self.find_before(row.revision);
        (self.next, self.may_be_part) = (after(row.revision), row.revision.sub > 0 || row.value.is_none());
        gap
    }

    /// No row says that it is the last of its revision, so a lost leaf can have the rest.
    pub(super) fn find_before(&self, row: Revision) -> Option<RevisionSpan> {
        let end = if self.next.sub == 0 { self.next } else { first_above(self.next.main) };
        let may_go_on = || {
            self.covers.list_holes(RevisionSpan { low: self.next, high: end }).next().is_some()
                && (self.may_be_part || row > end || self.covers.named.range(self.next..end).next().is_some())
        };
        let low = if row < end || may_go_on() { self.next } else { end };
        (low < row).then_some(RevisionSpan { low, high: row })
    }
}
