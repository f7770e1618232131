//! The counters of znodes. Applications take unique numbers from them, and delete the children at once.

use super::{ChosenKey, KeyAction};
use crate::backend::key_store::{Counter, LiveKey};
use crate::format::keys::{decode_text, find_parent};
use crate::plan::keys::list_some_keys;
use std::collections::BTreeMap;

/// The counters that the restored children do not raise far enough, and notes about them.
pub(super) fn plan_counters(keys: &[ChosenKey]) -> (BTreeMap<String, i64>, Vec<String>) {
    let mut created = BTreeMap::<&[u8], i64>::new();
    for parent in
        keys.iter().filter(|key| key.action == KeyAction::Create).filter_map(|key| find_parent(&key.key))
    {
        *created.entry(parent).or_default() += 1;
    }
    let (mut counters, mut raised, mut low) = (BTreeMap::new(), Vec::new(), Vec::new());
    for chosen in keys {
        let now = match &chosen.live {
            LiveKey::Present(live) => live.children_made,
            LiveKey::Absent if chosen.is_written() => 0,
            LiveKey::Absent | LiveKey::Hidden => continue,
        };
        match chosen.saved.children_made - now - created.get(&chosen.key[..]).unwrap_or(&0) {
            ..=0 => {}
            1..=Counter::MOST_BEHIND => {
                counters.insert(decode_text(&chosen.key), chosen.saved.children_made);
                raised.push(&chosen.key[..]);
            }
            _ => low.push(&chosen.key[..]),
        }
    }
    let raised = (!raised.is_empty()).then(|| {
        format!(
            "The run raises the counter of sequential children of {} to that of the backup. Numbers that were given out after the \
             backup are given out again, and older ones until the run ends. Recursive watches see children named quorate-count-N come and go.",
            list_some_keys(raised)
        )
    });
    let low = (!low.is_empty()).then(|| {
        format!(
            "Sequential children of {} get numbers that were used before: a counter cannot be raised by more than a million.",
            list_some_keys(low)
        )
    });
    (counters, low.into_iter().chain(raised).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::keys::KeyState;

    #[test]
    fn a_counter_is_planned_where_the_restored_children_do_not_reach_it() {
        let state = |children_made| KeyState { children_made, ..KeyState::default() };
        let choose = |key: &str, saved, live: Option<i64>| ChosenKey {
            key: key.into(),
            action: if live.is_some() { KeyAction::Same } else { KeyAction::Create },
            reason: None,
            saved: state(saved),
            live: live.map_or(LiveKey::Absent, |live| LiveKey::Present(state(live))),
        };
        let (counters, notes) = plan_counters(&[
            choose("/ids", 40, None),
            choose("/whole", 1, None),
            choose("/whole/child", 0, None),
            choose("/made-again", 9, Some(2)),
            choose("/further", 9, Some(12)),
            choose("/old", 2_000_000, None),
        ]);
        assert_eq!(counters, [("/ids".to_owned(), 40), ("/made-again".to_owned(), 9)].into());
        assert!(notes[0].contains("(/old) get numbers that were used before"), "{notes:?}");
    }
}
