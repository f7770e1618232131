//! Clusters of real etcd servers in trouble that people reported: `check`, `status` and `member list` say the same, and the
//! advice can be followed.

use crate::cluster::Cluster;
use crate::common::mock_servers::Ca;
use crate::common::{CommandResult, Home, free_address, url, wait};
use crate::versions;
use rcgen::ExtendedKeyUsagePurpose;
use serde_json::Value;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

/// A member that no lab started; killed when dropped.
pub(crate) struct Process(Child);

impl Process {
    pub(crate) fn start(command: &mut Command) -> Process {
        let command = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        Process(command.spawn().expect("etcd starts"))
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// `check`, after it was compared with `status` and `member list`.
#[track_caller]
fn agreed(run: impl Fn(&[&str]) -> CommandResult) -> Value {
    let check = run(&["check", "-o", "json"]).json()["clusters"][0].clone();
    let status = run(&["status", "-o", "json"]).json()["clusters"][0].clone();
    let list = run(&["member", "list", "-o", "json"]).json();
    for key in ["state", "voters", "needed", "serving", "failures_until_stuck"] {
        assert_eq!(check["quorum"][key], status["quorum"][key], "{key}: {check:#}\n{status:#}");
        assert_eq!(check["quorum"][key], list["quorum"][key], "{key}: {check:#}\n{list:#}");
    }
    for key in ["id", "name", "role", "voter", "reachable"] {
        let each = |report: &Value| -> Vec<Value> {
            report["members"].as_array().expect("members").iter().map(|member| member[key].clone()).collect()
        };
        assert_eq!(each(&check), each(&status), "{key}");
        assert_eq!(each(&check), each(&list), "{key}");
    }
    check
}

fn finding<'r>(cluster: &'r Value, check: &str) -> &'r Value {
    let mut findings = cluster["findings"].as_array().expect("findings").iter();
    findings.find(|finding| finding["check"] == check).unwrap_or(&Value::Null)
}

fn etcdctl(cluster: &Cluster, arguments: &[&str]) -> String {
    let program = Path::new(cluster.program()).with_file_name("etcdctl");
    let mut command = Command::new(program);
    command.args(["--endpoints", cluster.endpoints()[0]]).args(arguments).env("ETCDCTL_API", "3");
    let output = command.output().expect("etcdctl runs");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

/// The status, the members and the quorum need no login: a healthy cluster must not look like a broken one.
#[tokio::main]
async fn authentication_without_a_user_hides_no_quorum(version: &'static str) {
    let cluster = tokio::task::spawn_blocking(move || Cluster::etcd(version, 3)).await.expect("starts");
    cluster.wait_for_quorum_state("healthy");
    let mut client = cluster.client().await;
    client.user_add("root", "secret", None).await.expect("a user");
    client.user_grant_role("root", "root").await.expect("a role");
    client.auth_enable().await.expect("auth is on");
    // As somebody who has never seen this cluster.
    let (home, target) = (Home::new(), cluster.target());
    let report = agreed(|words| home.run(&[words, &[target.as_str()]].concat()));
    assert_eq!(report["quorum"]["state"], "healthy", "{version}: {report:#}");
    assert_eq!(report["quorum"]["failures_until_stuck"], 1, "{version}");
    let saved = home.run(&["snapshot", "save", &target, "."]);
    assert_eq!(saved.code, 2, "{version}");
    let saved = saved.says(&["--user"]);
    assert!(!saved.stderr.contains("stop a member"), "{version}: {}", saved.stderr);
    if version == versions::etcd() {
        let alarms = finding(&report, "alarms");
        assert!(alarms["status"] == "unknown" && alarms.to_string().contains("--user"), "{alarms}");
    }
    cluster.lab("kill", &["n2", "n3"]);
    wait("the loss is seen", || {
        home.run(&["status", &target, "-o", "json"]).json()["clusters"][0]["quorum"]["state"] == "lost"
    });
}

cases!(authentication_without_a_user_hides_no_quorum { etcd(versions::etcd()) } matrix { etcd_3_4("3.4.23") });

/// Writes certificates of another CA for all members, which expired yesterday.
fn expire_certificates(cluster: &Cluster) -> Ca {
    let ca = Ca::new();
    let dir = PathBuf::from(cluster.lab["tls"]["dir"].as_str().expect("a directory"));
    std::fs::copy(ca.file(), dir.join("ca.pem")).expect("copied");
    let yesterday = rcgen::date_time_ymd(2026, 1, 2);
    for name in ["n1", "n2", "n3", "client"] {
        let (_, _, certificate, key) = ca.leaf(|params| {
            params.not_before = rcgen::date_time_ymd(2025, 1, 1);
            params.not_after = yesterday;
            params.extended_key_usages =
                vec![ExtendedKeyUsagePurpose::ServerAuth, ExtendedKeyUsagePurpose::ClientAuth];
        });
        std::fs::write(dir.join(format!("{name}.pem")), certificate).expect("written");
        std::fs::write(dir.join(format!("{name}-key.pem")), key).expect("written");
    }
    ca
}

/// The client ports are silent until a member has joined the others, which refuse it.
#[test]
fn members_that_restarted_with_expired_certificates() {
    let cluster = Cluster::etcd_with(versions::etcd(), 3, &["--tls"]);
    cluster.wait_for_quorum_state("healthy");
    cluster.lab("kill", &["n1", "n2", "n3"]);
    let _ca = expire_certificates(&cluster);
    cluster.lab("start", &["n1", "n2", "n3"]);
    wait("the servers listen", || {
        let report = cluster.check(&[]).json()["clusters"][0].clone();
        report["members"][0]["trouble"] != "connection-refused"
    });
    let report = agreed(|words| cluster.run(words));
    assert_eq!(report["quorum"]["state"], "lost", "{report:#}");
    assert_eq!(report["members"][0]["trouble"], "peer-certificate-expired", "{report:#}");
    let expired = finding(&report, "certificate-expiry");
    assert!(
        expired["severity"] == "critical" && expired["summary"].to_string().contains("expired"),
        "{expired}"
    );
    cluster.check(&["--only", "certificate-expiry"]).exits(2);
}

/// One setting, seen as a flag and as a variable. With both, etcd does not start.
#[test]
fn a_variable_beside_ordinary_flags_is_seen() {
    let program = crate::readers::server::programs(versions::etcd()).join("etcd");
    for (variable, flags) in [(Some("true"), &[][..]), (None, &["--force-new-cluster"][..])] {
        let (home, client, peer) = (Home::new(), url(), url());
        let mut command = Command::new(&program);
        command
            .args([format!("--data-dir={}", home.path("data").display()), "--name=n1".into()])
            .args([format!("--listen-client-urls={client}"), format!("--advertise-client-urls={client}")])
            .args([format!("--listen-peer-urls={peer}"), format!("--initial-advertise-peer-urls={peer}")])
            .args([format!("--initial-cluster=n1={peer}")])
            .args(flags)
            .envs(variable.map(|value| ("ETCD_FORCE_NEW_CLUSTER", value)));
        let _server = Process::start(&mut command);
        let target = client.replace("http://", "etcd://");
        let words = ["check", &target, "--only", "unsafe-flags", "-o", "json"];
        wait("it serves", || home.run(&["status", &target]).code == 0);
        let report = home.run(&words).json()["clusters"][0].clone();
        let findings = report["findings"].as_array().expect("findings");
        assert!(findings.iter().any(|finding| finding["severity"] == "critical"), "{flags:?}: {report:#}");
        assert!(findings.iter().all(|finding| finding["status"] != "unknown"), "{report:#}");
    }
}

/// `member update` of 3.4 makes a learner a voter in the member list, and nowhere else.
#[test]
fn a_learner_that_the_list_calls_a_voter_has_no_vote() {
    let cluster = Cluster::etcd("3.4.23", 3);
    cluster.wait_for_quorum_state("healthy");
    let (client, peer) = (url(), url());
    let add = ["member", "add", "n4", "--peer-urls", &peer, "--yes", "-o", "json"];
    let added = cluster.run(&add).exits(0).json();
    let id = added["steps"][0]["id"].as_str().expect("an id");
    let arguments = added["start"]["arguments"].as_array().expect("arguments").clone();
    let mut command = Command::new(cluster.program());
    command
        .args(arguments.iter().filter_map(Value::as_str))
        .arg(format!("--data-dir={}", cluster.home.path("n4").display()))
        .args([format!("--listen-client-urls={client}"), format!("--advertise-client-urls={client}")])
        .arg(format!("--listen-peer-urls={peer}"));
    let _n4 = Process::start(&mut command);
    let n4 = |report: &Value| {
        let members = report["members"].as_array().expect("members").clone();
        members.into_iter().find(|member| member["name"] == "n4").unwrap_or_default()
    };
    wait("n4 answers", || n4(&cluster.check(&[]).json()["clusters"][0])["reachable"] == true);
    etcdctl(&cluster, &["member", "update", id, &format!("--peer-urls={peer}")]);
    assert!(
        etcdctl(&cluster, &["member", "list"]).lines().all(|line| line.ends_with("false")),
        "all are voters"
    );
    let report = agreed(|words| cluster.run(words));
    assert_eq!(
        (&report["quorum"]["voters"], &n4(&report)["role"]),
        (&3.into(), &"learner".into()),
        "{report:#}"
    );
    assert_eq!(report["quorum"]["failures_until_stuck"], 1);
    assert!(finding(&report, "learner-stuck")["summary"].to_string().contains("has no vote"), "{report:#}");
}

/// A member that listens at a new peer address, which the member list does not have.
#[test]
fn a_peer_url_where_nothing_listens_is_reported() {
    let cluster = Cluster::etcd(versions::etcd(), 3);
    cluster.wait_for_quorum_state("healthy");
    cluster.lab("kill", &["n3"]);
    let member = cluster.lab["members"][2].clone();
    let moved = format!("http://{}", free_address());
    let arguments = member["spec"]["arguments"].as_array().expect("arguments").clone();
    let mut command = Command::new(cluster.program());
    command
        .args(arguments.iter().filter_map(Value::as_str).filter(|word| !word.contains("listen-peer-urls")))
        .arg(format!("--listen-peer-urls={moved}"));
    let _n3 = Process::start(&mut command);
    wait("n3 answers", || cluster.check(&[]).json()["clusters"][0]["members"][2]["reachable"] == true);
    let report = agreed(|words| cluster.run(words));
    let wrong = finding(&report, "peer-urls");
    assert!(wrong["status"] == "fail" && wrong["member"] == "n3", "{wrong}");
    let add = ["member", "add", "n4", "--peer-urls", &url(), "--dry-run"];
    cluster.run(&add).exits(4).says(&["n3 answers", "quorate member update"]);
    let refused = cluster.check(&["--before-restart", "n3"]).exits(4).json()["clusters"][0].take();
    assert_eq!(finding(&refused, "peer-urls")["member"], "n3", "{refused:#}");
    cluster.run(&["member", "remove", "n1", "--yes"]).exits(4).says(&["peer-urls forbids"]);
    let id = report["members"][2]["id"].as_str().expect("an id");
    etcdctl(&cluster, &["member", "update", id, &format!("--peer-urls={moved}")]);
    wait("the new URL works", || {
        finding(&agreed(|words| cluster.run(words)), "peer-urls")["status"] == "pass"
    });
}

/// "Add a third voter now" must not stand beside "Never add a member".
#[test]
fn two_voters_of_which_one_is_lost() {
    let cluster = Cluster::etcd(versions::etcd(), 2);
    cluster.wait_for_quorum_state("healthy");
    let healthy = cluster.check(&[]).json()["clusters"][0].clone();
    assert!(finding(&healthy, "even-voters")["remedy"].to_string().contains("Add a third voter"));
    cluster.lab("kill", &["n2"]);
    cluster.wait_for_quorum_state("lost");
    wait("n1 steps down", || cluster.check(&[]).json()["clusters"][0]["members"][0]["role"] == "leaderless");
    let report = agreed(|words| cluster.run(words));
    assert!(finding(&report, "quorum-lost")["remedy"].to_string().contains("Never add a member"));
    assert!(!finding(&report, "even-voters")["remedy"].to_string().contains("Add"), "{report:#}");
}
