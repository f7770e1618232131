//! Applications in the data of a survivor. `tests/applications/` has the real ones.

use super::helpers::Running;
use super::oracle::Ctl;
use super::present_data::{put, start};
use super::reseed::{Store, lose_two};
use crate::versions;

#[test]
fn advice_comes_before_the_confirmation_and_at_the_end() {
    let cluster = start("etcd", versions::etcd(), 3);
    for prefix in ["gone", "a `b`"] {
        assert!(
            put(&cluster, &format!("{prefix}/core/keyring"))
                && put(&cluster, &format!("{prefix}/core/seal-config"))
        );
    }
    assert!(Ctl::new(&cluster, 0).run(&["del", "--prefix", "gone/"]).status.success());
    super::helpers::lose_two(&cluster);
    let mut run = Running::at_a_terminal(&cluster, &["recover", "run", "--config", cluster.config()]);
    run.says("This stops the old cluster");
    run.says("keys of Vault (a%20%60b%60).");
    run.says("BEFORE, Vault: Stop");
    run.types("no");
    assert_eq!(run.ends().0, 4);
    cluster
        .run(&["recover", "run", "--yes"])
        .exits(0)
        .prints(&["2. Vault: Start", "runbook show recover-vault"]);
}

#[test]
fn the_log_of_consul_adds_and_deletes_applications() {
    let cluster = start("consul", versions::consul(), 3);
    let store = Store::open(cluster.endpoints()[0]);
    let add = |prefix: &str| {
        assert!(
            store.put(&format!("{prefix}/core/keyring")) && store.put(&format!("{prefix}/core/seal-config"))
        );
    };
    for prefix in ["old", "tree", "key"] {
        add(prefix);
    }
    // The server also keeps the snapshot that it sends.
    store.ask_consul("snapshot?stale", None);
    add("new");
    let deletes = br#"[{"KV": {"Verb": "delete-tree", "Key": "tree/"}}, {"KV": {"Verb": "delete", "Key": "key/core/keyring"}}]"#;
    store.ask_consul("txn", Some(deletes));
    crate::common::wait("n1 has the deletes", || !store.ask_consul("kv/?keys&stale", None).contains("tree/"));
    lose_two(&cluster);
    cluster.run(&["recover", "plan"]).exits(0).prints_phrase("keys of Vault (new, old).");
}
