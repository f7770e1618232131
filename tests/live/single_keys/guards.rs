//! What a restore refuses.

use super::Scene;
use crate::cluster::{Cluster, PATIENT_ETCDCTL, server_dir};
use crate::common::{Finish, wait};
use crate::versions;
use serde_json::json;
use std::process::Command;

cases!(the_backup_of_another_cluster_is_refused { etcd("etcd", versions::etcd()), consul("consul", versions::consul()), zookeeper("zookeeper", versions::zookeeper()) });

fn the_backup_of_another_cluster_is_refused(system: &str, version: &str) {
    let [own, other] = [(); 2].map(|()| Scene::start(system, version, &[]));
    own.client.put("app/kept", "own");
    for name in ["app/a", "app/b", "app/kept"] {
        other.client.put(name, "other");
    }
    let backup = own.cluster.home.path("backup");
    other.save(&backup.display().to_string());
    let restore = "snapshot restore backup --prefix @app/ --yes";
    own.run(restore).exits(4).says(&["another cluster"]);
    assert_eq!(
        own.run("snapshot diff backup -o json").exits(3).prints(&["another cluster"]).json()["since"]["deleted"],
        0
    );
    std::fs::remove_file(backup.with_extension("json")).expect("the manifest");
    own.run(restore).exits(4).says(&["another cluster"]);
    assert_eq!(own.client.get("app/a"), None);
    own.run(&format!("{restore} --allow-foreign-snapshot")).exits(0);
    assert_eq!(own.client.read_all(&["app/a", "app/kept"]), "other own");
}

for_each_etcd!(the_limits_of_the_servers_are_kept);

fn the_limits_of_the_servers_are_kept(version: &str) {
    let limits = [
        "--server-arg=--quota-backend-bytes=10485760",
        "--server-arg=--max-txn-ops=4",
        "--server-arg=--max-request-bytes=300000",
    ];
    let scene = Scene::start("etcd", version, &limits);
    let client = &scene.client;
    for number in 0..18 {
        client.put(format!("all/large/{number}"), vec![b'x'; 256 << 10]);
        client.put(format!("all/small/{number}"), "x");
    }
    let at_limit = format!("all/small/{}", "0".repeat(200));
    client.put(&at_limit, vec![b'x'; 299_700]);
    scene.save("backup");
    client.delete_tree("all");
    scene.run("snapshot restore backup --prefix all/ --yes").exits(4).says(&["fill the quota"]);
    assert_eq!(client.get("all/small/9"), None);
    scene
        .run("snapshot restore backup --prefix all/small/ --yes")
        .exits(75)
        .says(&["larger than the servers accept", &at_limit]);
    assert!((0..18).all(|number| client.get(format!("all/small/{number}")).is_some()));

    let path = scene.cluster.home.path("backup");
    let mut bytes = std::fs::read(&path).expect("the backup");
    let inside = bytes.windows(64).position(|window| window == [b'x'; 64]).expect("a value");
    bytes[inside + 8] = b'y';
    std::fs::write(path.with_file_name("damaged"), bytes).expect("is written");
    assert_eq!(scene.run("snapshot get damaged --key all/small/1").exits(2).says(&["damaged"]).stdout, "");
}

#[test]
fn a_rollback_does_not_fill_the_quota() {
    let scene = Scene::start("etcd", versions::etcd(), &["--server-arg=--quota-backend-bytes=8388608"]);
    let fill =
        |length| (0..20).for_each(|number| scene.client.put(format!("app/{number}"), vec![b'x'; length]));
    fill(1);
    scene.save("backup");
    fill(256 << 10);
    let restored = scene.run("snapshot restore backup --prefix app/ --overwrite --yes -o json").exits(0);
    scene.roll_back(&restored).exits(75).says(&["fill the quota"]);
    scene.client.put("after", "");
}

#[test]
fn a_rollback_leaves_the_keys_of_a_later_run() {
    let scene = Scene::start("etcd", versions::etcd(), &[]);
    let etcdctl = |line: &str| {
        let mut command = Command::new(server_dir("etcd", versions::etcd()).join("etcdctl"));
        command
            .args(PATIENT_ETCDCTL)
            .args(["--endpoints", scene.cluster.endpoints()[0]])
            .args(line.split(' '))
            .finish()
            .exits(0)
    };
    let restore = "snapshot restore backup --prefix app/ --yes";
    scene.client.put("app/a", "1");
    scene.save("backup");
    scene.client.delete_tree("app");
    // As if its request had never arrived.
    let first = scene.run(&format!("{restore} -o json")).exits(0);
    let ledger =
        first.json()["values_file"].as_str().expect("a path").replace("keys.json", "keys-written.jsonl");
    std::fs::write(ledger, "{\"fate\":\"sent\",\"keys\":[0]}\n").expect("is written");
    scene.client.delete_tree("app");
    scene.run(restore).exits(0);
    scene.roll_back(&first).exits(0);
    assert_eq!(scene.client.read_all(&["app/a"]), "1");

    scene.client.delete_tree("app");
    let accounts = "user add root:word;user add reader:word;role add read;role grant-permission read --prefix read app/;user grant-role reader read;auth enable";
    accounts.split(';').for_each(|line| _ = etcdctl(line));
    scene.cluster.home.file("password", "word");
    let as_reader = format!("{restore} --user reader --password-file password");
    scene.run(&as_reader).exits(4).says(&["hazard no-upkeep-lock"]);
    scene
        .run(&format!("{as_reader} --accept=no-upkeep-lock"))
        .exits(4)
        .says(&["permission denied; nothing was changed"]);
    let last = scene
        .run(&format!("{restore} --user root --password-file password"))
        .exits(0)
        .prints(&["rollback --user=root"]);
    assert!(!last.stderr.contains("not finished"), "{}", last.stderr);
}

#[test]
fn a_token_of_consul_that_only_reads_can_compare() {
    let cluster = Cluster::of("consul", versions::consul(), 1, &["--tls"]);
    let consul = |words: &[&str]| {
        let files = [
            ("CACERT", "/tls/ca"),
            ("CLIENT_CERT", "/tls/cert"),
            ("CLIENT_KEY", "/tls/key"),
            ("HTTP_TOKEN_FILE", "/token_file"),
            ("HTTP_ADDR", "/members/0/endpoint"),
        ];
        let variables = files.map(|(name, field)| {
            (
                format!("CONSUL_{name}"),
                cluster.lab.pointer(field).and_then(|value| value.as_str()).expect("a setting"),
            )
        });
        Command::new(cluster.program()).envs(variables).args(words).finish().exits(0)
    };
    consul(&["kv", "put", "app/a", "1"]);
    consul(&["kv", "put", "app/b", "2"]);
    cluster.run(&["snapshot", "save", "--to", "backup"]).exits(0);
    consul(&["kv", "delete", "app/a"]);
    let rules =
        ["key", "agent", "node"].map(|what| format!("{what}_prefix \"\" {{ policy = \"read\" }}\n")).concat()
            + "operator = \"read\"";
    consul(&["acl", "policy", "create", "-name=read", "-rules", &rules]);
    let token = consul(&["acl", "token", "create", "-policy-name=read", "-format=json"]).json();
    cluster.home.file("token", token["SecretID"].as_str().expect("a secret"));
    cluster
        .run(&["snapshot", "diff", "backup", "--token-file=token"])
        .exits(1)
        .prints(&["1 key deleted, 0 changed"]);
    cluster
        .run(&["snapshot", "restore", "backup", "--all-keys", "--yes", "--token-file=token"])
        .exits(4)
        .says(&["key:write"]);
}

#[test]
fn the_rules_of_kubernetes_hold_for_a_resumed_run_and_a_second_one() {
    let scene = Scene::start("etcd", versions::etcd(), &[]);
    let client = &scene.client;
    let put = |path: &str| {
        client.put(
            format!("/registry/{path}"),
            json!({ "metadata": { "uid": path }, "spec": { "clusterIP": "10.96.0.7" } }).to_string(),
        )
    };
    put("namespaces/shop");
    put("services/specs/shop/web");
    (0..100).for_each(|number| put(&format!("configmaps/shop/{number}")));
    client.delete_tree("/registry");
    scene.save("backup");
    let restore = "snapshot restore backup --kubernetes-namespace shop --yes";
    let running = scene.spawn(&format!("{restore} --rate 1"));
    wait("the first write", || client.get("/registry/namespaces/shop").is_some());
    drop(running);
    put("services/specs/other/web");
    scene.run("recover resume --yes").exits(4).says(&["10.96.0.7 is taken"]);
    scene.run("recover rollback --yes").exits(4);
    scene.run("recover abandon --yes").exits(0);
    scene.run(restore).exits(4).says(&["add --before-deletion"]);
    scene.run(&format!("{restore} --before-deletion")).exits(0).prints(&["10.96.0.7 is taken"]);
    assert!(
        client.get("/registry/configmaps/shop/99").is_some()
            && client.get("/registry/services/specs/shop/web").is_none()
    );
}

#[test]
fn the_option_key_can_still_be_the_private_key_of_a_certificate() {
    let cluster = Cluster::etcd_with(versions::etcd(), 1, &["--tls"]);
    let file = |name: &str| cluster.lab["tls"][name].as_str().expect("a path");
    let login = ["--endpoints", cluster.endpoints()[0], "--cacert", file("ca"), "--cert", file("cert")];
    let etcdctl = |words: &[&str]| {
        let mut command = Command::new(server_dir("etcd", versions::etcd()).join("etcdctl"));
        command
            .args(PATIENT_ETCDCTL)
            .args(login)
            .args(["--key", file("key")])
            .args(words)
            .finish()
            .exits(0)
            .stdout
    };
    etcdctl(&["put", "a", "1"]);
    cluster.run(&["snapshot", "save", "--to", "backup"]).exits(0);
    for option in ["--key", "--client-key"] {
        etcdctl(&["del", "a"]);
        cluster
            .home
            .run(
                &[&["snapshot", "restore", "backup", "--key", "a", "--yes", option, file("key")][..], &login]
                    .concat(),
            )
            .exits(0);
        assert_eq!(etcdctl(&["get", "a"]), "a\n1\n");
    }
}
