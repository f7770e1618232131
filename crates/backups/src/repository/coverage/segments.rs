//! What is known of the segments of one history: which exist, and the headers of a few.

use super::Point;
use crate::repository::segment::SegmentHeader;
use jiff::{SignedDuration, Timestamp};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

#[derive(Debug, Clone, Default)]
pub(in crate::repository) struct SegmentIndex {
    pub(in crate::repository) name: String,
    /// Numbers that exist and are not known to be unreadable; ascending.
    pub(in crate::repository) runs: Vec<RangeInclusive<u64>>,
    /// Each with a clause that names its first segment.
    pub(in crate::repository) unreadable: Vec<(RangeInclusive<u64>, String)>,
    pub(in crate::repository) headers: BTreeMap<u64, SegmentHeader>,
    /// If the listing began later than the history: it has all segments after this position.
    pub(in crate::repository) listed_from: Option<i64>,
    /// When the newest segment was written, by the clock of the store.
    pub(in crate::repository) written_at: Option<Timestamp>,
}

/// Every change from one position to another.
#[derive(Debug, Clone)]
pub(in crate::repository) struct Chain {
    /// Several, if the segments that are lost between them had no change.
    pub(in crate::repository) runs: Vec<RangeInclusive<u64>>,
    pub(in crate::repository) start: Point,
    pub(in crate::repository) end: Point,
    /// It has every change from before this time. That is before its end if the shipper was still catching up.
    pub(in crate::repository) confirmed_at: Timestamp,
    /// A loss of keys that lasts at its end, and the last moment before that.
    pub(in crate::repository) fall: Option<(String, Point)>,
    /// See [`SegmentHeader::last_write`].
    pub(in crate::repository) last_write: Option<i64>,
    /// Where the times of the changes are not known; ascending.
    pub(in crate::repository) caught_up: Vec<(Point, Point)>,
}

impl Chain {
    pub(in crate::repository) fn contains(&self, position: i64) -> bool {
        (self.start.position..=self.end.position).contains(&position)
    }

    pub(in crate::repository) fn numbers(&self) -> RangeInclusive<u64> {
        let first = self.runs.first().map_or(0, |run| *run.start());
        first..=self.runs.last().map_or(first, |run| *run.end())
    }
}

fn find_end(header: &SegmentHeader) -> Point {
    Point { time: header.until, position: header.last }
}

impl SegmentIndex {
    /// Format 1 does not mark late changes. Its shipper wrote at least once a minute, so after a longer pause it had been away.
    pub(in crate::repository) const LONGEST_PAUSE: SignedDuration = SignedDuration::from_secs(70);

    pub(in crate::repository) fn mark_unreadable(&mut self, numbers: RangeInclusive<u64>, why: String) {
        self.remove(&numbers);
        self.unreadable.push((numbers, why));
        self.unreadable.sort_by_key(|(numbers, _)| *numbers.start());
    }

    pub(in crate::repository) fn remove(&mut self, numbers: &RangeInclusive<u64>) {
        let (first, last) = (*numbers.start(), *numbers.end());
        let cut = |run: &RangeInclusive<u64>| {
            let before = first.checked_sub(1).map(|before| *run.start()..=before.min(*run.end()));
            let after = last.checked_add(1).map(|after| after.max(*run.start())..=*run.end());
            before.into_iter().chain(after).filter(|part| !part.is_empty())
        };
        self.runs = self.runs.iter().flat_map(cut).collect();
        self.headers.retain(|number, _| !numbers.contains(number));
    }

    /// The headers without which [`Self::list_chains`] is incomplete. Reading them may show that more are needed.
    pub(in crate::repository) fn list_unread_headers(&self) -> Vec<u64> {
        let mut unread = Vec::new();
        for run in &self.runs {
            let mut number = *run.end();
            // A header describes its stretch back to the beginning, and the one before that describes the next.
            while let Some(stretch) = self.headers.get(&number).and_then(|header| header.stretch)
                && (run.start() + 1..=number).contains(&stretch.first)
            {
                number = stretch.first - 1;
            }
            unread.extend([*run.start(), (run.start() + 1).min(*run.end()), number]);
        }
        unread.retain(|number| !self.headers.contains_key(number));
        unread.sort_unstable();
        unread.dedup();
        unread
    }

    pub(in crate::repository) fn list_chains(&self) -> Vec<Chain> {
        let mut chains: Vec<Chain> = Vec::new();
        for run in &self.runs {
            let (Some(first), Some(last)) = (self.headers.get(run.start()), self.headers.get(run.end()))
            else {
                continue;
            };
            if chains.last().is_none_or(|chain| chain.end.position != first.after) {
                let start = Point { time: first.until, position: first.after };
                chains.push(Chain {
                    runs: Vec::new(),
                    start,
                    end: start,
                    confirmed_at: start.time,
                    fall: None,
                    last_write: None,
                    caught_up: Vec::new(),
                });
            }
            if let Some(chain) = chains.last_mut() {
                chain.runs.push(run.clone());
                chain.end = find_end(last);
                chain.fall = last.keys.and_then(|keys| keys.find_fall());
                chain.last_write = last.last_write;
                chain.confirmed_at =
                    last.stretch.filter(|own| own.is_late).map_or(last.until, |own| own.since);
                self.add_caught_up(run, &mut chain.caught_up);
            }
        }
        chains
    }

    fn add_caught_up(&self, run: &RangeInclusive<u64>, spans: &mut Vec<(Point, Point)>) {
        for (number, header) in self.headers.range(run.clone()) {
            let from = match header.stretch {
                Some(stretch) => {
                    stretch.is_late.then_some(Point { time: stretch.since, position: stretch.after })
                }
                None => self.find_pause_before(*number, header),
            };
            match (from, spans.last_mut()) {
                (None, _) => {}
                (Some(from), Some((_, to))) if from.position < to.position => *to = find_end(header),
                (Some(from), _) => spans.push((from, find_end(header))),
            }
        }
    }

    /// Finds a pause before a segment of format 1. ZooKeeper, which has no cluster id, records the time of each change itself.
    fn find_pause_before(&self, number: u64, header: &SegmentHeader) -> Option<Point> {
        let before = self.headers.get(&number.checked_sub(1)?)?;
        let was_away = header.until.duration_since(before.until) > Self::LONGEST_PAUSE;
        (was_away && header.last > header.after && !header.cluster_id.is_empty()).then(|| find_end(before))
    }

    /// From the last segment that is known to end no later than a position.
    pub(in crate::repository) fn list_segments_after(
        &self,
        chain: &Chain,
        position: i64,
    ) -> Vec<RangeInclusive<u64>> {
        let before = self.headers.range(chain.numbers()).rfind(|(_, header)| header.last <= position);
        let first = before.map_or(0, |(number, _)| *number);
        let runs = chain.runs.iter().map(|run| first.max(*run.start())..=*run.end());
        runs.filter(|run| !run.is_empty()).collect()
    }

    /// Whether a chain begins as `prune` leaves it for a snapshot at this position.
    pub(super) fn is_cut_at(&self, chain: &Chain, position: i64) -> bool {
        let first = *chain.numbers().start();
        let find_last = |number| self.headers.get(&number).map(|header| header.last);
        find_last(first) >= Some(position) || find_last(first + 1) > Some(position)
    }
}
