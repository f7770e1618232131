//! Counters of the runs before the last one. They only grow, so any earlier reading gives a window that ends now.

use super::last_run::LastRun;
use crate::facts::{EtcdMetrics, ZookeeperMetrics};
use jiff::{SignedDuration, Timestamp};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The time for which the thresholds on counters are stated.
const KEPT_FOR: SignedDuration = SignedDuration::from_mins(15);

/// This distance between samples limits their number to seven.
const LEAST_DISTANCE: SignedDuration = SignedDuration::from_mins(3);

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Sample {
    pub taken_at: Timestamp,
    /// The metrics of each etcd member, by hex id.
    pub etcd_metrics: BTreeMap<String, EtcdMetrics>,
    /// The metrics of each ZooKeeper server, by client address.
    pub zookeeper_metrics: BTreeMap<String, ZookeeperMetrics>,
    pub term: Option<u64>,
}

/// The samples of `last` that the next run keeps, the oldest first.
pub(super) fn keep_samples(last: LastRun, now: Timestamp) -> Vec<Sample> {
    let LastRun { mut samples, taken_at, etcd_metrics, zookeeper_metrics, term, .. } = last;
    if let Some(taken_at) = taken_at
        && samples.last().is_none_or(|newest| taken_at.duration_since(newest.taken_at) >= LEAST_DISTANCE)
    {
        samples.push(Sample { taken_at, etcd_metrics, zookeeper_metrics, term });
    }
    // The clock may have been set back.
    samples.retain(|sample| sample.taken_at <= now);
    let first = samples.iter().rposition(|sample| is_old(sample.taken_at, now)).unwrap_or_default();
    samples.split_off(first)
}

fn is_old(taken_at: Timestamp, now: Timestamp) -> bool {
    now.duration_since(taken_at) >= KEPT_FOR
}

/// Where the windows of the runs of the last 15 minutes have begun, the newest first. `None` is the start of each server.
pub(super) fn list_beginnings(last: &LastRun, now: Timestamp) -> Vec<Option<&Sample>> {
    let mut is_covered = last.taken_at.is_none_or(|taken_at| is_old(taken_at, now));
    let all = last.samples.iter().rev().map(Some).chain([None]);
    all.take_while(|sample| {
        !std::mem::replace(&mut is_covered, sample.is_none_or(|sample| is_old(sample.taken_at, now)))
    })
    .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(minute: i64) -> Timestamp {
        Timestamp::from_second(1_800_000_000 + 60 * minute).expect("valid")
    }

    /// The beginnings for the last of these runs, in minutes.
    fn find_beginnings(runs: &[i64]) -> Vec<Option<i64>> {
        let (now, earlier) = runs.split_last().expect("valid");
        let last = earlier.iter().fold(LastRun::default(), |last, minute| LastRun {
            taken_at: Some(at(*minute)),
            samples: keep_samples(last, at(*minute)),
            ..LastRun::default()
        });
        assert!(last.samples.len() <= 7);
        let minute = |sample: &Sample| sample.taken_at.duration_since(at(0)).as_mins();
        list_beginnings(&last, at(*now)).into_iter().map(|sample| sample.map(minute)).collect()
    }

    #[test]
    fn the_windows_of_the_last_quarter_of_an_hour_are_kept() {
        assert_eq!(find_beginnings(&[0]), []);
        assert_eq!(find_beginnings(&[0, 1]), [None]);
        assert_eq!(find_beginnings(&[0, 60]), []);
        assert_eq!(find_beginnings(&[0, 60, 120, 121]), [Some(60)]);
        assert_eq!(find_beginnings(&[0, 60, 65, 66]), [Some(60), Some(0)]);
        assert_eq!(find_beginnings(&[0, 60, 65, 76]), [Some(60)]);
        let every_minute: Vec<i64> = (0..=100).collect();
        assert_eq!(find_beginnings(&every_minute), [96, 93, 90, 87, 84].map(Some));
    }

    #[test]
    fn samples_from_the_future_are_dropped() {
        assert_eq!(find_beginnings(&[50, 55, 0, 1]), [None]);
    }
}
