//! Facts to findings: the checks, the causes in logs, and the runbooks that findings name. No I/O, no clock and no async runtime.
//!
//! Internal to quorate: any release may change it. Each module uses only those declared before it.

use quorate_model::{
    address, advice, facts, membership, policy, profile, quorum, quote, start, stored, value,
};

pub mod runbook;
pub mod finding;
pub mod logs;
pub mod causes;
pub mod baseline;
pub mod checks;
pub mod explain;
pub mod guards;
