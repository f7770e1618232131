//! Where the members' data ended when a plan was made.

use super::MemberDirs;
use crate::facts::BackendKind;
use crate::profile::Consensus;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The last entry of a copy, ordered as servers compare logs. Both numbers are 0 if it has no data.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Position {
    /// Raft term, or the epoch of a zxid.
    pub term: u64,
    /// Raft index, or the counter of a zxid.
    pub index: u64,
}

impl Position {
    pub fn from_zxid(zxid: u64) -> Position {
        Position { term: zxid >> 32, index: zxid & 0xffff_ffff }
    }

    pub fn to_zxid(self) -> u64 {
        self.term << 32 | self.index
    }

    /// Describes the position in the terms of the system.
    pub fn describe(self, backend: BackendKind) -> String {
        match backend.profile().consensus {
            Consensus::Zab => format!("zxid {:#x}", self.to_zxid()),
            Consensus::Raft => format!("term {}, index {}", self.term, self.index),
        }
    }
}

/// The data of one member, as the plan saw it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SeenCopy {
    /// Name of the member.
    pub member: String,
    /// The directory that a recovery renames, and that of the log.
    pub at: MemberDirs,
    /// Its last entry; null if the log could not be read.
    pub position: Option<Position>,
    /// Name, size and time of its newest file. While they are the same, the log is not read again.
    pub stamp: String,
}

/// The border between the old data of ZooKeeper or Consul and what is written after a recovery.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RecoveryStart {
    /// The last entry of the data that the recovery uses.
    pub source: Position,
    /// The recovered cluster has this term or epoch, or a higher one. The old cluster has lower ones.
    pub term: u64,
}
