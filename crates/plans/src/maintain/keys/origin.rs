//! Whether the keys are from a backup of this cluster.

use super::{KeyOptions, LiveCluster};
use crate::copies::Kinship;
use crate::facts::{Facts, FileFacts};
use crate::failure::Failure;
use crate::format::keys::KeyTable;
use crate::hazard::Hazard;
use crate::offline::{ClusterOrigin, OriginMatch, ReadOptions, read_manifest};
use crate::recover::backup_origin::describe_foreign;
use crate::recover::compare_origins;
use crate::repository::BackupKeys;
use crate::snapshot::{KeyPair, OpenedBackup, relate_keys};

pub(super) enum OriginDoubt {
    None,
    Note(String),
    Hazard(Hazard),
}

/// `pairs` has only lasting keys that clients wrote.
pub(super) fn check_origin(
    saved: &BackupKeys,
    pairs: &[KeyPair],
    cluster: &LiveCluster<'_>,
    machine: &str,
    options: &KeyOptions,
) -> Result<OriginDoubt, Failure> {
    let facts = cluster.facts;
    let verdict = compare_backup(&saved.backup, facts, machine)?;
    let verdict = match verdict {
        OriginMatch::Unknown(_) => judge_by_keys(&saved.table, pairs).unwrap_or(verdict),
        OriginMatch::Different(_) if is_from_here(&saved.backup, facts, machine) => {
            judge_by_keys(&saved.table, pairs).unwrap_or(verdict)
        }
        certain => certain,
    };
    let name = &facts.cluster;
    let refuse = |why: String| {
        Failure::refused(why)
            .hint("use a backup of this cluster")
            .hint("if the cluster was recovered or moved since, or you want these keys all the same, add --allow-foreign-snapshot")
    };
    match verdict {
        OriginMatch::Same => Ok(OriginDoubt::None),
        OriginMatch::Different(why) if options.may_be_foreign => Ok(OriginDoubt::Hazard(describe_foreign(
            format!("{name} gets the keys of another cluster"),
            &why,
        ))),
        OriginMatch::Different(why) => {
            Err(refuse(format!("the backup is of another cluster than {name}: {why}")))
        }
        OriginMatch::Unknown(why) if options.overwrite && !options.may_be_foreign => {
            Err(refuse(format!("--overwrite needs a backup that is proven to be of {name}, but {why}")))
        }
        OriginMatch::Unknown(why) => {
            Ok(OriginDoubt::Note(format!("It is not proven that the backup is of {name}: {why}.")))
        }
    }
}

/// A manifest that cannot be read has already failed the verification of the backup.
pub(super) fn find_diverged_backup(backup: &OpenedBackup) -> Option<Hazard> {
    Some(read_manifest(backup.path()).ok()??.find_divergence()?.to_hazard())
}

/// By names, ids and addresses, which only find candidates.
pub fn compare_backup(backup: &OpenedBackup, facts: &Facts, machine: &str) -> Result<OriginMatch, Failure> {
    let own = ClusterOrigin::from_facts(facts, machine);
    let verdict = match read_manifest(backup.path()) {
        Ok(Some(manifest)) => compare_origins(&ClusterOrigin::from_manifest(&manifest), &own),
        _ => {
            let files = backup.read_files(ReadOptions { log_dir: None, now: facts.taken_at })?;
            compare_member_ids(&files, facts)
                .unwrap_or_else(|| ClusterOrigin::from_files(&files).compare(&own))
        }
    };
    Ok(verdict)
}

/// etcd derives the id of a member from its peer URLs and the token of its cluster.
fn compare_member_ids(files: &FileFacts, facts: &Facts) -> Option<OriginMatch> {
    /// The id of every etcd that is started without settings.
    const DEFAULT_ID: &str = "8e9e05c52164694d";
    let FileFacts::Etcd(files) = files else { return None };
    let stored = &files.membership.members;
    match stored.iter().find(|stored| facts.common.members.iter().any(|member| member.id == stored.id)) {
        Some(shared) => (shared.id != DEFAULT_ID).then_some(OriginMatch::Same),
        None => (!stored.is_empty())
            .then(|| OriginMatch::Different("none of its members is in this cluster".to_owned())),
    }
}

/// `None` if the keys prove nothing.
fn judge_by_keys(table: &KeyTable, pairs: &[KeyPair]) -> Option<OriginMatch> {
    let verdict = relate_keys(table.backend, table.last.position.cast_unsigned(), pairs);
    match verdict.kin {
        Kinship::Proven => Some(OriginMatch::Same),
        Kinship::Likely | Kinship::Unknown if verdict.contradicted_keys == 0 => None,
        Kinship::Likely | Kinship::Unknown | Kinship::Foreign => {
            Some(OriginMatch::Different("its keys were written at other moments".to_owned()))
        }
    }
}

/// Whether only the cluster id speaks against the backup. A recovery gives etcd another one.
fn is_from_here(backup: &OpenedBackup, facts: &Facts, machine: &str) -> bool {
    let own = ClusterOrigin::from_facts(facts, machine);
    let manifest = read_manifest(backup.path()).ok().flatten();
    manifest.is_some_and(|saved| {
        ClusterOrigin::from_manifest(&saved).compare_without_id(&own) == OriginMatch::Same
    })
}
