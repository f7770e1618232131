//! `QUORATE_LOG`. `recover::secrets` has it on during a recovery with a password.

use crate::cluster::Cluster;
use crate::common::{Finish, Home};
use crate::versions;

fn requests_are_logged_without_secrets(system: &str, version: &str, login: &str, expected: &[&str]) {
    let cluster = Cluster::of(system, version, 1, &[]);
    cluster.wait_for_quorum_state("healthy");
    cluster.home.file("secret", "CANARY");
    let check = |level: &str| {
        let mut quorate = cluster.home.quorate();
        quorate
            .args(["check", "--config", cluster.config(), "--timeout=20s", "-o", "json"])
            .args(login.split(' '));
        quorate.env("QUORATE_LOG", level).finish()
    };
    let logged = check("debug").says(expected);
    assert_eq!(logged.json()["clusters"][0]["quorum"]["state"], "healthy");
    let mut lines = logged.stderr.lines().filter(|line| !line.starts_with("warning"));
    assert!(lines.all(|line| line.contains(" DEBUG ") && line.ends_with(" ms)")), "{}", logged.stderr);
    let traced = check("trace").says(&[": begins"]).stderr;
    assert!(!traced.contains("CANARY"), "{traced}");
    assert!(!check("").stderr.contains("DEBUG"));
}

cases!(requests_are_logged_without_secrets {
    etcd("etcd", versions::etcd(), "--user=root --password-file=secret", &["Maintenance/Status: Ok", "/metrics: 200"]),
    zookeeper("zookeeper", versions::zookeeper(), "--user=u --password-file=secret", &["request srvr", "request session"]),
    consul("consul", versions::consul(), "--token-file=secret", &["/v1/agent/self: 200"]),
});

#[test]
fn a_wrong_level_stops_no_command() {
    let home = Home::new();
    let ran = home.quorate().args(["explain", "quorum-lost"]).env("QUORATE_LOG", "loud").finish();
    ran.exits(0).says(&["QUORATE_LOG is ignored"]);
}
