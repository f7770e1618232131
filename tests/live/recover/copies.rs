//! Copies that must not be overwritten or passed over: a forked disk, and the backup of another program.

use super::helpers::{config_with, with};
use super::oracle::{Ctl, data_dir};
use super::reseed::Store;
use super::world::World;
use crate::common::{Finish, wait};
use std::path::Path;

fn copy_directory(from: &Path, to: &Path) {
    std::process::Command::new("cp").arg("-a").args([from, to]).finish().exits(0);
}

#[test]
fn a_newer_backup_of_etcdctl_is_used() {
    let mut world = World::healthy("etcd");
    world.cluster.wait_for_quorum_state("healthy");
    world.cluster.lab("kill", &["--signal=TERM", "n1"]);
    world.write_through(1);
    let place = world.cluster.home.path("nightly");
    std::fs::create_dir(&place).expect("a directory");
    Ctl::new(&world.cluster, 1).does(&["snapshot", "save", &place.join("last.db").display().to_string()]);
    world.lose(&[1, 2]);
    let snapshots = format!("snapshots = {:?}\nbackend = ", place.display().to_string());
    let config = config_with(&world.cluster, "with.toml", &[("backend = ", &snapshots)]);
    let run = with(&world.cluster, &config, &["recover", "run", "--yes"]).exits(0);
    run.prints_phrase("A backup is newer than every disk, and is used");
    world.assert_no_write_is_lost();
}

/// n2 and n3 go on without n1. Then n1 goes on with the disk that n2 had before, as after a restore of a machine's image.
fn a_forked_disk_is_neither_started_nor_used(backend: &'static str) {
    let mut world = World::healthy(backend);
    let dirs = [0, 1, 2].map(|member| data_dir(&world.cluster, member));
    world.cluster.lab("kill", &["--signal=TERM", "n1", "n2", "n3"]);
    let image = dirs[1].with_extension("image");
    copy_directory(&dirs[1], &image);
    world.cluster.lab("start", &["n2", "n3"]);
    let is_serving =
        |world: &World| world.cluster.check(&[]).json()["clusters"][0]["quorum"]["state"] == "at-risk";
    wait("the other side serves", || is_serving(&world));
    for number in 0..20 {
        let key = format!("other{number}");
        wait("a write succeeds", || match backend {
            "etcd" => Ctl::new(&world.cluster, 2).run(&["put", &key, "v"]).status.success(),
            _ => Store::open(world.cluster.endpoints()[2]).put(&key),
        });
    }
    world.cluster.lab("kill", &["--signal=TERM", "n2", "n3"]);
    std::fs::rename(&dirs[1], dirs[1].with_extension("other")).expect("renamed");
    std::fs::rename(&image, &dirs[1]).expect("renamed");
    world.cluster.lab("start", &["n1", "n2"]);
    wait("the wanted side serves", || is_serving(&world));
    world.write();
    world.lose(&[1]);

    let refusal = world.recover("run").exits(4);
    refusal.says(&[
        "the disks have a common past, and different histories",
        "--assume-dead=n3 --accept=foreign-disk",
    ]);
    world.options.extend(["--assume-dead=n3", "--accept=foreign-disk"]);
    let copies = world.recover("plan").exits(0).json()["copies"].take();
    assert_eq!((&copies[0]["name"], &copies[2]["standing"]), (&"n1".into(), &"forked".into()), "{copies}");
    world.recover("run").exits(0);
    world.assert_no_write_is_lost();
    world.cluster.wait_for_quorum_state("healthy");
    world.recover("clean").exits(4).says(&["hazard foreign-disk", "the old data of n3"]);
}

cases!(a_forked_disk_is_neither_started_nor_used { etcd("etcd"), zookeeper("zookeeper"), consul("consul") }
    matrix { consul_wal("consul_wal") });

/// All three disks go back in time, as with images of the machines.
#[test]
fn disks_are_not_started_or_used_while_a_backup_has_later_writes() {
    let mut world = World::healthy("etcd");
    let dirs = [0, 1, 2].map(|member| data_dir(&world.cluster, member));
    world.cluster.lab("kill", &["--signal=TERM", "n1", "n2", "n3"]);
    dirs.iter().for_each(|dir| copy_directory(dir, &dir.with_extension("image")));
    world.cluster.lab("start", &["n1", "n2", "n3"]);
    (0..4).for_each(|_| world.write());
    let place = world.cluster.home.path("backups");
    std::fs::create_dir(&place).expect("a directory");
    let snapshots = format!("snapshots = {:?}\nbackend = ", place.display().to_string());
    world.config = config_with(&world.cluster, "with.toml", &[("backend = ", &snapshots)]);
    with(
        &world.cluster,
        &world.config,
        &["snapshot", "save", "--member=n1", "--to", &format!("{}/", place.display())],
    )
    .exits(0);
    world.cluster.lab("kill", &["n1", "n2", "n3"]);
    for dir in &dirs {
        std::fs::rename(dir, dir.with_extension("later")).expect("renamed");
        std::fs::rename(dir.with_extension("image"), dir).expect("renamed");
    }
    world
        .recover("run")
        .exits(4)
        .says(&["the backup has writes that the disks lack", "--assume-dead=n1,n2,n3"]);
    world.options.push("--assume-dead=n1,n2,n3");
    world.recover("run").exits(0);
    world.assert_no_write_is_lost();
}

#[test]
fn a_start_is_not_called_lossless_while_the_backups_cannot_be_read() {
    let mut world = World::healthy("etcd");
    world.cluster.lab("kill", &["--signal=TERM", "n1", "n2", "n3"]);
    world.recover("run").exits(4).says(&["no data is lost"]);
    let place = world.cluster.home.path("not-mounted");
    let snapshots = format!("snapshots = {:?}\nbackend = ", place.display().to_string());
    world.config = config_with(&world.cluster, "with.toml", &[("backend = ", &snapshots)]);
    let refusal =
        world.recover("run").exits(4).says(&["not compared with the backups", "not-mounted was not read"]);
    assert!(!refusal.stderr.contains("no data is lost"), "{}", refusal.stderr);
}

#[test]
fn data_that_was_replaced_without_a_quorum_is_not_deleted_unnamed() {
    let mut world = World::healthy("etcd");
    let backup = world.cluster.home.path("early.db").display().to_string();
    world.cluster.run(&["snapshot", "save", "--to", &backup]).exits(0);
    world.write();
    world.lose(&[1, 2]);
    with(
        &world.cluster,
        &world.config,
        &["recover", "run", "--yes", "--snapshot", &backup, "--replace-data"],
    )
    .exits(0);
    world.recover("clean").exits(4).says(&["hazard foreign-disk", "the old data of n1 may"]);
}
