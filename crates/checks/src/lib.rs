//! Facts to findings: the checks, the causes in logs, and the runbooks that findings name. No I/O, no clock and no async runtime.
//!
//! Internal to quorate: any release may change it. Each module uses only those declared before it.
//!
//! - `runbook`: the pages of `runbooks/`, built in. The folder of that name here is a link, because a package must contain what it
//!   embeds.
//! - `finding`: the types of a check and its results
//! - `logs`, `causes`: what happened by the logs, and why a server does not start
//! - `baseline`: who is supposed to be a member
//! - `checks`: one file for each check
//! - `explain`: the answer of `diagnose`
//! - `guards`: which findings forbid a change

use quorate_model::{
    address, advice, copies, error, facts, membership, policy, profile, quorum, quote, start, stored, value,
};

pub mod runbook;
pub mod finding;
pub mod logs;
pub mod causes;
pub mod baseline;
pub mod checks;
pub mod explain;
pub mod guards;
