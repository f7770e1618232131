//! etcd's write-ahead log: frames in segments, a checksum chained through all of them, and a replay that says of every
//! entry whether it is committed, applied or uncertain.
//!
//! A log ends in zeros, at the end of its last file, or in a torn record: the one damage that a crash leaves and that
//! etcd repairs by cutting it off. Everything else that is wrong is [`Damage`](crate::format::source::Damage), also where
//! etcd would take it for the end and silently lose what stands behind.

mod frame;
mod record;
mod unsynced;
mod writer;
mod rewrite;
mod reader;
mod scan;
mod trail;
mod replay;
mod operation;
pub(super) mod request;
pub(super) mod rescue;
#[doc(hidden)]
pub mod fixtures;
#[cfg(test)]
mod tests;

pub use operation::{Comparison, ConfChange, ConfChangeKind, EntryOperation};
pub use reader::{LogSegment, RecordPosition, TornRecord, WalEnding, parse_segment_name};
pub use record::{EntryKind, HardState, LogIdentity, RaftEntry, SnapshotRecord, WalRecord};
pub use replay::{EntryStatus, LogReplay, ReplayedEntry};
pub use rewrite::{RewrittenLog, rewrite_as_committed, rewrite_without_newer_snapshots};
pub use scan::{EntryId, LogScan, SegmentInfo, scan_segments};
pub use writer::{FIRST_SEGMENT_NAME, build_first_segment};
