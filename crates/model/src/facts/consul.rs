//! What only Consul has, in its own words: each server's view of itself, of raft and of gossip, autopilot, access controls.
//!
//! Nothing here is a secret: of the gossip keys only their number and who has them is kept.

mod local;

pub use local::*;

use super::{CommonFacts, Member, Observed, Role};
use crate::facts::Reason;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// Everything that Consul's servers reported.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct ConsulFacts {
    /// One for each address that was asked, in the order of `CommonFacts::endpoints`.
    pub members: Vec<ConsulMember>,
    /// The response of `/v1/operator/autopilot/configuration`.
    pub autopilot: Observed<AutopilotConfig>,
    /// `/v1/operator/autopilot/health`: the leader's view; needs one.
    pub health: Observed<AutopilotHealth>,
    /// `/v1/operator/keyring`: how many nodes of the datacenter have each gossip key.
    pub keyring: Observed<Vec<GossipKeys>>,
    /// The response of `/v1/connect/ca/roots`.
    pub roots: Observed<Vec<MeshRoot>>,
    /// `/v1/operator/autopilot/state`, of which Enterprise makes redundancy zones: asked of that only.
    pub zones: Observed<RedundancyZones>,
    /// Whether a token was given.
    pub token: bool,
    /// Since each earlier run that is remembered.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub term_growth: Vec<TermGrowth>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub departed: Vec<DepartedServer>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub remembered: Option<super::RememberedPosition>,
}

/// Each election that a server starts raises raft's term.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub struct TermGrowth {
    pub terms: u64,
    pub window: super::Window,
}

/// A voter of an earlier run that is in no member list now, and has no successor.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DepartedServer {
    pub name: String,
    pub seen_at: Timestamp,
}

/// What one server reports about itself.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct ConsulMember {
    /// Its node id, as in the common facts; empty when it did not tell.
    pub id: String,
    /// The node name; empty if the server did not report it.
    pub name: String,
    /// The address that was asked.
    pub endpoint: String,
    /// Index of the last log entry it has applied.
    pub applied_index: Observed<u64>,
    /// Raft's own numbers, of `/v1/agent/self`.
    pub raft: Observed<RaftStats>,
    /// How it was started, of `/v1/agent/self`.
    pub settings: Observed<ConsulSettings>,
    /// `/v1/operator/raft/configuration?stale`, from its own copy of the log.
    pub configuration: Observed<Vec<RaftServer>>,
    /// Servers of its datacenter in `/v1/agent/members`: what gossip knows.
    pub gossip: Observed<Vec<GossipServer>>,
    /// Numbers that stand for the gossip keys of its pool: a key has the same number on every server. Empty if not known.
    pub gossip_keys: Vec<usize>,
    /// `/v1/agent/metrics`: the last complete interval of 10 s.
    pub metrics: Observed<ConsulMetrics>,
    /// `/v1/status/leader`: this can be outdated after the leader has failed.
    pub leader_address: Observed<Option<String>>,
    /// The response of `/v1/catalog/nodes?stale`.
    pub catalog: Observed<CatalogView>,
    /// Whether `raft/peers.json` lies in its data directory; read only where the config file says that it is on this
    /// machine.
    pub peers_json: Observed<bool>,
    /// What its machine shows; read only where the config file says that it is this one.
    pub here: Observed<ConsulLocalFacts>,
    /// What it lets be read without a token.
    pub anonymous: Observed<AnonymousAccess>,
    /// Requests that the token given may not make, with the permission that they need.
    pub denied: BTreeMap<String, Reason>,
    /// Compared with `--deep`, and if the log of a server is damaged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub keys: Option<Observed<ConsulKeyCopy>>,
}

/// How the keys of one server compare with those of the others. Neither names nor values are kept.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct ConsulKeyCopy {
    pub keys: u64,
    /// Why some keys were not read.
    pub unread: Option<Reason>,
    /// The number of keys that differ, by the id of each server that was read.
    pub differences: BTreeMap<String, u64>,
}

/// `Stats.raft` of `/v1/agent/self`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct RaftStats {
    /// `Leader`, `Follower`, `Candidate`, `Shutdown`.
    pub state: String,
    pub term: u64,
    /// Last entry in its log.
    pub last_log_index: u64,
    /// Term of that entry. Without a leader, `term` grows with each failed election, and this one does not.
    pub last_log_term: u64,
    /// Last entry that it knows to be committed.
    pub commit_index: u64,
    /// Last entry that it has handed to the state machine.
    pub applied_index: u64,
    /// Last entry covered by its newest snapshot.
    pub last_snapshot_index: u64,
    /// Entries that wait for the state machine.
    pub fsm_pending: u64,
    /// Milliseconds since it heard of the leader, or granted a vote; 0 on the leader, `None` when it never did.
    pub last_contact_ms: Option<f64>,
    /// Raft protocol that it speaks.
    pub protocol: u64,
    /// Address of the leader it knows; empty for none.
    pub leader_address: String,
}

/// How a server was started.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct ConsulSettings {
    pub datacenter: String,
    pub enterprise: bool,
    /// `bootstrap`: elects itself without votes of other servers.
    pub bootstrap: bool,
    /// `bootstrap_expect`; 0 when not set.
    pub bootstrap_expect: u64,
    /// Development mode: nothing is written to a disk.
    pub dev_mode: bool,
    pub data_dir: String,
    /// Read replica: never votes (Enterprise).
    pub read_replica: bool,
    /// Raft's timing in milliseconds, multiplied already.
    pub heartbeat_ms: Option<f64>,
    /// How long a leader may go on without hearing from a majority, in milliseconds and multiplied already.
    pub lease_ms: Option<f64>,
    /// Which store holds the log: `boltdb`, `wal`; unknown before 1.15, where there is only the first.
    pub log_store: Option<String>,
    /// Log entries after which it takes a snapshot.
    pub snapshot_threshold: Option<u64>,
    /// Whether the log's checksums are verified (1.15+).
    pub log_verification: Option<bool>,
    /// Gossip is encrypted, by the server's own word.
    pub gossip_encrypted: Option<bool>,
    pub encrypt_verify_incoming: Option<bool>,
    pub encrypt_verify_outgoing: Option<bool>,
    /// Clients of the RPC port must present a certificate.
    pub verify_incoming: Option<bool>,
    /// Others are dialled in TLS.
    pub verify_outgoing: Option<bool>,
    /// The name that a server's certificate must have then, such as `server.dc1.consul`.
    pub server_name: String,
    /// Servers must present a certificate with the server name.
    pub verify_server_hostname: Option<bool>,
    pub acls_enabled: Option<bool>,
    /// `allow` or `deny`.
    pub acl_default_policy: Option<String>,
    /// `allow`, `deny`, `extend-cache`, `async-cache`.
    pub acl_down_policy: Option<String>,
    /// Scripts as checks registered over the network.
    pub remote_script_checks: bool,
    /// Scripts as checks from the server's own files.
    pub local_script_checks: bool,
    /// `consul exec` is refused.
    pub remote_exec_disabled: bool,
    /// Networks from which the API may be written; empty for all.
    pub allow_write_http_from: Vec<String>,
    /// Profiling without a token's permission.
    pub enable_debug: bool,
    /// The web UI is served.
    pub ui: bool,
    /// A stop by SIGTERM removes it from the membership.
    pub leave_on_terminate: bool,
    /// Where HTTP is served in plaintext, such as `127.0.0.1:8500`, and likewise the others.
    pub http: Vec<String>,
    pub https: Vec<String>,
    pub grpc: Vec<String>,
    pub grpc_tls: Vec<String>,
    /// RPC, which is the peers' port.
    pub rpc: Option<String>,
    /// `host:port` at which the other servers reach its RPC port; empty if not reported.
    pub rpc_advertised: String,
    /// `host:port` at which the other agents reach its gossip port; empty if not reported.
    pub gossip_advertised: String,
    /// `retry_join` and `start_join`: whom it looks for at its start.
    pub joins: Vec<String>,
    /// RPC requests a second that clients may make; `None` for no limit.
    pub rpc_rate_limit: Option<f64>,
}

/// One server in raft's configuration, as one server has it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct RaftServer {
    pub id: String,
    /// Node name; empty when gossip does not know it.
    pub name: String,
    /// `host:port` of its RPC port.
    pub address: String,
    pub voter: bool,
}

/// One server as gossip knows it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct GossipServer {
    pub id: String,
    pub name: String,
    /// `alive`, `leaving`, `left`, `failed`.
    pub status: String,
    /// `host:port` of its RPC port.
    pub address: String,
    /// `host:port` at which other agents reach it.
    pub gossip_address: String,
    /// Version, such as `1.14.11`.
    pub version: String,
    /// The server's `bootstrap_expect`; `None` if it is not set.
    pub expect: Option<u64>,
    /// It was started with `bootstrap`.
    pub bootstrap: bool,
    pub raft_protocol: Option<u64>,
    /// It never votes (Enterprise).
    pub read_replica: bool,
}

/// The last complete interval of a server's metrics. Names without the prefix and the host's name.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct ConsulMetrics {
    pub interval: String,
    /// Gauges; NaN is left out: only a leader has some of them.
    pub gauges: BTreeMap<String, f64>,
    pub counters: BTreeMap<String, f64>,
    /// Samples: mostly durations in milliseconds.
    pub samples: BTreeMap<String, MetricSample>,
    /// How long a leader's heartbeats took there and back, by the peer's node id.
    pub heartbeats: BTreeMap<String, MetricSample>,
}

/// A sample over one interval.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct MetricSample {
    pub count: u64,
    pub min: f64,
    pub mean: f64,
    pub max: f64,
}

/// What a stale read of the server's own entry in the catalog tells, and its headers.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct CatalogView {
    /// Whether the server knows a leader.
    pub known_leader: Option<bool>,
    /// Milliseconds since it heard of the leader, by its own word.
    pub last_contact_ms: Option<f64>,
    /// Nodes that the token may see.
    pub nodes: u64,
    /// The node id under which the catalog has the server's name; `None` when it has no such name, or may not be seen.
    pub node_id: Option<String>,
}

/// What could be read without a token.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct AnonymousAccess {
    /// Keys: the request was not refused, or names of keys were listed.
    pub keys: bool,
    pub nodes: bool,
}

/// The response of `/v1/operator/autopilot/configuration`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct AutopilotConfig {
    /// Failed servers are removed when a new one joins, and while enough are left.
    pub cleanup_dead_servers: bool,
    /// Never below so many voters.
    pub min_quorum: u64,
    /// Entries behind the leader from which on a server is unhealthy.
    pub max_trailing_logs: u64,
    /// Milliseconds without contact from which on a server is unhealthy.
    pub last_contact_ms: Option<f64>,
    /// Milliseconds for which a new server must be healthy before it votes.
    pub stabilization_ms: Option<f64>,
    /// Node meta key that names a server's zone (Enterprise).
    pub redundancy_zone_tag: String,
}

/// The response of `/v1/operator/autopilot/health`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct AutopilotHealth {
    pub healthy: bool,
    /// Failures that it can stand, as it counts.
    pub failure_tolerance: u64,
    pub servers: BTreeMap<String, ServerHealth>,
}

/// One server, as autopilot on the leader sees it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct ServerHealth {
    pub healthy: bool,
    pub voter: bool,
    /// Milliseconds since its last contact with the leader; `None` for never.
    pub last_contact_ms: Option<f64>,
    /// Term of its last log entry.
    pub last_term: u64,
    pub last_index: u64,
    /// For how many seconds its health has not changed.
    pub stable_seconds: Option<f64>,
}

/// Redundancy zones (Enterprise): of each, one server votes and the others stand by.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct RedundancyZones {
    /// Failures that voters and those who stand by can stand together, one after the other, as autopilot counts.
    pub optimistic_failure_tolerance: Option<u64>,
    pub zones: BTreeMap<String, RedundancyZone>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct RedundancyZone {
    /// Node ids of its servers.
    pub servers: Vec<String>,
    /// Node ids of those that vote.
    pub voters: Vec<String>,
    /// How many of its servers may fail, as autopilot counts.
    pub failure_tolerance: u64,
}

/// Gossip keys of one pool, without the keys.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct GossipKeys {
    /// `lan` or `wan`.
    pub pool: String,
    pub nodes: u64,
    /// For each key, the number of nodes that have it.
    pub held_by: Vec<u64>,
    /// For each key that some use to encrypt, how many do; empty when not told (before 1.10).
    pub primary_of: Vec<u64>,
}

/// A root certificate of the service mesh.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct MeshRoot {
    pub name: String,
    /// Whether new certificates are signed under it.
    pub active: bool,
    pub not_after: Option<Timestamp>,
    /// Days of validity that were left.
    pub days_left: Option<f64>,
}

impl ConsulFacts {
    /// What each server that answered says itself, each once: the members in their order, then the others.
    pub fn responding_members<'a>(
        &'a self,
        common: &'a CommonFacts,
    ) -> impl Iterator<Item = (&'a Member, &'a ConsulMember)> {
        common.answering_servers().filter_map(move |member| Some((member, self.find_answer(member)?)))
    }

    /// The voters that have the same keys as this server; `None` if its keys were not compared.
    pub fn list_same_copies<'a>(&self, member: &Member, common: &'a CommonFacts) -> Option<Vec<&'a Member>> {
        let copy = self.find_answer(member)?.keys.as_ref()?.known()?;
        Some(common.voters().filter(|voter| copy.differences.get(&voter.id) == Some(&0)).collect())
    }

    /// What this member says itself. Copies of a server have its id, but not its address.
    pub fn find_answer(&self, member: &Member) -> Option<&ConsulMember> {
        let mut own = self.members.iter().filter(|native| !member.id.is_empty() && native.id == member.id);
        let first = own.clone().next();
        own.find(|native| Some(&native.endpoint) == member.endpoint.as_ref()).or(first)
    }

    /// The server with this node id.
    pub fn find_member(&self, id: &str) -> Option<&ConsulMember> {
        self.members.iter().find(|member| !id.is_empty() && member.id == id)
    }

    /// The server that leads, by its own raft; of two the one of the later term.
    pub fn leader<'a>(&'a self, common: &'a CommonFacts) -> Option<(&'a Member, &'a ConsulMember)> {
        let leads = |(_, native): &(_, &ConsulMember)| {
            native.raft.known().is_some_and(|raft| raft.state == RaftStats::LEADER)
        };
        self.responding_members(common)
            .filter(|(member, _)| member.role != Role::Unlisted)
            .filter(leads)
            .max_by_key(|(_, native)| native.raft.known().map(|raft| raft.term))
    }
}

impl GossipServer {
    /// `status` of a server that takes part in gossip.
    pub const ALIVE: &'static str = "alive";
    /// `status` of a server that was removed from gossip.
    pub const LEFT: &'static str = "left";
}

impl RaftStats {
    /// `state` of a leader.
    pub const LEADER: &'static str = "Leader";

    /// Whether its state in memory has the committed part of its log. After a restart it has only its last snapshot, until a leader
    /// tells it the commit index. A last contact does not show that: granting a vote sets it too (hashicorp/raft `requestVote`).
    pub fn has_had_leader(&self) -> bool {
        self.last_contact_ms.is_some() && self.commit_index > 0
    }
}

impl ConsulMetrics {
    /// The failures that `raft_logstore.verification` has found in this interval.
    pub fn count_checksum_failures(&self) -> u64 {
        let names = ["read", "write"].map(|kind| format!("raft.logstore.verifier.{kind}_checksum_failures"));
        names.iter().filter_map(|name| self.counters.get(name)).sum::<f64>() as u64
    }

    /// Whether the server publishes the metrics of its Raft library. Even an idle one has some in every interval, so only then
    /// does a missing timer or counter mean that nothing has happened.
    pub fn has_raft(&self) -> bool {
        // A filter misses the gauges, whose names have that of the host. The WAL has a library of its own.
        let mut names =
            self.samples.keys().chain(self.counters.keys().filter(|name| !name.starts_with("raft.wal.")));
        !self.heartbeats.is_empty() || names.any(|name| name.starts_with("raft."))
    }

    /// Whether the interval has had so many writes that each timer of a write must have a sample, also if its last one fell into the
    /// next interval.
    pub fn has_writes(&self) -> bool {
        const FEWEST: u64 = 5;
        let timers = [
            "raft.commitTime",
            "raft.leader.dispatchLog",
            "raft.rpc.appendEntries.storeLogs",
            "raft.fsm.apply",
        ];
        timers.iter().filter_map(|name| self.samples.get(*name)).any(|sample| sample.count >= FEWEST)
    }

    /// The latency of appending log entries to disk: from the leader, else from the follower, else from the store
    /// (BoltDB only).
    pub fn log_sync_sample(&self) -> Option<(&'static str, MetricSample)> {
        ["raft.leader.dispatchLog", "raft.rpc.appendEntries.storeLogs", "raft.boltdb.storeLogs"]
            .into_iter()
            .find_map(|name| self.samples.get(name).filter(|s| s.count > 0).map(|s| (name, *s)))
    }
}
