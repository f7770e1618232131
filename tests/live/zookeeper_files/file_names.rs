//! Which files a server reads, by their names.

use super::{copy, inspect, judged, names, starts, starts_with};
use crate::cluster::Cluster;
use std::path::Path;

/// What follows the number in a file's name is nothing to a server.
pub(super) fn judge_as_servers_do(cluster: &Cluster, data: &Path, newest: &str) {
    let home = &cluster.home;
    let start = inspect(home, data).exits(0).json()["start"].take();
    let whole = start["last_zxid"].clone();
    let renamed = copy(data, &home.path("renamed"));
    let log = renamed.join("version-2").join(newest);
    let named = log.with_file_name(format!("{newest}.bak"));
    std::fs::rename(&log, &named).expect("renamed");
    assert_eq!(inspect(home, &renamed).exits(0).json()["start"]["last_zxid"], whole);
    assert_eq!(starts(cluster, &renamed), starts(cluster, &copy(data, &home.path("unchanged"))));
    // The server has written to its log: it is copied from the original.
    let twice = copy(data, &home.path("twice"));
    let log = twice.join("version-2").join(newest);
    std::fs::copy(&log, log.with_file_name(format!("{newest}.bak"))).expect("copied");
    inspect(home, &twice).exits(2);
    // Of the logs that begin before its snapshot ends, a server opens only one.
    let zxid = |name: &str| u64::from_str_radix(name.split('.').nth(1).expect("a zxid"), 16).expect("hex");
    let is_read_twice = zxid(newest) > zxid(start["snapshot"].as_str().expect("a snapshot"));
    judged(home, &twice).exits(if is_read_twice { 2 } else { 0 });
    // In the dataDir of a server with a dataLogDir, nothing may begin like a log.
    let apart = copy(data, &home.path("apart"));
    let logs = home.path("apart-logs/version-2");
    std::fs::create_dir_all(&logs).expect("a directory");
    for name in names(&inspect(home, &apart).json(), "logs") {
        std::fs::rename(apart.join("version-2").join(&name), logs.join(&name)).expect("moved");
    }
    let refusals = || {
        let dir = logs.parent().expect("has one").to_str().expect("a path").to_owned();
        let files = home.run(&["inspect", apart.to_str().expect("a path"), "--wal-dir", &dir, "-o", "json"]);
        files.json()["start"]["refusals"].as_array().expect("a list").len()
    };
    assert_eq!(refusals(), 0);
    std::fs::write(apart.join("version-2/log.bak"), "").expect("written");
    assert_eq!(refusals(), 1);
}

/// Without any snapshot, the advice restores every node.
pub(super) fn restore_from_logs_alone(cluster: &Cluster, data: &Path) {
    const ADVICE: &str = "one start with -Dzookeeper.snapshot.trust.empty=true restores all data";
    let home = &cluster.home;
    let bare = copy(data, &home.path("logs-alone"));
    let whole = inspect(home, &bare).exits(0).json();
    for name in names(&whole, "snapshots") {
        std::fs::remove_file(bare.join("version-2").join(name)).expect("removed");
    }
    let start = inspect(home, &bare).exits(2).json()["start"].clone();
    assert!(start["refusals"].to_string().contains(ADVICE), "{start:#}");
    assert_eq!(starts(cluster, &copy(&bare, &home.path("refused"))), None);
    let served = starts_with(cluster, &copy(&bare, &home.path("trusted")), "snapshot.trust.empty=true\n");
    assert_eq!(served, starts(cluster, &copy(data, &home.path("all"))));
    // Once the oldest log is gone too, that start is no longer advised.
    let oldest = names(&whole, "logs").remove(0);
    std::fs::remove_file(bare.join("version-2").join(oldest)).expect("removed");
    let start = inspect(home, &bare).exits(2).json()["start"].clone();
    assert!(!start["refusals"].to_string().contains("trust.empty"), "{start:#}");
}
