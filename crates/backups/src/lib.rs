//! Snapshots as files, and repositories with their shipped changes.
//!
//! Internal to quorate: any release may change it. Each module uses only those declared before it.
//!
//! - `snapshot`: a snapshot as a file
//! - `repository`: backups in a bucket or a directory

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests make the files that they read"))]

use quorate_files::{files, format, input, offline, private, trust};
use quorate_model::{
    address, advice, consent, copies, error, facts, failure, profile, quorum, quote, stored, value,
};
use quorate_reach::{diagnostic, host, interrupt, suggest, target, transport};
use quorate_systems::{backend, lab, lock};

pub mod snapshot;
pub mod repository;
