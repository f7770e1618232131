//! The files of HashiCorp's Raft library, which Consul, Vault and Nomad share: both stores of its log, the frame of a snapshot's
//! archive, and `peers.json`. Only the summary of a log, in `log_entries`, reads commands, as those of Consul.

pub(super) mod archive;
pub(super) mod configuration;
pub(super) mod log_entries;
pub(super) mod log_store;
pub(super) mod msgpack;
pub(super) mod command_parts;
pub(super) mod new_archive;
pub(super) mod peers;
pub(super) mod product;
pub(super) mod proof;
mod raft_db;
pub(super) mod rescue;
pub(super) mod snapshot;
pub(super) mod streams;
pub(super) mod tar;
pub(super) mod wal;

pub const META_FILE: &str = "meta.json";
pub const STATE_FILE: &str = "state.bin";
/// The SHA-256 of the other two files.
pub const SUMS_FILE: &str = "SHA256SUMS";
/// Only snapshots of Vault have this file.
pub(super) const SEALED_SUMS_FILE: &str = "SHA256SUMS.sealed";
