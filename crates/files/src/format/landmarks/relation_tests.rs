//! The relation of copies, on samples as the readers collect them.

use super::testing::ModelStore;
use crate::copies::{DataCopy, Has, Kinship, RECOVERY_JUMP, Relation, Verdict, relate};
use crate::facts::{BackendKind, KeyWrites, Landmarks, LogPosition, LogTrail};
use std::collections::{BTreeMap, BTreeSet};

fn fill(prefix: &str, count: usize, value: &str) -> ModelStore {
    ModelStore::default().with_keys(prefix, count, value)
}

fn fill_at(time: u64, count: usize) -> ModelStore {
    let mut store = ModelStore::default();
    store.time = Some(time);
    store.with_keys("k", count, "v")
}

fn relate_both_ways(one: &DataCopy<'_>, other: &DataCopy<'_>) -> Verdict {
    let verdict = relate(one, other);
    assert_eq!(relate(other, one), verdict.reversed());
    verdict
}

fn to_backup(keys: &Landmarks) -> DataCopy<'_> {
    DataCopy::from_keys(BackendKind::Etcd, keys)
}

fn relate_backups(one: &ModelStore, other: &ModelStore) -> Verdict {
    relate_both_ways(&to_backup(&one.to_landmarks()), &to_backup(&other.to_landmarks()))
}

/// `committed`: by the first member and by the second one.
fn relate_disks(one: &ModelStore, other: &ModelStore, committed: [u64; 2]) -> Verdict {
    let none = KeyWrites::default();
    let states = [(one, committed[0]), (other, committed[1])].map(|(store, committed)| {
        let mut state = ModelStore::default().to_landmarks();
        (state.trail, state.has_other_data) = (store.trail.clone(), true);
        state.trail.committed = committed;
        state
    });
    let [one, other] =
        states.each_ref().map(|state| DataCopy::from_raft_disk(BackendKind::Vault, state, &none));
    relate_both_ways(&one, &other)
}

/// The writes of a store in which no key was written twice.
fn list_writes(store: &ModelStore) -> KeyWrites {
    let marks = store.to_landmarks().marks;
    let writes = marks.iter().map(|mark| (mark.modified, mark.tag, mark.value)).collect();
    KeyWrites { until: store.position, writes, has_data: true, ..KeyWrites::default() }
}

#[test]
fn a_backup_supersedes_a_stale_member_and_an_empty_one() {
    for count in [1, 30, 20_000] {
        let member = fill("k", count, "v");
        let mut backup = member.clone().with_keys("late", 9000, "v").with_keys("k", count / 2, "w");
        backup.delete("late7");
        let verdict = relate_backups(&backup, &member);
        assert!(verdict.supersedes() && !verdict.reversed().supersedes(), "{count}: {verdict:?}");
        assert_eq!(relate_backups(&backup, &ModelStore::default()).relation, Relation::Contains);
    }
}

#[test]
fn a_predecessor_is_told_by_its_names_or_by_its_values() {
    let predecessor = fill("k", 200, "old");
    for (member, expected) in [
        (fill("new", 30, "old"), Relation::Unrelated),
        (fill("k", 30, "new"), Relation::Unrelated),
        (fill("k", 30, "old").with_keys("own", 1, ""), Relation::Forked),
        (fill("k", 30, "old"), Relation::ContainedIn),
        (predecessor.clone(), Relation::Same),
    ] {
        assert_eq!(relate_backups(&member, &predecessor).relation, expected);
    }
}

#[test]
fn names_alone_prove_nothing_unless_the_backup_has_its_old_revisions() {
    let (member, first) = (fill("k", 10, "new"), fill("k", 10, "old"));
    for (past, expected) in [(&member, Relation::Contains), (&first, Relation::Unrelated)] {
        let backup = past.clone().with_keys("k", 10, "later");
        let verdict = relate_backups(&backup, &member);
        assert_eq!(
            (verdict.relation, verdict.kin, verdict.supersedes()),
            (Relation::Unknown, Kinship::Likely, false)
        );
        let (keys, old) = (backup.to_landmarks(), list_writes(past));
        let backup = DataCopy { old_revisions: Some(&old), ..to_backup(&keys) };
        let relation = relate_both_ways(&backup, &to_backup(&member.to_landmarks())).relation;
        assert_eq!(relation, expected);
    }
}

#[test]
fn a_common_seed_does_not_prove_what_came_after_it() {
    let seed = fill("seed", 50, "v");
    let mut predecessor = seed.clone().with_keys("gone", 40, "v");
    (0..40).for_each(|number| predecessor.delete(&format!("gone{number}")));
    assert!(!relate_backups(&predecessor, &seed.with_keys("own", 30, "v")).supersedes());
}

#[test]
fn the_time_of_a_node_decides() {
    let later = fill_at(1, 10).with_keys("k", 10, "later");
    assert!(relate_backups(&later, &fill_at(1, 10)).supersedes());
    assert_eq!(relate_backups(&later, &fill_at(2, 10)).relation, Relation::Unrelated);
    let forks = (fill_at(1, 10).with_keys("a", 1, ""), fill_at(1, 10).with_keys("b", 5, ""));
    assert_eq!(relate_backups(&forks.0, &forks.1).relation, Relation::Forked);
}

#[test]
fn a_recovery_to_an_older_backup_does_not_supersede_the_member() {
    for old in [fill("k", 10, "v"), fill_at(1, 10)] {
        let mut restored = old.clone();
        restored.position += 2 * RECOVERY_JUMP;
        assert_eq!(relate_backups(&restored, &old).relation, Relation::Same);
        let member = old.with_keys("added", 1, "v");
        let verdict = relate_backups(&member, &restored);
        assert!(verdict.supersedes() && !verdict.reversed().supersedes(), "{verdict:?}");
        let verdict = relate_backups(&member, &restored.with_keys("since", 1, "v"));
        assert!(!verdict.supersedes() && !verdict.reversed().supersedes(), "{verdict:?}");
    }
}

#[test]
fn a_store_whose_keys_were_all_deleted_is_not_contained_in_an_older_one() {
    let old = fill("k", 3, "v");
    let mut emptied = old.clone();
    (0..3).for_each(|number| emptied.delete(&format!("k{number}")));
    // The store is as it would be after a compaction.
    let emptied = Landmarks { last_write: Some(0), ..emptied.to_landmarks() };
    assert!(!relate_both_ways(&to_backup(&old.to_landmarks()), &to_backup(&emptied)).supersedes());
}

#[test]
fn a_position_shows_only_what_a_copy_lacks() {
    let keys = fill("k", 200, "v").to_landmarks();
    let relate_to = |end| relate_both_ways(&DataCopy::at_position(BackendKind::Etcd, end), &to_backup(&keys));
    assert!(relate_to(199).forward.is_no());
    assert_eq!((relate_to(200).forward, relate_to(9000).supersedes()), (Has::Open, false));
}

#[test]
fn a_log_counts_as_data() {
    let (empty, backup) = (ModelStore::default().to_landmarks(), fill("k", 50, "v").to_landmarks());
    let judge = |log: &KeyWrites| {
        let member = DataCopy::from_raft_disk(BackendKind::Consul, &empty, log);
        let verdict = relate_both_ways(&DataCopy::from_keys(BackendKind::Consul, &backup), &member);
        (verdict.supersedes(), verdict.kin)
    };
    assert_eq!(judge(&list_writes(&fill("k", 20, "v"))), (true, Kinship::Proven));
    assert_eq!(judge(&list_writes(&fill("k", 20, "other"))), (false, Kinship::Foreign));
    assert_eq!(judge(&list_writes(&fill("other", 20, "v"))), (false, Kinship::Foreign));
    let unread = KeyWrites { until: 2, unread: [1, 2].into(), has_data: true, ..KeyWrites::default() };
    assert_eq!(judge(&unread), (false, Kinship::Unknown));
}

#[test]
fn logs_tell_an_election_from_a_fork() {
    let base = fill("k", 20, "v");
    let tail = base.clone().with_keys("lost", 5, "v");
    let elected = base.clone().with_election(2).with_keys("new", 3, "v");
    assert_eq!(relate_disks(&tail, &base, [0, 0]).relation, Relation::Contains);
    let verdict = relate_disks(&elected, &tail, [24, 20]);
    assert_eq!(
        (verdict.forward, verdict.supersedes(), verdict.has_separate_logs),
        (Has::Uncommitted, true, false)
    );
    for (case, one, other, committed) in [
        ("the tail is committed", &elected, &tail, [24, 25]),
        (
            "a recovery has dropped it",
            &base.clone().with_election(100_000).with_keys("new", 3, "v"),
            &tail,
            [0, 0],
        ),
        ("one term has two leaders", &base.clone().with_election(2).with_keys("b", 3, "v"), &elected, [0, 0]),
        (
            "each side has had a leader",
            &base.clone().with_election(9).with_keys("b", 3, "v"),
            &elected,
            [0, 0],
        ),
    ] {
        let verdict = relate_disks(one, other, committed);
        assert_eq!((verdict.relation, verdict.order), (Relation::Forked, None), "{case}");
    }
    assert_eq!(relate_disks(&fill("test", 90, "v"), &base, [0, 0]).relation, Relation::Unrelated);
}

#[test]
fn entries_before_a_gap_prove_nothing() {
    let member = fill("k", 20, "v");
    let mut restored = member.clone();
    restored.position += 1;
    let verdict = relate_disks(&restored.with_keys("new", 1, "v"), &member, [0, 0]);
    assert_eq!(verdict.forward, Has::Open);
    assert_eq!(member.trail.clone().continuing(21), LogTrail::default());
    assert_eq!(member.trail.continuing(20).find_end(), Some(LogPosition { term: 1, index: 20 }));
}

/// A store with the list of all that clients did to it.
#[derive(Clone)]
struct History {
    store: ModelStore,
    alive: BTreeSet<u64>,
    /// Key and value; 0 is a deletion.
    writes: Vec<(u64, u64)>,
}

impl History {
    /// Each write has a value of its own.
    fn write(&mut self, count: u64, keys: u64, random: &mut impl FnMut(u64) -> u64) {
        for _ in 0..count {
            let (key, mut value) = (random(keys), random(u64::MAX));
            if random(4) == 0 && self.alive.remove(&key) {
                self.store.delete(&format!("k{key}"));
                value = 0;
            } else {
                self.alive.insert(key);
                self.store.put(&format!("k{key}"), &value.to_string());
            }
            self.writes.push((key, value));
        }
    }

    fn list_values(&self) -> BTreeMap<u64, u64> {
        self.writes.iter().copied().collect()
    }

    /// Whether it has got each value that the other one has, and has no value that the other one has deleted.
    fn has_all_writes(&self, other: &History) -> bool {
        let own = self.list_values();
        let (got, gone): (BTreeSet<_>, BTreeSet<_>) =
            (self.writes.iter().collect(), other.writes.iter().collect());
        other.list_values().into_iter().all(|(key, value)| match value {
            0 => own.get(&key).is_none_or(|kept| *kept == 0 || !gone.contains(&(key, *kept))),
            _ => got.contains(&(key, value)),
        })
    }
}

#[test]
fn samples_of_large_and_busy_stores_give_no_false_containment_and_no_false_fork() {
    let mut seed = 0_u64;
    let mut random = |below: u64| {
        seed += 1;
        super::mix_bits(seed) % below
    };
    let mut proven = 0;
    for round in 0..1500 {
        let (keys, length) =
            if round % 100 == 0 { (20_000, 12_000) } else { (2 + random(30), 1 + random(40)) };
        let mut base = History { store: ModelStore::default(), alive: [].into(), writes: Vec::new() };
        base.store.time = (round % 3 == 0).then_some(7);
        base.write(length, keys, &mut random);
        let mut copies = [base.clone(), base.clone(), base.clone(), base];
        copies[3].store.position += 2 * RECOVERY_JUMP;
        for copy in &mut copies[1..] {
            copy.write(random(12), keys, &mut random);
        }
        let samples = copies.each_ref().map(|copy| copy.store.to_landmarks());
        for (one, other) in (0..4).flat_map(|one| (0..4).map(move |other| (one, other))) {
            let verdict = relate(&to_backup(&samples[one]), &to_backup(&samples[other]));
            let (one, other) = (&copies[one], &copies[other]);
            proven += usize::from(verdict.forward.is_yes());
            assert!(!verdict.forward.is_yes() || one.has_all_writes(other), "round {round}: {verdict:?}");
            let is_later =
                one.writes.starts_with(&other.writes) && one.store.position >= other.store.position;
            let is_unraised = other.store.position < RECOVERY_JUMP;
            assert!(!(is_later && is_unraised && verdict.forward.is_no()), "round {round}: {verdict:?}");
        }
    }
    assert!(proven > 6000, "{proven}");
}
