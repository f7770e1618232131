//! A whole snapshot of Consul: an archive from `consul snapshot save`, or the separate files that raft keeps.

use super::state::{self, StateSummary};
use crate::facts::ConsulSnapshot;
use crate::format::raft::archive::{self, ArchiveParts, NotASnapshot, read_state_file};
use crate::format::source::{Damage, Damages, Source};

/// Content of a snapshot, as far as it could be read.
#[derive(Debug, Default)]
pub struct SnapshotContents {
    /// Without path, age and readers, which are not in the bytes.
    pub facts: ConsulSnapshot,
    pub damages: Damages,
    /// The product that wrote it, if that is not Consul.
    pub other_product: Option<&'static str>,
}

/// # Errors
/// It is not an archive of a snapshot. Damage is not an error.
pub fn read_archive(source: &dyn Source) -> Result<SnapshotContents, NotASnapshot> {
    archive::read_archive(source, state::read_state).map(ArchiveParts::into_contents)
}

/// Reads `meta.json`, `state.bin` and `SHA256SUMS`.
pub fn read_snapshot_files(
    meta: Option<&[u8]>,
    state: &dyn Source,
    sums: Option<Vec<u8>>,
) -> SnapshotContents {
    archive::read_snapshot_files(meta, state, sums, state::read_state).into_contents()
}

/// Reads the keys of an archive, each with a hash of all that is stored of it.
pub fn read_archive_keys(source: &dyn Source, take: &mut dyn FnMut(&[u8], u64)) -> Result<(), Damage> {
    read_state_file(source, |input| state::read_keys(input, take))
}

/// `wanted` is a secret to look for.
pub fn read_archive_tokens(source: &dyn Source, wanted: Option<&str>) -> Result<super::StoredTokens, Damage> {
    read_state_file(source, |input| super::tokens::read_tokens(input, wanted))
}

/// The fingerprint is the same for two archives between which nothing was changed.
pub fn read_archive_fingerprint(source: &dyn Source) -> Result<[u8; 32], Damage> {
    read_state_file(source, super::fingerprint::read_fingerprint)
}

impl ArchiveParts<StateSummary> {
    fn into_contents(self) -> SnapshotContents {
        let mut facts = ConsulSnapshot {
            state_bytes: self.state_bytes,
            sha256: self.state_sha256,
            proof: self.checksum,
            ..ConsulSnapshot::default()
        };
        if let Some(meta) = self.meta {
            facts.id = Some(meta.id);
            facts.version = Some(meta.version);
            facts.index = Some(meta.index);
            facts.term = Some(meta.term);
            facts.servers = meta.servers;
            facts.configuration_index = Some(meta.configuration_index);
        }
        if let Some(state) = self.state {
            state.fill_snapshot(&mut facts);
        }
        SnapshotContents {
            facts,
            damages: self.damages,
            other_product: self.signs.identify_product().other_name(),
        }
    }
}

#[cfg(test)]
mod tests;
