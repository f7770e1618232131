//! The member that is left was behind, and the repository has what it lacks.

use super::{REPOSITORY, Vault, finish};
use crate::cluster::Cluster;
use crate::common::wait;
use crate::recover::helpers::config_with;
use crate::recover::oracle::{runtime, take_disks};
use crate::recover::reseed::Store;
use crate::versions;

fn put(cluster: &Cluster, key: &str) {
    wait("a write", || match cluster.lab["backend"] == "etcd" {
        true => runtime().block_on(async { cluster.client().await.put(key, "v", None).await.is_ok() }),
        false => Store::open(cluster.endpoints()[0]).put(key),
    });
}

fn has_key(cluster: &Cluster, key: &str) -> bool {
    match cluster.lab["backend"] == "etcd" {
        true => runtime()
            .block_on(async { cluster.client().await.get(key, None).await.expect("read").count() == 1 }),
        false => {
            cluster.endpoints().iter().all(|member| Store::open(member).keys().contains(&key.to_owned()))
        }
    }
}

fn the_plan_finds_the_newer_repository(backend: &str, version: &str) {
    let (mut vault, cluster) = (Vault::start(), Cluster::of(backend, version, 3, &[]));
    cluster.wait_for_quorum_state("healthy");
    put(&cluster, "early");
    let early = cluster.home.path("early").display().to_string();
    std::fs::create_dir(&early).expect("a directory");
    cluster.run(&["snapshot", "save", "--to", &format!("{early}/")]).exits(0);
    put(&cluster, "middle");
    cluster.wait_for_quorum_state("healthy");
    cluster.lab("kill", &["--signal=TERM", "n3"]);
    (0..40).for_each(|number| put(&cluster, &format!("late{number}")));
    finish(&mut vault.save(&cluster)).exits(0);
    // As from a cluster that was at these addresses before.
    let old = vault.shell("mkdir old; realpath old").trim().to_owned();
    cluster.run(&["snapshot", "save", "--to", &format!("{old}/")]).exits(0);
    vault.shell(r#"sed -i -E 's/("taken_at": *")[0-9]{4}/\12020/' old/*.json"#);
    cluster.lab("kill", &["n1", "n2"]);
    take_disks(&cluster, &[0, 1]);
    if backend != "etcd" {
        cluster.lab("start", &["n3"]);
        wait("the survivor answers", || cluster.run(&["recover", "plan"]).code == 0);
    }
    let recover = |vault: &Vault, place: &str, args: &[&str]| {
        let config = config_with(
            &cluster,
            "with.toml",
            &[("backend = ", &format!("snapshots = {place:?}\nbackend = "))],
        );
        finish(vault.on(&cluster, &["recover"]).args(args).env("QUORATE_CONFIG", config))
    };
    recover(&vault, &early, &["plan"]).exits(0).prints_phrase("ends no later than the source");
    recover(&vault, REPOSITORY, &["run", "--yes"]).exits(4).says(&[
        "newer than every disk",
        "--identity",
        "--ignore-repository",
    ]);
    recover(&vault, &old, &["plan"]).exits(0).prints_phrase("newer than every disk, and is used");
    let unmounted = cluster.home.path("unmounted").display().to_string();
    recover(&vault, &unmounted, &["plan"]).exits(4).says(&["hazard newer-backup", "no such directory"]);
    let ignoring = recover(&vault, REPOSITORY, &["plan", "--ignore-repository"]).exits(0);
    assert!(!ignoring.stdout.contains(REPOSITORY), "{}", ignoring.stdout);
    vault.server = None;
    recover(&vault, REPOSITORY, &["plan"]).exits(4).says(&[
        "hazard newer-backup",
        "was not read",
        "--ignore-repository",
    ]);
    vault.start_server();

    recover(&vault, REPOSITORY, &["run", "--yes", "--identity", &vault.identity])
        .exits(0)
        .prints_phrase("newer than every disk, and is used");
    cluster.wait_for_quorum_state("healthy");
    assert!(has_key(&cluster, "late39"));
}

cases!(the_plan_finds_the_newer_repository {
    etcd("etcd", versions::etcd()),
} matrix {
    zookeeper("zookeeper", versions::zookeeper()),
    consul("consul", versions::consul()),
});
