//! quorate: an operations toolkit for consensus clusters.
//!
//! **facts → checks → findings → render**, and **facts → plan → executor → events**. The first steps are
//! pure; I/O is in the adapters. Modules are in dependency order: each may use those above it (`tests/it/layers.rs` checks it).
//!
//! - `config`, `nearest`: the config file, and suggestions for misspelled words
//! - `report`, `render`: the JSON documents, and their other formats
//! - `survey`, `activity`, `fleet`: what only hosts know, the measurements of `diagnose`, and the query of many clusters
//! - `observed`: the guards of a change that need the checks
//! - `drill`, `snapshot_diff`, `config_comparison`, `exporter`: the work of `drill`, `snapshot diff`, `config check` and `serve`
//! - `file_stamps`, `log_files`: changed files, and compressed or rotated logs
//! - `cli`: arguments and output

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests make the files that they read"))]

pub use quorate_backups::{repository, snapshot};
pub use quorate_checks::{baseline, causes, checks, explain, finding, guards, logs, runbook};
pub use quorate_files::{files, format, input, offline, os, private, procfs, spool, trust};
pub use quorate_model::{
    acceptance, address, advice, consent, copies, error, facts, failure, hazard, membership, policy, profile,
    quorum, quote, start, stored, text, value,
};
pub use quorate_plans::{maintain, plan, recover, site};
pub use quorate_reach::{
    diagnostic, dialer, host, interrupt, kubernetes, port_probe, service, suggest, target, transport,
};
pub use quorate_systems::{backend, containers, discovery, lab, lock, probe};

// The names under which these modules were released.
#[doc(hidden)]
pub use {containers as platform, discovery as inventory, port_probe as listener};

pub mod nearest;
pub mod config;
pub mod report;
pub mod drill;
pub mod survey;
pub mod snapshot_diff;
pub mod render;
pub mod config_comparison;
pub mod file_stamps;
pub mod log_files;

pub mod activity;
pub mod fleet;
pub mod observed;
pub mod exporter;
pub mod cli;
