//! A bucket gets readable secrets only after an explicit statement.

use super::owners::declare;
use super::saved::start_filled;
use super::{REPOSITORY, Vault, finish};
use crate::cluster::Cluster;
use crate::recover::oracle::runtime;
use crate::versions;

fn a_bucket_stays_empty_until_the_hazard_is_accepted(backend: &str, version: &str) {
    let (vault, cluster) = (Vault::start(), start_filled(backend, version));
    let run = |args: &[&str]| finish(&mut vault.command(&cluster.home, args));
    declare(&cluster, &format!("snapshots = {REPOSITORY:?}"));
    run(&["snapshot", "save", REPOSITORY]).exits(4).says(&["plain-secrets", "encrypt_to"]);
    run(&["snapshot", "follow"]).exits(4).says(&["quorate snapshot follow --accept=plain-secrets"]);
    run(&["backup"]).exits(4).says(&["quorate backup --accept=plain-secrets"]);
    assert!(!vault.request("", "").contains("<Key>") && !vault.has_clear_text());
    run(&["backup", "--accept=plain-secrets"]).exits(0);
    declare(&cluster, &format!("snapshots = {REPOSITORY:?}\naccept = ['plain-secrets']"));
    run(&["backup"]).exits(0);
    assert_eq!(vault.count_snapshots(), 2);
}

#[test]
fn a_bucket_stays_empty_for_etcd() {
    a_bucket_stays_empty_until_the_hazard_is_accepted("etcd", versions::etcd());
}

#[test]
fn a_bucket_stays_empty_for_zookeeper() {
    a_bucket_stays_empty_until_the_hazard_is_accepted("zookeeper", versions::zookeeper());
}

#[test]
fn a_bucket_stays_empty_for_consul() {
    a_bucket_stays_empty_until_the_hazard_is_accepted("consul", versions::consul());
}

#[test]
fn encrypted_kubernetes_secrets_pass_once_no_plain_one_is_left_in_the_file() {
    let (vault, cluster) = (Vault::start(), Cluster::etcd(versions::etcd(), 1));
    let save = || finish(&mut vault.on(&cluster, &["snapshot", "save", REPOSITORY]));
    let runtime = runtime();
    let mut client = runtime.block_on(cluster.client());
    let mut revision = 0;
    let plain = format!("k8s\0\n\x0c\n\x02v1\x12\x06Secret{}", "x".repeat(50_000));
    for value in [plain.as_str(), "k8s:enc:aescbc:v1:key1:x"] {
        for number in 0..20 {
            let put = runtime.block_on(client.put(format!("/registry/secrets/shop/{number}"), value, None));
            revision = put.expect("written").header().expect("a header").revision();
        }
        save().exits(4).says(&["20 versions of Kubernetes Secrets"]);
    }
    let physically = Some(etcd_client::CompactionOptions::new().with_physical());
    runtime.block_on(client.compact(revision, physically)).expect("compacted");
    save().exits(4).says(&["free pages"]);
    runtime.block_on(client.defragment()).expect("defragmented");
    save().exits(0);
}
