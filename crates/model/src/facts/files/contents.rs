//! What common code asks of the files of any system.

use super::{ConsulFilesKind, EtcdFilesKind, FileFacts, Landmarks, ZookeeperFilesKind};

/// Each part is `None` if the files do not have it, or if it cannot be read.
#[derive(Debug)]
pub struct FileContents<'a> {
    /// Whether they have the form in which the system's backups are restored.
    pub is_backup: bool,
    /// Keys, nodes or entries.
    pub keys: Option<u64>,
    /// The last revision, zxid or index.
    pub end: Option<u64>,
    /// The latest time that they contain.
    pub last_time: Option<&'a str>,
    pub landmarks: Option<&'a Landmarks>,
}

impl FileFacts {
    pub fn contents(&self) -> FileContents<'_> {
        match self {
            FileFacts::Etcd(files) => FileContents {
                is_backup: matches!(files.kind, EtcdFilesKind::Snapshot | EtcdFilesKind::Database),
                keys: files.database.as_ref().map(|data| data.keys),
                end: files.database.as_ref().map(|data| data.revision.cast_unsigned()),
                last_time: None,
                landmarks: files.database.as_ref().map(|data| &data.landmarks),
            },
            FileFacts::Zookeeper(files) => FileContents {
                is_backup: files.kind == ZookeeperFilesKind::DataDirectory,
                keys: files.start.as_ref().and(files.tree.as_ref()).map(|tree| tree.nodes),
                end: files
                    .find_last_zxid()
                    .and_then(|zxid| u64::from_str_radix(zxid.strip_prefix("0x")?, 16).ok()),
                last_time: files.logs.iter().rev().find_map(|log| log.last_time.as_deref()),
                landmarks: Some(&files.landmarks),
            },
            FileFacts::Consul(files) => FileContents {
                is_backup: files.kind == ConsulFilesKind::Archive,
                keys: files.snapshot.as_ref().map(|data| data.keys.count),
                end: files.snapshot.as_ref().and_then(|data| data.index),
                last_time: files.snapshot.as_ref().and_then(|data| data.taken_at.as_deref()),
                landmarks: files.snapshot.as_ref().map(|data| &data.landmarks),
            },
            FileFacts::Vault(files) => FileContents {
                is_backup: files.is_snapshot,
                keys: files.data.as_ref().map(|data| data.entries.total.count),
                end: files.data.as_ref().map(|data| data.index),
                last_time: None,
                landmarks: files.data.as_ref().map(|data| &data.landmarks),
            },
        }
    }
}
