//! Whether the present keys of Vault still open its newest backup.

use crate::backend::open_backend;
use crate::backend::snapshots::SnapshotSource;
use crate::facts::{
    BackendKind, Backups, Facts, KeyMatch, Observed, SnapshotSeal, StoredSeal, VaultSeal, VaultState,
};
use crate::failure::Failure;
use crate::files::FileSource;
use crate::offline::verify_archive;
use crate::repository::is_bucket;
use crate::snapshot::{ClearTextDir, receive_archive};
use crate::target::Target;
use crate::transport::Deadline;
use std::time::Duration;

/// With auto-unseal, a server reports the numbers of its recovery keys, which open no backup.
fn has_other_settings(saved: &StoredSeal, present: &VaultSeal) -> bool {
    saved.is_automatic() != present.is_automatic
        || !present.is_automatic && (saved.shares, saved.threshold) != (present.shares, present.threshold)
}

/// Finds a migration of the seal, and a rekey that has changed the number of keys. A standby can still report the old numbers.
pub(super) fn compare_seal_settings(facts: &mut Facts) {
    let mut servers = facts.native.vault().into_iter().flat_map(|vault| &vault.servers);
    if let Some(active) = servers.find(|server| server.state == VaultState::Active)
        && let Some(Observed::Known(backups)) = &mut facts.common.backups
        && backups.seal.as_ref().is_some_and(|saved| has_other_settings(&saved.settings, &active.seal))
    {
        backups.is_rekeyed = Some(Observed::Known(true));
    }
}

/// Finds every rekey. Only a snapshot shows the root key of the cluster, so this is for `--deep`.
pub async fn compare_root_keys(target: &Target, facts: &mut Facts, timeout: Duration) {
    let mut servers = facts.native.vault().into_iter().flat_map(|vault| &vault.servers);
    let Some(active) = servers.find(|server| server.state == VaultState::Active) else { return };
    let Some(Observed::Known(backups)) = &mut facts.common.backups else { return };
    if backups.newest.is_none() || backups.is_rekeyed.is_some() {
        return;
    }
    backups.is_rekeyed = match backups.seal.clone().or_else(|| read_seal(target, backups)) {
        Some(saved) if has_other_settings(&saved.settings, &active.seal) => Some(Observed::Known(true)),
        // After a rotation, the seal service encrypts the root key again, and keeps its older keys.
        _ if active.seal.is_automatic => None,
        None => Some(Observed::unknown("its manifest does not record its seal")),
        Some(saved) => Some(match fetch_seal(target, &active.endpoint, timeout).await {
            Ok(present) if present.root_key_sha256.is_none() => Observed::unknown("Vault stores no root key"),
            Ok(present) => Observed::Known(saved.compare_keys(&present) == KeyMatch::Other),
            Err(failure) => Observed::unknown(failure.to_string()),
        }),
    };
}

/// `None` unless the newest backup is a plain snapshot in a directory.
fn read_seal(target: &Target, backups: &Backups) -> Option<SnapshotSeal> {
    let dir = target.snapshots.as_deref().filter(|place| !is_bucket(place))?;
    let file = FileSource::open(&dir.join(&backups.newest.as_ref()?.file)).ok()?;
    verify_archive(BackendKind::Vault, &file).ok()?.0.seal
}

async fn fetch_seal(target: &Target, endpoint: &str, timeout: Duration) -> Result<SnapshotSeal, Failure> {
    let fail = |why: &dyn std::fmt::Display| Failure::failed(format!("no snapshot of {endpoint}: {why}"));
    let backend = open_backend(target)?;
    let api = backend.snapshots().ok_or_else(|| fail(&"this system has none"))?;
    let opened = api.open_stream(endpoint, SnapshotSource::Cluster, Deadline::after(timeout), timeout).await;
    let mut stream = opened.map_err(|trouble| fail(&trouble))?;
    let scratch = ClearTextDir::create_in(&std::env::temp_dir())?;
    let received = receive_archive(target.backend, stream.as_mut(), scratch.path(), &mut |_, _| {}).await;
    received.map_err(|error| fail(&error))?.content.seal.ok_or_else(|| fail(&"it has no seal"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_numbers_of_unseal_keys_count_and_those_of_recovery_keys_do_not() {
        let differs = |kind: &str, is_automatic, shares| {
            let saved = StoredSeal { kind: kind.into(), shares: 1, threshold: 1 };
            has_other_settings(
                &saved,
                &VaultSeal { is_automatic, shares, threshold: 1, ..VaultSeal::default() },
            )
        };
        assert!(!differs("shamir", false, 1) && !differs("transit", true, 5));
        assert!(differs("shamir", false, 5) && differs("shamir", true, 1) && differs("transit", false, 1));
    }
}
