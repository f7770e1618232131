//! Snapshots of running Consul clusters: saved, kept, and restored by a real server.

use crate::cluster::Cluster;
use crate::common::{CommandResult, wait};
use crate::consul::{consul, run};
use crate::versions;
use quorate::target::TlsFiles;
use quorate::transport::Deadline;
use quorate::transport::http::HttpClient;
use quorate::transport::tls::TlsMaterial;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

fn http() -> HttpClient {
    HttpClient::new(&TlsMaterial::load(&TlsFiles::default()).expect("no files")).expect("a client")
}

fn put(cluster: &Cluster, path: &str, body: &[u8]) {
    let url = format!("{}/v1/{path}", cluster.endpoints()[0]);
    let answer = run(http().put(&url, body, None, Deadline::after(Duration::from_secs(10))));
    assert_eq!(answer.expect("an answer").status, 200, "{path}");
}

fn value(cluster: &Cluster, key: &str) -> Option<Vec<u8>> {
    let url = format!("{}/v1/kv/{key}?raw", cluster.endpoints()[0]);
    let answer = run(http().get(&url, Deadline::after(Duration::from_secs(10)))).expect("an answer");
    (answer.status == 200).then_some(answer.body)
}

fn try_save(cluster: &Cluster, to: &Path) -> CommandResult {
    cluster.run(&["snapshot", "save", "-o", "json", "--to", to.to_str().expect("a path")])
}

fn save(cluster: &Cluster, to: &Path) -> (PathBuf, Value) {
    let saved = try_save(cluster, to).exits(0).json()["snapshots"][0].clone();
    (PathBuf::from(saved["path"].as_str().expect("a path")), saved["manifest"].clone())
}

fn saved_and_restored_with_and_without_a_leader(version: &str) {
    let cluster = consul(version, 3, &[]);
    cluster.wait_for_quorum_state("healthy");
    put(&cluster, "kv/app/a", b"one");
    let dir = cluster.home.path("backups");
    std::fs::create_dir(&dir).expect("a directory");
    let (path, manifest) = save(&cluster, &dir);
    assert_eq!((&manifest["backend"], &manifest["role"]), (&"consul".into(), &"leader".into()));
    assert_eq!((&manifest["keys"], &manifest["server_version"]), (&1.into(), &version.into()));
    let file = path.to_str().expect("a path");
    cluster.home.run(&["snapshot", "verify", file]).exits(0);
    cluster.home.run(&["check", "--snapshot", file]).exits(0);

    put(&cluster, "kv/app/a", b"two");
    put(&cluster, "kv/app/b", b"new");
    let (later, _) = save(&cluster, &cluster.home.path("later.snap"));
    let later = later.to_str().expect("a path");
    let diff = cluster.home.run(&["snapshot", "diff", file, later, "-o", "json"]).exits(1).json();
    assert_eq!((&diff["keys"]["changed"], &diff["keys"]["only_in_b"]), (&1.into(), &1.into()), "{diff:#}");
    cluster.home.run(&["snapshot", "diff", later, later]).exits(0);
    let restored = Command::new(cluster.program())
        .args(["snapshot", "restore", file])
        .env("CONSUL_HTTP_ADDR", cluster.endpoints()[0].trim_start_matches("http://"))
        .output()
        .expect("consul runs");
    assert!(restored.status.success(), "{}", String::from_utf8_lossy(&restored.stderr));
    wait("the old value", || value(&cluster, "app/a").as_deref() == Some(b"one"));

    // The last server that is left gives what it has, until it is restarted.
    cluster.lab("kill", &["n2", "n3"]);
    cluster.wait_for_quorum_state("lost");
    let (survived, manifest) = save(&cluster, &dir);
    assert_eq!((&manifest["quorum"], &manifest["member"]), (&"lost".into(), &"n1".into()));
    cluster.lab("kill", &["n1"]);
    cluster.lab("start", &["n1"]);
    wait("the restarted server answers", || {
        cluster.check(&[]).json()["clusters"][0]["members"] != Value::Null
    });
    let files = || std::fs::read_dir(&dir).expect("a directory").count();
    wait("it refuses", || {
        let ran = try_save(&cluster, &dir);
        assert_eq!(ran.code, 2, "{}", ran.stderr);
        ran.stderr.contains("stop it and copy its data directory")
    });
    assert_eq!(files(), 4, "two snapshots with their manifests");

    let list = cluster.home.run(&["snapshot", "list", "backups", "-o", "json"]).exits(0).json();
    assert!(list["snapshots"].as_array().expect("a list").iter().all(|kept| kept["verified"] == true));
    cluster.home.run(&["snapshot", "prune", "backups", "--keep-last", "1", "--yes"]).exits(0);
    assert!(!path.exists() && survived.exists());
    assert_eq!(files(), 2);
}

cases!(saved_and_restored_with_and_without_a_leader { consul(versions::consul()) } matrix { consul_1_13("1.13.9") });
