//! Plans of recovery and upkeep, and the one executor that changes clusters.
//!
//! Internal to quorate: any release may change it. Each module uses only those declared before it.
//!
//! - `plan`: how a change is carried out
//! - `site`: a member's host, service and directories
//! - `recover`, `maintain`: why and with which steps, for a cluster without a quorum and for one that serves
//! - `distribution`: what is left to k3s, RKE2, k0s, Talos and OpenShift

#![cfg_attr(test, allow(clippy::disallowed_methods, reason = "tests make the files that they read"))]

use quorate_backups::{repository, snapshot};
use quorate_files::{files, format, offline, os, private, procfs, spool, trust};
use quorate_model::{
    acceptance, address, advice, consent, copies, error, facts, failure, hazard, membership, profile, quorum,
    quote, start, stored, value,
};
use quorate_reach::{deadline, diagnostic, dialer, host, interrupt, service, suggest, target, transport};
use quorate_systems::{backend, discovery, lab};

pub mod plan;
mod distribution;
pub mod site;
pub mod recover;
pub mod maintain;
#[cfg(test)]
mod way_out_tests;
