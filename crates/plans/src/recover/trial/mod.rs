//! Proves that a backup serves before a member is stopped for it, and says what it changes.
//!
//! The file is judged first. Then a server starts from it in a sandbox, if this machine can do that. A trial that
//! cannot be made becomes a note of the plan.

mod changes;
mod consul;
mod etcd;
mod etcd_accounts;
mod etcd_quota;
mod present;
mod server;
mod vault;
mod zookeeper;

use super::situation::Situation;
use crate::consent::Consent;
use crate::facts::{BackendKind, FileFacts};
use crate::failure::Failure;
use crate::lab::servers::ServerSearch;
use crate::offline::{EtcdFiles, read_manifest};
use crate::plan::{DataLoss, Plan, Statement};
use crate::snapshot::{ClearTextDir, OpenedBackup};
use crate::target::{Auth, Target};
use std::path::Path;

/// Stored plans are recognised by it: it must not change.
const NEEDS_BACKUP_LOGIN: &str = "the backup has another login than the cluster";

pub struct Trial<'a> {
    pub situation: &'a Situation,
    pub target: &'a Target,
    /// For the data of the backup, if that is not the login of the target.
    pub backup_login: Option<&'a Auth>,
    /// The operator wants the backup, whatever a trial would show.
    pub is_skipped: bool,
    pub search: ServerSearch<'a>,
    /// This program.
    pub quorate: &'a Path,
    /// Where private copies are made.
    pub scratch: &'a Path,
    /// Only for the server of the trial.
    pub consent: &'a Consent,
}

/// Sentences for the plan.
#[derive(Debug, Default)]
pub struct TrialReport {
    /// They are shown with the loss, and again at the confirmation.
    pub(super) warnings: Vec<String>,
    changes: Vec<String>,
    pub notes: Vec<String>,
    statements: Vec<&'static str>,
    /// A copy that fits into the quota, if the plan has to use it.
    pub compacted: Option<CompactedBackup>,
}

#[derive(Debug)]
pub struct CompactedBackup {
    pub copy: OpenedBackup,
    pub files: EtcdFiles,
}

/// The backup, unpacked, and a directory for everything that a trial writes.
struct TrialFiles {
    backup: OpenedBackup,
    dir: ClearTextDir,
}

impl Trial<'_> {
    /// Empty for a plan without a backup. The error is a refusal if the backup would not serve.
    pub async fn run(&self) -> Result<TrialReport, Failure> {
        let mut report = TrialReport::default();
        let Some(path) = self.find_backup() else { return Ok(report) };
        if let Some(mark) = read_manifest(path).ok().flatten().and_then(|manifest| manifest.salvaged) {
            let said = if mark.loss.is_empty() { &mut report.notes } else { &mut report.warnings };
            said.push(mark.describe());
        }
        if self.backup_login.is_some() {
            report.statements.push(NEEDS_BACKUP_LOGIN);
            report.notes.push(
                "Give both logins to `recover resume` and `recover rollback` too. After the recovery, only that of the backup \
                 is valid."
                    .to_owned(),
            );
        }
        if self.is_skipped {
            report.statements.push("the backup is used without a trial (--skip-trial)");
            report.warnings.extend(etcd_accounts::warn_about_authentication(self.situation));
            return Ok(report);
        }
        let files = TrialFiles {
            backup: OpenedBackup::open_in(path, self.scratch)?,
            dir: ClearTextDir::create_in(self.scratch)?,
        };
        match self.target.backend {
            BackendKind::Etcd => self.try_etcd(&files, &mut report).await?,
            BackendKind::Zookeeper => self.try_zookeeper(&files, &mut report).await?,
            BackendKind::Consul => self.try_consul(&files, &mut report).await?,
            BackendKind::Vault => self.try_vault(&files, &mut report).await?,
        }
        Ok(report)
    }

    fn find_backup(&self) -> Option<&Path> {
        let snapshot = self.situation.etcd.backup.as_ref().map(|given| given.path.as_path());
        snapshot.or(self.situation.files_backup.as_ref().map(|given| given.path.as_path()))
    }

    /// With which the run logs in to the recovered cluster.
    fn login(&self) -> Option<&Auth> {
        self.backup_login.or(self.target.auth.as_ref())
    }

    fn refuse(&self, why: &str) -> Failure {
        let path = self.find_backup().unwrap_or(Path::new("")).display();
        Failure::refused(format!("{path} would not serve: {why}. Nothing was stopped"))
    }
}

impl Situation {
    /// What the checks of a file judge.
    pub fn describe_backup(&self) -> Option<FileFacts> {
        let snapshot = self.etcd.backup.as_ref().map(|given| FileFacts::Etcd(Box::new(given.copy.clone())));
        snapshot.or_else(|| Some(self.files_backup.as_ref()?.files.clone()))
    }

    /// The backup stays the same in all that shows whose it is.
    pub(super) fn with_compacted(mut self, files: Option<&EtcdFiles>) -> Situation {
        if let (Some(given), Some(files)) = (&mut self.etcd.backup, files) {
            let original = std::mem::replace(&mut given.copy, files.clone());
            (given.path, given.packed) = (files.path.clone().into(), None);
            if let (Some(copy), Some(original)) = (&mut given.copy.database, original.database) {
                (copy.compacted, copy.landmarks) = (original.compacted, original.landmarks);
            }
        }
        self
    }
}

impl TrialReport {
    /// They go into fields that every version of a plan has. Its hash has to be computed again.
    pub fn add_to(&self, plan: &mut Plan) {
        let warnings = self.warnings.iter().map(|warning| format!("WARNING: {warning}"));
        match &mut plan.loss {
            Some(DataLoss::AtRisk { entries, .. }) => {
                entries.splice(..0, warnings);
                entries.extend_from_slice(&self.changes);
            }
            Some(DataLoss::Lossless { .. }) | None => {
                plan.notes.extend(warnings.chain(self.changes.iter().cloned()))
            }
        }
        plan.notes.extend_from_slice(&self.notes);
        plan.statements
            .extend(self.statements.iter().map(|says| Statement { member: None, says: (*says).to_owned() }));
    }
}

pub fn needs_backup_login(plan: &Plan) -> bool {
    plan.statements.iter().any(|statement| statement.says == NEEDS_BACKUP_LOGIN)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sentences_that_journals_store_keep_their_words() {
        assert_eq!(NEEDS_BACKUP_LOGIN, "the backup has another login than the cluster");
        assert_eq!(crate::plan::REPLACES_DATA, "the backup replaces newer data (--replace-data)");
        assert_eq!(
            crate::plan::journal::STARTED_AGAIN,
            "the quorum was lost, so the member was started again"
        );
    }
}
