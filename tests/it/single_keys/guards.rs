//! What a restore refuses.

use super::Scene;

cases!(the_backup_of_another_cluster_is_refused { etcd("etcd", "3.6.16"), consul("consul", "1.14.11"), zookeeper("zookeeper", "3.9.5") });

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
    std::fs::remove_file(backup.with_extension("json")).expect("the manifest");
    own.run(restore).exits(4).says(&["another cluster"]);
    assert_eq!(own.client.get("app/a"), None);
    own.run(&format!("{restore} --allow-foreign-snapshot")).exits(0);
    assert_eq!(own.client.read_all(&["app/a", "app/kept"]), "other own");
}

for_each_etcd!(the_limits_of_the_servers_are_kept);

fn the_limits_of_the_servers_are_kept(version: &str) {
    let limits = [
        "--server-arg=--quota-backend-bytes=8388608",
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
