//! A member that does not start under systemd: `check` finds the cause there and over ssh, and its fix is typed.

use super::default_settings::{install_machine, share_installer};
use super::{Machines, NAMES};
use crate::causes::find_failure;
use crate::common::wait;
use serde_json::Value;

/// Waits until `check` names the cause, and returns its report.
fn wait_for_cause(machines: &Machines, name: &str, options: &str, cause: &str) -> Value {
    let mut report = Value::Null;
    wait(cause, || {
        report = machines.run(name, &format!("quorate check --timeout 8s -o json {options}")).json();
        find_failure(&report, "start-failure").is_some_and(|finding| finding["evidence"]["cause"] == cause)
    });
    report
}

fn type_fix(machines: &Machines, name: &str, report: &Value) {
    let fix = find_failure(report, "start-failure").expect("a finding")["remedy"].as_str().expect("a fix");
    for command in fix.split('`').skip(1).step_by(2) {
        machines.run(name, command).exits(0);
    }
}

fn wait_until_healthy(machines: &Machines, name: &str) {
    wait("all serve", || {
        let report = machines.run(name, "quorate check --timeout 8s -o json").json();
        report["clusters"][0]["quorum"]["state"] == "healthy"
    });
}

#[test]
fn data_of_root_is_named_on_the_machine_of_a_stopped_etcd_member_as_root() {
    crate::needs::root();
    let machines = Machines::start_etcd();
    let other_user = "sed -i 's/^Restart=always/&\\nUser=daemon/' /etc/systemd/system/etcd.service && systemctl daemon-reload";
    machines.run("m3", &format!("{other_user} && systemctl restart --no-block etcd")).exits(0);
    let report = wait_for_cause(&machines, "m3", "", "data-permission");
    assert_eq!(report["clusters"][0]["quorum"]["state"], "at-risk", "its peers serve");
    type_fix(&machines, "m3", &report);
    wait_until_healthy(&machines, "m3");

    machines.run("m3", "systemctl stop etcd").exits(0);
    type_fix(&machines, "m3", &wait_for_cause(&machines, "m3", "", "stopped"));
    wait_until_healthy(&machines, "m3");
}

#[test]
fn a_wrong_setting_of_consul_is_named_over_ssh_as_root() {
    crate::needs::root();
    let machines = Machines::new();
    machines.share_server("consul@1.14.11");
    share_installer(&machines);
    for name in NAMES {
        install_machine(&machines, name);
        machines.run(name, "systemctl start --no-block consul").exits(0);
    }
    wait("a write succeeds", || machines.run("m1", "consul kv put a b").code == 0);
    wait_until_healthy(&machines, "m1");
    let init =
        "quorate config init --ssh root --to - >/etc/prepared.toml; grep -c '^service' /etc/prepared.toml";
    wait("all members are found", || machines.run("m1", init).stdout.trim() == "3");
    wait("diagnose reads every machine", || {
        let report = machines
            .run(
                "m1",
                "quorate diagnose --config /etc/prepared.toml --window 2s --timeout 15s --deep -o json",
            )
            .json();
        let found = &report["clusters"][0]["diagnosis"];
        let is_on_machine = |unread: &Value| {
            matches!(unread["topic"].as_str(), Some("log" | "process" | "clients" | "links" | "writes"))
        };
        found["members"].as_array().is_some_and(|members| members.len() == 3)
            && !found["unread"].as_array().expect("a list").iter().any(is_on_machine)
    });
    machines
        .run("m3", "echo 'colour = 1' >/etc/consul.d/new.hcl; systemctl restart --no-block consul")
        .exits(0);
    let report = wait_for_cause(&machines, "m1", "--config /etc/prepared.toml", "config-unknown-key");
    let fix = &find_failure(&report, "start-failure").expect("a finding")["remedy"];
    assert!(fix.as_str().expect("a fix").starts_with("On root@10.78.0.23: "), "{fix}");
    let there = wait_for_cause(&machines, "m3", "", "config-unknown-key");
    assert_eq!(there["clusters"][0]["quorum"]["state"], "unknown", "the others serve only on loopback");
}
