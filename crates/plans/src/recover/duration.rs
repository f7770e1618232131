//! How long a plan takes if nothing goes wrong. It is for the person who waits: no limit depends on it.

use super::situation::Situation;
use crate::host::HostSpec;
use crate::plan::{AnyCondition, AnyOperation, Step};
use crate::profile::RecoveryProfile;

/// Reading, verifying and writing a copy, on a disk or a network that is not fast.
const BYTES_PER_SECOND: u64 = 50 << 20;
/// Copies of the data beside one for each member: the snapshots before and after.
const SNAPSHOTS: u64 = 2;
/// The commands of one step on another machine.
const REMOTE_STEP_MS: u64 = 300;

impl Situation {
    pub(super) fn estimate_seconds(&self, steps: &[Step]) -> u64 {
        let RecoveryProfile { start_s, election_s, .. } = self.facts.common.backend.profile().recovery;
        let services = steps.iter().filter_map(|step| match &step.action {
            AnyOperation::StartService(start) => Some(&start.service),
            AnyOperation::StartAlone(start) => Some(&start.service),
            _ => None,
        });
        let starts: Vec<u64> =
            services.map(|service| start_s + service.manager.kind().start_delay().0.as_secs()).collect();
        let is_remote = |step: &&Step| {
            self.sites.values().any(|site| site.host == step.host && site.spec != HostSpec::Local)
        };
        let remote_s = steps.iter().filter(is_remote).count() as u64 * REMOTE_STEP_MS / 1000;
        let copied = self.find_data_bytes(steps).saturating_mul(starts.len() as u64 + SNAPSHOTS);
        // Clients reach a pod through its Service only when it is ready.
        let set = self.facts.common.workload.as_ref().and_then(|workload| workload.stateful_set.as_ref());
        let probe_s = set.and_then(|set| set.probe_delay_s).unwrap_or(0).min(u32::MAX.into());
        starts.iter().sum::<u64>() + election_s + probe_s + remote_s + copied / BYTES_PER_SECOND
    }

    /// The size of a backup shows in the room that is required for it.
    fn find_data_bytes(&self, steps: &[Step]) -> u64 {
        if self.etcd.backup.is_none() && self.files_backup.is_none() {
            let disks = self.sites.values().filter_map(|site| site.disk.known()?.as_ref());
            return disks.map(|disk| disk.db_bytes).max().unwrap_or(0);
        }
        let rooms = steps.iter().flat_map(|step| &step.pre).filter_map(|condition| match condition {
            AnyCondition::FreeSpace(room) => Some(room.bytes),
            _ => None,
        });
        rooms.min().unwrap_or(0)
    }
}

/// Rounded up, so that it does not look like a measurement.
pub fn format_estimate(seconds: u64) -> String {
    match seconds {
        0..=50 => format!("{} s", seconds.div_ceil(10).max(1) * 10),
        _ => format!("{} min", seconds.div_ceil(60)),
    }
}

#[cfg(test)]
mod tests {
    use crate::facts::{StatefulSet, Workload};
    use crate::recover::testing::sample_situation;

    #[test]
    fn the_delay_of_a_probe_counts() {
        let mut situation = sample_situation();
        let without = situation.estimate_seconds(&[]);
        let stateful_set = Some(StatefulSet { probe_delay_s: Some(60), ..StatefulSet::default() });
        situation.facts.common.workload = Some(Workload { stateful_set, ..Workload::default() });
        assert_eq!(situation.estimate_seconds(&[]), without + 60);
    }
}
