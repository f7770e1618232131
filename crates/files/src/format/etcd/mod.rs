//! etcd's files: the database in bbolt, the digest behind a snapshot, the write-ahead log, the `.snap` files.

mod proto;
mod revision;
mod newest_rows;
mod new_database;
mod raised_revision;
mod appended_rows;
mod buckets;
mod accounts;
mod digest;
mod summary;
mod hash_kv;
mod key_replay;
mod landmarks;
mod compaction;
pub mod wal;
mod snap;
mod consistency;
pub mod salvage;

pub use accounts::{Account, Accounts, read_accounts};
pub use appended_rows::{AppendedRows, UNKNOWN_TTL_S, encode_lease};
pub use buckets::{
    AlarmRecord, AuthRecords, ConfState, DowngradeRecord, LeaseRecord, MemberRecord, MetaRecords,
    RolePermission, SystemRecords, UserRecord,
};
pub use compaction::write_compacted_database;
pub use consistency::{Discrepancy, find_discrepancies};
pub use digest::{SnapshotDigest, find_appended_bytes, has_digest, read_digest};
pub use hash_kv::{HashKv, compute_hash_kv};
pub use key_replay::replay_database;
pub use landmarks::{read_old_revisions, sample_row};
pub use new_database::build_member_database;
pub use raised_revision::raise_revision;
pub use revision::{KeyValue, Revision, Row, RowChange};
pub use snap::{SnapFile, parse_snap_name, read_snap_file};
pub use summary::{
    BucketSize, DatabaseSummary, KeySpace, OTHER_PREFIX, PrefixSize, key_prefix, summarize_database,
};
