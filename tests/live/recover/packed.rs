//! All disks are lost, and the backup is packed: it is drilled, and then restored.

use super::oracle::{Ctl, take_disks};
use super::reseed::{LONG_SESSIONS, has_keys};
use crate::cluster::Cluster;
use crate::drill_restore::fill_and_save;
use crate::packed_backups::shell;
use crate::versions;

fn a_packed_backup_is_restored(backend: &str, version: &str, pack: &str) {
    let is_zookeeper = backend == "zookeeper";
    let members = &["n1", "n2", "n3"][..if is_zookeeper { 3 } else { 1 }];
    let cluster =
        Cluster::of(backend, version, members.len(), if is_zookeeper { &LONG_SESSIONS } else { &[] });
    cluster.wait_for_quorum_state("healthy");
    fill_and_save(&cluster, backend, "saved");
    shell(
        &cluster.home,
        &format!("{pack}; rm -r saved saved.json; head -c -30 packed > cut; cp packed copy"),
    );
    cluster.lab("kill", members);
    take_disks(&cluster, &Vec::from_iter(0..members.len()));

    let drill = |file| {
        cluster.home.run(&["drill", "run", "restore", "--snapshot", file, "--server-version", version])
    };
    drill("packed").exits(0).says(&["what its manifest says"]);
    cluster.run(&["recover", "run", "--yes", "--snapshot", "cut"]).exits(4).says(&["cut is damaged"]);
    if backend == "etcd" {
        drill("cut").exits(2).says(&["FAILED: the backup is undamaged"]);
        let script = ["recover", "plan", "--snapshot", "packed", "-o", "script"];
        cluster.run(&script).exits(4).says(&["unpack it"]);
    }
    let plan = cluster.run(&["recover", "plan", "--snapshot", "packed", "-o", "json"]).exits(0);
    assert_eq!(plan.json()["schema"], quorate::plan::PLAN_SCHEMA);
    assert!(!plan.stdout.contains(".quorate-snapshot-"), "{}", plan.stdout);
    cluster.run(&["recover", "run", "--yes", "--snapshot", "packed"]).exits(0);
    cluster.wait_for_quorum_state("healthy");
    match backend {
        "etcd" => assert_eq!(Ctl::new(&cluster, 0).keys("w").len(), 200),
        _ => has_keys(&cluster, &[]),
    }
    shell(&cluster.home, "cmp packed copy");
}

cases!(a_packed_backup_is_restored {
    etcd("etcd", versions::etcd(), "zip -q - saved saved.json > packed"),
    zookeeper("zookeeper", versions::zookeeper(), "tar -czf packed saved saved.json"),
    consul("consul", versions::consul(), "tar --zstd -cf packed saved saved.json"),
});
