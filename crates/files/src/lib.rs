//! The files of servers: how they are opened safely, their formats, and what they hold.
//!
//! Internal to quorate: any release may change it. Each module uses only those declared before it.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests make the files that they read"))]

use quorate_model::{address, facts, failure, profile, quorum, start, stored, text, value};

pub mod os;
pub mod trust;
pub mod private;
pub mod input;
pub mod format;
pub mod files;
pub mod offline;
