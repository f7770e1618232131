//! A server killed under load: what is in the log and not in the database is found.

use super::agree::{log_files, segments};
use super::server::Server;
use crate::recover::oracle::Writers;
use quorate::files::FileSource;
use quorate::format::bbolt::Database;
use quorate::format::etcd::wal::{EntryOperation, EntryStatus, LogReplay, ReplayedEntry, scan_segments};
use quorate::format::etcd::{RowChange, summarize_database};
use std::collections::BTreeSet;

/// With these flags a server commits puts to its database only when it is asked for a snapshot.
pub(crate) const NO_COMMITS: [&str; 3] =
    ["--backend-batch-interval=1h", "--backend-batch-limit=10000000", "--snapshot-count=10000000"];

/// Writers until the kill; every acknowledged key must then be in the database or in the log behind it.
fn nothing_acknowledged_is_missed(version: &str) {
    let mut server = Server::start(version, &NO_COMMITS);
    let acknowledged = load_and_kill(&mut server);
    assert!(acknowledged.len() > 100, "{version}: only {}", acknowledged.len());

    let source = FileSource::open(&server.path("data/member/snap/db")).expect("a file");
    let mut in_database = BTreeSet::new();
    let found = summarize_database(&Database::open(&source).expect("a database"), &mut |row| {
        if let RowChange::Put(kv) = row.change {
            in_database.insert(kv.key.to_vec());
        }
    });
    assert!(found.is_sound(), "{version}: {:?} {:?}", found.structure.damages, found.damages);
    let applied = found.records.meta.consistent_index.expect("an index");

    let files = log_files(&server.path("data/member/wal"));
    let segments = segments(&files);
    let log = scan_segments(&segments);
    assert!(log.is_sound(), "{version}: {:?}", log.damages);
    let behind: Vec<ReplayedEntry> = LogReplay::new(&segments, &log, Some(applied), applied + 1)
        .filter(|e| e.mark != EntryStatus::Overwritten)
        .collect();
    assert!(!behind.is_empty(), "{version}: a kill under load leaves entries that are not in the database");
    let in_log: BTreeSet<Vec<u8>> = behind
        .iter()
        .filter_map(|entry| match &entry.operation {
            EntryOperation::Put { key, .. } => Some(key.clone()),
            _ => None,
        })
        .collect();
    let missed: Vec<_> =
        acknowledged.iter().filter(|key| !in_database.contains(*key) && !in_log.contains(*key)).collect();
    assert!(missed.is_empty(), "{version}: {missed:?}");
    let only_in_log = acknowledged.iter().filter(|key| !in_database.contains(*key)).count();
    assert!(only_in_log > 0, "{version}: some acknowledged writes are in the log only");
}

for_each_etcd!(nothing_acknowledged_is_missed);

/// Kills a server with [`NO_COMMITS`] while clients write: some of their writes are in the database, and some only in the log.
/// Returns the keys whose put was acknowledged.
pub(crate) fn load_and_kill(server: &mut Server) -> BTreeSet<Vec<u8>> {
    let writers = Writers::start(server.endpoint(), 8);
    writers.reach(100);
    server.ctl(&["snapshot", "save", server.path("commit.db").to_str().expect("a path")]);
    writers.reach(writers.acknowledged() + 100);
    server.kill();
    writers.end().acknowledged.into_iter().map(String::into_bytes).collect()
}
