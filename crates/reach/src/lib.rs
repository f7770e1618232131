//! The ways to a member: hosts, service managers, and connections.
//!
//! Internal to quorate: any release may change it. Each module uses only those declared before it.

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests make the files that they read"))]

use quorate_files::{format, input, offline, os, trust};
use quorate_model::{address, consent, facts, failure, quote, text, value};

pub mod interrupt;
pub mod deadline;
pub mod diagnostic;
pub mod dialer;
pub mod host;
pub mod service;
pub mod target;
pub mod suggest;
pub mod transport;
pub mod kubernetes;
pub mod port_probe;
