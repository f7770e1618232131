//! Disks that a recovery does not use, although they go further than its source. That does not prove that they have more: a disk
//! from before a recovery by hand can have a higher term.

use super::disks::DiskContent;
use super::lost_members::advise_to_omit_backup;
use super::situation::Situation;
use crate::advice::Advice;
use crate::hazard::{Hazard, HazardName};
use crate::plan::{DataLoss, Plan, Position};
use crate::site::Site;

impl Situation {
    /// `used`: where the data of the plan ends. The stopped member whose disk goes furthest beyond that is a hazard.
    pub(super) fn weigh_unused_disks(&self, plan: &mut Plan, used: Option<Position>) {
        let (Some(DataLoss::AtRisk { entries, .. }), Some(used)) = (&mut plan.loss, used) else { return };
        let backend = self.facts.common.backend;
        let mut hazards = Vec::new();
        for (name, copy) in &self.copies {
            let Some(site) = self.sites.get(name).filter(|site| site.running.known() == Some(&false)) else {
                continue;
            };
            let dir = copy.at.dir.display();
            let inspect = format!("`quorate inspect {dir}` on {} shows what it has.", copy.at.host);
            match copy.position {
                _ if self.zookeeper.other_histories.contains(name) => entries.push(format!(
                    "The disk of {name} has the data from before the other servers started empty, and is not used. {inspect}"
                )),
                Some(position) if position > used => {
                    let end = position.describe(backend);
                    entries.push(format!("The disk of {name} goes further, to {end}, and is not used. {inspect}"));
                    hazards.extend(self.find_way_to_disk(name, site, &plan.cluster_id).map(|safe_way| {
let hazard = Hazard::new(
                            HazardName::NewerDisk,
                            format!("writes that only {name} has are lost"),
                            format!("its disk goes up to {end}, and the source up to {}", used.describe(backend)),
                            safe_way,
);
(position, hazard)
                    }));
                }
                Some(_) => {}
                None => entries.push(format!("The log of {name} in {dir} cannot be read, and may go further.")),
            }
        }
        plan.open_hazards.extend(hazards.into_iter().max_by_key(|(end, _)| *end).map(|(_, hazard)| hazard));
    }

    /// `None` if nothing more of this cluster can be had from the disk.
    fn find_way_to_disk(&self, name: &str, site: &Site, cluster_id: &str) -> Option<Advice> {
        let owner = site.etcd_files().and_then(|files| files.identity.as_ref());
        if owner.is_some_and(|owner| owner.cluster != cluster_id) {
            return None;
        }
        match (self.judge_disk(name, site), self.find_backup_path()) {
            // The backup may be what a salvage has made of it.
            (DiskContent::Empty, _) | (DiskContent::Damaged(_), Some(_)) => None,
            (DiskContent::Intact | DiskContent::Unread(_), Some(_))
                if self.facts.common.reachable_members().next().is_none() =>
            {
                Some(advise_to_omit_backup("Recover from the disks: "))
            }
            (DiskContent::Intact | DiskContent::Unread(_) | DiskContent::Damaged(_), _) => {
                Some(self.advise_to_try_disk(site))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::{NativeFacts, Observed, RaftStats};
    use crate::recover::plan_recovery;
    use crate::recover::testing::{consul_situation, give_disk};

    /// The log of n1 ends at index 20. n2 is confirmed as dead, and its log ends at `index`.
    fn build_situation(index: u64) -> Situation {
        let mut situation = consul_situation(false);
        situation.consul.can_repeat_tokens = Some(false);
        if let NativeFacts::Consul(consul) = &mut situation.facts.native {
            let raft = RaftStats { last_log_term: 2, last_log_index: 20, ..RaftStats::default() };
            consul.members[0].raft = Observed::Known(raft);
        }
        give_disk(&mut situation, "n1", Position { term: 2, index: 20 });
        give_disk(&mut situation, "n2", Position { term: 2, index });
        situation.assumed_dead = vec!["n2".into()];
        situation
    }

    #[test]
    fn a_disk_that_goes_further_is_a_hazard() {
        for (index, is_hazard) in [(19, false), (20, false), (21, true)] {
            let hazards = plan_recovery(&build_situation(index)).expect("a plan").open_hazards;
            let names: Vec<HazardName> = hazards.iter().map(Hazard::name).collect();
            assert_eq!(names, Vec::from_iter(is_hazard.then_some(HazardName::NewerDisk)), "{index}");
            for advice in hazards.iter().map(|one| one.safe_way.to_string()) {
                assert!(
                    advice.contains("snapshot salvage /data/n2") && !advice.contains("--replace-data"),
                    "{advice}"
                );
            }
        }
    }
}
