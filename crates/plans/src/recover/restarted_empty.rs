//! Members that lost their disks, and that their services have started again.
//!
//! One that has no write is only in the way: the plan stops it first. But a majority of them elects a leader, and serves an empty
//! cluster, often under the old id. That looks like a quorum. What gives it away is a member outside that quorum whose disk goes
//! further than theirs, which cannot be in one history. Clients may have written to them since, so the operator has to name them.
//! Then no answer of any server is believed, and the plan is made from the disks.

use super::disks::DiskContent;
use super::situation::Situation;
use crate::advice::{Advice, QuorateCommand};
use crate::copies::{DataCopy, Kinship, Rebirth, Relation, is_recovery_term};
use crate::facts::{BackendKind, EtcdFiles, LogPosition, NativeFacts, Observed, Trouble, TroubleKind};
use crate::plan::Position;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::quorum::{assess_quorum, list_serving_voters};
use crate::site::Site;

impl Situation {
    /// The situation as it is once those members are stopped.
    pub(super) fn without_empty_members(&self) -> Result<Situation, Refusal> {
        let mut situation = self.clone();
        // A host that hangs is lost if the operator says so.
        for (_, site) in situation.sites.iter_mut().filter(|(name, _)| self.assumed_dead.contains(name)) {
            if let Some(why) = site.timed_out.take() {
                (site.running, site.disk) = (Observed::unknown(&why), Observed::unknown(why));
            }
        }
        // `--replace-data` stops all members.
        if self.replaces_data {
            return Ok(situation);
        }
        // Containers without data are stopped before there is a situation.
        if self.sites.values().any(Site::is_container) {
            return self.find_other_disks().map(|other_disks| Situation { other_disks, ..situation });
        }
        let serving = self.list_serving_names();
        self.check_serving_have_files(&serving)?;
        if let Some((best, rivals)) = self.find_rivals(&serving) {
            let answers = |name: &&String| {
                self.sites[*name].has_process != Some(false)
                    && self.sites[*name].running.known() == Some(&true)
            };
            if !rivals.iter().all(|name| self.assumed_dead.contains(name)) {
                return Err(self.refuse_rivals(best, &rivals));
            }
            if rivals.iter().any(|name| answers(&name)) {
                situation.forget_answers();
            }
            rivals.iter().for_each(|name| situation.give_up(name));
        } else {
            self.check_no_recovered_outsider(&serving)?;
        }
        let other_disks = situation.find_other_disks()?;
        other_disks.names.iter().for_each(|name| situation.give_up(name));
        situation.other_disks = other_disks;
        for (name, site) in self.sites.iter().filter(|(name, _)| !serving.contains(name)) {
            if site.running.known() == Some(&true) && self.is_proven_empty(name, site) {
                situation.give_up(name);
            }
        }
        Ok(situation)
    }

    /// A server that serves has files. If its directory has none, its log cannot be compared with that of an idle member.
    fn check_serving_have_files(&self, serving: &[&String]) -> Result<(), Refusal> {
        let has_data = |name: &&String| self.find_position(name).is_some_and(|end| end > Position::default());
        let mut sites = self.sites.iter().filter(|(name, _)| serving.contains(name));
        let without_files = sites.find(|(_, site)| matches!(site.disk.known(), Some(None)));
        let Some(((name, site), idle)) = without_files.zip(self.find_newest_idle(serving).filter(has_data))
        else {
            return Ok(());
        };
        Err(Refusal::new(
            RefusalRule::HasQuorum,
            format!(
                "{name} serves, but has no data in {}, so it is not known whether it has the writes of {idle}",
                site.data_dir.display()
            ),
            "Correct `data_dir` of the members in the config file, and run this command again.",
        ))
    }

    /// The member with the data, and those that have begun again without it. Silent disks with data and another cluster id may as
    /// well be the wanted ones: `other_disks.rs` asks about those.
    fn find_rivals(&self, serving: &[&String]) -> Option<(&String, Vec<String>)> {
        let best = self.find_newest_idle(serving)?;
        let rivals = self.list_rivals(best, serving);
        let has_begun_again = |name: &String| {
            let copy = self.read_member_copy(name);
            copy.log_id == self.read_member_copy(best).log_id || copy.is_without_data()
        };
        let is_decided =
            self.facts.common.reachable_members().next().is_some() || rivals.iter().all(has_begun_again);
        (is_decided && !rivals.is_empty()).then_some((best, rivals))
    }

    /// Old servers that have returned drop the members of a recovered cluster from their list while those are stopped. This is for
    /// old servers whose hosts are not declared, so that no plan can stop them.
    fn check_no_recovered_outsider(&self, serving: &[&String]) -> Result<(), Refusal> {
        let common = &self.facts.common;
        let members = common.members.iter().filter(|member| serving.contains(&&member.name));
        let term = members.filter_map(|member| member.term.known().copied()).max();
        let is_recovered = |name: &&String| {
            let terms = self.find_position(name).zip(term);
            common.members.iter().all(|member| member.name != **name)
                && terms.is_some_and(|(own, theirs)| is_recovery_term(common.backend, own.term, theirs))
        };
        let outsiders: Vec<&str> = self.sites.keys().filter(is_recovered).map(String::as_str).collect();
        let Some(first) = outsiders.first() else { return Ok(()) };
        let (recovered, old) = (outsiders.join(" and "), serving.iter().map(|name| name.as_str()));
        let old = old.collect::<Vec<_>>().join(" and ");
        let instead = Advice::from(format!(
            "Each side may have writes that the other lacks. To continue with the data of {recovered}, stop and disable {old}, \
             and keep their disks. Then run "
        ));
        Err(Refusal::new(
            RefusalRule::HasQuorum,
            format!("the data of {recovered} is from a recovery that the members which serve have missed"),
            instead
                .then(QuorateCommand::new("recover plan"))
                .say(", which says how to start it again. To keep the data that is served now: ")
                .then(QuorateCommand::new("member add").operand(*first))
                .say("."),
        ))
    }

    fn list_serving_names(&self) -> Vec<&String> {
        let common = &self.facts.common;
        let has_quorum = assess_quorum(common).state.is_serving();
        list_serving_voters(common).filter(|_| has_quorum).map(|member| &member.name).collect()
    }

    /// A server that answers with data while its directory is empty uses another directory.
    fn is_proven_empty(&self, name: &String, site: &Site) -> bool {
        let common = &self.facts.common;
        let member = common.members.iter().find(|member| member.name == *name);
        let has_files = matches!(site.disk.known(), Some(Some(_)));
        // A ZooKeeper server that has followed a leader has all data of its ensemble, also if no client has ever written.
        let files = self.zookeeper.server_files.get(name).and_then(Observed::known);
        let has_served =
            files.and_then(|files| files.epochs.as_ref()?.current).is_some_and(|epoch| epoch > 0);
        self.copies.contains_key(name)
            && !has_served
            && self.judge_disk(name, site) == DiskContent::Empty
            && site.other_data_dir.is_none()
            && site.foreign_entry.is_none()
            && (has_files || site.has_process == Some(false))
            && member.is_none_or(|member| !member.reachable || has_files)
    }

    /// The member with the most data among those that certainly take no writes.
    fn find_newest_idle(&self, serving: &[&String]) -> Option<&String> {
        let common = &self.facts.common;
        let is_idle = |name: &String, site: &Site| {
            let member = common.members.iter().find(|member| member.name == *name);
            let has_no_leader = member.is_some_and(|member| member.leader.known() == Some(&None));
            site.running.known() == Some(&false)
                || site.is_in_crash_loop()
                || has_no_leader
                || common.cluster_ids.len() > 1
                || self.is_forgotten(name)
        };
        let idle = self.sites.iter().filter(|(name, site)| {
            !serving.contains(name) && !self.assumed_dead.contains(name) && is_idle(name, site)
        });
        let newest = idle.max_by_key(|(name, site)| {
            (self.is_forgotten(name), site.etcd_files().map(read_revision), self.find_position(name))
        });
        newest.map(|(name, _)| name)
    }

    fn has_begun_again(&self, name: &str, since: &str) -> bool {
        self.relate_members(name, since).rebirth == Rebirth::First
    }

    /// Whether a longer log of etcd lists its member as never started.
    fn is_forgotten(&self, name: &str) -> bool {
        self.sites[name].etcd_files().is_some()
            && self.sites.keys().any(|other| self.has_begun_again(other, name))
    }

    /// Whether it is a stopped server of ZooKeeper, and those that answer have started without its data.
    pub(super) fn is_from_before_rebirth(&self, name: &str) -> bool {
        self.zookeeper.log_times.keys().any(|other| self.has_begun_again(other, name))
    }

    /// One of those that serve is their leader, and it is not known which.
    fn has_quorum_begun_again(&self, serving: &[&String], since: &str) -> bool {
        let read_end = |name: &str| {
            let end = self.find_position(name)?;
            Some(DataCopy::at_log_end(
                self.facts.common.backend,
                LogPosition { term: end.term, index: end.index },
            ))
        };
        serving.iter().all(|name| {
            read_end(name).zip(read_end(since)).is_some_and(|(own, old)| {
                self.relate_copies(&DataCopy { leads: true, ..own }, &old).rebirth == Rebirth::First
            })
        })
    }

    /// Members whose history has begun again since that of `best` ended, and who would be preferred to it.
    fn list_rivals(&self, best: &String, serving: &[&String]) -> Vec<String> {
        let end = self.find_position(best);
        let began_again = self.is_from_before_rebirth(best) || self.has_quorum_begun_again(serving, best);
        let lacks_its_data = |name: &&String| {
            self.has_begun_again(name, best)
                || self.relate_members(name, best).relation == Relation::Unrelated
        };
        // A recovery of etcd begins a shorter log with another cluster id.
        let has_its_id =
            |name: &&String| self.read_member_copy(name).log_id == self.read_member_copy(best).log_id;
        let has_other_quorum =
            serving.iter().any(lacks_its_data) || began_again && serving.iter().all(has_its_id);
        let is_rival = |name: &String, site: &Site| match site.backend {
            _ if has_other_quorum && serving.contains(&name) => true,
            BackendKind::Etcd
                if let Some((own, old)) = site.etcd_files().zip(self.sites[best].etcd_files()) =>
            {
                let cluster = |files: &EtcdFiles| files.identity.as_ref().map(|own| own.cluster.clone());
                let is_other = cluster(own) != cluster(old);
                let common = &self.facts.common;
                let is_preferred = serving.contains(&name)
                    || is_other
                        && common.cluster_ids.len() > 1
                        && common.cluster_ids.iter().any(|id| Some(id) == cluster(own).as_ref())
                    || self.find_position(name) > end
                        && (!is_other || common.reachable_members().next().is_none());
                // A damaged log ends early, so its cluster's sound logs are longer.
                let is_of_one_history =
                    !old.damage.is_empty() && self.relate_members(name, best).kin == Kinship::Proven;
                // A fork has not begun again: `other_disks.rs` shows what each side has.
                let is_fork = !serving.contains(&name)
                    && self.relate_members(name, best).relation == Relation::Forked
                    && !self.has_begun_again(name, best);
                is_preferred
                    && !is_fork
                    && !is_of_one_history
                    && own.damage.is_empty()
                    && (self.relate_members(name, best).forward.is_no()
                        && read_revision(own) < read_revision(old)
                        || self.has_begun_again(name, best))
            }
            BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => {
                began_again && serving.contains(&name)
            }
        };
        let rivals: Vec<String> = self
            .sites
            .iter()
            .filter(|(name, site)| is_rival(name, site))
            .map(|(name, _)| name.clone())
            .collect();
        // A member that quorate cannot stop would go on serving.
        if serving.iter().all(|name| rivals.contains(name)) { rivals } else { Vec::new() }
    }

    fn refuse_rivals(&self, best: &str, rivals: &[String]) -> Refusal {
        let has = if rivals.len() == 1 { "has" } else { "have" };
        let why = format!("{} {has} begun again without the data that {best} has", rivals.join(" and "));
        // A higher position does not show which of two clusters was there first.
        let old = self.read_member_copy(best);
        let is_shown = |name: &String| {
            let copy = self.read_member_copy(name);
            self.has_begun_again(name, best)
                || copy.is_without_data()
                || copy.log_id.is_some() && copy.log_id == old.log_id && copy.end < old.end
        };
        let why = if rivals.iter().any(is_shown) {
            why
        } else {
            format!("{why}, or its disk is of another cluster")
        };
        let instead = Advice::offer(
            format!(
                "Do not start {best} beside them. To continue with the data of {best}, and set aside what clients have written to \
                 the others since: "
            ),
            self.repeat_with_dead(rivals),
        );
        let is_listed = self.facts.common.members.iter().any(|member| member.name == best);
        let command = QuorateCommand::new(if is_listed { "member replace" } else { "member add" });
        let replace = Advice::offer("To keep their data instead: ", command.operand(best));
        let rule = if self.list_serving_names().is_empty() {
            RefusalRule::Undecided
        } else {
            RefusalRule::HasQuorum
        };
        let instead = if rule == RefusalRule::HasQuorum { instead.say(".").and(replace) } else { instead };
        Refusal::new(rule, why, instead.say("."))
    }

    fn forget_answers(&mut self) {
        self.ends_quorum = true;
        let common = &mut self.facts.common;
        (common.relayed_leader, common.forming) = (None, None);
        common.cluster_ids.truncate(1);
        common.endpoints.iter_mut().for_each(|endpoint| endpoint.cluster_id = None);
        common.members.iter_mut().for_each(|member| show_as_silent(member, "it is stopped first"));
        match &mut self.facts.native {
            NativeFacts::Etcd(etcd) => etcd.members.clear(),
            NativeFacts::Consul(consul) => consul.members.clear(),
            NativeFacts::Zookeeper(_) | NativeFacts::Vault(_) => {}
        }
        self.zookeeper.log_times.clear();
    }

    /// A rollback does not start it again.
    fn give_up(&mut self, name: &String) {
        if self.given_up.contains(name) {
            return;
        }
        self.given_up.push(name.clone());
        self.copies.remove(name);
        self.zookeeper.server_files.remove(name);
        if let Some(site) = self.sites.get_mut(name) {
            site.show_as_stopped_and_empty();
        }
        let members = self.facts.common.members.iter_mut();
        for member in members.filter(|member| member.name == *name) {
            show_as_silent(member, "it has no data");
            if let NativeFacts::Etcd(etcd) = &mut self.facts.native {
                etcd.members.retain(|native| native.id != member.id);
            }
        }
    }
}

impl Site {
    /// Its directories are still there, to be set aside.
    pub(super) fn show_as_stopped_and_empty(&mut self) {
        (self.running, self.is_in_use) = (Observed::Known(false), Observed::Known(false));
        (self.about_to_start_s, self.raft.landmarks) = (None, None);
        if let Observed::Known(Some(disk)) = &mut self.disk {
            (disk.db_bytes, disk.copy) = (0, Observed::Known(Box::default()));
        }
    }
}

/// It counts as a server that does not run.
pub(super) fn show_as_silent(member: &mut crate::facts::Member, why: &str) {
    (member.reachable, member.is_vouched_for) = (false, false);
    (member.leader, member.quorum_read) = Default::default();
    member.trouble = Some(Trouble::new(TroubleKind::ConnectionRefused, why));
}

fn read_revision(files: &EtcdFiles) -> u64 {
    files.database.as_ref().map_or(0, |database| database.revision.cast_unsigned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::{EtcdIdentity, EtcdLog, EtcdMembership};
    use crate::offline::{EtcdStoredMember, LogPosition};
    use crate::recover::testing::sample_situation;

    /// All are stopped. n1 and n2 have longer logs than n3, and list it with these client URLs.
    fn build_situation(urls_of_n3: &[&str]) -> Situation {
        let mut situation = sample_situation();
        situation.facts.common.members.iter_mut().for_each(|member| show_as_silent(member, ""));
        for (name, site) in &mut situation.sites {
            let describe = |id: &str| EtcdStoredMember {
                id: id.into(),
                name: id.into(),
                voter: true,
                peer_urls: Vec::new(),
                client_urls: if id == "n3" && name != "n3" { urls_of_n3 } else { &["url"] }
                    .iter()
                    .map(|url| (*url).to_owned())
                    .collect(),
            };
            let last = Some(LogPosition { term: 3, index: if name == "n3" { 10 } else { 50 } });
            let files = EtcdFiles {
                identity: Some(EtcdIdentity { member: name.clone(), cluster: "aaaa".into() }),
                membership: EtcdMembership {
                    members: ["n1", "n2", "n3"].map(describe).into(),
                    ..Default::default()
                },
                log: Some(EtcdLog { last, ..Default::default() }),
                ..Default::default()
            };
            site.running = Observed::Known(false);
            let disk = site.disk.known().cloned().flatten().expect("a disk");
            site.disk = Observed::Known(Some(crate::site::MemberDisk {
                copy: Observed::Known(Box::new(files)),
                ..disk
            }));
            let position = last.map(|last| crate::plan::Position { term: last.term, index: last.index });
            let copy = crate::plan::SeenCopy {
                member: name.clone(),
                at: site.copy_dirs(),
                position,
                stamp: String::new(),
            };
            situation.copies.insert(name.clone(), copy);
        }
        situation
    }

    #[test]
    fn longer_logs_in_which_a_member_has_never_run_are_not_preferred_to_its_data() {
        assert_eq!(
            build_situation(&["url"]).without_empty_members().map(|found| found.given_up),
            Ok(Vec::new())
        );
        let mut situation = build_situation(&[]);
        let refusal = situation.without_empty_members().map(drop).expect_err("the operator has to choose");
        assert_eq!(refusal.why, "n1 and n2 have begun again without the data that n3 has");
        situation.assumed_dead = vec!["n1".into(), "n2".into()];
        assert_eq!(situation.without_empty_members().map(|found| found.given_up), Ok(situation.assumed_dead));
    }
}
