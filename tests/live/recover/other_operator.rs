//! Two operators on two machines: each has a state directory of his own, and knows nothing of the other.

use super::helpers::{Running, stuck};
use super::oracle::{Ctl, cluster_id};
use crate::cluster::Cluster;
use crate::common::CommandResult;
use crate::versions;
use std::process::Command;

/// Makes it the command of an operator on another machine, whose user is `colleague`.
pub(crate) fn as_colleague(cluster: &Cluster, mut command: Command) -> Command {
    command.env("XDG_STATE_HOME", cluster.home.path("elsewhere")).env("SUDO_USER", "colleague");
    command
}

pub(crate) fn command_elsewhere(cluster: &Cluster, args: &[&str]) -> Command {
    let mut command = as_colleague(cluster, cluster.home.quorate());
    command.args(args).args(["--config", cluster.config()]);
    command
}

pub(crate) fn elsewhere(cluster: &Cluster, args: &[&str]) -> CommandResult {
    CommandResult::new(args.join(" "), &command_elsewhere(cluster, args).output().expect("quorate starts"))
}

#[test]
fn a_plan_that_waits_for_its_confirmation_leaves_a_recovered_cluster_alone() {
    let cluster = stuck(versions::etcd(), &[]);
    let old = cluster_id(&cluster.wait_for_quorum_state("lost").json());
    let mut late = Running::at_a_terminal(&cluster, &["recover", "run", "--config", cluster.config()]);
    late.says("to continue: ");
    elsewhere(&cluster, &["recover", "run", "--yes"]).exits(0);
    let new = cluster_id(&cluster.wait_for_quorum_state("healthy").json());
    let wrote = Ctl::new(&cluster, 0).puts("w/", 5);
    late.types(&old);
    let (code, text) = late.ends();
    assert!(code == 4 && text.contains("nothing was changed"), "{code}: {text}");
    assert!(text.contains("since this plan was made, recovered"), "{text}");
    assert_eq!(cluster_id(&cluster.wait_for_quorum_state("healthy").json()), new);
    assert_eq!(Ctl::new(&cluster, 2).keys("w/"), wrote);
}

#[test]
fn a_recovery_that_another_operator_began_is_not_crossed_and_can_be_resumed() {
    let cluster = stuck(versions::etcd(), &[]);
    let old = cluster_id(&cluster.wait_for_quorum_state("lost").json());
    let run = ["recover", "run", "--config", cluster.config()];
    let mut late = Running::at_a_terminal(&cluster, &run);
    late.says("to continue: ");
    let mut first = cluster.home.quorate();
    first.env("XDG_STATE_HOME", cluster.home.path("elsewhere")).args(run).args(["--yes", "-v"]);
    let mut first = Running::of(&cluster, first);
    first.says("fence-n2: done");
    first.signal("-STOP");
    late.types(&old);
    let (code, text) = late.ends();
    assert!(code == 4 && text.contains("nothing was changed"), "{code}: {text}");
    assert!(text.contains("no other recovery is unfinished"), "{text}");
    // Who plans only now is told where the journal is.
    let journal = cluster.home.path("elsewhere/quorate/recover").display().to_string();
    cluster.run(&["recover", "run", "--yes"]).exits(4).says(&["is unfinished", &journal, "To take it over"]);
    first.signal("-CONT");
    let (code, text) = first.ends();
    assert_eq!(code, 0, "{text}");
    cluster.wait_for_quorum_state("healthy");
}
