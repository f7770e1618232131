//! Disks that cannot be in one cluster: a host can have the files of another cluster, servers can have begun again without their
//! data, and both sides of a recovery can have taken writes. An election between them overwrites one side. So only the operator
//! can say which data is wanted.

use super::abandoned_run::AbandonedRun;
use super::copy_table::describe_end;
use super::disks::DiskContent;
use super::lost_members::advise_to_omit_backup;
use super::situation::Situation;
use super::successor::has_given_up_disk;
use crate::advice::{ACCEPT, ASSUME_DEAD, Advice, HostCommand, Repeat};
use crate::copies::{DataCopy, Has, Kinship, Lack, Relation, Verdict};
use crate::facts::{Member, Observed};
use crate::hazard::{Hazard, HazardName};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::quorum::assess_quorum;
use crate::quote::shell_join;
use crate::service::ServiceVerb;
use crate::site::Site;
use crate::value::format_count;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// The disks that are set aside because they are of another cluster or history.
#[derive(Debug, Clone, Default)]
pub struct OtherDisks {
    pub(super) names: Vec<String>,
    pub(super) hazard: Option<Hazard>,
}

/// Disks of one history. The first one goes furthest.
struct RelatedDisks<'a> {
    names: Vec<&'a String>,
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
        let mut names: Vec<&str> = self.names.iter().map(|name| name.as_str()).collect();
        names.sort_unstable();
        names.join(", ")
    }
}

impl Situation {
    fn is_answering(&self, name: &String) -> bool {
        self.facts.common.reachable_members().any(|member| member.name == *name)
    }

    /// Whether one of them could lose writes if both counted as members of one cluster.
    fn are_rivals(&self, one: &String, other: &String) -> bool {
        let verdict = self.relate_members(one, other);
        // No server starts on a damaged disk, and its keys may be missing. It only must not name the wrong cluster.
        if [one, other]
            .iter()
            .any(|name| matches!(self.judge_disk(name, &self.sites[*name]), DiskContent::Damaged(_)))
        {
            let [own, theirs] = [one, other].map(|name| self.read_member_copy(name).log_id);
            return own.zip(theirs).is_some_and(|(own, theirs)| own != theirs);
        }
        // It neither wins an election nor decides which cluster is meant.
        let gives_way = |name: &String, to: &String| {
            !self.is_answering(name)
                && (self.is_answering(to)
                    || self.read_member_copy(name).log_end < self.read_member_copy(to).log_end)
        };
        let wins_without_writes = |name: &String, to: &String| {
            self.read_member_copy(name).log_end > self.read_member_copy(to).log_end
        };
        let has_keys = |name: &String| {
            let copy = self.read_member_copy(name);
            copy.keys.is_some_and(|keys| !keys.marks.is_empty() || copy.has_later_writes)
        };
        match verdict.relation {
            Relation::Forked | Relation::Unrelated => true,
            Relation::Same => false,
            Relation::Contains if verdict.has_separate_logs => !gives_way(other, one),
            Relation::ContainedIn if verdict.has_separate_logs => !gives_way(one, other),
            // The order of an election means something only between copies of one cluster.
            Relation::Unknown if verdict.kin == Kinship::Unknown && has_keys(one) && has_keys(other) => true,
            _ => {
                verdict.has_separate_logs
                    || verdict.forward.is_no() && wins_without_writes(one, other)
                    || verdict.backward.is_no() && wins_without_writes(other, one)
            }
        }
    }

    /// Whether the disk has an id of etcd that a member has reported, now or to an earlier check.
    fn is_last_seen(&self, name: &String) -> bool {
        let common = &self.facts.common;
        self.sites[name].etcd_files().and_then(|files| files.identity.as_ref()).is_some_and(|own| {
            common.cluster_ids.contains(&own.cluster)
                || common.members.iter().any(|member| member.id == own.member)
        })
    }

    /// The likeliest first: one that no other contains, then the one that answers, that quorate remembers, or that is the largest.
    fn group_disks(&self) -> Vec<RelatedDisks<'_>> {
        let has_data = |(name, site): &(&String, &Site)| {
            self.judge_disk(name, site) != DiskContent::Empty && self.read_disk(name).is_ok()
        };
        let mut names: Vec<&String> = self.sites.iter().filter(has_data).map(|(name, _)| name).collect();
        names.sort_by_key(|name| Reverse(self.read_member_copy(name).end));
        let mut groups: Vec<RelatedDisks<'_>> = Vec::new();
        for name in names {
            match groups
                .iter_mut()
                .find(|group| group.names.iter().all(|other| !self.are_rivals(name, other)))
            {
                Some(group) => group.names.push(name),
                None => groups.push(RelatedDisks { names: vec![name] }),
            }
        }
        let heads: Vec<&String> = groups.iter().map(|group| group.names[0]).collect();
        groups.sort_by_cached_key(|group| {
            let head = group.names[0];
            let listed = self.sites[head].etcd_files().map(|files| files.membership.members.len());
            Reverse((
                heads.iter().all(|other| self.relate_members(head, other).relation != Relation::ContainedIn),
                group.names.iter().any(|name| self.is_answering(name)),
                self.is_last_seen(head),
                listed.unwrap_or(group.names.len()),
            ))
        });
        groups
    }

    /// What the operator needs to recognise it.
    fn describe_group(&self, group: &RelatedDisks<'_>, other: &RelatedDisks<'_>) -> String {
        let head = group.names[0];
        let etcd = self.sites[head].etcd_files();
        let zookeeper = self.zookeeper.server_files.get(head).and_then(Observed::known);
        let mut facts = Vec::new();
        let is_only_known = self.is_last_seen(head) && !self.is_last_seen(other.names[0]);
        facts.extend(is_only_known.then(|| "the cluster that quorate last saw".to_owned()));
        facts.extend(etcd.filter(|files| !files.membership.members.is_empty()).map(|files| {
            let members: Vec<&str> =
                files.membership.members.iter().map(|member| member.name.as_str()).collect();
            format!("members {}", members.join(" "))
        }));
        facts.extend(etcd.and_then(|files| files.database.as_ref()).map(|data| {
            format!("{} at revision {}", format_count(data.keys as usize, "key"), data.revision)
        }));
        facts.extend(describe_end(&self.read_member_copy(head)).map(|end| format!("up to {end}")));
        let last_time =
            zookeeper.and_then(|files| files.logs.iter().rev().find_map(|log| log.last_time.as_ref()));
        facts.extend(
            last_time
                .or(etcd.and_then(|files| files.written_at.as_ref()))
                .map(|time| format!("last written {time}")),
        );
        if let Has::No(Lack::Entries(count)) = self.relate_members(other.names[0], head).forward {
            facts.push(format!("{} that {} lacks", format_count(count, "write"), other.names[0]));
        }
        format!("{} ({})", group.join_names(), facts.join(", "))
    }

    fn describe_groups(&self, groups: &[RelatedDisks<'_>]) -> String {
        let found = groups
            .iter()
            .enumerate()
            .map(|(at, group)| self.describe_group(group, &groups[usize::from(at == 0)]));
        let (one, other) = (groups[0].names[0], groups[1].names[0]);
        let verdict = self.relate_members(one, other);
        let difference = match verdict.kin {
            Kinship::Unknown if !verdict.has_separate_logs => "have no key and no log entry in common",
            Kinship::Proven | Kinship::Likely => "have a common past, and different histories",
            Kinship::Unknown | Kinship::Foreign => "are of different clusters",
        };
        format!("the disks {difference}: {}", found.collect::<Vec<_>>().join("; "))
    }

    /// Whether the servers that answer show which disks count. `restarted_empty.rs` doubts those that have begun again.
    fn is_decided_by_answers(&self) -> bool {
        let common = &self.facts.common;
        assess_quorum(common).state.is_serving()
            || common.cluster_ids.len() > 1
            || self.sites.keys().any(|name| self.is_from_before_rebirth(name))
    }

    /// `--assume-dead` alone does not choose between clusters: the operator may have given it without knowing of them.
    pub(super) fn find_other_disks(&self) -> Result<OtherDisks, Refusal> {
        let groups = if self.is_decided_by_answers() { Vec::new() } else { self.group_disks() };
        let is_named = |group: &&RelatedDisks<'_>| {
            // The run stops a server that has never taken a write.
            let is_off =
                |name: &String| !self.is_answering(name) || self.read_member_copy(name).is_unwritten();
            group.names.iter().all(|name| self.assumed_dead.contains(name) && is_off(name))
        };
        if let Some(backup) = self.read_backup_copy().filter(|_| groups.iter().all(|group| is_named(&group)))
        {
            return Ok(self.find_rivals_of_backup(&backup, &groups));
        }
        if let Some(disks) =
            self.find_rivals_of_fetched(&groups).filter(|_| groups.iter().all(|group| is_named(&group)))
        {
            return Ok(disks);
        }
        if groups.len() < 2 {
            return Ok(OtherDisks::default());
        }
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
        let evidence = self.describe_groups(&groups);
        let names: Vec<String> =
            named.iter().flat_map(|group| group.names.iter().copied().cloned()).collect();
        match left[..] {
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
                let unseen = self.list_unseen_members();
                let condition = (!unseen.is_empty() && !left.is_empty()).then(|| {
                    Advice::by_hand(format!(
                        "Make sure that the machines of {} are off, and stay off.",
                        unseen.join(", ")
                    ))
                });
                Err(Refusal::new(
                    RefusalRule::Undecided,
                    evidence,
                    condition.unwrap_or_default().and(choices),
                ))
            }
        }
    }

    /// The operator has called all disks dead, and given a backup. One that only goes further is the hazard `newer-disk`.
    fn find_rivals_of_backup(&self, backup: &DataCopy<'_>, groups: &[RelatedDisks<'_>]) -> OtherDisks {
        let is_rival = |name: &&String| {
            let copy = self.read_member_copy(name);
            let Verdict { relation, kin, .. } = self.relate_copies(backup, &copy);
            // Its position says nothing if it has no key and no entry in common with the backup.
            let is_stranger = kin == Kinship::Unknown
                && copy.keys.is_some_and(|keys| !keys.marks.is_empty())
                && copy.end > backup.end;
            groups.len() > 1
                || self.judge_disk(name, &self.sites[*name]) == DiskContent::Intact
                    && (is_stranger || matches!(relation, Relation::Forked | Relation::Unrelated))
        };
        let names: Vec<String> =
            groups.iter().flat_map(|group| group.names.iter().copied()).filter(is_rival).cloned().collect();
        let hazard = (!names.is_empty()).then(|| {
            Hazard::new(
                HazardName::ForeignDisk,
                format!("the data of {} is set aside, and the backup is used", names.join(", ")),
                "the disks and the backup are not of one history",
                Advice::by_hand("See with `quorate inspect` what each disk has.")
                    .and(advise_to_omit_backup("To recover from the disks: ")),
            )
        });
        OtherDisks { names, hazard }
    }

    /// The files that an abandoned run has fetched from its lost source cannot be compared. That run has already told them from
    /// these disks.
    fn find_rivals_of_fetched(&self, groups: &[RelatedDisks<'_>]) -> Option<OtherDisks> {
        let source = self.facts.common.members.iter().find_map(|member| self.find_fetched(member))?;
        let AbandonedRun { plan, lines, .. } = self.abandoned.as_ref()?;
        let was_given_up = |name: &String| {
            plan.members.iter().any(|member| member.name == *name && has_given_up_disk(member, plan, lines))
        };
        let names: Vec<String> =
            groups.iter().flat_map(|group| group.names.iter().copied()).cloned().collect();
        let hazard = Hazard::new(
            HazardName::ForeignDisk,
            format!(
                "the data of {} is set aside, and the copy of {} is used",
                names.join(", "),
                source.member
            ),
            format!("run {} has found that they are not of one history", plan.run_id),
            "See with `quorate inspect` what each disk has.",
        );
        (!names.is_empty() && names.iter().all(was_given_up))
            .then_some(OtherDisks { names, hazard: Some(hazard) })
    }

    /// The operator has to name them too, so they are in the same command.
    fn list_unseen_members(&self) -> Vec<String> {
        let is_unseen = |member: &&Member| {
            let has_host = self.sites.get(&member.name).is_some_and(|site| site.running.known().is_some());
            member.voter && !member.reachable && !has_host && !self.is_assumed_dead(member)
        };
        self.facts.common.members.iter().filter(is_unseen).map(Member::label).collect()
    }

    fn offer_renames(&self, wanted: &RelatedDisks<'_>, others: &[&String]) -> Advice {
        let start = Advice::from(format!("To continue with the data of {}, run ", wanted.join_names()));
        let renames = others.iter().map(|name| offer_to_rename(&self.sites[*name]));
        let advice = renames.fold(start, |advice, rename| advice.then(rename).say(", "));
        advice.say("and then ").then(Repeat::default()).say(".")
    }

    fn offer_names(&self, wanted: &RelatedDisks<'_>, others: &[&String]) -> Advice {
        let stated = self
            .named_containers
            .iter()
            .chain(&self.assumed_dead)
            .filter(|name| !wanted.names.contains(name));
        let unseen = self.list_unseen_members();
        let dead: BTreeSet<&String> = stated.chain(others.iter().copied()).chain(&unseen).collect();
        let start = Advice::from(format!(
            "To continue with the data of {}, and set the others aside: ",
            wanted.join_names()
        ));
        // A container that is named is stopped by the run.
        let running =
            others.iter().filter(|name| self.is_answering(name) && !self.sites[**name].is_container());
        let stops = running.map(|name| self.sites[*name].service_command(ServiceVerb::Stop));
        let advice = stops.fold(start, |advice, stop| advice.then(stop).say(", and then "));
        advice.then(Repeat::with(ASSUME_DEAD, dead).and(ACCEPT, [HazardName::ForeignDisk.as_str()])).say(".")
    }
}

#[cfg(test)]
mod tests {
    use crate::facts::{EtcdDatabase, EtcdFiles, EtcdIdentity, EtcdMembership, KeyWrites, Observed};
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
        situation.facts.common.members.retain(|member| member.name != "n3");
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
            assert!(refusal.why.starts_with("the disks are of different clusters: n1 (up to "), "{refusal}");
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
    fn a_disk_from_before_a_recovery_is_a_choice_only_if_it_has_writes_of_its_own() {
        let old = ModelStore::default().with_keys("k", 20, "v");
        let mut recovered = old.clone();
        recovered.position += 1_000_000_000;
        let find_other_disks = |old: &ModelStore| {
            let mut situation = build_situation(&["n1", "n2"]);
            situation.facts.common.members[0].reachable = true;
            for (name, store) in [("n1", &recovered.clone().with_keys("since", 3, "v")), ("n2", old)] {
                let Some(Observed::Known(Some(disk))) =
                    situation.sites.get_mut(name).map(|site| &mut site.disk)
                else {
                    unreachable!("it has a disk")
                };
                let Observed::Known(files) = &mut disk.copy else { unreachable!("it was read") };
                let (revision, landmarks) = (store.position.cast_signed(), store.to_landmarks());
                files.database = Some(EtcdDatabase { revision, landmarks, ..Default::default() });
            }
            situation.find_other_disks().map(|found| found.names).map_err(|refusal| refusal.why)
        };
        assert_eq!(find_other_disks(&old), Ok(Vec::new()));
        let why = find_other_disks(&old.with_keys("k", 1, "later")).expect_err("each has writes");
        assert!(why.starts_with("the disks have a common past, and different histories: n1 ("), "{why}");
    }
}
