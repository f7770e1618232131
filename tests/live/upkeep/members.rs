use super::*;
use crate::common::{url, wait};
use crate::recover::helpers::{Running, config_with, with};
use crate::recover::oracle::data_dir;
use std::path::Path;

fn voters(cluster: &Cluster) -> Value {
    cluster.wait_for_quorum_state("healthy").json()["clusters"][0]["quorum"]["voters"].take()
}

fn listed(cluster: &Cluster, name: &str) -> Value {
    let list = cluster.run(&["member", "list", "-o", "json"]).exits(0).json();
    list["members"]
        .as_array()
        .expect("members")
        .iter()
        .find(|member| member["name"] == name)
        .cloned()
        .unwrap_or_default()
}

/// Names that end with `.old`, beside the data directory or in it.
fn list_old_data(dir: &Path) -> Vec<String> {
    let entries =
        [dir, dir.parent().expect("a parent")].into_iter().flat_map(std::fs::read_dir).flatten().flatten();
    entries.map(|entry| entry.path().display().to_string()).filter(|path| path.ends_with(".old")).collect()
}

fn lose_third(system: &str, version: &str) -> (Cluster, Clients) {
    let cluster = Cluster::of(system, version, 3, &[]);
    cluster.wait_until_warm();
    let clients = start_clients(&cluster);
    cluster.lab("kill", &["n3"]);
    cluster.wait_for_quorum_state("at-risk");
    (cluster, clients)
}

/// The new member has a real vote and all data: with it, the cluster serves without either of the others.
fn verify_third(cluster: &Cluster, clients: Clients) {
    assert_eq!(voters(cluster), 3);
    if cluster.lab["backend"] == "etcd" {
        cluster.run(&["member", "lead", "n3", "--yes"]).exits(0);
        let report = cluster.check(&["--deep", "--only", "membership-drift,data-divergence"]);
        report.exits(0);
    }
    cluster.lab("kill", &["n1"]);
    cluster.wait_for_quorum_state("at-risk");
    clients.verify();
}

fn a_dead_member_is_replaced_on_its_machine(system: &str, version: &str) {
    let (cluster, clients) = lose_third(system, version);
    let planned = cluster.run(&["member", "replace", "n3", "--dry-run"]).exits(0).stdout;
    assert!(planned.contains("Rename") && list_old_data(&data_dir(&cluster, 2)).is_empty(), "{planned}");
    let done = cluster.run(&["member", "replace", "n3", "--yes"]).exits(0).stdout;
    let old = list_old_data(&data_dir(&cluster, 2));
    assert!(!old.is_empty() && old.iter().all(|path| done.contains(path)), "{old:?} {done}");
    assert_eq!(listed(&cluster, "n3")["voter"], true);
    verify_third(&cluster, clients);
}
cases!(a_dead_member_is_replaced_on_its_machine {
    etcd("etcd", versions::etcd()), zookeeper("zookeeper", versions::zookeeper()), consul("consul", versions::consul())
} matrix {
    etcd_3_4("etcd", "3.4.23"), etcd_3_5("etcd", "3.5.37"), etcd_3_7("etcd", "3.7.5"),
    zookeeper_3_8("zookeeper", "3.8.3"), zookeeper_3_10("zookeeper", "3.10.0"),
    consul_1_13("consul", "1.13.9"), consul_wal("consul", "1.14.11-wal")
});

fn a_kill_in_each_step_is_resumed(system: &str, version: &str) {
    let (cluster, clients) = lose_third(system, version);
    let planned = cluster.run(&["member", "replace", "n3", "--dry-run", "-o", "json"]).exits(0).json();
    kill_in_each_step(&cluster, &["member", "replace", "n3"], &planned["machine"]["steps"]);
    verify_third(&cluster, clients);
}
cases!(a_kill_in_each_step_is_resumed { etcd("etcd", versions::etcd()) } matrix {
    zookeeper("zookeeper", versions::zookeeper()), consul("consul", versions::consul())
});

fn a_removed_member_is_added_on_its_machine(system: &str, version: &str, options: &[&str]) {
    let cluster = Cluster::of(system, version, 3, options);
    cluster.wait_until_warm();
    let clients = start_clients(&cluster);
    let old = listed(&cluster, "n3");
    let addresses = old["peer_urls"]
        .as_array()
        .expect("URLs")
        .iter()
        .chain(old["client_urls"].get(0).filter(|_| system == "zookeeper"));
    let addresses: Vec<&str> = addresses.map(|url| url.as_str().expect("text")).collect();
    cluster.lab("kill", &["n3"]);
    cluster.wait_for_quorum_state("at-risk");
    cluster.run(&["member", "remove", "n3", "--yes"]).exits(0);
    let report = cluster
        .run(&["member", "add", "n3", "--peer-urls", &addresses.join(","), "--yes", "-o", "json"])
        .exits(0)
        .json();
    assert_eq!(
        (&report["steps"][0]["outcome"], &report["machine"]["state"]),
        (&"done".into(), &"finished".into())
    );
    verify_third(&cluster, clients);
}
cases!(a_removed_member_is_added_on_its_machine {
    // Its log is cut: the leader sends a snapshot.
    etcd("etcd", versions::etcd(), &["--server-arg=--snapshot-count=10", "--server-arg=--snapshot-catchup-entries=1"])
} matrix {
    zookeeper("zookeeper", versions::zookeeper(), &["--server-arg=reconfigEnabled=true", "--server-arg=skipACL=yes"]),
    consul("consul", versions::consul(), &[])
});

/// etcd lets nobody log in at a learner.
#[test]
fn a_learner_gets_its_vote_with_a_password() {
    let cluster = Cluster::etcd_with(versions::etcd(), 3, &["--server-arg=--bcrypt-cost=4"]);
    block_on(async {
        let mut client = cluster.client().await;
        client.user_add("root", "example", None).await.expect("a user");
        client.user_grant_role("root", "root").await.expect("a role");
        client.auth_enable().await.expect("enabled");
    });
    cluster.lab("kill", &["n3"]);
    let password = cluster.home.file("password", "example").display().to_string();
    let login = ["--user", "root", "--password-file", &password];
    wait("a leader", || cluster.check(&login).json()["clusters"][0]["quorum"]["state"] == "at-risk");
    cluster.run(&[&["member", "replace", "n3", "--yes", "--timeout=60s"], &login[..]].concat()).exits(0);
    assert_eq!(cluster.check(&login).json()["clusters"][0]["quorum"]["voters"], 3);
}

#[test]
fn a_leader_that_still_answers_is_replaced_on_request() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    let clients = start_clients(&cluster);
    cluster.run(&["member", "lead", "n3", "--yes"]).exits(0);
    cluster
        .run(&["member", "replace", "n3", "--even-if-alive", "--yes", "-v"])
        .exits(0)
        .says(&["01-lead", "02-remove"]);
    verify_third(&cluster, clients);
}

#[test]
fn a_wrong_place_and_a_silent_one_are_refused() {
    let (cluster, clients) = lose_third("etcd", versions::etcd());
    let [second, third] = [1, 2].map(|at| data_dir(&cluster, at).display().to_string());
    let wrong = config_with(&cluster, "wrong.toml", &[(&second, "/nowhere"), (&third, &second)]);
    with(&cluster, &wrong, &["member", "replace", "n3", "--yes"])
        .exits(4)
        .says(&["belongs to n2", "--list-only"]);

    kill_at(&cluster, &["member", "replace", "n3"], "01-fence-n3: Stop");
    cluster.run(&["member", "replace", "n3", "--yes"]).exits(4).says(&["is not finished"]);
    cluster.run(&["recover", "abandon", "--yes"]).exits(0);

    let text = std::fs::read_to_string(cluster.config()).expect("a config file");
    let (before, own) = text.rsplit_once("{ local = true }").expect("a host");
    let gone = cluster.home.file("gone.toml", &format!("{before}{{ ssh = \"ssh://127.0.0.1:1\" }}{own}"));
    let run = |args: &[&str]| with(&cluster, gone.to_str().expect("a path"), args);
    let before = listed(&cluster, "n3");
    let refused = run(&["member", "replace", "n3", "--yes"]).exits(4);
    refused.says(&["the machine of n3 cannot be used", "`quorate member replace n3 --yes", " --list-only`"]);
    assert_eq!(listed(&cluster, "n3")["id"], before["id"]);
    run(&["member", "replace", "n3", "--dry-run", "--list-only"]).exits(0).prints(&["--initial-cluster="]);

    run(&["member", "remove", "n3", "--yes"]).exits(0);
    let add =
        ["member", "add", "n3", "--peer-urls", before["peer_urls"][0].as_str().expect("a URL"), "--yes"];
    run(&add).exits(4).says(&["the machine of n3 cannot be used"]);
    run(&[&add[..], &["--list-only"]].concat()).exits(0);
    clients.verify();
}

#[test]
fn a_loss_during_a_replacement_is_waited_for_and_blocks_no_recovery() {
    let (cluster, clients) = lose_third("etcd", versions::etcd());
    kill_at(&cluster, &["member", "replace", "n3"], "03-aside-data: done");
    cluster
        .run(&["recover", "rollback", "--yes"])
        .exits(4)
        .says(&["member list is changed", "recover resume"]);
    cluster.lab("kill", &["n2"]);
    cluster.wait_for_quorum_state("lost");
    cluster.run(&["recover", "resume", "--yes"]).exits(75).says(&["recover resume"]);
    let plan = cluster.run(&["recover", "plan"]).says(&["the change of members", "is not finished"]);
    assert!(!plan.stderr.contains("recovery 2"), "{}", plan.stderr);
    cluster.lab("start", &["n2"]);
    wait("the run ends", || cluster.run(&["recover", "resume", "--yes"]).code == 0);
    verify_third(&cluster, clients);
}

#[test]
fn a_peer_url_is_updated_unless_the_quorum_needs_the_old_one() {
    let (cluster, clients) = lose_third("etcd", versions::etcd());
    let new = url();
    let update =
        |name: &str, urls: &str| cluster.run(&["member", "update", name, "--peer-urls", urls, "--yes"]);
    let second = listed(&cluster, "n2")["peer_urls"][0].as_str().expect("a URL").to_owned();
    update("n2", &new).exits(4).says(&["no quorum without n2"]);
    update("n3", &second).exits(4).says(&["belongs to n2"]);
    update("n3", "10.0.0.3:2380").exits(64);
    update("n3", &new).exits(0);
    assert_eq!(listed(&cluster, "n3")["peer_urls"], serde_json::json!([new]));
    assert!(update("n3", &new).exits(0).stdout.contains("nothing to do"));
    clients.verify();
}

#[test]
fn a_wrong_peer_url_is_named_and_the_run_goes_on_when_it_is_corrected() {
    let (cluster, clients) = lose_third("etcd", versions::etcd());
    let right = listed(&cluster, "n3")["peer_urls"][0].as_str().expect("a URL").to_owned();
    cluster.run(&["member", "remove", "n3", "--yes"]).exits(0);
    let wrong = url();
    let add =
        cluster.run(&["member", "add", "n3", "--peer-urls", &wrong, "--yes", "--timeout=10s", "-o", "json"]);
    let id = add.exits(75).says(&[&format!("must listen at {wrong}")]).json()["steps"][0]["id"].take();
    let update = |member: &str| cluster.run(&["member", "update", member, "--peer-urls", &right, "--yes"]);
    update("n3").exits(64).says(&["no name until it has started", id.as_str().expect("an id")]);
    update(id.as_str().expect("an id")).exits(0);
    cluster.lab("kill", &["n3"]);
    cluster.run(&["recover", "resume", "--yes"]).exits(0);
    verify_third(&cluster, clients);
}

#[test]
fn a_log_in_an_unknown_place_is_refused() {
    let (cluster, clients) = lose_third("etcd", versions::etcd());
    let log = cluster.home.path("elsewhere");
    std::fs::rename(data_dir(&cluster, 2).join("member/wal"), &log).expect("moved");
    cluster
        .run(&["member", "replace", "n3", "--yes"])
        .exits(4)
        .says(&["a database and no log", "Set `wal_dir`"]);
    let dir = format!("data_dir = \"{}\"", data_dir(&cluster, 2).display());
    let declared = format!("{dir}\nwal_dir = \"{}/member/wal\"", data_dir(&cluster, 2).display());
    with(
        &cluster,
        &config_with(&cluster, "log.toml", &[(&dir, &declared)]),
        &["member", "replace", "n3", "--yes"],
    )
    .exits(0);
    verify_third(&cluster, clients);
}

#[test]
fn a_rollback_needs_no_quorum_while_the_list_is_unchanged() {
    let (cluster, clients) = lose_third("etcd", versions::etcd());
    let lose = format!(
        "{{}}; {} lab kill --dir {} n2; sleep 5",
        env!("CARGO_BIN_EXE_quorate"),
        cluster.lab["dir"].as_str().expect("a path")
    );
    let config = crate::recover::helpers::config_with_command(&cluster, "losing.toml", "n3", "stop", &lose);
    with(&cluster, &config, &["member", "replace", "n3", "--yes"])
        .exits(75)
        .says(&["02-remove", "recover rollback"]);
    cluster.run(&["recover", "rollback", "--yes"]).exits(0).says(&["QUORUM LOST"]);
    cluster.lab("start", &["n2"]);
    clients.verify();
}

#[test]
fn a_peer_url_without_a_listener_is_a_hazard_and_a_recovery_names_it() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_until_warm();
    let wrong = url();
    let update = ["member", "update", "n3", "--peer-urls", &wrong, "--yes"];
    cluster.run(&update).exits(4).says(&["hazard unreachable-member", &wrong]);
    cluster.run(&[&update[..], &["--accept=unreachable-member"]].concat()).exits(0);
    cluster.lab("kill", &["n2", "n3"]);
    crate::recover::oracle::take_disks(&cluster, &[1, 2]);
    cluster.wait_for_quorum_state("lost");
    let mut run = Running::start(&cluster, &["recover", "run", "--yes", "--config", cluster.config()]);
    run.says(&format!("no process listens at the peer URL {wrong}"));
}

#[test]
fn a_removed_leader_of_zookeeper_is_not_to_be_restarted() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &[]);
    cluster.wait_until_warm();
    let [leader, follower] = ["leader", "follower"].map(|role| cluster.with_role(role).remove(0));
    let remove = |name: &str| cluster.run(&["member", "remove", name, "--yes"]).exits(4);
    remove(&follower).says(&[&format!("{leader} (the leader) last")]);
    remove(&leader).says(&["their new leader last"]);
}

#[test]
fn no_new_data_goes_below_a_disk_that_is_not_mounted_as_root() {
    crate::needs::root();
    let (cluster, clients) = lose_third("etcd", versions::etcd());
    let dir = data_dir(&cluster, 2);
    std::fs::remove_dir_all(&dir).expect("emptied");
    let fstab = cluster.home.file("fstab", &format!("/dev/absent {} ext4 nofail 0 2\n", dir.display()));
    // Only this command sees that fstab.
    let run = |args: &[&str]| {
        let own = cluster.home.quorate();
        let mut command = std::process::Command::new("unshare");
        command.args(["--mount", "sh", "-c", r#"mount --bind "$0" /etc/fstab && exec "$@""#]).arg(&fstab);
        command.arg(own.get_program()).args(args).args(["--yes", "--config", cluster.config()]);
        command.envs(own.get_envs().filter_map(|(name, value)| Some((name, value?))));
        CommandResult::new(args.join(" "), &command.output().expect("unshare runs"))
    };
    let mount = format!("`mount {}`", dir.display());
    run(&["member", "replace", "n3"]).exits(4).says(&["is not mounted", &mount]);
    clients.verify();
    cluster.lab("kill", &["n2"]);
    crate::recover::oracle::take_disks(&cluster, &[1]);
    cluster.wait_for_quorum_state("lost");
    run(&["recover", "run"]).exits(4).says(&["is not mounted", &mount]);
    assert!(!dir.exists(), "data was written");
}

#[test]
fn a_voter_that_has_its_data_is_left_alone_by_promote() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.lab("kill", &["n3"]);
    cluster.wait_for_quorum_state("at-risk");
    cluster.run(&["member", "replace", "n3", "--yes"]).exits(0);
    let ids = || {
        read_statuses(&cluster)
            .iter()
            .map(|one| one.header().expect("a header").member_id())
            .collect::<Vec<_>>()
    };
    let before = ids();
    cluster.run(&["member", "promote", "--wait", "n3", "--yes"]).exits(0).prints(&["nothing to do"]);
    assert_eq!(ids(), before);
}
