//! The state of each followed key: after each of its rows, and at the floor.

use super::super::keys::{Change, KeyState};
use super::super::trees::may_be_lost;
use super::History;
use crate::facts::KeyDoubt;
use crate::format::etcd::revision::Revision;

impl History<'_, '_> {
    /// `is_proven`: whether a replay without any guess has made it.
    pub(super) fn add_change(&mut self, change: Change, is_proven: bool) {
        let is_old = change.revision.main <= self.floor;
        if !is_old {
            self.pass_floor();
        }
        // If no compaction can have removed such a row, a wrong guess has made it.
        let is_absent =
            change.signs.is_none() && !change.is_repaired && self.coverage.is_within_leaf(change.revision);
        if is_absent && change.stored.is_some() && change.revision.main > self.evidence.last_compaction() {
            return;
        }
        let signs = change.signs.unwrap_or_default();
        let was_in_tree = self.found.keys.get(&change.key).is_some_and(|state| state.was_in_tree);
        let is_loose = is_old && !signs.is_in_tree && !change.is_replayed;
        let state = KeyState {
            revision: change.revision,
            stored: change.stored,
            doubt: signs
                .is_suspect
                .then_some(KeyDoubt::ChangedBytes)
                .or(is_loose.then_some(KeyDoubt::FreePage))
                .or(change.is_unsure.then_some(KeyDoubt::UnclearRequest)),
            is_on_page: change.signs.is_some(),
            is_compacted: signs.is_compacted || is_absent,
            is_settled: is_old && signs.is_in_tree,
            was_in_tree: was_in_tree || is_old && signs.is_in_tree,
            is_doubt_in_hole: false,
            keeps_doubt: false,
            is_proven,
        };
        self.found.keys.set(&change.key, Some(state));
        if !is_old && change.signs.is_none() {
            self.found.replayed_rows += 1;
            self.found.added.insert(change.revision, change);
        }
    }

    /// At the floor, the tree says which keys are alive. In its holes, the newest row that is not known to be dead stands in.
    pub(super) fn pass_floor(&mut self) {
        if std::mem::replace(&mut self.is_above_floor, true) {
            return;
        }
        let found = &mut self.found;
        let is_open = |state: &KeyState| !state.is_settled || state.doubt == Some(KeyDoubt::UnclearRequest);
        let open = found.keys.iter().filter(|(_, state)| is_open(state));
        let open: Vec<(Vec<u8>, KeyState)> = open.map(|(key, state)| (key.to_vec(), *state)).collect();
        for (key, state) in open {
            if state.is_settled {
                let doubt = state.doubt.filter(|_| state.keeps_doubt);
                found.keys.set(&key, Some(KeyState { doubt, ..state }));
                continue;
            }
            let (is_certain, is_in_hole) =
                (found.keys.is_certain(&state), self.coverage.is_in_hole(state.revision));
            let outweighs_tree = is_certain && state.is_proven;
            let is_likely = !state.is_compacted
                && (state.is_on_page || may_be_lost(&self.evidence.covers, state.revision));
            let stands_in = is_in_hole && (is_certain || is_likely);
            let is_alive = state.stored.is_some() && (outweighs_tree || stands_in);
            // Another member, or a later commit, may have had a later compaction.
            let is_lacking = is_alive && !is_in_hole && self.evidence.last_compaction() <= self.floor;
            if state.was_in_tree || is_lacking {
                found.first_unstored =
                    found.first_unstored.or(outweighs_tree.then_some((0, state.revision.main)));
            }
            if state.was_in_tree {
                found.erased.insert(key.clone(), Revision { sub: state.revision.sub - 1, ..state.revision });
            }
            let doubt = match is_alive {
                true => state.doubt.or((!is_certain).then_some(KeyDoubt::FreePage)),
                // A tree with holes can have a leaf from after a later compaction.
                false if is_certain && state.stored.is_some() && !self.coverage.is_whole => {
                    Some(KeyDoubt::UnclearRequest)
                }
                false => state.doubt.filter(|_| state.is_doubt_in_hole),
            };
            let stored = state.stored.filter(|_| is_alive);
            let is_kept = is_alive || doubt.is_some() || is_certain && state.stored.is_none();
            found.keys.set(&key, is_kept.then_some(KeyState { stored, doubt, is_settled: true, ..state }));
            if is_alive {
                found.replayed_rows += u64::from(!state.is_on_page);
                let change = Change {
                    revision: state.revision,
                    key,
                    stored,
                    signs: None,
                    is_replayed: true,
                    is_unsure: false,
                    is_repaired: false,
                };
                found.added.insert(state.revision, change);
            }
        }
        found.keys.limit_unseen(found.missing.iter().copied());
    }
}
