//! Databases, logs and snapshots on disk: latency, space, quotas.

mod alarms;
mod autopurge;
mod backend_commit;
mod commit_latency;
mod compaction;
mod data_placement;
mod db_quota;
mod db_size_spread;
mod disk_space;
mod fragmentation;
mod log_store;
mod percentile;
mod raft_snapshots;
mod server_snapshots;
pub(super) mod shared_disk;
pub(super) mod wal_fsync;

use crate::finding::Check;

pub(super) const CHECKS: &[&Check] = &[
    &wal_fsync::CHECK,
    &backend_commit::CHECK,
    &shared_disk::CHECK,
    &db_quota::CHECK,
    &alarms::CHECK,
    &fragmentation::CHECK,
    &db_size_spread::CHECK,
    &compaction::CHECK,
    &disk_space::CHECK,
    &commit_latency::CHECK,
    &log_store::CHECK,
    &raft_snapshots::CHECK,
    &autopurge::CHECK,
    &data_placement::CHECK,
    &server_snapshots::CHECK,
];
