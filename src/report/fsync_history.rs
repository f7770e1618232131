//! The fsync latency of a cluster's members over the last hour, for the plot of the status page.

use super::ClusterReport;
use crate::transport::limits::MAX_MEMBERS;
use std::collections::{BTreeMap, VecDeque};

pub const HISTORY_SECONDS: i64 = 3600;

/// At most one point in this time, the slowest.
const STEP_SECONDS: i64 = 30;

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct FsyncPoint {
    /// Unix time.
    pub second: i64,
    /// The upper bound of the p99, or the lower one if there is none.
    pub ms: f64,
}

/// The fsync points of each member, by its name.
#[derive(Debug, Default)]
pub struct FsyncHistory(pub BTreeMap<String, VecDeque<FsyncPoint>>);

impl FsyncHistory {
    pub fn add_report(&mut self, cluster: &ClusterReport, second: i64) {
        for member in &cluster.members {
            if let (Some(name), Some(latency)) =
                (member.name.as_ref().or(member.id.as_ref()), &member.fsync_p99_ms)
            {
                self.add_point(name, FsyncPoint { second, ms: latency.high.unwrap_or(latency.low) });
            }
        }
        self.0.retain(|_, points| {
            points.retain(|point| (second - HISTORY_SECONDS..=second).contains(&point.second));
            !points.is_empty()
        });
    }

    fn add_point(&mut self, member: &str, point: FsyncPoint) {
        if self.0.len() >= MAX_MEMBERS && !self.0.contains_key(member) {
            return;
        }
        let points = self.0.entry(member.to_owned()).or_default();
        match points.back_mut().filter(|last| last.second / STEP_SECONDS == point.second / STEP_SECONDS) {
            Some(last) => *last = FsyncPoint { ms: last.ms.max(point.ms), ..point },
            None => points.push_back(point),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checks::testing::etcd_cluster;
    use crate::config::values::FailOn;
    use crate::report::JudgedCluster;

    #[test]
    fn it_holds_one_hour_however_often_it_is_filled() {
        let report = |members| {
            let judged =
                JudgedCluster { facts: etcd_cluster(members).0, findings: Vec::new(), declared_at: None };
            ClusterReport::new(&judged, FailOn::Critical)
        };
        let mut history = FsyncHistory::default();
        history.add_report(&report(5), 0);
        let three = report(3);
        (1..7200).for_each(|second| history.add_report(&three, second));
        assert_eq!(history.0.values().map(VecDeque::len).collect::<Vec<_>>(), [121; 3]);
    }
}
