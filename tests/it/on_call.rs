//! The commands that a newcomer types, and what a gate reports without a cluster.

use crate::common::{Home, url};

#[test]
fn only_a_gate_that_fails_has_errors_in_its_junit() {
    let (home, target) = (Home::new(), url().replace("http", "etcd"));
    assert!(home.run(&["check", &target, "-o=junit"]).exits(3).stdout.contains("<error"));
    let passed = home.run(&["check", &target, "-o=junit", "--fail-on=never"]).exits(0).stdout;
    assert!(passed.contains("<skipped") && !passed.contains("<error"), "{passed}");
}

#[test]
fn words_of_other_tools_lead_to_ours() {
    let home = Home::new();
    for (words, ours) in [
        (&["endpoint", "health"][..], "quorate check"),
        (&["-v", "health"], "quorate check"),
        (&["restore", "a.db"], "quorate recover run --snapshot"),
        (&["snapshot", "restore", "a.db"], "quorate recover run --snapshot"),
        (&["compact", "5"], "quorate defrag"),
        (&["member", "health"], "unrecognized subcommand"),
    ] {
        home.run(words).exits(64).says(&[ours]);
    }
}

#[test]
fn a_wrong_time_is_repeated_whole() {
    Home::new()
        .run(&["snapshot", "rebuild", ".", "a.db", "--to-time", "10:30:00"])
        .exits(64)
        .says(&["'10:30:00'"]);
}
