//! Server processes. Each has its own process group. It is identified by process id and start time, or by a variable in
//! its environment if the process id was not recorded.

use super::state::{Lab, LabMember, MemberState};
use super::{LabError, io_error};
use crate::host::ProcessStat;
use crate::transport::Deadline;
use crate::trust;
use rustix::process::{Pid, Signal, kill_process};
use std::fs::OpenOptions;
use std::os::unix::fs::MetadataExt;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Stdio};
use std::time::Duration;

/// Variable in a server's environment that identifies the member.
const MARK: &str = "QUORATE_LAB_MEMBER";

const KILL_TIMEOUT: Duration = Duration::from_secs(5);

/// Starts a member in its own process group, so that Ctrl-C does not stop it together with quorate.
pub(super) fn spawn_member(
    lab: &Lab,
    member: &LabMember,
    path: Option<&str>,
    home: Option<&str>,
) -> Result<Child, LabError> {
    let log = OpenOptions::new()
        .create(true)
        .append(true)
        .open(&member.log)
        .map_err(io_error("cannot open", &member.log))?;
    let errors = log.try_clone().map_err(io_error("cannot open", &member.log))?;
    let mut command = match &member.namespace {
        None => trust::command(&member.spec.program),
        Some(namespace) => {
            // `ip netns exec` replaces itself, so the process id is that of the server.
            let mut command = trust::command("ip");
            command.args(["netns", "exec", namespace]).arg(&member.spec.program);
            command
        }
    };
    command
        .args(&member.spec.arguments)
        .env_clear()
        .envs([("PATH", path), ("HOME", home)].into_iter().filter_map(|(name, v)| Some((name, v?))))
        .envs(&member.spec.environment)
        .env(MARK, member_mark(lab, &member.name))
        .current_dir(&lab.dir)
        .stdin(Stdio::null())
        .stdout(log)
        .stderr(errors)
        .process_group(0);
    command.spawn().map_err(io_error("cannot start", &member.spec.program))
}

fn member_mark(lab: &Lab, member: &str) -> String {
    format!("{}/{member}", lab.dir.display())
}

pub(super) fn read_state(lab: &Lab, member: &LabMember) -> MemberState {
    let Some(pid) = running_pid(lab, member) else {
        return if member.state == MemberState::Exited { MemberState::Exited } else { MemberState::Dead };
    };
    match read_stat(pid) {
        Some(stat) if stat.is_paused() => MemberState::Paused,
        Some(_) => MemberState::Running,
        None => MemberState::Dead,
    }
}

pub(super) fn running_pid(lab: &Lab, member: &LabMember) -> Option<u32> {
    match (member.pid, member.started_ticks) {
        (Some(pid), Some(ticks)) => is_alive(pid, ticks).then_some(pid),
        // Started, but the command that started it was killed before it recorded the process id.
        _ if member.state == MemberState::Starting => find_marked_process(&member_mark(lab, &member.name)),
        _ => None,
    }
}

/// Start time of a running process, in clock ticks since boot.
pub(super) fn started_ticks(pid: u32) -> Option<u64> {
    read_stat(pid).map(|stat| stat.start_ticks)
}

fn is_alive(pid: u32, ticks: u64) -> bool {
    read_stat(pid).is_some_and(|stat| stat.start_ticks == ticks)
}

fn read_stat(pid: u32) -> Option<ProcessStat> {
    ProcessStat::parse(
        &trust::read_limited(Path::new(&format!("/proc/{pid}/stat")), trust::SETTINGS_LIMIT).ok()?,
    )
    .filter(|stat| !stat.is_dead())
}

fn find_marked_process(mark: &str) -> Option<u32> {
    let wanted = format!("{MARK}={mark}");
    let pids =
        std::fs::read_dir("/proc").ok()?.flatten().filter_map(|e| e.file_name().to_str()?.parse().ok());
    // Other users can set this variable too.
    let own = rustix::process::geteuid().as_raw();
    let is_ours = |pid: &u32| std::fs::metadata(format!("/proc/{pid}")).is_ok_and(|about| about.uid() == own);
    let mut marked = pids.filter(is_ours).filter(|pid: &u32| {
        let environment =
            trust::read_limited(Path::new(&format!("/proc/{pid}/environ")), trust::SETTINGS_LIMIT)
                .unwrap_or_default();
        environment.split(|byte| *byte == 0).any(|pair| pair == wanted.as_bytes())
            && read_stat(*pid).is_some()
    });
    marked.next()
}

/// Sends a signal. It is not an error if the process has exited.
pub(super) fn send_signal(pid: u32, signal: Signal) -> Result<(), LabError> {
    let Some(process) = i32::try_from(pid).ok().and_then(Pid::from_raw) else { return Ok(()) };
    match kill_process(process, signal) {
        Ok(()) | Err(rustix::io::Errno::SRCH) => Ok(()),
        Err(error) => {
            Err(LabError::Io { what: format!("cannot signal process {pid}"), source: error.into() })
        }
    }
}

/// Waits until the member has exited. Returns whether it has.
fn wait_for_exit(lab: &Lab, member: &LabMember, limit: Duration) -> bool {
    let deadline = Deadline::after(limit);
    while running_pid(lab, member).is_some() {
        if deadline.remaining().is_zero() {
            return false;
        }
        std::thread::sleep(Duration::from_millis(5));
    }
    true
}

/// Stops all members of a lab with SIGTERM, and after `timeout` with SIGKILL.
pub(super) fn stop_members(lab: &Lab, timeout: Duration) -> Result<(), LabError> {
    let live: Vec<(&LabMember, u32)> =
        lab.members.iter().filter_map(|m| running_pid(lab, m).map(|pid| (m, pid))).collect();
    for (_, pid) in &live {
        send_signal(*pid, Signal::TERM)?;
        // A paused process sees SIGTERM only once it continues.
        send_signal(*pid, Signal::CONT)?;
    }
    let deadline = Deadline::after(timeout);
    live.into_iter().try_for_each(|(member, pid)| kill_after(lab, member, pid, deadline.remaining()))
}

/// Waits until a member has exited, and kills it after `grace`.
pub(super) fn kill_after(lab: &Lab, member: &LabMember, pid: u32, grace: Duration) -> Result<(), LabError> {
    if wait_for_exit(lab, member, grace) {
        return Ok(());
    }
    send_signal(pid, Signal::KILL)?;
    match wait_for_exit(lab, member, KILL_TIMEOUT) {
        true => Ok(()),
        false => Err(LabError::Unstoppable { member: member.name.clone(), pid }),
    }
}

/// The first and last lines of a log: a server with wrong arguments prints the reason first, and then its usage.
pub(super) fn log_excerpt(log: &Path, first: usize, last: usize) -> Vec<String> {
    let bytes = trust::read_record(log).unwrap_or_default();
    let text = crate::quote::secrets::hide_secrets(&String::from_utf8_lossy(&bytes));
    let lines: Vec<&str> = text.lines().filter(|line| !line.trim().is_empty()).collect();
    let owned = |lines: &[&str]| lines.iter().map(|line| (*line).to_owned()).collect::<Vec<_>>();
    if lines.len() <= first + last {
        return owned(&lines);
    }
    let mut excerpt = owned(&lines[..first]);
    excerpt.push(format!("({} lines omitted)", lines.len() - first - last));
    excerpt.extend(owned(&lines[lines.len() - last..]));
    excerpt
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn this_process_lives_and_a_recycled_pid_does_not() {
        let pid = std::process::id();
        let ticks = started_ticks(pid).expect("we run");
        assert!(is_alive(pid, ticks) && !is_alive(pid, ticks + 1));
    }

    #[test]
    fn an_excerpt_has_both_ends() {
        let file = tempfile::NamedTempFile::new().expect("a file");
        std::fs::write(file.path(), "a\n\nb\nc\nd\ne\n").expect("written");
        assert_eq!(log_excerpt(file.path(), 2, 3), ["a", "b", "c", "d", "e"]);
        assert_eq!(log_excerpt(file.path(), 1, 2), ["a", "(2 lines omitted)", "d", "e"]);
    }
}
