//! Minor versions of etcd that can start with the files, as their own source decides.

use crate::facts::{EtcdFiles, EtcdFilesKind, FileNote, FilesVerdict, NoteSeverity};
use crate::format::etcd::SystemRecords;
use crate::format::etcd::wal::LogScan;

/// Minor versions of etcd 3 that exist.
const MINORS: std::ops::RangeInclusive<u32> = 4..=7;

/// Minor versions that can use a database, none older than its cluster or its schema: on a data directory the cluster's
/// version and the next, because a later one cannot read the log (3.7 panics on entries of 3.5); after a restore, which
/// writes a new log, every later one. Tried with 3.4.23, 3.5.35, 3.6.16 and 3.7.3, each on the files of each. Some older
/// servers start too, but ignore what they do not know: 3.4 on directories of 3.6 and 3.7.
pub(super) fn find_startable_versions(records: &SystemRecords, kind: EtcdFilesKind) -> Vec<String> {
    let minor = |version: &String| version.split('.').nth(1).and_then(|minor| minor.parse::<u32>().ok());
    let Some(cluster) = records.cluster_version.as_ref().and_then(minor) else { return Vec::new() };
    let schema = records.meta.storage_version.as_ref().and_then(minor).unwrap_or(0);
    let newest = if kind == EtcdFilesKind::DataDirectory { cluster + 1 } else { *MINORS.end() };
    MINORS
        .filter(|minor| (cluster.max(schema)..=newest).contains(minor))
        .map(|minor| format!("3.{minor}"))
        .collect()
}

/// Removes the versions that refuse these files because of their other parts.
pub(super) fn limit_versions(scan: Option<&LogScan>, facts: &mut EtcdFiles) {
    let has_note = |kind: &str| facts.notes.iter().any(|note| note.kind == kind);
    let is_usable = facts.verdict() == FilesVerdict::Sound && !has_note("self-removed");
    let mut refused_by = Vec::new();
    if has_note("v2-keys") {
        refused_by.push("3.6");
    }
    if let Some(scan) = scan {
        // A server reads the entries after its newest snapshot again: up to 3.6 a `.snap` file, later the record in the log.
        let marks = |index: u64| scan.snapshots.iter().any(|mark| mark.index == index);
        let newest_file = facts.snaps.iter().map(|snap| snap.index).filter(|index| marks(*index)).max();
        if scan.v2_requests.last_custom > newest_file.unwrap_or(0) {
            refused_by.push("3.6");
            let says = format!(
                "entry {} was written through the v2 API: etcd 3.6 refuses to start",
                scan.v2_requests.last_custom
            );
            let kind = "v2-requests".to_owned();
            facts.notes.push(FileNote { kind, weight: NoteSeverity::Warning, says });
        }
        // Since 3.7.4, a server drops the requests that etcd 3.5 itself has written (server/etcdserver/apply/apply.go).
        if scan.v2_requests.last_custom > scan.newest_snapshot().map_or(0, |mark| mark.index) {
            refused_by.push("3.7");
        }
    }
    let Some(database) = &mut facts.database else { return };
    database.startable_by.retain(|version| is_usable && !refused_by.contains(&version.as_str()));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_that_can_start() {
        let versions = |cluster: &str, storage: Option<&str>, kind| {
            let mut records =
                SystemRecords { cluster_version: Some(cluster.to_owned()), ..SystemRecords::default() };
            records.meta.storage_version = storage.map(str::to_owned);
            find_startable_versions(&records, kind).join(" ")
        };
        let directory = EtcdFilesKind::DataDirectory;
        assert_eq!(versions("3.4.0", None, directory), "3.4 3.5");
        assert_eq!(versions("3.5.0", None, directory), "3.5 3.6");
        assert_eq!(versions("3.5.0", Some("3.6.0"), directory), "3.6");
        assert_eq!(versions("3.7.0", Some("3.7.0"), directory), "3.7");
        assert_eq!(versions("3.5.0", None, EtcdFilesKind::Snapshot), "3.5 3.6 3.7");
        assert_eq!(versions("3.5.0", Some("3.6.0"), EtcdFilesKind::Database), "3.6 3.7");
        assert!(find_startable_versions(&SystemRecords::default(), directory).is_empty());
    }
}
