//! Any bytes as a damaged database beside a real log, as a damaged log beside a real database, and as the files of Vault.
//! What a salvage of etcd writes is a database.
#![no_main]

use libfuzzer_sys::fuzz_target;
use quorate_files::format::bbolt::Database;
use quorate_files::format::consul::RescuedRaftLog;
use quorate_files::format::etcd::salvage::{EtcdRemains, EtcdSalvage, RemainingDatabase};
use quorate_files::format::etcd::wal::LogSegment;
use quorate_files::format::vault::VaultSalvage;
use quorate_model::facts::LogPosition;
use std::io::sink;

const DATABASE: &[u8] = include_bytes!("../../tests/data/etcd/saved.db");
const LOG: &[u8] = include_bytes!("../../tests/data/etcd/0000000000000000-0000000000000000.wal");

fuzz_target!(|bytes: &[u8]| {
    for (database, log) in [(bytes, LOG), (DATABASE, bytes)] {
        let logs = vec![vec![LogSegment { sequence: 0, first_index: 0, source: &log }]];
        let remains = EtcdRemains { databases: vec![RemainingDatabase { source: &database, is_member: true, is_as_saved: false }], logs, ..EtcdRemains::default() };
        let Ok(salvage) = EtcdSalvage::examine(&remains) else { continue };
        let mut file = Vec::new();
        if let Ok((metas, _)) = salvage.write_database(&mut file) {
            file[..metas.len()].copy_from_slice(&metas);
            assert!(Database::open(&file).is_ok());
        }
    }
    for log in [RescuedRaftLog::from_raft_db(&bytes), RescuedRaftLog::from_segments(&[&bytes], None)] {
        let _ = log.write_raft_db(0, log.find_run_end(LogPosition { index: 0, term: 0 }), sink());
        if let Ok(Some(salvage)) = VaultSalvage::examine(&bytes, log, false) {
            let _ = salvage.write_archive(sink());
        }
    }
});
