//! A recovery from a snapshot file: for when no disk is left that holds more.

use super::membership::{has_member_id, is_only_remembered};
use super::survivor::Survivor;
use super::{Refusal, RefusalRule, Situation};
use crate::facts::{CommonFacts, KeyWrites, Member};
use crate::offline::{ClusterOrigin, EtcdFiles, EtcdFilesKind, EtcdStoredMember, OriginMatch};
use crate::recover::backup_ancestry::BackupRank;
use crate::recover::backup_origin::have_other_names;
use crate::recover::identity;
use crate::recover::lost_members::{advise_to_omit_backup, advise_to_replace_data};
use crate::recover::packed_backup::PackedBackup;
use std::path::PathBuf;

/// A snapshot file on this machine.
#[derive(Debug, Clone)]
pub struct GivenSnapshot {
    pub path: PathBuf,
    pub copy: EtcdFiles,
    /// Hex id of the cluster, as the manifest beside it has it.
    pub cluster_id: Option<String>,
    pub packed: Option<PackedBackup>,
    /// The revisions that the members have as their newest.
    pub old_revisions: KeyWrites,
}

impl Situation {
    /// Whether the snapshot is of this cluster, from before a recovery gave it a new id.
    pub(in crate::recover) fn has_backup_from_before_recovery(&self) -> bool {
        let (Some(backup), [id]) = (&self.etcd.backup, self.facts.common.cluster_ids.as_slice()) else {
            return false;
        };
        let ids = backup.list_possible_ids();
        !ids.contains(id) && self.earlier_runs.list_earlier_ids(id).any(|earlier| ids.contains(earlier))
    }

    /// Whether the snapshot is of this cluster, from before or after a recovery that left no marker where this machine looks.
    /// Ids that only this machine remembers count for less than those that a member or a disk has.
    pub(in crate::recover) fn has_backup_with_other_id(&self, common: &CommonFacts) -> bool {
        let (Some(backup), Some(origin)) = (&self.etcd.backup, &self.backup_origin) else { return false };
        let mut known = common.members.iter().filter(|own| has_member_id(own)).peekable();
        let has_other_id = match (&backup.cluster_id, common.cluster_ids.as_slice()) {
            (Some(saved), [own]) => saved != own,
            _ => {
                known.peek().is_some()
                    && known.all(|own| backup.members().iter().all(|theirs| theirs.id != own.id))
            }
        };
        if !has_other_id {
            return false;
        }
        let own = ClusterOrigin::from_facts(&self.facts, &self.machine);
        let is_remembered = is_only_remembered(self);
        let has_other_name = have_other_names(&origin.cluster, &own);
        match origin.cluster.compare_without_id(&own) {
            OriginMatch::Same => is_remembered || !has_other_name,
            OriginMatch::Unknown(_) => is_remembered && !has_other_name && backup.has_peers_of(common),
            OriginMatch::Different(_) => false,
        }
    }
}

impl GivenSnapshot {
    /// A recovered cluster is founded with one member.
    fn list_possible_ids(&self) -> Vec<String> {
        let members = self.members().iter().filter(|_| self.cluster_id.is_none());
        let founders = members.filter_map(|member| u64::from_str_radix(&member.id, 16).ok());
        founders
            .map(|id| format!("{:x}", identity::derive_cluster_id(&[id])))
            .chain(self.find_cluster_id())
            .collect()
    }

    /// Whether most of its members had peer URLs of this cluster.
    fn has_peers_of(&self, common: &CommonFacts) -> bool {
        let is_here =
            |theirs: &&EtcdStoredMember| common.members.iter().any(|own| own.peer_urls == theirs.peer_urls);
        2 * self.members().iter().filter(is_here).count() > self.members().len()
    }

    /// Who was in the cluster.
    pub(super) fn members(&self) -> &[EtcdStoredMember] {
        &self.copy.membership.members
    }

    pub(in crate::recover) fn list_members(&self) -> impl Iterator<Item = Member> {
        self.members().iter().map(|known| Member {
            id: known.id.clone(),
            name: known.name.clone(),
            voter: known.voter,
            peer_urls: known.peer_urls.clone(),
            ..Member::default()
        })
    }

    /// The cluster's id: of the manifest, else as it follows from the members, if the cluster was founded with them.
    pub(super) fn find_cluster_id(&self) -> Option<String> {
        let ids: Option<Vec<u64>> =
            self.members().iter().map(|member| u64::from_str_radix(&member.id, 16).ok()).collect();
        self.cluster_id.clone().or_else(|| {
            ids.filter(|ids| !ids.is_empty()).map(|ids| format!("{:x}", identity::derive_cluster_id(&ids)))
        })
    }

    /// SHA-256 of the file.
    pub(super) fn sha256(&self) -> Option<&str> {
        self.copy.database.as_ref()?.sha256.as_deref()
    }

    /// Whether the file is to be used for this cluster, with these survivors.
    pub(super) fn check_suitable(
        &self,
        situation: &Situation,
        common: &CommonFacts,
        survivors: &[Survivor<'_>],
    ) -> Result<(), Refusal> {
        let applied = self.copy.database.as_ref().and_then(|database| database.consistent_index);
        let revision = self.copy.database.as_ref().map_or(0, |database| database.revision).cast_unsigned();
        let may_be_foreign = situation.backup_origin.as_ref().is_some_and(|origin| origin.may_be_foreign);
        let is_recovered =
            situation.has_backup_from_before_recovery() || situation.has_backup_with_other_id(common);
        let by_ids = self.check_cluster(situation, common);
        let has_same_log = by_ids.is_ok();
        if !may_be_foreign && !is_recovered && !situation.is_move_confirmed() {
            by_ids?;
        }
        if situation.replaces_data {
            return Ok(());
        }
        let members: Vec<&Member> = survivors.iter().map(|survivor| survivor.member).collect();
        let rank = situation.rank_backup(&members, applied.filter(|_| has_same_log))?;
        match survivors.first().filter(|_| rank == BackupRank::NotFurther) {
            None => Ok(()),
            Some(survivor) => Err(Refusal::new(
                RefusalRule::OlderSnapshot,
                format!(
                    "{} is left, and has {}; the snapshot ends at index {}, revision {}",
                    survivor.member.label(),
                    survivor
                        .last_entry()
                        .map_or_else(|| "more".to_owned(), |last| format!("index {}", last.index)),
                    applied.unwrap_or(0),
                    revision
                ),
                match survivor.revision() < revision {
                    true => advise_to_omit_backup(
                        "The member has a lower revision, but its log may go further. Omit --snapshot, and keep the snapshot to compare: ",
                    ),
                    false => advise_to_omit_backup(
                        "Omit --snapshot, because the member that is left has newer data: ",
                    )
                    .and(advise_to_replace_data()),
                },
            )),
        }
    }

    /// Whether it is a snapshot that can be used at all.
    pub(in crate::recover) fn check_whole(&self) -> Result<(), Refusal> {
        let unfit = |why: String| {
            Err(Refusal::new(
                RefusalRule::UnfitSnapshot,
                format!("{} {why}", self.path.display()),
                "Use another snapshot: `quorate snapshot list` and `quorate snapshot verify` show which ones are \
                 undamaged.",
            ))
        };
        if let Some(holder) = &self.copy.holder {
            let process = holder.pid.map_or_else(|| "a process".to_owned(), |pid| format!("process {pid}"));
            return unfit(format!("is in use: {process} writes to it"));
        }
        if let Some(damage) = self.copy.damage.first() {
            return unfit(format!("is damaged: {}: {}", damage.place, damage.what));
        }
        if let Some(gap) = self.copy.gaps.first() {
            return unfit(format!("could not be read: {}: {}", gap.what, gap.why));
        }
        let applied = self.copy.database.as_ref().and_then(|database| database.consistent_index);
        match self.copy.kind {
            EtcdFilesKind::Snapshot if self.sha256().is_some() => Ok(()),
            EtcdFilesKind::Database if self.sha256().is_some() && applied.is_some_and(|index| index > 0) => {
                Ok(())
            }
            EtcdFilesKind::Database => unfit("does not contain the index of its last log entry".into()),
            EtcdFilesKind::DataDirectory => Err(Refusal::new(
                RefusalRule::UnfitSnapshot,
                format!("{} is an etcd data directory, not a snapshot", self.path.display()),
                "To lose no data, move the directory back to its place on the member, and add that member to the \
                 config file. Or use the file member/snap/db in it: then entries that are only in its log are lost.",
            )),
            kind => unfit(format!("is {}, not a snapshot", kind.name_with_article())),
        }
    }

    /// Whether it is a database copied from a data directory: nothing proves that it is as its server left it.
    pub(super) fn is_copied_database(&self) -> bool {
        self.copy.kind == EtcdFilesKind::Database
    }

    /// What the file is, and what that means, as sentences.
    pub(in crate::recover) fn description(&self) -> String {
        let path = self.path.display();
        if !self.is_copied_database() {
            return format!("The data is the snapshot {path}.");
        }
        let applied = self.copy.database.as_ref().and_then(|database| database.consistent_index).unwrap_or(0);
        format!(
            "The data is {path}, a database copied from a data directory. All its pages and records are consistent, \
             but it has no digest: if the server was running during the copy, it can be a mixture of older and \
             newer data. Writes after entry {applied}, which were only in the server's log, are missing."
        )
    }

    /// Members have ids that are made of their addresses and their cluster's token: another cluster has others.
    fn check_cluster(&self, situation: &Situation, common: &CommonFacts) -> Result<(), Refusal> {
        let other = |id: &str, is: &str| {
            Err(situation.refuse_other_cluster(format!(
                "{} is from cluster {id}, but {} {is}",
                self.path.display(),
                situation.cluster
            )))
        };
        let theirs = self.find_cluster_id().unwrap_or_default();
        if let (Some(saved), [known]) = (&self.cluster_id, common.cluster_ids.as_slice())
            && saved != known
        {
            return other(saved, &format!("is {known}"));
        }
        let known = || common.members.iter().filter(|m| u64::from_str_radix(&m.id, 16).is_ok());
        let shared = known().any(|member| self.members().iter().any(|theirs| theirs.id == member.id));
        if known().next().is_some() && !shared {
            return other(&theirs, "has none of its members");
        }
        if !shared
            && !situation.sites.keys().any(|name| self.members().iter().any(|member| member.name == *name))
        {
            return other(&theirs, "has none of its members in the config file");
        }
        Ok(())
    }
}
