//! What the stored entries of a snapshot or a database add up to.

use crate::facts::{Landmark, Landmarks, LogPosition, LogTrail, SampleLimits, StoredSeal, VaultData};
use crate::format::prefixes::{KeyChange, PrefixTally};
use crate::format::sha256::Sha256;

/// The key that quorate writes in the cubbyhole of its token. Stored paths do not name their engine, so the suffix tells it from a secret.
pub const PROBE_KEY: &str = "quorate.probe-7c1e9f42b6d0";
pub(super) const KEYRING: &str = "core/keyring";
/// The certificates by which the servers know each other. A server that is unsealed without them makes new ones, as after a
/// migration of storage (`startRaftBackend` in vault/raft.go).
pub(super) const RAFT_KEYS: &str = "core/raft/tls";
const SEAL_CONFIG: &str = "core/seal-config";
/// Encrypted by the seal.
const ROOT_KEY: &str = "core/hsm/barrier-unseal-keys";
/// With a Shamir seal, the unseal key, encrypted with the keyring.
const UNSEAL_KEY: &str = "core/shamir-kek";
/// OpenBao's name for `core/master`.
const OPENBAO_ROOT_KEY: &str = "core/root-key";
/// It is made when a cluster first serves, and never written again.
const WRAPPING_KEY: &str = "core/wrapping/jwtkey";
pub(super) const LEASES: &str = "sys/expire/id/";
const MAX_SEAL_NAME_BYTES: usize = 32;

/// What an active server writes without a client: its lock and address, the certificate of Raft, counters, and the keyring with
/// its count of encryptions. A rotation of the keyring also writes `core/upgrade/`, and a rekey `core/seal-config`.
const HOUSEKEEPING: [&str; 14] = [
    "core/lock",
    "core/leader/",
    RAFT_KEYS,
    "core/raft/autopilot/state",
    "core/keyring",
    "core/master",
    OPENBAO_ROOT_KEY,
    "core/versions/",
    "core/seal-gen-info",
    "core/cluster/feature-flags",
    "sys/counters/",
    // Vault 2 writes its usage figures every ten minutes. Their settings are beside these.
    "sys/billing/local/",
    "sys/billing/replicated/",
    // Failed logins, which a server forgets by itself every 15 minutes.
    "core/login/lockedUsers/",
];

/// What Vault encrypts again after a rotation of the key of its seal service. A rekey also writes the settings of the keys.
pub(super) const RESEALED: [&str; 2] = [ROOT_KEY, "core/recovery-key"];

/// The tables of audit devices. A server without them has no such device.
pub const AUDIT_TABLES: [&str; 2] = ["core/audit", "core/local-audit"];

/// Also true for the probe of quorate.
pub fn is_housekeeping(path: &str) -> bool {
    let is_listed = |listed: &&str| path == *listed || listed.ends_with('/') && path.starts_with(listed);
    // An auth method makes its salt when it first needs it: AppRole in its first periodic clean-up. A client's use writes more.
    let is_salt = path
        .strip_prefix("auth/")
        .and_then(|path| path.split_once('/'))
        .is_some_and(|(_, name)| name == "salt");
    HOUSEKEEPING.iter().any(is_listed) || is_salt || path.rsplit('/').next() == Some(PROBE_KEY)
}

/// Further parts of a path can be the name of a secret, except for the directories of a PKI engine.
pub(super) fn shorten_path(path: &str) -> &str {
    let Some((at, _)) = path.match_indices('/').nth(1) else { return path };
    let kept = ["certs/", "revoked/"].iter().find(|directory| path[at + 1..].starts_with(**directory));
    &path[..=at + kept.map_or(0, |directory| directory.len())]
}

#[derive(Default)]
pub(super) struct EntryTally {
    data: VaultData,
    prefixes: PrefixTally,
    fingerprint: Sha256,
    has_keyring: bool,
    /// Two states with the same origin are known to be of one cluster.
    origin: Option<u32>,
}

impl EntryTally {
    pub(super) fn add_entry(&mut self, path: &[u8], value: &[u8]) {
        let path = &*String::from_utf8_lossy(path);
        self.prefixes.add_key(
            shorten_path(path).as_bytes(),
            (path.len() + value.len()) as u64,
            KeyChange::Other,
        );
        self.data.leases += u64::from(path.starts_with(LEASES));
        if !is_housekeeping(path) {
            self.fingerprint.update(path);
            self.fingerprint.update(crc32c::crc32c(value).to_be_bytes());
        }
        match path {
            KEYRING => self.has_keyring = true,
            SEAL_CONFIG => self.data.seal = parse_seal(value),
            ROOT_KEY => self.data.root_key_hash = Some(Sha256::digest(value)),
            UNSEAL_KEY => self.data.unseal_key_hash = Some(Sha256::digest(value)),
            OPENBAO_ROOT_KEY => self.data.is_of_openbao = true,
            WRAPPING_KEY => self.origin = Some(crc32c::crc32c(value)),
            _ => {}
        }
    }

    pub(super) fn into_data(self, term: u64, index: u64) -> VaultData {
        let needed = [(KEYRING, self.has_keyring), (SEAL_CONFIG, self.data.seal.is_some())];
        let mark = |hash: u32| Landmark {
            created: 1,
            modified: 1,
            tag: hash | Landmark::UNIQUE,
            ..Landmark::default()
        };
        VaultData {
            index,
            term,
            entries: self.prefixes.finish(),
            missing: needed
                .iter()
                .filter(|(_, is_there)| !is_there)
                .map(|(path, _)| (*path).to_owned())
                .collect(),
            fingerprint: self.fingerprint.finalize(),
            // An entry does not tell when it was written, so no other one is a landmark.
            landmarks: Landmarks {
                position: index,
                limits: SampleLimits::ALL,
                marks: self.origin.map(mark).into_iter().collect(),
                has_other_data: self.has_keyring,
                trail: LogTrail::from_snapshot(LogPosition { term, index }),
                ..Landmarks::default()
            },
            ..self.data
        }
    }
}

fn parse_seal(value: &[u8]) -> Option<StoredSeal> {
    #[derive(serde::Deserialize)]
    struct SealConfig {
        #[serde(default)]
        r#type: String,
        secret_shares: u64,
        secret_threshold: u64,
    }
    let stored: SealConfig = serde_json::from_slice(value).ok()?;
    let kind = if stored.r#type.is_empty() { "shamir".to_owned() } else { stored.r#type };
    (kind.len() <= MAX_SEAL_NAME_BYTES).then_some(StoredSeal {
        kind,
        shares: stored.secret_shares,
        threshold: stored.secret_threshold,
    })
}
