//! What a backend keeps between the observations of one process, after [`super::Backend::keep_state`].

use super::last_run::LastRun;
use jiff::SignedDuration;
use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// Counters are compared with a reading that is between one and two of these old.
const SPAN: SignedDuration = SignedDuration::from_mins(3);

/// Takes the place of the file of the last run. It outlives the backend, which is opened again for new credentials.
#[derive(Debug, Default)]
pub struct RunMemory(Mutex<Option<Runs>>);

#[derive(Debug)]
struct Runs {
    /// The latest run, without its metrics.
    latest: LastRun,
    /// `older` and `newer` keep only the time and the metrics.
    older: LastRun,
    newer: LastRun,
}

impl RunMemory {
    /// The last run, with the counters of some minutes ago.
    pub(super) fn load_run(&self) -> Option<LastRun> {
        let runs = lock(&self.0);
        let Runs { latest, older, .. } = runs.as_ref()?;
        Some(LastRun {
            etcd_metrics: older.etcd_metrics.clone(),
            zookeeper_metrics: older.zookeeper_metrics.clone(),
            ..latest.clone()
        })
    }

    pub(super) fn save_run(&self, mut latest: LastRun) {
        let reading = LastRun {
            taken_at: latest.taken_at,
            etcd_metrics: std::mem::take(&mut latest.etcd_metrics),
            zookeeper_metrics: std::mem::take(&mut latest.zookeeper_metrics),
            ..LastRun::default()
        };
        let mut runs = lock(&self.0);
        let age = |run: &LastRun| Some(latest.taken_at?.duration_since(run.taken_at?));
        let earlier = runs.take().filter(|runs| runs.latest.cluster_id == latest.cluster_id);
        let (older, newer) = match earlier.and_then(|runs| Some((age(&runs.newer)?, runs))) {
            Some((age, Runs { mut older, mut newer, .. })) if (SignedDuration::ZERO..SPAN).contains(&age) => {
                add_new_members(&mut older, &reading);
                add_new_members(&mut newer, &reading);
                (older, newer)
            }
            Some((age, runs)) if (SPAN..SPAN * 2).contains(&age) => (runs.newer, reading),
            // The first run, a long pause, or a clock that was set back.
            _ => (reading.clone(), reading),
        };
        *runs = Some(Runs { latest, older, newer });
    }
}

fn add_new_members(known: &mut LastRun, reading: &LastRun) {
    add_missing(&mut known.etcd_metrics, &reading.etcd_metrics);
    add_missing(&mut known.zookeeper_metrics, &reading.zookeeper_metrics);
}

fn add_missing<T: Clone>(known: &mut BTreeMap<String, T>, read: &BTreeMap<String, T>) {
    for (member, metrics) in read {
        if !known.contains_key(member) {
            known.insert(member.clone(), metrics.clone());
        }
    }
}

/// Connections, or answers that are costly or make a server write to its log. They last as long as their backend.
pub(crate) struct Kept<K, V>(Mutex<BTreeMap<K, V>>);

impl<K, V> Default for Kept<K, V> {
    fn default() -> Self {
        Kept(Mutex::default())
    }
}

impl<K, V> std::fmt::Debug for Kept<K, V> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Kept").finish_non_exhaustive()
    }
}

impl<K: Ord, V: Clone> Kept<K, V> {
    pub(crate) fn get(&self, key: &K) -> Option<V> {
        lock(&self.0).get(key).cloned()
    }

    pub(crate) fn insert(&self, key: K, value: V) {
        lock(&self.0).insert(key, value);
    }

    pub(crate) fn clear(&self) {
        lock(&self.0).clear();
    }

    pub(crate) fn remove(&self, key: &K) {
        lock(&self.0).remove(key);
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::EtcdMetrics;
    use jiff::Timestamp;

    fn save(memory: &RunMemory, second: i64, members: &[&str]) {
        let read_at = Timestamp::from_second(second).expect("a time");
        let metrics = |id: &&str| (id.to_string(), EtcdMetrics { read_at, ..EtcdMetrics::default() });
        memory.save_run(LastRun {
            taken_at: Some(read_at),
            raft_index: second.unsigned_abs(),
            etcd_metrics: members.iter().map(metrics).collect(),
            ..LastRun::default()
        });
    }

    fn find_base(memory: &RunMemory, member: &str) -> i64 {
        memory.load_run().expect("a run").etcd_metrics[member].read_at.as_second()
    }

    #[test]
    fn counters_are_those_of_three_to_six_minutes_ago() {
        let memory = RunMemory::default();
        assert!(memory.load_run().is_none());
        for second in (0..3600).step_by(30) {
            save(&memory, second, &["a"]);
            let window = second + 30 - find_base(&memory, "a");
            assert!(window <= 360 && window >= 180.min(second), "{window} s at {second}");
            assert_eq!(memory.load_run().expect("a run").raft_index, second.unsigned_abs());
        }
    }

    #[test]
    fn a_late_member_a_pause_and_an_earlier_clock_begin_again() {
        let memory = RunMemory::default();
        save(&memory, 1000, &["a"]);
        save(&memory, 1030, &["a", "b"]);
        assert_eq!((find_base(&memory, "a"), find_base(&memory, "b")), (1000, 1030));
        for second in [9000, 500] {
            save(&memory, second, &["a"]);
            assert_eq!(find_base(&memory, "a"), second);
        }
    }
}
