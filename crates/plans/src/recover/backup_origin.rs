//! A backup belongs to a cluster. A plan names that cluster and the age of the backup, and restores another cluster's only on
//! request.

use super::disks::DiskContent;
use super::situation::Situation;
use crate::advice::{Advice, Repeat};
use crate::facts::{FileFacts, Member, MembershipSource, SalvageMark};
use crate::format::landmarks::is_birth;
use crate::hazard::{Hazard, HazardName};
use crate::offline::{ClusterOrigin, Divergence, OriginMatch};
use crate::plan::Plan;
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::value::format_rfc3339;
use jiff::Timestamp;
use std::collections::BTreeMap;
use std::time::Duration;

const USE_OWN_BACKUP: &str =
    "Use a backup of this cluster: `quorate snapshot list` shows the cluster of each.";

/// What is known of the backup that is given, besides its content.
#[derive(Debug, Clone)]
pub struct BackupOrigin {
    pub cluster: ClusterOrigin,
    pub taken_at: Option<Timestamp>,
    /// Whether the operator has allowed a backup of another cluster.
    pub may_be_foreign: bool,
    /// By name, as its manifest has them.
    pub member_ids: BTreeMap<String, String>,
    pub salvaged: Option<SalvageMark>,
    pub divergence: Option<Divergence>,
}

impl Situation {
    pub(super) fn find_salvage_mark(&self) -> Option<&SalvageMark> {
        self.backup_origin.as_ref()?.salvaged.as_ref()
    }

    pub(super) fn find_diverged_backup(&self) -> Option<Hazard> {
        Some(self.backup_origin.as_ref()?.divergence.as_ref()?.to_hazard())
    }

    pub(super) fn is_own_backup(&self, origin: &BackupOrigin) -> bool {
        compare_origins(&origin.cluster, &ClusterOrigin::from_facts(&self.facts, &self.machine))
            == OriginMatch::Same
    }

    /// The members at the time of the backup. That of ZooKeeper has only the names in its manifest.
    pub(super) fn list_backup_members(&self) -> Vec<Member> {
        let Some(origin) = &self.backup_origin else { return Vec::new() };
        let stored = match self.files_backup.as_ref().map(|backup| &backup.files) {
            None => return self.etcd.backup.iter().flat_map(|backup| backup.list_members()).collect(),
            Some(FileFacts::Consul(files)) => files.snapshot.as_ref().map(|snapshot| &snapshot.servers),
            Some(FileFacts::Vault(files)) => files.data.as_ref().map(|data| &data.servers),
            Some(FileFacts::Zookeeper(_) | FileFacts::Etcd(_)) => None,
        };
        let Some(stored) = stored else {
            let listed = origin.member_ids.iter();
            return listed
                .map(|(name, id)| Member {
                    id: id.clone(),
                    name: name.clone(),
                    voter: true,
                    ..Member::default()
                })
                .collect();
        };
        let members = stored.iter().map(|server| {
            let saved =
                origin.member_ids.iter().find(|(_, id)| **id == server.id).map(|(name, _)| name.clone());
            Member {
                id: server.id.clone(),
                name: saved.or(server.name.clone()).unwrap_or_default(),
                voter: server.voter,
                peer_urls: vec![server.address.clone()],
                ..Member::default()
            }
        });
        members.collect()
    }

    /// Whether only the backup knows any old member, and the hosts have nothing to lose. Then the operator either moves the cluster
    /// of the backup here, or copies it.
    fn is_first_use(&self) -> bool {
        let common = &self.facts.common;
        let is_empty = |(name, site)| {
            self.judge_disk(String::as_str(name), site) == DiskContent::Empty || self.replaces_run()
        };
        let knows_no_other_member = match common.membership.known() {
            None | Some(MembershipSource::Declared | MembershipSource::Given) => {
                common.cluster_ids.is_empty()
            }
            // As of a cluster that a run has begun on these hosts, and has taken back.
            Some(MembershipSource::Remembered { .. }) => {
                !self.earlier_runs.rolled_back.is_empty()
                    && common
                        .members
                        .iter()
                        .all(|member| self.sites.contains_key(&member.name) || self.is_assumed_dead(member))
            }
            Some(_) => false,
        };
        knows_no_other_member
            && self.sites.iter().filter(|(_, site)| site.running.known().is_some()).all(is_empty)
    }

    pub(super) fn may_want_copy(&self) -> bool {
        self.is_first_use()
            && self
                .backup_origin
                .as_ref()
                .is_some_and(|origin| !origin.may_be_foreign && !self.is_own_backup(origin))
    }

    /// Whether nothing but addresses speaks against the backup being of this cluster.
    pub(super) fn may_have_moved(&self) -> bool {
        let own = ClusterOrigin::from_facts(&self.facts, &self.machine);
        let has_same_name =
            self.backup_origin.as_ref().is_some_and(|origin| !have_other_names(&origin.cluster, &own));
        has_same_name && self.is_first_use() && !self.list_backup_members().is_empty()
    }

    /// Whether the operator has also called all members of the backup dead.
    pub(super) fn is_move_confirmed(&self) -> bool {
        self.may_have_moved() && self.are_backup_members_dead()
    }

    /// Whether the backup is known to be of another cluster, which the operator has allowed. That cluster may be running.
    pub(super) fn is_copy(&self) -> bool {
        self.backup_origin.as_ref().is_some_and(|origin| origin.may_be_foreign && !self.is_own_backup(origin))
            && !(self.are_backup_members_dead() && self.can_name_backup_members())
    }

    /// A copy often has members of the same names, and a statement is then about those.
    pub(super) fn can_name_backup_members(&self) -> bool {
        self.list_backup_members().iter().all(|member| !self.sites.contains_key(&member.name))
    }

    /// A snapshot of `etcdctl` has no manifest, but etcd derives the id of a member from its peer URLs and the token of its cluster.
    fn has_member_of_backup(&self) -> bool {
        let mut saved = self.etcd.backup.iter().flat_map(|backup| backup.list_members());
        saved.any(|saved| self.facts.common.members.iter().any(|member| member.id == saved.id))
    }

    fn are_backup_members_dead(&self) -> bool {
        let saved = self.list_backup_members();
        !saved.is_empty() && saved.iter().all(|member| self.is_assumed_dead(member))
    }

    pub(super) fn refuse_other_cluster(&self, why: String) -> Refusal {
        let instead = match self.may_have_moved() {
            true => {
                let names: Vec<String> = self.list_backup_members().iter().map(Member::label).collect();
                Advice::by_hand("If this cluster has moved, make sure that its old machines are off.")
                    .and(Advice::offer("Then confirm it: ", self.repeat_with_dead(&names)).say("."))
            }
            false => USE_OWN_BACKUP.into(),
        };
        Refusal::new(RefusalRule::OtherCluster, why, instead.and(advise_on_copy()))
    }

    /// Refuses the plan, or adds the origin of its backup to it.
    pub(super) fn confirm_backup_origin(&self, plan: &mut Plan) -> Result<(), Refusal> {
        let Some(origin) = &self.backup_origin else { return Ok(()) };
        let own = ClusterOrigin::from_facts(&self.facts, &self.machine);
        let from = origin.cluster.describe();
        let cluster = &self.cluster;
        let doubt = match compare_origins(&origin.cluster, &own) {
            _ if self.has_backup_from_before_recovery() => " A recovery has changed its id since.".to_owned(),
            _ if self.has_backup_with_other_id(&self.facts.common) => {
                " It has the same addresses and another id, as across a recovery or a wipe.".to_owned()
            }
            OriginMatch::Same => String::new(),
            _ if self.is_move_confirmed() => " The cluster moves to other hosts.".to_owned(),
            OriginMatch::Unknown(why) => {
                // Without `--replace-data`, no member has data that the backup lacks.
                let is_known = self.has_backup_of_abandoned_run() || self.has_member_of_backup();
                plan.open_hazards.extend((self.replaces_data && !is_known).then(|| {
                    describe_foreign(
                        format!("the backup of another cluster may replace the data of {cluster}"),
                        &why,
                    )
                }));
                format!(" It is not proven that this is {cluster}: {why}.")
            }
            OriginMatch::Different(why) if origin.may_be_foreign => {
                let harm = format!("the backup of another cluster replaces the data of {cluster}");
                plan.open_hazards.push(describe_foreign(harm, &why));
                format!(" That is another cluster: {why}.")
            }
            OriginMatch::Different(why) => {
                return Err(self.refuse_other_cluster(format!(
                    "the backup is from {from}, which is not {cluster}: {why}"
                )));
            }
        };
        let sentences =
            format!("The backup is from {from}, {}.{doubt}", describe_age(origin.taken_at, self.now));
        plan.source = Some(format!("{} {sentences}", plan.source.take().unwrap_or_default()));
        plan.notes.insert(0, sentences);
        Ok(())
    }
}

pub(crate) fn describe_foreign(harm: String, why: &str) -> Hazard {
    Hazard::new(HazardName::ForeignBackup, harm, why, USE_OWN_BACKUP)
}

pub(super) fn advise_on_copy() -> Advice {
    Advice::offer(
        "For a copy of another cluster, or if this one has started again without its data: ",
        Repeat::with_switch("--allow-foreign-snapshot"),
    )
    .say(".")
}

/// A name proves nothing, but where nothing else decides, two names that the operator has chosen mean two clusters.
pub(crate) fn compare_origins(backup: &ClusterOrigin, own: &ClusterOrigin) -> OriginMatch {
    let has_same_id = backup.id.is_some() && backup.id == own.id;
    let has_same_birth = has_same_id && own.id.as_ref().is_some_and(|id| is_birth(own.backend, id));
    match backup.compare(own) {
        OriginMatch::Unknown(_) if !has_same_id && have_other_names(backup, own) => {
            OriginMatch::Different("it has another name".to_owned())
        }
        // A recovery changes the node ids, and not the birth. A copy has that birth too, but other endpoints.
        OriginMatch::Unknown(_)
            if has_same_birth && !have_other_names(backup, own) && backup.shares_endpoint(own) =>
        {
            OriginMatch::Same
        }
        // A copy of Consul or Vault has the node ids of its original.
        OriginMatch::Same if have_other_names(backup, own) && !has_same_id && is_elsewhere(backup, own) => {
            OriginMatch::Different("it has another name and other addresses".to_owned())
        }
        verdict => verdict,
    }
}

fn is_elsewhere(backup: &ClusterOrigin, own: &ClusterOrigin) -> bool {
    let without_ids = |origin: &ClusterOrigin| {
        let mut origin = origin.clone();
        origin.traits.node_ids.clear();
        origin
    };
    matches!(without_ids(backup).compare(&without_ids(own)), OriginMatch::Different(_))
}

pub(super) fn have_other_names(backup: &ClusterOrigin, own: &ClusterOrigin) -> bool {
    let is_chosen = |name: &str| !name.is_empty() && !name.contains(':') && name != own.backend.name();
    backup.name != own.name && is_chosen(&backup.name) && is_chosen(&own.name)
}

fn describe_age(taken_at: Option<Timestamp>, now: Timestamp) -> String {
    let Some(taken_at) = taken_at else { return "and its age is unknown".to_owned() };
    let time = format_rfc3339(taken_at);
    match u64::try_from(now.duration_since(taken_at).as_mins()) {
        Ok(0) => format!("of {time} (less than a minute ago)"),
        Ok(minutes) => {
            format!("of {time} ({} ago)", humantime::format_duration(Duration::from_secs(minutes * 60)))
        }
        Err(_) => format!("of {time}, which is later than the clock of this machine"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::BackendKind;

    #[test]
    fn a_copy_with_the_node_ids_of_its_original_is_another_cluster() {
        let describe = |name: &str, host: &str| {
            let mut origin = ClusterOrigin {
                backend: BackendKind::Consul,
                name: name.into(),
                id: None,
                traits: Default::default(),
            };
            origin.traits.node_ids = ["shared".to_owned()].into();
            origin.traits.peers = [format!("{host}:8300")].into();
            origin
        };
        let compare = |name, host| compare_origins(&describe(name, host), &describe("prod", "10.0.0.1"));
        assert!(matches!(compare("staging", "10.0.1.1"), OriginMatch::Different(_)));
        assert_eq!(compare("prod", "10.0.1.1"), OriginMatch::Same, "it has moved");
        assert_eq!(compare("renamed", "10.0.0.1"), OriginMatch::Same);
    }
}
