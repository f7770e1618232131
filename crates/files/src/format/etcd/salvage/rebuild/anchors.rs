//! Ties the log to revisions. The log has requests and no revisions, but a row whose key and value are in exactly one request was
//! written by that one.

use super::super::log::{JoinedLog, SideRequests, Tie, Write, decode_request, list_writes};
use crate::format::etcd::revision::KeyValue;
use crate::format::source::Damage;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::hash::{DefaultHasher, Hash, Hasher};

/// What the requests of a log name.
#[derive(Default)]
pub(in super::super) struct LogSurvey {
    keys: HashSet<u64>,
    /// Disjoint: the first key of each, and the first after it.
    ranges: BTreeMap<Vec<u8>, Option<Vec<u8>>>,
    /// By the fingerprint of a put: the index of its entry, or 0 if there are several; and the highest revision with such a row.
    puts: HashMap<u64, (u64, i64)>,
    /// Index and revision of each request for a compaction.
    compactions: Vec<(u64, i64)>,
    pub(super) last_compaction: i64,
    /// Keys with a put that keeps the value or the lease. It repeats the row of another put.
    repeated: HashSet<u64>,
    /// The leases that any row on a page has.
    pub(super) leases: HashSet<i64>,
}

impl LogSurvey {
    pub(in super::super) fn read(log: &JoinedLog<'_>) -> Result<(LogSurvey, SideRequests), Damage> {
        let (mut survey, mut side) = (LogSurvey::default(), SideRequests::default());
        let mut ranges = Vec::new();
        for entry in &log.entries {
            let Some(request) = decode_request(entry)? else {
                side.undecoded.push(entry.index);
                continue;
            };
            for write in list_writes(&request) {
                match write {
                    Write::Put(put) => {
                        survey.keys.insert(fingerprint(&put.key));
                        let known = survey.puts.entry(fingerprint_put(&put.key, &put.value, put.lease));
                        let (index, _) = known.or_insert((entry.index, 0));
                        if *index != entry.index {
                            *index = 0;
                        }
                        survey
                            .repeated
                            .extend((put.ignore_value || put.ignore_lease).then(|| fingerprint(&put.key)));
                    }
                    Write::Delete(span) if span.range_end.is_empty() => {
                        survey.keys.insert(fingerprint(span.key));
                    }
                    Write::Delete(span) => ranges.push((span.key.to_vec(), span.end())),
                    Write::Revoke(_) => {}
                }
            }
            for span in request.txn.iter().flat_map(super::requests::list_compared) {
                match span.range_end {
                    [] => drop(survey.keys.insert(fingerprint(span.key))),
                    _ => ranges.push((span.key.to_vec(), span.end())),
                }
            }
            side.add(entry.index, &request);
        }
        (survey.ranges, survey.compactions) = (join_ranges(ranges), side.compactions.clone());
        Ok((survey, side))
    }

    /// Whether a request reads or writes the key. Rarely also true for another key.
    pub(super) fn names(&self, key: &[u8]) -> bool {
        let bounds = (std::ops::Bound::Unbounded, std::ops::Bound::Included(key));
        let range = self.ranges.range::<[u8], _>(bounds).next_back();
        self.keys.contains(&fingerprint(key))
            || range.is_some_and(|(_, end)| end.as_ref().is_none_or(|end| key < end.as_slice()))
    }

    /// Returns whether the log has a put of this key and value.
    pub(in super::super) fn add_row(&mut self, row: &KeyValue<'_>) -> bool {
        self.leases.extend((row.lease != 0).then_some(row.lease));
        let key = fingerprint(row.key);
        let is_named = self.keys.contains(&key) && !self.repeated.contains(&key);
        let known =
            is_named.then(|| self.puts.get_mut(&fingerprint_put(row.key, row.value, row.lease))).flatten();
        // An earlier row is from before the log.
        known.map(|(_, revision)| *revision = row.mod_revision.max(*revision)).is_some()
    }

    /// The longest run that can be true: an entry adds at most one revision.
    ///
    /// A client can write again what the store had before the log. So a row that the database had at `stored` is taken for the
    /// row of a later entry only after an anchor that is not in this doubt.
    pub(super) fn take_anchors(&mut self, stored: Option<Tie>) -> Vec<Tie> {
        let found = std::mem::take(&mut self.puts).into_values();
        let found = found.filter(|(index, revision)| *index > 0 && *revision > 0);
        let mut found: Vec<Tie> = found.map(|(index, revision)| Tie { index, revision }).collect();
        found.sort_unstable_by_key(|anchor| (anchor.revision, anchor.index));
        found.dedup_by_key(|anchor| anchor.revision);
        let is_repeated = |anchor: &Tie| {
            stored.is_some_and(|stored| anchor.index > stored.index && anchor.revision <= stored.revision)
        };
        let mut anchors = find_longest_run(&found);
        if anchors.first().is_some_and(is_repeated) {
            found.retain(|anchor| !is_repeated(anchor));
            anchors = find_longest_run(&found);
        }
        // The log also has refused requests for a revision of the future.
        self.compactions.retain(|&(index, revision)| {
            let later = anchors.get(anchors.partition_point(|anchor| anchor.index < index));
            let highest = |last: &Tie| last.revision.saturating_add_unsigned(index - last.index);
            let highest = later.map(|later| later.revision).or_else(|| anchors.last().map(highest));
            (1..=highest.unwrap_or(index.cast_signed())).contains(&revision)
        });
        self.last_compaction = self.list_compactions().max().unwrap_or(0);
        anchors
    }

    pub(super) fn list_compactions(&self) -> impl Iterator<Item = i64> + '_ {
        self.compactions.iter().map(|(_, revision)| *revision)
    }
}

impl Tie {
    /// It never falls, and rises with each entry that writes nothing.
    fn count_idle_entries(self) -> i128 {
        i128::from(self.index) - i128::from(self.revision)
    }

    pub(super) fn can_follow(self, earlier: Tie) -> bool {
        self.index > earlier.index
            && self.revision >= earlier.revision
            && self.count_idle_entries() >= earlier.count_idle_entries()
    }
}

/// `found` is in the order of revisions.
fn find_longest_run(found: &[Tie]) -> Vec<Tie> {
    // For each length, the position of the best last anchor.
    let mut ends: Vec<usize> = Vec::new();
    let mut before: Vec<Option<usize>> = Vec::with_capacity(found.len());
    for (at, anchor) in found.iter().enumerate() {
        let length = ends.partition_point(|end| anchor.can_follow(found[*end]));
        before.push(length.checked_sub(1).map(|shorter| ends[shorter]));
        match ends.get_mut(length) {
            Some(end) => *end = at,
            None => ends.push(at),
        }
    }
    let positions = std::iter::successors(ends.last().copied(), |at| before[*at]);
    let mut run: Vec<Tie> = positions.map(|at| found[at]).collect();
    run.reverse();
    run
}

fn join_ranges(mut ranges: Vec<(Vec<u8>, Option<Vec<u8>>)>) -> BTreeMap<Vec<u8>, Option<Vec<u8>>> {
    ranges.sort();
    ranges.dedup_by(|(start, end), (_, last_end)| {
        let overlaps = last_end.as_ref().is_none_or(|last_end| *start <= *last_end);
        if overlaps {
            *last_end = last_end.take().zip(end.take()).map(|(one, other)| one.max(other));
        }
        overlaps
    });
    ranges.into_iter().collect()
}

fn fingerprint(value: &(impl Hash + ?Sized)) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

fn fingerprint_put(key: &[u8], value: &[u8], lease: i64) -> u64 {
    fingerprint(&(key, value.len(), crc32c::crc32c(value), lease))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_from_before_the_log_is_no_anchor() {
        let found = [(900, 5), (100, 50), (103, 52), (101, 53), (110, 54), (111, 55)];
        let run = find_longest_run(&found.map(|(index, revision)| Tie { index, revision }));
        assert_eq!(run.iter().map(|anchor| anchor.revision).collect::<Vec<_>>(), [50, 52, 54, 55]);
    }

    #[test]
    fn ranges_that_overlap_are_joined() {
        let range = |start: &str, end: Option<&str>| (start.into(), end.map(Vec::from));
        let ranges =
            vec![range("c", Some("e")), range("a", Some("d")), range("x", None), range("y", Some("z"))];
        let survey = LogSurvey { ranges: join_ranges(ranges), ..LogSurvey::default() };
        let named = ["a", "d", "e", "w", "zz"].map(|key| survey.names(key.as_bytes()));
        assert_eq!(named, [true, true, false, false, true]);
    }
}
