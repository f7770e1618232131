//! Lines of a log that mean the same on every system, with whom or what they are about.

use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A series of lines of one kind, one member and one subject.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Sign {
    /// What they report.
    pub kind: SignKind,
    /// The member that logged them.
    pub member: String,
    /// A client, a key prefix, a mount or a node, as the kind says; `null` if the lines name none, or too many.
    pub subject: Option<String>,
    /// When the first one began.
    #[schemars(with = "String")]
    pub first: Timestamp,
    /// When the last one was logged.
    #[schemars(with = "String")]
    pub last: Timestamp,
    /// How many lines.
    pub count: u64,
    /// The sum of the durations that they report.
    pub total_ms: f64,
    /// The longest of them.
    pub worst_ms: f64,
}

/// What a line reports.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum SignKind {
    /// A request took too long.
    SlowRequest,
    /// By etcd's trace, a slow write waited mostly to be committed and applied.
    CommitWait,
    /// A slow read waited mostly for the leader, or for the member to catch up.
    QuorumWait,
    /// A slow request waited mostly for the database.
    DatabaseWait,
    /// A slow read spent its time on a range of keys. Subject: their prefix.
    LargeRead,
    /// A slow answer was large. Subject: the client.
    LargeAnswer,
    /// A leader's heartbeat was late.
    LateHeartbeat,
    /// etcd has compacted its history.
    Compaction,
    /// etcd has defragmented its database.
    Defragmentation,
    /// A session has timed out. Subject: its timeout in milliseconds.
    SessionTimeout,
    /// A client came back, and its session had expired. Subject: the client.
    SessionLost,
    /// A token or a login was refused. Subject: the client.
    BadCredentials,
    /// A client lacks a permission. Subject: the client.
    Forbidden,
    /// A request or a value is above a limit. Subject: the client.
    TooLarge,
    /// A client has seen later data than the server has. Subject: the client.
    ClientAhead,
    /// A rate limit refused a request. Subject: the client.
    RateLimit,
    /// A client has too many connections. Subject: the client.
    ConnectionLimit,
    /// A TLS handshake failed. Subject: the other side.
    FailedHandshake,
    /// A member asked for votes while the others had a leader. Subject: that member.
    LoneCandidate,
    /// The server has too many open files.
    OutOfFiles,
    /// A disk is full.
    OutOfSpace,
    /// The heap of the JVM is full.
    OutOfHeap,
    /// Consul's gossip has declared a node failed. Subject: the node.
    NodeFailed,
    /// A DNS recursor of Consul failed. Subject: its address.
    RecursorFailed,
    /// Another datacenter of Consul cannot be reached. Subject: its name.
    DatacenterFailed,
    /// Consul's replication from the primary datacenter failed.
    ReplicationFailed,
    /// Vault could not write its audit log. Subject: the file.
    AuditFailed,
    /// Vault could not revoke a lease. Subject: the mount.
    RevocationFailed,
    /// A standby of Vault could not forward a request.
    ForwardingFailed,
    /// The peers of a Vault server do not know the name in its cluster certificate.
    UnknownClusterName,
    /// A server of Vault has begun to become active.
    TakeoverBegan,
    /// It has finished.
    TakeoverEnded,
}
