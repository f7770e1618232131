//! Follows the number of keys through the changes, to find where most of them were deleted. A shipper keeps it in each header, since
//! keys can come and go between two snapshots.

use super::coverage::{FALL_LASTS, Point, is_emptied};
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};

/// Keys that go more slowly than this are no sudden loss.
const PEAK_LASTS: SignedDuration = SignedDuration::from_hours(1);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct KeyCount {
    pub(super) count: u64,
    peak: u64,
    /// The last moment with nearly as many keys as the peak.
    full: i64,
    full_at: Timestamp,
    /// Whether most keys have been gone since the peak. Some may be back.
    #[serde(default)]
    has_fallen: bool,
}

impl KeyCount {
    pub(super) fn new(count: u64, at: Point) -> KeyCount {
        KeyCount { count, peak: count, full: at.position, full_at: at.time, has_fallen: false }
    }

    pub(super) fn add(&mut self, keys: i64) {
        self.count = self.count.saturating_add_signed(keys);
    }

    /// All changes up to this moment have been added.
    pub(super) fn note_moment(&mut self, at: Point) {
        self.has_fallen |= is_emptied(self.peak, self.count);
        let lasts = if self.has_fallen { FALL_LASTS } else { PEAK_LASTS };
        if self.count > self.peak || at.time.duration_since(self.full_at) > lasts {
            self.peak = self.count;
        }
        if self.count >= self.peak - self.peak / 100 {
            (self.full, self.full_at, self.has_fallen) = (at.position, at.time, false);
        }
    }

    /// Takes over a higher peak that a shipper has seen up to a position.
    pub(super) fn adopt_peak(&mut self, other: &KeyCount, position: i64) {
        if other.peak > self.peak && other.full <= position {
            *self = KeyCount { count: self.count, ..*other };
        }
    }

    /// What fell, and the last moment before.
    pub(super) fn find_fall(&self) -> Option<(String, Point)> {
        let what = format!("the number of keys fell from {} to {}", self.peak, self.count);
        is_emptied(self.peak, self.count).then_some((what, Point { time: self.full_at, position: self.full }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(minute: i64) -> Point {
        Point { time: Timestamp::from_second(minute * 60).expect("a time"), position: minute }
    }

    fn count(changes: impl IntoIterator<Item = (i64, i64)>) -> Option<i64> {
        let mut keys = KeyCount::new(1, at(0));
        for (minute, change) in changes {
            keys.add(change);
            keys.note_moment(at(minute));
        }
        keys.find_fall().map(|(_, before)| before.position)
    }

    #[test]
    fn a_sudden_loss_lasts_until_the_keys_are_back_or_for_three_days() {
        let lost = [(1, 999), (2, 0), (3, -400), (4, -400), (600, 1)];
        assert_eq!(count(lost), Some(2));
        assert_eq!(count(lost.into_iter().chain([(700, 500)])), None);
        assert_eq!(count(lost.into_iter().chain([(5000, 1)])), None);
    }

    #[test]
    fn a_loss_shows_again_if_only_half_of_the_keys_had_come_back() {
        let half_back = [(1, 999), (2, -1000), (3, 510), (200, 0)];
        assert_eq!(count(half_back), None);
        assert_eq!(count(half_back.into_iter().chain([(201, -20)])), Some(1));
    }

    #[test]
    fn a_slow_decline_is_no_loss() {
        assert_eq!(count([(1, 999)].into_iter().chain((2..900).map(|minute| (minute, -1)))), None);
    }
}
