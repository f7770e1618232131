//! What only the place of a Consul server has.

use crate::discovery::ConsulSetup;
use crate::facts::{ConsulLogStore, KeyWrites, Landmarks};
use crate::target::Secret;
use std::collections::BTreeSet;
use std::ffi::OsString;

/// Where a Consul server keeps its gossip keys, below its data directory.
pub const KEYRING_FILE: &str = "serf/local.keyring";

/// Each part is empty if it was not found.
#[derive(Debug, Clone, Default)]
pub struct ConsulSite {
    /// From its process or its unit.
    pub setup: Option<ConsulSetup>,
    /// The primary key first.
    pub keyring: Option<Vec<Secret>>,
    /// Certificates in its CA file for RPC, as DER.
    pub authorities: BTreeSet<Vec<u8>>,
    /// Names in its directory `raft`.
    pub raft_files: Vec<OsString>,
    /// Whether there is a `server_metadata.json`.
    pub has_last_seen_file: bool,
    /// The time in it.
    pub last_seen: Option<jiff::Timestamp>,
    /// Of its snapshot, with the writes in its log. Read only after a loss of the quorum.
    pub landmarks: Option<Result<(Landmarks, KeyWrites), String>>,
}

impl ConsulSite {
    pub(crate) fn has_raft_file(&self, name: &str) -> bool {
        self.raft_files.iter().any(|file| file == name)
    }

    /// The store of its files; `None` without a log.
    pub(crate) fn log_store(&self) -> Option<ConsulLogStore> {
        ConsulLogStore::find_used(|name| self.has_raft_file(name))
    }

    /// A server reads `encrypt` only if it has no keyring. Empty without encryption; `None` if it is not known.
    pub(crate) fn gossip_keys(&self) -> Option<&[Secret]> {
        self.keyring.as_deref().or_else(|| Some(self.setup.as_ref()?.gossip_key.as_slice()))
    }
}
