//! Members that start empty elect each other, and give the same zxids, terms and indexes a second time, often under the old ids.
//! These signs of it need neither keys nor hashes, so a check can afford them.

use super::DataCopy;
use crate::facts::{EtcdMembership, Member};

/// By how much the clocks of two leaders may differ.
const CLOCK_SKEW_MS: i64 = 60_000;

/// A new etcd has its first write, revision 2, at raft index 4 or later. No entry adds more than one revision.
const FIRST_SPARE_ENTRIES: i128 = 2;

/// Below this revision, a few entries that write no key hide a restore.
const RESTORE_SHOWS_FROM: u64 = 100;

/// The last entry in a database of etcd. Only its revision counts apart from the index of the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AppliedEntry {
    pub index: u64,
    pub revision: u64,
}

impl AppliedEntry {
    /// Counts the entries that added no revision.
    fn count_spare_entries(self) -> i128 {
        i128::from(self.index) - i128::from(self.revision)
    }

    /// Whether that is certain. A restore keeps the revision, and begins a new log.
    pub fn is_after_restore(self) -> bool {
        self.count_spare_entries() < FIRST_SPARE_ENTRIES
    }

    /// Whether its log has begun again without a restore. In one log, the spare entries never become fewer.
    fn is_of_new_log(self, old: AppliedEntry) -> bool {
        // Early versions of 3.5 can store the index of an entry apart from its effect.
        let has_fewer = self.count_spare_entries() + 1 < old.count_spare_entries();
        self.revision > old.revision
            && has_fewer
            && old.revision >= RESTORE_SHOWS_FROM
            && !self.is_after_restore()
    }
}

/// A transaction of ZooKeeper, with the time of the leader that has made it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DatedEntry {
    pub zxid: u64,
    pub time_ms: i64,
}

/// The oldest and the newest entry of a log. Entries of Raft have no time.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct LogTimes {
    pub first: Option<DatedEntry>,
    pub last: Option<DatedEntry>,
}

/// The members that a copy lists.
#[derive(Debug, Clone, Copy, Default)]
pub enum MemberList<'a> {
    #[default]
    Unread,
    Stored(&'a EtcdMembership),
    Reported(&'a [Member]),
}

impl MemberList<'_> {
    /// A member of etcd publishes its client URLs at its first start, and no list forgets them.
    pub(super) fn has_started(self, id: &str) -> Option<bool> {
        match self {
            MemberList::Unread => None,
            MemberList::Stored(list) => list
                .members
                .iter()
                .find(|member| member.id == id)
                .map(|member| !member.client_urls.is_empty()),
            MemberList::Reported(list) => {
                list.iter().find(|member| member.id == id).map(|member| member.started)
            }
        }
    }
}

/// Whether the log of `new` has begun again since that of `old` ended.
pub(super) fn has_begun_again(new: &DataCopy<'_>, old: &DataCopy<'_>) -> bool {
    let ends = new.log_end.zip(old.log_end);
    let is_behind_follower = new.leads && ends.is_some_and(|(new, old)| new < old);
    let has_forgotten = (new.leads || new.started_as.is_some())
        && ends.is_some_and(|(new, old)| new >= old)
        && old.started_as.is_some_and(|id| new.members.has_started(id) == Some(false));
    let is_younger =
        new.times.first.zip(old.times.last).is_some_and(|(first, last)| is_out_of_order(first, last));
    let is_new_log = new.applied.zip(old.applied).is_some_and(|(new, old)| new.is_of_new_log(old));
    is_behind_follower || has_forgotten || is_younger || is_new_log
}

/// In one history, a transaction with a lower zxid is not younger.
fn is_out_of_order(first: DatedEntry, last: DatedEntry) -> bool {
    let skew = if first.zxid >> 32 == last.zxid >> 32 { 0 } else { CLOCK_SKEW_MS };
    first.zxid <= last.zxid && first.time_ms > last.time_ms.saturating_add(skew)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::copies::{Rebirth, relate};
    use crate::facts::LogPosition;
    use crate::profile::BackendKind;

    fn end_at(term: u64, index: u64) -> DataCopy<'static> {
        DataCopy::at_log_end(BackendKind::Etcd, LogPosition { term, index })
    }

    #[test]
    fn only_a_leader_must_have_what_the_others_have() {
        let leader = DataCopy { leads: true, ..end_at(2, 10) };
        assert_eq!(relate(&leader, &end_at(2, 11)).rebirth, Rebirth::First);
        assert_eq!(relate(&end_at(2, 11), &leader).rebirth, Rebirth::Second);
        assert_eq!(relate(&end_at(2, 11), &leader).order, None);
        assert_eq!(relate(&leader, &end_at(1, 50)).rebirth, Rebirth::Unseen);
        assert_eq!(relate(&end_at(2, 10), &end_at(2, 11)).rebirth, Rebirth::Unseen);
    }

    #[test]
    fn a_longer_log_knows_of_each_member_that_has_started() {
        let listed = [Member { id: "a".into(), started: false, ..Member::default() }];
        let lister =
            DataCopy { started_as: Some("b"), members: MemberList::Reported(&listed), ..end_at(3, 50) };
        let started = |term| DataCopy { started_as: Some("a"), ..end_at(term, 10) };
        assert_eq!(relate(&lister, &started(3)).rebirth, Rebirth::First);
        assert_eq!(relate(&lister, &started(4)).rebirth, Rebirth::Unseen);
        assert_eq!(relate(&lister, &end_at(3, 10)).rebirth, Rebirth::Unseen);
    }

    #[test]
    fn the_clocks_of_two_leaders_may_differ() {
        let dated = |zxid, time_ms| {
            let entry = Some(DatedEntry { zxid, time_ms });
            DataCopy {
                times: LogTimes { first: entry, last: entry },
                ..DataCopy::unread(BackendKind::Zookeeper)
            }
        };
        let old = dated(2 << 32 | 5, 100_000);
        for (zxid, time_ms, expected) in [
            (2 << 32 | 1, 100_001, Rebirth::First),
            (1 << 32 | 1, 150_000, Rebirth::Unseen),
            (1 << 32 | 1, 170_000, Rebirth::First),
            (2 << 32 | 6, 170_000, Rebirth::Unseen),
        ] {
            assert_eq!(relate(&dated(zxid, time_ms), &old).rebirth, expected, "{zxid:#x} at {time_ms}");
        }
    }
}
