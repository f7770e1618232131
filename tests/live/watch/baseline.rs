use super::*;
use crate::recover::helpers::with;
use serde_json::Value;

const ONLY: &str = "--only=baseline-members,baseline-security";

fn list_changes(report: &Value) -> Vec<String> {
    let describe = |one: &Value| {
        format!("{} {}", one["member"].as_str().unwrap_or("-"), one["change"].as_str().expect("a word"))
    };
    let mut changes: Vec<String> =
        report["changes"].as_array().expect("changes").iter().map(describe).collect();
    changes.dedup();
    changes
}

/// Returns the config file and the baseline.
fn save_baseline(cluster: &Cluster) -> (String, PathBuf) {
    cluster.wait_until_warm();
    let path = cluster.home.path("baseline.toml");
    let config = write_config(cluster, &format!("baseline = {path:?}")).display().to_string();
    with(cluster, &config, &["check", ONLY]).exits(3).prints(&["baseline.toml"]);
    with(cluster, &config, &["baseline", "save", "--dry-run"]).exits(0);
    assert!(!path.exists());
    with(cluster, &config, &["baseline", "save"]).exits(0).prints(&["Saved 3 members"]);
    with(cluster, &config, &["check", ONLY, "--fail-on=warning"]).exits(0);
    (config, path)
}

fn a_baseline_names_what_has_changed(system: &str, version: &str) {
    let cluster = Cluster::of(system, version, 3, &["--tls"]);
    let (config, path) = save_baseline(&cluster);
    let run = |words: &[&str]| with(&cluster, &config, words);
    let saved = std::fs::read_to_string(&path).expect("readable");
    assert!(saved.contains("client_tls = true") && saved.contains("issuer_key"), "{saved}");
    run(&["baseline", "diff", system]).exits(0).prints(&["matches"]);

    // The baseline of the same cluster when it had two members.
    let two = &saved[..saved.rfind("[[members]]").expect("members")];
    std::fs::write(&path, two).expect("written");
    run(&["check", ONLY]).exits(2).prints(&["n3", "not in the baseline"]);
    assert_eq!(
        list_changes(&run(&["baseline", "diff", "-o", "json"]).exits(1).json()),
        ["n3 unknown-member"]
    );
    run(&["baseline", "save"]).exits(4).says(&["--yes"]);
    assert_eq!(std::fs::read_to_string(&path).expect("readable"), two);
    run(&["baseline", "save", "--yes"]).exits(0);
    assert_eq!(std::fs::read_to_string(&path).expect("readable"), saved);

    cluster.lab("kill", &["n1", "n2", "n3"]);
    run(&["baseline", "diff", "--timeout=1s"]).exits(3);
    run(&["baseline", "save", "--yes", "--timeout=1s"]).exits(4);
}
cases!(a_baseline_names_what_has_changed { etcd("etcd", versions::etcd()) } matrix {
    zookeeper("zookeeper", versions::zookeeper()), consul("consul", versions::consul())
});

#[test]
fn an_added_member_is_critical_and_authentication_that_is_off_is_reported() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    let (config, path) = save_baseline(&cluster);
    let run = |words: &[&str]| with(&cluster, &config, words);
    let learner = format!(r#"{{"peerURLs":["{}"],"isLearner":true}}"#, crate::common::url());
    wait("a new member", || {
        fetch(&format!("{}/v3/cluster/member/add", cluster.endpoints()[0]), &["-d", &learner]).0 == 200
    });
    wait("all members list it", || run(&["check", ONLY]).code == 2);
    let saved = std::fs::read_to_string(&path).expect("readable");
    std::fs::write(&path, saved.replace("authentication = false", "authentication = true")).expect("written");
    run(&["check", ONLY, "-v"]).exits(2).prints(&["not in the baseline", "authentication is off"]);

    let other = cluster.home.file("notes.txt", "not a baseline");
    run(&["baseline", "save", "notes.txt", "--yes"]).exits(4).says(&["not replaced"]);
    assert_eq!(std::fs::read_to_string(other).expect("readable"), "not a baseline");
    run(&["baseline", "save", "ectd"]).exits(64).says(&["no cluster `ectd`"]);
    std::fs::set_permissions(&path, std::os::unix::fs::PermissionsExt::from_mode(0o666)).expect("changed");
    run(&["check", ONLY]).exits(3).prints(&["every user can write"]);
}

/// etcd reads its certificate for each connection.
#[test]
fn a_renewal_is_not_reported_and_a_ca_with_the_same_name_is() {
    let home = Home::new();
    let shell = |line: &str| {
        let new = "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 100";
        let done =
            Command::new("sh").args(["-ec", &line.replace("NEW", new)]).current_dir(home.path(".")).output();
        assert!(done.expect("sh runs").status.success(), "{line}");
    };
    let issue = |ca: &str| {
        shell(&format!(
            "NEW -subj /CN=n -keyout tls.key -out tls.crt -CA {ca}.crt -CAkey {ca}.key -addext basicConstraints=CA:FALSE \
             -addext subjectAltName=IP:127.0.0.1"
        ));
    };
    shell(
        "for ca in a b; do NEW -subj /CN=etcd-ca -keyout $ca.key -out $ca.crt; done; cat a.crt b.crt >both.crt",
    );
    issue("a");
    let (client, peer) = (crate::common::url().replace("http", "https"), crate::common::url());
    let mut etcd = Command::new(crate::cluster::server_dir("etcd", versions::etcd()).join("etcd"));
    etcd.current_dir(home.path(".")).args(["--name=n1", "--cert-file=tls.crt", "--key-file=tls.key"]);
    etcd.args([
        "--listen-client-urls",
        &client,
        "--advertise-client-urls",
        &client,
        "--listen-peer-urls",
        &peer,
    ]);
    etcd.args(["--initial-advertise-peer-urls", &peer, "--initial-cluster", &format!("n1={peer}")]);
    let _etcd = Running::in_home(&home, etcd);
    home.file(
        "quorate.toml",
        &(list_clusters(["a"], &client) + "tls = { ca = 'both.crt' }\nbaseline = 'baseline.toml'"),
    );
    wait("etcd serves", || home.run(&["check", "--only=quorum-lost"]).code == 0);
    home.run(&["baseline", "save"]).exits(0);
    let check = || home.run(&["check", "--only=baseline-security,certificate-age", "--fail-on=warning"]);
    let saved = std::fs::read_to_string(home.path("baseline.toml")).expect("readable");
    home.file("baseline.toml", &saved.replace("since = \"2", "since = \"1"));
    check().exits(1).prints(&["certificate-age"]);

    issue("a");
    check().exits(0);
    assert_eq!(
        list_changes(&home.run(&["baseline", "diff", "-o", "json"]).exits(0).json()),
        ["n1 renewed-certificate"]
    );
    issue("b");
    check().exits(1).prints(&["another CA with the same name"]);
}
