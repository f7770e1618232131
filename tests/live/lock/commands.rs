//! What a command learns of its lock, what its end means, and what others can read.

use super::{lock_exec, read_lines};
use crate::cluster::Cluster;
use crate::common::wait;
use crate::versions;
use etcd_client::{Client, ConnectOptions, LockOptions, Permission};
use std::io::{BufRead, BufReader};
use std::process::{Command, Output, Stdio};

fn run(cluster: &Cluster, lock: &[&str], command: &[&str]) -> Output {
    lock_exec(cluster, lock, command).output().expect("quorate runs")
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

#[test]
fn the_exit_code_is_that_of_the_command() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let codes = [
        (&["sh", "-c", "exit 7"] as &[&str], 7),
        (&["sh", "-c", "kill -9 $$"], 137),
        (&["/nowhere/x"], 127),
        (&["/etc/passwd"], 126),
    ];
    for (command, code) in codes {
        let output = run(&cluster, &["codes"], command);
        assert_eq!(output.status.code(), Some(code), "{command:?}: {}", text(&output.stderr));
    }
    let refused: [&[&str]; 4] =
        [&["a b"], &["--ttl", "5s", "x"], &["etcd://127.0.0.1:1", "x"], &["one", "two", "three"]];
    for lock in refused {
        let output = run(&cluster, lock, &["touch", "started"]);
        assert_eq!(output.status.code(), Some(125), "{lock:?}: {}", text(&output.stderr));
    }
    assert!(!cluster.home.path("started").exists());
}

#[test]
fn a_command_uses_our_input_and_gets_our_signals() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    cluster.home.file("input", "from a file\n");
    let input = std::fs::File::open(cluster.home.path("input")).expect("readable");
    let output = lock_exec(&cluster, &["input"], &["cat"]).stdin(input).output().expect("quorate runs");
    assert_eq!(text(&output.stdout), "from a file\n");

    let script =
        "trap 'exit 9' TERM; trap 'echo usr1 >> seen' USR1; echo ready > seen; while :; do sleep 0.05; done";
    let mut running =
        lock_exec(&cluster, &["signals"], &["sh", "-c", script]).spawn().expect("quorate starts");
    let seen = cluster.home.path("seen");
    wait("it runs", || read_lines(&seen) == ["ready"]);
    let kill = |signal: &str| Command::new("kill").args(["-s", signal, &running.id().to_string()]).status();
    assert!(kill("USR1").expect("kill runs").success());
    wait("the signal has come", || read_lines(&seen) == ["ready", "usr1"]);
    assert!(kill("TERM").expect("kill runs").success());
    assert_eq!(running.wait().expect("it ends").code(), Some(9));
}

/// Neither in the environment of the command nor in the cluster.
#[test]
fn no_secret_leaves_quorate() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let script = "env; etcdctl=$(dirname \"$0\")/etcdctl; $etcdctl --endpoints $1 get --prefix ''";
    let endpoint = cluster.endpoints()[0];
    let command = ["sh", "-c", script, cluster.program(), endpoint, "--password=canary-argument"];
    let mut quorate = lock_exec(&cluster, &["secret"], &command);
    for name in ["ETCDCTL_PASSWORD", "ETCDCTL_USER", "CONSUL_HTTP_TOKEN"] {
        quorate.env(name, "canary-variable");
    }
    let output = quorate.output().expect("quorate runs");
    let seen = text(&output.stdout);
    for word in ["FENCE_TOKEN=", "FENCE_EPOCH=0", "LOCK_NAME=secret", "LOCK_HOLDER=", "\nsecret/"] {
        assert!(seen.contains(word), "`{word}` is missing: {seen} {}", text(&output.stderr));
    }
    assert!(!seen.contains("canary"), "{seen}");
}

#[test]
fn a_lock_is_shown_and_taken_from_its_holder() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let script = "echo $FENCE_TOKEN > token; while :; do sleep 0.05; done";
    // Far longer than the test waits: the loss of the lock has to end the command, not the end of its time.
    let holder = lock_exec(&cluster, &["--ttl", "1h", "deploy"], &["sh", "-c", script]).spawn();
    let mut holder = holder.expect("quorate starts");
    wait("it runs", || !read_lines(&cluster.home.path("token")).is_empty());
    let token = read_lines(&cluster.home.path("token")).remove(0);
    let waiting =
        lock_exec(&cluster, &["--max-wait", "60s", "deploy"], &["true"]).spawn().expect("quorate starts");
    let show = || cluster.run(&["lock", "show", "-o", "json"]).exits(0).json();
    wait("another one waits", || show()["locks"][0]["waiting"][0]["token"].is_string());
    let lock = show()["locks"][0].clone();
    assert_eq!(
        (&lock["name"], &lock["holder"]["token"]),
        (&"deploy".into(), &token.as_str().into()),
        "{lock}"
    );

    let busy = run(&cluster, &["--max-wait", "0", "deploy"], &["true"]);
    let client = lock["holder"]["client"].as_str().expect("a name");
    assert!(busy.status.code() == Some(124) && text(&busy.stderr).contains(client), "{}", text(&busy.stderr));

    cluster.run(&["lock", "release", "deploy"]).exits(4).says(&["--force", client]);
    cluster.run(&["lock", "release", "--force", "deploy"]).exits(4).says(&["--yes"]);
    let rehearsed = cluster.run(&["lock", "release", "--force", "deploy", "--dry-run"]).exits(0);
    assert!(rehearsed.stdout.contains("nothing was changed"), "{}", rehearsed.stdout);
    assert_eq!(show()["locks"][0]["holder"]["token"], token.as_str());
    cluster.run(&["lock", "release", "--force", "deploy", "--yes"]).exits(0);
    wait("the former holder has ended", || holder.try_wait().expect("a child").is_some());
    let ended = holder.wait_with_output().expect("it ends");
    assert!(
        ended.status.code() == Some(123) && text(&ended.stderr).contains("was deleted"),
        "{}",
        text(&ended.stderr)
    );
    assert_eq!(waiting.wait_with_output().expect("it ends").status.code(), Some(0));
    cluster.run(&["lock", "release", "--force", "deploy", "--yes"]).exits(0);
}

#[test]
fn what_a_command_leaves_running_is_ended_with_its_lock() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let output = lock_exec(&cluster, &["left"], &["sh", "-c", "setsid sleep 1000 & echo done"])
        .stdout(Stdio::piped())
        .output()
        .expect("it does not wait for the process that is left");
    assert_eq!((output.status.code(), text(&output.stdout).as_str()), (Some(0), "done\n"));
    assert!(text(&output.stderr).contains("ended 1 process"), "{}", text(&output.stderr));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_user_needs_rights_only_for_its_lock() {
    let cluster = Cluster::etcd(versions::etcd(), 1);
    let mut client = cluster.client().await;
    client.role_add("deployer").await.expect("a role");
    let below = |prefix: &str| Permission::read_write(prefix).with_prefix();
    client.role_grant_permission("deployer", below("deploy/")).await.expect("granted");
    client
        .role_grant_permission("deployer", Permission::read("quorate.lock/").with_prefix())
        .await
        .expect("granted");
    for (user, role) in [("root", "root"), ("bob", "deployer")] {
        client.user_add(user, "canary", None).await.expect("a user");
        client.user_grant_role(user, role).await.expect("granted");
    }
    client.auth_enable().await.expect("enabled");
    let password = cluster.home.file("password", "canary\n");
    let login = ["--user", "bob", "--password-file", password.to_str().expect("UTF-8")];
    let allowed = run(&cluster, &[&login[..], &["deploy"]].concat(), &["env"]);
    assert!(allowed.status.success(), "{}", text(&allowed.stderr));
    assert!(!text(&allowed.stdout).contains("canary"), "{}", text(&allowed.stdout));
    let refused = run(&cluster, &[&login[..], &["other"]].concat(), &["true"]);
    let why = text(&refused.stderr);
    assert!(
        refused.status.code() == Some(125) && why.contains("permission") && why.contains("NAME/"),
        "{why}"
    );

    // A client that has lost its rights must not stay at the head of the queue.
    let options = ConnectOptions::new().with_user("root", "canary");
    let mut root = Client::connect([cluster.endpoints()[0]], Some(options)).await.expect("connects");
    let lease = root.lease_grant(600, None).await.expect("a lease").id();
    root.lock("deploy", Some(LockOptions::new().with_lease(lease))).await.expect("the lock");
    let waiting =
        lock_exec(&cluster, &[&login[..], &["--max-wait=120s", "deploy"]].concat(), &["true"]).spawn();
    let mut waiting = waiting.expect("quorate starts");
    let mut lines = BufReader::new(waiting.stderr.take().expect("piped")).lines().map_while(Result::ok);
    assert_eq!(lines.next().as_deref(), Some("waiting for the lock deploy"));
    root.user_revoke_role("bob", "deployer").await.expect("revoked");
    root.lease_revoke(lease).await.expect("released");
    assert!(lines.collect::<String>().contains("permission"));
    assert_eq!(waiting.wait().expect("it ends").code(), Some(125));
}
