//! What the checks say about a change: which findings forbid it.

mod member_changes;
#[cfg(test)]
mod quorum_tests;

pub use member_changes::{ForbiddingFinding, find_forbidding_finding};
