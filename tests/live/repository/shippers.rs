//! What `snapshot follow` does when the cluster, the store or it itself is in trouble.

use super::{REPOSITORY, Vault, finish, mark_time};
use crate::cluster::Cluster;
use crate::common::{Home, wait};
use crate::recover::oracle::{runtime, take_disks};
use crate::recover::reseed::Store;
use crate::versions;
use etcd_client::{Client, ConnectOptions, DeleteOptions, PutOptions, Txn, TxnOp};
use serde_json::Value;

/// Returns the revision after them.
pub(super) fn put_keys(cluster: &Cluster, prefix: &str, count: usize, lease_s: Option<i64>) -> i64 {
    runtime().block_on(async {
        let mut client = cluster.client().await;
        let mut revision = 0;
        for first in (0..count).step_by(100) {
            let mut puts = Vec::new();
            for at in first..count.min(first + 100) {
                let options = match lease_s {
                    Some(ttl) => Some(
                        PutOptions::new()
                            .with_lease(client.lease_grant(ttl, None).await.expect("a lease").id()),
                    ),
                    None => None,
                };
                puts.push(TxnOp::put(format!("{prefix}/{at}"), "v", options));
            }
            revision = client
                .txn(Txn::new().and_then(puts))
                .await
                .expect("written")
                .header()
                .expect("a header")
                .revision();
        }
        revision
    })
}

/// The report of `snapshot rebuild`, whose file is `rebuilt.db` of the vault.
pub(super) fn rebuild(vault: &Vault, options: &[&str]) -> Value {
    vault.shell("rm -rf rebuilt.db rebuilt.db.json");
    let args = [&["snapshot", "rebuild", REPOSITORY, "rebuilt.db", "-o", "json"], options].concat();
    vault.run(&args).exits(0).json()
}

#[test]
fn changes_of_a_pause_keep_their_leases_and_have_no_exact_time() {
    let (vault, cluster) =
        (Vault::start(), Cluster::etcd_with(versions::etcd(), 1, &["--server-arg=--unsafe-no-fsync"]));
    let first = vault.follow(&cluster, &[]);
    first.wait_for("saved s3://");
    first.stop();
    put_keys(&cluster, "leased", 3000, Some(86_400));
    let time = mark_time();
    let last = put_keys(&cluster, "plain", 1, None);
    let second = vault.follow(&cluster, &[]);
    vault.wait_until_shipped(last);
    second.stop();
    vault.run(&["snapshot", "list", REPOSITORY]).exits(0).prints(&["caught up"]);
    let inside = &rebuild(&vault, &["--to-time", &time])["rebuilt"];
    assert!(inside["shortfall"] == "caught-up" && inside["gap_ms"].as_u64() > Some(1000), "{inside:#}");
    let mut plan = vault
        .on(&cluster, &["recover", "plan", "--replace-data", "--snapshot", REPOSITORY, "--to-time", &time]);
    plan.args(["--identity", &vault.identity]);
    finish(&mut plan).exits(4).says(&["shipped late", "--to-revision", "--allow-inexact"]);
    finish(plan.arg("--allow-inexact")).exits(0).prints_phrase("before the moment that was asked for");

    let exact = &rebuild(&vault, &["--to-revision", &last.to_string()])["rebuilt"];
    assert!(exact["exact"] == true && exact["keys_with_unknown_ttl"] == 0, "{exact:#}");
}

#[test]
fn a_large_deletion_is_shipped_and_a_recovery_offers_the_moment_before() {
    let (vault, cluster) =
        (Vault::start(), Cluster::etcd_with("3.7.5", 1, &["--server-arg=--unsafe-no-fsync"]));
    let before = put_keys(&cluster, "sessions/with/a/longer/name", 80_000, None);
    let follower = vault.follow(&cluster, &[]);
    follower.wait_for("saved s3://");
    let delete =
        async { cluster.client().await.delete("sessions", Some(DeleteOptions::new().with_prefix())).await };
    let deleted = runtime().block_on(delete).expect("deleted").header().expect("a header").revision();
    assert!(deleted > before);
    vault.wait_until_shipped(put_keys(&cluster, "after", 1, None));
    follower.stop();
    assert_eq!(vault.count_snapshots(), 1, "the changes were shipped, not saved again");
    let args = ["recover", "plan", "--replace-data", "--snapshot", REPOSITORY, "--identity", &vault.identity];
    finish(&mut vault.on(&cluster, &args))
        .exits(4)
        .says(&["after a loss of data", &format!("--to-revision {} ", deleted - 1)]);
}

#[test]
fn the_only_copy_of_changes_is_shipped_after_the_cluster_is_wiped() {
    let (mut vault, cluster) = (Vault::start(), Cluster::etcd(versions::etcd(), 1));
    let follower = vault.follow(&cluster, &[]);
    follower.wait_for("saved s3://");
    vault.server = None;
    let last = put_keys(&cluster, "only", 100, None);
    let time = mark_time();
    mark_time();
    cluster.lab("kill", &["n1"]);
    take_disks(&cluster, &[0]);
    cluster.lab("start", &["n1", "--wait"]);
    follower.wait_for("beginning again with a full snapshot");
    vault.start_server();
    vault.wait_until_shipped(last);
    wait("a snapshot of the empty cluster", || vault.count_snapshots() > 1);
    let before = rebuild(&vault, &["--to-time", &time]);
    assert!(
        before["rebuilt"]["exact"] == true && before["manifest"]["keys"].as_u64() > Some(100),
        "{before:#}"
    );
    let args = ["recover", "plan", "--replace-data", "--snapshot", REPOSITORY, "--identity", &vault.identity];
    finish(&mut vault.on(&cluster, &args))
        .exits(4)
        .says(&["after a loss of data", &format!("--to-revision {last} ")]);
}

#[test]
fn a_shipper_that_starts_under_nospace_ships() {
    let (vault, cluster) = (
        Vault::start(),
        Cluster::etcd_with(versions::etcd(), 1, &["--server-arg=--quota-backend-bytes=2000000"]),
    );
    let last = put_keys(&cluster, "kept", 10, None);
    runtime().block_on(async {
        let mut client = cluster.client().await;
        while client.put("large", vec![7; 300_000], None).await.is_ok() {}
    });
    let follower = vault.follow(&cluster, &[]);
    follower.wait_for("without it");
    vault.wait_until_shipped(last);
    follower.stop();
}

/// Each shipper reaches the directory by a link of its own.
fn a_shipper_without_the_store_hands_over(backend: &str, version: &str) {
    let (vault, cluster) = (Vault::start(), Cluster::of(backend, version, 1, &[]));
    vault.shell("mkdir repo one two; ln -s ../repo one/repo; ln -s ../repo two/repo");
    let follow = |dir| {
        vault.start_follower(
            vault.on(&cluster, &["snapshot", "follow", "--to=repo"]).current_dir(vault.home.path(dir)),
        )
    };
    let first = follow("one");
    first.wait_for("saved repo/");
    let second = follow("two");
    second.wait_for("waiting for the lock");
    vault.shell("rm one/repo; touch one/repo");
    match backend {
        "etcd" => drop(put_keys(&cluster, "late", 200, None)),
        _ => Store::open(cluster.endpoints()[0]).fill("late"),
    }
    first.wait_for("giving up the lock");
    assert_eq!(first.read_log().matches("changes are not shipped: cannot write").count(), 1);
    second.wait_for("elected");
    let count_changes = || {
        vault.shell("rm -rf new new.json");
        let rebuilt = vault.run(&["snapshot", "rebuild", "repo", "new", "-o", "json"]).exits(0).json();
        rebuilt["rebuilt"]["changes"].as_u64().filter(|_| rebuilt["rebuilt"]["exact"] == true)
    };
    wait("the changes of the outage", || count_changes() >= Some(200));

    vault.shell("rm one/repo; ln -s ../repo one/repo");
    first.wait_for("no longer writing");
    first.stop();
    second.stop();
    assert!(count_changes() >= Some(200));
}

cases!(a_shipper_without_the_store_hands_over {
    etcd("etcd", versions::etcd()),
    zookeeper("zookeeper", versions::zookeeper()),
});

#[test]
fn enabled_authentication_is_saved_and_logins_are_renewed() {
    let vault = Vault::start();
    let keys = Home::new();
    let key = keys.file("jwt", "a secret of the test, for the signature of its tokens").display().to_string();
    let token = format!("--server-arg=--auth-token=jwt,priv-key={key},sign-method=HS256,ttl=2s");
    let cluster = Cluster::etcd_with(versions::etcd(), 1, &[&token]);
    runtime().block_on(async {
        let mut client = cluster.client().await;
        client.user_add("root", "secret", None).await.expect("a user");
        client.user_grant_role("root", "root").await.expect("its role");
    });
    let password = keys.file("password", "secret").display().to_string();
    let follower = vault.follow(&cluster, &["--user=root", "--password-file", &password]);
    follower.wait_for("saved s3://");
    runtime().block_on(async { cluster.client().await.auth_enable().await }).expect("enabled");
    follower.wait_for("users or members have changed");
    let connections = follower.read_log().matches("shipping the changes").count();
    // Both tokens have expired by then.
    (0..2).for_each(|_| drop(mark_time()));
    let last = runtime().block_on(async {
        let login = ConnectOptions::new().with_user("root", "secret");
        let mut client = Client::connect([cluster.endpoints()[0]], Some(login)).await.expect("logged in");
        let lease = client.lease_grant(3600, None).await.expect("a lease").id();
        client
            .put("secret", "v", Some(PutOptions::new().with_lease(lease)))
            .await
            .expect("written")
            .header()
            .expect("a header")
            .revision()
    });
    vault.wait_until_shipped(last);
    assert_eq!(follower.read_log().matches("shipping the changes").count(), connections);
    follower.stop();
    assert_eq!(rebuild(&vault, &[])["rebuilt"]["keys_with_unknown_ttl"], 0);
    let inspected = vault.run(&["snapshot", "inspect", "rebuilt.db", "-o", "json"]).exits(0).json();
    assert_eq!(inspected["leftovers"]["auth_enabled"], true, "{inspected:#}");
}

#[test]
fn a_new_password_is_read_from_its_file() {
    let (vault, cluster) = (Vault::start(), Cluster::etcd(versions::etcd(), 1));
    let log_in = async |password: &str| {
        let login = ConnectOptions::new().with_user("root", password);
        Client::connect([cluster.endpoints()[0]], Some(login)).await.expect("logged in")
    };
    runtime().block_on(async {
        let mut client = cluster.client().await;
        client.user_add("root", "old", None).await.expect("a user");
        client.user_grant_role("root", "root").await.expect("its role");
        client.auth_enable().await.expect("enabled");
    });
    let password = vault.home.file("password", "old").display().to_string();
    let follower = vault.follow(&cluster, &["--user=root", "--password-file", &password]);
    follower.wait_for("saved s3://");
    let standby = vault.follow(&cluster, &["--user=root", "--password-file", &password]);
    standby.wait_for("waiting for the lock");
    let change_password = |old: &str, new: &str| {
        runtime()
            .block_on(async { log_in(old).await.user_change_password("root", new).await })
            .expect("changed");
    };
    let write_and_ship = |password: &str| {
        let written = runtime().block_on(async { log_in(password).await.put("key", password, None).await });
        vault.wait_until_shipped(written.expect("written").header().expect("a header").revision());
    };
    let wait_for_both = |count: usize| {
        for one in [&follower, &standby] {
            wait("the new login", || one.read_log().matches("the credentials have changed").count() == count);
        }
    };

    vault.home.file("password", "file-first");
    follower.wait_for("are not used yet");
    write_and_ship("old");
    change_password("old", "file-first");
    wait_for_both(1);
    write_and_ship("file-first");

    // The refusal meets a shipper while it asks for the lock, or one that already has it.
    let count_refusals = || -> usize {
        let logs = follower.read_log() + &standby.read_log();
        ["waiting for new credentials", "no changes arrive: n1: unauthenticated"]
            .iter()
            .map(|line| logs.matches(line).count())
            .sum()
    };
    let earlier = count_refusals();
    change_password("file-first", "server-first");
    wait("a shipper that is refused", || count_refusals() > earlier);
    vault.home.file("password", "server-first");
    wait_for_both(2);
    write_and_ship("server-first");
    follower.stop();
    standby.stop();
}
