//! A snapshot that was written while clients changed ACLs and created parents again. A server does not start with a plain copy;
//! backups and recoveries have every node with its ACL.

use super::{copy, directory, inspect, try_start};
use crate::cluster::Cluster;
use crate::common::wait;
use crate::versions;
use std::path::Path;
use zookeeper_client::{Acl, Acls, AuthId, Client, CreateMode, Permission};

/// Of each of the two kinds: a snapshot of them takes longer than many transactions.
const NODES: usize = 10_000;

const OPTIONS: [&str; 4] = [
    "--server-arg=snapCount=1000",
    "--server-arg=forceSync=no",
    "--server-arg=admin.enableServer=false",
    "--server-arg=-Dzookeeper.snapshot.compression.method=gz",
];

fn own_acl(number: usize) -> [Acl; 2] {
    let user = AuthId::new("digest", &format!("user-{number}:secret"));
    [Acl::new(Permission::ALL, AuthId::anyone()), Acl::new(Permission::ALL, user)]
}

fn with_client<T>(endpoint: &str, work: impl AsyncFnOnce(&Client) -> T) -> T {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build();
    runtime.expect("a runtime").block_on(async {
        let connector = Client::connector().with_session_timeout(std::time::Duration::from_secs(40));
        work(&connector.connect(endpoint.trim_start_matches("zk://")).await.expect("connects")).await
    })
}

async fn fill(client: &Client) {
    let open = CreateMode::Persistent.with_acls(Acls::anyone_all());
    for first in (0..NODES).step_by(500) {
        let mut multi = client.new_multi_writer();
        for number in first..first + 500 {
            multi.add_create(&format!("/acl-{number}"), b"", &open).expect("a part");
            multi.add_create(&format!("/parent-{number}"), b"", &open).expect("a part");
        }
        multi.commit().await.expect("created");
    }
}

async fn change_nodes(client: &Client, number: usize) {
    let open = CreateMode::Persistent.with_acls(Acls::anyone_all());
    let path = format!("/acl-{number}");
    let parent = format!("/parent-{number}");
    let mut multi = client.new_multi_writer();
    multi.add_set_data(&path, b"changed", None).expect("a part");
    multi.add_delete(&parent, None).expect("a part");
    multi.add_create(&parent, b"", &open).expect("a part");
    // On a second node, an ACL keeps its id during the replay. Otherwise a server often starts, with wrong ACLs.
    let acl = own_acl(number);
    let own = CreateMode::Persistent.with_acls(Acls::new(&acl));
    multi.add_create(&format!("{parent}/child"), b"", &own).expect("a part");
    multi.commit().await.expect("written");
    client.set_acl(&path, &acl, None).await.expect("set");
}

fn count_snapshots(data: &Path) -> usize {
    let files = std::fs::read_dir(data.join("version-2")).expect("readable").flatten();
    files.filter(|file| file.file_name().to_string_lossy().starts_with("snapshot.")).count()
}

/// Until a server does not start with a copy of the files. Returns how many nodes of each kind were changed. The next
/// snapshot is then hundreds of transactions away.
async fn change_until_snapshot_is_fuzzy(cluster: &Cluster, client: &Client) -> usize {
    let data = directory(cluster, 0);
    let mut changed = 0;
    loop {
        let before = count_snapshots(&data);
        let mut during = 0;
        while during < 50 {
            assert!(changed < NODES, "no snapshot has the changes");
            change_nodes(client, changed).await;
            changed += 1;
            during += usize::from(count_snapshots(&data) > before);
        }
        let mut files = serde_json::Value::Null;
        wait("the snapshot is written", || {
            files = inspect(&cluster.home, &data).json();
            files["start"]["snapshot"] == files["snapshots"][0]["file"]
        });
        if files["start"]["risks"]["recreated_parents"].as_u64() > Some(0)
            && let Err(output) =
                try_start(cluster, &copy(&data, &cluster.home.path(&changed.to_string())), "")
        {
            assert!(output.contains("Failed to fetch acls"), "{output}");
            assert!(files["start"]["risks"]["missing_acls"].as_u64() > Some(0), "{files:#}");
            return changed;
        }
    }
}

fn assert_has_changes(cluster: &Cluster, changed: usize) {
    cluster.wait_for_quorum_state("healthy");
    for endpoint in cluster.endpoints() {
        with_client(endpoint, async |client| {
            for number in changed - 150..changed {
                let (acl, _) = client.get_acl(&format!("/acl-{number}")).await.expect("an ACL");
                assert_eq!(acl, own_acl(number), "{endpoint}");
                let children = client.list_children(&format!("/parent-{number}")).await.expect("a list");
                assert_eq!(children, ["child"], "{endpoint}: /parent-{number}");
            }
        });
    }
}

fn lose_members(cluster: &Cluster, members: &[usize]) {
    let names: Vec<&str> = members.iter().map(|member| ["n1", "n2", "n3"][*member]).collect();
    // An election between two deaths would make n1 write a new snapshot.
    cluster.lab("pause", &names);
    cluster.lab("kill", &names);
    for member in members {
        std::fs::remove_dir_all(directory(cluster, *member).join("version-2")).expect("removed");
    }
    cluster.wait_for_quorum_state("lost");
}

#[test]
fn backups_and_recoveries_repair_a_fuzzy_snapshot() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &OPTIONS);
    cluster.wait_for_quorum_state("healthy");
    let home = &cluster.home;
    let changed = with_client(cluster.endpoints()[0], async |client| {
        fill(client).await;
        change_until_snapshot_is_fuzzy(&cluster, client).await
    });
    lose_members(&cluster, &[1, 2]);

    let plain = copy(&directory(&cluster, 0), &home.path("plain"));
    home.run(&["snapshot", "verify", "plain"]).exits(3);
    cluster.run(&["snapshot", "save", "--to", "saved"]).exits(0);
    home.run(&["snapshot", "verify", "saved"]).exits(0);
    home.run(&["snapshot", "diff", "plain", "saved"]).exits(0);

    cluster.run(&["recover", "run", "--yes"]).exits(0);
    assert_has_changes(&cluster, changed);

    lose_members(&cluster, &[0, 1, 2]);
    let backup = plain.join("version-2");
    cluster.run(&["recover", "run", "--yes", "--snapshot", backup.to_str().expect("a path")]).exits(0);
    assert_has_changes(&cluster, changed);
}
