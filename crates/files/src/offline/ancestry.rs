//! Whether one state of a cluster is the past of another. In one history, a key that is alive in the later state and was created
//! before the earlier one is in the earlier one too, and a position has one write.

use crate::copies::RECOVERY_JUMP;
use crate::facts::{KeyWrites, Landmark, Landmarks};

/// If so many keys are newer than all that both states have, and the later state has none of them, it may never have had them.
const MOST_UNCONFIRMED_KEYS: usize = 2;

/// What two samples say about each other.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct SharedPast {
    /// Keys that were created or written at the same position in both.
    pub agreed: usize,
    /// Keys that cannot be in one history.
    pub contradicted: usize,
    /// Whether both have something that is made only once. The same names at the same positions can come from one script.
    pub is_certain: bool,
    has_equal_value: bool,
    last_agreed: u64,
}

/// Whether a backup has all that a member has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ancestry {
    /// The backup continues the data of the member, or the member has none.
    Ancestor,
    /// They have different writes at one position, and no proven common past.
    Unrelated,
    /// They have a common past, and went on differently.
    Forked,
    Unknown,
}

impl SharedPast {
    pub fn compare(earlier: &Landmarks, later: &Landmarks) -> SharedPast {
        let mut past = SharedPast::default();
        later.marks.iter().filter(|mark| mark.created <= earlier.position).for_each(|mark| {
            past.find_in_state(mark, earlier);
        });
        past
    }

    fn agree(&mut self, mark: &Landmark, position: u64) {
        self.agreed += 1;
        self.is_certain |= mark.is_unique();
        self.last_agreed = self.last_agreed.max(position);
    }

    fn find_in_state(&mut self, mark: &Landmark, earlier: &Landmarks) {
        let identity = |mark: &Landmark| (mark.created, mark.tag);
        let first = earlier.marks.partition_point(|other| identity(other) < identity(mark));
        let same_key = || earlier.marks[first..].iter().take_while(|other| identity(other) == identity(mark));
        self.is_certain |= mark.is_unique() && same_key().next().is_some();
        if !earlier.limits.covers(mark) {
            return;
        }
        if same_key().next().is_none() {
            self.contradicted += 1;
        } else if mark.modified > earlier.position {
            self.agree(mark, mark.created);
        } else {
            let written = same_key().filter(|other| other.modified == mark.modified);
            self.compare_values(mark, &written.map(|other| other.value).collect::<Vec<_>>());
        }
    }

    /// `values`: what the other side wrote to this key at the position of its last write.
    fn compare_values(&mut self, mark: &Landmark, values: &[Option<u32>]) {
        let is_equal = mark.value.is_some() && values.contains(&mark.value);
        if is_equal || values.iter().any(|value| value.is_none() || mark.value.is_none()) {
            self.has_equal_value |= is_equal;
            self.agree(mark, mark.modified);
        } else {
            self.contradicted += 1;
        }
    }

    /// The end of a session of Consul modifies a key without an entry that names it.
    fn find_in_log(&mut self, mark: &Landmark, log: &KeyWrites) {
        if log.covers(mark.created) {
            match log.list_values(mark.created, mark.tag).is_empty() {
                true => self.contradicted += 1,
                false => self.agree(mark, mark.created),
            }
        }
        let values = log.list_values(mark.modified, mark.tag);
        if !values.is_empty() {
            self.compare_values(mark, &values);
        }
    }
}

/// `log` has the writes of the member after its landmarks. `old_revisions` has those of the backup before its landmarks.
/// `is_restored`: whether a recovery is known to lie between them.
pub fn judge_ancestry(
    (member, log): (&Landmarks, &KeyWrites),
    (backup, old_revisions): (&Landmarks, &KeyWrites),
    is_restored: bool,
) -> Ancestry {
    if member.is_without_data() && !log.has_data {
        return Ancestry::Ancestor;
    }
    let mut past = SharedPast::compare(member, backup);
    backup.marks.iter().for_each(|mark| past.find_in_log(mark, log));
    for mark in member.marks.iter().filter(|mark| old_revisions.covers(mark.modified)) {
        past.compare_values(mark, &old_revisions.list_values(mark.modified, mark.tag));
    }
    let lasting = member.marks.iter().filter(|mark| !mark.is_leased && backup.limits.covers(mark));
    let unconfirmed = lasting.filter(|mark| mark.created > past.last_agreed).count();
    // A recovery to an older backup has the common past too, and a higher position.
    let may_be_restored =
        is_restored || backup.position.saturating_sub(member.position.max(log.until)) >= RECOVERY_JUMP;
    let has_later_write =
        log.writes.iter().any(|(position, _, value)| value.is_some() && *position > past.last_agreed);
    match (past.contradicted, past.is_certain) {
        (0, _) if may_be_restored && (unconfirmed > 0 || has_later_write) => Ancestry::Unknown,
        (0, true) => Ancestry::Ancestor,
        (0, false) if past.has_equal_value && unconfirmed <= MOST_UNCONFIRMED_KEYS => Ancestry::Ancestor,
        (0, false) => Ancestry::Unknown,
        (_, true) => Ancestry::Forked,
        (_, false) => Ancestry::Unrelated,
    }
}

impl SharedPast {
    /// Of two disks, each with the writes in its log after its state.
    pub fn compare_disks(one: (&Landmarks, &KeyWrites), other: (&Landmarks, &KeyWrites)) -> SharedPast {
        let ((earlier, earlier_log), (later, later_log)) =
            if one.0.position <= other.0.position { (one, other) } else { (other, one) };
        let mut past = SharedPast::compare(earlier, later);
        later.marks.iter().for_each(|mark| past.find_in_log(mark, earlier_log));
        for (own, other) in [(earlier_log, later_log), (later_log, earlier_log)] {
            for write in own.writes.iter().filter(|(position, ..)| other.covers(*position)) {
                if other.writes.contains(write) {
                    past.agreed += 1;
                } else {
                    past.contradicted += 1;
                }
            }
        }
        past
    }

    /// Logs of one cluster can differ in their uncommitted ends, but then they agree before those.
    pub fn proves_other_cluster(&self) -> bool {
        self.contradicted > 0 && self.agreed == 0 && !self.is_certain
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::landmarks::testing::ModelStore;

    fn fill(prefix: &str, count: usize, value: &str) -> ModelStore {
        ModelStore::default().with_keys(prefix, count, value)
    }

    fn judge(member: &ModelStore, backup: &ModelStore) -> Ancestry {
        let none = KeyWrites::default();
        judge_ancestry((&member.to_landmarks(), &none), (&backup.to_landmarks(), &none), false)
    }

    /// The writes of a store in which no key was written twice.
    fn list_writes(store: &ModelStore) -> KeyWrites {
        let marks = store.to_landmarks().marks;
        let writes = marks.iter().map(|mark| (mark.modified, mark.tag, mark.value)).collect();
        KeyWrites { until: store.position, writes, has_data: true, ..KeyWrites::default() }
    }

    #[test]
    fn a_stale_member_is_an_ancestor_and_so_is_an_empty_one() {
        for count in [1, 30, 20_000] {
            let member = fill("k", count, "v");
            let mut backup = member.clone().with_keys("late", 9000, "v").with_keys("k", count / 2, "w");
            backup.delete("late7");
            assert_eq!(judge(&member, &backup), Ancestry::Ancestor, "{count}");
            assert_eq!(judge(&ModelStore::default(), &backup), Ancestry::Ancestor);
        }
    }

    #[test]
    fn a_predecessor_is_told_by_its_names_or_by_its_values() {
        let predecessor = fill("k", 200, "old");
        assert_eq!(judge(&fill("new", 30, "old"), &predecessor), Ancestry::Unrelated);
        assert_eq!(judge(&fill("k", 30, "new"), &predecessor), Ancestry::Unrelated);
        assert_eq!(judge(&fill("k", 30, "old").with_keys("own", 1, ""), &predecessor), Ancestry::Unrelated);
    }

    #[test]
    fn names_alone_prove_nothing_unless_the_backup_has_its_old_revisions() {
        let (member, first) = (fill("k", 10, "new"), fill("k", 10, "old"));
        for (past, expected) in [(&member, Ancestry::Ancestor), (&first, Ancestry::Unrelated)] {
            let backup = past.clone().with_keys("k", 10, "later");
            assert_eq!(judge(&member, &backup), Ancestry::Unknown);
            let with_history = (&backup.to_landmarks(), &list_writes(past));
            assert_eq!(
                judge_ancestry((&member.to_landmarks(), &KeyWrites::default()), with_history, false),
                expected
            );
        }
    }

    #[test]
    fn a_common_seed_does_not_prove_what_came_after_it() {
        let seed = fill("seed", 50, "v");
        let mut predecessor = seed.clone().with_keys("gone", 40, "v");
        (0..40).for_each(|number| predecessor.delete(&format!("gone{number}")));
        assert_eq!(judge(&seed.with_keys("own", 30, "v"), &predecessor), Ancestry::Unknown);
    }

    #[test]
    fn the_time_of_a_node_decides() {
        let at = |time| {
            let mut store = ModelStore::default();
            store.time = Some(time);
            store.with_keys("k", 10, "v")
        };
        assert_eq!(judge(&at(1), &at(1).with_keys("k", 10, "later")), Ancestry::Ancestor);
        assert_eq!(judge(&at(2), &at(1).with_keys("k", 10, "later")), Ancestry::Unrelated);
        assert_eq!(judge(&at(1).with_keys("a", 1, ""), &at(1).with_keys("b", 5, "")), Ancestry::Forked);
    }

    #[test]
    fn a_recovery_to_an_older_backup_does_not_continue_the_member() {
        for time in [None, Some(1)] {
            let mut old = ModelStore::default();
            old.time = time;
            let old = old.with_keys("k", 10, "v");
            let mut restored = old.clone();
            restored.position += 2 * RECOVERY_JUMP;
            assert_eq!(judge(&old, &restored), Ancestry::Ancestor);
            assert_eq!(judge(&old.with_keys("added", 1, "v"), &restored), Ancestry::Unknown);
        }
    }

    #[test]
    fn disks_are_related_by_their_states_and_their_logs() {
        let own = fill("k", 20, "v");
        for (case, other, is_other_cluster) in [
            ("the same", own.clone(), false),
            ("further", own.clone().with_keys("late", 30, "v"), false),
            ("another uncommitted end", fill("k", 18, "v").with_keys("lost", 5, "v"), false),
            ("empty", ModelStore::default(), false),
            ("other names", fill("test", 50, "v"), true),
            ("other values", fill("k", 10, "w"), true),
        ] {
            let as_state = |store: &ModelStore| (store.to_landmarks(), KeyWrites::default());
            let as_log = |store: &ModelStore| (ModelStore::default().to_landmarks(), list_writes(store));
            for (one, two) in [(as_state(&own), as_state(&other)), (as_log(&own), as_log(&other))] {
                for (one, two) in [(&one, &two), (&two, &one)] {
                    let past = SharedPast::compare_disks((&one.0, &one.1), (&two.0, &two.1));
                    assert_eq!(past.proves_other_cluster(), is_other_cluster, "{case}");
                }
            }
            let (state, log) = (as_state(&other), as_log(&own));
            let mixed = SharedPast::compare_disks((&state.0, &state.1), (&log.0, &log.1));
            // A key of the state that the log creates at the same position counts as agreement, whatever its value.
            assert_eq!(mixed.proves_other_cluster(), case == "other names", "{case}");
        }
    }

    #[test]
    fn a_log_counts_as_data() {
        let (empty, none) = (ModelStore::default().to_landmarks(), KeyWrites::default());
        let backup = fill("k", 50, "v").to_landmarks();
        let judge = |log: &KeyWrites| judge_ancestry((&empty, log), (&backup, &none), false);
        assert_eq!(judge(&list_writes(&fill("k", 20, "v"))), Ancestry::Ancestor);
        assert_eq!(judge(&list_writes(&fill("k", 20, "other"))), Ancestry::Unrelated);
        assert_eq!(judge(&list_writes(&fill("other", 20, "v"))), Ancestry::Unrelated);
        let unread = KeyWrites { until: 2, unread: [1, 2].into(), has_data: true, ..KeyWrites::default() };
        assert_eq!(judge(&unread), Ancestry::Unknown);
    }
}
