//! What only the place of a Consul server has.

use crate::discovery::ConsulSetup;
use crate::target::Secret;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// Where a Consul server keeps its gossip keys, below its data directory.
pub const KEYRING_FILE: &str = "serf/local.keyring";

/// Where it notes the agents of its LAN and WAN pools. It joins them again when it starts, whatever `retry_join` says.
const GOSSIP_FILES: [&str; 2] = ["serf/local.snapshot", "serf/remote.snapshot"];

/// Each part is empty if it was not found.
#[derive(Debug, Clone, Default)]
pub struct ConsulSite {
    /// The server's setup, from its process or its unit.
    pub setup: Option<ConsulSetup>,
    /// The keys of the keyring, primary key first.
    pub keyring: Option<Vec<Secret>>,
    /// Certificates in its CA file for RPC, as DER.
    pub authorities: BTreeSet<Vec<u8>>,
    /// Whether there is a `server_metadata.json`.
    pub has_last_seen_file: bool,
    /// The time in `server_metadata.json`.
    pub last_seen: Option<jiff::Timestamp>,
    /// The addresses of the agents that it remembers, by the file that has them.
    pub known_agents: BTreeMap<PathBuf, BTreeSet<String>>,
}

impl ConsulSite {
    pub(super) fn list_gossip_files(data_dir: &Path) -> [PathBuf; 2] {
        GOSSIP_FILES.map(|name| data_dir.join(name))
    }

    /// Each agent has a line `alive: NAME ADDRESS` (hashicorp/serf, serf/snapshot.go).
    pub(crate) fn note_known_agents(&mut self, file: PathBuf, text: &str) {
        let addresses = text
            .lines()
            .filter_map(|line| Some(line.strip_prefix("alive: ")?.rsplit_once(' ')?.1.to_owned()));
        self.known_agents.insert(file, addresses.collect());
    }

    /// A server reads `encrypt` only if it has no keyring. Empty without encryption; `None` if it is not known.
    pub(crate) fn gossip_keys(&self) -> Option<&[Secret]> {
        self.keyring.as_deref().or_else(|| Some(self.setup.as_ref()?.gossip_key.as_slice()))
    }
}
