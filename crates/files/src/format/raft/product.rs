//! Which program wrote a snapshot. Consul, Vault and Nomad use one library for Raft, and their archives have the same files.

use super::snapshot::parse_meta;
use super::tar::TarReader;
use super::{META_FILE, SEALED_SUMS_FILE, STATE_FILE};
use rmp::Marker;
use std::io::Read;

/// This many bytes at the start of `state.bin` identify the product.
pub(in crate::format) const STATE_HEAD_BYTES: u64 = 64;

/// The id of every snapshot of Vault (physical/raft/snapshot.go).
pub(in crate::format) const VAULT_SNAPSHOT_ID: &str = "bolt-snapshot";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RaftProduct {
    Consul,
    Vault,
    Nomad,
    /// Another program, or the beginning of the archive is damaged.
    Unknown,
}

impl RaftProduct {
    /// `None` if it may be Consul.
    pub fn other_name(self) -> Option<&'static str> {
        match self {
            RaftProduct::Vault => Some("Vault"),
            RaftProduct::Nomad => Some("Nomad"),
            RaftProduct::Consul | RaftProduct::Unknown => None,
        }
    }
}

/// What has been read of a snapshot.
#[derive(Debug, Default)]
pub(in crate::format) struct ProductSigns {
    /// From `meta.json`.
    pub(in crate::format) id: String,
    pub(in crate::format) has_sealed_sums: bool,
    pub(in crate::format) state_head: Vec<u8>,
}

impl ProductSigns {
    pub(in crate::format) fn identify_product(&self) -> RaftProduct {
        const LAST_INDEX: &[u8] = b"\xa9LastIndex";
        // The state of Consul and of Nomad begins with a header, which is a MessagePack map. That of Nomad is empty.
        match self.state_head.split_first().map(|(first, rest)| (Marker::from_u8(*first), rest)) {
            _ if self.has_sealed_sums || self.id == VAULT_SNAPSHOT_ID => RaftProduct::Vault,
            Some((Marker::FixMap(0), _)) => RaftProduct::Nomad,
            Some((Marker::FixMap(_), fields))
                if fields.windows(LAST_INDEX.len()).any(|name| name == LAST_INDEX) =>
            {
                RaftProduct::Consul
            }
            _ => RaftProduct::Unknown,
        }
    }
}

/// By the beginning of the tar archive, which may end anywhere.
pub(crate) fn identify_archive(mut head: &[u8]) -> RaftProduct {
    let mut signs = ProductSigns::default();
    let mut archive = TarReader::new(&mut head);
    for mut file in archive.read_files().into_iter().flatten().map_while(Result::ok) {
        let mut content = Vec::new();
        match file.name.rsplit('/').next() {
            Some(META_FILE) if file.content.read_to_end(&mut content).is_ok() => {
                signs.id = parse_meta(&content).map(|meta| meta.id).unwrap_or_default();
            }
            Some(STATE_FILE)
                if (&mut file.content).take(STATE_HEAD_BYTES).read_to_end(&mut content).is_ok() =>
            {
                signs.state_head = content;
            }
            Some(SEALED_SUMS_FILE) => signs.has_sealed_sums = true,
            _ => {}
        }
    }
    signs.identify_product()
}
