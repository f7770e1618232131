//! Proves that a backup serves before a member is stopped for it, and says what it changes.
//!
//! The file is judged first. Then a server starts from it in a sandbox, if this machine can do that. A trial that
//! cannot be made becomes a note of the plan. What the restored data would harm becomes a hazard.
//!
//! The restore drill is the same trial, on the server of its lab (`drill.rs`).

mod applications;
mod changes;
mod consul;
mod drill;
mod etcd;
mod etcd_accounts;
mod etcd_quota;
mod present;
mod restored_keys;
mod secrets;
mod server;
mod vault;
mod zookeeper;

pub use drill::{DrilledBackup, TrialLab, TrialPhase};
pub use restored_keys::RestoredKeys;
pub use secrets::{SecretKeys, list_live_objects};
pub use server::ServedBackup;

use super::situation::Situation;
use crate::advice::{Advice, Repeat};
use crate::consent::Consent;
use crate::error::{ErrorChain, format_err};
use crate::facts::{BackendKind, FileFacts};
use crate::failure::Failure;
use crate::hazard::{Hazard, HazardName};
use crate::lab::servers::ServerSearch;
use crate::lab::trial::TrialEnd;
use crate::offline::EtcdFiles;
use crate::plan::{DataLoss, Plan, Statement, StatementKind};
use crate::quote::command_line;
use crate::snapshot::{ClearTextDir, OpenedBackup};
use crate::target::{Auth, Target};
use std::cell::OnceCell;
use std::path::{Path, PathBuf};

pub struct Trial<'a> {
    pub situation: &'a Situation,
    pub target: &'a Target,
    /// For the data of the backup, if that is not the login of the target.
    pub backup_login: Option<&'a Auth>,
    /// The operator wants the backup, whatever a trial would show.
    pub is_skipped: bool,
    pub search: ServerSearch<'a>,
    /// The path of this program.
    pub quorate: &'a Path,
    /// Where private copies are made.
    pub scratch: &'a Path,
    /// This consent covers only the server of the trial.
    pub consent: &'a Consent,
    /// Without it, the trial starts a server of its own.
    pub lab: Option<TrialLab<'a>>,
}

/// What the trial adds to the plan.
#[derive(Debug, Default)]
pub struct TrialReport {
    /// Hazards that a new backup would not have.
    pub(super) defects: Vec<Hazard>,
    /// The other hazards.
    pub(super) hazards: Vec<Hazard>,
    changes: Vec<String>,
    pub notes: Vec<String>,
    statements: Vec<Statement>,
    /// A copy that fits into the quota, if the plan has to use it.
    pub compacted: Option<CompactedBackup>,
    /// What the server of a lab has done. For a plan, that is a note, a hazard or a refusal.
    pub served: Option<Result<ServedBackup, TrialEnd>>,
    /// `None` if the backup needs no key of Kubernetes.
    pub secrets: Option<SecretKeys>,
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
    /// The data that the backup replaces, once it is copied.
    present: OnceCell<PathBuf>,
}

impl Trial<'_> {
    /// Empty for a plan without a backup. The error is a refusal if the backup would not serve.
    pub async fn run(&self) -> Result<TrialReport, Failure> {
        let mut report = TrialReport::default();
        let Some(path) = self.situation.find_backup_path() else { return Ok(report) };
        let salvaged = self.situation.find_salvage_mark();
        let is_salvaged = salvaged.is_some();
        if let Some(mark) = salvaged {
            report.notes.push(mark.describe());
            report.defects.extend((!mark.loss.is_empty()).then(|| {
                Hazard::new(
                    HazardName::IncompleteBackup,
                    "keys may be missing, or have old values",
                    "the snapshot was salvaged with a loss",
                    Advice::by_hand(format!(
                        "If you have a backup, compare the two, and use the better one: `{}`.",
                        command_line("quorate snapshot diff", &["BACKUP", &path.display().to_string()])
                    )),
                )
            }));
        }
        report.defects.extend(self.situation.find_diverged_backup());
        if self.backup_login.is_some() {
            report.statements.push(Statement::about_cluster(
                StatementKind::BackupLogin,
                "the backup has another login than the cluster",
            ));
            report.notes.push(
                "Give both logins to `recover resume` and `recover rollback` too. After the recovery, only that of the backup \
                 is valid."
                    .to_owned(),
            );
        }
        let files = if self.is_skipped {
            report.statements.push(Statement::about_cluster(
                StatementKind::SkippedTrial,
                "the backup is used without a trial (--skip-trial)",
            ));
            self.compare_untried(path, &mut report).await
        } else {
            Some(self.try_backup(path, &mut report).await?)
        };
        if !self.situation.has_backup_of_abandoned_run() {
            report.hazards.extend(self.doubt_access_without_quorum().filter(|_| !is_salvaged));
            report.hazards.extend(self.find_running_applications(files.as_ref()));
            self.check_secrets(files.as_ref(), &mut report).await;
        }
        Ok(report)
    }

    fn open_files(&self, path: &Path) -> Result<TrialFiles, Failure> {
        Ok(TrialFiles {
            backup: OpenedBackup::open_in(path, self.scratch)?,
            dir: ClearTextDir::create_in(self.scratch)?,
            present: OnceCell::new(),
        })
    }

    /// `--skip-trial` leaves out the server and the refusals, but no hazard.
    async fn compare_untried(&self, path: &Path, report: &mut TrialReport) -> Option<TrialFiles> {
        report.defects.extend(etcd_accounts::find_change_of_authentication(self.situation));
        self.situation.find_present_source(&self.situation.facts.common)?;
        if !self.may_have_access_control() {
            return None;
        }
        let compare = async {
            let files = self.open_files(path)?;
            let present = self.copy_present_data(&files).await?;
            let hazards = match self.target.backend {
                BackendKind::Zookeeper => Vec::from_iter(self.find_opened_nodes(&files, &present)?),
                BackendKind::Consul => {
                    Vec::from_iter(self.compare_tokens(files.backup.path(), &present.path)?)
                }
                BackendKind::Etcd => Vec::from_iter(self.compare_users(files.backup.path(), &present.path)?),
                BackendKind::Vault => vault::compare_access(files.backup.path(), &present.path)?,
            };
            Ok::<_, ErrorChain>((files, hazards))
        };
        match compare.await {
            Ok((files, hazards)) => {
                report.defects.extend(hazards);
                Some(files)
            }
            Err(why) => {
                report.hazards.extend(self.doubt_access(&why));
                None
            }
        }
    }

    /// For a cluster that serves, and whose data could not be compared with the backup.
    fn doubt_access(&self, why: &ErrorChain) -> Option<Hazard> {
        self.situation.find_present_source(&self.situation.facts.common)?;
        self.may_have_access_control().then(|| {
            Hazard::new(
                HazardName::OpenAccess,
                "the backup may have weaker access control than the present data",
                format!("the two could not be compared ({why})"),
                Advice::by_hand("Solve that problem, and try again."),
            )
        })
    }

    /// A member without a quorum still has the present logins and rights, but sends no snapshot to compare. A salvaged snapshot
    /// is made of such data.
    fn doubt_access_without_quorum(&self) -> Option<Hazard> {
        let situation = self.situation;
        let common = &situation.facts.common;
        let has_logins = match self.target.backend {
            BackendKind::Etcd => etcd_accounts::has_authentication(situation) == Some(true),
            BackendKind::Zookeeper | BackendKind::Consul => self.target.auth.is_some(),
            BackendKind::Vault => true,
        };
        let is_uncompared = situation.replaces_data && situation.find_present_source(common).is_none();
        let survivor = common.members.iter().find(|member| situation.answers_with_data(member))?;
        let without_backup = [
            "--snapshot",
            "--replace-data",
            "--skip-trial",
            "--to-time",
            "--to-revision",
            "--allow-foreign-snapshot",
            "--backup-user",
            "--backup-password-file",
            "--backup-token-file",
        ];
        let without_backup = without_backup.into_iter().fold(Repeat::default(), Repeat::and_without);
        (has_logins && is_uncompared).then(|| {
            Hazard::new(
                HazardName::OpenAccess,
                "the backup may bring back logins or rights that were revoked",
                format!(
                    "it cannot be compared with the data of {} while there is no quorum",
                    survivor.label()
                ),
                Advice::offer(
                    "First recover from that member, and then restore the backup: ",
                    without_backup,
                )
                .say(
                    ". If its files are damaged, keep clients away until you have revoked such access again.",
                ),
            )
        })
    }

    fn may_have_access_control(&self) -> bool {
        match self.target.backend {
            BackendKind::Etcd => etcd_accounts::has_authentication(self.situation) != Some(false),
            BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => true,
        }
    }

    async fn try_backup(&self, path: &Path, report: &mut TrialReport) -> Result<TrialFiles, Failure> {
        let files = self.open_files(path)?;
        match self.target.backend {
            BackendKind::Etcd => self.try_etcd(&files, report).await?,
            BackendKind::Zookeeper => self.try_zookeeper(&files, report).await?,
            BackendKind::Consul => self.try_consul(&files, report).await?,
            BackendKind::Vault => self.try_vault(&files, report).await?,
        }
        Ok(files)
    }

    /// With which the run logs in to the recovered cluster.
    fn login(&self) -> Option<&Auth> {
        self.backup_login.or(self.target.auth.as_ref())
    }

    /// A drill can run without the login of a recovery.
    fn tries_login(&self) -> bool {
        self.lab.as_ref().is_none_or(|lab| lab.has_login)
    }

    fn refuse(&self, why: &str) -> Failure {
        let path = self.situation.find_backup_path().unwrap_or(Path::new("")).display();
        Failure::refused(NothingStopped(format_err!("{path} would not serve: {why}")))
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
    /// `evidence` is a clause, and `safe_way` are sentences.
    fn doubt_backup(&mut self, evidence: String, safe_way: &str) {
        let harm = "the backup may not serve";
        self.defects.push(Hazard::new(HazardName::UnprovenBackup, harm, evidence, Advice::by_hand(safe_way)));
    }

    /// The hash of the plan has to be computed again.
    pub fn add_to(&self, plan: &mut Plan) {
        for hazard in self.defects.iter().chain(&self.hazards) {
            // To try a backup costs a cluster that is down nothing: the run can be rolled back.
            if hazard.name() == HazardName::UnprovenBackup && !plan.replaces_data() {
                plan.notes.push(describe_doubt(hazard));
            } else {
                plan.open_hazards.push(hazard.clone());
            }
        }
        match &mut plan.loss {
            Some(DataLoss::AtRisk { entries, .. }) => entries.extend_from_slice(&self.changes),
            Some(DataLoss::Lossless { .. }) | None => plan.notes.extend_from_slice(&self.changes),
        }
        plan.notes.extend_from_slice(&self.notes);
        plan.statements.extend_from_slice(&self.statements);
    }
}

/// Why a trial refuses a recovery. A drill shows the source alone, because it never stops a server.
#[derive(Debug, thiserror::Error)]
#[error("{0}. Nothing was stopped")]
pub(super) struct NothingStopped(#[source] pub(super) ErrorChain);

fn describe_doubt(hazard: &Hazard) -> String {
    format!("The backup may not serve, because {}.", hazard.record.evidence)
}

pub fn needs_backup_login(plan: &Plan) -> bool {
    plan.statements.iter().any(|statement| statement.is(&StatementKind::BackupLogin))
}

#[cfg(test)]
mod tests {

    #[test]
    fn sentences_that_journals_store_keep_their_words() {
        assert_eq!(
            crate::plan::journal::STARTED_AGAIN,
            "the quorum was lost, so the member was started again"
        );
    }
}
