//! Which life of a cluster a backup is from. A recovery continues a lineage, and a wipe begins another one.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The data that a cluster has had since it was last set up empty.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Lineage {
    /// Equal in all backups of one lineage.
    pub id: String,
}
