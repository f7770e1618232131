//! Consul's files: snapshots as archives and as raft keeps them on the disk, the store of raft's log, and settings in HCL or
//! JSON.

mod archive;
mod fingerprint;
mod keys;
mod kinds;
mod landmarks;
mod last_seen;
mod log_entries;
mod log_queries;
mod log_store;
mod msgpack;
mod peers;
mod product;
mod raft_db;
mod seed;
mod settings;
mod snapshot;
mod state;
mod streams;
mod tar;
mod tokens;
mod wal;

pub(crate) use archive::is_snapshot_file;
pub use archive::{
    META_FILE, NotASnapshot, STATE_FILE, SUMS_FILE, SnapshotContents, read_archive, read_archive_fingerprint,
    read_archive_keys, read_archive_tokens, read_snapshot_files,
};
pub use landmarks::read_log_keys;
pub use last_seen::{LAST_SEEN_FILE, explain_refused_start, format_last_seen, parse_last_seen};
pub use log_entries::COMMAND_PART;
pub use log_queries::{ConsulWrite, read_log_servers, read_log_writes};
pub use log_store::{LogCopy, LogStore, NewFile, build_empty_log, read_log_store};
pub use peers::parse_peers;
pub use product::RaftProduct;
pub(crate) use product::identify_archive;
pub use seed::{SeedSnapshot, TERM_JUMP, append_key_write};
pub use settings::parse_settings;
pub use snapshot::{Crc64, SnapshotMeta, SnapshotName, parse_meta};
pub use tokens::StoredTokens;
pub use wal::{SegmentFiles, SegmentList, WAL_META_FILE, Wal, is_segment_name};
