//! What a member would start with, as it is on its machine now.

use super::{Observed, PeerFiles};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct StartFacts {
    pub data_dir: String,
    /// Whether its server finds the files of a member that has run.
    pub has_data: Observed<bool>,
    /// Consul's `raft/peers.json`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_peers_file: bool,
    /// The members that answer, and whose history has begun again since its own ended.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub later_histories: Vec<String>,
    /// The unfinished recovery that has left its mark beside its data. Only the executor reads this: `check` reports the run itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recovery: Option<String>,
    /// Unknown if its service starts a script.
    pub settings: Observed<StartSettings>,
}

/// What the settings of a server decide at its start.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct StartSettings {
    /// Where they are, such as a path or `the unit etcd`.
    pub place: String,
    /// Whether it serves alone, also with its data: `--force-new-cluster`, a `zoo.cfg` without the others, `-dev`.
    pub serves_alone: bool,
    /// Whether it makes a cluster of its own if it has no data.
    pub bootstraps_alone: bool,
    /// Why the server rejects them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refusal: Option<String>,
    /// Why they allow no start, whatever its data is. If possible, in the words of its own program.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rejection: Option<String>,
    /// What they name and a start would not find: a program, a file or a service. A clause.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lack: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub peer_files: Option<PeerFiles>,
}
