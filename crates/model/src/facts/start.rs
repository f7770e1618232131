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
    /// Whether the time ran out before its log was compared with theirs.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_history_unread: bool,
    /// The unfinished recovery that has left its mark beside its data. Only the executor reads this: `check` reports the run itself.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub recovery: Option<String>,
    /// Unknown if its service starts a script.
    pub settings: Observed<StartSettings>,
    /// Where a script hides the settings, this is about the files that its running process was given.
    #[serde(skip_serializing_if = "StartTls::is_hidden")]
    pub tls: StartTls,
    #[serde(skip_serializing_if = "StartMounts::is_complete")]
    pub mounts: StartMounts,
}

/// Whether the disks that a host declares for the directories of a server are mounted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StartMounts {
    /// No mount is missing, or the host declares no mounts. The platform mounts the volumes of a container.
    #[default]
    Complete,
    Missing {
        mount_point: String,
        /// `/etc/fstab`, or the file of a mount unit.
        declared_in: String,
    },
    Unread {
        why: String,
    },
}

impl StartMounts {
    pub fn is_complete(&self) -> bool {
        *self == StartMounts::Complete
    }
}

/// Whether a server can use the TLS files that it reads at its start.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum StartTls {
    /// It is not known which files it reads, if any.
    #[default]
    Hidden,
    /// The TLS files are usable, or the server reads no TLS files.
    Usable,
    Unusable(TlsDefect),
    /// No defect was found, but this file could not be judged.
    Unread {
        path: String,
        why: String,
    },
}

impl StartTls {
    pub fn is_hidden(&self) -> bool {
        *self == StartTls::Hidden
    }
}

/// What is proven to be wrong with a TLS file. It has only paths, never content.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TlsDefect {
    Missing {
        path: String,
    },
    NoCertificate {
        path: String,
    },
    NoKey {
        path: String,
    },
    /// In a Java key store, both paths are the same.
    Mismatch {
        key: String,
        certificate: String,
    },
    WrongPassword {
        store: String,
    },
}

impl std::fmt::Display for TlsDefect {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            TlsDefect::Missing { path } => write!(f, "the file {path} does not exist"),
            TlsDefect::NoCertificate { path } => write!(f, "{path} contains no certificate"),
            TlsDefect::NoKey { path } => write!(f, "{path} contains no private key"),
            TlsDefect::Mismatch { key, certificate } if key == certificate => {
                write!(f, "the key in {key} does not belong to the certificate in that file")
            }
            TlsDefect::Mismatch { key, certificate } => {
                write!(f, "the key {key} does not belong to the certificate {certificate}")
            }
            TlsDefect::WrongPassword { store } => {
                write!(f, "the configured password does not open {store}, or that file is damaged")
            }
        }
    }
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
    /// Why the server rejects the settings.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refusal: Option<String>,
    /// Why they allow no start, whatever its data is. If possible, in the words of its own program.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rejection: Option<String>,
    /// The id that Consul or Vault takes instead of that in its file `node-id`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub node_id: Option<String>,
    /// What they name and a start would not find: a program, a file or a service. A clause.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub lack: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub peer_files: Option<PeerFiles>,
}
