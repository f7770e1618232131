//! Snapshots as files that people keep: receive the stream, list a directory, choose what to prune, compare two.

pub mod backups;
mod compare;
mod error;
mod fall;
mod growing_file;
mod identify;
mod packed;
mod placement;
mod receive;
mod repair_fuzzy;
mod retention;
pub mod save;
mod scan;
pub(crate) mod server_disk;
mod server_files;
mod store;
mod stream;
mod temporary;
mod trim_log;

pub use compare::{
    ConsulKeys, DifferentKey, EtcdKeys, KeyDifferenceKind, KeyDifferences, KeySource, PrefixDifferences,
    compare_keys,
};
pub use error::SaveError;
pub use fall::{describe_fall, find_previous};
pub use identify::identify_backend;
pub use packed::{OpenError, OpenedBackup, find_saved_name};
pub use placement::{SavedFile, SnapshotDestination, UnnamedSnapshot, is_snapshot_directory};
pub use receive::{ReceivedSnapshot, receive_archive, receive_snapshot};
pub use retention::{Retention, RetentionRule, plan_prune};
pub use server_disk::{ContainerDisk, HostDisk, ServerDisk};
pub use server_files::{ServerFiles, ZookeeperNodes, copy_server_files, receive_server_snapshot};
pub use store::{OtherFiles, SnapshotStore, StoredSnapshot, read_store};
pub use stream::WRITE_BYTES;
pub use temporary::{Placement, TemporaryFile, remove_abandoned_files};
