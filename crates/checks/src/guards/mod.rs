//! What the checks say about a change: which findings forbid it.

mod member_changes;
mod restart;

pub use member_changes::{ForbiddingFinding, find_forbidding_finding, find_stop_obstacle};
pub use restart::{RestartObstacle, UPGRADE_GATE, find_restart_obstacle, find_upgrade_obstacle};
