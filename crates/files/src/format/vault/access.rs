//! The tokens and policies of a snapshot, as far as their paths show them.

use super::snapshot::read_records;
use crate::format::raft::archive::read_state_file;
use crate::format::source::{Damage, Source};
use std::collections::{BTreeMap, BTreeSet};

const TOKENS: &[u8] = b"sys/token/id/";
const POLICIES: &[u8] = b"sys/policy/";
/// Vault writes them itself, and nobody can change them.
const FIXED_POLICIES: [&[u8]; 2] = [b"response-wrapping", b"control-group"];

#[derive(Debug, Default)]
pub struct StoredAccess {
    /// Salted hashes, which do not log in.
    pub tokens: BTreeSet<Vec<u8>>,
    /// By name, a checksum of the encrypted policy. Writing the same rules again changes it too.
    pub policies: BTreeMap<String, u32>,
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
            Ok(())
        })?;
        Ok(access)
    })
}
