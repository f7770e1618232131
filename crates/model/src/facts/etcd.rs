//! What only etcd has: revisions, alarms, quotas, raft progress, flags, stored Kubernetes objects.

mod process;
mod quota;

pub use process::*;
pub use quota::Quota;

use super::{CommonFacts, Histogram, LongerWindow, Member, Observed, Window};
use crate::facts::Reason;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// etcd's own facts. `members` has one entry per address that was tried, in the order of `CommonFacts::endpoints`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct EtcdFacts {
    /// By id, whether a member has a leader, where it said so itself: through a balancer, or at its peer port.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub serves_unseen: BTreeMap<String, bool>,
    pub members: Vec<EtcdMember>,
    /// Whether the cluster keeps Kubernetes objects, and how they are stored.
    pub kubernetes: Observed<KubernetesStore>,
    /// Whether authentication is on: proven by a refused anonymous request or by AuthStatus.
    pub auth_enabled: Observed<bool>,
    /// Why the user and password that were given did not log in, where members answered without; `None` when they
    /// did, or were not needed.
    #[serde(default)]
    pub login_refused: Option<String>,
    /// HashKV of every member at one revision; asked only by `--deep`.
    pub hashes: Observed<HashComparison>,
    /// The highest revision an earlier run saw in this very cluster; `None` when nothing is remembered of it.
    #[serde(default)]
    pub remembered: Option<RememberedRevision>,
}

/// In a listener's `legacy_tls`: TLS 1.2 with a cipher broken in any version, RC4 (RFC 7465) or 3DES (CVE-2016-2183).
pub const WEAK_CIPHER: &str = "TLS 1.2 with RC4 or 3DES";

/// A revision that the cluster had once reached: it must never be lower later.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RememberedRevision {
    /// Revision of the key-value store.
    pub revision: u64,
    /// Raft index that was committed then.
    pub raft_index: u64,
    /// When it was last seen.
    pub seen_at: Timestamp,
}

impl EtcdFacts {
    /// Members that answered, each once even with several addresses, and also without a member list. Addresses of
    /// another cluster are left out, because it can use the same member ids.
    pub fn responding_members<'a>(
        &'a self,
        common: &'a CommonFacts,
    ) -> impl Iterator<Item = (&'a EtcdMember, &'a EtcdStatus)> {
        let of_it = |status: &EtcdStatus| Some(&status.cluster_id) == common.cluster_ids.first();
        let status = move |member: &'a EtcdMember| member.status.known().filter(|status| of_it(status));
        self.members.iter().enumerate().filter_map(move |(at, member)| {
            let again = self.members[..at].iter().any(|m| m.id == member.id && status(m).is_some());
            status(member).filter(|_| !again).map(|status| (member, status))
        })
    }

    /// The responding members with their entries in the member list, in its order; empty if the list could not be read.
    pub fn members_with_status<'a>(
        &'a self,
        common: &'a CommonFacts,
    ) -> impl Iterator<Item = (&'a Member, &'a EtcdMember, &'a EtcdStatus)> {
        common.reachable_members().filter_map(move |member| {
            let mut answering = self.responding_members(common);
            let (native, status) = answering.find(|(_, status)| status.member_id == member.id)?;
            Some((member, native, status))
        })
    }

    /// The leader that answered and knows it is one, with raft's own view of everybody's progress.
    pub fn leader<'a>(
        &'a self,
        common: &'a CommonFacts,
    ) -> Option<(&'a Member, &'a EtcdMember, &'a EtcdStatus)> {
        self.members_with_status(common)
            .filter(|(member, _, status)| status.leader.as_ref() == Some(&member.id))
            .max_by_key(|(_, _, status)| status.raft_term)
    }

    /// How far a learner is, and the leader's last index: as the leader tracks it, else by the learner's own commit index.
    pub fn find_learner_progress(&self, facts: &super::CommonFacts, id: &str) -> Option<(RaftProgress, u64)> {
        let (leader, native, status) = self.leader(facts)?;
        let tracked = native
            .vars
            .known()
            .and_then(|vars| Some((vars.progress.get(id)?.clone(), vars.progress.get(&leader.id)?.matched)));
        tracked.or_else(|| {
            let index = self.members_with_status(facts).find(|(member, ..)| member.id == id)?.2.raft_index;
            Some((
                RaftProgress { matched: index, next: index + 1, state: "StateReplicate".into() },
                status.raft_index,
            ))
        })
    }
}

impl EtcdMember {
    /// The default, if no other is known.
    pub fn election_timeout_ms(&self) -> f64 {
        self.vars.known().and_then(|vars| vars.flag_value("election-timeout")?.parse().ok()).unwrap_or(1000.0)
    }

    /// What to call it: its name, else its id, else its address.
    pub fn label(&self) -> String {
        [&self.name, &self.id, &self.endpoint]
            .into_iter()
            .find(|t| !t.is_empty())
            .cloned()
            .unwrap_or_default()
    }
}

/// What one etcd member reports about itself.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct EtcdMember {
    /// Hex member id; empty when it did not answer.
    pub id: String,
    /// Name in the membership, for findings.
    pub name: String,
    pub endpoint: String,
    /// The response of `Maintenance/Status`.
    pub status: Observed<EtcdStatus>,
    /// Status a moment later: two readings show whether a lag shrinks.
    pub status_again: Observed<EtcdStatus>,
    /// The response of `/version`.
    pub http_version: Observed<EtcdVersions>,
    /// The response of `/metrics`.
    pub metrics: Observed<EtcdMetrics>,
    /// What changed in the metrics over a window; `Unknown` when there was nothing to compare with.
    pub window: Observed<EtcdWindow>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub longer_windows: Vec<LongerWindow<EtcdWindow>>,
    /// The response of `/debug/vars`.
    pub vars: Observed<EtcdVars>,
    /// `/members` on the peer port.
    pub peer: Observed<EtcdPeerView>,
}

/// `Maintenance/Status`, in the server's own terms.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct EtcdStatus {
    /// Server version, such as `3.6.16`.
    pub version: String,
    /// Hex cluster id.
    pub cluster_id: String,
    /// Hex member id.
    pub member_id: String,
    /// Revision of the key-value store.
    pub revision: u64,
    /// Size of the backend file in bytes.
    pub db_size: u64,
    /// Bytes of it that are in use.
    pub db_in_use: u64,
    /// Hex id of the leader it sees; `None` for no leader.
    pub leader: Option<String>,
    pub raft_term: u64,
    pub raft_index: u64,
    pub raft_applied: u64,
    /// The server's own error strings: `etcdserver: no leader`, alarms.
    pub errors: Vec<String>,
    /// Whether it is a learner.
    pub learner: bool,
    /// Storage version (3.6+).
    pub storage_version: Option<String>,
    /// Backend quota in bytes as Status tells it (right from 3.6.6 on); `None` before 3.6.
    pub quota: Option<i64>,
    /// Target version of a downgrade under way.
    pub downgrade_target: Option<String>,
    /// Whether it was read from pages that need no login: they lack the alarms.
    pub without_login: bool,
}

/// The hex id of the member, or an empty one, and the type of an alarm in [`EtcdStatus::errors`]:
/// `memberID:7264708119075129276 alarm:NOSPACE `. The blanks vary between versions, and since 3.5.7 a CORRUPT alarm may
/// lack the member.
pub fn parse_alarm(error: &str) -> Option<(String, String)> {
    let field =
        |name: &str| error.split_whitespace().find_map(|word| word.strip_prefix(name)?.strip_prefix(':'));
    let kind = field("alarm")?.to_owned();
    let id = field("memberID").and_then(|id| id.parse::<u64>().ok()).filter(|id| *id != 0);
    Some((id.map_or_else(String::new, |id| format!("{id:x}")), kind))
}

/// The response of `/version`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct EtcdVersions {
    pub server: String,
    /// Cluster version (the lowest common minor).
    pub cluster: String,
    /// Storage version (3.6+).
    pub storage: Option<String>,
}

/// The metrics that checks use, as counted since the server's start.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct EtcdMetrics {
    /// Hex id of the member that served the page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub member_id: Option<String>,
    /// Start of the process, seconds since the epoch.
    pub process_start_seconds: Option<f64>,
    /// Server and cluster version, where the metrics tell both.
    pub versions: Option<EtcdVersions>,
    /// When the metrics were read.
    pub read_at: Timestamp,
    /// Counters and gauges by short name; see `etcd/client/parse.rs` for the metric behind each.
    pub counters: EtcdCounters,
    /// Whether the member itself is a learner, whatever the member list says.
    pub is_learner: Option<bool>,
    /// Quota in bytes; 0 = default of 2 GiB, negative = disabled.
    pub quota: Option<f64>,
    pub fds_used: Option<f64>,
    /// Limit of open file descriptors.
    pub fds_limit: Option<f64>,
    pub proposals_pending: Option<f64>,
    /// Revision of the last compaction.
    pub compact_revision: Option<f64>,
    pub current_revision: Option<f64>,
    /// When the last compaction ran (seconds since the epoch; 3.5+).
    pub compacted_at_seconds: Option<f64>,
    pub keys: Option<f64>,
    pub watchers: Option<f64>,
    /// Watchers that have not been sent all their events.
    pub slow_watchers: Option<f64>,
    /// Leases that were granted since the start, less those that were revoked.
    pub new_leases: Option<f64>,
    pub wal_fsync: Option<Histogram>,
    pub backend_commit: Option<Histogram>,
    /// Round trip to each peer by its hex id, since start (sampled every 30 s).
    pub peer_rtt: BTreeMap<String, Histogram>,
    /// Failed sends to each peer by its hex id, since start.
    pub peer_sent_failures: BTreeMap<String, f64>,
    /// Connected peers by hex id; 1 = active. The server counts a peer once per stream.
    pub active_peers: BTreeMap<String, f64>,
    #[serde(skip)]
    pub has_leader: bool,
    /// The bytes received from each peer since the start, by its hex id.
    #[serde(skip)]
    pub received_bytes: BTreeMap<String, f64>,
    /// The connected members that gave no answer, but from which this leader has received messages since.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub heard_from: Option<BTreeSet<String>>,
}

/// Counters since the server's start. `None` where this version has no such metric.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct EtcdCounters {
    /// `etcd_server_leader_changes_seen_total`.
    pub leader_changes: Option<f64>,
    /// `etcd_server_proposals_failed_total`.
    pub proposals_failed: Option<f64>,
    /// `etcd_server_heartbeat_send_failures_total`.
    pub heartbeat_failures: Option<f64>,
    /// `etcd_server_slow_read_indexes_total`.
    pub slow_reads: Option<f64>,
    /// `etcd_server_read_indexes_failed_total`.
    pub failed_reads: Option<f64>,
    /// `etcd_server_slow_apply_total`.
    pub slow_applies: Option<f64>,
    /// Sum of `etcd_network_peer_sent_failures_total`.
    pub peer_sent_failures: Option<f64>,
}

/// What happened over a window of time.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct EtcdWindow {
    pub window: Window,
    /// Growth of the counters in it.
    pub grown: EtcdCounters,
    /// Round trips to peers in it.
    pub peer_rtt: BTreeMap<String, Histogram>,
    /// Failed sends in it to each peer by its hex id.
    #[serde(default)]
    pub peer_sent_failures: BTreeMap<String, f64>,
    /// A lower bound, in milliseconds.
    #[serde(default)]
    pub slowest_fsync_ms: f64,
}

/// `/debug/vars`: how the process was started, and raft's own view.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct EtcdVars {
    /// The process's arguments, program first. Settings from a config file or the environment are not in it.
    pub cmdline: Vec<String>,
    /// The server's `ETCD_…` variables, by the flag that each one sets.
    pub environment: Observed<BTreeMap<String, String>>,
    /// Set for a member on this machine.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub memory: Option<ProcessMemory>,
    /// Set for a server on this machine that verifies its peers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub peer_files: Option<crate::facts::PeerFiles>,
    /// Raft's state on this member: `StateLeader`, `StateFollower`, `StateCandidate`, …
    pub raft_state: Option<String>,
    /// Progress of every member as the leader tracks it, by hex id; empty on followers.
    pub progress: BTreeMap<String, RaftProgress>,
    pub fd_limit: Option<u64>,
    /// Hex id of the member that served the page.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub member_id: Option<String>,
}

impl EtcdVars {
    /// A setting as the process uses it: its flag, else its variable. With a config file, etcd ignores both
    /// (server/etcdmain/config.go `parse`). `None` may also mean that it is not known: see [`EtcdVars::unread_settings`].
    pub fn flag_value(&self, name: &str) -> Option<&str> {
        if self.config_file().is_some() { None } else { self.find_setting(name) }
    }

    pub fn config_file(&self) -> Option<&str> {
        self.find_setting("config-file")
    }

    /// The flags and variables that were given beside a config file, as the user has written their names.
    pub fn list_ignored_settings(&self) -> Vec<String> {
        if self.config_file().is_none() {
            return Vec::new();
        }
        let flags = self.cmdline.iter().skip(1).filter_map(|word| word.strip_prefix('-'));
        let flags = flags.filter_map(|flag| flag.trim_start_matches('-').split('=').next());
        let flags = flags
            .filter(|flag| flag.starts_with(char::is_alphabetic))
            .map(|flag| (flag, format!("--{flag}")));
        let variables = self.environment.known().into_iter().flat_map(BTreeMap::keys);
        let variables = variables.map(|flag| (flag.as_str(), etcd_variable(flag)));
        // The last is no flag, and is read in any case.
        let is_ignored = |flag: &str| !matches!(flag, "config-file" | "unsupported-arch");
        flags.chain(variables).filter(|(flag, _)| is_ignored(flag)).map(|(_, written)| written).collect()
    }

    /// Why settings may be missing here; `None` if all are known.
    pub fn unread_settings(&self) -> Option<Reason> {
        if self.config_file().is_some() {
            return Some("its settings are in a config file, which etcd does not publish".into());
        }
        self.environment
            .reason()
            .map(|why| Reason::about("settings in its ETCD_… environment variables", why))
    }

    fn find_setting(&self, name: &str) -> Option<&str> {
        self.argument(name).or_else(|| self.environment.known()?.get(name).map(String::as_str))
    }

    /// Value of a `--flag=value` or `--flag value` argument; a bare `--flag` gives `"true"`.
    pub fn argument(&self, name: &str) -> Option<&str> {
        let mut found = None;
        let mut arguments = self.cmdline.iter().skip(1).peekable();
        while let Some(argument) = arguments.next() {
            let Some(rest) = argument.strip_prefix("--").or_else(|| argument.strip_prefix('-')) else {
                continue;
            };
            match rest.strip_prefix(name) {
                Some("") => {
                    found = match arguments.peek() {
                        Some(next) if !next.starts_with('-') => Some(next.as_str()),
                        _ => Some("true"),
                    }
                }
                Some(after) => found = after.strip_prefix('=').or(found),
                None => {}
            }
        }
        found
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProcessMemory {
    /// Excludes the pages of the database file, which the kernel can take back.
    pub used_bytes: u64,
    /// The limit of the process's control group, or the memory of the machine if that is less.
    pub limit_bytes: u64,
}

/// The environment variable that sets a flag of etcd.
pub fn etcd_variable(flag: &str) -> String {
    format!("ETCD_{}", flag.to_uppercase().replace('-', "_"))
}

/// Raft progress of a member, as the leader sees it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct RaftProgress {
    /// Highest index known to be stored there.
    pub matched: u64,
    pub next: u64,
    /// `StateProbe`, `StateReplicate`, `StateSnapshot`.
    pub state: String,
}

/// Answer of the peer port, without a certificate or with our client certificate.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct EtcdPeerView {
    /// Which peer URL was asked.
    pub url: String,
    /// `X-Etcd-Cluster-ID`, hex.
    pub cluster_id: Option<String>,
    /// Whether gRPC Status was served on the peer port (3.4 and 3.5 serve the whole client API there).
    pub serves_clients: Observed<bool>,
}

/// HashKV of the members at one revision.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct HashComparison {
    /// The revision that was hashed.
    pub revision: u64,
    /// Per member's hex id.
    pub members: BTreeMap<String, Observed<MemberHash>>,
}

/// One member's HashKV.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberHash {
    pub hash: u32,
    /// Compaction revision at the time: hashes compare only when these are equal.
    pub compact_revision: i64,
}

/// Kubernetes objects found in etcd.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct KubernetesStore {
    /// Key prefix under which they are, such as `/registry/`; `None` when there are none.
    pub prefix: Option<String>,
    /// Per resource, such as `secrets`, `configmaps`, `apiextensions.k8s.io/customresourcedefinitions`.
    pub resources: BTreeMap<String, ResourceStorage>,
    /// Why not all planned objects were read.
    #[serde(default)]
    pub unfinished: Option<String>,
}

/// How the values of one resource are stored. Only counted: values are never kept.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct ResourceStorage {
    /// Keys under the resource's prefix.
    pub total: u64,
    /// How many of them were looked at.
    pub looked_at: u64,
    /// Values stored unencrypted (protobuf, JSON or CBOR).
    pub plaintext: u64,
    /// Encrypted values by transformer and key name, such as `aescbc:v1:key1`, `kms:v2:vault`.
    pub encrypted: BTreeMap<String, u64>,
    pub unrecognised: u64,
}
