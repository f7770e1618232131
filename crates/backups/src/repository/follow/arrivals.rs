//! etcd does not record when a change was made. The time at which it arrives stands for that, as long as reads of the cluster's revision
//! prove that it was made only just before.

use jiff::{SignedDuration, Timestamp};
use std::collections::VecDeque;

/// A change usually arrives within milliseconds. This much can be proven with two reads a second on a busy machine.
const ON_TIME: SignedDuration = SignedDuration::from_secs(2);

pub(super) struct Arrivals {
    /// The revision of the cluster when the watch began.
    backlog: i64,
    /// Each change from before this time has arrived.
    confirmed_at: Timestamp,
    /// At each of these times the cluster was at most at that revision, which has not arrived yet.
    awaited: VecDeque<(Timestamp, i64)>,
}

impl Arrivals {
    pub(super) fn new(confirmed_at: Timestamp, backlog: i64) -> Arrivals {
        Arrivals { backlog, confirmed_at, awaited: VecDeque::new() }
    }

    /// `asked_at` is from before the read.
    pub(super) fn add_reading(&mut self, asked_at: Timestamp, revision: i64) {
        self.awaited.push_back((asked_at, revision));
    }

    /// Returns the time before which no change is outstanding.
    pub(super) fn confirm(&mut self, arrived: i64) -> Timestamp {
        while let Some((time, _)) = self.awaited.pop_front_if(|(_, revision)| *revision <= arrived) {
            self.confirmed_at = self.confirmed_at.max(time);
        }
        self.confirmed_at
    }

    pub(super) fn is_late(&mut self, revision: i64, arrived_at: Timestamp) -> bool {
        let made_after = self.confirm(revision - 1);
        revision <= self.backlog || arrived_at.duration_since(made_after) > ON_TIME
    }

    pub(super) fn is_behind(&self) -> bool {
        !self.awaited.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(ms: i64) -> Timestamp {
        Timestamp::from_millisecond(ms).expect("a time")
    }

    #[test]
    fn a_change_from_before_the_watch_is_late_however_short_the_pause() {
        let mut arrivals = Arrivals::new(at(1000), 7);
        arrivals.add_reading(at(1100), 7);
        assert!(arrivals.is_late(7, at(1110)));
        assert!(!arrivals.is_late(8, at(1120)));
    }

    #[test]
    fn a_change_is_late_after_the_shipper_was_frozen() {
        let mut arrivals = Arrivals::new(at(0), 7);
        arrivals.add_reading(at(60_000), 7);
        assert!(!arrivals.is_late(8, at(60_400)));
        assert!(arrivals.is_late(9, at(70_000)));
        arrivals.add_reading(at(70_100), 10);
        assert!(arrivals.is_late(10, at(70_200)), "it may be from the pause too");
        assert!(!arrivals.is_late(11, at(70_300)));
    }

    #[test]
    fn a_watch_that_lags_behind_the_reads_is_late() {
        let mut arrivals = Arrivals::new(at(0), 0);
        (1..=10).for_each(|second| arrivals.add_reading(at(second * 1000), second * 100));
        assert!(arrivals.is_late(150, at(10_000)));
        assert!(arrivals.is_behind());
        assert!(!arrivals.is_late(950, at(10_100)));
        assert_eq!(arrivals.confirm(1000), at(10_000));
        assert!(!arrivals.is_behind());
    }
}
