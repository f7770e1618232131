//! Facts about clusters as plain data, and the decisions that need nothing else. No I/O, no clock and no async runtime.
//!
//! Internal to quorate: any release may change it. Each module uses only those declared before it.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests ask a real shell"))]

pub mod address;
pub mod quote;
pub mod advice;
pub mod text;
pub mod profile;
pub mod facts;
pub mod quorum;
pub mod membership;
pub mod start;
pub mod policy;
pub mod value;
pub mod stored;
pub mod failure;
pub mod consent;
