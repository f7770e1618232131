//! Check names, JSON keys, metrics and exit codes.

use crate::common::compatibility::names::{assert_nothing_lost, find_lost_output};
use crate::common::compatibility::release::{
    Invocation, Release, Unpacked, find_last_release, list_releases,
};

/// Variables have a test of their own.
fn replay_invocations(releases: &[Release], is_wanted: impl Fn(&Invocation) -> bool) {
    for release in releases {
        let files = release.open_files();
        let mut invocations = files.list_invocations("");
        invocations.retain(|invocation| invocation.env.is_empty() && is_wanted(invocation));
        assert!(!invocations.is_empty());
        assert_nothing_lost(release, &find_lost_output(&files, &invocations));
    }
}

#[test]
fn schemas_keep_their_keys_types_and_values() {
    replay_invocations(&[find_last_release()], |invocation| invocation.starts_with("schema"));
}

#[test]
fn saved_facts_give_reports_with_the_same_keys_metrics_and_exit_codes() {
    replay_invocations(&list_releases(), |invocation| invocation.starts_with("check"));
}

#[test]
fn other_commands_keep_their_keys_names_and_exit_codes() {
    replay_invocations(&list_releases(), |invocation| {
        !invocation.starts_with("schema") && !invocation.starts_with("check")
    });
}

/// What is reported if the release had printed `made_up` in the place of `real`.
#[track_caller]
fn find_lost_after_renaming(files: &Unpacked, command: &str, real: &str, made_up: &str) -> Vec<String> {
    let mut recorded = files.list_invocations(command).into_iter();
    let mut invocation = recorded.find(|invocation| invocation.stdout.contains(real)).expect("it is printed");
    invocation.stdout = invocation.stdout.replace(real, made_up);
    find_lost_output(files, &[invocation])
}

#[test]
fn a_lost_key_check_metric_or_exit_code_is_named() {
    let files = find_last_release().open_files();
    let report = "check --facts facts/consul-lost.json";
    for (command, real, made_up, named) in [
        ("schema check", "\"needed\"", "\"made_up\"", "schema check .clusters[].quorum.made_up"),
        ("schema check", "\"at-risk\"", "\"made-up\"", "schema check .clusters[].quorum.state = \"made-up\""),
        (report, "\"needed\"", "\"made_up\"", "quorate.check/v1 .clusters[].quorum.made_up"),
        (report, "quorate_quorum_needed", "made_up", "metric made_up gauge"),
        (report, "member=\"", "made_up=\"", "metric quorate_member_reachable with label made_up"),
        ("explain", "\"wal-fsync\"", "\"made-up\"", "check made-up of etcd"),
        ("explain", "\"fsync_p99_warn\"", "\"made_up\"", "policy.made_up in ms"),
        ("runbook", "\"fencing\"", "\"made-up\"", "runbook made-up"),
    ] {
        let lost = find_lost_after_renaming(&files, command, real, made_up);
        assert!(lost.iter().any(|name| name == named), "`{named}` is not in {lost:#?}");
        assert!(lost.iter().all(|name| name.contains("made")), "{lost:#?}");
    }
    let mut invocation = files.list_invocations("size").remove(0);
    invocation.code = 9;
    assert_eq!(find_lost_output(&files, &[invocation]), ["`quorate size 5 -o json` exits with 0, not 9: "]);
}
