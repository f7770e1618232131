//! By how much a recovery raises revisions, epochs and indexes. A backup does not show how far the cluster came after it, or that
//! it was restored before. So a restore raises them to a number that grows with the clock, faster than a cluster counts, and no
//! other recovery passes that number.

use super::situation::Situation;
use crate::copies::{CLOCK_START, find_clock_limit, find_restore_position};
use crate::format::consul::TERM_JUMP;
use crate::plan::parse_run_time;
use jiff::Timestamp;

/// More than servers of Consul begin while they have no quorum.
const TERMS_PER_SECOND: u64 = 10;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Jump {
    pub(super) distance: u64,
    /// Whether it passes every number that the lost servers can have given.
    pub(super) is_sufficient: bool,
}

impl Situation {
    /// The epoch of fencing tokens after this recovery. Seconds are above every epoch that an earlier recovery or a person has
    /// set, also if the data that is left does not contain that one. A clock that is behind does not lower the epoch.
    pub(super) fn next_lock_epoch(&self) -> u64 {
        read_clock(self.now).max(self.consul.stored_lock_epoch.saturating_add(1))
    }

    /// `usual`: more than the lost servers can be ahead of a survivor.
    pub(super) fn plan_jump(&self, from: u64, per_second: u64, usual: u64) -> Jump {
        let until_limit = find_clock_limit(self.now, per_second).saturating_sub(from);
        // A host that was lost during a run keeps the numbers of that run, although the others were rolled back.
        let usual = usual.saturating_mul(1 + self.earlier_runs.rolled_back.len() as u64);
        choose_jump(until_limit, usual, self.etcd.backup.is_some() || self.files_backup.is_some())
    }

    /// A raft term of Consul above that of every lost server. Terms also grow without a quorum, so a survivor's own says little.
    pub(super) fn plan_term(&self, seen: u64) -> u64 {
        let until_limit = find_clock_limit(self.now, TERMS_PER_SECOND).saturating_sub(seen);
        seen.saturating_add(choose_jump(until_limit, TERM_JUMP, true).distance)
    }

    /// The positions to which the runs that were rolled back have raised the data. Soon after another recovery, a run jumps only as
    /// far as the clock has gone on. Its id says where that was.
    pub(super) fn list_undone_jumps(&self) -> Vec<u64> {
        let times = self.earlier_runs.rolled_back.iter().filter_map(|run| parse_run_time(run));
        times.map(|time| find_restore_position(self.facts.common.backend, time)).collect()
    }
}

/// Seconds since 1970, but not before [`CLOCK_START`].
fn read_clock(time: Timestamp) -> u64 {
    u64::try_from(time.as_second()).unwrap_or_default().max(CLOCK_START)
}

fn choose_jump(until_limit: u64, usual: u64, is_restore: bool) -> Jump {
    match until_limit {
        0 => Jump { distance: usual, is_sufficient: !is_restore },
        _ if is_restore => Jump { distance: until_limit, is_sufficient: true },
        _ => Jump { distance: until_limit.min(usual), is_sufficient: true },
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::copies::ELECTIONS_PER_SECOND;

    #[test]
    fn a_restore_passes_all_earlier_recoveries() {
        let recover =
            |from: u64, limit: u64, is_restore| from + choose_jump(limit - from, 1000, is_restore).distance;
        assert_eq!(recover(7, 50_000, false), 1007);
        let restored = recover(7, 50_000, true);
        let from_survivor = recover(restored + 1, 50_010, false);
        assert!(from_survivor > restored + 1);
        assert!(recover(7, 50_020, true) > from_survivor);
    }

    #[test]
    fn a_run_passes_the_numbers_of_one_that_was_abandoned() {
        let mut situation = crate::recover::testing::sample_situation();
        situation.now = "2026-12-01T00:00:00Z".parse().expect("a time");
        let first = situation.plan_jump(7, ELECTIONS_PER_SECOND, 1000).distance;
        situation.earlier_runs.rolled_back.insert("r0".into());
        assert_eq!(situation.plan_jump(7, ELECTIONS_PER_SECOND, 1000).distance, first + 1000);
    }

    #[test]
    fn without_the_clock_a_restore_needs_the_epoch_of_locks() {
        assert_eq!(choose_jump(0, 1000, true), Jump { distance: 1000, is_sufficient: false });
        assert!(choose_jump(0, 1000, false).is_sufficient);
    }
}
