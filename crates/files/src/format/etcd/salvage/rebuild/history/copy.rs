//! Revisions for which the pages are all there is: their rows, and the gaps between them.

use super::super::keys::Change;
use super::super::rows::RowSigns;
use super::{History, Requests};
use crate::format::etcd::revision::{Revision, RowChange};
use crate::format::etcd::salvage::log::{list_writes, read_request};
use crate::format::etcd::salvage::pages::{RevisionSpan, after, first_above};
use crate::format::source::Damage;

impl History<'_, '_> {
    pub(super) fn copy_rows(&mut self, last: i64, requests: Requests) -> Result<(), Damage> {
        let first = self.found.revision + 1;
        self.found.keys.ceiling = self.ceiling;
        if requests == Requests::Lost && first <= last.min(self.floor) {
            self.found.keys.add_unseen(first, last.min(self.floor));
        }
        while let Some(row) = self.rows.returned.pop_front_if(|row| row.revision.main <= last) {
            self.reach_row(row.revision, row.signs.unwrap_or_default(), requests);
            self.add_change(row, false);
        }
        while let Some(found) = self.rows.merge.next_until(last)? {
            let (revision, signs) = (found.row.revision, found.signs);
            self.rows.disputed += u64::from(signs.is_disputed);
            let (key, is_special) = match found.row.change {
                RowChange::Put(put) => (put.key, put.lease != 0),
                RowChange::Delete(key) => (key, false),
                RowChange::Bump => {
                    // The revisions before it never existed, but a hole may have had the last ones that did.
                    let coverage = self.coverage;
                    let holes = coverage.list_holes(RevisionSpan { low: self.next_row, high: revision });
                    for hole in holes.filter(|_| !signs.is_gap_spanned) {
                        self.add_gap(hole, requests);
                    }
                    (self.next_row, self.found.revision) = (first_above(revision.main), revision.main);
                    continue;
                }
            };
            let is_old = revision.main <= self.floor;
            let is_garbage =
                is_old && !signs.is_in_tree && (signs.is_compacted || !self.coverage.is_in_hole(revision));
            let is_unsure = signs.is_compacted || signs.is_suspect || is_old && !signs.is_in_tree;
            let is_followed = !is_garbage && (is_unsure || is_special)
                || self.evidence.survey.names(key)
                || self.found.keys.get(key).is_some();
            let change = is_followed.then(|| Change::from_row(&found)).flatten();
            self.reach_row(revision, signs, requests);
            change.into_iter().for_each(|change| self.add_change(change, false));
        }
        if self.found.revision < last {
            self.reach_row(first_above(last), RowSigns::default(), requests);
            (self.next_row, self.found.revision) = (first_above(last), last);
        } else if self.next_row.sub > 0 {
            // A replay goes on from here, and would not notice that the end of this revision is lost.
            let (later, end) = (self.rows.peek(), first_above(self.next_row.main));
            if self.is_cut(later) && !self.is_one_put(self.next_row.main)? {
                self.add_gap(RevisionSpan { low: self.next_row, high: end }, requests);
            }
            self.next_row = end;
        }
        Ok(())
    }

    fn reach_row(&mut self, revision: Revision, signs: RowSigns, requests: Requests) {
        let next = self.next_row;
        let has_ended =
            next.sub > 0 && revision.main > next.main && !self.is_cut(Some((revision, signs.is_gap_spanned)));
        let (low, border) = (if has_ended { first_above(next.main) } else { next }, first_above(self.floor));
        if low < revision {
            let coverage = self.coverage;
            for hole in coverage
                .list_holes(RevisionSpan { low, high: revision.min(border) })
                .filter(|_| !signs.is_gap_spanned)
            {
                self.add_gap(hole, requests);
            }
            if revision > border {
                self.pass_floor();
                self.add_gap(RevisionSpan { low: low.max(border), high: revision }, requests);
            }
        }
        (self.next_row, self.found.revision) = (after(revision), revision.main);
    }

    /// Whether the revision of the last row may go on in a lost leaf. `later` is as `RowMerge::peek` gives it.
    fn is_cut(&self, later: Option<(Revision, bool)>) -> bool {
        let (next, coverage) = (self.next_row, self.coverage);
        let end = first_above(next.main);
        let is_last = later.is_none() && coverage.is_whole;
        if is_last || later.is_some_and(|(_, is_gap_spanned)| is_gap_spanned) || !coverage.is_in_hole(next) {
            return false;
        }
        // Without their branch, any two leaves may have had a third between them. To say so would put most keys in doubt.
        later.is_none_or(|(row, _)| row > end) || coverage.lost_rows.range(next..end).next().is_some()
    }

    /// Whether the log shows that this revision has no other row.
    fn is_one_put(&self, revision: i64) -> Result<bool, Damage> {
        let anchors = &self.evidence.anchors;
        let Ok(at) = anchors.binary_search_by_key(&revision, |anchor| anchor.revision) else {
            return Ok(false);
        };
        let [entry] = self.evidence.log.between(anchors[at].index - 1, anchors[at].index) else {
            return Ok(false);
        };
        Ok(list_writes(&read_request(entry)?).len() == 1)
    }

    fn add_gap(&mut self, RevisionSpan { low, high }: RevisionSpan, requests: Requests) {
        let (first, last) = (low.main.max(2), high.main - i64::from(high.sub == 0));
        if first > last || low >= high {
            return;
        }
        let found = &mut self.found;
        if last > self.floor {
            found.last_incomplete = last;
        }
        if requests == Requests::Known {
            return;
        }
        found.keys.add_unseen(first, last);
        found.keys.last_missing = last;
        found.missing.push((first, last));
    }
}
