//! A machine without `/proc`, such as a chroot.

use crate::cluster::Cluster;
use crate::common::{CommandResult, Finish, Home};
use crate::needs;
use crate::versions;
use std::process::Command;

pub(crate) fn run_without_proc(home: &Home, arguments: &[&str]) -> CommandResult {
    needs::root();
    let mut command = Command::new("unshare");
    command.args([
        "--mount",
        "sh",
        "-c",
        r#"mount -t tmpfs tmpfs /proc && exec "$@""#,
        "sh",
        env!("CARGO_BIN_EXE_quorate"),
    ]);
    command.args(arguments).env("XDG_STATE_HOME", home.path("state")).current_dir(home.path("")).finish()
}

fn a_data_directory_may_be_in_use_as_root(system: &str, version: &str) {
    let cluster = Cluster::of(system, version, 1, &[]);
    cluster.wait_for_quorum_state("healthy");
    cluster.run(&["snapshot", "save", "./saved.snap"]).exits(0);
    let dir = cluster.lab["members"][0]["data_dir"].as_str().expect("a directory");
    run_without_proc(&cluster.home, &["inspect", dir]).exits(3).prints(&["/proc/locks"]);
    run_without_proc(&cluster.home, &["inspect", "./saved.snap"]).exits(0);
}

cases!(a_data_directory_may_be_in_use_as_root { etcd("etcd", versions::etcd()), consul("consul", versions::consul()) });
