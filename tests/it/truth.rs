//! Verdicts and first fixes against the truth, in layouts that are not the lab's: see `tests/truth/`.

use crate::causes::{find_installation, run_python};
use crate::cluster::variable;
use crate::needs;

const ALL: &str = "all";

#[expect(clippy::print_stderr, reason = "the share of unknown verdicts, for --no-capture")]
fn holds_as_root(system: &str, layout: &str, faults: &str) {
    needs::root();
    let version = match system {
        "etcd" => "3.6.16",
        "zookeeper" => "3.9.5",
        _ => "1.14.11",
    };
    let server = find_installation(system, version);
    let seed = variable("QUORATE_SEED").unwrap_or_else(|| "1".to_owned());
    let options = ["--faults", faults, "--seed", &seed, "--server", server.to_str().expect("UTF-8")];
    eprint!("{}", run_python("truth/run.py", &[&[system, layout], &options[..]].concat()));
}

cases!(holds_as_root {
    etcd_inside_names("etcd", "inside-names", "none,wrong-setting"),
    consul_loopback("consul", "loopback", "none,stopped"),
} matrix {
    etcd_plain("etcd", "plain", ALL),
    etcd_tls_name("etcd", "tls-name", ALL),
    etcd_login("etcd", "login", ALL),
    etcd_peer_tls("etcd", "peer-tls", ALL),
    etcd_loopback("etcd", "loopback", ALL),
    etcd_balancer("etcd", "balancer", ALL),
    etcd_peer_network("etcd", "peer-network", ALL),
    etcd_published("etcd", "published", ALL),
    etcd_inside_names("etcd", "inside-names", ALL),
    zookeeper_plain("zookeeper", "plain", ALL),
    zookeeper_tls_name("zookeeper", "tls-name", ALL),
    zookeeper_peer_tls("zookeeper", "peer-tls", ALL),
    zookeeper_loopback("zookeeper", "loopback", ALL),
    zookeeper_balancer("zookeeper", "balancer", ALL),
    zookeeper_peer_network("zookeeper", "peer-network", ALL),
    zookeeper_published("zookeeper", "published", ALL),
    zookeeper_inside_names("zookeeper", "inside-names", ALL),
    consul_plain("consul", "plain", ALL),
    consul_tls_name("consul", "tls-name", ALL),
    consul_login("consul", "login", ALL),
    consul_peer_tls("consul", "peer-tls", ALL),
    consul_loopback("consul", "loopback", ALL),
    consul_balancer("consul", "balancer", ALL),
    consul_peer_network("consul", "peer-network", ALL),
    consul_published("consul", "published", ALL),
    consul_inside_names("consul", "inside-names", ALL),
});
