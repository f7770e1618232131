//! Verdicts and first fixes against the truth, in layouts that are not the lab's: see `tests/truth/`.

use crate::causes::{find_installation, is_whole_matrix, read_seed, run_python};
use crate::needs;

/// The shares of a system's layouts together have each fault of its catalogue.
const SHARE: &str = "generic,share";

#[test]
fn every_cause_is_a_fault_or_left_out() {
    for system in ["etcd", "zookeeper", "consul"] {
        assert!(run_python("truth/run.py", &["--list", system]).contains(" fault\n"));
    }
}

/// A layout without a case would take its share of the faults out of the live runs.
#[test]
fn every_layout_has_a_case() {
    for system in ["etcd", "zookeeper", "consul"] {
        let layouts = run_python("truth/run.py", &["--layouts", system]);
        assert!(!layouts.is_empty());
        for layout in layouts.lines() {
            let case = format!("({system:?}, {layout:?}, SHARE)");
            assert!(include_str!("truth.rs").contains(&case), "add the case {case}");
        }
    }
}

#[test]
fn a_program_that_knows_nothing_or_crashes_fails() {
    run_python("truth/grading_test.py", &[]);
}

fn recordings_hold(system: &str) {
    run_python("truth/replay.py", &[system]);
}

cases!(recordings_hold { etcd("etcd"), zookeeper("zookeeper"), consul("consul") });

fn holds_as_root(system: &str, layout: &str, faults: &str) {
    needs::root();
    let version = match system {
        "etcd" => "3.6.18",
        "zookeeper" => "3.9.5",
        _ => crate::versions::consul(),
    };
    let server = find_installation(system, version);
    let seed = read_seed().to_string();
    let faults = if faults == SHARE && !is_whole_matrix() { "sample" } else { faults };
    let options = ["--faults", faults, "--seed", &seed, "--server", server.to_str().expect("UTF-8")];
    eprint!("{}", run_python("truth/run.py", &[&[system, layout], &options[..]].concat()));
}

cases!(holds_as_root {
    etcd_inside_names("etcd", "inside-names", "none,wrong-setting"),
    zookeeper_peer_network("zookeeper", "peer-network", "none,myid-missing"),
    consul_loopback("consul", "loopback", "none,stopped"),
} matrix {
    etcd_plain("etcd", "plain", SHARE),
    etcd_tls_name("etcd", "tls-name", SHARE),
    etcd_login("etcd", "login", SHARE),
    etcd_peer_tls("etcd", "peer-tls", SHARE),
    etcd_loopback("etcd", "loopback", SHARE),
    etcd_balancer("etcd", "balancer", SHARE),
    etcd_peer_network("etcd", "peer-network", SHARE),
    etcd_published("etcd", "published", SHARE),
    etcd_inside_names("etcd", "inside-names", SHARE),
    zookeeper_plain("zookeeper", "plain", SHARE),
    zookeeper_tls_name("zookeeper", "tls-name", SHARE),
    zookeeper_login("zookeeper", "login", SHARE),
    zookeeper_peer_sasl("zookeeper", "peer-sasl", SHARE),
    zookeeper_peer_tls("zookeeper", "peer-tls", SHARE),
    zookeeper_loopback("zookeeper", "loopback", SHARE),
    zookeeper_balancer("zookeeper", "balancer", SHARE),
    zookeeper_peer_network("zookeeper", "peer-network", SHARE),
    zookeeper_published("zookeeper", "published", SHARE),
    zookeeper_inside_names("zookeeper", "inside-names", SHARE),
    consul_plain("consul", "plain", SHARE),
    consul_tls_name("consul", "tls-name", SHARE),
    consul_login("consul", "login", SHARE),
    consul_peer_tls("consul", "peer-tls", SHARE),
    consul_loopback("consul", "loopback", SHARE),
    consul_balancer("consul", "balancer", SHARE),
    consul_peer_network("consul", "peer-network", SHARE),
    consul_published("consul", "published", SHARE),
    consul_inside_names("consul", "inside-names", SHARE),
});
