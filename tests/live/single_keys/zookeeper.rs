//! ACLs, parents and the kinds of znodes.

use super::Scene;
use super::client::OPEN;
use crate::versions;
use std::time::Duration;
use zookeeper_client::{Acls, CreateMode};

cases!(znodes_come_back_as_they_were { from_the_log(false) } matrix { from_a_snapshot(true) });

fn znodes_come_back_as_they_were(restarts: bool) {
    const PATHS: [&str; 6] =
        ["/app", "/app/secret", "/app/secret/a", "/app/box", "/app/box/n-0000001200", "/app/brief"];
    let scene = Scene::start("zookeeper", versions::zookeeper(), &["--server-arg=extendedTypesEnabled=true"]);
    let client = &scene.client;
    client.on_zookeeper(async |zk| {
        zk.auth("digest", b"ops:word").await?;
        for path in &PATHS[..3] {
            zk.create(path, path.as_bytes(), &CreateMode::Persistent.with_acls(Acls::creator_all())).await?;
        }
        zk.create(PATHS[3], b"", &CreateMode::Container.with_acls(Acls::anyone_all())).await?;
        zk.create(PATHS[4], b"", &OPEN).await?;
        zk.create(PATHS[5], b"", &OPEN.with_ttl(Duration::from_secs(3600))).await
    });
    if restarts {
        scene.cluster.lab("kill", &["n1"]);
        scene.cluster.lab("start", &["n1"]);
    }
    let read =
        |path: &str| (client.get(&path[1..]), client.on_zookeeper(async |zk| zk.get_acl(path).await).0);
    let saved = PATHS.map(read);
    scene.save("backup");
    client.delete_tree("app");
    scene.cluster.home.file("password", "word");
    let login = "--user ops --password-file password";

    let one = scene.run("snapshot restore backup --key /app/secret/a --yes -o json").exits(0);
    assert_eq!(PATHS[..3].iter().map(|path| read(path)).collect::<Vec<_>>(), saved[..3]);
    assert_eq!(client.get("app/box"), None);
    scene.roll_back(&one).exits(75).says(&["may not read"]);
    scene.run(&format!("recover rollback --yes {login}")).exits(0);
    assert_eq!(client.get("app"), None);

    client.put("app/secret/a", "default");
    let open = read("/app/secret/a");
    let all = scene.run(&format!("snapshot restore backup --prefix /app --overwrite --yes -o json {login}"));
    let all = all.exits(0).json();
    assert_eq!(PATHS.map(read), saved);
    let sequential = CreateMode::PersistentSequential.with_acls(Acls::anyone_all());
    assert_eq!(
        client.on_zookeeper(async |zk| zk.create("/app/box/n-", b"", &sequential).await).1.into_i64(),
        1201
    );
    client.delete("app/box/n-0000001201");
    client.on_zookeeper(async |zk| zk.set_acl(PATHS[5], &Acls::anyone_read(), None).await);
    scene.save("again");
    let kinds = scene.run("snapshot get again --key /app/box --key /app/brief -o json").exits(0).json();
    assert_eq!(
        (&kinds["keys"][0]["lifetime"], &kinds["keys"][1]["lifetime"]),
        (&"container".into(), &"ttl".into())
    );
    scene
        .run(&format!("recover rollback --yes --run={} {login}", all["run"].as_str().expect("a run")))
        .exits(0);
    assert_eq!((read("/app/secret/a"), client.get("app/box")), (open, None));
    assert!(client.get("app/brief").is_some(), "a client has set its ACL");
}

cases!(no_sequential_number_is_given_out_twice { from_the_log(false), from_a_snapshot(true) });

fn no_sequential_number_is_given_out_twice(restarts: bool) {
    let scene = Scene::start("zookeeper", versions::zookeeper(), &[]);
    let sequential = CreateMode::PersistentSequential.with_acls(Acls::anyone_all());
    let take_number = || {
        let number = scene.client.on_zookeeper(async |zk| zk.create("/app/ids/n-", b"", &sequential).await).1;
        scene.client.delete(format!("app/ids/n-{number}"));
        number.into_i64()
    };
    scene.client.put("app/ids", "");
    (0..7).for_each(|_| _ = take_number());
    if restarts {
        scene.cluster.lab("kill", &["n1"]);
        scene.cluster.lab("start", &["n1"]);
        scene.cluster.wait_for_quorum_state("healthy");
    }
    scene.save("backup");
    let after_backup = (0..5).map(|_| take_number()).max();
    scene.client.delete_tree("app");
    scene.run("snapshot restore backup --prefix /app --yes").exits(0);
    let last = Some(take_number());
    assert!(last > after_backup, "{last:?} after {after_backup:?}");

    scene.client.delete_tree("app");
    scene.client.put("app/ids", "");
    scene.run("snapshot restore backup --prefix /app --yes").exits(0);
    assert!(Some(take_number()) > last, "the application had made its path again");
}

#[test]
fn requests_shrink_to_the_limit_of_the_server() {
    let scene = Scene::start("zookeeper", versions::zookeeper(), &["--server-arg=-Djute.maxbuffer=65536"]);
    let value = vec![b'x'; 10_000];
    (0..40).for_each(|number| scene.client.put(format!("app/{number}"), &value));
    scene.save("backup");
    scene.client.delete_tree("app");
    let report = scene.run("snapshot restore backup --prefix /app --yes -o json").exits(0).json();
    assert_eq!((&report["written"], &report["skipped"]), (&41.into(), &0.into()));
    assert!((0..40).all(|number| scene.client.get(format!("app/{number}")).as_ref() == Some(&value)));
}
