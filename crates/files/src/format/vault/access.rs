//! The tokens, policies, logins and leases of a snapshot, as far as their paths show them.

use super::entries::LEASES;
use super::snapshot::read_records;
use crate::format::raft::archive::read_state_file;
use crate::format::source::{Damage, Source};
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

const TOKENS: &[u8] = b"sys/token/id/";
const POLICIES: &[u8] = b"sys/policy/";
/// Users, roles and secret ids of all auth methods, below the id of each mount.
const AUTH_METHODS: &[u8] = b"auth/";
/// Vault writes them itself, and nobody can change them.
const FIXED_POLICIES: [&[u8]; 2] = [b"response-wrapping", b"control-group"];

#[derive(Debug, Default)]
pub struct StoredAccess {
    /// Salted hashes, which do not log in.
    pub tokens: BTreeSet<Vec<u8>>,
    /// By name, a checksum of the encrypted policy. Writing the same rules again changes it too.
    pub policies: BTreeMap<String, u32>,
    /// The checksums of the entries of auth methods, by a checksum of their path.
    pub logins: BTreeMap<u64, u32>,
    /// The checksums of the leases. A renewal writes its lease again.
    pub leases: BTreeMap<u64, u32>,
}

pub fn read_archive_access(source: &dyn Source) -> Result<StoredAccess, Damage> {
    read_state_file(source, |input| {
        let mut access = StoredAccess::default();
        read_records(input, &mut |entry| {
            access.tokens.extend(entry.key.strip_prefix(TOKENS).map(<[u8]>::to_vec));
            if let Some(name) = entry.key.strip_prefix(POLICIES).filter(|name| !FIXED_POLICIES.contains(name))
            {
                access
                    .policies
                    .insert(String::from_utf8_lossy(name).into_owned(), crc32c::crc32c(&entry.value));
            }
            if entry.key.starts_with(AUTH_METHODS) {
                access.logins.insert(hash_path(&entry.key), crc32c::crc32c(&entry.value));
            } else if entry.key.starts_with(LEASES.as_bytes()) {
                access.leases.insert(hash_path(&entry.key), crc32c::crc32c(&entry.value));
            }
            Ok(())
        })?;
        Ok(access)
    })
}

/// A cluster can have millions of leases, with long paths.
fn hash_path(path: &[u8]) -> u64 {
    BuildHasherDefault::<DefaultHasher>::default().hash_one(path)
}
