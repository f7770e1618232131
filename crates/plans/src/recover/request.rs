//! What an operator asks of a recovery, and which options do not go together. Pure.

use super::planning::OperatorInput;
use super::situation::Replacement;
use crate::facts::BackendKind;
use crate::failure::Failure;
use crate::hazard::HazardName;
use crate::target::Target;
use std::path::Path;
use std::time::Duration;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PlanPurpose {
    /// The operator may be asked about members that cannot be seen.
    Interactive,
    Unattended,
    Preview,
    Scripts,
}

/// The options of `recover plan` and `recover run`.
#[derive(Debug, Clone, Copy)]
pub struct RecoveryRequest<'a> {
    pub purpose: PlanPurpose,
    pub assume_dead: &'a [String],
    /// The hazards that options accept.
    pub accepted: &'a [HazardName],
    /// Whether `--replace` is given. Its machines are asked only once the options are valid.
    pub has_replacements: bool,
    pub snapshot: Option<&'a Path>,
    /// Whether a moment of a repository is given.
    pub has_moment: bool,
    pub has_backup_login: bool,
    pub ignores_repository: bool,
    pub replaces_data: bool,
    pub alone: bool,
    pub restart_survivor: Option<bool>,
    pub host_timeout: Duration,
}

impl<'a> RecoveryRequest<'a> {
    /// Refuses options that the recovery of this cluster does not have.
    pub fn check(&self, target: &Target) -> Result<(), Failure> {
        let for_scripts = self.purpose == PlanPurpose::Scripts;
        let only_on_hosts = [
            ("--replace", self.has_replacements),
            ("--alone", self.alone),
            ("--restart-survivor", self.restart_survivor.is_some()),
            ("-o script", for_scripts),
        ];
        if let Some((option, _)) =
            only_on_hosts.iter().find(|(_, is_given)| *is_given && target.containers.is_some())
        {
            return Err(Failure::usage(format!("{option} is not supported for pods and containers"))
                .hint("leave it out"));
        }
        self.check_system(target.backend)?;
        if for_scripts && self.replaces_data {
            return Err(Failure::usage("--replace-data is not supported for scripts")
                .hint("use `quorate recover run`"));
        }
        if for_scripts && self.has_backup_login {
            return Err(Failure::usage("a script has only one login")
                .hint("give that of the backup as the usual login"));
        }
        Ok(())
    }

    fn check_system(&self, backend: BackendKind) -> Result<(), Failure> {
        match backend {
            BackendKind::Etcd if self.alone => Err(Failure::usage("--alone is not supported for etcd")
                .hint("its recovery always begins with one member, and leaves out members without a `host`")),
            BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Vault
                if self.restart_survivor.is_some() =>
            {
                Err(Failure::usage("--restart-survivor is only for Consul")
                    .hint("leave it out: fencing tokens of this system grow without it"))
            }
            BackendKind::Etcd | BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => Ok(()),
        }
    }

    /// Builds the operator's input without a backup.
    pub(super) fn to_input(self, dead: &'a [String], replacements: &'a [Replacement]) -> OperatorInput<'a> {
        OperatorInput {
            dead,
            snapshot: None,
            compacted: None,
            allow_foreign_snapshot: self.accepted.contains(&HazardName::ForeignBackup),
            replaces_data: self.replaces_data,
            ignores_backups: self.ignores_repository,
            replacements,
            alone: self.alone,
            restart_survivor: self.restart_survivor,
            is_preview: self.purpose == PlanPurpose::Preview,
            for_scripts: self.purpose == PlanPurpose::Scripts,
            host_timeout: Some(self.host_timeout),
        }
    }
}
