//! Ctrl-C stops a recovery after the current step. A second one stops it at once.

use super::helpers::{Running, config_with_command, stuck, with};
use crate::cluster::Cluster;
use crate::common::wait;
use crate::versions;

const NOTICE: &str = "stopping after this step";

/// A config file whose `verb` for n1 makes the file `reached`, and then waits for the file `go`.
fn config_that_waits(cluster: &Cluster, verb: &str) -> String {
    let (reached, go) = (cluster.home.path("reached"), cluster.home.path("go"));
    let script = format!(
        "touch {0}; until [ -e {1} ] || [ ! -e {0} ]; do sleep 0.05; done; exec \"$@\"",
        reached.display(),
        go.display()
    );
    let script = cluster.home.file("wait.sh", &script);
    config_with_command(cluster, "waits.toml", "n1", verb, &format!("sh {} {{}}", script.display()))
}

/// Presses Ctrl-C while the command of [`config_that_waits`] waits.
fn interrupt(cluster: &Cluster, config: &str, verb: &str) -> Running {
    let mut running = Running::start(cluster, &["recover", verb, "--yes", "--config", config]);
    wait("the step has begun", || cluster.home.path("reached").exists());
    running.signal("-INT");
    running.says(NOTICE);
    running
}

fn finish_step(cluster: &Cluster, running: Running) -> (i32, String) {
    cluster.home.file("go", "");
    let ended = running.ends();
    for name in ["go", "reached"] {
        std::fs::remove_file(cluster.home.path(name)).expect("removed");
    }
    ended
}

#[test]
fn ctrl_c_stops_a_run_after_the_step() {
    let cluster = stuck(versions::etcd(), &[]);
    let config = config_that_waits(&cluster, "stop");
    let (code, said) = finish_step(&cluster, interrupt(&cluster, &config, "run"));
    assert!(code == 75 && said.contains("continue: `quorate recover resume"), "{code}: {said}");
    with(&cluster, cluster.config(), &["recover", "rollback", "--yes"]).exits(0);
    cluster.wait_for_quorum_state("lost");
}

#[test]
fn a_second_ctrl_c_does_not_wait_for_the_step() {
    let cluster = stuck(versions::etcd(), &[]);
    let config = config_that_waits(&cluster, "stop");
    let running = interrupt(&cluster, &config, "run");
    running.signal("-INT");
    let (code, said) = running.ends();
    assert_eq!(code, -1, "it dies of the signal: {said}");
    cluster.home.file("go", "");
    with(&cluster, &config, &["recover", "resume", "--yes"]).exits(0);
    cluster.wait_for_quorum_state("healthy");
}
