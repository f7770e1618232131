//! Several users and several runs on one directory of backups. These tests need root.

use super::saved::start_filled;
use super::{Vault, finish};
use crate::cluster::Cluster;
use crate::common::{CommandResult, OTHER_USER, as_plain_user, copy_program};
use crate::versions;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown};
use std::path::PathBuf;
use std::process::Stdio;

/// Returns a config file of the cluster with further keys.
pub(super) fn declare(cluster: &Cluster, keys: &str) -> PathBuf {
    let text = std::fs::read_to_string(cluster.config()).expect("a config file");
    cluster.home.file("system.toml", &text.replacen("\nendpoints =", &format!("\n{keys}\nendpoints ="), 1))
}

fn the_user_of_the_timer_prunes_what_root_has_saved(backend: &str, version: &str) {
    let (vault, cluster) = (Vault::without_server(), start_filled(backend, version));
    let (home, name) = (&cluster.home, cluster.lab["name"].as_str().expect("a name"));
    let config = declare(&cluster, "snapshots = 'kept'\nkeep = { last = 1 }");
    for dir in ["kept", "other"] {
        std::fs::create_dir(home.path(dir)).expect("a directory");
        chown(home.path(dir), Some(OTHER_USER), Some(OTHER_USER)).expect("this test runs as root");
    }
    std::fs::set_permissions(home.path(""), PermissionsExt::from_mode(0o755)).expect("a mode");
    copy_program(env!("CARGO_BIN_EXE_quorate"), home.path("quorate"));
    let as_timer = |args: &[&str]| {
        let mut command = as_plain_user(&home.path("quorate"));
        finish(command.env_clear().env("QUORATE_SYSTEM_CONFIG", &config).current_dir("/").args(args))
    };

    home.run(&["backup", "--encrypt-to", &vault.recipient]).exits(0);
    let start = |_| home.quorate().arg("backup").stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
    for backup in [1, 2, 3, 4].map(start) {
        CommandResult::new("backup".into(), &backup.expect("it starts").wait_with_output().expect("it ends"))
            .exits(0);
    }
    assert_eq!(vault.shell(&format!("find {} -user root", home.path("kept").display())), "");
    let list = || as_timer(&["snapshot", "list", name, "-o", "json"]).exits(0).json();
    let count_verified = || {
        let listed = list()["snapshots"].take();
        listed.as_array().expect("a list").iter().filter(|one| one["verified"] == true).count()
    };
    assert_eq!(count_verified(), 5);
    as_timer(&["snapshot", "prune", "--yes", &format!("cluster:{name}")]).exits(0);
    assert_eq!((count_verified(), std::fs::read_dir(home.path("kept")).expect("listed").count()), (1, 2));

    home.run(&["snapshot", "save", name, "other/copy"]).exits(0);
    assert_eq!(
        home.path("other/copy").metadata().expect("saved").uid(),
        0,
        "only `snapshots` is handed over"
    );

    std::fs::set_permissions(&config, PermissionsExt::from_mode(0o640)).expect("a mode");
    for args in [&["backup", name][..], &["backup", &cluster.target()], &["snapshot", "list", name]] {
        as_timer(args).exits(64).says(&["may not read", "sudo"]);
    }
    as_timer(&["config", "show"]).exits(0).prints(&["may not read"]);
}

#[test]
fn the_user_of_the_timer_prunes_what_root_has_saved_of_etcd() {
    the_user_of_the_timer_prunes_what_root_has_saved("etcd", versions::etcd());
}

#[test]
fn the_user_of_the_timer_prunes_what_root_has_saved_of_zookeeper() {
    the_user_of_the_timer_prunes_what_root_has_saved("zookeeper", versions::zookeeper());
}

#[test]
fn the_changes_that_root_ships_belong_to_the_owner_of_the_directory() {
    let (vault, cluster) = (Vault::without_server(), start_filled("etcd", versions::etcd()));
    let kept = cluster.home.path("kept");
    declare(&cluster, "snapshots = 'kept'");
    std::fs::create_dir(&kept).expect("a directory");
    chown(&kept, Some(OTHER_USER), Some(OTHER_USER)).expect("this test runs as root");
    let follower = vault.start_follower(cluster.home.quorate().args(["snapshot", "follow"]));
    follower.wait_for("saved ");
    follower.stop();
    assert_ne!(vault.shell(&format!("find {}/quorate-changes -type f", kept.display())), "");
    assert_eq!(vault.shell(&format!("find {} -user root", kept.display())), "");
}
