//! Facts about clusters as plain data, and the decisions that need nothing else. No I/O, no clock and no async runtime.
//!
//! Internal to quorate: any release may change it. Each module uses only those declared before it.
//!
//! - `address`, `quote`, `text`, `value`: addresses, shell lines, text as editors save it, and values with units
//! - `profile`: the systems, and how they differ
//! - `facts`: what was observed
//! - `copies`: whose data a copy is, and how new
//! - `quorum`, `membership`, `start`: whether a cluster serves, what a change of members does, and what a start will do
//! - `policy`: thresholds, whose defaults are in their checks
//! - `stored`: format versions of stored files
//! - `advice`, `error`, `failure`: the next step as a value, the error that is only shown, and how a command fails
//! - `hazard`, `acceptance`: a known danger, which stops a command until it is accepted
//! - `consent`: the value without which nothing is changed

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests ask a real shell"))]

pub mod quote;
pub mod advice;
pub mod error;
pub mod address;
pub mod text;
pub mod profile;
pub mod facts;
pub mod copies;
pub mod quorum;
pub mod membership;
pub mod start;
pub mod policy;
pub mod value;
pub mod stored;
pub mod hazard;
pub mod failure;
pub mod acceptance;
pub mod consent;
