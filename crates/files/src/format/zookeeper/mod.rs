//! ZooKeeper's files: snapshots of the tree (`snapshot.ZXID`, plain, gzip or snappy) and transaction logs (`log.ZXID`), of
//! every version from 3.4 on. Both are read as streams: memory is bounded whatever the size of the file.

pub mod settings;
mod unpack;
mod usage;
mod empty_snapshot;
mod epoch_log;
mod fuzzy;
mod jute;
mod key_replay;
mod landmarks;
mod log;
mod names;
mod nodes;
mod snappy;
mod snapshot;
mod snapshot_copy;
mod stored_lists;
mod summary;
mod txn;

pub use empty_snapshot::build_empty_snapshot;
pub use epoch_log::build_epoch_log;
pub use fuzzy::FuzzySnapshot;
pub(super) use key_replay::replay_transaction;
pub use key_replay::{decode_lifetime, load_snapshot, replay_log};
pub use landmarks::{LONGEST_UNCOMMITTED_MS, may_write_node, sample_transaction, trace_old_transaction};
pub use log::{
    FILE_HEADER_BYTES, LOG_HEADER, LogFileEnd, LogHeader, LogReader, LogRecord, MAX_SERVER_RECORD_BYTES,
};
pub use names::{FileName, Zxid, can_follow};
pub use nodes::{NodeHandler, read_log_nodes, read_snapshot_nodes};
pub use snappy::MAGIC as SNAPPY_MAGIC;
pub use snapshot::{SnapshotTrailer, TreeDigest, looks_like_snapshot};
pub use stored_lists::StoredLists;
pub use summary::{TreeSummary, summarize_snapshot};
pub(super) use txn::decode_txn;
pub use txn::{Txn, TxnAcl, TxnDigest, TxnHeader, TxnKind, TxnOperation};
pub use usage::count_by_prefix;
