//! The version of each system for the tests that are not about a certain version.
//!
//! `make test` names the servers that the machine has, in `QUORATE_TEST_ETCD` and so on. Otherwise these are the versions of the
//! programs that `QUORATE_ETCD` and so on name, or the pinned ones of `scripts/servers`.

use crate::common::{Finish, variable};
use std::path::PathBuf;
use std::process::Command;
use std::sync::LazyLock;

pub(crate) fn etcd() -> &'static str {
    static VERSION: LazyLock<String> = LazyLock::new(|| choose("etcd", "3.6.18"));
    &VERSION
}

pub(crate) fn zookeeper() -> &'static str {
    static VERSION: LazyLock<String> = LazyLock::new(|| choose("zookeeper", "3.9.5"));
    &VERSION
}

pub(crate) fn consul() -> &'static str {
    static VERSION: LazyLock<String> = LazyLock::new(|| choose("consul", "1.14.11"));
    &VERSION
}

/// From 1.20 on, Consul keeps its log in a WAL, and raises its term only if a majority would elect it.
pub(crate) fn is_consul_from_1_20(version: &str) -> bool {
    let mut numbers = version.split('.').map(|number| number.parse::<u32>().ok());
    (numbers.next().flatten(), numbers.next().flatten()) >= (Some(1), Some(20))
}

pub(crate) fn vault() -> &'static str {
    static VERSION: LazyLock<String> = LazyLock::new(|| choose("vault", "2.0.1"));
    &VERSION
}

fn choose(server: &str, pinned: &str) -> String {
    let name = server.to_uppercase();
    let named = || variable(&format!("QUORATE_{name}")).map(|_| find_server(server).0);
    variable(&format!("QUORATE_TEST_{name}")).or_else(named).unwrap_or_else(|| pinned.to_owned())
}

/// The version and the directory of an installed server, such as `vault` or `vault@1.19.0`.
pub(crate) fn find_server(server: &str) -> (String, PathBuf) {
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/scripts/servers");
    let listed = Command::new(script).args(["--list", server]).finish().exits(0).stdout;
    let fields: Vec<&str> = listed.split('\t').collect();
    (fields[1].to_owned(), fields[2].into())
}
