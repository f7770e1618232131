//! Goes through all revisions once. Between two anchors the log is replayed; elsewhere the pages are all there is. Each revision
//! that neither has is a stated loss.

mod copy;
mod states;

use super::Evidence;
use super::anchors::Anchor;
use super::keys::{Change, KeyState, KeyTable};
use super::replay::{Replay, RowQueue, Stretch};
use super::rows::RowMerge;
use super::settings::Settings;
use super::trees::{Coverage, Span, after, first_above};
use crate::facts::{KeyDoubt, MissingSpan};
use crate::format::etcd::revision::Revision;
use crate::format::etcd::salvage::log::{Write, list_writes, read_request};
use crate::format::source::Damage;
use std::collections::{BTreeMap, HashMap, VecDeque};

/// Signs that the believed tree has pages from before its compaction.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Mixture {
    #[default]
    None,
    /// It has rows that a compaction removes. A restore with raised revisions leaves such rows too.
    Possible,
    Certain,
}

/// What a walk through the revisions has found.
#[derive(Default)]
pub(super) struct Findings {
    pub(super) keys: KeyTable,
    pub(super) revision: i64,
    /// Of the last entry that is applied.
    pub(super) index: u64,
    /// Rows that are written although the believed tree, or above the floor any page, does not have them like this.
    pub(super) added: BTreeMap<Revision, Change>,
    /// The rows of these keys are left out, up to this revision.
    pub(super) erased: HashMap<Vec<u8>, Revision>,
    pub(super) missing: Vec<MissingSpan>,
    /// The last revision above the floor whose rows are not all known.
    pub(super) last_incomplete: i64,
    /// Why writes after the last revision may be missing.
    pub(super) open_end: Option<String>,
    /// The first revision at which the log contradicts rows that are all there.
    pub(super) contradiction: Option<i64>,
    pub(super) mixture: Mixture,
    /// Index and revision of the first write that is proven by the log, and that the believed tree lacks or has otherwise.
    pub(super) first_unstored: Option<(u64, i64)>,
    /// Index and revision of the last write of the log that the believed tree has.
    pub(super) last_stored: Option<(u64, i64)>,
    pub(super) replayed_rows: u64,
    pub(super) disputed_rows: u64,
}

/// Whether the requests of the revisions that are copied are known.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Requests {
    Known,
    Lost,
}

pub(super) struct History<'e, 's> {
    evidence: &'e Evidence<'s>,
    coverage: &'e Coverage,
    rows: RowQueue<'e, 's>,
    settings: Settings<'e>,
    found: Findings,
    floor: i64,
    /// As that of the keys, which is 0 as long as every request since the first is replayed.
    ceiling: i64,
    /// The lowest row that can follow. It is within a revision until that one is known to have ended.
    next_row: Revision,
    is_above_floor: bool,
    seen_after: u64,
    /// Whether a log without damage has ended. Rows of free pages that follow may be of the cluster before a restore.
    is_after_log: bool,
    /// So that every key that is older than a loss can be named.
    follows_all_keys: bool,
}

impl<'e, 's> History<'e, 's> {
    pub(super) fn new(
        evidence: &'e Evidence<'s>,
        coverage: &'e Coverage,
        (floor, ceiling): (i64, i64),
        follows_all_keys: bool,
    ) -> History<'e, 's> {
        let merge = RowMerge::new(&evidence.files, coverage);
        History {
            evidence,
            coverage,
            rows: RowQueue { merge, returned: VecDeque::new(), disputed: 0 },
            settings: Settings::new(&evidence.stored, &evidence.survey, &evidence.log),
            found: Findings { keys: KeyTable::new(floor, ceiling), revision: 1, ..Findings::default() },
            floor,
            ceiling,
            next_row: first_above(1),
            is_above_floor: false,
            seen_after: 0,
            is_after_log: false,
            follows_all_keys,
        }
    }

    /// `stored` is where a whole database says that it is.
    pub(super) fn run(mut self, stored: Option<Anchor>) -> Result<(Findings, Settings<'e>), Damage> {
        let log = &self.evidence.log;
        let mut last = log.begins_empty.then_some(Anchor { index: 0, revision: 1 });
        if last.is_some() {
            self.found.keys.ceiling = 0;
        }
        for anchor in &self.evidence.anchors {
            if last.is_none_or(|last| anchor.can_follow(last)) {
                self.advance(last, *anchor)?;
                last = Some(*anchor);
            }
        }
        if let Some(stored) = stored.filter(|stored| last.is_none_or(|last| stored.can_follow(last)))
            && !self.is_stale(last, stored)?
        {
            self.advance(last, stored)?;
            last = Some(stored);
        }
        self.replay_end(last)?;
        self.found.disputed_rows = self.rows.disputed;
        Ok((self.found, self.settings))
    }

    fn replay(&mut self, from: Anchor, index: u64, revision: Option<i64>) -> Result<Stretch, Damage> {
        if from.revision >= self.floor {
            self.pass_floor();
        }
        let (keys, settings, rows) = (&mut self.found.keys, &mut self.settings, &mut self.rows);
        Replay { evidence: self.evidence, keys, settings, rows, seen_after: self.seen_after }
            .run(from, index, revision)
    }

    /// The last leaf can be older than the index that the database stores.
    fn is_stale(&mut self, last: Option<Anchor>, stored: Anchor) -> Result<bool, Damage> {
        let Some(last) = last.filter(|last| self.evidence.log.is_unbroken(last.index, stored.index)) else {
            return Ok(false);
        };
        let settings = self.settings.clone();
        let tried = self.replay(last, stored.index, Some(stored.revision))?;
        self.settings = settings;
        self.rows.give_back(tried.found);
        Ok(tried.revision > stored.revision)
    }

    fn advance(&mut self, from: Option<Anchor>, to: Anchor) -> Result<(), Damage> {
        let Some(from) = from.filter(|from| self.evidence.log.is_unbroken(from.index, to.index)) else {
            self.pass_entries(to)?;
            self.seen_after = to.index;
            return self.copy_rows(to.revision, Requests::Lost).map(drop);
        };
        let stretch = self.replay(from, to.index, Some(to.revision))?;
        if !stretch.has_failed && stretch.revision == to.revision {
            let guess = stretch.first_guess.filter(|_| !stretch.is_proven_by_count());
            return self.accept(stretch, guess, to.index);
        }
        self.rows.give_back(stretch.found);
        self.seen_after = to.index;
        let is_complete = self.copy_rows(to.revision, Requests::Known)?;
        if is_complete && from.revision >= self.floor {
            self.found.contradiction.get_or_insert(from.revision + 1);
        }
        self.doubt_requests(from, to.index, to.revision, KeyDoubt::UnclearRequest)
    }

    /// Leases and users change also where the keys cannot be followed.
    fn pass_entries(&mut self, to: Anchor) -> Result<(), Damage> {
        for entry in self.evidence.log.between(self.found.index, to.index) {
            let request = read_request(entry)?;
            self.settings.move_before(entry.index);
            if self.evidence.anchors.binary_search_by_key(&entry.index, |anchor| anchor.index).is_ok() {
                self.settings.confirm_write(&request);
            }
            self.settings.apply(entry, &request, true, Some(to.revision))?;
        }
        self.found.index = to.index;
        Ok(())
    }

    fn replay_end(&mut self, last: Option<Anchor>) -> Result<(), Damage> {
        let (evidence, log) = (self.evidence, &self.evidence.log);
        let mut open_end = log.open_end.map(str::to_owned);
        let mut applied = evidence.newest_index();
        match last {
            Some(last) => {
                applied = log.find_run_end(last.index);
                let stretch = self.replay(last, applied, None)?;
                if stretch.has_failed {
                    self.rows.give_back(stretch.found);
                    applied = last.index;
                    open_end =
                        Some(format!("the log contradicts the database after revision {}", last.revision));
                } else {
                    let guess = stretch.first_guess;
                    self.accept(stretch, guess, applied)?;
                    if applied < log.last_index().max(log.commit).max(evidence.newest_index()) {
                        open_end = Some(format!("entry {} of the write-ahead log is lost", applied + 1));
                    }
                }
            }
            None => {
                self.pass_entries(Anchor { index: applied, revision: self.floor })?;
                open_end = Some("no row of the database shows at which revision the log begins".to_owned());
            }
        }
        let replayed = self.found.revision;
        // The rest of the last revision may have been on the next leaf, and half of a transaction is no state.
        let last_row = evidence
            .files
            .iter()
            .flat_map(|file| &file.leaves)
            .map(|leaf| leaf.last)
            .max()
            .unwrap_or_default();
        let next_row = self.coverage.lost_rows.range(after(last_row)..).next();
        let is_ended = self.coverage.is_whole || next_row == Some(&first_above(last_row.main));
        self.is_after_log = !log.entries.is_empty()
            && log.open_end.is_none()
            && applied >= log.last_index().max(evidence.newest_index());
        self.copy_rows((last_row.main - i64::from(!is_ended)).max(self.floor), Requests::Lost)?;
        self.pass_floor();
        let left_out = self.rows.take_until(i64::MAX)?;
        left_out
            .iter()
            .for_each(|row| self.doubt_key(&row.key, (row.revision, row.revision), KeyDoubt::LaterWrite));
        let named = self.coverage.lost_rows.last().map_or(0, |row| row.main);
        if self.found.revision > replayed || named.max(last_row.main) > self.found.revision {
            open_end.get_or_insert_with(|| "the write-ahead log ends before the database".to_owned());
        }
        let later = Anchor {
            index: applied.max(evidence.newest_index() * u64::from(last.is_none())),
            revision: replayed,
        };
        self.doubt_requests(later, u64::MAX, i64::MAX, KeyDoubt::LaterWrite)?;
        self.found.index = applied.max(evidence.newest_index());
        self.found.open_end = open_end;
        Ok(())
    }

    /// `guess` is the state before the first guess that is not proven.
    fn accept(&mut self, stretch: Stretch, guess: Option<Anchor>, index: u64) -> Result<(), Damage> {
        let sure_until = guess.map_or(u64::MAX, |guess| guess.index);
        let proven_until = stretch.first_guess.map_or(u64::MAX, |guess| guess.index);
        let mut unsure = Vec::new();
        for (index, change) in stretch.changes {
            let is_stored = change.signs.is_some_and(|signs| signs.is_in_tree);
            if !is_stored && index <= proven_until && change.revision.main > self.evidence.stored_compaction()
            {
                self.found.first_unstored.get_or_insert((index, change.revision.main));
            }
            if is_stored && index <= proven_until {
                self.found.last_stored = Some((index, change.revision.main));
            }
            self.next_row = first_above(change.revision.main);
            if index > sure_until && change.signs.is_none() {
                unsure.push(change.key.clone());
                // After this write, the compaction would have removed the row that the tree has.
                let is_in_tree = |state: &KeyState| state.is_settled && change.revision.main <= self.floor;
                if let Some(state) = self.found.keys.get(&change.key).copied().filter(is_in_tree) {
                    self.found.keys.set(&change.key, Some(KeyState { keeps_doubt: true, ..state }));
                    continue;
                }
            }
            self.add_change(change, index <= proven_until);
        }
        (self.found.revision, self.found.index) = (stretch.revision, index);
        let Some(guess) = guess else { return Ok(()) };
        self.seen_after = index;
        let span = (first_above(guess.revision), first_above(stretch.revision));
        unsure.iter().for_each(|key| self.doubt_key(key, span, KeyDoubt::UnclearRequest));
        self.doubt_requests(guess, index, stretch.revision, KeyDoubt::UnclearRequest)
    }

    /// The keys that these entries may write get a doubt, unless a page has their row of the last revision.
    fn doubt_requests(
        &mut self,
        from: Anchor,
        index: u64,
        revision: i64,
        doubt: KeyDoubt,
    ) -> Result<(), Damage> {
        let span = (first_above(from.revision), first_above(revision.min(self.found.revision)));
        if doubt == KeyDoubt::UnclearRequest {
            self.found.keys.add_unclear(from.revision + 1, revision);
            self.found.index = index;
        }
        for entry in self.evidence.log.between(from.index, index) {
            for write in list_writes(&read_request(entry)?) {
                let keys = &self.found.keys;
                let alive = |(key, state): (&[u8], &KeyState)| state.stored.map(|_| key.to_vec());
                let named: Vec<Vec<u8>> = match write {
                    Write::Put(put) => vec![put.key.clone()],
                    Write::Delete(span) => keys.in_span(span).filter_map(alive).collect(),
                    Write::Revoke(lease) => keys.with_lease(lease).filter_map(alive).collect(),
                };
                for key in named {
                    let state = self.found.keys.get(&key);
                    if !state.is_some_and(|state| state.is_on_page && state.revision.main >= revision) {
                        self.doubt_key(&key, span, doubt);
                    }
                }
            }
        }
        Ok(())
    }

    /// `span` has the revisions at which it may have changed.
    fn doubt_key(&mut self, key: &[u8], span: Span, doubt: KeyDoubt) {
        let mut state = self.found.keys.get(key).copied().unwrap_or_default();
        state.doubt = state.doubt.filter(|known| *known == KeyDoubt::ChangedBytes).or(Some(doubt));
        state.is_doubt_in_hole |= self.coverage.list_holes(span).next().is_some();
        self.found.keys.set(key, Some(state));
    }
}
