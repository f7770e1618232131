//! Estimates a large store by prefix, from a server that counts the keys of a range and gives the first few.
//!
//! The range that seems to hold most is split again and again. Only the upper part of a split is asked for: the lower part keeps
//! the first keys, and the rest of the count.

use super::prefixes::{PrefixTally, split_key};
use crate::facts::activity::{KeyTotals, StoredKeys};
use std::collections::BTreeMap;

/// Ends each range, so that the server's log lines about it are known as quorate's own.
const OWN_MARK: &[u8] = b"\0quorate-check";
/// A prefix has at most so many parts. A resource of Kubernetes is one.
const MAX_PARTS: usize = 3;
const MAX_REQUESTS: usize = 1000;
/// The size limit of all samples together.
const MAX_BYTES: u64 = 32 << 20;
/// A part of the data that is not told apart further.
const SMALL_SHARE: f64 = 0.02;

#[derive(Debug, Default)]
pub struct RangeSample {
    pub count: u64,
    /// Each with its size.
    pub first_keys: Vec<(Vec<u8>, u64)>,
}

#[derive(Debug)]
struct Range {
    sample: RangeSample,
    /// The end of the range, without the mark.
    end: Vec<u8>,
    /// The number of leading parts of the first key that all keys are known to share.
    shared_parts: usize,
    /// Whether the keys are known to differ in the next part.
    branches: bool,
    /// How many directories have been cut off its beginning, one after the other.
    steps: usize,
}

#[derive(Debug, Default)]
pub struct KeySampler {
    ranges: Vec<Range>,
    /// The range that is being split, and where.
    split: Option<(usize, Vec<u8>)>,
    requests: usize,
    sampled_bytes: u64,
}

impl Range {
    fn estimate_bytes(&self) -> u64 {
        let keys = &self.sample.first_keys;
        (keys.iter().map(|(_, bytes)| bytes).sum::<u64>() / keys.len().max(1) as u64)
            .saturating_mul(self.sample.count)
    }

    fn is_read(&self) -> bool {
        self.sample.count <= self.sample.first_keys.len() as u64
    }

    fn take_parts(&self, count: usize) -> Vec<u8> {
        self.sample
            .first_keys
            .first()
            .map(|(key, _)| split_key(key).take(count).collect::<Vec<_>>().concat())
            .unwrap_or_default()
    }

    /// The end of the first key's directory. Counting costs the server as much as the keys that it passes, so among many
    /// directories, the first byte that can differ is halved instead.
    fn find_split(&self) -> Option<Vec<u8>> {
        let mut directory = self.take_parts(self.shared_parts + 1);
        if self.is_read()
            || self.shared_parts >= MAX_PARTS
            || directory.len() == self.take_parts(self.shared_parts).len()
        {
            return None;
        }
        let is_directory = directory.ends_with(b"/");
        // The last part of a key is no prefix of others, but at the top, directories can follow it.
        if !is_directory && self.shared_parts > 0 {
            return None;
        }
        let same = directory.iter().zip(&self.end).take_while(|(a, b)| a == b).count();
        // Names can have a common beginning, such as `/registry/` or `team-`. Finding its end takes many requests, but cheap ones.
        let is_deep = !is_directory || self.steps >= 2;
        let places =
            same..directory.len().min(if is_deep { usize::MAX } else { same + usize::from(self.branches) });
        for at in places {
            let (low, high) =
                (directory[at], if at == same { *self.end.get(at).unwrap_or(&0) } else { u8::MAX });
            if high.saturating_sub(low) > 1 {
                return Some([&directory[..at], &[low + (high - low) / 2]].concat());
            }
        }
        *directory.last_mut().filter(|_| is_directory)? = b'/' + 1;
        Some(directory)
    }
}

fn mark(boundary: &[u8]) -> Vec<u8> {
    [boundary, OWN_MARK].concat()
}

impl KeySampler {
    const LAST_END: [u8; 8] = [0xff; 8];

    /// Where a range of all keys ends.
    pub fn find_last_end() -> Vec<u8> {
        mark(&Self::LAST_END)
    }

    /// Returns the start and the end of the next range to read; `None` when enough is known. The answer goes to [`KeySampler::add_sample`].
    pub fn find_next_range(&mut self) -> Option<(Vec<u8>, Vec<u8>)> {
        if self.requests == 0 {
            return Some((vec![0], Self::find_last_end()));
        }
        let count: f64 = self.ranges.iter().map(|range| range.sample.count as f64).sum();
        let bytes: f64 = self.ranges.iter().map(|range| range.estimate_bytes() as f64).sum();
        while self.requests < MAX_REQUESTS && self.sampled_bytes < MAX_BYTES {
            let weigh = |(at, range): (usize, &Range)| {
                let share = (range.sample.count as f64 / count).max(range.estimate_bytes() as f64 / bytes);
                // A few large values can hide among the directories at the top.
                let boundary = range.find_split()?;
                (share >= SMALL_SHARE || range.shared_parts == 0 && range.take_parts(1).ends_with(b"/"))
                    .then_some((share, at, boundary))
            };
            let (_, at, boundary) =
                self.ranges.iter().enumerate().filter_map(weigh).max_by(|a, b| a.0.total_cmp(&b.0))?;
            let range = &mut self.ranges[at];
            if boundary < range.end {
                let asked = (mark(&boundary), mark(&range.end));
                self.split = Some((at, boundary));
                return Some(asked);
            }
            (range.shared_parts, range.branches, range.steps) = (range.shared_parts + 1, false, 0);
        }
        None
    }

    pub fn add_sample(&mut self, sample: RangeSample) {
        self.requests += 1;
        self.sampled_bytes += sample.first_keys.iter().map(|(_, bytes)| bytes).sum::<u64>();
        let mut upper =
            Range { sample, end: Self::LAST_END.to_vec(), shared_parts: 0, branches: false, steps: 0 };
        if let Some((at, boundary)) = self.split.take() {
            let lower = &mut self.ranges[at];
            let limit = mark(&boundary);
            lower.sample.first_keys.retain(|(key, _)| *key < limit);
            lower.sample.count = lower
                .sample
                .count
                .saturating_sub(upper.sample.count)
                .max(lower.sample.first_keys.len() as u64);
            lower.branches |= upper.sample.count > 0;
            let directory = lower.take_parts(lower.shared_parts + 1);
            let is_step = directory.strip_suffix(b"/").is_some_and(|name| boundary == [name, b"0"].concat());
            if upper.sample.count > 0 {
                upper.steps = (std::mem::take(&mut lower.steps) + 1) * usize::from(is_step);
            }
            upper = Range {
                end: std::mem::replace(&mut lower.end, boundary),
                shared_parts: lower.shared_parts,
                branches: true,
                ..upper
            };
        }
        self.ranges.extend(Some(upper).filter(|upper| !upper.sample.first_keys.is_empty()));
    }

    /// `None` if nothing was read.
    pub fn finish(&self) -> Option<StoredKeys> {
        let totals = |count, bytes| KeyTotals { count, bytes, ..KeyTotals::default() };
        let mut entries = Vec::new();
        let mut unread = BTreeMap::<Vec<u8>, u64>::new();
        for range in &self.ranges {
            if range.is_read() {
                entries.extend(
                    range.sample.first_keys.iter().map(|(key, bytes)| (key.clone(), totals(1, *bytes))),
                );
            } else {
                let prefix = range.take_parts(range.shared_parts);
                let sum = unread.entry(prefix.clone()).or_default();
                *sum = sum.saturating_add(range.estimate_bytes());
                entries.push((prefix, totals(range.sample.count, range.estimate_bytes())));
            }
        }
        // Where much of a prefix was not told apart, its other parts would only take from its size.
        for (prefix, bytes) in unread.iter().filter(|(prefix, _)| !prefix.is_empty()) {
            let below: Vec<_> = entries.iter_mut().filter(|(key, _)| key.starts_with(prefix)).collect();
            if *bytes as f64 * 4.0 >= below.iter().map(|(_, totals)| totals.bytes as f64).sum() {
                below.into_iter().for_each(|(key, _)| key.truncate(prefix.len()));
            }
        }
        let mut tally = PrefixTally::default();
        entries.iter().for_each(|(key, totals)| tally.add_totals(key, *totals));
        (self.requests > 0).then(|| StoredKeys {
            is_complete: false,
            is_estimate: true,
            keys: tally.finish(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The largest prefix, its percentage of the bytes, and how often each key was counted.
    fn estimate(groups: &[(String, u64, u64)]) -> (String, f64, f64) {
        let list = |(prefix, count, bytes): &(String, u64, u64)| {
            (0..*count)
                .map(|at| (format!("{prefix}ns-{}/{at}", at % 40).into_bytes(), *bytes))
                .collect::<Vec<_>>()
        };
        let store: BTreeMap<Vec<u8>, u64> =
            groups.iter().flat_map(list).chain([(b"/first".to_vec(), 9)]).collect();
        let (mut sampler, mut counted) = (KeySampler::default(), 0);
        while let Some((start, end)) = sampler.find_next_range() {
            let range = || store.range(start.clone()..end.clone());
            let count = range().count() as u64;
            counted += count;
            sampler.add_sample(RangeSample {
                count,
                first_keys: range().take(8).map(|(key, bytes)| (key.clone(), *bytes)).collect(),
            });
        }
        let stored = sampler.finish().expect("it was read");
        assert_eq!(stored.keys.total.count, store.len() as u64);
        let (top, percent) = stored.keys.find_top(|totals| totals.bytes).expect("it has keys");
        (top.prefix.clone(), percent, counted as f64 / store.len() as f64)
    }

    fn list_resources() -> Vec<(String, u64, u64)> {
        let name =
            |at: u8| format!("/registry/{}{}s/", char::from(b'a' + at % 26), char::from(b'a' + at / 26));
        (0..100).map(|at| (name(at), 20, 100)).collect()
    }

    #[test]
    fn many_keys_are_found_behind_many_prefixes_at_a_bounded_cost() {
        let groups = [list_resources(), vec![("/registry/wg.io/reports/".to_owned(), 18_000, 100)]].concat();
        let (prefix, percent, passes) = estimate(&groups);
        assert_eq!((prefix.as_str(), percent), ("/registry/wg.io/reports/ns-*/", 90.0));
        assert!(passes < 20.0, "{passes}");
    }

    #[test]
    fn a_few_large_values_are_found_beside_many_keys() {
        let more =
            [("/registry/events/".to_owned(), 20_000, 100), ("/registry/secrets/".to_owned(), 99, 200_000)];
        let (prefix, percent, _) = estimate(&[list_resources(), more.to_vec()].concat());
        assert!(prefix.starts_with("/registry/secrets/") && percent == 90.0, "{prefix} {percent}");
    }
}
