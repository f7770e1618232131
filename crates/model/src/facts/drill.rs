//! Recovery drills, from their stored evidence.

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

/// Recorded drills of one system. Absent if this machine has no records: drills run on one machine, but a cluster is
/// checked from many.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DrillFacts {
    pub dir: String,
    pub scenario: String,
    /// The last drill of it that came to a verdict; `None` when there was none.
    pub last: Option<LastDrill>,
    /// The last restore drill with a backup of this cluster, if it failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub failed_restore: Option<LastDrill>,
    /// Description of changed or missing evidence; then no drill counts.
    pub broken: Option<String>,
}

/// A drill that came to a verdict.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastDrill {
    pub id: String,
    pub passed: bool,
    pub began_at: Timestamp,
}
