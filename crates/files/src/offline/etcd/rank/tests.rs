use super::*;
use crate::facts::{
    EtcdDatabase, EtcdFilesKind, EtcdIdentity, EtcdLog, EtcdLogTail, EtcdStoredMember, FileDamage,
    LoggedMembershipChange, TermRun, UnreadPart,
};
use proptest::prelude::*;

/// A copy of member `id` of a cluster of `voters`, whose log has these terms from index 1.
fn copy(id: usize, voters: usize, terms: &[u64], commit: u64, applied: u64) -> EtcdFiles {
    let mut copy =
        EtcdFiles { path: format!("m{id}"), kind: EtcdFilesKind::DataDirectory, ..EtcdFiles::default() };
    copy.identity = Some(EtcdIdentity { member: id.to_string(), cluster: "c".to_owned() });
    copy.membership.members = (1..=voters)
        .map(|id| EtcdStoredMember { id: id.to_string(), voter: true, ..EtcdStoredMember::default() })
        .collect();
    copy.database = Some(EtcdDatabase { consistent_index: Some(applied), ..EtcdDatabase::default() });
    let mut runs: Vec<TermRun> = Vec::new();
    for (at, term) in terms.iter().enumerate() {
        if runs.last().is_none_or(|run| run.term != *term) {
            runs.push(TermRun { first: at as u64 + 1, term: *term });
        }
    }
    let index = terms.len() as u64;
    let entries = (applied + 1..=index).map(|at| LogEntry {
        index: at,
        term: terms[at as usize - 1],
        mark: if at <= commit { EntryMark::Committed } else { EntryMark::Uncertain },
        kind: "put".to_owned(),
        says: format!("put k{at}"),
        keys: Vec::new(),
        bytes: 1,
    });
    copy.log = Some(EtcdLog {
        first: Some(1),
        last: terms.last().map(|term| LogPosition { term: *term, index }),
        commit,
        terms: runs,
        tail: EtcdLogTail { entries: entries.collect(), ..EtcdLogTail::default() },
        ..EtcdLog::default()
    });
    copy
}

fn order(ranking: &Ranking) -> Vec<&str> {
    ranking.order.iter().map(|ranked| ranked.path.as_str()).collect()
}

fn fates(ranking: &Ranking) -> Vec<(u64, EntryFate)> {
    ranking.entries_at_risk.iter().map(|risk| (risk.entry.index, risk.fate)).collect()
}

#[test]
fn the_term_decides_before_the_index() {
    let copies = [copy(1, 5, &[1, 1, 1, 1, 1, 1], 2, 2), copy(2, 5, &[1, 1, 2], 2, 2)];
    let ranking = rank_copies(&copies, None).expect("one cluster");
    assert_eq!(order(&ranking), ["m2", "m1"]);
    assert_eq!(ranking.order[1].not_in_best, Some(IndexSpan { first: 3, last: 6 }));
    assert_eq!((ranking.voters, ranking.needed, ranking.disks), (Some(5), Some(3), 2));
    assert!(matches!(ranking.loss, PossibleLoss::AtRisk { after: LogPosition { term: 2, index: 3 }, .. }));
}

#[test]
fn enough_disks_lose_nothing() {
    for (voters, survivors, lossless) in
        [(1, 1, true), (3, 1, false), (3, 2, true), (4, 2, true), (5, 2, false), (5, 3, true), (6, 3, true)]
    {
        let copies: Vec<_> = (1..=survivors).map(|id| copy(id, voters, &[1, 1], 2, 2)).collect();
        let ranking = rank_copies(&copies, None).expect("one cluster");
        assert_eq!(
            matches!(ranking.loss, PossibleLoss::Lossless { .. }),
            lossless,
            "{survivors} of {voters}"
        );
        assert_eq!(ranking.majority, survivors >= majority_size(voters), "{survivors} of {voters}");
    }
}

#[test]
fn a_damaged_copy_is_last_and_does_not_count() {
    let mut broken = copy(1, 3, &[1, 1, 9], 2, 2);
    broken.damage.push(FileDamage { file: "f".into(), place: "p".into(), what: "w".into() });
    let ranking = rank_copies(&[broken, copy(2, 3, &[1, 1], 2, 2)], None).expect("one cluster");
    assert_eq!(order(&ranking), ["m2", "m1"]);
    assert_eq!((ranking.disks, ranking.order[1].why_not.as_deref()), (1, Some("it is damaged")));
    let (never, beyond) = (ranking.order[1].not_in_best, ranking.order[1].beyond_best);
    assert_eq!((ranking.order[0].damaged, ranking.order[1].damaged), (false, true));
    assert_eq!((ranking.order[0].not_in_best, ranking.order[0].beyond_best), (None, None));
    assert_eq!((never, beyond), (None, Some(IndexSpan { first: 3, last: 3 })));
}

#[test]
fn a_member_counts_once_and_a_learner_not() {
    let twice = [copy(1, 3, &[1, 1], 2, 2), copy(1, 3, &[1], 1, 1)];
    assert_eq!(rank_copies(&twice, None).expect("one cluster").disks, 1);
    let mut learner = copy(4, 3, &[1, 1, 1], 2, 2);
    learner.membership.members.push(EtcdStoredMember { id: "4".to_owned(), ..EtcdStoredMember::default() });
    let ranking = rank_copies(&[copy(1, 3, &[1, 1], 2, 2), learner], None).expect("one cluster");
    assert_eq!(order(&ranking), ["m4", "m1"], "its log is as good as any");
    assert_eq!((ranking.voters, ranking.disks), (Some(3), 1));
}

#[test]
fn a_copy_without_a_log_is_ranked_by_what_it_applied() {
    let mut bare = copy(1, 3, &[1, 1, 1], 3, 3);
    (bare.log, bare.identity) = (None, None);
    let database = bare.database.as_mut().expect("a database");
    database.term = Some(1);
    let ranking = rank_copies(&[copy(2, 3, &[1, 1], 2, 2), bare], None).expect("one cluster");
    assert_eq!(order(&ranking), ["m1", "m2"]);
    assert_eq!((ranking.disks, ranking.commit), (1, 3));
}

#[test]
fn fates_of_entries_follow_from_all_copies() {
    // five voters, three disks: entry 3 replays, 4 is known to be committed by the second, 5 is on two, 6 on one
    let best = copy(1, 5, &[1, 1, 1, 1, 1, 1], 3, 2);
    let copies = [best, copy(2, 5, &[1, 1, 1, 1, 1], 4, 2), copy(3, 5, &[1, 1, 1, 1], 3, 3)];
    let ranking = rank_copies(&copies, None).expect("one cluster");
    let expected =
        [(3, EntryFate::Replayed), (4, EntryFate::KnownElsewhere), (5, EntryFate::PossiblyAcknowledged)];
    assert_eq!(fates(&ranking)[..3], expected);
    assert_eq!(fates(&ranking)[3], (6, EntryFate::PossiblyAcknowledged), "it and both lost ones are three");
    // with a fourth disk one lost voter is too few for an entry that only the best has
    let four = [&copies[..], &[copy(4, 5, &[1, 1, 1, 1], 3, 3)]].concat();
    assert_eq!(fates(&rank_copies(&four, None).expect("one cluster"))[3], (6, EntryFate::NeverAcknowledged));
}

#[test]
fn a_change_of_membership_in_the_tail_counts_both_ways() {
    // two of three are enough; with the fourth voter that may have been added they are not
    let mut best = copy(1, 3, &[1, 1, 1], 2, 2);
    let change = LoggedMembershipChange {
        index: 3,
        term: 1,
        mark: EntryMark::Uncertain,
        change: "add".to_owned(),
        member: "4".to_owned(),
        name: None,
        peer_urls: Vec::new(),
    };
    let others = [copy(2, 3, &[1, 1], 2, 2)];
    let with = |best: &EtcdFiles| rank_copies(&[best.clone(), others[0].clone()], None).expect("one cluster");
    assert!(matches!(with(&best).loss, PossibleLoss::Lossless { .. }));
    best.membership.history.push(change.clone());
    assert!(
        matches!(with(&best).loss, PossibleLoss::Lossless { .. }),
        "two of four are half, which is enough"
    );
    best.membership.history.push(LoggedMembershipChange { member: "5".to_owned(), ..change });
    assert!(matches!(with(&best).loss, PossibleLoss::AtRisk { .. }));
}

fn removal(index: u64, member: &str, mark: EntryMark) -> LoggedMembershipChange {
    LoggedMembershipChange {
        index,
        term: 1,
        mark,
        change: "remove".to_owned(),
        member: member.to_owned(),
        name: None,
        peer_urls: Vec::new(),
    }
}

#[test]
fn a_removed_member_is_never_the_best() {
    // m3 has its own removal, which m2 does not have yet: what m1 and m3 committed before it is only on m3
    let mut removed = copy(3, 3, &[1, 1, 1, 1], 4, 2);
    removed.membership.history.push(removal(4, "3", EntryMark::Committed));
    let behind = copy(2, 3, &[1, 1], 2, 2);
    let ranking = rank_copies(&[removed.clone(), behind], None).expect("one cluster");
    assert_eq!(order(&ranking), ["m2", "m3"]);
    assert_eq!((ranking.voters, ranking.disks, ranking.order[1].removed), (Some(2), 1, true));
    assert_eq!(ranking.order[1].beyond_best, Some(IndexSpan { first: 3, last: 4 }));
    assert!(matches!(ranking.loss, PossibleLoss::AtRisk { .. }), "{:?}", ranking.loss);
    let alone = rank_copies(&[removed], None).expect("one cluster");
    assert!(alone.order[0].removed && matches!(alone.loss, PossibleLoss::AtRisk { .. }), "{alone:?}");
}

#[test]
fn the_order_of_arguments_does_not_matter() {
    let mut learner = copy(4, 3, &[1, 1], 2, 2);
    learner.membership.members.push(EtcdStoredMember { id: "4".to_owned(), ..EtcdStoredMember::default() });
    let mut twin = copy(2, 3, &[1, 1], 2, 2);
    twin.path = "copy of m2".to_owned();
    let mut copies = vec![copy(2, 3, &[1, 1], 2, 2), learner, copy(1, 3, &[1, 1], 2, 2), twin];
    for _ in 0..copies.len() {
        copies.rotate_left(1);
        let ranking = rank_copies(&copies, None).expect("one cluster");
        assert_eq!(order(&ranking), ["copy of m2", "m1", "m2", "m4"]);
        assert_eq!(
            ranking.order.iter().map(|copy| copy.counts).collect::<Vec<_>>(),
            [true, true, false, false]
        );
    }
}

#[test]
fn copies_that_are_older_than_their_disks() {
    // entry 5 is committed, so two of three had it, but only the first copy has it
    let copies = [copy(1, 3, &[1; 5], 5, 5), copy(2, 3, &[1; 2], 2, 2), copy(3, 3, &[1; 3], 2, 2)];
    let ranking = rank_copies(&copies, None).expect("one cluster");
    let PossibleLoss::AtRisk { why, .. } = &ranking.loss else { unreachable!("{:?}", ranking.loss) };
    assert!(why.contains("at least one copy is older"), "{why}");
    // the lost disk can have had it
    let mut copies = copies[..2].to_vec();
    copies[0].written_at = Some("2026-12-21T10:00:00Z".to_owned());
    copies[1].written_at = Some("2026-12-21T08:00:00Z".to_owned());
    let ranking = rank_copies(&copies, None).expect("one cluster");
    let PossibleLoss::Lossless { condition, .. } = &ranking.loss else { unreachable!("{:?}", ranking.loss) };
    assert!(
        condition.contains("as its member left it") && condition.contains("the member of m2"),
        "{condition}"
    );
    copies[1].written_at = Some("2026-12-21T09:59:00Z".to_owned());
    let PossibleLoss::Lossless { condition, .. } = rank(&copies).loss else { unreachable!("as before") };
    assert!(condition.ends_with("m2 2026-12-21 09:59:00 UTC, m1 2026-12-21 10:00:00 UTC"), "{condition}");
}

fn rank(copies: &[EtcdFiles]) -> Ranking {
    rank_copies(copies, None).expect("one cluster")
}

fn addition(index: u64, member: &str, mark: EntryMark) -> LoggedMembershipChange {
    LoggedMembershipChange { change: "add".to_owned(), ..removal(index, member, mark) }
}

#[test]
fn only_the_voters_of_its_time_hold_a_committed_entry() {
    let is_lossless = |copies: &[EtcdFiles]| matches!(rank(copies).loss, PossibleLoss::Lossless { .. });
    let mut copies = vec![copy(1, 3, &[1; 5], 5, 5), copy(2, 3, &[1; 2], 2, 2), copy(3, 3, &[1; 2], 2, 2)];
    assert!(!is_lossless(&[&copies[..], &[copy(4, 3, &[1; 5], 4, 4)]].concat()), "m4 is a learner");
    copies[0].membership.history = vec![addition(2, "3", EntryMark::Applied)];
    assert!(!is_lossless(&copies));
    copies[0].membership.history = vec![addition(3, "3", EntryMark::Applied)];
    assert!(is_lossless(&copies), "other voters may have committed it");
}

#[test]
fn a_removal_that_may_not_be_committed_counts_both_ways() {
    let mut only = copy(1, 3, &[1, 1, 1], 2, 2);
    only.membership.history.push(removal(3, "3", EntryMark::Uncertain));
    let ranking = rank(&[only]);
    let PossibleLoss::AtRisk { why, .. } = &ranking.loss else { unreachable!("{:?}", ranking.loss) };
    assert!(ranking.voters == Some(2) && why.contains("membership was changing"), "{why}");
}

#[test]
fn only_a_committed_removal_excludes_a_copy() {
    let is_excluded = |change: LoggedMembershipChange| {
        let mut best = copy(1, 3, &[1, 1, 1], 2, 2);
        best.membership.history.push(change);
        rank(&[best, copy(2, 3, &[1, 1], 2, 2)]).order[1].removed
    };
    assert!(is_excluded(removal(2, "2", EntryMark::Applied)));
    assert!(!is_excluded(removal(3, "2", EntryMark::Uncertain)));
    assert!(!is_excluded(removal(2, "2", EntryMark::Overwritten)));
    assert!(!is_excluded(addition(2, "2", EntryMark::Applied)));
}

#[test]
fn the_voters_come_neither_from_an_overwritten_entry_nor_from_a_damaged_copy() {
    let mut best = copy(1, 3, &[1, 1, 2], 2, 2);
    best.membership.history.push(addition(3, "4", EntryMark::Overwritten));
    let mut broken = copy(2, 5, &[1, 1, 2], 3, 3);
    broken.add_damage("f", "p", "w");
    assert_eq!(rank(&[best, broken]).voters, Some(3));
}

#[test]
fn a_log_that_may_lack_acknowledged_writes_does_not_count() {
    let counts = |terms: &[u64], unread: &str| {
        let mut one = copy(1, 3, terms, 3, 3);
        one.membership.history =
            (1..=3).map(|id| addition(id, &id.to_string(), EntryMark::Applied)).collect();
        one.gaps.push(UnreadPart { what: unread.to_owned(), why: "denied".into() });
        rank(&[one]).order[0].counts
    };
    assert!(counts(&[1, 1, 1, 1], "snapshot") && counts(&[1, 1, 2], "snapshot"));
    assert!(!counts(&[1, 1, 1], "snapshot"), "a start on an empty disk writes the same");
    assert!(!counts(&[1, 1, 1, 2], WRITE_AHEAD_LOG));
}

#[test]
fn other_clusters_and_contradictions_are_refused() {
    let mut other = copy(2, 3, &[1], 1, 1);
    other.identity = Some(EtcdIdentity { member: "2".to_owned(), cluster: "d".to_owned() });
    let error = rank_copies(&[copy(1, 3, &[1], 1, 1), other], None).expect_err("two clusters");
    assert!(error.to_string().contains("m1 is from cluster c, m2 is from cluster d"), "{error}");
    let mut bare = copy(2, 3, &[1], 1, 1);
    (bare.log, bare.identity) = (None, None);
    bare.membership.members = vec![EtcdStoredMember { id: "9".to_owned(), ..EtcdStoredMember::default() }];
    assert!(rank_copies(&[copy(1, 3, &[1], 1, 1), bare], None).is_err());
    let split = rank_copies(&[copy(1, 3, &[1, 2, 2], 3, 3), copy(2, 3, &[1, 3, 3, 3], 3, 3)], None);
    assert_eq!(split, Err(RankError::Fork { first: "m1".to_owned(), second: "m2".to_owned() }));
    assert_eq!(rank_copies(&[], None), Err(RankError::Nothing));
}

#[test]
fn without_members_the_number_of_voters_is_asked_for() {
    let mut log_only = copy(1, 0, &[1, 1], 2, 2);
    log_only.database = None;
    let copies = [log_only];
    assert!(matches!(rank_copies(&copies, None).expect("one").loss, PossibleLoss::Unknown { .. }));
    assert!(matches!(rank_copies(&copies, Some(3)).expect("one").loss, PossibleLoss::AtRisk { .. }));
    assert!(matches!(rank_copies(&copies, Some(1)).expect("one").loss, PossibleLoss::Lossless { .. }));
}

proptest! {
    /// A little raft: one leader after the other appends and replicates; whatever a majority has of the leader's own
    /// term is committed. When enough disks survive, the best of them has every committed entry.
    #[test]
    fn the_best_of_enough_disks_has_everything(
        voters in 1usize..6,
        rounds in proptest::collection::vec((0usize..6, proptest::collection::vec(0usize..6, 0..6), 0usize..4), 1..12),
        survivors in proptest::collection::btree_set(0usize..6, 1..6),
    ) {
        let mut logs: Vec<Vec<u64>> = vec![Vec::new(); voters];
        let mut committed: Vec<u64> = Vec::new();
        for (at, (leader, reached, appended)) in rounds.into_iter().enumerate() {
            let (leader, term) = (leader % voters, at as u64 + 1);
            let key = |log: &Vec<u64>| (log.last().copied(), log.len());
            let electors: BTreeSet<usize> =
                (0..voters).filter(|voter| key(&logs[*voter]) <= key(&logs[leader])).collect();
            if electors.len() < majority_size(voters) {
                continue;
            }
            logs[leader].extend(std::iter::repeat_n(term, appended));
            let followers: BTreeSet<usize> = reached.into_iter().map(|follower| follower % voters).chain([leader]).collect();
            for follower in &followers {
                logs[*follower] = logs[leader].clone();
            }
            if followers.len() >= majority_size(voters) && logs[leader].last() == Some(&term) {
                committed = logs[leader].clone();
            }
        }
        let survivors: BTreeSet<usize> = survivors.into_iter().map(|survivor| survivor % voters).collect();
        let copies: Vec<EtcdFiles> =
            survivors.iter().map(|at| copy(at + 1, voters, &logs[*at], 0, 0)).collect();
        let ranking = rank_copies(&copies, None).expect("one cluster");
        let best = &logs[survivors.iter().copied().nth(ranking.order[0].copy).expect("one of them")];
        if matches!(ranking.loss, PossibleLoss::Lossless { .. }) {
            prop_assert!(best.len() >= committed.len() && best[..committed.len()] == committed[..]);
            let never = ranking.entries_at_risk.iter().filter(|risk| risk.fate == EntryFate::NeverAcknowledged);
            prop_assert!(never.into_iter().all(|risk| risk.entry.index > committed.len() as u64));
        }
        let with_entries = survivors.iter().filter(|at| !logs[**at].is_empty()).count();
        prop_assert_eq!(with_entries > voters - majority_size(voters),
            matches!(ranking.loss, PossibleLoss::Lossless { .. }));
    }
}
