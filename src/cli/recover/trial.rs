//! The trial of a backup before a recovery, the findings about its file, and the login that its data needs.

use super::PlanningArgs;
use super::fetched::{find_copies_dir, has_unfinished_run};
use crate::checks::{self, Selection};
use crate::cli::settings::{load_config, read_secret, token_auth};
use crate::cli::{Context, block_on};
use crate::consent::{Consent, ConsentRequest};
use crate::facts::{BackendKind, Facts};
use crate::failure::Failure;
use crate::finding::{Severity, Status};
use crate::input::InputPurpose;
use crate::lab::servers::ServerSearch;
use crate::private;
use crate::profile::Login;
use crate::recover::situation::Situation;
use crate::recover::trial::{Trial, TrialReport};
use crate::target::{Auth, Target};
use clap::Args;
use std::path::PathBuf;

/// The login for the data of a backup, where the cluster has got another one since.
#[derive(Debug, Clone, Default, Args)]
pub(super) struct BackupLoginArgs {
    /// etcd: file with the password at the time of the backup
    ///
    /// Needed if it was changed since. The usual login is for the cluster as it is now.
    #[arg(long, value_name = "FILE", hide_short_help = true)]
    backup_password_file: Option<PathBuf>,
    /// etcd: the user of --backup-password-file [default: that of the usual login]
    #[arg(long, value_name = "NAME", requires = "backup_password_file", hide_short_help = true)]
    backup_user: Option<String>,
    /// Consul, Vault: file with a token from the time of the backup
    ///
    /// Needed if the backup does not contain the usual token, which is for the cluster as it is now.
    #[arg(long, value_name = "FILE", conflicts_with = "backup_password_file", hide_short_help = true)]
    backup_token_file: Option<PathBuf>,
}

impl BackupLoginArgs {
    pub(super) fn read_login(&self, target: &Target) -> Result<Option<Auth>, Failure> {
        let profile = target.backend.profile();
        let has_passwords = match target.backend {
            // A restore brings back the passwords of its time.
            BackendKind::Etcd => true,
            BackendKind::Zookeeper | BackendKind::Consul | BackendKind::Vault => false,
        };
        match (&self.backup_password_file, &self.backup_token_file, &target.auth) {
            (None, None, ..) => Ok(None),
            (Some(file), _, Some(Auth::Password { user, .. })) if has_passwords => Ok(Some(Auth::Password {
                user: self.backup_user.as_ref().unwrap_or(user).clone(),
                password: read_secret(file, InputPurpose::Password)?,
                file: Some(file.clone()),
            })),
            (Some(_), _, _) if has_passwords => Err(Failure::usage(
                "--backup-password-file is for a second password, but no first one was given",
            )
            .hint("use --user and --password-file")),
            (None, Some(file), _) if profile.client.login == Login::Token => token_auth(file).map(Some),
            (Some(_), ..) => {
                Err(Failure::usage("--backup-password-file is only for etcd").hint("leave it out"))
            }
            (None, Some(_), ..) => {
                Err(Failure::usage("--backup-token-file is only for Consul and Vault").hint("leave it out"))
            }
        }
    }
}

pub(super) fn try_backup(
    situation: &Situation,
    target: &Target,
    backup_login: Option<&Auth>,
    args: &PlanningArgs,
    context: &Context,
) -> Result<TrialReport, Failure> {
    let Some(files) = situation.describe_backup() else { return Ok(TrialReport::default()) };
    if context.stderr_terminal && !args.skip_trial {
        context.notify("trying the backup");
    }
    // A trial changes only its own server.
    let consent = Consent::obtain(ConsentRequest { what: "", word: "", yes: true }, |_| Ok(None))?;
    let trial = Trial {
        situation,
        target,
        backup_login,
        is_skipped: args.skip_trial,
        search: ServerSearch { env: &context.env, cwd: &context.cwd },
        quorate: &std::env::current_exe()?,
        scratch: &create_trial_dir(target, context)?,
        consent: &consent,
        lab: None,
    };
    let mut report = block_on(trial.run())??;
    let config = load_config(context)?;
    let facts = Facts::from_files(&files, context.now());
    let findings = checks::evaluate_file_checks(
        &files,
        &facts,
        config.find_policy(&target.name),
        &config.waivers,
        &Selection::default(),
    );
    let problems =
        findings.iter().filter(|one| one.status == Status::Fail && one.severity > Some(Severity::Info));
    report.notes.extend(
        problems.map(|one| format!("Finding about the backup ({}): {}", one.check.slug, one.summary)),
    );
    Ok(report)
}

/// A compacted copy stays there until its run has ended.
pub(in crate::cli) fn create_trial_dir(target: &Target, context: &Context) -> Result<PathBuf, Failure> {
    let dir = find_copies_dir(target, context).filter(|_| !has_unfinished_run(target, context));
    dir.iter().try_for_each(|dir| private::create_private_dir(dir))?;
    Ok(dir.unwrap_or_else(std::env::temp_dir))
}
