//! Lost servers of ZooKeeper and Consul that cannot start again, and disks of which none is left.

use super::oracle::{data_dir, take_disks};
use super::reseed::{KEYS, LONG_SESSIONS, Store, filled, has_keys, take_token};
use super::reseed_rollback::name_last_run;
use crate::cluster::Cluster;
use crate::common::wait;
use crate::versions;
use crate::zookeeper::word;

/// Without a place for a lost server, the survivor goes on alone.
fn go_on_alone(cluster: &Cluster) {
    cluster.lab("pause", &["n2"]);
    cluster.lab("kill", &["n3"]);
    if cluster.lab["backend"] == "zookeeper" {
        // It follows a paused leader until syncLimit is over. Checks meanwhile would fill the listen queue of n2.
        wait("n1 has no leader", || {
            word(&cluster.endpoint_of("n1"), "srvr").contains("not currently serving")
        });
    }
    cluster.wait_for_quorum_state("lost");
    let config = std::fs::read_to_string(cluster.config()).expect("readable");
    let (survivor, others) = config.split_once(".members.n2]").expect("n2 is after n1");
    let others = others.replace("local = true", "ssh = \"lost.invalid\"");
    let others: Vec<&str> = others.lines().filter(|line| !line.starts_with("service")).collect();
    let text = format!("{survivor}.members.n2]{}", others.join("\n"));
    let config = cluster.home.file("far.toml", &text);
    let dead = ["--assume-dead", "n2", "--assume-dead", "n3", "--config", config.to_str().expect("a path")];
    let recover = |verb: &[&str]| cluster.home.run(&[&["recover"], verb, &dead].concat());
    // The operator is wrong: n2 only hangs, and would be a quorum together with n3.
    recover(&["run", "--yes"]).exits(4).says(&["n2 is not running", "accepts connections"]);
    cluster.lab("kill", &["n2"]);
    take_disks(cluster, &[1, 2]);
    assert!(recover(&["plan"]).exits(0).stdout.contains("n1: goes on as the only voter"));
    recover(&["run", "--yes"]).exits(0);
}

/// The lost servers still have their disks.
fn go_on_without_stopped_servers(backend: &str, version: &str) -> (Cluster, Store) {
    let (cluster, client) = filled(backend, version);
    cluster.lab("kill", &["n2", "n3"]);
    cluster.wait_for_quorum_state("lost");
    cluster.run(&["recover", "run", "--yes", "--alone", "--assume-dead=n2", "--assume-dead=n3"]).exits(0);
    wait("the client that stayed writes again", || client.put("after"));
    (cluster, client)
}

/// As on machines that quorate could not reach.
fn return_with_old_disks(cluster: &Cluster) {
    let status = || cluster.run(&["recover", "status", cluster.lab["name"].as_str().expect("a name")]);
    status().exits(0);
    for dir in [1, 2].map(|member| data_dir(cluster, member)) {
        for file in std::fs::read_dir(&dir).expect("readable").flatten() {
            let name = file.file_name().into_string().expect("UTF-8");
            if let Some((old, _)) = name.split_once(".quorate-").filter(|(_, run)| !run.contains('.')) {
                std::fs::rename(file.path(), dir.join(old)).expect("is put back");
            }
        }
    }
    cluster.lab("start", &["n2", "n3"]);
    wait("both are named", || {
        let shown = status();
        shown.code > 0 && ["OLD MEMBER: n2", "OLD MEMBER: n3"].iter().all(|line| shown.stdout.contains(line))
    });
}

/// With their old data, they would elect a leader while the survivor is down, and overwrite its log.
#[test]
fn old_consul_servers_that_return_together_take_the_new_data() {
    let (cluster, _) = go_on_without_stopped_servers("consul", "1.13.9");
    cluster.lab("kill", &["n1"]);
    cluster.lab("start", &["n2", "n3"]);
    wait("both wait for a first leader", || cluster.check(&[]).stdout.contains("never had a leader"));
    cluster.lab("start", &["n1"]);
    wait("all vote", || {
        cluster.wait_for_quorum_state("healthy").json()["clusters"][0]["quorum"]["voters"] == 3
    });
    has_keys(&cluster, &["after"]);
    cluster.run(&["recover", "status", cluster.lab["name"].as_str().expect("a name")]).exits(0);
}

#[test]
fn old_zookeeper_servers_that_return_together_do_not_start_or_are_reported() {
    let (cluster, client) = go_on_without_stopped_servers("zookeeper", versions::zookeeper());
    cluster.home.run(&["lab", "start", "n2"]);
    wait("it ends without its id", || cluster.home.run(&["lab", "status", "--member", "n2"]).code != 0);
    return_with_old_disks(&cluster);
    wait("check reports them", || {
        let report = cluster.check(&["--only", "split-brain,membership-drift"]).stdout;
        report.matches("is not a member").count() >= 2 || report.contains("accept writes on their own")
    });
    wait("the new ensemble goes on", || client.put("later"));
    assert!(client.keys().iter().any(|key| key == "after"));
}

/// New servers join it.
fn alone(version: &str) {
    let (cluster, client) = filled("consul", version);
    // The snapshot before the stop covers it.
    assert_eq!(client.ask_consul("kv/large", Some(&[b'x'; 512 << 10])).trim(), "true");
    wait("n1 has it", || client.keys().iter().any(|key| key == "large"));
    go_on_alone(&cluster);
    assert!(client.put("after"));
    assert!(!data_dir(&cluster, 0).join("raft/peers.json").exists(), "a later start would read it again");
    cluster.lab("start", &["n2", "n3"]);
    wait("the new servers vote", || {
        let quorum = cluster.wait_for_quorum_state("healthy").json()["clusters"][0]["quorum"].clone();
        quorum["voters"] == 3
    });
    has_keys(&cluster, &["large", "after"]);
}

#[test]
fn a_consul_server_goes_on_alone() {
    alone(versions::consul());
}

#[test]
fn a_consul_server_with_a_wal_goes_on_alone() {
    alone(crate::consul::WITH_WAL);
}

/// No disk is left, only a backup.
fn from_a_backup(backend: &str, version: &str, options: &[&str]) {
    let cluster = Cluster::of(backend, version, 3, options);
    cluster.wait_for_quorum_state("healthy");
    let keys = if options.is_empty() { KEYS } else { 0 };
    if keys > 0 {
        Store::open(cluster.endpoints()[0]).fill("w");
    }
    let holds_lock = keys > 0 && backend == "consul";
    if holds_lock {
        hold_a_lock(&Store::open(cluster.endpoints()[0]));
    }
    let dir = cluster.home.path("backups");
    std::fs::create_dir(&dir).expect("a directory");
    let to = format!("--to={}", dir.display());
    cluster.run(&["snapshot", "save", &to]).exits(0);
    let mut files = std::fs::read_dir(&dir).expect("readable").flatten().map(|entry| entry.path());
    let backup = files.find(|path| path.extension().is_none_or(|end| end != "json"));
    let backup = backup.expect("a backup");
    // People often keep only this directory. Other tests give the whole backup.
    let backup = if backup.is_dir() { backup.join("version-2") } else { backup }.display().to_string();
    let recover = |verb: &[&str]| cluster.run(&[&["recover"], verb, &["--snapshot", &backup]].concat());
    cluster.lab("kill", &["n2", "n3"]);
    take_disks(&cluster, &[1, 2]);
    cluster.wait_for_quorum_state("lost");
    recover(&["plan"]).exits(4).says(&["n1 is left, and may have newer data"]);
    cluster.lab("kill", &["n1"]);
    recover(&["plan"]).exits(4).says(&["n1"]);
    take_disks(&cluster, &[0]);
    if holds_lock {
        recover(&["run", "--yes"]).exits(0);
        cluster.run(&["recover", "rollback", "--yes", &name_last_run(&cluster)]).exits(0);
    }
    recover(&["run", "--yes"]).exits(0);
    let report = cluster.wait_for_quorum_state("healthy").json();
    assert_eq!(report["clusters"][0]["quorum"]["voters"], 3);
    if keys > 0 {
        has_keys(&cluster, &[]);
        let (_, token) = take_token(&cluster, cluster.endpoints()[0]);
        let raised = if backend == "consul" { token / 100_000 } else { token >> 32 };
        assert!(raised > 1 << 24, "the same backup may have been restored before: {token}");
    }
    if holds_lock {
        has_no_lock_and_a_new_epoch(&Store::open(cluster.endpoints()[0]));
    }
}

#[test]
fn zookeeper_starts_again_from_a_backup() {
    from_a_backup("zookeeper", versions::zookeeper(), &[]);
}

#[test]
fn consul_starts_again_from_a_backup() {
    from_a_backup("consul", versions::consul(), &[]);
}

/// The snapshot has a lock whose holder may be gone.
fn hold_a_lock(client: &Store) {
    let session = client.ask_consul("session/create", Some(br#"{"TTL": "3600s"}"#));
    let session: serde_json::Value = serde_json::from_str(&session).expect("a session");
    let path = format!("kv/job/.lock?acquire={}", session["ID"].as_str().expect("an id"));
    assert_eq!(client.ask_consul(&path, Some(b"x")).trim(), "true");
}

fn has_no_lock_and_a_new_epoch(client: &Store) {
    assert_eq!(client.ask_consul("session/list?consistent", None).trim(), "[]");
    let epoch: u64 = client.ask_consul("kv/quorate.lock/epoch?raw", None).parse().expect("a number");
    assert!(epoch > 1_700_000_000, "{epoch}");
}

#[test]
fn consul_with_tokens_starts_again_from_a_backup() {
    from_a_backup("consul", versions::consul(), &["--tls"]);
}

/// The super user `super:geheim`.
const SUPER: &str =
    "--server-arg=-Dzookeeper.DigestAuthenticationProvider.superDigest=super:4CwTK01Cpcq3wARRnmeuNO3K/U8=";

/// A new server is started as `member add` says.
fn add_zookeeper_server(cluster: &Cluster, name: &str, at: usize) {
    let password = cluster.home.file("password", "geheim\n");
    let settings = data_dir(cluster, at).with_file_name("zoo.cfg");
    let old = std::fs::read_to_string(&settings).expect("readable");
    let line = old.lines().find(|line| line.starts_with(&format!("server.{}=", at + 1))).expect("its own");
    let (peers, client) = line.split_once('=').and_then(|(_, line)| line.split_once(';')).expect("ports");
    let ports: Vec<&str> = peers.trim_end_matches(":participant").split(':').collect();
    let urls = format!("127.0.0.1:{},127.0.0.1:{},{client}", ports[1], ports[2]);
    let login = ["--user", "super", "--password-file", password.to_str().expect("a path")];
    let target = cluster.endpoints()[0];
    let member = |words: &[&str]| cluster.home.run(&[&["member"], words, &login, &["--yes"]].concat());
    let told = member(&["add", target, name, "--peer-urls", &urls]).exits(0).stdout;
    let lines: Vec<&str> = told.lines().filter_map(|line| line.strip_prefix("  ")).collect();
    let id = lines.iter().find(|line| line.parse::<u64>().is_ok()).expect("its id");
    let list = lines.iter().filter(|line| line.contains('='));
    let kept = old.lines().filter(|line| !line.starts_with("server."));
    let text: String = kept.chain(list.copied()).map(|line| format!("{line}\n")).collect();
    std::fs::write(&settings, text).expect("written");
    std::fs::create_dir_all(data_dir(cluster, at)).expect("a directory");
    std::fs::write(data_dir(cluster, at).join("myid"), id).expect("written");
    cluster.lab("start", &[name]);
    wait("it can be promoted", || member(&["promote", target, &format!("server.{id}")]).code == 0);
}

#[test]
fn a_zookeeper_server_goes_on_alone_and_grows() {
    let cluster = Cluster::zookeeper(versions::zookeeper(), 3, &[SUPER, LONG_SESSIONS[0]]);
    cluster.wait_for_quorum_state("healthy");
    let client = Store::open(cluster.endpoints()[0]);
    client.fill("w");
    let settings = data_dir(&cluster, 0).with_file_name("zoo.cfg");
    let before = std::fs::read_to_string(&settings).expect("readable");
    go_on_alone(&cluster);
    wait("the client that stayed writes again", || client.put("after"));
    let kept = std::fs::read_dir(settings.parent().expect("its directory")).expect("listed").flatten();
    let kept =
        kept.map(|entry| entry.path()).find(|path| path.to_string_lossy().contains("zoo.cfg.quorate-"));
    assert_eq!(std::fs::read_to_string(kept.expect("the old file is kept")).expect("readable"), before);
    add_zookeeper_server(&cluster, "n2", 1);
    add_zookeeper_server(&cluster, "n3", 2);
    wait("three vote", || {
        cluster.wait_for_quorum_state("healthy").json()["clusters"][0]["quorum"]["voters"] == 3
    });
    has_keys(&cluster, &["after"]);
}
