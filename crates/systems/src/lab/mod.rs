//! Temporary clusters of real servers on this machine.
//!
//! The lab handles processes, ports, files, network namespaces and readiness. Each system has one file that describes
//! its members ([`member::LabServer`]). The description is stored in `lab.json`, which is all that later commands need.
//!
//! `sandbox/` leaves no way out to a server with a user's data, and `trial.rs` controls one such server.

mod api_server;
mod certificates;
mod config;
mod control;
mod home;
pub mod member;
mod network;
mod ports;
mod process;
mod sandbox;
pub mod servers;
pub mod state;
pub mod trial;
mod up;
mod ready;

pub use crate::consul::lab as consul;
pub use crate::etcd::lab as etcd;
pub use crate::vault::lab as vault;
pub use crate::zookeeper::lab as zookeeper;
pub use control::{ActionEffect, ActionOutcome, KILL, LabControl, UNSEAL_KEY_FILE, parse_signal};
pub use home::{LabEntry, LabHome};
pub use ready::{StartProgress, keep_unsealed};
pub use sandbox::{NO_ROUTE, Sandbox, open_routes, run_sandbox_stage};
pub use up::{TlsRequest, UpRequest, start_lab};

use crate::advice::{Advice, QuorateCommand, advice};
use crate::facts::BackendKind;
use crate::failure::{Failure, FailureKind};
use crate::stored::NewerFormat;
use crate::system::find_system;
use std::io;
use std::path::{Path, PathBuf};

/// The servers that `scripts/servers` installs.
pub const SERVER_PROGRAMS: &[&servers::ServerProgram] =
    &[&etcd::PROGRAM, &zookeeper::PROGRAM, &consul::PROGRAM, &vault::PROGRAM];

pub fn find_server(backend: BackendKind) -> &'static dyn member::LabServer {
    find_system(backend).lab()
}

#[derive(Debug, thiserror::Error)]
pub enum LabError {
    #[error(transparent)]
    Server(#[from] servers::ServerError),
    #[error("lab `{name}` already exists in {}", dir.display())]
    Exists { name: String, dir: PathBuf },
    #[error(
        "`{0}` is not a valid lab name: use at most 30 lower-case letters, digits and dashes, but not a member name \
         such as n1"
    )]
    Name(String),
    #[error("no directory for labs: neither XDG_STATE_HOME nor HOME is set")]
    Homeless,
    #[error("{} is not empty", .0.display())]
    NotEmpty(PathBuf),
    #[error("{} is not a lab directory (.quorate-lab is missing): nothing was changed", .0.display())]
    NotALab(PathBuf),
    #[error("{}: {newer}", dir.display())]
    Newer { dir: PathBuf, newer: NewerFormat },
    #[error("there is no lab `{name}`")]
    NoSuchLab { name: String, known: Vec<String> },
    #[error("{}", if known.is_empty() { "there is no lab" } else { "there are several labs: give the name of one" })]
    WhichLab { known: Vec<String> },
    #[error("lab `{lab}` has no member `{name}`")]
    NoSuchMember { lab: String, name: String, known: Vec<String> },
    #[error("`{text}` is not a valid partition: {reason}")]
    Groups { text: String, reason: String },
    #[error("QUORATE_LAB_PORTS is `{0}`: give the first and the last port, such as 20000-20099")]
    PortRange(String),
    #[error("{count} free ports are needed, but there are fewer from {first} to {last}")]
    NoFreePorts { count: usize, first: u16, last: u16 },
    #[error("unknown signal `{0}`")]
    Signal(String),
    #[error("network namespaces need root (current user id: {uid})")]
    NotRoot { uid: u32 },
    #[error(
        "lab `{0}` was created without --isolated: its members use the loopback interface, which cannot be partitioned"
    )]
    NotIsolated(String),
    #[error("`{command}` failed: {reason}")]
    Network { command: String, reason: String },
    #[error("another quorate is working on lab `{0}`")]
    Busy(String),
    #[error("{member} {what}")]
    NotReady {
        member: String,
        what: String,
        /// The first and the last lines of its log.
        log: Vec<String>,
    },
    #[error("{member} (process {pid}) did not exit")]
    Unstoppable { member: String, pid: u32 },
    #[error("interrupted")]
    Interrupted,
    #[error("cannot create certificates: {0}")]
    Certificates(#[from] rcgen::Error),
    #[error("{what}: {source}")]
    Io {
        /// What was tried, with the path.
        what: String,
        #[source]
        source: io::Error,
    },
}

impl From<LabError> for Failure {
    fn from(error: LabError) -> Self {
        let kind = match &error {
            LabError::Exists { .. }
            | LabError::NotEmpty(_)
            | LabError::NotALab(_)
            | LabError::Newer { .. }
            | LabError::NotRoot { .. }
            | LabError::NotIsolated(_)
            | LabError::Busy(_) => FailureKind::Refused,
            LabError::Name(_)
            | LabError::NoSuchLab { .. }
            | LabError::WhichLab { .. }
            | LabError::NoSuchMember { .. }
            | LabError::Groups { .. }
            | LabError::PortRange(_)
            | LabError::Signal(_) => FailureKind::Usage,
            LabError::Server(_)
            | LabError::Homeless
            | LabError::NoFreePorts { .. }
            | LabError::Network { .. }
            | LabError::NotReady { .. }
            | LabError::Unstoppable { .. }
            | LabError::Interrupted
            | LabError::Certificates(_)
            | LabError::Io { .. } => FailureKind::Failed,
        };
        let hint = lab_hint(&error);
        let failure = Failure::new(kind, error.to_string());
        hint.into_iter().fold(failure, Failure::hint)
    }
}

fn lab_hint(error: &LabError) -> Option<Advice> {
    let known = |what: &str, known: &[String]| {
        Some(if known.is_empty() {
            "make one with `quorate lab up etcd`".into()
        } else {
            format!("known {what}: {}", known.join(", ")).into()
        })
    };
    match error {
        LabError::Server(error) => Some(error.hint().into()),
        LabError::Exists { name, .. } => {
            let down = QuorateCommand::new("lab down").operand(name);
            Some(advice!("take it down with {down}, or give another --name", down))
        }
        LabError::Homeless => Some("set HOME, or XDG_STATE_HOME to an absolute path".into()),
        LabError::NotEmpty(_) => Some("give --dir an empty directory, or one that does not exist; `quorate lab down --dir` removes a kept lab".into()),
        LabError::Newer { .. } => Some("use the newer quorate for this lab, also to take it down".into()),
        LabError::NotALab(_) => Some("remove it yourself if it is of no use".into()),
        LabError::NoSuchLab { known: labs, .. } | LabError::WhichLab { known: labs } => known("labs", labs),
        LabError::NoSuchMember { known: members, .. } => known("members", members),
        LabError::Groups { .. } => Some("write groups such as 'n1,n2|n3', in quotes".into()),
        LabError::Signal(_) => Some("write a number such as 9, or a name such as TERM".into()),
        LabError::NotRoot { .. } => Some("run as root, or leave out --isolated".into()),
        LabError::NotIsolated(_) => {
            Some("make one with `quorate lab up etcd --isolated` (needs root)".into())
        }
        LabError::Busy(_) => Some("try again when it is done, or see `quorate lab status`".into()),
        LabError::NotReady { .. } => {
            Some("see the log above; --timeout gives a slow machine more time".into())
        }
        LabError::NoFreePorts { .. } => {
            Some("remove labs (`quorate lab status`, `quorate lab down`), or give more ports in QUORATE_LAB_PORTS".into())
        }
        LabError::Name(_)
        | LabError::PortRange(_)
        | LabError::Network { .. }
        | LabError::Unstoppable { .. }
        | LabError::Interrupted
        | LabError::Certificates(_)
        | LabError::Io { .. } => None,
    }
}

fn io_error<'a>(what: &'a str, path: &'a Path) -> impl FnOnce(io::Error) -> LabError + 'a {
    move |source| LabError::Io { what: format!("{what} {}", path.display()), source }
}

fn random_bytes<const N: usize>() -> Result<[u8; N], LabError> {
    crate::trust::random_bytes()
        .map_err(|source| LabError::Io { what: "cannot make a secret".into(), source })
}
