//! A server with other data than its leader, and the same server after that has passed.

use super::{failing, says};
use crate::cluster::Cluster;
use crate::common::wait;
use crate::versions;
use std::path::Path;
use zookeeper_client::{Acls, Client, CreateMode};

/// Changes a value in a transaction log, and corrects the checksum of its record.
fn change_value(log: &Path, value: &[u8]) {
    const FILE_HEADER: usize = 16;
    const RECORD_HEADER: usize = 12;
    let mut bytes = std::fs::read(log).expect("readable");
    let found = bytes.windows(value.len()).position(|window| window == value).expect("the value");
    bytes[found] ^= 1;
    let mut at = FILE_HEADER;
    while at < found {
        let length = u32::from_be_bytes(bytes[at + 8..at + RECORD_HEADER].try_into().expect("four bytes"));
        let end = at + RECORD_HEADER + length as usize;
        let checksum = u64::from(simd_adler32::adler32(&&bytes[at + RECORD_HEADER..end]));
        bytes[at..at + 8].copy_from_slice(&checksum.to_be_bytes());
        // A byte marks the end of a record.
        at = end + 1;
    }
    std::fs::write(log, bytes).expect("written");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_digest_mismatch_is_critical_until_it_has_passed() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &[]);
    let follower = cluster.with_role("follower").remove(0);
    let address = cluster.endpoint_of(&follower).replace("zk://", "");
    let client = Client::connect(&address).await.expect("connects");
    let options = CreateMode::Persistent.with_acls(Acls::anyone_all());
    client.create("/app", b"canary", &options).await.expect("created");
    drop(client);
    let log =
        cluster.home.path(&format!("state/quorate/labs/zookeeper/{follower}/data/version-2/log.100000001"));
    wait("it is in the log", || {
        std::fs::read(&log).is_ok_and(|log| log.windows(6).any(|part| part == b"canary"))
    });
    cluster.lab("kill", &[&follower]);
    change_value(&log, b"canary");
    cluster.lab("start", &[&follower, "--wait"]);

    let check = || cluster.check(&["--only", "data-divergence", "--timeout", "20s"]).json();
    wait("the mismatch is reported", || failing(&check(), "critical") == ["data-divergence"]);
    for report in [check(), check()] {
        assert!(failing(&report, "info").is_empty(), "{}", says(&report, "data-divergence"));
    }

    let client = Client::connect(&address).await.expect("connects");
    assert_eq!(client.get_data("/app").await.expect("read").0, b"banary");
    client.set_data("/app", b"new", None).await.expect("written");
    wait("the mismatch has passed", || failing(&check(), "info") == ["data-divergence"]);
}
