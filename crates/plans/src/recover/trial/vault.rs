//! A snapshot of Vault serves only once it is unsealed, and quorate has no keys. So only a drill, which has key holders, starts a
//! server from it. A recovery compares it with the data that it replaces.

use super::changes::judge_revoked_access;
use super::server::{REQUEST_TIMEOUT, ServerSettings, TrialProgram, limit_for, undecided};
use super::{ClearTextDir, RestoredKeys, ServedBackup, Trial, TrialFiles, TrialPhase, TrialReport};
use crate::advice::Advice;
use crate::backend::vault::Vault;
use crate::error::{ErrorChain, ErrorContext, format_err};
use crate::facts::{
    CommonFacts, ConsulLogStore, ConsulStoredServer, FileFacts, KeyMatch, Role, VaultData, VaultState,
};
use crate::failure::Failure;
use crate::files::FileSource;
use crate::format::bbolt::Database;
use crate::format::consul::build_empty_log;
use crate::format::vault::{
    AUDIT_TABLES, AppliedPosition, DATABASE_FILE, StoredAccess, build_database, read_archive_access,
    read_database,
};
use crate::hazard::{Hazard, HazardName};
use crate::lab::member::MemberLocation;
use crate::lab::trial::{MEMBER_NAME, TrialEnd};
use crate::offline::describe_seal;
use crate::offline::vault::verify_archive;
use crate::private;
use crate::transport::Deadline;
use crate::value::format_count;
use std::fs::File;
use std::io::BufWriter;
use std::path::Path;

const WITH_OLD_KEYS: &str = "if you have the keys from the time of the backup, add --skip-trial";

impl Trial<'_> {
    /// Whether the cluster has other keys by now than its backup. False for a backup that needs none.
    pub(in crate::recover) async fn has_other_keys(&self, serving: &CommonFacts) -> Result<bool, ErrorChain> {
        let Some(FileFacts::Vault(files)) = self.situation.files_backup.as_ref().map(|backup| &backup.files)
        else {
            return Ok(false);
        };
        let active = serving
            .reachable_members()
            .find(|member| member.role == Role::Leader)
            .context("no active server answers")?;
        let dir = ClearTextDir::create_in(self.scratch)?;
        let present = dir.path().join("present");
        self.receive_from(active, dir.path()).await?.save_at(&present)?;
        let present = read_data(&present)?;
        Ok(files.data.as_ref().is_none_or(|backup| compare_seals(backup, &present) == KeyMatch::Other))
    }

    pub(super) async fn try_vault(
        &self,
        files: &TrialFiles,
        report: &mut TrialReport,
    ) -> Result<(), Failure> {
        let backup = read_data(files.backup.path()).map_err(|why| self.refuse(&why.to_string()))?;
        if self.lab.is_some() {
            let bytes = files.backup.path().metadata()?.len();
            let serve = async |program: &TrialProgram| self.serve_vault(files, program, &backup, bytes).await;
            return self.try_server(files, bytes, "it is undamaged", report, serve).await;
        }
        report.changes.push(format!(
            "The backup has {}. Vault revokes those that have expired, also in other systems.",
            describe_data(&backup)
        ));
        report.notes.push(
            "The backup is undamaged. Without its keys, it is not proven that it unseals (`quorate drill run restore` tries that), or \
             that it has your token. If it does not, the run stops once a server is active: log in, and resume with the new token."
                .to_owned(),
        );
        if !self.situation.replaces_data {
            return Ok(());
        }
        if self.situation.find_present_source(&self.situation.facts.common).is_none() {
            return Err(Failure::refused(super::NothingStopped(format_err!(
                "no server is active, so it is not known whether the present keys unseal the backup"
            )))
            .hint(WITH_OLD_KEYS));
        }
        let present = self
            .copy_present_data(files)
            .await
            .and_then(|present| Ok((read_data(&present.path)?, present.path)));
        let (present, path) = present.map_err(|why| {
            Failure::refused(super::NothingStopped(format_err!("the present data cannot be saved: {why}")))
                .hint(
                    "Vault ends a snapshot early if its seal service fails: see `quorate check --only seal`",
                )
        })?;
        match compare_access(files.backup.path(), &path) {
            Ok(hazards) => report.defects.extend(hazards),
            Err(why) => report.hazards.extend(self.doubt_access(&why)),
        }
        report.changes.push(format!("The cluster has {}.", describe_data(&present)));
        match compare_seals(&backup, &present) {
            KeyMatch::Same => Ok(()),
            KeyMatch::SameService => {
                report.doubt_backup(
                    "it is sealed with an earlier key of the seal service, or an earlier version of that key".to_owned(),
                    "Prove that the service still decrypts with it: `quorate drill run restore`.",
                );
                Ok(())
            }
            KeyMatch::Other => Err(self
                .refuse("its root key is not sealed like that of the cluster, as after a rekey, so the present keys may not unseal it")
                .hint(WITH_OLD_KEYS)),
        }
    }

    /// Leaves the server sealed.
    async fn serve_vault(
        &self,
        files: &TrialFiles,
        program: &TrialProgram,
        data: &VaultData,
        bytes: u64,
    ) -> Result<ServedBackup, TrialEnd> {
        let settings = ServerSettings { client_name: MEMBER_NAME, ..ServerSettings::default() };
        let mut server = self.prepare_server(files, "server", program, &settings)?;
        let keys = write_data_dir(files.backup.path(), data, server.location())
            .map_err(|error| TrialEnd::Failed(error.to_string()))?;
        self.end_phase(TrialPhase::Restore)?;
        server.start()?;
        // With a seal service, a server that does not start says nothing about the backup.
        if data.seal.as_ref().is_none_or(|seal| !seal.is_automatic()) {
            let (vault, endpoint) =
                (Vault::open(server.target.clone()).map_err(undecided)?, server.endpoint());
            let ask = async || vault.fetch_status(&endpoint, Deadline::after(REQUEST_TIMEOUT)).await;
            if server.repeat(limit_for(bytes), |_| false, &ask).await?.state != VaultState::Sealed {
                return Err(TrialEnd::Failed("the server has not found the data".to_owned()));
            }
        }
        Ok(ServedBackup { done: "waits for its keys".to_owned(), keys })
    }
}

/// As a recovery does, but without audit devices: they would write to the logs of the real cluster, or keep the server from serving.
fn write_data_dir(
    backup: &Path,
    data: &VaultData,
    location: &MemberLocation,
) -> Result<RestoredKeys, ErrorChain> {
    let (raft, path) = (location.data_dir.join("raft"), location.data_dir.join(DATABASE_FILE));
    let (id, address) = (location.name.clone(), location.host_port("cluster"));
    private::create_private_dir(&raft)?;
    let peers = serde_json::json!([{ "id": id, "address": address }]);
    private::write_private_file(&raft.join("peers.json"), peers.to_string().as_bytes())?;
    private::write_private_file(&raft.join("raft.db"), &build_empty_log(ConsulLogStore::BoltDb, data.term))?;
    let servers = vec![ConsulStoredServer { id, name: None, address, voter: true }];
    let position = AppliedPosition { term: data.term, index: data.index, servers };
    private::write_private_file(&path, b"")?;
    let mut output = BufWriter::new(File::options().write(true).open(&path)?);
    let fingerprint =
        build_database(&FileSource::open(backup)?, &data.sha256, &position, &AUDIT_TABLES, &mut output)?;
    let (restored, damages) = read_database(&Database::open(&FileSource::open(&path)?)?);
    let found = format!("{} compared; its audit devices are left out", restored.entries.total.count);
    Ok(match damages.is_empty() && restored.fingerprint == fingerprint {
        true => RestoredKeys::Same(found),
        false => RestoredKeys::Different(found),
    })
}

pub(super) fn compare_access(backup: &Path, present: &Path) -> Result<Vec<Hazard>, ErrorChain> {
    let backup = read_archive_access(&FileSource::open(backup)?)?;
    let present = read_archive_access(&FileSource::open(present)?)?;
    Ok(find_revoked_access(&backup, &present)
        .into_iter()
        .chain(find_renewed_leases(&backup, &present))
        .collect())
}

/// The values are encrypted. So an expired token looks like a revoked one, and a policy that was widened like a narrowed one.
fn find_revoked_access(backup: &StoredAccess, present: &StoredAccess) -> Option<Hazard> {
    let gone = backup.tokens.difference(&present.tokens).count();
    let tokens = (gone > 0).then(|| format!("{} revoked or expired", format_count(gone, "token")));
    let changed = backup.logins.iter().filter(|(path, sum)| present.logins.get(*path) != Some(sum)).count();
    let logins = (changed > 0).then(|| format!("{} of auth methods", format_count(changed, "record")));
    let policies = backup.policies.iter().filter(|(name, sum)| present.policies.get(*name) != Some(sum));
    let names: Vec<String> =
        tokens.into_iter().chain(logins).chain(policies.map(|(name, _)| format!("policy {name}"))).collect();
    judge_revoked_access("changed since", names.iter())
}

/// The restored Vault ends a lease at the time that the backup has for it, although its holder has been promised a later one.
fn find_renewed_leases(backup: &StoredAccess, present: &StoredAccess) -> Option<Hazard> {
    let is_renewed = |(path, sum): &(&u64, &u32)| present.leases.get(*path).is_some_and(|now| now != *sum);
    let renewed = backup.leases.iter().filter(is_renewed).count();
    (renewed > 0).then(|| {
        Hazard::new(
            HazardName::RevokedLeases,
            "Vault revokes tokens and credentials that clients still use",
            format!("the backup has an earlier end for {} that clients have renewed", format_count(renewed, "lease")),
            Advice::by_hand("Use a newer backup. Otherwise restart those clients after the run, so that they get new credentials."),
        )
    })
}

fn compare_seals(backup: &VaultData, present: &VaultData) -> KeyMatch {
    let seals = describe_seal(backup).zip(describe_seal(present));
    seals.map_or(KeyMatch::Other, |(saved, present)| saved.compare_keys(&present))
}

fn read_data(path: &Path) -> Result<VaultData, ErrorChain> {
    verify_archive(&FileSource::open(path)?)
}

fn describe_data(data: &VaultData) -> String {
    format!("{} stored entries and {}", data.entries.total.count, format_count(data.leases, "lease"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_lease_that_is_renewed_and_still_there_is_a_hazard() {
        let with = |leases: &[(u64, u32)]| StoredAccess {
            leases: leases.iter().copied().collect(),
            ..Default::default()
        };
        for (case, present, expected) in [
            ("unchanged", &[(1, 7)][..], false),
            ("ended, and another one is new", &[(2, 9)], false),
            ("renewed", &[(1, 8)], true),
        ] {
            assert_eq!(find_renewed_leases(&with(&[(1, 7)]), &with(present)).is_some(), expected, "{case}");
        }
    }

    #[test]
    fn a_deleted_or_changed_login_is_revoked_access() {
        let with = |logins: &[(u64, u32)]| StoredAccess {
            logins: logins.iter().copied().collect(),
            ..Default::default()
        };
        for (case, present, expected) in [
            ("a further user", &[(1, 7), (2, 9)][..], false),
            ("deleted", &[], true),
            ("a new password", &[(1, 8)], true),
        ] {
            assert_eq!(find_revoked_access(&with(&[(1, 7)]), &with(present)).is_some(), expected, "{case}");
        }
    }
}
