//! A host that was used for another cluster can still have its files. Logs of different clusters cannot be compared, and a longer
//! foreign log wins an election. So only the operator can say which data is wanted.

use super::disks::DiskContent;
use super::situation::Situation;
use crate::advice::{ACCEPT, ASSUME_DEAD, Advice, HostCommand, Repeat};
use crate::facts::{BackendKind, EtcdFiles, KeyWrites, Landmarks};
use crate::hazard::{Hazard, HazardName};
use crate::offline::SharedPast;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::quorum::assess_quorum;
use crate::quote::shell_join;
use crate::service::ServiceVerb;
use crate::site::Site;
use std::cmp::Reverse;
use std::path::PathBuf;

/// The disks that are set aside because they are of another cluster.
#[derive(Debug, Clone, Default)]
pub struct OtherDisks {
    pub(super) names: Vec<String>,
    pub(super) hazard: Option<Hazard>,
}

/// What shows whose data a disk has.
enum DiskEvidence<'a> {
    Etcd(&'a EtcdFiles),
    /// A sample of its keys, and the writes in its log after that.
    Keys(&'a Landmarks, KeyWrites),
}

/// Disks of one cluster, and of those that were recovered from it.
#[derive(Default)]
struct RelatedDisks<'a> {
    names: Vec<&'a String>,
    evidence: Vec<DiskEvidence<'a>>,
}

fn read_cluster_id(files: &EtcdFiles) -> Option<&String> {
    files.identity.as_ref().map(|own| &own.cluster)
}

impl DiskEvidence<'_> {
    fn may_be_related(&self, other: &DiskEvidence<'_>) -> bool {
        match (self, other) {
            (DiskEvidence::Etcd(one), DiskEvidence::Etcd(other)) => {
                let has_member =
                    |name: &String| other.membership.members.iter().any(|member| member.name == *name);
                read_cluster_id(one) == read_cluster_id(other)
                    || one.membership.members.iter().any(|member| has_member(&member.name))
            }
            (DiskEvidence::Keys(one, log), DiskEvidence::Keys(other, other_log)) => {
                !SharedPast::compare_disks((one, log), (other, other_log)).proves_other_cluster()
            }
            (DiskEvidence::Etcd(_), DiskEvidence::Keys(..))
            | (DiskEvidence::Keys(..), DiskEvidence::Etcd(_)) => false,
        }
    }
}

/// The state directory can be renamed also where the data directory is a mount point.
fn offer_to_rename(site: &Site) -> HostCommand {
    let state = site.data_dir.join(site.backend.profile().files.state_dir);
    let database = site.vault.database_bytes.and(site.database_path());
    let rename = |path: PathBuf| {
        shell_join(&[
            "mv".into(),
            "-nT".into(),
            path.display().to_string(),
            format!("{}.other-cluster", path.display()),
        ])
    };
    let paths = std::iter::once(state).chain(site.wal_dir.clone()).chain(database);
    site.command_on_host(paths.map(rename).collect::<Vec<_>>().join(" && "))
}

impl RelatedDisks<'_> {
    fn join_names(&self) -> String {
        self.names.iter().map(|name| name.as_str()).collect::<Vec<_>>().join(", ")
    }

    fn list_etcd_files(&self) -> impl Iterator<Item = &EtcdFiles> {
        self.evidence.iter().filter_map(|evidence| match evidence {
            DiskEvidence::Etcd(files) => Some(*files),
            DiskEvidence::Keys(..) => None,
        })
    }

    fn describe(&self) -> String {
        let Some(files) = self.list_etcd_files().next() else {
            return format!("one on {}", self.join_names());
        };
        let members: Vec<&str> = files.membership.members.iter().map(|member| member.name.as_str()).collect();
        format!("{} of a cluster with the members {}", self.join_names(), members.join(", "))
    }
}

impl Situation {
    fn find_disk_evidence<'a>(&'a self, name: &str, site: &'a Site) -> Option<DiskEvidence<'a>> {
        match (site.backend, self.judge_disk(name, site)) {
            (_, DiskContent::Empty) => None,
            (BackendKind::Etcd, _) => site
                .etcd_files()
                .filter(|files| files.identity.is_some() && !files.membership.members.is_empty())
                .map(DiskEvidence::Etcd),
            (BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault, _) => {
                self.find_landmarks(name).ok().map(|(state, log)| DiskEvidence::Keys(state, log))
            }
        }
    }

    fn is_answering(&self, name: &String) -> bool {
        self.facts.common.reachable_members().any(|member| member.name == *name)
    }

    /// The likeliest first: the one that answers, else the one that quorate remembers, else the largest.
    fn group_disks(&self) -> Vec<RelatedDisks<'_>> {
        let mut groups: Vec<RelatedDisks<'_>> = Vec::new();
        for (name, site) in &self.sites {
            let Some(evidence) = self.find_disk_evidence(name, site) else { continue };
            let mut own = RelatedDisks::default();
            for group in groups
                .extract_if(.., |group| group.evidence.iter().any(|other| evidence.may_be_related(other)))
            {
                own.names.extend(group.names);
                own.evidence.extend(group.evidence);
            }
            own.names.push(name);
            own.evidence.push(evidence);
            groups.push(own);
        }
        let is_remembered = |files: &EtcdFiles| {
            read_cluster_id(files).is_some_and(|id| self.facts.common.cluster_ids.contains(id))
        };
        groups.sort_by_key(|group| {
            let listed = group.list_etcd_files().next().map(|files| files.membership.members.len());
            Reverse((
                group.names.iter().any(|name| self.is_answering(name)),
                group.list_etcd_files().any(is_remembered),
                listed.unwrap_or(group.names.len()),
            ))
        });
        groups
    }

    /// Whether the servers that answer show which disks count. `restarted_empty.rs` doubts those that have begun again.
    fn is_decided_by_answers(&self) -> bool {
        let common = &self.facts.common;
        match common.backend {
            // A member refuses the peers of another cluster by their id.
            BackendKind::Etcd => common.reachable_members().next().is_some(),
            BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => {
                assess_quorum(common).state.is_serving() || !self.zookeeper.other_histories.is_empty()
            }
        }
    }

    /// `--assume-dead` alone does not choose between clusters: the operator may have given it without knowing of them.
    pub(super) fn find_other_disks(&self) -> Result<OtherDisks, Refusal> {
        let groups = self.group_disks();
        if groups.len() < 2 || self.is_decided_by_answers() {
            return Ok(OtherDisks::default());
        }
        let is_named = |group: &&RelatedDisks<'_>| {
            group.names.iter().all(|name| self.assumed_dead.contains(name) && !self.is_answering(name))
        };
        let (named, left): (Vec<_>, Vec<_>) = groups.iter().partition(is_named);
        let offer = |wanted: &RelatedDisks<'_>| {
            let all = groups.iter().flat_map(|group| group.names.iter().copied());
            let others: Vec<&String> = all.filter(|name| !wanted.names.contains(name)).collect();
            // The wanted members cannot start either, so the names no longer say which data is meant.
            if left.is_empty() {
                self.offer_renames(wanted, &others)
            } else {
                self.offer_names(wanted, &others)
            }
        };
        let found: Vec<String> = groups.iter().map(RelatedDisks::describe).collect();
        let evidence = format!("the disks are of different clusters: {}", found.join("; "));
        let names: Vec<String> =
            named.iter().flat_map(|group| group.names.iter().copied().cloned()).collect();
        match left[..] {
            [] if self.find_backup_path().is_some() => Ok(OtherDisks { names, hazard: None }),
            [used] => {
                let harm = format!(
                    "the data of {} is set aside, and that of {} is kept",
                    names.join(", "),
                    used.join_names()
                );
                let choices = named.into_iter().map(offer).fold(Advice::default(), Advice::and);
                let safe_way = Advice::by_hand("See with `quorate inspect` what each disk has.").and(choices);
                Ok(OtherDisks {
                    names,
                    hazard: Some(Hazard::new(HazardName::ForeignDisk, harm, evidence, safe_way)),
                })
            }
            _ => {
                let choices = groups.iter().map(offer).fold(Advice::default(), Advice::and);
                Err(Refusal::new(RefusalRule::Undecided, evidence, choices))
            }
        }
    }

    fn offer_renames(&self, wanted: &RelatedDisks<'_>, others: &[&String]) -> Advice {
        let start = Advice::from(format!("To continue with the data of {}, run ", wanted.join_names()));
        let renames = others.iter().map(|name| offer_to_rename(&self.sites[*name]));
        let advice = renames.fold(start, |advice, rename| advice.then(rename).say(", "));
        advice.say("and then ").then(Repeat::default()).say(".")
    }

    fn offer_names(&self, wanted: &RelatedDisks<'_>, others: &[&String]) -> Advice {
        let stated = self.assumed_dead.iter().filter(|name| !wanted.names.contains(name));
        let dead: std::collections::BTreeSet<&String> = stated.chain(others.iter().copied()).collect();
        let start = Advice::from(format!(
            "To continue with the data of {}, and set the others aside: ",
            wanted.join_names()
        ));
        let running = others.iter().filter(|name| self.is_answering(name));
        let stops = running.map(|name| self.sites[*name].service_command(ServiceVerb::Stop));
        let advice = stops.fold(start, |advice, stop| advice.then(stop).say(", and then "));
        advice.then(Repeat::with(ASSUME_DEAD, dead).and(ACCEPT, [HazardName::ForeignDisk.as_str()])).say(".")
    }
}

#[cfg(test)]
mod tests {
    use crate::facts::{EtcdFiles, EtcdIdentity, EtcdMembership, KeyWrites, Observed};
    use crate::format::landmarks::testing::ModelStore;
    use crate::offline::EtcdStoredMember;
    use crate::plan::Position;
    use crate::recover::plan_recovery;
    use crate::recover::situation::Situation;
    use crate::recover::testing::{consul_situation, give_disk, sample_situation, zookeeper_situation};

    /// n1 has the files of the cluster, and n2 those of one with these members.
    fn build_situation(members_of_n2: &[&str]) -> Situation {
        let mut situation = sample_situation();
        situation.facts.common.members.iter_mut().for_each(|member| member.reachable = false);
        situation.sites.remove("n3");
        for (name, cluster, members) in [("n1", "aaaa", &["n1", "n3"][..]), ("n2", "cccc", members_of_n2)] {
            let members = members.iter().map(|name| EtcdStoredMember {
                id: "1".into(),
                name: (*name).into(),
                voter: true,
                peer_urls: Vec::new(),
                client_urls: Vec::new(),
            });
            let files = EtcdFiles {
                identity: Some(EtcdIdentity { member: "1".into(), cluster: cluster.into() }),
                membership: EtcdMembership { members: members.collect(), ..Default::default() },
                ..Default::default()
            };
            if let Some(Observed::Known(Some(disk))) =
                situation.sites.get_mut(name).map(|site| &mut site.disk)
            {
                (disk.db_bytes, disk.copy) = (1, Observed::Known(Box::new(files)));
            }
        }
        situation
    }

    #[test]
    fn the_operator_chooses_between_disks_of_unrelated_clusters() {
        let mut situation = build_situation(&["n2"]);
        let refusal = situation.find_other_disks().expect_err("either can be meant");
        let first = "To continue with the data of n1, and set the others aside: `quorate recover run --assume-dead=n2 --accept=foreign-disk`";
        assert!(refusal.instead.to_string().starts_with(first), "{}", refusal.instead);
        situation.assumed_dead.push("n2".into());
        assert_eq!(situation.find_other_disks().expect("n2 is named").names, ["n2"]);
        situation.assumed_dead.push("n1".into());
        let instead = situation.find_other_disks().expect_err("n1 cannot start either").instead.to_string();
        assert!(
            instead.contains("of n1, run `mv -nT /data/n2/member /data/n2/member.other-cluster` on"),
            "{instead}"
        );
    }

    /// n1 runs with keys of the prefix `app`. n2 is stopped, and has more keys with this prefix.
    fn add_stopped_disk(mut situation: Situation, prefix: &str) -> Situation {
        for (name, prefix, count) in [("n1", "app", 30), ("n2", prefix, 300)] {
            let landmarks = ModelStore::default().with_keys(prefix, count, "v").to_landmarks();
            give_disk(&mut situation, name, Position { term: 5, index: landmarks.position });
            if let Some(mut files) =
                situation.zookeeper.server_files.get("n1").and_then(Observed::known).cloned()
            {
                files.landmarks = landmarks.clone();
                situation.zookeeper.server_files.insert(name.into(), Observed::Known(files));
            }
            situation.sites.get_mut(name).expect("a site").raft.landmarks =
                Some(Ok((landmarks, KeyWrites::default())));
        }
        situation
    }

    #[test]
    fn a_foreign_disk_beside_a_survivor_is_neither_started_nor_used() {
        for situation in [zookeeper_situation(), consul_situation(false)] {
            let own = plan_recovery(&add_stopped_disk(situation.clone(), "app")).expect_err("it can start");
            assert_eq!(own.why, "n2 is stopped, but its data is intact");

            let mut situation = add_stopped_disk(situation, "test");
            let refusal = plan_recovery(&situation).expect_err("the operator has to choose");
            assert_eq!(refusal.why, "the disks are of different clusters: one on n1; one on n2");
            let instead = refusal.instead.to_string();
            let first = "To continue with the data of n1, and set the others aside: `quorate recover run --assume-dead=n2 --accept=foreign-disk`";
            assert!(instead.starts_with(first) && instead.contains("systemctl stop"), "{instead}");
            situation.assumed_dead = vec!["n2".into()];
            let plan = plan_recovery(&situation).expect("a plan");
            assert!(plan.source.is_some_and(|source| source.starts_with("The data is that of n1")));
            assert!(plan.statements[0].says.starts_with("n2 has the data of another cluster"));
            let names: Vec<&str> = plan.open_hazards.iter().map(|hazard| hazard.name().as_str()).collect();
            assert!(names.contains(&"foreign-disk") && !names.contains(&"newer-disk"), "{names:?}");
        }
    }

    #[test]
    fn a_disk_from_before_a_recovery_is_related() {
        assert!(build_situation(&["n1", "n2"]).find_other_disks().expect("one cluster").names.is_empty());
    }
}
