//! What a run leaves for the days after it: the config file, a backup, and a watch on the old hosts.

use super::helpers::{config_with, lose_two, with};
use super::oracle::{Ctl, take_disks};
use crate::cluster::Cluster;
use crate::common::report::{findings, found};
use crate::common::wait;
use crate::versions;
use std::fs::{Permissions, read_to_string};
use std::os::unix::fs::{MetadataExt, PermissionsExt};

const ALL: [&str; 3] = ["n1", "n2", "n3"];

/// The config file of the lab with a directory for backups, and that directory.
fn declare_backups(cluster: &Cluster) -> (String, String) {
    let dir = cluster.home.path("backups");
    std::fs::create_dir(&dir).expect("a directory");
    let config = config_with(
        cluster,
        "own.toml",
        &[("\nbackend =", "\nsnapshots = \"backups\"  # nightly\nbackend =")],
    );
    (config, dir.display().to_string())
}

fn count_backups(cluster: &Cluster, dir: &str) -> usize {
    let list = cluster.home.run(&["snapshot", "list", dir, "-o", "json"]).json();
    list["snapshots"].as_array().expect("a list").len()
}

fn judge_split_brain(cluster: &Cluster, config: &str) -> Vec<String> {
    let report =
        with(cluster, config, &["check", "--only=split-brain", "--timeout=10s", "-o", "json"]).json();
    assert_eq!(findings(&report, "unknown").count(), 0, "{report:#}");
    found(&report, "split-brain")
}

/// The members of the config file are put onto other hosts, and its `endpoints` are forgotten. Consul keeps its id in a recovery, and
/// ZooKeeper has none.
fn old_hosts_that_return_are_a_split_brain(backend: &str, version: &str) {
    let old = Cluster::of(backend, version, 3, &[]);
    old.wait_until_warm();
    let (config, dir) = declare_backups(&old);
    with(&old, &config, &["backup"]).exits(0);
    old.lab("kill", &ALL);
    let new = Cluster::of(backend, version, 3, &[]);
    let list = new.run(&["member", "list", "-o", "json"]).json();
    new.lab("kill", &ALL);
    take_disks(&new, &[0, 1, 2]);
    let split = |path: &str| {
        let text = read_to_string(path).expect("a config file");
        let (cluster, members) = text.split_at(text.find("\n\n[").expect("members"));
        (cluster.to_owned(), members.to_owned())
    };
    let mut stale = split(&config).0 + &split(new.config()).1;
    // The start commands of a lab do not show the settings of etcd.
    for member in list["members"].as_array().expect("members").iter().filter(|_| backend == "etcd") {
        let header = format!(".members.{}]\n", member["name"].as_str().expect("a name"));
        stale = stale.replace(&header, &format!("{header}peer_url = {}\n", member["peer_urls"][0]));
    }
    std::fs::write(&config, &stale).expect("written");
    let recover = ["recover", "run", "--yes", "--snapshot", &dir, "--assume-dead=n1,n2,n3"];
    with(&old, &config, &recover).exits(0).prints(&["Updated ", "Backup: "]);
    let updated = read_to_string(&config).expect("a config file");
    let endpoints = updated.lines().find(|line| line.starts_with("endpoints")).expect("endpoints");
    assert!(new.endpoints().iter().all(|url| endpoints.contains(url)), "{updated}");
    assert!(
        old.endpoints().iter().all(|url| !endpoints.contains(url)) && updated.contains("# nightly"),
        "{updated}"
    );
    assert_eq!((judge_split_brain(&old, &config).len(), count_backups(&old, &dir)), (0, 2));

    old.lab("start", &ALL);
    let look = ["check", "--backend", backend, "--endpoints", old.endpoints()[0], "--only=linearizable-read"];
    wait("the old cluster serves", || {
        let state =
            old.home.run(&[&look[..], &["-o", "json"]].concat()).json()["clusters"][0]["quorum"]["state"]
                .take();
        ["healthy", "degraded", "at-risk"].iter().any(|serving| state == *serving)
    });
    // With the file as quorate has left it, and with a copy that another machine still has.
    let forgotten = old.home.file("stale.toml", &stale).display().to_string();
    for config in [&config, &forgotten] {
        assert!(judge_split_brain(&old, config).contains(&"critical".to_owned()), "{config}");
        let refused = with(&old, config, &["backup"]).exits(4).says(&["split brain"]);
        assert_eq!(count_backups(&old, &dir), 2);
        let offers = refused.stderr.split('`').filter(|part| part.starts_with("quorate snapshot save"));
        let offers: Vec<&str> = offers.collect();
        assert_eq!(offers.len(), 2, "{}", refused.stderr);
        // ZooKeeper is saved from its files, and the config file no longer has the old hosts.
        let is_new =
            |offer: &&str| new.endpoints().iter().any(|url| offer.contains(url.trim_start_matches("zk://")));
        assert_eq!(offers.iter().copied().filter(is_new).count(), 1, "{}", refused.stderr);
        for offer in offers.into_iter().filter(|offer| backend != "zookeeper" || is_new(offer)) {
            let side = tempfile::tempdir_in(old.home.path("")).expect("a directory");
            let line = offer.replace("FILE", &side.path().join("side").display().to_string());
            old.home.run(&line.split(' ').skip(1).collect::<Vec<_>>()).exits(0).says(&["only one side"]);
        }
    }
}

cases!(old_hosts_that_return_are_a_split_brain {
    etcd("etcd", versions::etcd()),
    consul("consul", versions::consul()),
    zookeeper("zookeeper", versions::zookeeper()),
});

#[test]
fn a_rollback_takes_the_backup_of_its_run_out_of_the_way() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_for_quorum_state("healthy");
    Ctl::new(&cluster, 0).does(&["put", "before", "1"]);
    let (config, dir) = declare_backups(&cluster);
    let before = read_to_string(&config).expect("a config file");
    with(&cluster, &config, &["backup"]).exits(0);
    lose_two(&cluster);
    let ran = with(&cluster, &config, &["recover", "run", "--yes", "-o", "json"]).exits(0).json();
    assert_eq!(read_to_string(&config).expect("a config file"), before);
    let report = with(&cluster, &config, &["check", "--only=snapshot-age", "-o", "json"]).json();
    assert_eq!(
        findings(&report, "pass").filter(|one| one["check"] == "snapshot-age").count(),
        1,
        "{report:#}"
    );
    let run = format!("--run={}", ran["run"].as_str().expect("the id of the run"));
    with(&cluster, &config, &["recover", "rollback", "--yes", &run]).exits(0).prints(&[".rolled-back/"]);
    assert_eq!(count_backups(&cluster, &dir), 1);

    // Without a place for it, the recovery has still succeeded.
    std::fs::rename(&dir, cluster.home.path("unmounted")).expect("renamed");
    let again = with(&cluster, &config, &["recover", "run", "--yes", "--ignore-repository"]).exits(0);
    let again = again.prints(&["is recovered", "has no backup yet", "quorate backup"]);
    let advice = again.stdout.lines().find(|line| line.contains("has no backup yet")).expect("a line");
    let [create, save] = advice.split('`').skip(1).step_by(2).collect::<Vec<_>>()[..] else {
        unreachable!("two commands: {advice}")
    };
    crate::packed_backups::shell(&cluster.home, create);
    cluster.home.run(&save.split(' ').skip(1).collect::<Vec<_>>()).exits(0);
    assert_eq!(count_backups(&cluster, &dir), 1);
}

/// A recovery from a survivor raises only the term, so the old servers can pass the position of its backups.
#[test]
fn consul_is_behind_no_backup_after_a_rollback() {
    let cluster = Cluster::of("consul", versions::consul(), 3, &[]);
    cluster.wait_for_quorum_state("healthy");
    super::lineage::put_keys(&cluster, "before", 5);
    let (config, dir) = declare_backups(&cluster);
    let run = |words: &[&str]| with(&cluster, &config, words).exits(0);
    run(&["backup"]);
    cluster.lab("kill", &["n1", "n2", "n3"]);
    let ran = run(&["recover", "run", "--yes", "--assume-dead=n1,n2", "-o", "json"]).json();
    run(&["backup"]);
    run(&[
        "recover",
        "rollback",
        "--yes",
        &format!("--run={}", ran["run"].as_str().expect("the id of the run")),
    ]);
    cluster.lab("start", &["n1", "n2", "n3"]);
    cluster.wait_for_quorum_state("healthy");
    super::lineage::put_keys(&cluster, "after", 100);
    run(&["check", "--only=snapshot-age"]).prints(&["data safety ok"]);
    assert_eq!(count_backups(&cluster, &dir), 1);
}

/// The config file of a cluster with a retired address, at which another cluster serves, and that cluster.
fn reuse_retired_address(cluster: &Cluster, backend: &str, version: &str) -> (String, Cluster) {
    let other = Cluster::of(backend, version, 1, &[]);
    super::lineage::put_keys(&other, "other", 1);
    cluster.wait_until_warm();
    other.wait_until_warm();
    let (config, _) = declare_backups(cluster);
    let entry = format!("\nretired_endpoints.moved = [{:?}]\nbackend =", other.endpoints()[0]);
    let text = read_to_string(&config).expect("a config file").replacen("\nbackend =", &entry, 1);
    std::fs::write(&config, text).expect("written");
    (config, other)
}

#[test]
fn an_unrelated_consul_at_a_retired_address_stops_no_backup() {
    let cluster = Cluster::of("consul", versions::consul(), 1, &[]);
    let (config, _other) = reuse_retired_address(&cluster, "consul", versions::consul());
    assert_eq!(judge_split_brain(&cluster, &config).len(), 0);
    with(&cluster, &config, &["backup"]).exits(0);
}

#[test]
fn a_backup_that_a_retired_address_stops_names_the_edit() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let (config, _other) = reuse_retired_address(&cluster, "etcd", versions::etcd());
    with(&cluster, &config, &["backup"])
        .exits(4)
        .says(&["delete the address in retired_endpoints.moved", &config]);
    let text = read_to_string(&config).expect("a config file");
    let kept: Vec<&str> = text.lines().filter(|line| !line.starts_with("retired_endpoints.moved")).collect();
    std::fs::write(&config, kept.join("\n")).expect("written");
    with(&cluster, &config, &["backup"]).exits(0);
}

#[test]
fn a_removed_member_is_retired_until_it_is_added_again() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_for_quorum_state("healthy");
    let config = cluster.config();
    std::os::unix::fs::chown(config, None, Some(4242)).expect("a group");
    let before = read_to_string(config).expect("a config file");
    let list = cluster.run(&["member", "list", "-o", "json"]).exits(0).json();
    let peer = format!("--peer-urls={}", list["members"][2]["peer_urls"][0].as_str().expect("a peer URL"));
    cluster.run(&["member", "remove", "n3", "--yes"]).exits(0).says(&["n3 is retired"]);
    assert_eq!(std::fs::metadata(config).expect("there").gid(), 4242);
    assert_eq!(judge_split_brain(&cluster, config).len(), 0);
    assert!(!cluster.run(&["config", "check"]).stdout.contains("not a member"));
    cluster.run(&["member", "add", "n3", &peer, "--yes"]).exits(0).prints(&["n3 has caught up"]);
    assert_eq!(read_to_string(config).expect("a config file"), before);

    std::fs::set_permissions(config, Permissions::from_mode(0o400)).expect("a mode");
    cluster.run(&["member", "remove", "n3", "--yes"]).exits(0).says(&["read-only", "\n+retired = \""]);
    assert_eq!(read_to_string(config).expect("a config file"), before);
}

/// Its package has started the server of a host that is not added yet.
#[test]
fn a_declared_host_is_a_second_cluster_only_once_it_has_data() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_for_quorum_state("healthy");
    let spare = Cluster::etcd(versions::etcd(), 1);
    let entry = format!("\n[clusters.etcd.members.n4]\nendpoint = \"{}\"\n", spare.endpoint_of("n1"));
    let text = read_to_string(cluster.config()).expect("a config file") + &entry;
    let config = cluster.home.file("spare.toml", &text).display().to_string();
    assert_eq!(judge_split_brain(&cluster, &config).len(), 0);
    let remembered =
        || std::fs::read(cluster.home.path("state/quorate/last-run-etcd-etcd.json")).expect("a record");
    let before = remembered();
    Ctl::new(&spare, 0).does(&["put", "key", "1"]);
    assert_eq!(judge_split_brain(&cluster, &config), ["critical"]);
    assert_eq!(remembered(), before);
}
