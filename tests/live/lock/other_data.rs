//! Keys and znodes beside a lock that belong to no client of it.

use super::lock_exec;
use crate::cluster::Cluster;
use crate::common::CommandResult;
use crate::versions;
use etcd_client::PutOptions;
use zookeeper_client::{Acl, Acls, AuthId, Client, CreateMode, Permission};

fn try_lock(cluster: &Cluster, name: &str, command: &[&str]) -> CommandResult {
    let output = lock_exec(cluster, &["--max-wait", "0", name], command).output();
    CommandResult::new("lock exec".into(), &output.expect("quorate runs"))
}

fn assert_no_holder(cluster: &Cluster, name: &str) {
    let shown = cluster.run(&["lock", "show", name, "-o", "json"]).exits(0).json();
    assert!(shown["locks"][0]["holder"].is_null(), "{shown}");
    let released = cluster.run(&["lock", "release", "--force", "--yes", name]).exits(0);
    assert!(released.stdout.contains("is free"), "{}", released.stdout);
}

/// `a/b` is taken first, then `a`.
fn assert_nested_names_are_two_locks(cluster: &Cluster) {
    let script = r#""$0" lock exec --config "$1" --max-wait 0 a -- "$0" lock show --config "$1" -o json"#;
    let command = ["sh", "-c", script, env!("CARGO_BIN_EXE_quorate"), cluster.config()];
    let shown = try_lock(cluster, "a/b", &command).exits(0).json();
    let locks = shown["locks"].as_array().expect("a list");
    assert_eq!(locks.iter().filter(|lock| !lock["holder"].is_null()).count(), 2, "{shown}");
}

#[tokio::test(flavor = "multi_thread")]
async fn data_of_etcd_is_neither_shown_nor_released() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let mut client = cluster.client().await;
    let lease = client.lease_grant(600, None).await.expect("a lease").id();
    for (name, lease) in [("app", 0), ("service", lease)] {
        let key = format!("{name}/password");
        client.put(key.as_str(), "canary", Some(PutOptions::new().with_lease(lease))).await.expect("written");
        let refused = try_lock(&cluster, name, &["true"]).exits(125).says(&[&key, "is not a lock"]);
        assert!(!refused.stderr.contains("canary"), "{}", refused.stderr);
        assert_no_holder(&cluster, name);
        assert_eq!(client.get(key, None).await.expect("read").count(), 1);
    }
    assert_nested_names_are_two_locks(&cluster);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_persistent_znode_of_zookeeper_holds_no_lock() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 1, &[]);
    let client = Client::connect(cluster.endpoints()[0].trim_start_matches("zk://")).await.expect("connects");
    let path = "/app/lock-0000000000";
    client.mkdir(path, &CreateMode::Persistent.with_acls(Acls::anyone_all())).await.expect("created");
    try_lock(&cluster, "app", &["true"]).exits(0);
    assert_no_holder(&cluster, "app");
    assert!(client.check_stat(path).await.expect("read").is_some());
    assert_nested_names_are_two_locks(&cluster);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lock_below_a_protected_znode_of_zookeeper_is_protected() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 1, &[]);
    let endpoint = cluster.endpoints()[0];
    let client = Client::connect(endpoint.trim_start_matches("zk://")).await.expect("connects");
    client.auth("digest", b"ops:secret").await.expect("logged in");
    let password = cluster.home.file("password", "secret");
    let config = format!(
        "[clusters.z]\nbackend = 'zookeeper'\nendpoints = ['{endpoint}']\nauth = {{ user = 'ops', password_file = {password:?} }}"
    );
    let config = cluster.home.file("login.toml", &config).display().to_string();
    // Without `admin`, the ACL cannot be copied, and without `read` it cannot be read.
    let permissions = [Permission::ALL, Permission::CREATE | Permission::READ, Permission::CREATE];
    for (number, permission) in permissions.into_iter().enumerate() {
        let acl = [Acl::new(permission, AuthId::authed())];
        let options = CreateMode::Persistent.with_acls(Acls::new(&acl));
        client.mkdir(&format!("/team{number}"), &options).await.expect("created");
        let name = format!("team{number}/jobs/deploy");
        let lock = ["lock", "exec", "--config", &config, "--ttl=30s", &name, "--"];
        let anonymous =
            [env!("CARGO_BIN_EXE_quorate"), "lock", "release", "--force", "--yes", endpoint, &name];
        cluster.home.run(&[&lock[..], &anonymous].concat()).exits(2).says(&["permission-denied"]);
        cluster.home.run(&[&lock[..], &["true"]].concat()).exits(0);
    }
}
