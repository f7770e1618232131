//! Recovery drills: a temporary cluster of real servers, clients that record the result of each write, a fault, the
//! recovery that `quorate recover` does, and a verdict with evidence. What happens in a scenario is in `scenarios/`;
//! what differs between systems is in one file for each ([`system::DrillSystem`]).

pub mod newest_backup;
pub mod backup;
mod by_hand;
pub mod chain;
mod consul;
mod context;
pub mod databases;
pub mod due;
mod etcd;
pub mod evidence;
pub mod facts;
pub mod kubernetes_keys;
pub mod newer;
pub mod oracle;
mod paused_client;
pub mod proxy;
pub mod readiness;
mod recovery;
mod replicas;
pub mod report;
mod run;
pub mod scenarios;
pub mod seal_service;
mod steps;
mod system;
pub mod timeline;
mod vault;
mod writer;
mod zookeeper;

pub use context::{ProgressMessage, RecoveryCommand};
pub use run::{DrillEnvironment, DrillOutcome, DrillRequest, run};

/// Why a drill could not be completed. Its lab has been removed unless the message says otherwise.
#[derive(Debug, thiserror::Error)]
pub enum DrillError {
    #[error(transparent)]
    Lab(#[from] crate::lab::LabError),
    #[error("{scenario} needs {need}: {why}")]
    Needs { scenario: &'static str, need: &'static str, why: String },
    #[error("{scenario} is not for {system}: {why}")]
    Unsuited { scenario: &'static str, system: &'static str, why: &'static str },
    #[error("the restored server cannot be isolated from the network: {0}")]
    NoSandbox(String),
    #[error("cannot write evidence to {path}: {error}")]
    Evidence { path: std::path::PathBuf, error: std::io::Error },
    #[error("interrupted")]
    Interrupted,
}
