//! The relation of copies, on every ordered pair of copies that real servers have made. The truth is the writer's record.
//!
//! - `client.rs`: reads and writes
//! - `history.rs`: a lab, its record, and forks and restores of it
//! - `files.rs`: a disk or a backup as a copy
//! - `judge.rs`: the verdicts against the record
//! - `behind_backup.rs`: the same histories as `check` sees them, in a cluster that serves

mod behind_backup;
mod client;
mod files;
mod history;
mod judge;

use crate::common::wait;
use client::Verb::{Create, Delete, Overwrite};
use history::{History, Logs};
use judge::{Tail, judge_all_pairs};
use quorate::facts::{BackendKind, SampleLimits};
use rustix::process::{Pid, Signal, kill_process};
use std::ops::Range;
use std::process::Command;

const SMALL: usize = 40;

/// More keys than a sample has.
const LARGE: usize = 6000;

fn name_keys(prefix: &str, numbers: Range<usize>) -> Vec<String> {
    numbers.map(|number| format!("{prefix}-{number}")).collect()
}

/// Of the keys that a store was filled with, [`SMALL`] evenly spread ones have a number.
fn pick_keys(size: usize, numbers: Range<usize>) -> Vec<String> {
    numbers.map(|number| format!("key-{}", number * (size / SMALL))).collect()
}

fn write_first_changes(history: &mut History, size: usize) {
    history.change(Delete, pick_keys(size, 30..32));
    history.change(Overwrite, pick_keys(size, 32..35));
    history.change(Create, name_keys("early", 0..3));
}

/// As a queue: each write is soon overwritten or deleted.
fn keep_busy(history: &mut History, size: usize, rounds: usize) {
    for _ in 0..rounds {
        history.change(Create, name_keys("job", 0..1));
        history.change(Overwrite, pick_keys(size, 20..22));
        history.change(Delete, name_keys("job", 0..1));
    }
}

fn no_copy_is_falsely_contained(backend: BackendKind, size: usize, logs: Logs) {
    let mut history = History::begin(backend, 1, logs);
    history.note_disk("empty, running", 0);
    history.fill(&name_keys("key", 0..size));
    history.note_disk("filled, running", 0);
    write_first_changes(&mut history, size);
    let base = history.save_disk("base-disk");
    let backup = history.note_copies("base");
    let own_backup = history.back_up_with_quorate("base");

    history.change(Delete, pick_keys(size, 0..3));
    history.note_copies("main 1 deleted");
    history.change(Overwrite, pick_keys(size, 3..6));
    history.note_copies("main 2 overwritten");
    history.change(Create, name_keys("new", 0..4));
    history.note_copies("main 3 created");
    history.note_stopped("main 3 created");
    history.start();
    history.note_copies("main 4 restarted");
    keep_busy(&mut history, size, 5);
    history.note_copies("main 5 busy");
    keep_busy(&mut history, size, 5);
    history.note_copies("main 6 busy");

    history.restore_by_hand(&backup);
    history.note_copies("restored");
    history.change(Overwrite, pick_keys(size, 3..6));
    history.note_copies("restored and overwritten");
    history.change(Create, name_keys("other", 0..4));
    keep_busy(&mut history, size, 12);
    history.note_copies("restored and busy");
    history.note_stopped("restored and busy");

    history.recover_by_hand(&base);
    history.note_copies("recovered by hand");
    history.change(Create, name_keys("new", 0..4));
    history.change(Overwrite, pick_keys(size, 10..12));
    history.note_copies("short fork");
    keep_busy(&mut history, size, 15);
    history.note_copies("long fork");
    history.note_stopped("long fork");

    history.recover_by_hand(&base);
    history.change(Overwrite, pick_keys(size, 3..9));
    history.note_copies("overwriting fork");
    history.note_stopped("overwriting fork");

    history.recover_by_hand(&base);
    history.change(Delete, pick_keys(size, 12..16));
    history.note_copies("deleting fork");
    history.note_stopped("deleting fork");

    for name in ["first", "second"] {
        history.recover_by_hand(&base);
        history.overwrite_with_long_value("early-0");
        history.note_copies(&format!("{name} fork of a long value"));
    }

    history.recover_by_hand(&base);
    history.write_beside_values("early-1");
    history.note_copies("fork beside the values");

    history.recover_by_hand(&base);
    history.delete_all_keys();
    history.note_copies("emptied fork");

    history.restore_with_quorate(&own_backup);
    history.note_copies("restored by quorate");
    history.change(Overwrite, pick_keys(size, 16..18));
    history.change(Create, name_keys("after", 0..2));
    history.note_copies("restored by quorate and written");

    history.wipe();
    history.fill(&name_keys("key", 0..size));
    write_first_changes(&mut history, size);
    history.note_copies("reborn");
    keep_busy(&mut history, size, 15);
    history.note_copies("reborn and busy");

    // The backups are in its home.
    let _first_lab = history.move_to_foreign_cluster();
    history.fill(&name_keys("foreign", 0..SMALL + 20));
    history.note_copies("foreign");
    history.note_stopped("foreign");

    let is_sampled = history.copies.iter().any(|copy| {
        let keys = copy.files.to_copy().keys;
        keys.is_some_and(|keys| keys.limits != SampleLimits::ALL)
    });
    // Vault has no sample of its entries.
    assert_eq!(is_sampled, size == LARGE && backend != BackendKind::Vault);
    judge_all_pairs(&history.copies);
}

cases!(no_copy_is_falsely_contained {
    etcd(BackendKind::Etcd, SMALL, Logs::Whole),
    etcd_compacted(BackendKind::Etcd, SMALL, Logs::Cut),
    etcd_large(BackendKind::Etcd, LARGE, Logs::Cut),
    zookeeper(BackendKind::Zookeeper, SMALL, Logs::Whole),
    zookeeper_large(BackendKind::Zookeeper, LARGE, Logs::Cut),
    consul(BackendKind::Consul, SMALL, Logs::Whole),
    consul_compacted(BackendKind::Consul, SMALL, Logs::Cut),
    consul_large(BackendKind::Consul, LARGE, Logs::Cut),
} matrix {
    vault(BackendKind::Vault, SMALL, Logs::Whole),
    vault_large(BackendKind::Vault, LARGE, Logs::Cut),
});

/// All four systems log the name of a key in clear text.
fn has_logged(history: &History, member: usize, key: &str) -> bool {
    let grep = Command::new("grep").args(["-rqF", key]).arg(history.data_dir(member)).status();
    grep.expect("grep runs").success()
}

/// A write is acknowledged before every follower has it.
fn write_to_all(history: &mut History, members: &[usize], key: &str) {
    history.change(Create, [key.to_owned()]);
    wait("each member has the write", || members.iter().all(|member| has_logged(history, *member, key)));
}

fn an_uncommitted_tail_is_no_fork(backend: BackendKind) {
    const NAMES: [&str; 3] = ["n1", "n2", "n3"];
    const TAIL: &str = "never-acknowledged";
    let mut history = History::begin(backend, 3, Logs::Whole);
    history.fill(&name_keys("key", 0..SMALL));
    write_to_all(&mut history, &[0, 1, 2], "end-of-filling");
    history.connect();
    history.note_copies("filled");
    let name = history.cluster.with_role("leader").remove(0);
    let leader = NAMES.iter().position(|known| *known == name).expect("a member");
    let followers = [(leader + 1) % 3, (leader + 2) % 3];
    history.member = leader;
    history.connect();
    write_to_all(&mut history, &[0, 1, 2], "last-acknowledged");

    // `lab pause` may take longer than the leader's lease, and after `lab kill` a paused follower can still read its sockets.
    let pids = crate::cluster::pids(&history.cluster.lab);
    let signal_followers = |signal| {
        for follower in followers {
            let pid = i32::try_from(pids[follower]).ok().and_then(Pid::from_raw).expect("a process id");
            kill_process(pid, signal).expect("it runs");
        }
    };
    signal_followers(Signal::STOP);
    history.write_in_vain(TAIL);
    signal_followers(Signal::KILL);
    history.cluster.lab("kill", &NAMES);
    for follower in followers {
        assert!(!has_logged(&history, follower, TAIL), "a follower has got the write");
        history.note_disk(&format!("follower {}, stopped", NAMES[follower]), follower);
    }
    assert!(has_logged(&history, leader, TAIL), "the leader has not logged the write");
    history.record.tail = Tail::Logged;
    history.note_disk("isolated leader, stopped", leader);

    history.record.tail = Tail::Dropped;
    history.cluster.lab("start", &followers.map(|follower| NAMES[follower]));
    history.member = followers[0];
    history.connect();
    history.note_copies("elected");
    history.change(Overwrite, pick_keys(SMALL, 0..3));
    write_to_all(&mut history, &followers, "after-the-election");
    history.connect();
    history.note_copies("written");
    history.cluster.lab("kill", &NAMES);
    history.note_disk("written, stopped", followers[1]);
    judge_all_pairs(&history.copies);
}

cases!(an_uncommitted_tail_is_no_fork {
    etcd(BackendKind::Etcd),
    zookeeper(BackendKind::Zookeeper),
    consul(BackendKind::Consul),
} matrix {
    vault(BackendKind::Vault),
});
