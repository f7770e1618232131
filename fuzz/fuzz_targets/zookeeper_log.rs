//! Any bytes as a log of ZooKeeper: refused or read, never a crash.
#![no_main]

use libfuzzer_sys::fuzz_target;
use quorate_files::format::keys::{KeyQuery, KeyTable, Selector};
use quorate_files::format::zookeeper::{LogReader, replay_log};
use quorate_model::facts::BackendKind;

fuzz_target!(|bytes: &[u8]| {
    let file = bytes.to_vec();
    let query = KeyQuery { with_events: true, ..KeyQuery::new(vec![Selector::Prefix(Vec::new())]) };
    let _ = replay_log(&file, &mut 0, &mut KeyTable::new(BackendKind::Zookeeper, &query));
    let Ok((mut reader, _)) = LogReader::open(&file) else { return };
    while let Some(_record) = reader.next_record() {}
});
