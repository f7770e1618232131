//! Any bytes as a snapshot of ZooKeeper: refused or read, never a crash.
#![no_main]

use libfuzzer_sys::fuzz_target;
use quorate_files::format::zookeeper::{FuzzySnapshot, Zxid, summarize_snapshot};
use quorate_model::facts::ZookeeperCompression;

fuzz_target!(|bytes: &[u8]| {
    for compression in [ZookeeperCompression::Plain, ZookeeperCompression::Gz, ZookeeperCompression::Snappy] {
        let _ = summarize_snapshot(&bytes.to_vec(), compression);
        let _ = FuzzySnapshot::read(&bytes.to_vec(), compression, Zxid(1));
    }
});
