//! The gate of the manual on healthy clusters of many shapes, and then on their faults; the drill `readiness` on spoiled ones;
//! `diagnose` on incidents (`tests/gate/`).

use std::process::Command;

fn judges_rightly_as_root(shape: &str) {
    run_script("run.py", shape);
}

/// `readiness.py` says which system and fault each number has.
fn is_ready_where_a_recovery_works_as_root(numbers: std::ops::Range<u8>) {
    numbers.for_each(|number| run_script("readiness.py", &number.to_string()));
}

cases!(is_ready_where_a_recovery_works_as_root { settings(0..8), certificates(8..12), others(12..20), files(20..26), late_errors(26..32) });

/// One incident of each system, so that the recordings can still be made. Each takes over three minutes.
fn explains_rightly_as_root(incident: &str) {
    run_script("diagnose.py", incident);
}

cases!(explains_rightly_as_root {
    etcd("etcd-stalling-disk"),
    zookeeper("zookeeper-leaked-watches"),
    consul("consul-connection-limit"),
    vault("vault-audit-disk-is-full"),
});

fn run_script(script: &str, argument: &str) {
    crate::needs::root();
    let mut python = Command::new("python3");
    python.env("QUORATE", env!("CARGO_BIN_EXE_quorate")).current_dir(super::root().join("tests/gate"));
    assert!(python.args(["-B", script, argument]).status().expect("Python runs").success());
}

cases!(judges_rightly_as_root {
    etcd_new("etcd-new"),
    etcd_tls("etcd-tls"),
    etcd_five_by_one_address("etcd-five-by-one-address"),
    etcd_balancer("etcd-balancer"),
    etcd_login("etcd-login"),
    etcd_aged("etcd-aged"),
    etcd_restarted("etcd-restarted"),
    etcd_tuned("etcd-tuned"),
    zookeeper_default("zookeeper-default"),
    zookeeper_all_words("zookeeper-all-words"),
    zookeeper_monitored("zookeeper-monitored"),
    zookeeper_tls("zookeeper-tls"),
    zookeeper_balancer("zookeeper-balancer"),
    zookeeper_restarted("zookeeper-restarted"),
    consul_default("consul-default"),
    consul_agent("consul-agent"),
    consul_tls_and_acls("consul-tls-and-acls"),
    consul_balancer("consul-balancer"),
    consul_restarted("consul-restarted"),
    consul_tuned("consul-tuned"),
    vault_default("vault-default"),
    vault_tls("vault-tls"),
    vault_balancer("vault-balancer"),
    vault_restarted("vault-restarted"),
    vault_tuned("vault-tuned"),
});
