//! Replays the entries after one anchor, beside the rows that the pages have for the same revisions. These rows decide each guess
//! that they can, and the number of revisions up to the next anchor shows whether the others were right.

use super::super::log::{Tie, Write, list_writes, read_request};
use super::Evidence;
use super::keys::{Change, KeyState, KeyTable};
use super::requests::Prediction;
use super::rows::RowMerge;
use super::settings::Settings;
use crate::facts::KeyDoubt;
use crate::format::etcd::revision::Revision;
use crate::format::source::Damage;
use std::collections::{HashMap, HashSet, VecDeque};

/// The rows of the pages, with those that were read ahead and given back.
pub(super) struct RowQueue<'a, 's> {
    pub(super) merge: RowMerge<'a, 's>,
    pub(super) returned: VecDeque<Change>,
    pub(super) disputed: u64,
}

impl RowQueue<'_, '_> {
    pub(super) fn take_until(&mut self, revision: i64) -> Result<Vec<Change>, Damage> {
        let returned = self.returned.iter().take_while(|row| row.revision.main <= revision).count();
        let mut rows: Vec<Change> = self.returned.drain(..returned).collect();
        while let Some(found) = self.merge.next_until(revision)? {
            self.disputed += u64::from(found.signs.is_disputed);
            rows.extend(Change::from_row(&found));
        }
        Ok(rows)
    }

    /// Works like `RowMerge::peek`.
    pub(super) fn peek(&mut self) -> Option<(Revision, bool)> {
        let describe = |row: &Change| (row.revision, row.signs.is_some_and(|signs| signs.is_gap_spanned));
        self.returned.front().map(describe).or_else(|| self.merge.peek())
    }

    pub(super) fn give_back(&mut self, rows: Vec<Change>) {
        rows.into_iter().rev().for_each(|row| self.returned.push_front(row));
    }
}

/// What a replay gives. The table of keys is as it was before.
#[derive(Default)]
pub(super) struct Stretch {
    /// The changes, each with the index of its log entry.
    pub(super) changes: Vec<(u64, Change)>,
    /// The rows of the pages that were used.
    pub(super) found: Vec<Change>,
    pub(super) revision: i64,
    /// A row contradicts the log.
    pub(super) has_failed: bool,
    /// The state before the first guess that no row has decided.
    pub(super) first_guess: Option<Tie>,
    guessed_a_write: bool,
    guessed_no_write: bool,
}

impl Stretch {
    /// If all guesses lean the same way, a wrong one changes the number of revisions.
    pub(super) fn is_proven_by_count(&self) -> bool {
        !(self.guessed_a_write && self.guessed_no_write)
    }
}

pub(super) struct Replay<'a, 'e, 's> {
    pub(super) evidence: &'e Evidence<'s>,
    pub(super) keys: &'a mut KeyTable,
    pub(super) settings: &'a mut Settings<'e>,
    pub(super) rows: &'a mut RowQueue<'e, 's>,
    pub(super) seen_after: u64,
    pub(super) is_server_strict: bool,
}

impl Replay<'_, '_, '_> {
    /// Up to the entry `last_index`, after which the store has `last_revision`, if that is known.
    pub(super) fn run(
        self,
        from: Tie,
        last_index: u64,
        last_revision: Option<i64>,
    ) -> Result<Stretch, Damage> {
        let Replay { evidence, keys, settings, rows, seen_after, is_server_strict } = self;
        let mut stretch = Stretch { revision: from.revision, ..Stretch::default() };
        let mut before: Vec<(Vec<u8>, Option<KeyState>)> = Vec::new();
        let mut next_rows: Option<Vec<Change>> = None;
        for entry in evidence.log.between(from.index, last_index) {
            let request = read_request(entry)?;
            settings.move_before(entry.index);
            let is_followed = !stretch.has_failed && !list_writes(&request).is_empty();
            let mut is_permitted = true;
            if is_followed {
                let next = (stretch.revision + 1).min(last_revision.unwrap_or(i64::MAX));
                let found = match &mut next_rows {
                    Some(found) => found,
                    empty => empty.insert(rows.take_until(next)?),
                };
                let mut prediction = Prediction {
                    keys,
                    settings,
                    read_value: &|at| evidence.read_value(at),
                    request: &request,
                    index: entry.index,
                    revision: stretch.revision,
                    seen_after,
                    is_checked: last_revision.is_some() || !found.is_empty(),
                    is_server_strict,
                    is_guess: false,
                    presumed: Vec::new(),
                };
                let chosen = prediction.choose_writes()?;
                is_permitted = chosen.is_some();
                let changes = decide(&mut prediction, &chosen.unwrap_or_default(), found, evidence)?;
                // After a guess, the rows of the next revision may be those of another request.
                let is_decided = !found.is_empty() && stretch.first_guess.is_none();
                let is_guess = prediction.is_guess && !is_decided;
                stretch.has_failed = changes.is_none();
                let changes = changes.unwrap_or_default();
                if is_guess {
                    stretch
                        .first_guess
                        .get_or_insert(Tie { index: entry.index - 1, revision: stretch.revision });
                    stretch.guessed_a_write |= !changes.is_empty();
                    stretch.guessed_no_write |= changes.is_empty();
                }
                if !changes.is_empty() {
                    if !found.is_empty() && request.lease_revoke.is_none() {
                        settings.confirm_write(&request);
                    }
                    is_permitted = true;
                    stretch.revision += 1;
                    stretch.found.extend(next_rows.take().into_iter().flatten());
                }
                for change in changes {
                    let doubt = (stretch.first_guess.is_some() || change.is_unsure)
                        .then_some(KeyDoubt::UnclearRequest);
                    let state = KeyState {
                        revision: change.revision,
                        stored: change.stored,
                        doubt,
                        ..KeyState::default()
                    };
                    before.push((change.key.clone(), keys.set(&change.key, Some(state))));
                    stretch.changes.push((entry.index, change));
                }
            }
            settings.apply(
                entry,
                &request,
                is_permitted,
                (!stretch.has_failed).then_some(stretch.revision),
            )?;
        }
        rows.give_back(next_rows.unwrap_or_default());
        for (key, state) in before.into_iter().rev() {
            keys.set(&key, state);
        }
        Ok(stretch)
    }
}

/// The rows of the request, which may be none. `None` if it contradicts `found`, the rows of the next revision on the pages.
fn decide<'r>(
    prediction: &mut Prediction<'_, 'r>,
    chosen: &[Write<'r>],
    found: &[Change],
    evidence: &Evidence<'_>,
) -> Result<Option<Vec<Change>>, Damage> {
    let predicted = prediction.make_changes(chosen);
    if found.is_empty() || predicted.is_empty() && !prediction.is_guess {
        return Ok(Some(predicted));
    }
    // Another value is damage only if the request has certainly written this row.
    let is_damaged = found.iter().any(|row| row.signs.is_some_and(|signs| signs.is_suspect));
    let allows_damage =
        !prediction.is_guess && (evidence.log.begins_empty || is_damaged || !prediction.may_be_repeated());
    if prediction.explains(chosen, found, allows_damage) {
        return Ok(Some(join_rows(found, predicted)));
    }
    if !prediction.is_guess {
        let is_torn = prediction.explains(chosen, found, true) && has_torn_row(found, &predicted, evidence)?;
        return Ok(is_torn.then(|| join_rows(found, predicted)));
    }
    for succeeds in [true, false] {
        let writes = prediction.force_writes(succeeds)?;
        if prediction.explains(&writes, found, true) {
            let is_same = prediction.explains(&writes, found, false);
            let predicted = prediction.make_changes(&writes);
            if is_same || has_torn_row(found, &predicted, evidence)? {
                return Ok(Some(join_rows(found, predicted)));
            }
        }
    }
    Ok(Some(Vec::new()))
}

fn has_torn_row(found: &[Change], predicted: &[Change], evidence: &Evidence<'_>) -> Result<bool, Damage> {
    for row in found {
        let logged = predicted.iter().find(|change| change.key == row.key).and_then(|change| change.stored);
        if let Some((stored, logged)) = row.stored.zip(logged)
            && evidence.is_torn(stored.value, logged.value)?
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// The pages may have only a part of a revision. The log has a checksum, so it wins where a value differs.
fn join_rows(found: &[Change], predicted: Vec<Change>) -> Vec<Change> {
    let mut rows: Vec<Change> = found.iter().map(|row| Change { is_replayed: true, ..row.clone() }).collect();
    let positions: HashMap<&[u8], usize> =
        found.iter().enumerate().map(|(at, row)| (&row.key[..], at)).collect();
    let taken: HashSet<i64> = found.iter().map(|row| row.revision.sub).collect();
    let mut spare = found.last().map_or(0, |last| last.revision.sub + 1).max(predicted.len() as i64)..;
    for mut change in predicted {
        match positions.get(&change.key[..]).map(|at| &mut rows[*at]) {
            Some(Change { stored: Some(stored), signs, is_repaired, .. }) => {
                let from_log = change
                    .stored
                    .filter(|logged| matches!(logged.value, super::keys::ValueAt::Request { .. }));
                match from_log {
                    Some(logged) if logged.digest != stored.digest && logged.digest.0 == stored.digest.0 => {
                        (stored.value, stored.digest, *signs) = (logged.value, logged.digest, None);
                        *is_repaired = true;
                    }
                    Some(logged) if logged.digest == stored.digest => {
                        signs.iter_mut().for_each(|signs| signs.is_suspect = false);
                    }
                    _ => {}
                }
            }
            Some(_) => {}
            None => {
                if taken.contains(&change.revision.sub) {
                    change.revision = Revision { sub: spare.next().unwrap_or_default(), ..change.revision };
                }
                rows.push(change);
            }
        }
    }
    rows.sort_by_key(|row| row.revision);
    rows
}
