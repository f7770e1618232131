//! A host that was used for another cluster can still have its files. Logs of different clusters cannot be compared, so where no
//! member answers, only the operator can say which data is wanted.

use super::situation::Situation;
use crate::advice::{ASSUME_DEAD, Advice, HostCommand, Repeat};
use crate::facts::EtcdFiles;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::quote::shell_join;
use crate::recover::disks::DiskContent;
use crate::site::Site;
use std::cmp::Reverse;
use std::path::PathBuf;

/// Disks of one cluster, and of those that were recovered from it.
struct RelatedDisks<'a> {
    names: Vec<&'a String>,
    files: Vec<&'a EtcdFiles>,
}

fn read_cluster_id(files: &EtcdFiles) -> Option<&String> {
    files.identity.as_ref().map(|own| &own.cluster)
}

fn are_related(one: &EtcdFiles, other: &EtcdFiles) -> bool {
    let has_member = |name: &String| other.membership.members.iter().any(|member| member.name == *name);
    read_cluster_id(one) == read_cluster_id(other)
        || one.membership.members.iter().any(|member| has_member(&member.name))
}

/// The directory `member` can be renamed also where the data directory is a mount point.
fn offer_to_rename(site: &Site) -> HostCommand {
    let dirs = std::iter::once(site.data_dir.join("member")).chain(site.wal_dir.clone());
    let rename = |dir: PathBuf| {
        shell_join(&[
            "mv".into(),
            "-nT".into(),
            dir.display().to_string(),
            format!("{}.other-cluster", dir.display()),
        ])
    };
    site.command_on_host(dirs.map(rename).collect::<Vec<_>>().join(" && "))
}

impl RelatedDisks<'_> {
    fn join_names(&self) -> String {
        self.names.iter().map(|name| name.as_str()).collect::<Vec<_>>().join(", ")
    }

    fn describe(&self) -> String {
        let members: Vec<&str> =
            self.files[0].membership.members.iter().map(|member| member.name.as_str()).collect();
        format!("{} of a cluster with the members {}", self.join_names(), members.join(", "))
    }
}

impl Situation {
    /// The likeliest first: the one that quorate remembers, else the largest.
    fn group_disks(&self) -> Vec<RelatedDisks<'_>> {
        let mut groups: Vec<RelatedDisks<'_>> = Vec::new();
        for (name, site) in
            self.sites.iter().filter(|(name, site)| self.judge_disk(name, site) != DiskContent::Empty)
        {
            let files = site
                .etcd_files()
                .filter(|files| files.identity.is_some() && !files.membership.members.is_empty());
            let Some(files) = files else { continue };
            let mut own = RelatedDisks { names: Vec::new(), files: Vec::new() };
            for group in
                groups.extract_if(.., |group| group.files.iter().any(|other| are_related(files, other)))
            {
                own.names.extend(group.names);
                own.files.extend(group.files);
            }
            own.names.push(name);
            own.files.push(files);
            groups.push(own);
        }
        let is_remembered = |files: &&EtcdFiles| {
            read_cluster_id(files).is_some_and(|id| self.facts.common.cluster_ids.contains(id))
        };
        groups.sort_by_key(|group| {
            Reverse((group.files.iter().any(is_remembered), group.files[0].membership.members.len()))
        });
        groups
    }

    /// The members whose disks are of another cluster, and whom the operator has named.
    pub(in crate::recover) fn list_other_disks(&self) -> Result<Vec<String>, Refusal> {
        let groups = self.group_disks();
        if groups.len() < 2 || self.facts.common.reachable_members().next().is_some() {
            return Ok(Vec::new());
        }
        let is_named =
            |group: &&RelatedDisks<'_>| group.names.iter().all(|name| self.assumed_dead.contains(name));
        let (named, left): (Vec<_>, Vec<_>) = groups.iter().partition(is_named);
        if left.len() == 1 || left.is_empty() && self.etcd.backup.is_some() {
            return Ok(named.iter().flat_map(|group| group.names.iter().copied().cloned()).collect());
        }
        let offer = |wanted: &RelatedDisks<'_>| {
            // The wanted members cannot start either, so the names no longer say which data is meant.
            if left.is_empty() {
                let others = self.sites.iter().filter(|(name, _)| {
                    groups.iter().any(|group| group.names.contains(name)) && !wanted.names.contains(name)
                });
                let advice =
                    Advice::from(format!("To continue with the data of {}, run ", wanted.join_names()));
                let advice =
                    others.fold(advice, |advice, (_, site)| advice.then(offer_to_rename(site)).say(", "));
                return advice.say("and then ").then(Repeat::default()).say(".");
            }
            let others =
                groups.iter().flat_map(|group| &group.names).filter(|name| !wanted.names.contains(name));
            let stated = self.assumed_dead.iter().filter(|name| !wanted.names.contains(name));
            let dead: std::collections::BTreeSet<&String> = stated.chain(others.copied()).collect();
            let words =
                format!("To continue with the data of {}, and set the others aside: ", wanted.join_names());
            Advice::offer(words, Repeat::with(ASSUME_DEAD, dead)).say(".")
        };
        let found: Vec<String> = groups.iter().map(RelatedDisks::describe).collect();
        Err(Refusal::new(
            RefusalRule::Undecided,
            format!("the disks are of different clusters: {}", found.join("; ")),
            groups.iter().map(offer).fold(Advice::default(), Advice::and),
        ))
    }
}

#[cfg(test)]
mod tests {
    use crate::facts::{EtcdFiles, EtcdIdentity, EtcdMembership, Observed};
    use crate::offline::EtcdStoredMember;
    use crate::recover::situation::Situation;
    use crate::recover::testing::sample_situation;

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
        let refusal = situation.list_other_disks().expect_err("either can be meant");
        let first = "To continue with the data of n1, and set the others aside: `quorate recover run --assume-dead=n2`";
        assert!(refusal.instead.to_string().starts_with(first), "{}", refusal.instead);
        situation.assumed_dead.push("n2".into());
        assert_eq!(situation.list_other_disks(), Ok(vec!["n2".to_owned()]));
        situation.assumed_dead.push("n1".into());
        let instead = situation.list_other_disks().expect_err("n1 cannot start either").instead.to_string();
        assert!(
            instead.contains("of n1, run `mv -nT /data/n2/member /data/n2/member.other-cluster` on"),
            "{instead}"
        );
    }

    #[test]
    fn a_disk_from_before_a_recovery_is_related() {
        assert_eq!(build_situation(&["n1", "n2"]).list_other_disks(), Ok(Vec::new()));
    }
}
