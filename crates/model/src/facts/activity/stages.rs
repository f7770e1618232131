//! The stages of a request that servers time, in terms that all systems share.

use super::usage::Reading;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A mean of fewer is mostly that of the server's start.
const LEAST_USUAL_COUNT: f64 = 100.0;
/// A server names the peers.
const MAX_STAGES: usize = 100;

/// Stages overlap and work in batches, so their means can be compared, but not added up.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Stage {
    /// A whole write.
    Write,
    /// A whole read.
    Read,
    /// A whole request of Vault.
    Request,
    /// A whole DNS query of Consul.
    Dns,
    /// The wait until the server takes up a request.
    Queue,
    /// The check of a token.
    Token,
    /// The entry in Vault's audit log.
    Audit,
    /// The wait until a majority has a write.
    Quorum,
    /// The member's own write of the log to its disk.
    Sync,
    /// A heartbeat to one peer, and its answer.
    Heartbeat,
    /// Sending entries to one peer, which includes the disk of that peer.
    Append,
    /// Applying a write to the data.
    Apply,
    /// Finding the keys of a read.
    Scan,
    /// etcd's commit of its database, which holds up requests.
    DatabaseCommit,
    /// One batch of etcd's compaction, which holds up requests.
    Compaction,
}

impl Stage {
    pub fn label(self) -> &'static str {
        match self {
            Stage::Write => "whole write",
            Stage::Read => "whole read",
            Stage::Request => "whole request",
            Stage::Dns => "DNS query",
            Stage::Queue => "queue",
            Stage::Token => "token check",
            Stage::Audit => "audit log",
            Stage::Quorum => "quorum",
            Stage::Sync => "fsync",
            Stage::Heartbeat => "heartbeat",
            Stage::Append => "replication",
            Stage::Apply => "apply",
            Stage::Scan => "key scan",
            Stage::DatabaseCommit => "database commit",
            Stage::Compaction => "compaction",
        }
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct TimerTotals {
    pub count: f64,
    pub seconds: f64,
}

/// One stage on one member, during the window.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct StageTime {
    /// Which one.
    pub stage: Stage,
    /// The other member, for a stage that is timed for each.
    pub peer: Option<String>,
    /// How often it was passed.
    pub per_second: f64,
    /// How long that took.
    pub mean_ms: f64,
    /// The mean from the server's start to the window, where the server keeps it.
    pub usual_ms: Option<f64>,
}

pub(super) fn list_stage_times(window: &Reading, seconds: f64, before: Option<&Reading>) -> Vec<StageTime> {
    let mean_ms = |totals: &TimerTotals| totals.seconds / totals.count * 1000.0;
    let passed = window.timers.iter().filter(|(_, totals)| totals.count > 0.0);
    let times = passed.map(|(key, totals)| {
        let usual = before.and_then(|before| before.timers.get(key));
        StageTime {
            stage: key.0,
            peer: key.1.clone(),
            per_second: totals.count / seconds,
            mean_ms: mean_ms(totals),
            usual_ms: usual.filter(|usual| usual.count >= LEAST_USUAL_COUNT).map(mean_ms),
        }
    });
    times.take(MAX_STAGES).collect()
}
