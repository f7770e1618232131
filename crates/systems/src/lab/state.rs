//! `lab.json`: the state of a lab. Written before and after each change, so that the next command knows what may be
//! running, also after a kill -9.

use super::member::MemberSpec;
use super::{LabError, io_error};
use crate::private;
use crate::stored::{ParseError, StoredFormat};
use crate::trust;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// Schema of the file and of `lab up -o json`.
pub const SCHEMA: &str = "quorate.lab/v1";
const STATE_FORMAT: StoredFormat = StoredFormat::with_schema("the lab", SCHEMA);
const STATE_FILE: &str = "lab.json";
const NEW_STATE_FILE: &str = ".lab.json.new";

/// One lab.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct Lab {
    /// `quorate.lab/v1`.
    pub schema: String,
    /// Its name, also used for the cluster in the config file.
    pub name: String,
    /// Which system.
    pub backend: String,
    /// Version of the servers.
    pub version: String,
    /// Its directory.
    pub dir: PathBuf,
    /// Config file for the other commands.
    pub config: PathBuf,
    /// TLS files; `null` without TLS.
    pub tls: Option<TlsPaths>,
    /// File with the token for clients; `null` if they need none.
    #[serde(default)]
    pub token_file: Option<PathBuf>,
    /// Its network; `null` if the lab is not isolated.
    pub network: Option<LabNetwork>,
    /// Groups that cannot reach each other; empty without a partition.
    #[serde(default)]
    pub partition: Vec<Vec<String>>,
    /// Its members, in order.
    pub members: Vec<LabMember>,
}

/// One member.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct LabMember {
    /// `n1`, `n2`, …
    pub name: String,
    /// Its state.
    pub state: MemberState,
    /// Its process id; `null` if it is not running.
    pub pid: Option<u32>,
    /// Start time of the process in clock ticks since boot (field 22 of `/proc/PID/stat`), to detect a reused process
    /// id.
    pub started_ticks: Option<u64>,
    /// Client endpoint.
    pub endpoint: String,
    /// IPv4 address.
    pub address: String,
    /// Port numbers by role.
    pub ports: BTreeMap<String, u16>,
    /// Network namespace; `null` if the lab is not isolated.
    pub namespace: Option<String>,
    /// Data directory.
    pub data_dir: PathBuf,
    /// Log file.
    pub log: PathBuf,
    /// How to run it.
    pub spec: MemberSpec,
}

/// State of a member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum MemberState {
    /// Starting, or started by a command that was interrupted.
    Starting,
    /// Its process is running.
    Running,
    /// Its process is paused by a signal and can be resumed.
    Paused,
    /// Stopped by the lab.
    Exited,
    /// Exited unexpectedly.
    Dead,
}

impl MemberState {
    /// The word of the JSON contract.
    pub fn name(self) -> &'static str {
        match self {
            MemberState::Starting => "starting",
            MemberState::Running => "running",
            MemberState::Paused => "paused",
            MemberState::Exited => "exited",
            MemberState::Dead => "dead",
        }
    }
}

/// TLS files of a lab.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct TlsPaths {
    /// Directory of the TLS files.
    pub dir: PathBuf,
    /// The CA that signed every certificate.
    pub ca: PathBuf,
    /// The client certificate for quorate.
    pub cert: PathBuf,
    /// Its key.
    pub key: PathBuf,
}

impl TlsPaths {
    pub fn in_dir(dir: PathBuf) -> TlsPaths {
        TlsPaths {
            ca: dir.join("ca.pem"),
            cert: dir.join("client.pem"),
            key: dir.join("client-key.pem"),
            dir,
        }
    }

    pub fn cert_of(&self, member: &str) -> PathBuf {
        self.dir.join(format!("{member}.pem"))
    }

    pub fn key_of(&self, member: &str) -> PathBuf {
        self.dir.join(format!("{member}-key.pem"))
    }

    /// A member's key and certificate in one file, as Java's servers read PEM.
    pub fn bundle_of(&self, member: &str) -> PathBuf {
        self.dir.join(format!("{member}-bundle.pem"))
    }
}

/// A bridge with its own subnet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct LabNetwork {
    /// The subnet is `10.231.<index>.0/24`, the bridge `qlab<index>`.
    pub index: u8,
    /// Hardware address of the bridge, which identifies the lab.
    pub mac: String,
}

impl Lab {
    /// Reads `lab.json` of a directory; `None` when there is none.
    pub fn read(dir: &Path) -> Result<Option<Lab>, LabError> {
        let path = dir.join(STATE_FILE);
        let bytes = match trust::read_record(&path) {
            Ok(bytes) => bytes,
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
            Err(error) => return Err(io_error("cannot read", &path)(error)),
        };
        STATE_FORMAT.parse(&bytes).map(Some).map_err(|error| match error {
            ParseError::Newer(newer) => LabError::Newer { dir: dir.to_owned(), newer },
            ParseError::Invalid(error) => io_error("cannot read", &path)(error.into()),
        })
    }

    /// Replaces `lab.json` atomically. A process that writes holds the lab's lock, so one name for the new file is enough.
    pub fn write(&self) -> Result<(), LabError> {
        let path = self.dir.join(STATE_FILE);
        let new = self.dir.join(NEW_STATE_FILE);
        let write = || {
            let mut text = serde_json::to_vec_pretty(self)?;
            text.push(b'\n');
            private::write_private_file(&new, &text)?;
            std::fs::rename(&new, &path)
        };
        write().map_err(io_error("cannot write", &path))
    }

    /// Every file that [`Lab::write`] may leave in a directory.
    pub(super) fn state_files(dir: &Path) -> [PathBuf; 2] {
        [dir.join(NEW_STATE_FILE), dir.join(STATE_FILE)]
    }

    /// A member by name.
    pub fn find_member(&self, name: &str) -> Result<&LabMember, LabError> {
        self.members.iter().find(|m| m.name == name).ok_or_else(|| LabError::NoSuchMember {
            lab: self.name.clone(),
            name: name.to_owned(),
            known: self.members.iter().map(|m| m.name.clone()).collect(),
        })
    }

    /// What clients connect to, of every member.
    pub fn endpoints(&self) -> Vec<&str> {
        self.members.iter().filter(|m| !m.is_api_server()).map(|m| m.endpoint.as_str()).collect()
    }
}
