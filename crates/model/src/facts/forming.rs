//! Servers that have no cluster yet.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// Servers that answer but have no data and have never had a leader: they wait for the first election (Consul).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct FormingCluster {
    /// The number of servers that answer.
    pub answering: usize,
    /// For how many servers they wait, each number once; empty if none of them may start the election.
    pub expected: Vec<u64>,
    /// The most servers that one of them sees, itself included.
    pub seen: usize,
    /// Addresses without an answer behind which a cluster may serve.
    pub unseen: usize,
    /// RPC addresses of servers that run on the machines in `retry_join`, but are not in the gossip pool of these.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unjoined: Vec<String>,
    /// When an earlier run saw a cluster there.
    pub had_cluster_at: Option<Timestamp>,
}
