//! Snapshots as files that people keep: receive the stream, list a directory, choose what to prune, compare two.
//!
//! - `descent.rs`: the lineage of a snapshot, which is the data that its cluster has had since it was last set up empty. `fall.rs`:
//!   signs that data was lost since the previous snapshot.
//! - `copy.rs`, `live.rs` and `live_keys.rs`: a backup and a cluster that serves, as copies for `copies::relate`. `loss.rs`: whether
//!   the cluster is behind a backup. `backups.rs` and `unplaced.rs`: which backups are its own. `reading.rs`: what is remembered of
//!   one that was read.
//! - `identify.rs`: whether a file is a backup. `packed/`: `OpenedBackup`, through which commands read one.
//! - `salvage/`: a snapshot from damaged files, with one file for each system, and `report.rs` for the statement of loss.

pub mod backups;
mod clear_text;
mod compact;
mod compare;
mod copy;
mod descent;
mod error;
mod fall;
mod growing_file;
mod identify;
mod live;
mod live_keys;
mod loss;
#[cfg(test)]
mod loss_tests;
mod owner;
mod packed;
mod placement;
mod plain_secrets;
mod reading;
mod receive;
mod repair_fuzzy;
mod retention;
pub mod salvage;
pub mod save;
mod scan;
pub mod server_disk;
mod server_files;
pub mod store;
mod stream;
mod temporary;
mod trim_log;
mod unplaced;

pub use clear_text::ClearTextDir;
pub use compact::{compact_in_place, write_compacted_snapshot};
pub use compare::{
    ConsulKeys, DifferentKey, EtcdKeys, KeyDifferenceKind, KeyDifferences, KeySource, PrefixDifferences,
    compare_keys, count_keys,
};
pub(crate) use copy::{SavedCopy, Step, judge_step, lacked_quorum};
pub use descent::has_other_lineage;
pub use error::SaveError;
pub(crate) use fall::has_gone_back;
pub use fall::{describe_fall, find_previous};
pub use identify::identify_backend;
pub use live::ServingCluster;
pub(crate) use live::{BUILT_IN_ZNODES, BackupPlace};
pub use live_keys::{KeyPair, relate_keys};
pub(crate) use loss::{RememberedLoss, has_forked};
pub(crate) use owner::Owner;
pub(crate) use packed::strip_packing_suffixes;
pub use packed::{OpenError, OpenedBackup, find_saved_name};
pub use placement::sanitise_name;
pub use placement::{SavedFile, SnapshotDestination, UnnamedSnapshot, is_snapshot_directory, place_fetched};
pub use plain_secrets::PlainSecrets;
pub use reading::{BackupDamage, BackupSummary, NamedKey, NotRead, Reading};
pub use receive::{ReceivedSnapshot, receive_archive, receive_snapshot};
pub use retention::{Retention, RetentionRule, plan_prune};
pub use scan::CHANGES_DIR;
pub use server_disk::{ContainerDisk, HostDisk, ServerDisk};
pub(crate) use server_files::describe_files;
pub use server_files::{ServerFiles, ZookeeperNodes, copy_server_files, receive_server_snapshot};
pub use store::{OrphanFate, OtherFiles, SnapshotStore, StoredSnapshot, read_store};
pub use stream::WRITE_BYTES;
pub use stream::check_free_space;
pub(crate) use temporary::sync_directory;
pub use temporary::{Placement, TemporaryFile, remove_abandoned_files};
