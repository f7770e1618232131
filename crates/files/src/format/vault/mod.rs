//! Vault's files: snapshots, `vault.db`, the commands in Raft's log, and its settings. Paths are in clear text, values are not.

mod access;
mod database;
mod entries;
mod log;
mod salvage;
mod settings;
mod snapshot;
#[cfg(test)]
mod tests;

pub use super::raft::configuration::read_last_configuration;
pub use access::{StoredAccess, read_archive_access};
pub use database::{
    AppliedPosition, DATABASE_FILE, build_database, is_database, read_database, read_position,
    remove_raft_keys,
};
pub use entries::{AUDIT_TABLES, PROBE_KEY, is_housekeeping};
pub use log::{add_log_trail, append_empty_command, play_back_entries, read_log_writes, scan_recent_entries};
pub use salvage::VaultSalvage;
pub use settings::{JoinTarget, SealBlock, TcpListener, VaultSettings};
pub use snapshot::read_archive;
