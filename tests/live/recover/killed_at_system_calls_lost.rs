//! What else may happen when quorate is killed at a system call: its state directory is lost, another operator begins a
//! recovery of the same cluster, and the survivor does not answer for a while.

use super::kill_helpers::{is_all, tell};
use super::killed_at_system_calls::{KEYS, Stuck};
use super::lost_journal::type_commands;
use super::stuck::written;
use crate::common::{CommandResult, wait};
use std::process::Command;

/// Runs quorate with a state directory of its own name.
fn run_from(stuck: &Stuck, state: &str, verb: &str) -> CommandResult {
    let mut command = stuck.cluster.home.quorate();
    command.env("XDG_STATE_HOME", stuck.cluster.home.path(state));
    command.args(["recover", verb, "--yes", "--config", &stuck.config]);
    CommandResult::new(format!("{state}: recover {verb}"), &command.output().expect("quorate starts"))
}

/// Every key that was acknowledged is at the first member, as soon as it answers.
fn has_all_keys(stuck: &Stuck, when: &str) {
    let endpoint = stuck.cluster.endpoints()[0].to_owned();
    let address = endpoint.strip_prefix("http://").expect("a plain URL").to_owned();
    wait(when, || std::net::TcpStream::connect(&address).is_ok());
    assert_eq!(written(&endpoint), KEYS, "{when}");
}

/// Kills a run at a call, lets another operator try, and loses the state directory.
fn lose_at(stuck: &Stuck, call: &str, nth: usize) -> bool {
    let when = format!("{call} {nth}");
    let (status, said) = stuck.recover("run", Some((call, nth)));
    if status.code() == Some(0) {
        return false;
    }
    assert!(status.code().is_none(), "{when}: {status}: {said}");
    let other = run_from(stuck, "elsewhere", "run");
    // Nothing was begun yet, and he recovers it; or he is refused.
    if other.code != 0 {
        let other = other.exits(4);
        if other.stderr.contains("is unfinished") {
            std::fs::remove_dir_all(stuck.cluster.home.path("state/quorate/recover")).expect("removed");
            let refused = run_from(stuck, "state", "run").exits(4).says(&["is unfinished"]);
            type_commands(&refused);
            if refused.stderr.contains("contains the recovered data") {
                has_all_keys(stuck, &when);
                return true;
            }
            let again = run_from(stuck, "state", "run");
            assert!(again.code == 0, "{when}: {}", again.stderr);
        } else {
            assert!(other.stderr.contains("has a quorum"), "{when}: {}", other.stderr);
        }
    }
    has_all_keys(stuck, &when);
    true
}

fn killed_and_its_journal_lost_no_acknowledged_key_is_lost(call: &str) {
    let mut stuck = Stuck::new();
    // By default: before anything of it shows, and in the middle of it.
    let some: Vec<usize> = if is_all() { (1..400).collect() } else { vec![2, 8] };
    let mut kills = 0;
    for nth in some {
        if !lose_at(&stuck, call, nth) {
            break;
        }
        kills += 1;
        stuck.reset();
    }
    tell(&format!("journal lost: {kills} kills"));
    assert!(kills > 0);
}

cases!(killed_and_its_journal_lost_no_acknowledged_key_is_lost {} matrix { renameat2("renameat2") });

#[test]
fn a_survivor_that_does_not_answer_stops_the_run_and_it_ends_the_same_later() {
    let mut stuck = Stuck::new();
    let some: Vec<usize> = if is_all() { (14..400).step_by(7).collect() } else { vec![14] };
    let mut pauses = 0;
    for nth in some {
        let (status, _) = stuck.recover("run", Some(("fsync", nth)));
        if status.code() == Some(0) {
            break;
        }
        let signal = |signal: &str| {
            let sent = Command::new("kill").args([signal, &stuck.pid.to_string()]).output();
            sent.is_ok_and(|output| output.status.success())
        };
        // The last calls come after the record of the end. Late in a run the first process of the survivor has already
        // been replaced, and the resumed run ends.
        let mut finished = stuck.has("finished");
        if !finished && signal("-STOP") {
            pauses += 1;
            let paused = run_from(&stuck, "state", "resume");
            assert!(matches!(paused.code, 0 | 75), "fsync {nth}: {}", paused.stderr);
            finished = paused.code == 0;
            signal("-CONT");
        }
        if !finished {
            run_from(&stuck, "state", "resume").exits(0);
        }
        stuck.is_recovered(&format!("fsync {nth}"));
        if is_all() {
            stuck.reset();
        }
    }
    assert!(pauses > 0, "no run was killed while the survivor ran");
}
