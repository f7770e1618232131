//! A backup takes the place of a member's data only if it continues that data. A higher position does not show it: a cluster
//! that was wiped counts from the beginning, and can have the same ids as before.

use super::lost_members::{advise_to_omit_backup, advise_to_replace_data};
use super::situation::Situation;
use crate::advice::Advice;
use crate::copies::{DataCopy, Kinship, Relation};
use crate::facts::Member;
use crate::plan::refusal::{Refusal, RefusalRule};

/// How the given backup stands to the members that are left.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum BackupRank {
    /// A member goes as far, or it is not known how far it goes.
    NotFurther,
    /// It continues the data of each. `is_kin`: whether that proves it to be of their cluster; members without data prove nothing.
    Newest { is_kin: bool },
}

fn advise_on_lineage() -> Advice {
    advise_to_omit_backup("To continue with the data of the members, leave out --snapshot: ")
        .and(advise_to_replace_data())
}

impl Situation {
    /// Refuses a backup that goes further than all these members, and is not proven to continue their data. `saved_index`: the last
    /// entry of their log that a snapshot of etcd has, if it is of that log.
    pub(super) fn rank_backup(
        &self,
        members: &[&Member],
        saved_index: Option<u64>,
    ) -> Result<BackupRank, Refusal> {
        let Some(backup) = self.read_backup_copy() else { return Ok(BackupRank::NotFurther) };
        let mut copies = Vec::new();
        for member in members {
            let mut copy = self.read_member_copy(&member.name);
            // The end of a member of etcd is an upper limit: entries that it has not applied may add no revision.
            let has_lower_index = copy.log_end.zip(saved_index).is_some_and(|(end, saved)| end.index < saved)
                && copy.keys.is_some_and(|keys| Some(keys.position) <= backup.end);
            if has_lower_index {
                copy.end = copy.end.min(backup.end);
            } else if !(copy.is_unwritten() || copy.end.is_some() && copy.end < backup.end) {
                return Ok(BackupRank::NotFurther);
            }
            copies.push((member, copy));
        }
        let results: Vec<_> =
            copies.iter().map(|(member, copy)| self.check_continued(&backup, member, copy)).collect();
        // What is proven comes first.
        let refusals = results.iter().filter_map(|result| result.as_ref().err());
        match refusals.min_by_key(|refusal| refusal.rule == RefusalRule::UnprovenLineage) {
            Some(refusal) => Err(refusal.clone()),
            None => Ok(BackupRank::Newest { is_kin: results.contains(&Ok(Kinship::Proven)) }),
        }
    }

    fn check_continued(
        &self,
        backup: &DataCopy<'_>,
        member: &Member,
        copy: &DataCopy<'_>,
    ) -> Result<Kinship, Refusal> {
        let (name, verdict) = (member.label(), self.relate_copies(backup, copy));
        let why = match (verdict.relation, self.read_disk(&member.name)) {
            // It ends before the backup, so its keys were not deleted after that.
            _ if verdict.supersedes() || copy.is_without_data() => return Ok(verdict.kin),
            (Relation::ContainedIn, _) => {
                let why = format!("{name} is left, and has all writes of the backup");
                return Err(Refusal::new(RefusalRule::NoNewerWrites, why, advise_on_lineage()));
            }
            (Relation::Unrelated, _) => {
                let why = format!(
                    "the backup does not continue the data of {name}: they have different writes at the same positions, as \
                     after a wipe"
                );
                return Err(Refusal::new(RefusalRule::OtherLineage, why, advise_on_lineage()));
            }
            (Relation::Forked, _) => "they have a common past, but their later writes differ".to_owned(),
            (_, Err(why)) => why.to_string(),
            _ if copy.keys.is_none() => "its database was not read".to_owned(),
            _ if verdict.kin == Kinship::Proven => {
                "they have a common past, but a recovery lies between them".to_owned()
            }
            _ => "they have too few keys in common".to_owned(),
        };
        let why = format!("it is not proven that the backup continues the data of {name}: {why}");
        Err(Refusal::new(RefusalRule::UnprovenLineage, why, advise_on_lineage()))
    }
}
