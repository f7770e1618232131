//! Whether the parts of a data directory fit together: database, log and `.snap` file. Values in, discrepancies out.

use super::buckets::SystemRecords;
use super::snap::SnapFile;
use super::wal::{LogScan, WalEnding};
use serde::Serialize;
use std::collections::BTreeSet;

/// Something about the parts of a data directory that does not fit together, or is worth knowing before it is used.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case", tag = "kind")]
pub enum Discrepancy {
    /// Raft counts members that the `members` bucket does not have: they vote and cannot be seen (ghosts).
    Ghosts { members: Vec<u64> },
    /// The `members` bucket has members that raft does not count: they come back with 3.6 (zombies).
    Zombies { members: Vec<u64> },
    /// Voters of raft that the `members` bucket calls learners: 3.6 counts too many learners.
    VotersCalledLearners { members: Vec<u64> },
    /// Learners of raft that the `members` bucket calls voters.
    LearnersCalledVoters { members: Vec<u64> },
    /// Members that are both there and removed.
    PresentAndRemoved { members: Vec<u64> },
    /// The membership that raft counts and the one of the `members` bucket have no member in common, as a restored database
    /// has before its first start.
    FreshlyRestored,
    /// Like `FreshlyRestored`, but after the first start: servers write raft's membership only when it changes.
    RestoredAndStarted,
    /// The member whose log this is was removed from the cluster: its data must not become a new cluster.
    SelfRemoved { member: u64 },
    /// The member whose log this is, is not in the membership.
    SelfUnknown { member: u64 },
    /// Committed entries that are not in the database yet. A server that starts on the directory applies them; a copy of
    /// the database alone loses them.
    CommittedNotApplied { first: u64, last: u64 },
    /// Entries in the log that are not known to be committed.
    Uncertain { first: u64, last: u64 },
    /// The database is ahead of the log's commit. Commit is not synced by itself, so this is how a crash leaves them:
    /// everything up to the database's index is committed.
    CommitLags { commit: u64, consistent_index: u64 },
    /// The database is ahead of the last entry of the log: they are not of the same moment, or not of the same member.
    DatabaseAheadOfLog { consistent_index: u64, last: u64 },
    /// Entries between the database and the first entry of the log are missing.
    LogStartsLate { consistent_index: u64, first: u64 },
    /// The `.snap` file covers more than the database holds: the database is older, or of another member.
    SnapAheadOfDatabase {
        /// The `.snap` file's index.
        snap: u64,
        consistent_index: u64,
    },
    /// The log has no record of the `.snap` file's snapshot, so a server does not use it.
    SnapNotInLog {
        /// The `.snap` file's index.
        snap: u64,
    },
    /// The `.snap` file's checksum covers keys that clients wrote through the v2 API; 3.6 refuses to start on them.
    V2Keys { keys: u64 },
    /// The log ends in a record that a crash tore. Nothing acknowledged is in it.
    TornEnd,
    /// The last file of the log ends inside of a record: a crash leaves this too, but so does an incomplete copy.
    CutEnd,
}

/// Compares what is there. Parts that are absent are not compared.
pub fn find_discrepancies(
    records: Option<&SystemRecords>,
    scan: Option<&LogScan>,
    snap: Option<&SnapFile>,
) -> Vec<Discrepancy> {
    let mut found = Vec::new();
    if let Some(records) = records {
        compare_membership(records, scan, &mut found);
    }
    if let (Some(records), Some(scan)) = (records, scan) {
        compare_identity(records, scan, &mut found);
        compare_indices(records, scan, &mut found);
    }
    // What a database has applied beyond the end of its log was in the part that is missing.
    let is_ahead = found.iter().any(|one| matches!(one, Discrepancy::DatabaseAheadOfLog { .. }));
    if let Some(WalEnding::Torn(end)) = scan.map(|scan| &scan.ending)
        && !is_ahead
    {
        found.push(if end.cut { Discrepancy::CutEnd } else { Discrepancy::TornEnd });
    }
    if let Some(snap) = snap {
        compare_snap(records, scan, snap, &mut found);
    }
    found
}

fn compare_membership(records: &SystemRecords, scan: Option<&LogScan>, found: &mut Vec<Discrepancy>) {
    let ids: BTreeSet<u64> = records.members.keys().copied().collect();
    let both: Vec<u64> = ids.intersection(&records.removed).copied().collect();
    if !both.is_empty() {
        found.push(Discrepancy::PresentAndRemoved { members: both });
    }
    // before 3.5 the database does not hold raft's membership
    let Some(conf) = &records.meta.conf_state else { return };
    let voters: BTreeSet<u64> = conf.voters.iter().chain(&conf.voters_outgoing).copied().collect();
    let learners: BTreeSet<u64> = conf.learners.iter().chain(&conf.learners_next).copied().collect();
    let counted: BTreeSet<u64> = voters.union(&learners).copied().collect();
    if counted.is_disjoint(&ids) {
        if !counted.is_empty() || !ids.is_empty() {
            // A restore writes one entry for each member.
            let last =
                scan.and_then(|scan| scan.last).map(|last| last.index).max(records.meta.consistent_index);
            let is_started = last > Some(ids.len() as u64);
            found.push(match is_started {
                true => Discrepancy::RestoredAndStarted,
                false => Discrepancy::FreshlyRestored,
            });
        }
        return;
    }
    let learns = |id: &u64| records.members.get(id).is_some_and(|member| member.is_learner);
    let mut tell = |members: Vec<u64>, make: fn(Vec<u64>) -> Discrepancy| {
        if !members.is_empty() {
            found.push(make(members));
        }
    };
    tell(counted.difference(&ids).copied().collect(), |members| Discrepancy::Ghosts { members });
    tell(ids.difference(&counted).copied().collect(), |members| Discrepancy::Zombies { members });
    tell(voters.iter().filter(|id| learns(id)).copied().collect(), |members| {
        Discrepancy::VotersCalledLearners { members }
    });
    let present = learners.intersection(&ids).filter(|id| !learns(id) && !voters.contains(id));
    tell(present.copied().collect(), |members| Discrepancy::LearnersCalledVoters { members });
}

fn compare_identity(records: &SystemRecords, scan: &LogScan, found: &mut Vec<Discrepancy>) {
    let Some(identity) = scan.identity else { return };
    let member = identity.member;
    if records.removed.contains(&member) {
        found.push(Discrepancy::SelfRemoved { member });
    } else if !records.members.is_empty() && !records.members.contains_key(&member) {
        found.push(Discrepancy::SelfUnknown { member });
    }
}

fn compare_indices(records: &SystemRecords, scan: &LogScan, found: &mut Vec<Discrepancy>) {
    let (Some(applied), Some(last)) = (records.meta.consistent_index, scan.last) else { return };
    let commit = scan.commit_index();
    if applied > last.index {
        // Behind damage, the log goes on unread.
        let is_whole = !matches!(scan.ending, WalEnding::Damaged(_));
        found.extend(
            is_whole
                .then_some(Discrepancy::DatabaseAheadOfLog { consistent_index: applied, last: last.index }),
        );
    } else if applied > commit {
        found.push(Discrepancy::CommitLags { commit, consistent_index: applied });
    }
    if let Some(first) = scan.first_index.filter(|first| *first > applied.saturating_add(1)) {
        found.push(Discrepancy::LogStartsLate { consistent_index: applied, first });
    }
    let known = commit.min(last.index);
    if known > applied {
        found.push(Discrepancy::CommittedNotApplied { first: applied + 1, last: known });
    }
    let sure = known.max(applied);
    if last.index > sure {
        found.push(Discrepancy::Uncertain { first: sure + 1, last: last.index });
    }
}

fn compare_snap(
    records: Option<&SystemRecords>,
    scan: Option<&LogScan>,
    snap: &SnapFile,
    found: &mut Vec<Discrepancy>,
) {
    // A server that misses its database makes an empty one before it gives up.
    let read_applied =
        |records: &SystemRecords| records.meta.consistent_index.or(records.members.is_empty().then_some(0));
    if let Some(applied) = records.and_then(read_applied)
        && snap.index > applied
    {
        found.push(Discrepancy::SnapAheadOfDatabase { snap: snap.index, consistent_index: applied });
    }
    if scan.is_some_and(|scan| !scan.snapshots.iter().any(|mark| mark.index == snap.index)) {
        found.push(Discrepancy::SnapNotInLog { snap: snap.index });
    }
    if snap.v2_keys > 0 {
        found.push(Discrepancy::V2Keys { keys: snap.v2_keys });
    }
}

#[cfg(test)]
mod tests {
    use super::super::buckets::{ConfState, MemberRecord};
    use super::super::wal::scan_segments;
    use super::*;

    fn records(voters: &[u64], learners: &[u64], members: &[(u64, bool)]) -> SystemRecords {
        let mut records = SystemRecords::default();
        let (voters, learners) = (voters.to_vec(), learners.to_vec());
        records.meta.conf_state = Some(ConfState { voters, learners, ..ConfState::default() });
        for (id, is_learner) in members {
            records
                .members
                .insert(*id, MemberRecord { id: *id, is_learner: *is_learner, ..MemberRecord::default() });
        }
        records
    }

    #[test]
    fn memberships_are_compared() {
        let one = |id: u64| vec![id];
        let mut started = records(&[1, 2], &[], &[(9, false)]);
        started.meta.consistent_index = Some(5);
        let cases = [
            (records(&[1, 2], &[3], &[(1, false), (2, false), (3, true)]), vec![]),
            (records(&[1, 2], &[], &[(1, false)]), vec![Discrepancy::Ghosts { members: one(2) }]),
            (records(&[1], &[], &[(1, false), (2, false)]), vec![Discrepancy::Zombies { members: one(2) }]),
            (
                records(&[1, 2], &[], &[(1, false), (2, true)]),
                vec![Discrepancy::VotersCalledLearners { members: one(2) }],
            ),
            (
                records(&[1], &[2], &[(1, false), (2, false)]),
                vec![Discrepancy::LearnersCalledVoters { members: one(2) }],
            ),
            (records(&[1, 2], &[], &[(9, false)]), vec![Discrepancy::FreshlyRestored]),
            (started, vec![Discrepancy::RestoredAndStarted]),
        ];
        for (records, expected) in cases {
            assert_eq!(find_discrepancies(Some(&records), None, None), expected);
        }
    }

    #[test]
    fn an_empty_database_is_older_than_any_snap_file() {
        let snap = SnapFile { index: 100, ..SnapFile::default() };
        let found = find_discrepancies(Some(&SystemRecords::default()), None, Some(&snap));
        assert_eq!(found, [Discrepancy::SnapAheadOfDatabase { snap: 100, consistent_index: 0 }]);
    }

    #[test]
    fn indices_are_compared() {
        use super::super::wal::{EntryId, HardState, LogIdentity};
        let mut records = records(&[1], &[], &[(1, false)]);
        let mut log = scan_segments(&[]);
        log.identity = Some(LogIdentity { member: 1, cluster: 5 });
        let mut at = |applied, commit, last| {
            records.meta.consistent_index = Some(applied);
            log.state = Some(HardState { term: 2, vote: 1, commit });
            log.first_index = Some(1);
            log.last = Some(EntryId { term: 2, index: last });
            find_discrepancies(Some(&records), Some(&log), None)
        };
        assert_eq!(at(10, 10, 10), []);
        assert_eq!(at(228, 227, 228), [Discrepancy::CommitLags { commit: 227, consistent_index: 228 }]);
        let (missing, uncertain) = (
            Discrepancy::CommittedNotApplied { first: 6, last: 8 },
            Discrepancy::Uncertain { first: 9, last: 10 },
        );
        assert_eq!(at(5, 8, 10), [missing, uncertain]);
        assert_eq!(at(12, 8, 10), [Discrepancy::DatabaseAheadOfLog { consistent_index: 12, last: 10 }]);
    }
}
