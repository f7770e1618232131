//! The trial of a Consul snapshot.

use super::changes::{describe_counts, judge_revoked_access};
use super::present::IDLE_TIMEOUT;
use super::server::{
    REQUEST_TIMEOUT, ServerSettings, TRIAL_KEY, TrialProgram, describe_unusable, limit_for, undecided,
};
use super::{RestoredKeys, ServedBackup, Trial, TrialFiles, TrialPhase, TrialReport};
use crate::advice::Advice;
use crate::backend::consul::Consul;
use crate::backend::snapshots::{SnapshotSource, Snapshots};
use crate::discovery::ConsulSetup;
use crate::error::ErrorChain;
use crate::facts::{BackendKind, ConsulSettings, ConsulSnapshot, FileFacts, Trouble, TroubleKind};
use crate::failure::Failure;
use crate::files::FileSource;
use crate::format::consul::{StoredTokens, read_archive_tokens};
use crate::hazard::{Hazard, HazardName};
use crate::lab::trial::{MEMBER_NAME, TrialEnd};
use crate::snapshot::{ConsulKeys, receive_archive};
use crate::target::{Auth, Secret, Target};
use crate::transport::Deadline;
use crate::trust;
use crate::value::format_count;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Whether the servers will know the token of the run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TokenVerdict {
    NotNeeded,
    InBackup,
    /// A leader creates its `initial_management` token again, and a secondary datacenter asks the primary one.
    FromElsewhere,
    Missing,
    Unknown,
}

/// `has_acls`: what the servers report or are started with.
fn judge_token(
    has_acls: Option<bool>,
    setups: &[&ConsulSetup],
    token: Option<&Secret>,
    stored: &StoredTokens,
) -> TokenVerdict {
    let creates = |setup: &&ConsulSetup| token.is_some() && setup.initial_token.as_ref() == token;
    match has_acls {
        Some(false) => TokenVerdict::NotNeeded,
        _ if stored.has_secret => TokenVerdict::InBackup,
        _ if setups.iter().any(|setup| setup.is_secondary) => TokenVerdict::FromElsewhere,
        _ if !setups.is_empty() && setups.iter().all(creates) => TokenVerdict::FromElsewhere,
        // It depends on which server leads.
        _ if setups.iter().any(creates) => TokenVerdict::Unknown,
        None if stored.accessors.is_empty() && token.is_none() => TokenVerdict::NotNeeded,
        // Without a token, that of the agent counts. A backup without any may be of a secondary datacenter.
        Some(true) if token.is_some() && !(setups.is_empty() && stored.accessors.is_empty()) => {
            TokenVerdict::Missing
        }
        Some(true) | None => TokenVerdict::Unknown,
    }
}

impl Trial<'_> {
    pub(super) async fn try_consul(
        &self,
        files: &TrialFiles,
        report: &mut TrialReport,
    ) -> Result<(), Failure> {
        let snapshot = match self.situation.files_backup.as_ref().map(|given| &given.files) {
            Some(FileFacts::Consul(read)) => read.snapshot.as_ref(),
            _ => None,
        };
        let snapshot = snapshot.ok_or_else(|| self.refuse("it is not a snapshot of Consul"))?;
        let token = self.find_token();
        let stored = read_tokens(files.backup.path(), token).map_err(|why| self.refuse(&why.to_string()))?;
        let setups: Vec<_> = self.list_setups().collect();
        let reported = self.list_settings().filter_map(|settings| settings.acls_enabled);
        let has_acls = reported.chain(setups.iter().map(|setup| setup.has_acls)).max();
        let verdict = match self.tries_login() {
            true => judge_token(has_acls, &setups, token, &stored),
            false => TokenVerdict::NotNeeded,
        };
        let from_file = match verdict {
            TokenVerdict::Missing => {
                return Err(self
                    .refuse("it does not contain your ACL token")
                    .hint("write a management token of that time into a file, and add --backup-token-file FILE")
                    .hint("or set your token as `acl.tokens.initial_management` on every server: a leader then creates it"));
            }
            TokenVerdict::Unknown => {
                report.doubt_backup(
                    "it contains no ACL token that was given, and the servers may have ACLs on".to_owned(),
                    "Give a management token of the backup with --backup-token-file FILE.",
                );
                "it is undamaged"
            }
            TokenVerdict::InBackup => "it is undamaged, and contains your token",
            TokenVerdict::NotNeeded | TokenVerdict::FromElsewhere => {
                "it is undamaged, and does not need to contain your token"
            }
        };
        let tries_token = verdict == TokenVerdict::InBackup && has_acls == Some(true);
        let serve =
            async |program: &TrialProgram| self.serve_consul(files, program, snapshot, tries_token).await;
        self.try_server(files, snapshot.state_bytes, from_file, report, serve).await?;
        let compared = self.compare_consul(files, &stored, report).await;
        let contents = format!(
            "{} and {}",
            format_count(snapshot.keys.count, "key"),
            format_count(stored.accessors.len(), "ACL token")
        );
        self.add_changes(compared, &contents, report);
        Ok(())
    }

    fn list_setups(&self) -> impl Iterator<Item = &ConsulSetup> {
        self.situation.sites.values().filter_map(|site| site.consul.setup.as_ref())
    }

    fn list_settings(&self) -> impl Iterator<Item = &ConsulSettings> {
        let members = self.situation.facts.native.consul().into_iter().flat_map(|consul| &consul.members);
        members.filter_map(|member| member.settings.known())
    }

    /// A policy can be limited to it.
    fn find_datacenter(&self) -> &str {
        let reported = self.list_settings().filter_map(|settings| settings.server_name.split('.').nth(1));
        reported.chain(self.list_setups().map(|setup| setup.datacenter.as_str())).next().unwrap_or("dc1")
    }

    async fn serve_consul(
        &self,
        files: &TrialFiles,
        program: &TrialProgram,
        snapshot: &ConsulSnapshot,
        tries_token: bool,
    ) -> Result<ServedBackup, TrialEnd> {
        let datacenter = self.find_datacenter();
        let (arguments, name) =
            ([format!("-datacenter={datacenter}")], format!("server.{datacenter}.consul"));
        let settings =
            ServerSettings { arguments: &arguments, client_name: MEMBER_NAME, server_names: &[&name] };
        let mut server = self.prepare_server(files, "server", program, &settings)?;
        let (consul, endpoint) = (Consul::open(server.target.clone()).map_err(undecided)?, server.endpoint());
        let write = async || {
            consul
                .open_keys(self.consent, &endpoint)?
                .put(TRIAL_KEY, b"1", Deadline::after(REQUEST_TIMEOUT))
                .await
        };
        server.start()?;
        server.repeat(limit_for(0), |_| false, &write).await.map_err(|end| match end {
            TrialEnd::Exited(why) | TrialEnd::Failed(why) => describe_unusable(&why),
            end => end,
        })?;
        let deadline = limit_for(snapshot.state_bytes);
        // Raft panics if the state cannot be loaded. An error in the answer can be the fault of the sandbox.
        let restore = async || {
            let file = trust::open_regular(files.backup.path());
            let file = file.map_err(|error| Trouble::new(TroubleKind::ServerError, error))?;
            Ok(consul.restore_snapshot(self.consent, &endpoint, file, deadline).await)
        };
        let restored = server.repeat(deadline, |_| false, &restore).await?;
        self.end_phase(TrialPhase::Restore)?;
        server.repeat(deadline, |_| false, &write).await?;
        restored
            .map_err(|trouble| TrialEnd::Failed(format!("the restore failed in the sandbox: {trouble}")))?;
        self.end_phase(TrialPhase::Serve)?;
        let saved = save_restored(&consul, &endpoint, files.dir.path(), deadline).await;
        let keys = match saved {
            Ok(path) => self.compare_restored_keys(files.backup.path(), &path),
            Err(error) => RestoredKeys::Unread(error.to_string()),
        };
        if !tries_token {
            return Ok(ServedBackup { done: "accepts a write".to_owned(), keys });
        }
        let operator = Consul::open(Target { auth: self.login().cloned(), ..server.target.clone() })
            .map_err(undecided)?;
        let save = async || {
            operator
                .open_stream(&endpoint, SnapshotSource::Cluster, deadline, REQUEST_TIMEOUT)
                .await
                .map(drop)
        };
        let is_refusal = |trouble: &Trouble| {
            matches!(trouble.kind, TroubleKind::PermissionDenied | TroubleKind::Unauthenticated)
        };
        server.repeat(deadline, is_refusal, &save).await?;
        Ok(ServedBackup { done: "accepts a write, and your token for a snapshot".to_owned(), keys })
    }

    async fn compare_consul(
        &self,
        files: &TrialFiles,
        stored: &StoredTokens,
        report: &mut TrialReport,
    ) -> Result<Vec<String>, ErrorChain> {
        let present = self.copy_present_data(files).await?;
        let keys = |path| FileSource::open(path).map(ConsulKeys);
        let mut changes = self.compare_keys(&keys(&present.path)?, &keys(files.backup.path())?)?;
        let present = read_tokens(&present.path, None)?;
        let (now, then) = (&present.accessors, &stored.accessors);
        let (added, removed) = (then.difference(now).count() as u64, now.difference(then).count() as u64);
        changes.extend(
            (added + removed > 0).then(|| format!("ACL tokens: {}.", describe_counts(added, removed, 0))),
        );
        report.defects.extend(judge_tokens(stored, &present));
        Ok(changes)
    }

    fn find_token(&self) -> Option<&Secret> {
        match self.login() {
            Some(Auth::Token { token, .. }) => Some(token),
            _ => None,
        }
    }

    pub(super) fn compare_tokens(&self, backup: &Path, present: &Path) -> Result<Option<Hazard>, ErrorChain> {
        Ok(judge_tokens(&read_tokens(backup, self.find_token())?, &read_tokens(present, None)?))
    }
}

/// Consul keeps its state in memory, so only a new snapshot shows it.
async fn save_restored(
    consul: &Consul,
    endpoint: &str,
    dir: &Path,
    deadline: Deadline,
) -> Result<PathBuf, ErrorChain> {
    let mut stream = consul.open_stream(endpoint, SnapshotSource::Cluster, deadline, IDLE_TIMEOUT).await?;
    let path = dir.join("restored");
    receive_archive(BackendKind::Consul, stream.as_mut(), dir, &mut |_, _| {}).await?.save_at(&path)?;
    Ok(path)
}

fn judge_tokens(backup: &StoredTokens, present: &StoredTokens) -> Option<Hazard> {
    if backup.accessors.is_empty() && !present.accessors.is_empty() {
        return Some(Hazard::new(
            HazardName::OpenAccess,
            "any client may be able to get a management token with `consul acl bootstrap`",
            "the cluster has ACL tokens, and the backup has none",
            Advice::by_hand("Use a backup from after the ACLs were bootstrapped."),
        ));
    }
    // A wiped cluster has no token of the backup, although none was revoked.
    if backup.accessors.is_disjoint(&present.accessors) {
        return None;
    }
    let none = BTreeSet::new();
    let regained =
        backup.grants.iter().filter(|(name, old)| !old.is_subset(present.grants.get(*name).unwrap_or(&none)));
    judge_revoked_access("tokens", regained.map(|(name, _)| name))
}

fn read_tokens(path: &Path, wanted: Option<&Secret>) -> Result<StoredTokens, ErrorChain> {
    Ok(read_archive_tokens(&FileSource::open(path)?, wanted.map(Secret::expose))?)
}

#[cfg(test)]
mod tests {
    use super::TokenVerdict::*;
    use super::*;

    #[test]
    fn a_token_is_missing_only_if_nothing_else_can_supply_it() {
        let token = Secret::new("today");
        let stored = |accessors: &[&str], has_secret| StoredTokens {
            accessors: accessors.iter().map(|id| (*id).to_owned()).collect(),
            has_secret,
            ..StoredTokens::default()
        };
        let plain = ConsulSetup::default();
        let initial = ConsulSetup { initial_token: Some(token.clone()), ..ConsulSetup::default() };
        let secondary = ConsulSetup { is_secondary: true, ..ConsulSetup::default() };
        let (other, empty) = (stored(&["a"], false), stored(&[], false));
        let judge =
            |has_acls, setups: &[&ConsulSetup], stored| judge_token(has_acls, setups, Some(&token), stored);
        let own = stored(&["a"], true);
        assert_eq!(judge(Some(true), &[&plain], &own), InBackup);
        assert_eq!([judge(Some(true), &[&plain], &empty), judge(Some(true), &[], &other)], [Missing; 2]);
        assert_eq!(
            [judge(Some(true), &[&initial], &other), judge(Some(true), &[&secondary], &empty)],
            [FromElsewhere; 2]
        );
        assert_eq!(judge(Some(true), &[&initial, &plain], &other), Unknown);
        assert_eq!([judge(None, &[], &other), judge(Some(true), &[], &empty)], [Unknown; 2]);
        assert_eq!([judge(Some(false), &[], &other), judge_token(None, &[], None, &empty)], [NotNeeded; 2]);
    }
}
