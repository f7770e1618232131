//! Which log store a Consul server gets with its new data. Every version uses a `raft.db` that it finds, for good. A WAL is
//! ignored by a server that prefers BoltDB, so a server gets one only where something shows that it opens it.

use super::ReseedChoice;
use crate::facts::{BackendKind, ConsulLogStore, Member};
use crate::site::Site;
use crate::value::version_numbers;

/// The first version with `raft_logstore`.
const FIRST_WITH_WAL: [u64; 2] = [1, 15];
/// From `setupRaft` in Consul's agent/consul/server.go. Some of HashiCorp's pages say 1.21.
const WAL_IS_DEFAULT: [u64; 2] = [1, 20];

impl ReseedChoice<'_> {
    /// `None` if nothing shows it: then the server gets BoltDB.
    pub(super) fn find_log_store(&self, member: &Member, site: &Site) -> Option<ConsulLogStore> {
        if site.backend != BackendKind::Consul {
            return None;
        }
        // A copy has the store of its source, and no server is asked to open another.
        if self.is_rebuilt && self.situation.files_backup.is_none() {
            return Some(ConsulLogStore::BoltDb);
        }
        let setup = site.consul.setup.as_ref();
        if let Some(store) = setup.and_then(|setup| setup.log_store).or(site.raft.log_store()) {
            return Some(store);
        }
        let Some(version) = self.find_version(member, site) else {
            let is_old = |member: &&Member| {
                member
                    .version
                    .known()
                    .is_some_and(|version| version_numbers(version)[..] < FIRST_WITH_WAL[..])
            };
            return self.survivors.iter().any(is_old).then_some(ConsulLogStore::BoltDb);
        };
        let has_wal_with_this_version = |member: &&Member| {
            self.situation.sites.get(&member.name).and_then(|site| site.raft.log_store())
                == Some(ConsulLogStore::Wal)
                && member.version.known().map(|text| version_numbers(text)).as_ref() == Some(&version)
        };
        if version[..] >= WAL_IS_DEFAULT[..] {
            Some(ConsulLogStore::Wal)
        } else if setup.is_some() {
            Some(ConsulLogStore::BoltDb)
        } else if self.survivors.iter().any(has_wal_with_this_version) {
            Some(ConsulLogStore::Wal)
        } else {
            (version[..] < FIRST_WITH_WAL[..]).then_some(ConsulLogStore::BoltDb)
        }
    }

    /// The version of the member's program, else the one that gossip remembers.
    fn find_version(&self, member: &Member, site: &Site) -> Option<Vec<u64>> {
        let natives = self.situation.facts.native.consul().into_iter().flat_map(|facts| &facts.members);
        let remembered = natives.filter_map(|native| native.gossip.known()).flatten();
        let remembered = remembered.filter(|server| server.id == member.id).map(|server| &server.version);
        let versions = site.program.known().map(|(_, version)| version).into_iter().chain(remembered);
        versions.map(|version| version_numbers(version)).find(|numbers| !numbers.is_empty())
    }

    pub(super) fn describe_unknown_stores(&self) -> Option<String> {
        let unknown =
            self.joiners.iter().filter(|(member, site)| self.find_log_store(member, site).is_none());
        let names: Vec<String> = unknown.map(|(member, _)| member.label()).collect();
        (!names.is_empty() && self.common.backend == BackendKind::Consul).then(|| {
            format!(
                "The log store of {} will be BoltDB for good: no file, setting or version shows that it uses the WAL. If it has \
                 Consul 1.20 or later, set `program` of that member in the config file.",
                names.join(", ")
            )
        })
    }
}

#[cfg(test)]
mod tests {
    use crate::discovery::ConsulSetup;
    use crate::facts::ConsulLogStore::{BoltDb, Wal};
    use crate::facts::Observed;
    use crate::plan::AnyOperation;
    use crate::recover::planner::build_plan;
    use crate::recover::testing::consul_situation;

    #[test]
    fn a_server_gets_a_wal_only_if_it_opens_one() {
        // The setting of n2 if its configuration was found, its old log, its version, and the log of a survivor with 1.18.2.
        for (setting, old_log, version, of_survivor, expected) in [
            (Some(Some(BoltDb)), "wal", "1.21.0", "wal", Some(BoltDb)),
            (Some(Some(Wal)), "raft.db", "1.18.2", "raft.db", Some(Wal)),
            (None, "raft.db", "1.21.0", "wal", Some(BoltDb)),
            (None, "wal", "", "raft.db", Some(Wal)),
            (None, "", "2.0.1", "raft.db", Some(Wal)),
            (None, "", "1.18.2", "wal", Some(Wal)),
            (Some(None), "", "1.18.2", "wal", Some(BoltDb)),
            (None, "", "1.14.11", "wal", Some(BoltDb)),
            (None, "", "1.17.0", "wal", None),
            (Some(None), "", "1.20.0", "raft.db", Some(Wal)),
            (None, "", "", "wal", None),
        ] {
            let mut situation = consul_situation(false);
            situation.consul.can_repeat_tokens = Some(false);
            situation.facts.common.members[0].version = Observed::Known("1.18.2".into());
            situation.sites.get_mut("n1").expect("a site").raft.files = vec![of_survivor.into()];
            situation.sites.get_mut("n3").expect("a site").program = Observed::unknown("not found");
            let site = situation.sites.get_mut("n2").expect("a site");
            site.consul.setup = setting.map(|log_store| ConsulSetup { log_store, ..ConsulSetup::default() });
            site.raft.files = vec![old_log.into()];
            site.program = Observed::Known(("consul".into(), version.into()));
            let plan = build_plan(&situation).expect("a plan");
            let case = format!("{setting:?} {old_log} {version} {of_survivor}");
            let made = plan.steps.iter().find_map(|step| match &step.action {
                AnyOperation::MakeServerDir(make) if step.id.ends_with("n2") => Some(make.log_store),
                _ => None,
            });
            assert_eq!(made, Some(expected.unwrap_or(BoltDb)), "{case}");
            let is_noted = plan.notes.iter().any(|note| note.starts_with("The log store of n2"));
            assert_eq!(is_noted, expected.is_none(), "{case}");
        }
    }
}
