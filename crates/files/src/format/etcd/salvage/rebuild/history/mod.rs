//! Goes through all revisions once. Between two anchors the log is replayed; elsewhere the pages are all there is.

mod copy;
mod states;

use super::Evidence;
use super::keys::{Change, KeyState, KeyTable};
use super::replay::{Replay, RowQueue, Stretch};
use super::rows::RowMerge;
use super::settings::Settings;
use super::trees::Coverage;
use crate::facts::KeyDoubt;
use crate::format::etcd::revision::Revision;
use crate::format::etcd::salvage::log::{Tie, Write, list_writes, read_request};
use crate::format::etcd::salvage::pages::{RevisionSpan, after, first_above};
use crate::format::source::Damage;
use std::collections::{BTreeMap, HashMap, VecDeque};

/// What a walk through the revisions has found.
#[derive(Default)]
pub(super) struct Findings {
    pub(super) keys: KeyTable,
    pub(super) revision: i64,
    /// The index of the last entry that the log or a database has applied.
    pub(super) index: u64,
    /// The index of the last entry that was replayed.
    pub(super) applied: u64,
    /// Rows that are written although the believed tree, or above the floor any page, does not have them like this.
    pub(super) added: BTreeMap<Revision, Change>,
    /// The rows of these keys are left out, up to this revision.
    pub(super) erased: HashMap<Vec<u8>, Revision>,
    /// The first and the last revision of each run that neither pages nor log have.
    pub(super) missing: Vec<(i64, i64)>,
    /// The last revision above the floor whose rows are not all known.
    pub(super) last_incomplete: i64,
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

/// The revisions with which the `KeyTable` of a history begins.
#[derive(Clone, Copy)]
pub(super) struct ReplayBounds {
    pub(super) floor: i64,
    pub(super) ceiling: i64,
}

pub(super) struct History<'e, 's> {
    evidence: &'e Evidence<'s>,
    coverage: &'e Coverage,
    rows: RowQueue<'e, 's>,
    settings: Settings<'e>,
    found: Findings,
    floor: i64,
    /// Equals the ceiling of the key table, which is 0 as long as every request since the first is replayed.
    ceiling: i64,
    /// The lowest row that can follow. It is within a revision until that one is known to have ended.
    next_row: Revision,
    is_above_floor: bool,
    seen_after: u64,
    is_server_strict: bool,
}

impl<'e, 's> History<'e, 's> {
    pub(super) fn new(
        evidence: &'e Evidence<'s>,
        coverage: &'e Coverage,
        ReplayBounds { floor, ceiling }: ReplayBounds,
        is_server_strict: bool,
    ) -> History<'e, 's> {
        let merge = RowMerge::new(&evidence.files, coverage);
        History {
            evidence,
            coverage,
            rows: RowQueue { merge, returned: VecDeque::new(), disputed: 0 },
            settings: Settings::new(&evidence.stored, &evidence.requests, &evidence.log),
            found: Findings { keys: KeyTable::new(floor, ceiling), revision: 1, ..Findings::default() },
            floor,
            ceiling,
            next_row: first_above(1),
            is_above_floor: false,
            seen_after: 0,
            is_server_strict,
        }
    }

    /// `stored` is where a whole database says that it is.
    pub(super) fn run(mut self, stored: Option<Tie>) -> Result<(Findings, Settings<'e>), Damage> {
        let log = &self.evidence.log;
        let mut last = log.begins_empty.then_some(Tie { index: 0, revision: 1 });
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

    fn replay(&mut self, from: Tie, index: u64, revision: Option<i64>) -> Result<Stretch, Damage> {
        if from.revision >= self.floor {
            self.pass_floor();
        }
        let (keys, settings, rows) = (&mut self.found.keys, &mut self.settings, &mut self.rows);
        Replay {
            evidence: self.evidence,
            keys,
            settings,
            rows,
            seen_after: self.seen_after,
            is_server_strict: self.is_server_strict,
        }
        .run(from, index, revision)
    }

    /// The last leaf can be older than the index that the database stores.
    fn is_stale(&mut self, last: Option<Tie>, stored: Tie) -> Result<bool, Damage> {
        let Some(last) = last.filter(|last| self.evidence.log.is_unbroken(last.index, stored.index)) else {
            return Ok(false);
        };
        let settings = self.settings.clone();
        let tried = self.replay(last, stored.index, Some(stored.revision))?;
        self.settings = settings;
        self.rows.give_back(tried.found);
        Ok(tried.revision > stored.revision)
    }

    fn advance(&mut self, from: Option<Tie>, to: Tie) -> Result<(), Damage> {
        let Some(from) = from.filter(|from| self.evidence.log.is_unbroken(from.index, to.index)) else {
            self.pass_entries(to)?;
            self.seen_after = to.index;
            return self.copy_rows(to.revision, Requests::Lost);
        };
        let stretch = self.replay(from, to.index, Some(to.revision))?;
        if !stretch.has_failed && stretch.revision == to.revision {
            let guess = stretch.first_guess.filter(|_| !stretch.is_proven_by_count());
            return self.accept(stretch, guess, to.index);
        }
        self.rows.give_back(stretch.found);
        self.seen_after = to.index;
        self.copy_rows(to.revision, Requests::Known)?;
        self.doubt_requests(from, to.index, to.revision)
    }

    /// Leases and users change also where the keys cannot be followed.
    fn pass_entries(&mut self, to: Tie) -> Result<(), Damage> {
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

    fn replay_end(&mut self, last: Option<Tie>) -> Result<(), Damage> {
        let (evidence, log) = (self.evidence, &self.evidence.log);
        let mut applied = evidence.newest_index();
        match last {
            Some(last) => {
                applied = log.find_run_end(last.index);
                let stretch = self.replay(last, applied, None)?;
                if stretch.has_failed {
                    self.rows.give_back(stretch.found);
                    applied = last.index;
                } else {
                    let guess = stretch.first_guess;
                    self.accept(stretch, guess, applied)?;
                }
            }
            None => self.pass_entries(Tie { index: applied, revision: self.floor })?,
        }
        // The rest of the last revision may have been on the next leaf, and half of a transaction is no state.
        let last_row =
            evidence.files.iter().filter_map(|file| file.find_last_row()).max().unwrap_or_default();
        let next_row = self.coverage.lost_rows.range(after(last_row)..).next();
        let is_ended = self.coverage.is_whole || next_row == Some(&first_above(last_row.main));
        self.copy_rows((last_row.main - i64::from(!is_ended)).max(self.floor), Requests::Lost)?;
        self.pass_floor();
        (self.found.applied, self.found.index) = (applied, applied.max(evidence.newest_index()));
        Ok(())
    }

    /// `guess` is the state before the first guess that is not proven.
    fn accept(&mut self, stretch: Stretch, guess: Option<Tie>, index: u64) -> Result<(), Damage> {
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
        let span = RevisionSpan { low: first_above(guess.revision), high: first_above(stretch.revision) };
        unsure.iter().for_each(|key| self.doubt_key(key, span));
        self.doubt_requests(guess, index, stretch.revision)
    }

    /// The keys that these entries may write get a doubt, unless a page has their row of the last revision.
    fn doubt_requests(&mut self, from: Tie, index: u64, revision: i64) -> Result<(), Damage> {
        let span = RevisionSpan {
            low: first_above(from.revision),
            high: first_above(revision.min(self.found.revision)),
        };
        self.found.keys.add_unclear(from.revision + 1, revision);
        self.found.index = index;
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
                        self.doubt_key(&key, span);
                    }
                }
            }
        }
        Ok(())
    }

    /// `span` has the revisions at which it may have changed.
    fn doubt_key(&mut self, key: &[u8], span: RevisionSpan) {
        let mut state = self.found.keys.get(key).copied().unwrap_or_default();
        state.doubt =
            state.doubt.filter(|known| *known == KeyDoubt::ChangedBytes).or(Some(KeyDoubt::UnclearRequest));
        state.is_doubt_in_hole |= self.coverage.list_holes(span).next().is_some();
        self.found.keys.set(key, Some(state));
    }
}
