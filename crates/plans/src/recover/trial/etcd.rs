//! The trial of an etcd snapshot.

use super::etcd_accounts::{
    EtcdLogin, compare_accounts, find_revoked_users, has_authentication, judge_login, judge_switch,
    logs_in_without_root,
};
use super::etcd_quota::{find_quota, fits};
use super::server::{REQUEST_TIMEOUT, ServerSettings, TRIAL_KEY, TrialProgram, limit_for, undecided};
use super::{ServedBackup, Trial, TrialFiles, TrialPhase, TrialReport};
use crate::backend::etcd::{Etcd, EtcdError};
use crate::error::ErrorChain;
use crate::facts::{EtcdDatabase, Quota, Trouble, TroubleKind};
use crate::failure::Failure;
use crate::files::FileSource;
use crate::format::bbolt::Database;
use crate::format::etcd::{Accounts, read_accounts};
use crate::hazard::Hazard;
use crate::lab::trial::{MEMBER_NAME, TrialEnd, TrialServer};
use crate::plan::{RestoredMember, restore_command};
use crate::site::gather::restore_tool_names;
use crate::snapshot::EtcdKeys;
use crate::target::{Auth, Target};
use crate::transport::Deadline;
use crate::transport::tls::TlsMaterial;
use crate::trust;
use crate::value::{format_bytes, format_count};
use std::path::Path;
use std::process::Stdio;

/// etcd turns authentication on only if this user has the role root. The server of a trial accepts a certificate with its name.
const ROOT_USER: &str = "root";

impl Trial<'_> {
    pub(super) async fn try_etcd(&self, files: &TrialFiles, report: &mut TrialReport) -> Result<(), Failure> {
        let database = self.situation.etcd.backup.as_ref().and_then(|given| given.copy.database.as_ref());
        let database = database.ok_or_else(|| self.refuse("it has no database"))?;
        let path = files.backup.path();
        let accounts = read_file_accounts(path).map_err(|why| self.refuse(&why.to_string()))?;
        self.check_usual_login(&accounts)?;
        let client_name = self.read_client_name();
        let login = match (self.login(), &client_name) {
            _ if !self.tries_login() => EtcdLogin::Certificate(ROOT_USER),
            (Some(Auth::Password { user, password, .. }), _) => EtcdLogin::Password(user, password),
            (_, Some(name)) => EtcdLogin::Certificate(name),
            (_, None) => EtcdLogin::Missing,
        };
        let logs_in = judge_login(&accounts, login).map_err(|why| self.refuse_login(&why.to_string()))?;
        if self.tries_login() && accounts.is_enabled && matches!(login, EtcdLogin::Certificate(_)) {
            self.check_certificate_login(report)?;
        }
        let has_room = self.check_quota(path, database, report)?;
        let tried = match &report.compacted {
            Some(compacted) => (compacted.copy.path(), compacted.files.size_bytes),
            None => (path, database.file_bytes),
        };
        let (path, bytes) = (tried.0.to_owned(), tried.1);
        let client_name = client_name.as_deref().filter(|name| self.tries_login() && !name.is_empty());
        let serve = async |program: &TrialProgram| {
            self.serve_etcd(files, program, &path, bytes, client_name.unwrap_or(ROOT_USER)).await
        };
        self.try_server(files, bytes, &format!("{has_room}, and {logs_in}"), report, serve).await?;
        self.describe_etcd_changes(files, database, &accounts, report).await;
        Ok(())
    }

    fn read_client_name(&self) -> Option<String> {
        let material = TlsMaterial::load(&self.target.tls).ok()?;
        let (_, certificate) = x509_parser::parse_x509_certificate(material.client_certificate()?).ok()?;
        // Go takes the last one.
        let name = certificate.subject().iter_common_name().last().and_then(|name| name.as_str().ok());
        Some(name.unwrap_or_default().to_owned())
    }

    /// The run sends the login of the backup only where the usual one is rejected.
    fn check_usual_login(&self, accounts: &Accounts) -> Result<(), Failure> {
        match &self.target.auth {
            Some(Auth::Password { user, password, .. }) if logs_in_without_root(accounts, user, password) => {
                let why = format!("its user `{user}` lacks the role root, which a recovery needs");
                Err(self.refuse(&why).hint(
                    "log in as root: --user root --password-file FILE (if its password has changed since the backup, also \
                     --backup-password-file FILE)",
                ))
            }
            _ => Ok(()),
        }
    }

    /// The server of the trial always has `--client-cert-auth`, so it does not prove this.
    fn check_certificate_login(&self, report: &mut TrialReport) -> Result<(), Failure> {
        let sites = &self.situation.sites;
        if let Some((name, _)) = sites.iter().find(|(_, site)| site.etcd.client_cert_auth == Some(false)) {
            return Err(self.refuse_login(&format!(
                "it has authentication on, and {name} lacks --client-cert-auth, so a certificate is not a login there"
            )));
        }
        if sites.values().any(|site| site.etcd.client_cert_auth.is_none()) {
            report.notes.push(
                "It is not known whether every member has --client-cert-auth. Without it, the run needs --user and --password-file.".to_owned(),
            );
        }
        Ok(())
    }

    fn refuse_login(&self, why: &str) -> Failure {
        let hint = match (&self.target.auth, self.backup_login) {
            (_, Some(_)) => {
                "correct --backup-password-file or --backup-user: they are those of root at the time of the backup"
            }
            (Some(_), None) => {
                "write the password of that time into a file, and add --backup-password-file FILE (for another user, also \
                 --backup-user NAME)"
            }
            (None, None) => "give a user of the backup with the role root: --user root --password-file FILE",
        };
        self.refuse(why).hint(hint)
    }

    async fn serve_etcd(
        &self,
        files: &TrialFiles,
        program: &TrialProgram,
        path: &Path,
        bytes: u64,
        client_name: &str,
    ) -> Result<ServedBackup, TrialEnd> {
        // Above it, the plan makes room before it writes.
        let quota = match find_quota(self.situation) {
            Some(Quota::Bytes(quota)) if fits(bytes, quota) => Some(quota),
            Some(_) | None => None,
        };
        let arguments = [
            format!("--quota-backend-bytes={}", quota.map_or(-1, u64::cast_signed)),
            "--heartbeat-interval=10".to_owned(),
            "--election-timeout=100".to_owned(),
        ];
        let settings = ServerSettings { arguments: &arguments, client_name, ..ServerSettings::default() };
        let mut server = self.prepare_server(files, "server", program, &settings)?;
        let deadline = limit_for(bytes);
        restore_snapshot(program, path, &server, deadline).await?;
        self.end_phase(TrialPhase::Restore)?;
        let written = self.write_to_etcd(&mut server, deadline).await;
        self.confirm_exit(written, async || {
            self.write_to_etcd(&mut self.prepare_server(files, "empty", program, &settings)?, limit_for(0))
                .await
        })
        .await?;
        self.end_phase(TrialPhase::Serve)?;
        let restored = server.data_dir().join("member/snap/db");
        let keys = server.while_paused(|| self.compare_restored_keys(files.backup.path(), &restored))?;
        let login = if self.tries_login() { "with your login" } else { "of root" };
        let quota = quota.map(|quota| format!(" and the quota of {}", format_bytes(quota)));
        Ok(ServedBackup { done: format!("accepts a write {login}{}", quota.unwrap_or_default()), keys })
    }

    /// Starts the server. Like the run, it first disarms the alarms of the backup.
    async fn write_to_etcd(&self, server: &mut TrialServer<'_>, deadline: Deadline) -> Result<(), TrialEnd> {
        let etcd =
            Etcd::open(Target { auth: self.login().cloned(), ..server.target.clone() }).map_err(undecided)?;
        let endpoint = server.endpoint();
        let databases = self.situation.etcd.backup.iter().filter_map(|given| given.copy.database.as_ref());
        let alarms: Vec<_> = databases.flat_map(|database| &database.alarms).collect();
        server.start()?;
        let write = async || {
            let deadline = Deadline::after(REQUEST_TIMEOUT);
            for alarm in &alarms {
                etcd.disarm_alarms(self.consent, &endpoint, &alarm.member, deadline).await?;
            }
            etcd.verify_write(self.consent, &endpoint, TRIAL_KEY, "1", deadline).await.map(drop)
        };
        server.repeat(deadline, is_final, &write).await
    }

    async fn describe_etcd_changes(
        &self,
        files: &TrialFiles,
        database: &EtcdDatabase,
        accounts: &Accounts,
        report: &mut TrialReport,
    ) {
        let mut is_on_now = has_authentication(self.situation);
        let compared = self.copy_present_data(files).await.and_then(|present| {
            let keys = |path| FileSource::open(path).map(EtcdKeys);
            let changes = self.compare_keys(&keys(&present.path)?, &keys(files.backup.path())?);
            let present = read_file_accounts(&present.path)?.with_hashes_of(accounts);
            is_on_now = Some(present.is_enabled);
            report.defects.extend(find_revoked_users(&present, accounts, self.name_backup_user()));
            Ok([changes?, compare_accounts(&present, accounts)].concat())
        });
        report.defects.extend(judge_switch(is_on_now, self.situation.account.is_some(), accounts.is_enabled));
        let contents = format!(
            "{}, {} and {}, with authentication {}",
            format_count(database.keys, "key"),
            format_count(database.leases, "lease"),
            format_count(accounts.users.len(), "user"),
            if accounts.is_enabled { "on" } else { "off" }
        );
        self.add_changes(compared, &contents, report);
    }

    fn name_backup_user(&self) -> Option<&str> {
        match self.backup_login {
            Some(Auth::Password { user, .. }) => Some(user),
            _ => None,
        }
    }

    pub(super) fn compare_users(&self, backup: &Path, present: &Path) -> Result<Option<Hazard>, ErrorChain> {
        let backup = read_file_accounts(backup)?;
        let present = read_file_accounts(present)?.with_hashes_of(&backup);
        Ok(find_revoked_users(&present, &backup, self.name_backup_user()))
    }
}

fn read_file_accounts(path: &Path) -> Result<Accounts, ErrorChain> {
    let source = FileSource::open(path)?;
    Ok(Database::open(&source).and_then(|database| read_accounts(&database))?)
}

/// Judges by etcd's own error texts: a login that times out is `Unauthenticated` too.
fn is_final(trouble: &Trouble) -> bool {
    trouble.kind == TroubleKind::PermissionDenied
        || EtcdError::AuthFailed.is_cause_of(trouble)
        || EtcdError::NoSpace.is_cause_of(trouble)
}

/// A failure may be that of this machine.
async fn restore_snapshot(
    program: &TrialProgram,
    path: &Path,
    server: &TrialServer<'_>,
    deadline: Deadline,
) -> Result<(), TrialEnd> {
    let names = restore_tool_names(&program.version);
    let beside = names.iter().map(|name| program.path.with_file_name(name));
    let tool = beside.chain(program.tool.clone()).find(|tool| tool.is_file());
    let tool =
        tool.ok_or_else(|| undecided(format!("{} is not next to {}", names[0], program.path.display())))?;
    if trust::find_foreign_writer(&tool)?.is_some() {
        return Err(undecided(format!("another user can change {}", tool.display())));
    }
    let peer_url = server.find_argument("--initial-advertise-peer-urls=").unwrap_or_default();
    let member = RestoredMember { name: &server.location().name, peer_url, token: MEMBER_NAME };
    // The tool of 3.4 refuses a directory that exists.
    std::fs::remove_dir(server.data_dir())?;
    let argv = restore_command(&tool, path, member, server.data_dir());
    let mut command = trust::async_command(&tool);
    // The digest was verified with the file, and a copied database has none.
    command
        .args(&argv[1..])
        .arg("--skip-hash-check=true")
        .env_clear()
        .stdin(Stdio::null())
        .kill_on_drop(true);
    let output =
        deadline.run(command.output()).await.ok_or_else(|| undecided("the restore took too long"))??;
    let messages = crate::quote::secrets::hide_secrets(&String::from_utf8_lossy(&output.stderr));
    match output.status.success() {
        true => Ok(()),
        false => Err(TrialEnd::Failed(format!(
            "{} failed: {}",
            tool.display(),
            messages.trim().lines().last().unwrap_or("no message")
        ))),
    }
}
