//! quorate: an operations toolkit for consensus clusters.
//!
//! **facts → checks → findings → render**, and **facts → plan → executor → events**. The first steps are
//! pure; I/O is in the adapters. Modules are in dependency order: each may use those above it (`tests/it/layers.rs` checks it).

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests make the files that they read"))]

pub use quorate_core::{
    address, backend, consent, dialer, facts, failure, files, format, host, input, interrupt, inventory,
    kubernetes, lab, listener, lock, maintain, membership, offline, plan, platform, policy, private, probe,
    quorum, quote, recover, repository, service, site, snapshot, start, stored, suggest, target, text,
    transport, trust, value,
};

pub mod runbook;
pub mod finding;
pub mod causes;
pub mod baseline;
pub mod checks;
pub mod nearest;
pub mod config;
pub mod guards;
pub mod report;
pub mod drill;
pub mod survey;
pub mod render;
pub mod file_stamps;

pub mod exporter;
pub mod cli;
