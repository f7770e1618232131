//! What the machine of a member shows, if the member does not serve.

use super::Observed;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::IpAddr;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct MemberMachine {
    /// The ssh destination; `None` for the machine that made the observation.
    pub ssh: Option<String>,
    /// Whether that login becomes root through sudo.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub uses_sudo: bool,
    pub activity: Observed<ServerActivity>,
    /// The client URL in its settings, where it was found on the machine that looked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub endpoint: Option<String>,
    /// The addresses of the machine's network interfaces; empty if they were not read.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub addresses: Vec<IpAddr>,
    /// `None` if no service is declared.
    pub service: Option<ServiceRuns>,
    pub log: Observed<LogReading>,
    /// A command that shows that log.
    pub log_command: Option<String>,
    /// The file or directory with the server's settings.
    pub settings: Option<String>,
    pub data_dir: Option<String>,
    pub disk: Observed<DiskState>,
    /// Whether it serves as the only member of its cluster, while members of another cluster send it their messages.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_called_by_other_cluster: bool,
    /// Set if it is a pod or a container.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub container: Option<ContainerLook>,
    /// The open run, according to the files beside the member's data.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub run: Option<super::OpenRun>,
    /// Whether the last run that has left its journal beside its data is a recovery. If that still holds the server, the data may be of
    /// a cluster that was given up.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_left_by_recovery: bool,
    /// Whether its log ends before a recovery that has given the other servers new keys for their connections.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_data_from_before_recovery: bool,
    /// `None` if its data directory is not known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub start: Option<super::StartFacts>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ContainerLook {
    pub name: String,
    /// The text is the message of Kubernetes, which is not yet escaped.
    pub obstacle: Option<(PodObstacle, String)>,
    /// A command that shows its state and events.
    pub describe_command: String,
    /// A container that was created and not started. Its volumes may be new, or those of its predecessor.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_never_run: bool,
}

/// What keeps a server from running, outside of the server itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum PodObstacle {
    NotCreated,
    /// With OrderedReady, an earlier pod is not ready.
    WaitsForTurn,
    Gated,
    Unschedulable,
    NodeLost,
    Terminating,
    Evicted,
    Volume,
    Image,
    /// The container cannot be made: a Secret, a ConfigMap or its program is missing.
    Settings,
    InitContainer,
    /// The kubelet has killed it because a probe failed.
    Probe,
    Starting,
    Paused,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ServerActivity {
    Running,
    /// It has no process, but its service starts one, now or after a pause.
    Restarting,
    Stopped,
}

/// What a service manager remembers of the runs of a server.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ServiceRuns {
    /// Such as `the unit etcd`.
    pub name: String,
    /// How often it has started the server again by itself.
    pub restarts: Option<u64>,
    pub ending: Option<RunEnding>,
    pub obstacle: Option<StartObstacle>,
    /// The command line that starts the server, or starts it again; `None` if the service does that by itself.
    pub start_line: Option<String>,
    /// What must come before that while the server runs.
    pub stop_line: Option<String>,
    /// As whom it runs the server; `None` for root, or if it does not tell.
    pub user: Option<String>,
    /// The file in which the service is defined.
    pub definition: Option<String>,
}

/// How the last run ended, if badly.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RunEnding {
    OutOfMemory,
    /// The service manager ended it, because it was not ready in time.
    StartTimeout,
    /// The program was never run: it, its user, its directory or a file of variables is missing.
    NotExecuted,
    Signal(u8),
    ExitCode(u8),
}

/// What keeps a service from starting anything.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StartObstacle {
    /// A run of quorate has disabled it.
    Held,
    Other {
        /// A phrase, such as `is masked`.
        what: String,
        /// The command line that removes it, if there is one.
        cure: Option<String>,
    },
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DiskState {
    /// Whether the data directory has the files of a member that has run.
    pub has_data: bool,
    pub free_bytes: Option<u64>,
    /// The first file that the service's user may not write, and its owner.
    pub foreign_file: Option<(String, String)>,
    /// Whether `inspect` finds damage; `None` if the files were not read.
    pub is_damaged: Option<bool>,
    /// Whether the member list in Vault's files was read, and has a single server.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub lists_one_server: bool,
    /// Whether ZooKeeper's dataLogDir is its dataDir under another name.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_log_dir_alias: bool,
    /// Whether the file system of the data directory is mounted read-only.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_read_only: bool,
}

/// What the last run in a log shows. Secrets are taken out, but the text is not yet escaped.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LogReading {
    /// The one that counts most comes first.
    pub causes: Vec<LoggedCause>,
    /// The log's last lines of the level error, or worse.
    pub errors: Vec<String>,
    pub has_served: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoggedCause {
    /// The id in the catalogue of causes.
    pub id: String,
    /// What its pattern took from the line.
    pub values: BTreeMap<String, String>,
    pub line: String,
}
