//! The counters of znodes. Applications take unique numbers from them, and delete the children at once.

use super::{ChosenKey, KeyAction};
use crate::advice::Advice;
use crate::backend::key_store::{Counter, LiveKey};
use crate::format::keys::{decode_text, find_parent};
use crate::hazard::{Hazard, HazardName};
use crate::plan::keys::list_some_keys;
use std::collections::BTreeMap;
use std::ops::Range;

/// A server appends so many digits to the name of a sequential child.
const SEQUENCE_DIGITS: usize = 10;

pub(super) struct PlannedCounters {
    /// The counters that the restored children do not raise far enough.
    pub(super) counters: BTreeMap<String, i64>,
    pub(super) note: Option<String>,
    pub(super) hazard: Option<Hazard>,
}

#[derive(Clone, Copy, Default)]
struct Children {
    created: i64,
    has_sequential: bool,
    has_named: bool,
}

/// What the counters depend on, without the values.
#[derive(Default)]
pub(super) struct CounterSurvey {
    children: BTreeMap<Vec<u8>, Children>,
    /// The znodes that have had children.
    parents: Vec<ChosenKey>,
}

impl CounterSurvey {
    pub(super) fn add(&mut self, mut chosen: ChosenKey) {
        if let Some(parent) = find_parent(&chosen.key) {
            let children = self.children.entry(parent.to_vec()).or_default();
            let digits = chosen.key.iter().rev().take_while(|byte| byte.is_ascii_digit()).count();
            children.created += i64::from(chosen.action == KeyAction::Create);
            children.has_sequential |= digits >= SEQUENCE_DIGITS;
            children.has_named |= digits < SEQUENCE_DIGITS;
        }
        chosen.drop_values();
        self.parents.extend(Some(chosen).filter(|chosen| chosen.saved.children_made > 0));
    }
}

/// Each number takes a transaction. `None` across an election: a zxid begins again with each epoch, which is its upper half.
fn count_transactions(zxids: Range<i64>) -> Option<i64> {
    (zxids.start >> 32 == zxids.end >> 32).then_some((zxids.end - zxids.start).max(0))
}

/// How many numbers a znode can have given out between the backup and its deletion.
fn find_margin(chosen: &ChosenKey, children: Children, unseen: Option<&Range<i64>>) -> Option<i64> {
    let gives_numbers = children.has_sequential || !children.has_named;
    let Some(unseen) = unseen.filter(|_| gives_numbers) else { return Some(0) };
    match chosen.live.state() {
        // It was never deleted, so it still has its counter.
        Some(live) if live.created == chosen.saved.created => Some(0),
        Some(live) => count_transactions(unseen.start..live.created),
        None => count_transactions(unseen.clone()),
    }
}

/// `unseen`: the zxids in which the keys can have changed after the backup; `None` if it has all changes up to their deletion.
pub(super) fn plan_counters(survey: &CounterSurvey, unseen: Option<Range<i64>>) -> PlannedCounters {
    let (mut counters, mut raised, mut low) = (BTreeMap::new(), Vec::new(), Vec::new());
    // One budget for all margins, so that a large tree does not take hours.
    let mut budget = Counter::MOST_BEHIND;
    for chosen in &survey.parents {
        let now = match &chosen.live {
            LiveKey::Present(live) => live.children_made,
            LiveKey::Absent if chosen.is_written() => 0,
            LiveKey::Absent | LiveKey::Hidden => continue,
        };
        let children = survey.children.get(&chosen.key[..]).copied().unwrap_or_default();
        let margin = find_margin(chosen, children, unseen.as_ref()).filter(|margin| *margin <= budget);
        budget -= margin.unwrap_or(0);
        let goal = chosen.saved.children_made + margin.unwrap_or(0);
        let behind = goal - now - children.created;
        if (1..=Counter::MOST_BEHIND).contains(&behind) {
            counters.insert(decode_text(&chosen.key), goal);
            raised.push(&chosen.key[..]);
        }
        if margin.is_none() || behind > Counter::MOST_BEHIND {
            low.push(&chosen.key[..]);
        }
    }
    let note = (!raised.is_empty()).then(|| {
        format!(
            "The run raises the counter of sequential children of {}. Until it ends, clients can get numbers that were used before. \
             Recursive watches see children named quorate-count-N come and go.",
            list_some_keys(raised)
        )
    });
    let hazard = (!low.is_empty()).then(|| {
        Hazard::new(
            HazardName::RepeatedIds,
            format!("sequential children of {} may get numbers that were used before", list_some_keys(low)),
            "a counter cannot be raised by more than a million, and the numbers since the backup are unknown after an election",
            Advice::by_hand(
                "If applications take unique ids from them, make those begin above the highest id in use. A repository that has the \
                 deletion has the last number: use it with --before-deletion.",
            ),
        )
    });
    PlannedCounters { counters, note, hazard }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::keys::KeyState;

    const EPOCH: i64 = 1 << 32;

    /// `live`: its counter, and the zxid of its creation. The backup's znodes were created at 0.
    fn choose(key: &str, saved: i64, live: Option<(i64, i64)>) -> ChosenKey {
        let state = |(children_made, created)| KeyState { children_made, created, ..KeyState::default() };
        ChosenKey {
            key: key.into(),
            action: if live.is_some() { KeyAction::Same } else { KeyAction::Create },
            reason: None,
            saved: state((saved, 0)),
            live: live.map_or(LiveKey::Absent, |live| LiveKey::Present(state(live))),
        }
    }

    fn survey<const N: usize>(keys: [ChosenKey; N]) -> CounterSurvey {
        let mut survey = CounterSurvey::default();
        keys.into_iter().for_each(|chosen| survey.add(chosen));
        survey
    }

    fn list_keys() -> CounterSurvey {
        survey([
            choose("/ids", 40, None),
            choose("/whole", 1, None),
            choose("/whole/child", 0, None),
            choose("/queue", 1, None),
            choose("/queue/item-0000000000", 0, None),
            choose("/made-again", 9, Some((2, EPOCH + 110))),
            choose("/further", 9, Some((12, 0))),
        ])
    }

    fn list_counters(planned: &PlannedCounters) -> Vec<(&str, i64)> {
        planned.counters.iter().map(|(key, goal)| (key.as_str(), *goal)).collect()
    }

    #[test]
    fn a_counter_is_planned_where_the_restored_children_do_not_reach_it() {
        let planned = plan_counters(&list_keys(), None);
        assert_eq!(
            (list_counters(&planned), &planned.hazard),
            (vec![("/ids", 40), ("/made-again", 9)], &None)
        );
        let hazard =
            plan_counters(&survey([choose("/old", 2_000_000, None)]), None).hazard.expect("out of reach");
        assert!(hazard.record.harm.contains("(/old) may get numbers that were used before"), "{hazard:?}");
    }

    #[test]
    fn the_transactions_since_the_backup_are_the_margin() {
        let planned = plan_counters(&list_keys(), Some(EPOCH + 100..EPOCH + 190));
        assert_eq!(list_counters(&planned), [("/ids", 130), ("/made-again", 19), ("/queue", 91)]);
        assert_eq!(planned.hazard, None);
    }

    #[test]
    fn an_election_since_the_backup_hides_the_margin() {
        let planned = plan_counters(&list_keys(), Some(EPOCH + 100..2 * EPOCH + 5));
        assert_eq!(list_counters(&planned), [("/ids", 40), ("/made-again", 19)]);
        assert!(planned.hazard.is_some_and(|hazard| hazard.record.harm.contains("/ids, /queue")));
    }
}
