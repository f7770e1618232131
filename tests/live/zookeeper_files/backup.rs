//! Snapshots of running ensembles: a server starts on them with the same nodes.

use super::{counted, directory, findings, judged, try_start};
use crate::cluster::Cluster;
use crate::versions;
use crate::zookeeper_files::session::Session;
use serde_json::Value;
use std::path::{Path, PathBuf};

const OPTIONS: [&str; 3] =
    ["--server-arg=4lw.commands.whitelist=*", "--server-arg=snapCount=60", super::EXTENDED];

fn save(cluster: &Cluster, to: &Path, more: &[&str]) -> (PathBuf, Value) {
    let args = ["snapshot", "save", "-o", "json", "--to", to.to_str().expect("a path")];
    let saved = cluster.run(&[&args, more].concat()).exits(0).json()["snapshots"][0].clone();
    (PathBuf::from(saved["path"].as_str().expect("a path")), saved["manifest"].clone())
}

#[test]
fn copied_files_of_3_9_start_a_server_and_the_command_needs_no_machine() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &OPTIONS);
    copies_start_a_server(&cluster);
    // Without the machines in the config file, the AdminServer sends it.
    let text = std::fs::read_to_string(cluster.config()).expect("a config file");
    let remote: Vec<&str> = text.lines().filter(|line| !line.starts_with("host = ")).collect();
    let config = cluster.home.file("remote.toml", &remote.join("\n"));
    let args = ["snapshot", "save", "--to", "sent", "--config", config.to_str().expect("a path")];
    cluster.home.run(&args).exits(0);
    let sent = cluster.home.path("sent");
    assert!(!sent.join("myid").exists() && !sent.join("version-2/currentEpoch").exists());
    let nodes = counted(cluster.endpoints()[0], "zk_znode_count") - 1;
    assert_eq!(try_start(&cluster, &sent, ""), Ok(nodes));
}

#[test]
fn copied_files_of_3_8_start_a_server() {
    let cluster = Cluster::zookeeper("3.8.3", 3, &OPTIONS);
    copies_start_a_server(&cluster);
    let text = std::fs::read_to_string(cluster.config()).expect("a config file");
    let remote: Vec<&str> = text.lines().filter(|line| !line.starts_with("host = ")).collect();
    let config = cluster.home.file("remote.toml", &remote.join("\n"));
    let args = ["snapshot", "save", "--to", "sent", "--config", config.to_str().expect("a path")];
    cluster.home.run(&args).exits(2).says(&["its files must be copied", "`data_dir`"]);
    assert!(!cluster.home.path("sent").exists());
}

/// By the manifest: files can be copied.
fn assert_age_is_judged(cluster: &Cluster, path: &Path) {
    let dir = format!("snapshots = {:?}\nendpoints =", path.parent().expect("a directory"));
    let config = std::fs::read_to_string(cluster.config()).expect("a config file");
    let config = cluster.home.file("aged.toml", &config.replacen("endpoints =", &dir, 1));
    let config = config.to_str().expect("a path");
    let check = || {
        let report = cluster.home.run(&["check", "-o", "json", "--fail-on", "never", "--config", config]);
        findings(&report.json(), "snapshot-age").into_iter().map(|(severity, _)| severity).collect::<Vec<_>>()
    };
    assert_eq!(check(), [""; 0]);
    let manifest = path.with_file_name(format!("{}.json", path.file_name().expect("a name").display()));
    let text = std::fs::read_to_string(&manifest).expect("a manifest");
    let mut old: Value = serde_json::from_str(&text).expect("JSON");
    old["taken_at"] = "2020-01-01T00:00:00Z".into();
    std::fs::write(&manifest, old.to_string()).expect("written");
    assert_eq!(check(), ["critical"]);
    std::fs::write(&manifest, text).expect("written");
}

fn copies_start_a_server(cluster: &Cluster) {
    cluster.wait_for_quorum_state("healthy");
    let session = Session::open(cluster.endpoints()[0]);
    session.fill(200);
    let dir = cluster.home.path("backups");
    std::fs::create_dir(&dir).expect("a directory");
    let (path, manifest) = save(cluster, &dir, &[]);
    let nodes = counted(cluster.endpoints()[0], "zk_znode_count") - 1;
    assert_eq!((&manifest["backend"], &manifest["quorum"]), (&"zookeeper".into(), &"healthy".into()));
    assert!(path.join("myid").exists() && path.join("zoo.cfg").exists());
    let verify = |path: &Path| cluster.home.run(&["snapshot", "verify", path.to_str().expect("a path")]);
    verify(&path).exits(0);
    assert_eq!(findings(&judged(&cluster.home, &path).json(), "snapshot-restorable"), []);
    assert_age_is_judged(cluster, &path);

    // The last one that is left gives it too, and a server starts on either.
    cluster.lab("kill", &["n2", "n3"]);
    cluster.wait_for_quorum_state("lost");
    let (survived, manifest) = save(cluster, &dir, &[]);
    assert_eq!((&manifest["quorum"], &manifest["member"]), (&"lost".into(), &"n1".into()));
    for path in [&path, &survived] {
        let copy = super::copy(path, &cluster.home.path("start").join(path.file_name().expect("a name")));
        assert_eq!(try_start(cluster, &copy, ""), Ok(nodes), "{}", path.display());
    }
    let cut = super::copy(&path, &cluster.home.path("backups/cut"));
    std::fs::copy(
        path.with_file_name(format!("{}.json", path.file_name().expect("a name").display())),
        cluster.home.path("backups/cut.json"),
    )
    .expect("copied");
    verify(&cut).exits(0);
    let logs =
        std::fs::read_dir(cut.join("version-2")).expect("readable").flatten().map(|entry| entry.path());
    let newest = logs
        .filter(|path| path.file_name().is_some_and(|name| name.display().to_string().starts_with("log.")))
        .max();
    std::fs::remove_file(newest.expect("a log")).expect("removed");
    verify(&cut).exits(2);
    std::fs::remove_dir_all(&cut).expect("removed");
    std::fs::remove_file(cluster.home.path("backups/cut.json")).expect("removed");
    let diff = |a: &Path, b: &Path| {
        let paths = [a, b].map(|path| path.to_str().expect("a path"));
        cluster.home.run(&["snapshot", "diff", paths[0], paths[1], "-o", "json"])
    };
    diff(&path, &survived).exits(0);
    let list = cluster.home.run(&["snapshot", "list", "backups", "-o", "json"]).exits(0).json();
    assert_eq!(list["snapshots"].as_array().map(Vec::len), Some(2));
    assert!(list["snapshots"].as_array().expect("a list").iter().all(|kept| kept["verified"] == true));
    cluster.home.run(&["snapshot", "prune", "backups", "--keep-last", "1", "--yes"]).exits(0);
    assert!(!path.exists() && survived.exists() && directory(cluster, 0).exists());
    cluster.lab("start", &["n2", "n3", "--wait"]);
    cluster.wait_for_quorum_state("healthy");
    let session = Session::open(cluster.endpoints()[0]);
    session.create("/after", b"x", &super::session::open(zookeeper_client::CreateMode::Persistent));
    let (later, _) = save(cluster, &cluster.home.path("later"), &[]);
    let found = diff(&survived, &later).exits(1).json();
    assert_eq!(
        (&found["keys"]["only_in_b"], &found["keys"]["only_in_a"]),
        (&1.into(), &0.into()),
        "{found:#}"
    );
}
