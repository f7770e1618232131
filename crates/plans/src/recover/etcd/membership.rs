//! Who is in the cluster when no member can be asked: what the disks say. A server that has no quorum when it starts
//! answers no client, so after a crash of all that is left no member answers, however whole the disks are.

use super::{Refusal, RefusalRule, Site, Situation};
use crate::facts::{CommonFacts, Member, MembershipSource, Observed, Trouble, TroubleKind};
use crate::offline::{ClusterOrigin, OriginMatch};
use crate::offline::{EtcdFiles, EtcdStoredMember};
use crate::profile::LogFormat;
use crate::recover::backup_origin::have_other_names;
use crate::recover::restarted_empty::show_as_silent;
use std::cmp::Reverse;

/// The cluster as its members tell it; where none answers, as the copy that goes furthest tells it.
pub(in crate::recover) fn determine_membership(situation: &Situation) -> CommonFacts {
    let mut common = situation.facts.common.clone();
    let is_silent = common.members.iter().all(|member| !member.reachable);
    let latest = find_latest_copy(situation).filter(|_| is_silent);
    if let Some((cluster, _)) = &latest {
        common.cluster_ids = vec![cluster.clone()];
    }
    // A recovery lies between the remembered ids and those of the backup. Either can be the older ones, so a remembered member
    // that the backup lacks keeps the list: it must still be proven dead.
    let is_in_backup = |member: &Member| {
        situation
            .etcd
            .backup
            .iter()
            .flat_map(|backup| backup.members())
            .any(|theirs| theirs.name == member.name)
    };
    let is_outdated = is_only_remembered(situation)
        && situation.has_backup_with_other_id(&common)
        && common.members.iter().all(is_in_backup);
    if let Some((_, copy)) = latest.filter(|(_, copy)| !copy.membership.members.is_empty()) {
        common.members =
            copy.membership.members.iter().map(|known| member_from_copy(known, situation)).collect();
        common.members.sort_by(|a, b| (&a.name, &a.id).cmp(&(&b.name, &b.id)));
        common.membership = Observed::Known(MembershipSource::Declared);
    } else if let Some(backup) = &situation.etcd.backup
        && (is_outdated || !common.members.iter().any(has_member_id))
    {
        let saved = backup.members().iter().map(|known| member_from_copy(known, situation));
        let saved: Vec<Member> = saved.filter(|member| is_old_member(member, situation)).collect();
        if !saved.is_empty() {
            common.members = saved;
            common.members.sort_by(|a, b| (&a.name, &a.id).cmp(&(&b.name, &b.id)));
            common.membership = Observed::Known(MembershipSource::Declared);
        }
    }
    for member in common.members.iter_mut().filter(|member| !member.reachable) {
        match situation.sites.get(&member.name) {
            Some(site) if site.cannot_start() => show_as_silent(member, "its server is not running"),
            // It runs, its files were read, and it says nothing: without a quorum it cannot.
            Some(site) if site.is_running_and_read() => {
                member.trouble =
                    Some(Trouble::new(TroubleKind::NoAnswer, "it serves no client without a quorum"));
            }
            _ => {}
        }
    }
    common
}

/// Whether a member of the backup was one of this cluster. Those of another cluster may be running, and are never contacted.
fn is_old_member(saved: &Member, situation: &Situation) -> bool {
    let Some(origin) = &situation.backup_origin else { return true };
    let own = ClusterOrigin::from_facts(&situation.facts, &situation.machine);
    let endpoint = situation.sites.get(&saved.name).and_then(|site| site.addresses.endpoint.as_ref());
    let is_other = origin.may_be_foreign
        || have_other_names(&origin.cluster, &own)
        || matches!(origin.cluster.compare_without_id(&own), OriginMatch::Different(_));
    !is_other
        || situation.is_own_backup(origin)
        || situation.is_assumed_dead(saved) && !situation.sites.contains_key(&saved.name)
        || endpoint.is_some_and(|url| saved.client_urls.contains(url))
}

/// Whether neither a member nor a disk says which cluster this is.
pub(super) fn is_only_remembered(situation: &Situation) -> bool {
    situation.facts.common.reachable_members().next().is_none() && find_latest_copy(situation).is_none()
}

/// Whether a cluster told it once: what is only declared has none.
pub(super) fn has_member_id(member: &Member) -> bool {
    u64::from_str_radix(&member.id, 16).is_ok()
}

fn find_latest_copy(situation: &Situation) -> Option<(String, &EtcdFiles)> {
    let copies = situation.sites.values().filter_map(|site| site.etcd_files());
    let mut copies: Vec<&EtcdFiles> =
        copies.filter(|copy| copy.identity.is_some() && copy.database.is_some()).collect();
    copies.sort_by_key(|copy| {
        Reverse((!copy.membership.members.is_empty(), copy.damage.is_empty(), copy.last_entry()))
    });
    let best = *copies.first()?;
    Some((best.identity.as_ref()?.cluster.clone(), best))
}

fn member_from_copy(known: &EtcdStoredMember, situation: &Situation) -> Member {
    let declared = situation.facts.common.members.iter().find(|member| member.name == known.name);
    Member {
        id: known.id.clone(),
        name: known.name.clone(),
        voter: known.voter,
        started: !known.client_urls.is_empty(),
        client_urls: known.client_urls.clone(),
        peer_urls: known.peer_urls.clone(),
        endpoint: declared.and_then(|member| member.endpoint.clone()),
        trouble: declared.and_then(|member| member.trouble.clone()),
        // A server that waits for one says so on its peer port, also when it answers no client.
        leader: declared.map_or_else(|| Member::default().leader, |member| member.leader.clone()),
        ..Member::default()
    }
}

impl Site {
    /// Whether its host said that its server does not run.
    pub(super) fn is_stopped(&self) -> bool {
        self.running.known() == Some(&false)
    }

    /// Whether no server starts on its files, however often its service tries.
    fn cannot_start(&self) -> bool {
        let copy = self.disk.known().and_then(|disk| disk.as_ref()?.copy.known());
        self.process.is_none()
            && (self.has_lost_log() || copy.is_some_and(|copy| copy.snapshot_ahead.is_some()))
    }

    /// Whether its disk was replaced, or its log is lost. A server that was a member does not start without one, but it
    /// leaves a new database each time it tries.
    fn has_lost_log(&self) -> bool {
        let Some(disk) = self.disk.known() else { return false };
        if self.backend.profile().files.log != LogFormat::Wal {
            return disk.is_none();
        }
        self.wal_unknown.is_none()
            && !self.wal_is_there
            && disk.as_ref().is_none_or(|disk| disk.copy.known().is_none_or(|copy| copy.log.is_none()))
    }

    /// Whether its server runs, or may run at any moment. One that its service starts again and again without a log, or on
    /// damaged files, is lost.
    pub(in crate::recover) fn is_running(&self) -> Option<bool> {
        let is_damaged = self
            .etcd_files()
            .is_some_and(|files| !files.damage.is_empty() && files.restartable_without_snapshots().is_none());
        let tries_in_vain =
            self.process.is_none() && (self.has_lost_log() || is_damaged && self.is_in_crash_loop());
        self.running.known().map(|running| *running && !tries_in_vain)
    }

    fn is_running_and_read(&self) -> bool {
        let read = |site: &Site| Some(site.disk.known()?.as_ref()?.copy.known().is_some());
        self.running.known() == Some(&true) && read(self) == Some(true)
    }

    /// Why its data could not be read completely; `None` when it was, or when there is none. What was not read may be
    /// whole: it is never counted as lost.
    pub(in crate::recover) fn unread_reason(&self) -> Option<String> {
        let disk = match &self.disk {
            Observed::Known(disk) => disk.as_ref().filter(|disk| disk.db_bytes > 0)?,
            Observed::Unknown(why) => return self.is_stopped().then(|| why.to_string()),
        };
        match &disk.copy {
            Observed::Unknown(why) => Some(why.to_string()),
            Observed::Known(copy) if !copy.damage.is_empty() => None,
            Observed::Known(copy) if copy.log.is_none() && self.wal_unknown.is_some() => Some(
                "its write-ahead log was not found: set `wal_dir` of that member in the config file"
                    .to_owned(),
            ),
            // Its place is known and empty: the log is lost, and no server may start without it.
            Observed::Known(copy) if copy.log.is_none() && !self.wal_is_there => None,
            Observed::Known(copy) if copy.log.is_none() || copy.database.is_none() => {
                Some(copy.gaps.first().map_or_else(String::new, |gap| gap.why.to_string()))
            }
            Observed::Known(_) => None,
        }
    }

    /// An old log that is left in place would make a member that joins one of the old cluster again.
    pub(in crate::recover) fn check_log_known(&self, name: &str) -> Result<(), Refusal> {
        let Some(why) = &self.wal_unknown else { return Ok(()) };
        Err(Refusal::new(
            RefusalRule::NoSite,
            format!("the directory of the write-ahead log of {name} is unknown: {why}"),
            format!(
                "Set `wal_dir` of that member in the config file to its --wal-dir; if it has none, to {}.",
                self.data_dir.join("member/wal").display()
            ),
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::{EtcdIdentity, EtcdMembership};
    use crate::recover::planner::build_plan;
    use crate::recover::testing::sample_situation;

    #[test]
    fn a_disk_that_was_not_read_is_not_lost() {
        let refused = |change: &dyn Fn(&mut Site)| {
            let mut situation = sample_situation();
            change(situation.sites.get_mut("n2").expect("a site"));
            build_plan(&situation).expect_err("n2 may only have to be started")
        };
        let unreadable = refused(&|site| {
            if let Observed::Known(Some(disk)) = &mut site.disk {
                disk.copy = Observed::unknown("permission denied");
            }
        });
        assert!(unreadable.why.contains("permission denied"), "{unreadable}");
        let without_log = refused(&|site| {
            site.wal_unknown = Some("its start command does not contain it".into());
            if let Observed::Known(Some(disk)) = &mut site.disk {
                disk.copy = Observed::Known(Box::default());
            }
        });
        assert!(without_log.why.contains("write-ahead log was not found"), "{without_log}");
        let unseen = refused(&|site| site.disk = Observed::unknown("input/output error"));
        for refusal in [unreadable, without_log, unseen] {
            assert_eq!(refusal.rule, RefusalRule::CanBeStarted, "{refusal}");
        }
    }

    /// After its reboot the survivor answers no client, and the lost machines do not answer at all.
    #[test]
    fn a_survivor_that_waits_for_a_leader_is_seen_also_when_it_answers_no_client() {
        let mut situation = sample_situation();
        situation.sites.retain(|name, _| name == "n1");
        let members = situation.facts.common.members.iter().map(|member| EtcdStoredMember {
            id: member.id.clone(),
            name: member.name.clone(),
            voter: true,
            peer_urls: member.peer_urls.clone(),
            client_urls: member.client_urls.clone(),
        });
        let copy = EtcdFiles {
            identity: Some(EtcdIdentity { member: "1".into(), cluster: "aaaa".into() }),
            database: Some(Default::default()),
            log: Some(Default::default()),
            membership: EtcdMembership { members: members.collect(), ..Default::default() },
            ..Default::default()
        };
        if let Some(Observed::Known(Some(disk))) = situation.sites.get_mut("n1").map(|site| &mut site.disk) {
            disk.copy = Observed::Known(Box::new(copy));
        }
        for member in &mut situation.facts.common.members {
            let survives = member.name == "n1";
            member.reachable = false;
            member.leader = if survives { Observed::Known(None) } else { Observed::unknown("not asked") };
            let kind = if survives { TroubleKind::NoAnswer } else { TroubleKind::ConnectTimeout };
            member.trouble = Some(Trouble::new(kind, ""));
        }
        let refusal = build_plan(&situation).expect_err("two members may still run");
        assert_eq!((refusal.rule, refusal.unproven.len()), (RefusalRule::NotProvenDead, 2), "{refusal}");
    }

    /// A server that misses its database makes an empty one.
    #[test]
    fn an_empty_database_does_not_tell_the_members() {
        let mut situation = sample_situation();
        situation.sites.retain(|name, _| name == "n1");
        let copy = EtcdFiles {
            identity: Some(EtcdIdentity { member: "1".into(), cluster: "aaaa".into() }),
            database: Some(Default::default()),
            ..Default::default()
        };
        if let Some(Observed::Known(Some(disk))) = situation.sites.get_mut("n1").map(|site| &mut site.disk) {
            disk.copy = Observed::Known(Box::new(copy));
        }
        situation.facts.common.members.iter_mut().for_each(|member| member.reachable = false);
        let common = super::determine_membership(&situation);
        assert_eq!((common.members.len(), common.cluster_ids), (3, vec!["aaaa".to_owned()]));
    }

    #[test]
    fn no_member_joins_while_its_old_log_may_be_anywhere() {
        let mut situation = sample_situation();
        situation.sites.get_mut("n3").expect("a site").wal_unknown = Some("n1 has its own elsewhere".into());
        let refusal = build_plan(&situation).expect_err("n3 would start as a member of the old cluster");
        assert_eq!(refusal.rule, RefusalRule::NoSite);
        assert!(refusal.why.contains("write-ahead log of n3 is unknown"), "{refusal}");
        assert!(refusal.instead.to_string().contains("/data/n3/member/wal"), "{}", refusal.instead);
    }
}
