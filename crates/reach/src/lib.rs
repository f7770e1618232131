//! The ways to a member: hosts, service managers, and connections.
//!
//! Internal to quorate: any release may change it. Each module uses only those declared before it.
//!
//! - `interrupt`, `deadline`, `diagnostic`: signals, the one time limit, and the events of `QUORATE_LOG`
//! - `dialer`: the route that each connection takes
//! - `host`, `service`: where commands run, and what starts a server there
//! - `target`, `suggest`: which cluster with which credentials, and commands about it as its user has to type them
//! - `transport`, `kubernetes`, `port_probe`: TLS and HTTP, the API server, and ports as an anonymous client finds them

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests make the files that they read"))]

use quorate_files::{format, input, offline, os, procfs, trust};
use quorate_model::{address, advice, consent, error, facts, failure, quote, text, value};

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
