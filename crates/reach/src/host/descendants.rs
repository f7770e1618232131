//! The processes below one process of this machine, also those that left its session and its process group.

use super::local::{list_stats, send_signal};
use super::{ProcessId, Signal};

/// Living processes whose parent, or its parent, and so on, is this one.
pub fn list_descendants(ancestor: u32) -> Vec<ProcessId> {
    list_descendants_except(ancestor, &[])
}

/// Lists the descendants, except `others` and the processes below them.
pub fn list_descendants_except(ancestor: u32, others: &[ProcessId]) -> Vec<ProcessId> {
    let is_other =
        |pid: u32, ticks: u64| others.iter().any(|other| (other.pid, other.start_ticks) == (pid, ticks));
    let mut stats = list_stats();
    stats.retain(|(pid, stat)| !is_other(*pid, stat.start_ticks));
    let mut found = Vec::new();
    let mut parents = vec![ancestor];
    while let Some(parent) = parents.pop() {
        for (pid, stat) in stats.iter().filter(|(_, stat)| stat.parent == parent) {
            parents.push(*pid);
            if !stat.is_dead() {
                found.push(ProcessId { pid: *pid, start_ticks: stat.start_ticks });
            }
        }
    }
    found
}

/// Asks them to end. Those that are stopped are continued, so that they can.
pub fn terminate_descendants(ancestor: u32) {
    for process in list_descendants(ancestor) {
        let _ = send_signal(process, Signal::Term);
        let _ = send_signal(process, Signal::Cont);
    }
}

/// Kills those that this user may kill. They are stopped first: a stopped process starts no other.
pub fn kill_descendants(ancestor: u32) {
    kill_descendants_except(ancestor, &[]);
}

/// Kills the descendants, except `others` and the processes below them.
pub fn kill_descendants_except(ancestor: u32, others: &[ProcessId]) {
    let mut stopped: Vec<ProcessId> = Vec::new();
    loop {
        let mut running = list_descendants_except(ancestor, others);
        running.retain(|process| !stopped.contains(process));
        if running.is_empty() {
            break;
        }
        for process in running {
            let _ = send_signal(process, Signal::Stop);
            stopped.push(process);
        }
    }
    for process in stopped {
        let _ = send_signal(process, Signal::Kill);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::process::{Command, Stdio};
    use std::time::Duration;

    /// All of this happens below a shell: other tests have children of this process too.
    #[test]
    fn kills_orphans_and_what_they_start_but_not_the_others() {
        let script = "setsid sh -c 'sleep 1000 & wait' & read -r _
            setsid sh -c \"trap '' TERM; while :; do sleep 0.01; done\" & wait";
        let mut shell = Command::new("sh");
        let mut shell = shell.args(["-c", script]).stdin(Stdio::piped()).spawn().expect("sh runs");
        let (id, go_on) = (shell.id(), shell.stdin.take());
        let wait_for = |count: usize| {
            while list_descendants(id).len() < count {
                std::thread::sleep(Duration::from_millis(5));
            }
        };
        wait_for(2);
        let others = list_descendants(id);
        drop(go_on);
        wait_for(3);
        assert!(!list_descendants_except(shell.id(), &others).is_empty());
        kill_descendants_except(shell.id(), &others);
        wait_until_left(id, &others);
        kill_descendants(id);
        wait_until_left(id, &[]);
        shell.wait().expect("it ends");
    }

    /// A killed process needs a moment to die.
    fn wait_until_left(ancestor: u32, expected: &[ProcessId]) {
        let began = std::time::Instant::now();
        while list_descendants(ancestor) != expected {
            assert!(began.elapsed().as_secs() < 60, "{:?} are left", list_descendants(ancestor));
            std::thread::sleep(Duration::from_millis(5));
        }
    }
}
