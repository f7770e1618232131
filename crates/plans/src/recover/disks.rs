//! What is left on the disk of a member, in the same terms for all systems.

use super::situation::Situation;
use crate::facts::{BackendKind, EtcdFiles, Observed};
use crate::plan::Position;
use crate::profile::Consensus;
use crate::site::{Site, UnusableData};

/// With less, a server cannot even record an election.
pub(super) const MIN_FREE_BYTES: u64 = 1 << 20;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum DiskContent {
    /// No write of any cluster.
    Empty,
    /// The disk is damaged; the text says why no server starts on it.
    Damaged(String),
    /// The content is unknown; the text says why. Such a disk is never counted as lost.
    Unread(String),
    Intact,
}

/// etcd and Consul write their first member list in term 1.
pub(super) fn has_writes(backend: BackendKind, end: Position) -> bool {
    match backend.profile().consensus {
        Consensus::Zab => end > Position::default(),
        Consensus::Raft => end.term > 1,
    }
}

impl Site {
    pub(super) fn etcd_files(&self) -> Option<&EtcdFiles> {
        self.disk.known()?.as_ref()?.copy.known().map(AsRef::as_ref)
    }

    /// The size of the member's data in bytes.
    pub(super) fn data_bytes(&self) -> u64 {
        let disk = self.disk.known().and_then(Option::as_ref);
        disk.map_or(0, |disk| disk.db_bytes) + self.vault.database_bytes.unwrap_or_default()
    }

    /// Whether it is known that `bytes` do not fit beside its data.
    pub(super) fn lacks_room(&self, bytes: u64) -> bool {
        self.free.known().is_some_and(|free| *free < bytes.max(MIN_FREE_BYTES))
    }

    pub(super) fn is_full(&self) -> bool {
        self.lacks_room(0)
    }

    /// Whether its service is on, and no process of its server is: the service manager waits before the next try.
    pub(super) fn is_in_crash_loop(&self) -> bool {
        self.running.known() == Some(&true) && self.has_process == Some(false)
    }
}

impl Situation {
    pub(super) fn find_position(&self, name: &str) -> Option<Position> {
        self.copies.get(name)?.position
    }

    pub(super) fn judge_disk(&self, name: &str, site: &Site) -> DiskContent {
        let is_unwritten = self.find_position(name).is_some_and(|end| !has_writes(site.backend, end));
        let disk = match &site.disk {
            _ if self.given_up.iter().any(|other| other == name) => return DiskContent::Empty,
            Observed::Unknown(why) => return DiskContent::Unread(why.to_string()),
            Observed::Known(Some(disk)) if disk.db_bytes > 0 => disk,
            Observed::Known(_) => return DiskContent::Empty,
        };
        let unread = || DiskContent::Unread(disk.copy.reason_or("its files were not read").to_string());
        let damage = match site.backend {
            BackendKind::Etcd => {
                let Some(files) = site.etcd_files() else { return unread() };
                // A database can have keys without a log of them: one that was restored, or whose log is lost.
                if is_unwritten
                    && files.damage.is_empty()
                    && files.database.as_ref().is_none_or(|database| database.revision <= 1)
                {
                    return DiskContent::Empty;
                }
                files
                    .damage
                    .first()
                    .map(|damage| format!("{} ({}): {}", damage.file, damage.place, damage.what))
            }
            // Its transactions can be in a directory that is not known.
            BackendKind::Zookeeper if is_unwritten && site.wal_unknown.is_none() => {
                return DiskContent::Empty;
            }
            BackendKind::Zookeeper => match self.zookeeper.server_files.get(name) {
                Some(Observed::Known(files)) => {
                    files.find_harmful_damage().map(|damage| format!("{}: {}", damage.at, damage.what))
                }
                Some(Observed::Unknown(why)) => return DiskContent::Unread(why.to_string()),
                None => return unread(),
            },
            BackendKind::Consul | BackendKind::Vault if is_unwritten => return DiskContent::Empty,
            BackendKind::Consul | BackendKind::Vault => match (&site.raft.landmarks, self.copies.get(name)) {
                (_, None) => return unread(),
                (Some(Err(UnusableData::Damaged(why))), _) => Some(why.to_string()),
                (_, Some(copy)) if copy.position.is_none() => Some("its log cannot be decoded".to_owned()),
                (Some(Err(UnusableData::Unread(why))), _) => return DiskContent::Unread(why.to_string()),
                (Some(Ok(_)) | None, Some(_)) => None,
            },
        };
        damage.map_or(DiskContent::Intact, DiskContent::Damaged)
    }
}
