//! Backups, and whether a restore was tested.

mod cluster_backup;
mod drill_overdue;
mod recovery_point;
pub(super) mod snapshot_age;
mod snapshot_encryption;
mod snapshot_restorable;
mod vault_storage;

use crate::finding::Check;

pub(super) const CHECKS: &[&Check] = &[
    &snapshot_age::CHECK,
    &recovery_point::CHECK,
    &snapshot_encryption::CHECK,
    &snapshot_restorable::CHECK,
    &vault_storage::CHECK,
    &drill_overdue::CHECK,
];
