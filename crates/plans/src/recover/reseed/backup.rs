//! All data is lost, or older, or to be replaced: every server starts with that of a backup.

use super::ReseedChoice;
use super::steps::ReseedSteps;
use crate::facts::{BackendKind, FileFacts, Member};
use crate::plan::refusal::{Refusal, RefusalRule};
use crate::plan::{AnyOperation, CopyTree, LOCAL_HOST, MemberDirs, Phase, SaveBackup};
use crate::recover::backup_ancestry::BackupRank;
use crate::recover::disks::DiskContent;
use crate::recover::lost_members::{advise_to_omit_backup, advise_to_replace_data};
use crate::recover::situation::{GivenBackup, Situation};
use crate::site::steps::path_exists;
use std::path::{Path, PathBuf};

const VERSION_DIR: &str = "version-2";

/// Whether the backup is of this cluster, and has every write that a member has.
pub(super) fn is_backup_newest(situation: &Situation) -> bool {
    // The copy that an abandoned run has kept has no manifest.
    let is_own = situation.backup_origin.as_ref().is_some_and(|origin| {
        situation.is_own_backup(origin) || situation.replaces_run() && !origin.may_be_foreign
    });
    matches!(rank_backup(situation), Ok(BackupRank::Newest { is_kin }) if is_kin || is_own)
}

fn rank_backup(situation: &Situation) -> Result<BackupRank, Refusal> {
    let has_data = |member: &&Member| {
        let site = situation.sites.get(&member.name).filter(|_| !situation.is_assumed_dead(member));
        member.reachable
            || site.is_some_and(|site| situation.judge_disk(&member.name, site) == DiskContent::Intact)
    };
    situation.rank_backup(&situation.facts.common.members.iter().filter(has_data).collect::<Vec<_>>(), None)
}

/// Refuses a backup where there is newer data.
pub(super) fn check_backup(chosen: &ReseedChoice<'_>) -> Result<(), Refusal> {
    let situation = chosen.situation;
    if !situation.replaces_data {
        rank_backup(situation)?;
    }
    if let Some(left) = chosen.survivors.first().or(chosen.disks.first()) {
        if is_backup_newest(situation) {
            let why =
                format!("it is not known how to stop {}, which has older data than the backup", left.label());
            return Err(Refusal::new(RefusalRule::NoSite, why, situation.advise_to_declare(&left.name)));
        }
        return Err(Refusal::new(
            RefusalRule::OlderSnapshot,
            format!("{} is left, and may have newer data than the snapshot", left.label()),
            advise_to_omit_backup("To recover from it, leave out --snapshot: ").and(advise_to_replace_data()),
        ));
    }
    let without_vote = chosen.common.members.iter().find(|member| member.reachable && !member.voter);
    if let Some(left) = without_vote {
        if situation.replaces_data || is_backup_newest(situation) {
            return Err(Refusal::new(
                RefusalRule::Unsupported,
                format!("{} has no vote, and would keep the data that is replaced", left.label()),
                "Stop it, and rename its data directory. Start it again after the recovery.",
            ));
        }
        return Err(refuse_older_backup(&left.label(), chosen.common.backend));
    }
    Ok(())
}

/// A server without a vote has everything that was committed until the quorum was lost.
fn refuse_older_backup(name: &str, backend: BackendKind) -> Refusal {
    let instead = backend.profile().words.use_survivor;
    Refusal::new(
        RefusalRule::OlderSnapshot,
        format!("{name} has no vote, but it is left, and may have newer data than a snapshot"),
        instead,
    )
}

impl GivenBackup {
    /// How far it goes, as a phrase.
    pub(super) fn position(&self) -> String {
        match &self.files {
            FileFacts::Zookeeper(files) => match files.find_last_zxid() {
                Some(zxid) => format!("zxid {zxid}"),
                None if files.snapshots.is_empty() => "an unknown zxid".to_owned(),
                None => "zxid unknown".to_owned(),
            },
            files => {
                files.contents().end.map_or("an unknown index".to_owned(), |index| format!("index {index}"))
            }
        }
    }

    /// Where its files have to be for a ZooKeeper server, in the copy that is sent.
    fn place_in_copy(&self) -> PathBuf {
        match &self.files {
            FileFacts::Zookeeper(files) if files.start.is_none() => {
                Path::new(VERSION_DIR).join(self.path.file_name().unwrap_or_default())
            }
            _ if self.path.ends_with(VERSION_DIR) => VERSION_DIR.into(),
            _ => PathBuf::new(),
        }
    }

    /// Its directory, if the copy needs a repair.
    fn files_to_repair(&self) -> Option<MemberDirs> {
        let dir = if self.path.ends_with(VERSION_DIR) { self.path.parent()? } else { &self.path };
        matches!(&self.files, FileFacts::Zookeeper(files) if files.is_repairable()).then(|| MemberDirs {
            host: LOCAL_HOST.into(),
            dir: dir.to_owned(),
            wal_dir: None,
        })
    }
}

impl ReseedSteps<'_> {
    /// Where the later steps find the backup.
    pub(super) fn extract_backup(&mut self, backup: &GivenBackup) -> PathBuf {
        let Some(packed) = &backup.packed else { return backup.path.clone() };
        let dir = self.evidence_dir();
        packed.add_step(&mut self.steps, &backup.path, &dir, Phase::Evidence)
    }

    pub(super) fn copy_backup(&mut self, backup: &GivenBackup, first: &Member) {
        let backup = &GivenBackup { path: self.extract_backup(backup), ..backup.clone() };
        let to = self.copy_path();
        let what = format!("Copy {} to {}", backup.path.display(), to.display());
        let (copy, what): (AnyOperation, _) = match backup.files_to_repair() {
            Some(files) => {
                let endpoint = first.client_url();
                let save = SaveBackup {
                    endpoint,
                    files: Some(files),
                    complete: false,
                    to: to.clone(),
                    record: None,
                };
                (save.into(), format!("{what}, and repair the snapshot in the copy"))
            }
            None => {
                let from = backup.path.clone();
                let below = backup.place_in_copy();
                (CopyTree { host: LOCAL_HOST.into(), from, to: to.clone(), below }.into(), what)
            }
        };
        self.steps.add("copy-backup", Phase::Evidence, LOCAL_HOST, copy, |step| {
            step.what = what;
            step.why = "The backup itself is only read.".into();
            step.effect = vec![path_exists(LOCAL_HOST, &to)];
        });
    }
}
