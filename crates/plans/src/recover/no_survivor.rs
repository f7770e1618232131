//! No member has data that a recovery can use: why, and what else there is.

use super::disks::DiskContent;
use super::lost_members::advise_to_use_backup;
use super::situation::Situation;
use crate::offline::{EtcdFiles, IndexSpan, SnapshotAhead};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::quote::shell_join;

pub(super) fn refuse_no_survivor(situation: &Situation) -> Refusal {
    let refusal = refuse_damaged_disk(situation).or_else(|| refuse_undeclared_disk(situation));
    refusal.unwrap_or_else(|| {
        let is_empty =
            !situation.given_up.is_empty() || situation.facts.common.voters().any(|voter| voter.reachable);
        Refusal::new(
            RefusalRule::NoSurvivor,
            if is_empty {
                "no voter that runs has data"
            } else {
                "no voter answers, and no disk with data was found"
            },
            advise_to_use_backup(
                "If a disk is left, add `host`, `data_dir` and `service` of its member to the config file.",
            ),
        )
    })
}

fn refuse_damaged_disk(situation: &Situation) -> Option<Refusal> {
    situation.sites.iter().find_map(|(name, site)| {
        let DiskContent::Damaged(why) = situation.judge_disk(name, site) else { return None };
        let why = format!("the disk of {name} is damaged, and no other voter is left: {why}");
        let of_etcd = site.etcd_files().and_then(|files| refuse_missing_entries(name, files));
        Some(
            of_etcd.unwrap_or_else(|| {
                Refusal::new(RefusalRule::NoSurvivor, why, situation.advise_to_salvage(site))
            }),
        )
    })
}

/// A disk may be all that is needed, once the config file says where it is.
fn refuse_undeclared_disk(situation: &Situation) -> Option<Refusal> {
    let unread = situation
        .sites
        .iter()
        .filter(|(_, site)| site.etcd_files().is_some() && site.unread_reason().is_some());
    if let Some(refusal) = unread.filter_map(|(name, site)| site.check_log_known(name).err()).next() {
        return Some(refusal);
    }
    let name = situation.missing_keys.keys().next()?;
    let why =
        format!("no voter answers, and the disk of {name} is not used: {}", situation.explain_no_site(name));
    Some(Refusal::new(RefusalRule::NoSurvivor, why, situation.advise_to_declare(name)))
}

/// A database of etcd that is older than its newest snapshot, and a log that does not hold what it lacks.
fn refuse_missing_entries(name: &str, copy: &EtcdFiles) -> Option<Refusal> {
    let SnapshotAhead { applied, snapshot, missing, .. } = copy.snapshot_ahead.as_ref()?;
    let IndexSpan { first, last } = missing.unwrap_or(IndexSpan { first: applied + 1, last: *snapshot });
    let database = copy.database.as_ref()?;
    let why = format!(
        "the database of {name} ends at entry {applied}, its newest snapshot is of entry {snapshot}, and entries {first} to \
         {last} are neither in the database nor in the log: no server starts on it, and no other voter is left"
    );
    let recover = shell_join(&["--snapshot".into(), database.path.clone()]);
    let instead = format!(
        "Use a backup that is newer than revision {}. If there is none, use this database: `{recover}`. Then every \
         write after entry {applied} is lost.",
        database.revision
    );
    Some(Refusal::new(RefusalRule::NoSurvivor, why, instead))
}
