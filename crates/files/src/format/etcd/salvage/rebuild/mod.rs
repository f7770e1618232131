//! Rebuilds the most likely store. It may guess, and it judges nothing: the checker in `proof` does that.

mod anchors;
mod trees;
mod earlier_life;
mod rows;
mod keys;
mod settings;
mod requests;
mod replay;
mod history;
mod log_alone;
mod outcome;
mod write;
mod disputed;

pub(super) use anchors::LogSurvey;
pub use disputed::find_disputed_write;
pub(super) use outcome::Outcome;

use super::log::{JoinedLog, SideRequests, Tie, list_puts, read_request};
use super::pages::{BucketList, FilePages};
use super::proof::trees::Covers;
use super::{EtcdSalvageError, Remains};
use crate::format::bbolt::loose::BucketPlace;
use crate::format::etcd::{Row, RowChange, SnapFile};
use crate::format::source::{Damage, Location};
use earlier_life::{find_stored_state, forget_earlier_life};
use history::{History, ReplayBounds};
use keys::ValueAt;
use outcome::conclude;
use settings::StoredSettings;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use trees::Coverage;

/// Each costs a walk through all rows.
const MAX_FLOORS: usize = 3;
/// So many rows of one revision may differ between members before they are taken for different histories.
const MAX_DISPUTED_ROWS: u64 = 8;

/// The remains without what seems to be of an earlier life, and what was derived from them.
pub(super) struct Evidence<'s> {
    files: Vec<FilePages<'s>>,
    covers: Covers,
    pub(super) log: JoinedLog<'s>,
    requests: SideRequests,
    survey: LogSurvey,
    pub(super) anchors: Vec<Tie>,
    stored: StoredSettings,
}

impl<'s> Evidence<'s> {
    pub(super) fn gather(
        remains: &Remains<'s>,
        mut survey: LogSurvey,
        snap: Option<&SnapFile>,
    ) -> Result<Evidence<'s>, Damage> {
        let (mut files, log, requests) =
            (remains.files.clone(), remains.log.clone(), remains.requests.clone());
        let stored = files.iter().filter_map(find_stored_state).max_by_key(|stored| stored.index);
        let anchors = survey.take_anchors(stored.filter(|_| !log.begins_empty));
        for (file, database) in files.iter_mut().zip(&remains.databases) {
            forget_earlier_life(file, &log, &anchors, *database);
        }
        let mut stored = StoredSettings::read(&files, &log, snap, std::mem::take(&mut survey.leases));
        if !anchors.is_empty()
            && let Some(index) = super::access::find_entry_before_first_user(&log, &requests.access_changes)?
        {
            stored.begin_without_users(index);
        }
        let covers = Covers::find(remains, &anchors, i64::MAX);
        Ok(Evidence { files, covers, log, requests, survey, anchors, stored })
    }

    pub(super) fn forget_entries_after(&mut self, index: u64) {
        self.log.entries.retain(|entry| entry.index <= index);
    }

    /// It believes the trees that have seen the compaction `floor`.
    pub(super) fn rebuild(&self, floor: i64) -> Result<Outcome, EtcdSalvageError> {
        let mut outcome = self.walk(floor, false)?;
        if outcome.guessed_keys > 0 && outcome.has_authentication() {
            outcome = std::cmp::min_by_key(outcome, self.walk(floor, true)?, |outcome| {
                (Reverse(outcome.revision), outcome.guessed_keys)
            });
        }
        let has_state = self.log.begins_empty && self.log.is_unbroken(0, self.log.last_index())
            || outcome.coverage.is_whole
                && self.newest_lists().any(|list| matches!(list.rows, BucketPlace::Inline(_)));
        if has_state || self.files.iter().any(|file| file.rows > 0) || !outcome.added.is_empty() {
            return Ok(outcome);
        }
        let (found, settings) = log_alone::assume_success(self)?;
        Some(conclude(self, found, settings))
            .filter(|outcome| !outcome.added.is_empty())
            .ok_or(EtcdSalvageError::Nothing)
    }

    pub(super) fn find_last_row(&self) -> i64 {
        self.files.iter().filter_map(FilePages::find_last_row).max().map_or(1, |row| row.main)
    }

    fn newest_lists(&self) -> impl Iterator<Item = &BucketList> {
        self.files.iter().filter_map(|file| file.lists.first())
    }

    /// The last entry that a database has applied.
    fn newest_index(&self) -> u64 {
        self.newest_lists().map(BucketList::applied).max().unwrap_or(0)
    }

    fn finished_compaction(&self) -> i64 {
        self.newest_lists().map(BucketList::finished).max().unwrap_or(0)
    }

    /// The last one that a database has begun.
    fn stored_compaction(&self) -> i64 {
        let scheduled = self.newest_lists().filter_map(|list| list.meta.scheduled_compaction).max();
        scheduled.unwrap_or(0).max(self.finished_compaction())
    }

    /// The last one that a page can have seen.
    fn last_compaction(&self) -> i64 {
        self.survey.last_compaction.max(self.stored_compaction())
    }

    /// The last compaction that a tree seems to have seen.
    pub(super) fn find_date(&self) -> i64 {
        self.covers.leaves.iter().map(|cover| cover.alive_until).max().unwrap_or(0)
    }

    /// The compactions that the trees can have seen, the last one first.
    pub(super) fn list_floors(&self) -> Vec<i64> {
        let dates = self.covers.leaves.iter().map(|cover| cover.alive_until);
        let listed = self.files.iter().flat_map(|file| &file.lists).map(BucketList::finished);
        let floors: BTreeSet<i64> = dates.chain(listed).collect();
        floors.into_iter().rev().filter(|floor| *floor > 0).take(MAX_FLOORS).chain([0]).collect()
    }

    /// `is_server_strict` is a guess: whether the server denies the transactions that older ones let through.
    fn walk(&self, floor: i64, is_server_strict: bool) -> Result<Outcome, EtcdSalvageError> {
        let coverage = Coverage::find(&self.files, &self.covers, floor);
        let is_of_one_time = self.finished_compaction() <= floor && !coverage.has_hole_up_to(floor);
        let ceiling = if is_of_one_time || floor == 0 { floor } else { self.last_compaction() };
        let stored = Tie { index: self.newest_index(), revision: self.find_last_row().max(floor) };
        let stored = (coverage.is_whole && stored.index > 0).then_some(stored);
        let (found, settings) =
            History::new(self, &coverage, ReplayBounds { floor, ceiling }, is_server_strict).run(stored)?;
        if found.disputed_rows > MAX_DISPUTED_ROWS {
            return Err(EtcdSalvageError::OtherHistory);
        }
        let outcome = conclude(self, found, settings);
        Ok(Outcome { coverage, ..outcome })
    }

    /// Whether the row has the value of the request, but for overflow pages that were not written.
    fn is_torn(&self, row: ValueAt, request: ValueAt) -> Result<bool, Damage> {
        let ValueAt::Row { leaf, element } = row else { return Ok(false) };
        let page = self.files[usize::from(leaf.file)].read_leaf(leaf)?;
        Ok(match page.record(element.into()).map(|(key, value)| Row::parse(key, value)) {
            Some(Ok(Row { change: RowChange::Put(put), .. })) => {
                page.is_torn(put.value, &self.read_value(request)?)
            }
            _ => false,
        })
    }

    fn read_value(&self, at: ValueAt) -> Result<Vec<u8>, Damage> {
        let value = match at {
            ValueAt::Row { leaf, element } => {
                let page = self.files[usize::from(leaf.file)].read_leaf(leaf)?;
                match page.record(element.into()).map(|(key, value)| Row::parse(key, value)) {
                    Some(Ok(Row { change: RowChange::Put(put), .. })) => Some(put.value.to_vec()),
                    _ => None,
                }
            }
            ValueAt::Request { index, put } => match self.log.between(index - 1, index) {
                [entry] => list_puts(&read_request(entry)?).nth(put as usize).map(|put| put.value.clone()),
                _ => None,
            },
        };
        value.ok_or_else(|| Damage::new(Location::File, "it has changed while it was read"))
    }
}
