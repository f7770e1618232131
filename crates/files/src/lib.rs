//! The files of servers: how they are opened safely, their formats, and what they hold.
//!
//! Internal to quorate: any release may change it. Each module uses only those declared before it.
//!
//! - `os`: the system calls that only Linux has
//! - `procfs`: the text of the files in `/proc`, of this machine or another
//! - `trust`, `private`, `input`: which files may be opened, those that quorate keeps, and the secrets that the user gives
//! - `spool`: lists and maps that are too large for memory
//! - `format`: bytes to values
//! - `files`: local files as sources for `format`
//! - `offline`: what a member's files hold

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests make the files that they read"))]

use quorate_model::{
    address, advice, copies, error, facts, failure, hazard, profile, quorum, quote, start, stored, text,
    value,
};

pub mod os;
pub mod procfs;
pub mod trust;
pub mod private;
pub mod input;
pub mod spool;
pub mod format;
pub mod files;
pub mod offline;
