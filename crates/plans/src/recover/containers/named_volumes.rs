//! The plan for machines sees a container that the operator has named as empty. Its volume is compared with the source all the same.

use super::given_up::GivenUp;
use crate::copies::Kinship;
use crate::facts::{BackendKind, Observed, ZookeeperFiles};
use crate::hazard::{Hazard, HazardName};
use crate::host::Hosts;
use crate::plan::{CopyKind, CopyStanding, Plan, SeenCopy};
use crate::recover::copy_table::{describe_end, to_standing};
use crate::recover::situation::Situation;
use crate::site::{Site, gather};
use std::collections::BTreeMap;
use std::path::Path;

/// What the volumes of the named members have, by member.
#[derive(Debug, Clone, Default)]
pub(super) struct NamedVolumes {
    /// All that have writes, also those that are not read.
    pub(super) with_data: Vec<String>,
    pub(super) sites: BTreeMap<String, Site>,
    pub(super) server_files: BTreeMap<String, Observed<Box<ZookeeperFiles>>>,
}

impl NamedVolumes {
    /// `sites`: as they were seen. Members that serve are left out: their files still change, and a refusal has described them.
    pub(super) async fn read(
        given_up: &[GivenUp],
        sites: &BTreeMap<String, Site>,
        hosts: &Hosts,
        scratch: &Path,
    ) -> NamedVolumes {
        let named = given_up.iter().filter(|one| one.data.is_some() && !one.serves);
        let copies: BTreeMap<String, SeenCopy> =
            named.map(|one| (one.member.clone(), one.seen.clone())).collect();
        let with_data =
            given_up.iter().filter(|one| one.data.is_some()).map(|one| one.member.clone()).collect();
        let mut found = NamedVolumes { with_data, sites: sites.clone(), ..NamedVolumes::default() };
        found.sites.retain(|name, _| copies.contains_key(name));
        match found.sites.values().next().map(|site| site.backend) {
            None | Some(BackendKind::Etcd) => {}
            Some(BackendKind::Zookeeper) => {
                let scratch = scratch.join("named");
                found.server_files =
                    gather::read_server_files(hosts, &found.sites, &copies, &[], Some(&scratch)).await;
            }
            Some(BackendKind::Consul) => gather::read_consul_landmarks(hosts, &mut found.sites).await,
            Some(BackendKind::Vault) => gather::read_vault_landmarks(hosts, &mut found.sites).await,
        }
        found
    }

    /// Completes their rows in the table of copies. A volume of this cluster with writes that the source lacks is a hazard.
    pub(super) fn weigh(&self, plan: &mut Plan, planned: &Situation) {
        for row in plan.copies.iter_mut().filter(|row| self.with_data.contains(&row.name)) {
            row.standing = CopyStanding::Unknown;
        }
        let Some(used) = plan.copies.iter().find(|copy| copy.standing == CopyStanding::Source).cloned()
        else {
            return;
        };
        let source = match used.kind {
            CopyKind::Backup => planned.read_backup_copy(),
            CopyKind::Running | CopyKind::Disk => Some(planned.read_member_copy(&used.name)),
        };
        let Some(source) = source else { return };
        let mut seen = planned.clone();
        seen.sites.extend(self.sites.clone());
        seen.zookeeper.server_files.extend(self.server_files.clone());
        let mut newer = Vec::new();
        for (name, site) in &self.sites {
            let Ok(copy) = seen.read_disk(name) else { continue };
            let verdict = planned.relate_copies(&source, &copy);
            if let Some(row) = plan.copies.iter_mut().find(|row| row.name == *name) {
                (row.end, row.standing) = (describe_end(&copy), to_standing(&verdict));
            }
            if verdict.forward.is_no() && verdict.kin == Kinship::Proven {
                newer.push((site.host.as_str(), describe_end(&copy).unwrap_or_default()));
            }
        }
        let Some((_, end)) = newer.first() else { return };
        let names = newer.iter().map(|(name, _)| *name).collect::<Vec<_>>().join(", ");
        plan.open_hazards.push(Hazard::new(
            HazardName::NewerDisk,
            format!("writes that only {names} has are lost"),
            format!("its volume goes up to {end}, and the source up to {}", used.end.unwrap_or_default()),
            format!("To continue with that volume, leave {names} out of --assume-dead."),
        ));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::KeyWrites;
    use crate::format::landmarks::testing::ModelStore;
    use crate::plan::Position;
    use crate::recover::plan_recovery;
    use crate::recover::testing::{consul_situation, give_disk};

    #[test]
    fn a_named_volume_is_a_hazard_only_with_later_writes_of_this_cluster() {
        let own = || ModelStore::default().with_keys("app", 30, "v");
        let cases = [
            (own(), CopyStanding::Contained, false),
            (own().with_keys("later", 5, "v"), CopyStanding::Further, true),
            (ModelStore::default().with_keys("other", 300, "v"), CopyStanding::Unrelated, false),
        ];
        for (store, standing, is_hazard) in cases {
            let mut situation = consul_situation(false);
            give_disk(&mut situation, "n1", Position { term: 2, index: own().position });
            let mut site = situation.sites["n1"].clone();
            site.raft.landmarks = Some(Ok((own().to_landmarks(), KeyWrites::default())));
            situation.sites.insert("n1".into(), site.clone());
            site.raft.landmarks = Some(Ok((store.to_landmarks(), KeyWrites::default())));
            let named = NamedVolumes { sites: [("n2".into(), site)].into(), ..NamedVolumes::default() };

            let mut plan = plan_recovery(&situation).expect("a plan");
            named.weigh(&mut plan, &situation);

            let row = plan.copies.iter().find(|copy| copy.name == "n2").expect("a row");
            let has_hazard = plan.open_hazards.iter().any(|hazard| hazard.name() == HazardName::NewerDisk);
            assert_eq!((row.standing, has_hazard), (standing, is_hazard));
        }
    }

    #[test]
    fn advice_repeats_the_containers_that_were_named() {
        let situation = Situation { named_containers: vec!["pod-1".into()], ..consul_situation(false) };
        assert_eq!(situation.repeat_with_dead([&"n3".to_owned()]).set[0].values, ["pod-1", "n3"]);
    }
}
