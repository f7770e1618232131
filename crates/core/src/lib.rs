//! What quorate knows of clusters and does to them: reading them, their files and hosts, recovery and labs. Checks, reports
//! and commands are in the `quorate` crate above, so that editing a check does not compile this again.
//!
//! Modules are in dependency order: each may use those above it, and `tests/it/layers.rs` checks that.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests make the files that they read"))]

pub mod address;
pub mod quote;
pub mod text;
pub mod facts;
pub mod quorum;
pub mod membership;
pub mod start;
pub mod policy;
pub mod value;
pub mod stored;
pub mod failure;
pub mod consent;
pub mod trust;
pub mod private;
pub mod input;
pub mod interrupt;
pub mod deadline;
pub mod dialer;
pub mod format;
pub mod files;
pub mod offline;
pub mod host;
pub mod service;
pub mod target;
pub mod suggest;
pub mod transport;
pub mod kubernetes;
pub mod listener;
pub mod backend;
pub mod lock;
pub mod inventory;
pub mod platform;
pub mod snapshot;
pub mod lab;
pub mod probe;
pub mod repository;
pub mod plan;
pub mod site;
pub mod recover;
pub mod maintain;
