//! What quorate asks of each system: its API, the discovery of its servers, its locks, and its labs.
//!
//! Internal to quorate: any release may change it. Each module uses only those declared before it.
//!
//! - `backend`, `lock`, `discovery`, `containers`, `lab`, `probe`: what all systems share of each subject
//! - `system`: the trait through which those modules reach a system
//! - `etcd`, `zookeeper`, `consul`, `vault`: each has `client/` (connect, discover, query, parse, merge), `discovery.rs`,
//!   `contained.rs` and `lab.rs`, and all but Vault have `lock.rs`

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests make the files that they read"))]

use quorate_files::{files, format, input, offline, os, private, procfs, trust};
use quorate_model::{
    address, advice, consent, copies, error, facts, failure, membership, policy, profile, quorum, quote,
    stored, value,
};
use quorate_reach::{
    deadline, diagnostic, dialer, host, interrupt, kubernetes, port_probe, service, target, transport,
};

pub mod backend;
pub mod lock;
pub mod discovery;
pub mod containers;
pub mod lab;
pub mod probe;

// One folder for each system. They use the modules above, which reach them through `system`.
mod system;
mod etcd;
mod zookeeper;
mod consul;
mod vault;
