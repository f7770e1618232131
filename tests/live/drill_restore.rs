//! A backup of a real cluster, proven by `drill run restore`: every key is back, and a file that is not what was saved is
//! found out.

use crate::cluster::Cluster;
use crate::common::Home;
use crate::recover::reseed::Store;
use crate::versions;
use serde_json::Value;
use std::path::Path;

/// Saves a cluster with some keys, as its users do.
pub(crate) fn fill_and_save(cluster: &Cluster, backend: &str, to: &str) {
    if backend == "etcd" {
        let runtime = tokio::runtime::Runtime::new().expect("a runtime");
        runtime.block_on(async {
            let mut client = cluster.client().await;
            for number in 0..200 {
                client.put(format!("w{number}"), "v", None).await.expect("written");
            }
        });
    } else {
        Store::open(cluster.endpoints()[0]).fill("w");
    }
    cluster.run(&["snapshot", "save", "--to", to]).exits(0);
}

#[track_caller]
fn held(record: &Value, words: &str) -> Value {
    let all = record["expectations"].as_array().expect("a list");
    let found = all.iter().find(|e| e["what"].as_str().is_some_and(|what| what.contains(words)));
    assert!(found.is_some(), "nothing is said of `{words}`: {record:#}");
    found.expect("just looked")["held"].clone()
}

fn proves_a_backup(backend: &str, version: &str) -> (Home, String) {
    let cluster = Cluster::of(backend, version, 1, &[]);
    let home = Home::new();
    let to = home.path("backups/saved.db").display().to_string();
    std::fs::create_dir(home.path("backups")).expect("a directory");
    fill_and_save(&cluster, backend, &to);
    let run = ["drill", "run", "restore", "--snapshot", &to, "--server-version", version, "-o", "json"];
    let record = home.run(&run).exits(0).json();
    assert_eq!((&record["verdict"], &record["backend"]), (&"pass".into(), &backend.into()), "{record:#}");
    assert!(record["times"]["service_ms"].as_u64().is_some(), "{record:#}");
    for words in
        ["what its manifest says", "answers clients", "higher positions", "exactly the keys of the backup"]
    {
        assert_eq!(held(&record, words), "yes", "{record:#}");
    }
    assert!(record["isolation"].as_str().is_some_and(|kind| kind.ends_with("namespace")), "{record:#}");
    assert!(home.has_no_lab());
    home.run(&["drill", "due", "--scenario", "restore", "--backend", backend]).exits(0);
    (home, to)
}

#[test]
fn a_backup_of_etcd() {
    let (home, to) = proves_a_backup("etcd", versions::etcd());
    // The newest in the directory of the config file.
    let text = format!(
        "[clusters.prod]\nbackend = \"etcd\"\nendpoints = [\"http://127.0.0.1:1\"]\nsnapshots = \"{}\"\n",
        home.path("backups").display()
    );
    let config = home.file("quorate.toml", &text).display().to_string();
    let mut newest = vec!["drill", "run", "restore", "prod", "--config", &config, "-o", "json"];
    // The cluster does not answer, so the drill would take the default version, if that is installed too.
    if versions::etcd() != "3.6.18" {
        newest.extend(["--server-version", versions::etcd()]);
    }
    let record = home.run(&newest).exits(0).says(&["is known to be of prod"]).json();
    assert_eq!(record["verdict"], "pass", "{record:#}");
    // A file that changed since it was saved has the same length, but not the same content.
    let mut bytes = std::fs::read(&to).expect("readable");
    let at = bytes.windows(4).position(|four| four == b"w199").expect("the key is in it");
    bytes[at + 3] = b'x';
    std::fs::write(&to, bytes).expect("written");
    home.run(&newest).exits(2).says(&["FAILED: the backup is undamaged", "snapshot verify"]);
    home.run(&["drill", "run", "restore"]).exits(64).says(&["--snapshot", "name a cluster"]);
    home.run(&["drill", "run", "restore", "--snapshot", "no.db"]).exits(64).says(&["no.db", "No such file"]);
    home.run(&["drill", "run", "stuck-quorum", "--snapshot", &to]).exits(64).says(&["scenario `restore`"]);
}

#[test]
fn a_backup_of_consul() {
    let (home, to) = proves_a_backup("consul", versions::consul());
    // Somebody replaced the file, but not its manifest.
    let other = Cluster::of("consul", versions::consul(), 1, &[]);
    std::fs::remove_file(&to).expect("removed");
    let second = home.path("backups/other.db").display().to_string();
    other.run(&["snapshot", "save", "--to", &second]).exits(0);
    std::fs::rename(&second, Path::new(&to)).expect("renamed");
    let run = ["drill", "run", "restore", "--snapshot", &to, "-o", "json"];
    let record = home.run(&run).exits(2).json();
    assert_eq!(held(&record, "the backup is undamaged"), "no", "{record:#}");
}

#[test]
fn a_backup_of_zookeeper() {
    proves_a_backup("zookeeper", versions::zookeeper());
}
