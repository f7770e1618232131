//! The members and the backup of a situation as copies, which [`relate`] compares. This file has no rule of its own, but for the
//! order of an election.

use super::destination::Destination;
use super::situation::Situation;
use crate::copies::{DataCopy, MemberList, Verdict, relate};
use crate::error::{ErrorChain, format_err};
use crate::facts::{BackendKind, EtcdStatus, LogPosition, Member, Observed, Reason, ZookeeperFiles};
use crate::plan::Position;
use crate::profile::Consensus;
use crate::site::{Site, UnusableData};
use std::cmp::Reverse;

/// A full disk leaves an empty epoch file, and a server then takes its epochs from the last transaction.
fn has_sound_data(files: &ZookeeperFiles) -> bool {
    files.find_harmful_damage().is_none() || files.damages.iter().all(|damage| damage.at.ends_with("Epoch"))
}

/// Where a log ends, in the form that a plan stores.
pub(super) fn to_position(backend: BackendKind, end: LogPosition) -> Position {
    match backend.profile().consensus {
        Consensus::Zab => Position::from_zxid(end.index),
        Consensus::Raft => Position { term: end.term, index: end.index },
    }
}

impl Situation {
    /// The error says why its keys are not known.
    pub(super) fn read_disk(&self, name: &str) -> Result<DataCopy<'_>, UnusableData> {
        let unread = |why: Option<&str>| {
            UnusableData::Unread(ErrorChain::msg(why.unwrap_or("its files were not read").to_owned()))
        };
        let site = self
            .sites
            .get(name)
            .ok_or_else(|| UnusableData::Unread(ErrorChain::msg(self.explain_no_site(name))))?;
        match site.backend {
            BackendKind::Etcd => site.etcd_files().map(DataCopy::from_etcd_files).ok_or_else(|| unread(None)),
            BackendKind::Zookeeper => match self.zookeeper.server_files.get(name) {
                Some(Observed::Known(files)) if has_sound_data(files) => {
                    Ok(DataCopy::from_zookeeper_disk(files))
                }
                Some(Observed::Known(_)) => Err(UnusableData::Damaged(format_err!("its files are damaged"))),
                other => Err(unread(other.and_then(Observed::reason).map(Reason::as_str))),
            },
            BackendKind::Consul | BackendKind::Vault => {
                match site.raft.landmarks.as_ref().ok_or_else(|| unread(None))? {
                    Ok((state, log)) => Ok(DataCopy::from_raft_disk(site.backend, state, log)),
                    Err(why) => Err(why.clone()),
                }
            }
        }
    }

    /// What its files have, and what its server reports.
    pub(super) fn read_member_copy(&self, name: &str) -> DataCopy<'_> {
        let backend = self.facts.common.backend;
        let mut copy = self.read_disk(name).unwrap_or(DataCopy::unread(backend));
        let member = self.facts.common.members.iter().find(|member| member.name == name);
        let seen = member.map_or_else(|| self.find_position(name), |member| self.find_data_end(member));
        match backend {
            BackendKind::Etcd => {
                if let Some(status) = member.and_then(|member| self.find_etcd_status(member)) {
                    (copy.members, copy.started_as) =
                        (MemberList::Reported(&self.facts.common.members), Some(status.member_id.as_str()));
                    // The term of a server may be later than that of its last entry.
                    let last = *copy
                        .log_end
                        .get_or_insert(LogPosition { term: status.raft_term, index: status.raft_index });
                    let highest =
                        status.revision.saturating_add(last.index.saturating_sub(status.raft_applied));
                    (copy.end, copy.committed) =
                        (copy.last_write.max(Some(highest)), copy.committed.max(status.raft_index));
                }
            }
            BackendKind::Zookeeper => {
                let seen = seen.map(|end| LogPosition { term: end.term, index: end.to_zxid() });
                copy.log_end = copy.log_end.max(seen);
                copy.end = copy.end.max(seen.map(|end| end.index));
                copy.times = self.zookeeper.log_times.get(name).copied().unwrap_or_default();
            }
            BackendKind::Consul | BackendKind::Vault => {
                let native = self
                    .facts
                    .native
                    .consul()
                    .zip(member)
                    .and_then(|(facts, member)| facts.find_member(&member.id));
                let raft = native.and_then(|native| native.raft.known());
                let reported =
                    raft.map(|raft| LogPosition { term: raft.last_log_term, index: raft.last_log_index });
                copy.log_end = copy
                    .log_end
                    .max(reported)
                    .max(seen.map(|end| LogPosition { term: end.term, index: end.index }));
                copy.end = copy.end.max(copy.log_end.map(|end| end.index));
                copy.committed = raft.map_or(0, |raft| raft.commit_index);
            }
        }
        copy
    }

    fn find_etcd_status(&self, member: &Member) -> Option<&EtcdStatus> {
        let mut answers = self.facts.native.etcd()?.members_with_status(&self.facts.common);
        answers.find(|(other, ..)| other.id == member.id).map(|(.., status)| status)
    }

    pub(super) fn read_backup_copy(&self) -> Option<DataCopy<'_>> {
        match &self.etcd.backup {
            Some(given) => Some(DataCopy {
                old_revisions: Some(&given.old_revisions),
                ..DataCopy::from_etcd_files(&given.copy)
            }),
            None => Some(DataCopy::from_backup(&self.files_backup.as_ref()?.files)),
        }
    }

    /// With the jumps of the runs that were rolled back here.
    pub(super) fn relate_copies(&self, one: &DataCopy<'_>, other: &DataCopy<'_>) -> Verdict {
        relate(&DataCopy { seams: &self.list_undone_jumps(), ..*one }, other)
    }

    pub(super) fn relate_members(&self, one: &str, other: &str) -> Verdict {
        self.relate_copies(&self.read_member_copy(one), &self.read_member_copy(other))
    }

    /// The best source first: the one that would win an election. Among equals, it is the one that is the least work. Disks that are
    /// forked or unrelated have been set aside before, so this order means something.
    pub(super) fn rank_source(&self, member: &Member, destination: &Destination) -> impl Ord + use<> {
        let on_disk = self.sites.get(&member.name).and_then(Site::etcd_files);
        let on_disk = on_disk.and_then(|files| files.database.as_ref()?.consistent_index);
        let applied = self.find_etcd_status(member).map(|status| status.raft_applied).max(on_disk);
        let has_place = destination.find_place(&member.name).is_some();
        Reverse((
            self.read_member_copy(&member.name).log_end,
            applied,
            member.reachable,
            has_place,
            member.voter,
        ))
    }
}
