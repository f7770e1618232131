//! Consul's files: snapshots as archives and as raft keeps them on the disk, the store of raft's log, and settings in HCL or
//! JSON.

mod archive;
mod fingerprint;
mod key_replay;
mod keys;
pub(super) mod kinds;
mod landmarks;
mod last_seen;
mod log_changes;
mod log_queries;
mod seed;
mod settings;
mod state;
mod tokens;
mod usage;

pub use super::raft::archive::NotASnapshot;
pub(crate) use super::raft::archive::is_snapshot_file;
pub use super::raft::configuration::find_last_servers;
pub use super::raft::log_entries::COMMAND_PART;
pub use super::raft::log_store::TERM_JUMP;
pub use super::raft::log_store::{LogCopy, LogStore, NewFile, build_empty_log, read_log_store};
pub use super::raft::new_archive::NewArchive;
pub use super::raft::peers::parse_peers;
pub use super::raft::product::RaftProduct;
pub(crate) use super::raft::product::identify_archive;
pub use super::raft::proof::{RaftClaim, check_entries};
pub use super::raft::rescue::{RescuedRaftLog, list_written_keys};
pub use super::raft::snapshot::{Crc64, SnapshotMeta, SnapshotName, parse_meta};
pub use super::raft::wal::{SegmentFiles, SegmentList, WAL_META_FILE, Wal, is_segment_name};
pub use super::raft::{META_FILE, STATE_FILE, SUMS_FILE};
pub use archive::{
    SnapshotContents, read_archive, read_archive_fingerprint, read_archive_keys, read_archive_tokens,
    read_snapshot_files,
};
pub use key_replay::{KeyReplay, classify_lifetime, load_archive};
pub use landmarks::{UnreadLog, read_log_keys};
pub use last_seen::{LAST_SEEN_FILE, explain_refused_start, format_last_seen, parse_last_seen};
pub use log_changes::{ConsulChange, ConsulEntry, play_back_entries, scan_recent_entries};
pub use log_queries::{ConsulWrite, read_log_servers, read_log_writes};
pub use seed::{SeedSnapshot, append_key_write};
pub use settings::{merge_settings, parse_settings};
pub use tokens::{Grant, StoredTokens};
pub use usage::count_by_prefix;
