//! What only the place of a Consul server has.

use crate::discovery::ConsulSetup;
use crate::target::Secret;
use std::collections::BTreeSet;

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
    /// Whether there is a `server_metadata.json`.
    pub has_last_seen_file: bool,
    /// The time in it.
    pub last_seen: Option<jiff::Timestamp>,
}

impl ConsulSite {
    /// A server reads `encrypt` only if it has no keyring. Empty without encryption; `None` if it is not known.
    pub(crate) fn gossip_keys(&self) -> Option<&[Secret]> {
        self.keyring.as_deref().or_else(|| Some(self.setup.as_ref()?.gossip_key.as_slice()))
    }
}
