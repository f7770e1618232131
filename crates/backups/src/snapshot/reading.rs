//! What is remembered of a backup that was read, so that a check need not read it again.

use crate::facts::{ConsulStoredServer, FileFacts, Landmark, Landmarks};
use crate::offline::StoredLandmarks;
use crate::value::format_bytes;
use jiff::Timestamp;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::IpAddr;

/// The result of reading a backup whole.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Reading {
    /// Without a summary if only its checksum was compared, which needs no private key.
    Sound(Option<Box<BackupSummary>>),
    Damaged(BackupDamage),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "kebab-case")]
pub enum BackupDamage {
    #[error("it has changed since it was saved")]
    Changed,
    #[error("it cannot be unpacked")]
    Packing,
    #[error("it does not pass `quorate snapshot verify`")]
    Content,
}

/// Why there is no reading of a backup, as a phrase.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NotRead {
    #[error("it was not read yet")]
    NotYet,
    #[error("it has {}, and was not read yet", format_bytes(*.0))]
    TooLarge(u64),
    #[error("{0}")]
    Failed(String),
}

/// What the content of a backup shows of its cluster.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct BackupSummary {
    pub landmarks: StoredLandmarks,
    /// A cluster is asked for these, to see whether it has the same past.
    pub keys: Vec<NamedKey>,
    /// Only a Consul snapshot records when it was taken.
    pub taken_at: Option<Timestamp>,
    /// The peer address of each member, by its id. ZooKeeper lists none in its first snapshot, or if it is standalone.
    pub members: BTreeMap<String, String>,
}

/// A landmark with its name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NamedKey {
    #[serde(with = "crate::format::base64::as_text")]
    pub name: Vec<u8>,
    pub tag: u32,
    pub created: u64,
    pub modified: u64,
    /// One byte of the checksum of its value: together these tell two clusters apart, and none confirms the guess of a secret.
    pub value: Option<u8>,
}

impl NamedKey {
    /// The tag of a znode says all that its value could.
    pub(crate) fn new(name: &[u8], mark: &Landmark) -> NamedKey {
        let value = mark.value.filter(|_| !mark.is_unique()).map(|checksum| checksum as u8);
        NamedKey {
            name: name.to_owned(),
            tag: mark.tag,
            created: mark.created,
            modified: mark.modified,
            value,
        }
    }

    pub(crate) fn to_landmark(&self) -> Landmark {
        let NamedKey { tag, created, modified, value, .. } = *self;
        Landmark { created, tag, modified, rank: 1, value: value.map(u32::from), is_leased: false }
    }
}

impl Reading {
    pub fn summary(&self) -> Option<&BackupSummary> {
        match self {
            Reading::Sound(summary) => summary.as_deref(),
            Reading::Damaged(_) => None,
        }
    }
}

impl BackupSummary {
    /// A partial summary, for a snapshot whose manifest has the rest.
    pub fn from_landmarks(landmarks: &Landmarks) -> BackupSummary {
        let keys = landmarks.named.iter().map(|(name, mark)| NamedKey::new(name, mark));
        BackupSummary {
            landmarks: StoredLandmarks::new(landmarks),
            keys: keys.collect(),
            taken_at: None,
            members: BTreeMap::new(),
        }
    }

    pub fn from_files(files: &FileFacts) -> Option<BackupSummary> {
        let list_servers = |servers: &[ConsulStoredServer]| {
            servers.iter().map(|server| (server.id.clone(), server.address.clone())).collect()
        };
        let (members, taken_at) = match files {
            FileFacts::Etcd(files) => {
                let members = files.membership.members.iter();
                (
                    members
                        .map(|member| {
                            (member.id.clone(), member.peer_urls.first().cloned().unwrap_or_default())
                        })
                        .collect(),
                    None,
                )
            }
            FileFacts::Consul(files) => {
                let snapshot = files.snapshot.as_ref()?;
                (
                    list_servers(&snapshot.servers),
                    snapshot.taken_at.as_ref().and_then(|time| time.parse().ok()),
                )
            }
            FileFacts::Vault(files) => (list_servers(&files.data.as_ref()?.servers), None),
            FileFacts::Zookeeper(files) => {
                let lines = files.tree.iter().flat_map(|tree| &tree.config);
                (lines.filter_map(|line| parse_quorum_address(line)).collect(), None)
            }
        };
        let summary = BackupSummary::from_landmarks(files.contents().landmarks?);
        Some(BackupSummary { members, taken_at, ..summary })
    }

    /// Such as `the cluster of 10.0.0.1:8300, 10.0.0.2:8300`.
    pub fn describe_cluster(&self) -> String {
        let addresses: Vec<&str> = self.members.values().map(String::as_str).collect();
        match addresses.is_empty() {
            true => "an unknown cluster".to_owned(),
            false => format!("the cluster of {}", addresses.join(", ")),
        }
    }
}

/// The id and `HOST:QUORUM` of a line `server.N=HOST:QUORUM:ELECTION:ROLE;CLIENT`. A server can list itself without a host.
fn parse_quorum_address(line: &str) -> Option<(String, String)> {
    let (id, addresses) = line.strip_prefix("server.")?.split_once('=')?;
    let first = addresses.split([';', '|']).next()?;
    let (quorum, _) =
        first.trim_end_matches(":participant").trim_end_matches(":observer").rsplit_once(':')?;
    let host = quorum.rsplit_once(':')?.0.trim_matches(['[', ']']);
    let is_wildcard = host.parse().is_ok_and(|address: IpAddr| address.is_unspecified());
    (!is_wildcard).then(|| (id.to_owned(), quorum.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_line_gives_its_quorum_address() {
        for (line, expected) in [
            ("server.1=zk1:2888:3888:participant;0.0.0.0:2181", Some("zk1:2888")),
            ("server.1=[fd00::1]:2888:3888|zk1:2889:3889:observer", Some("[fd00::1]:2888")),
            ("server.1=0.0.0.0:2888:3888:participant", None),
            ("server.1=[0:0:0:0:0:0:0:0]:2888:3888:participant", None),
            ("version=100000000", None),
        ] {
            let expected = expected.map(|address| ("1".to_owned(), address.to_owned()));
            assert_eq!(parse_quorum_address(line), expected, "{line}");
        }
    }
}
