//! What steps work on: services, processes and directories of a host.

use crate::service::{ServiceManager, ServiceState};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// A server on its host: how it is started and stopped, and how it is recognised.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ServiceSpec {
    /// The service manager.
    pub manager: ServiceManager,
    /// How it stood when the plan was made: what starting it again brings back.
    pub standing: ServiceState,
    /// What its process looks like, so that it can be seen that none is left.
    pub trace: ProcessSpec,
}

/// What a process looks like: its program has this name, and its arguments or environment name this path.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ProcessSpec {
    /// File name of the program.
    pub program: String,
    /// The path, as the process was given it.
    pub path: PathBuf,
    /// Its data directory on the host, where that has another name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data_dir: Option<PathBuf>,
}

/// A data directory on a host.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MemberDirs {
    /// One of the plan's hosts.
    pub host: String,
    /// Absolute path there.
    pub dir: PathBuf,
    /// The directory of the log, where it is not inside.
    pub wal_dir: Option<PathBuf>,
}

impl MemberDirs {
    pub(crate) fn log_dir(&self) -> PathBuf {
        self.wal_dir.clone().unwrap_or_else(|| self.dir.join("member/wal"))
    }
}

/// Whom files belong to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Ownership {
    /// User id.
    pub uid: u32,
    /// Group id.
    pub gid: u32,
    /// Permission bits of the directory.
    pub mode: u32,
}
