//! The files of each system as a copy.

use super::{DataCopy, MemberList};
use crate::facts::{EtcdFiles, FileFacts, KeyWrites, Landmarks, LogPosition, ZookeeperFiles};
use crate::profile::BackendKind;

impl<'a> DataCopy<'a> {
    /// A snapshot of any program.
    pub fn from_backup(files: &'a FileFacts) -> DataCopy<'a> {
        let (backend, contents) = (files.backend(), files.contents());
        let copy =
            contents.landmarks.map_or(DataCopy::unread(backend), |keys| DataCopy::from_keys(backend, keys));
        DataCopy { end: copy.end.max(contents.end), ..copy }
    }

    /// A data directory or a snapshot.
    pub fn from_etcd_files(files: &'a EtcdFiles) -> DataCopy<'a> {
        let database = files.database.as_ref();
        let whole = database.filter(|database| files.has_readable_database() && database.is_complete("key"));
        let mut copy = match whole {
            Some(database) => DataCopy::from_keys(BackendKind::Etcd, &database.landmarks),
            None => DataCopy::unread(BackendKind::Etcd),
        };
        copy.end = database.map(|database| database.revision.cast_unsigned());
        copy.log_id = files.identity.as_ref().map(|identity| identity.cluster.as_str());
        copy.members = MemberList::Stored(&files.membership);
        let id = files.identity.as_ref().map(|identity| identity.member.as_str());
        copy.started_as = id.filter(|id| copy.members.has_started(id) == Some(true));
        let Some(log) = &files.log else { return copy };
        // An entry adds one revision at most.
        let applied = database.and_then(|database| database.consistent_index);
        let unapplied = log.last.zip(applied).map(|(last, applied)| last.index.saturating_sub(applied));
        DataCopy {
            end: copy.end.zip(unapplied).map(|(revision, unapplied)| revision.saturating_add(unapplied)),
            has_later_writes: log.tail.more > 0
                || log.tail.entries.iter().any(|entry| !entry.keys.is_empty()),
            log_end: log.last,
            committed: log.commit.max(applied.unwrap_or_default()),
            terms: &log.terms,
            ..copy
        }
    }

    /// The data directory of a server.
    pub fn from_zookeeper_disk(files: &'a ZookeeperFiles) -> DataCopy<'a> {
        let zxid = files.landmarks.position;
        let epoch = files.epochs.and_then(|epochs| epochs.current).unwrap_or_default().max(zxid >> 32);
        let log_end = Some(LogPosition { term: epoch, index: zxid });
        DataCopy { log_end, ..DataCopy::from_keys(BackendKind::Zookeeper, &files.landmarks) }
    }

    /// The data directory of a server of Consul or Vault: its state, and the log after that.
    pub fn from_raft_disk(backend: BackendKind, state: &'a Landmarks, log: &'a KeyWrites) -> DataCopy<'a> {
        let copy = DataCopy::from_keys(backend, state);
        DataCopy {
            end: copy.end.max(Some(log.until)),
            later_writes: Some(log),
            has_later_writes: log.has_data,
            log_end: state.trail.find_end(),
            ..copy
        }
    }
}
