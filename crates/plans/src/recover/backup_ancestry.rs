//! A backup takes the place of a member's data only if it continues that data. A higher position does not show it: a cluster
//! that was wiped counts from the beginning, and can have the same ids as before.

use super::lost_members::{advise_to_omit_backup, advise_to_replace_data};
use super::situation::Situation;
use crate::advice::Advice;
use crate::facts::{EtcdFiles, KeyWrites, Landmarks, Member};
use crate::offline::{Ancestry, judge_ancestry};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::site::UnusableData;

fn advise_on_lineage() -> Advice {
    advise_to_omit_backup("To continue with the data of the members, leave out --snapshot: ")
        .and(advise_to_replace_data())
}

/// What a member has.
pub(super) struct MemberData<'a> {
    pub(super) name: String,
    /// With the writes in its log after them. The error is a phrase.
    pub(super) landmarks: Result<(&'a Landmarks, KeyWrites), String>,
}

impl<'a> MemberData<'a> {
    /// `has_unapplied_writes`: whether its log has keys that its database lacks.
    pub(super) fn from_etcd(name: String, copy: Option<&'a EtcdFiles>, has_unapplied_writes: bool) -> Self {
        let whole = copy.filter(|copy| copy.has_readable_database());
        let database =
            whole.and_then(|copy| copy.database.as_ref()).filter(|database| database.is_complete("key"));
        let log = KeyWrites { has_data: has_unapplied_writes, ..KeyWrites::default() };
        let landmarks = database.map(|database| (&database.landmarks, log));
        MemberData { name, landmarks: landmarks.ok_or_else(|| "its database was not read".to_owned()) }
    }
}

impl Situation {
    /// Of a server of ZooKeeper, Consul or Vault.
    pub(super) fn find_member_data(&self, member: &Member) -> MemberData<'_> {
        MemberData {
            name: member.label(),
            landmarks: self.find_landmarks(&member.name).map_err(|why| why.to_string()),
        }
    }

    /// The sample of the keys on its disk, and the writes in its log after that.
    pub(super) fn find_landmarks(&self, name: &str) -> Result<(&Landmarks, KeyWrites), UnusableData> {
        let of_raft = self.sites.get(name).and_then(|site| site.raft.landmarks.as_ref());
        match (self.zookeeper.server_files.get(name), of_raft) {
            (Some(files), _) => match files.known() {
                Some(files) if files.find_harmful_damage().is_some() => {
                    Err(UnusableData::Damaged("its files are damaged".to_owned()))
                }
                Some(files) => Ok((&files.landmarks, KeyWrites::default())),
                None => Err(UnusableData::Unread(files.reason().unwrap_or_default().to_owned())),
            },
            (None, Some(read)) => {
                read.as_ref().map(|(state, log)| (state, log.clone())).map_err(Clone::clone)
            }
            (None, None) => Err(UnusableData::Unread(self.explain_no_site(name))),
        }
    }

    pub(super) fn find_backup_landmarks(&self) -> Option<&Landmarks> {
        match &self.etcd.backup {
            Some(given) => Some(&given.copy.database.as_ref()?.landmarks),
            None => self.files_backup.as_ref()?.files.contents().landmarks,
        }
    }

    /// For a backup with a higher position than all these members.
    pub(super) fn check_backup_continues(&self, members: &[MemberData<'_>]) -> Result<(), Refusal> {
        let refusals = members.iter().filter_map(|member| self.check_ancestor(member).err());
        // What is proven comes first.
        refusals.min_by_key(|refusal| refusal.rule != RefusalRule::OtherLineage).map_or(Ok(()), Err)
    }

    fn check_ancestor(&self, member: &MemberData<'_>) -> Result<(), Refusal> {
        let name = &member.name;
        let refuse_unproven = |why: &str| {
            let why = format!("it is not proven that the backup continues the data of {name}: {why}");
            Refusal::new(RefusalRule::UnprovenLineage, why, advise_on_lineage())
        };
        let (state, log) = member.landmarks.as_ref().map_err(|why| refuse_unproven(why))?;
        let backup =
            self.find_backup_landmarks().ok_or_else(|| refuse_unproven("the backup was not read"))?;
        let no_revisions = KeyWrites::default();
        let old_revisions = self.etcd.backup.as_ref().map_or(&no_revisions, |given| &given.old_revisions);
        let is_restored = self.is_raised_by_undone_run(state.position.max(log.until), backup.position);
        match judge_ancestry((*state, log), (backup, old_revisions), is_restored) {
            Ancestry::Ancestor => Ok(()),
            Ancestry::Unknown => Err(refuse_unproven("they have too few keys in common")),
            Ancestry::Forked => {
                Err(refuse_unproven("they have a common past, but their later writes differ"))
            }
            Ancestry::Unrelated => Err(Refusal::new(
                RefusalRule::OtherLineage,
                format!(
                    "the backup does not continue the data of {name}: they have different writes at the same positions, as \
                     after a wipe"
                ),
                advise_on_lineage(),
            )),
        }
    }
}
