//! Operations on an existing lab. Every operation can be repeated.

use super::home::{self, LabEntry, LabHome, LabLock};
use super::ready::{StartProgress, wait_until_ready};
use super::state::{Lab, LabMember, MemberState};
use super::up::{ports_in_use, start_members};
use super::{LabError, config, io_error, network, ports, process};
use crate::backend::last_run;
use crate::private;
use crate::transport::Deadline;
use rustix::process::Signal;
use std::io;
use std::path::Path;
use std::time::Duration;

pub const KILL: Signal = Signal::KILL;

/// File with the token that clients need.
pub(super) const TOKEN_FILE: &str = "token";
/// File with the key that unseals the members.
pub const UNSEAL_KEY_FILE: &str = "unseal-key";

/// Directory of the lab's TLS files.
pub(super) const TLS_DIR: &str = "tls";

/// For servers whose data is removed. Members that stop at the same time would wait seconds for each other, because each
/// leader tries to transfer its role first.
pub(super) const DISCARD_STOP_TIMEOUT: Duration = Duration::from_millis(500);

/// The stop timeout for servers whose data is kept.
const KEEP_STOP_TIMEOUT: Duration = Duration::from_secs(8);

/// From TERM to KILL, as a service manager does it. etcd waits about 10 s for a frozen client, and much longer for one that has
/// connected and not finished its handshake.
const EXIT_TIMEOUT: Duration = Duration::from_secs(30);

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ActionOutcome {
    pub member: String,
    pub did: ActionEffect,
    pub state: MemberState,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ActionEffect {
    Acted,
    Already,
}

/// A locked lab.
#[derive(Debug)]
pub struct LabControl<'a> {
    pub(super) lab: Lab,
    pub(super) home: &'a LabHome<'a>,
    _lock: LabLock,
}

impl Lab {
    /// Reads a lab with the current state of its members; `None` if its creation was interrupted early.
    pub fn read_current(entry: &LabEntry) -> Result<Option<Lab>, LabError> {
        entry.check_version()?;
        let Some(mut lab) = Lab::read(&entry.dir)? else { return Ok(None) };
        refresh_states(&mut lab);
        Ok(Some(lab))
    }
}

fn refresh_states(lab: &mut Lab) {
    for position in 0..lab.members.len() {
        let member = &lab.members[position];
        let state = process::read_state(lab, member);
        let pid = process::running_pid(lab, member);
        let member = &mut lab.members[position];
        member.state = state;
        if pid != member.pid {
            member.pid = pid;
            member.started_ticks = pid.and_then(process::started_ticks);
        }
    }
}

impl<'a> LabControl<'a> {
    /// Waits while another command works on the lab.
    pub fn lock(entry: &LabEntry, home: &'a LabHome<'a>) -> Result<LabControl<'a>, LabError> {
        let lock = home::lock_lab(&entry.name, &entry.dir)?;
        let lab = Lab::read_current(entry)?.ok_or_else(|| LabError::NotALab(entry.dir.clone()))?;
        Ok(LabControl { lab, home, _lock: lock })
    }

    pub fn lab(&self) -> &Lab {
        &self.lab
    }

    /// Sends a signal to these members. After TERM and KILL, waits until they have exited.
    pub fn kill(&mut self, names: &[String], signal: Signal) -> Result<Vec<ActionOutcome>, LabError> {
        self.for_each_member(names, |lab, member| {
            let Some(pid) = process::running_pid(lab, member) else { return Ok(ActionEffect::Already) };
            process::send_signal(pid, signal)?;
            if signal == Signal::TERM {
                // A paused process sees SIGTERM only once it continues.
                process::send_signal(pid, Signal::CONT)?;
            }
            if signal == KILL || signal == Signal::TERM {
                process::kill_after(lab, member, pid, EXIT_TIMEOUT)?;
            }
            Ok(ActionEffect::Acted)
        })
    }

    pub fn pause(&mut self, names: &[String]) -> Result<Vec<ActionOutcome>, LabError> {
        self.signal_until(names, Signal::STOP, MemberState::Paused)
    }

    pub fn resume(&mut self, names: &[String]) -> Result<Vec<ActionOutcome>, LabError> {
        self.signal_until(names, Signal::CONT, MemberState::Running)
    }

    fn signal_until(
        &mut self,
        names: &[String],
        signal: Signal,
        wanted: MemberState,
    ) -> Result<Vec<ActionOutcome>, LabError> {
        self.for_each_member(names, |lab, member| {
            let Some(pid) = process::running_pid(lab, member) else { return Ok(ActionEffect::Already) };
            if process::read_state(lab, member) == wanted {
                return Ok(ActionEffect::Already);
            }
            process::send_signal(pid, signal)?;
            let deadline = Deadline::after(Duration::from_secs(1));
            while process::read_state(lab, member) != wanted && !deadline.remaining().is_zero() {
                std::thread::sleep(Duration::from_millis(1));
            }
            Ok(ActionEffect::Acted)
        })
    }

    fn for_each_member(
        &mut self,
        names: &[String],
        act: impl Fn(&Lab, &LabMember) -> Result<ActionEffect, LabError>,
    ) -> Result<Vec<ActionOutcome>, LabError> {
        self.check_names(names)?;
        let mut acted = Vec::new();
        for name in names {
            let member = self.lab.find_member(name)?;
            let was_alive = process::running_pid(&self.lab, member).is_some();
            let did = act(&self.lab, member)?;
            if let Some(member) = self.lab.members.iter_mut().find(|m| m.name == *name && was_alive) {
                // If it is still running, `refresh_states` corrects this.
                member.state = MemberState::Exited;
            }
            refresh_states(&mut self.lab);
            self.lab.write()?;
            acted.push(ActionOutcome { member: name.clone(), did, state: self.lab.find_member(name)?.state });
        }
        Ok(acted)
    }

    fn check_names(&self, names: &[String]) -> Result<(), LabError> {
        names.iter().try_for_each(|name| self.lab.find_member(name).map(|_| ()))
    }

    /// Starts the members that are not running, with the same arguments as before. With a time limit, waits until they are
    /// ready.
    pub async fn start(
        &mut self,
        names: &[String],
        wait: Option<Duration>,
        on_progress: &mut dyn FnMut(StartProgress),
    ) -> Result<Vec<ActionOutcome>, LabError> {
        self.check_names(names)?;
        let stopped: Vec<String> = self
            .lab
            .members
            .iter()
            .filter(|m| names.contains(&m.name) && process::running_pid(&self.lab, m).is_none())
            .map(|m| m.name.clone())
            .collect();
        start_members(&mut self.lab, &stopped, self.home)?;
        if let Some(limit) = wait {
            wait_until_ready(&self.lab, names, Deadline::after(limit), on_progress).await?;
        }
        refresh_states(&mut self.lab);
        self.lab.write()?;
        let acted = |name: &String| {
            let did = if stopped.contains(name) { ActionEffect::Acted } else { ActionEffect::Already };
            Ok(ActionOutcome { member: name.clone(), did, state: self.lab.find_member(name)?.state })
        };
        names.iter().map(acted).collect()
    }

    /// Adds a copy of a member that uses the data in `data_dir` and free ports. `configure` changes how it is run.
    pub fn add_copy(
        &mut self,
        original: &str,
        name: &str,
        data_dir: &Path,
        configure: impl FnOnce(&mut LabMember),
    ) -> Result<(), LabError> {
        let mut copy = self.lab.find_member(original)?.clone();
        let range = ports::port_range(self.home.env)?;
        let reserved = ports::reserve_ports(copy.ports.len(), &range, &ports_in_use(self.home)?)?;
        copy.ports = copy.ports.into_keys().zip(reserved.ports.iter().copied()).collect();
        copy.name = name.to_owned();
        copy.data_dir = data_dir.to_owned();
        (copy.state, copy.pid, copy.started_ticks) = (MemberState::Exited, None, None);
        let dir = self.lab.dir.join(name);
        copy.log = dir.join("server.log");
        configure(&mut copy);
        private::create_private_dir(&dir).map_err(io_error("cannot create", &dir))?;
        self.lab.members.push(copy);
        self.lab.write()
    }

    /// Blocks the network between groups, written as `n1,n2|n3`. Members that are not named form one more group.
    pub fn partition(&mut self, text: &str) -> Result<(), LabError> {
        let groups = parse_groups(text, &self.lab)?;
        if self.lab.network.is_none() {
            return Err(LabError::NotIsolated(self.lab.name.clone()));
        }
        network::require_root()?;
        self.lab.partition = groups;
        self.lab.write()?;
        network::apply_partition(&self.lab)
    }

    /// Ends a partition.
    pub fn heal(&mut self) -> Result<(), LabError> {
        if self.lab.network.is_none() {
            return Err(LabError::NotIsolated(self.lab.name.clone()));
        }
        network::require_root()?;
        self.lab.partition.clear();
        network::apply_partition(&self.lab)?;
        self.lab.write()
    }
}

fn parse_groups(text: &str, lab: &Lab) -> Result<Vec<Vec<String>>, LabError> {
    let wrong = |reason: String| LabError::Groups { text: text.to_owned(), reason };
    let mut groups: Vec<Vec<String>> = Vec::new();
    for part in text.split('|') {
        let mut group = Vec::new();
        for name in part.split(',').map(str::trim).filter(|name| !name.is_empty()) {
            lab.find_member(name)?;
            if groups.iter().flatten().chain(&group).any(|other| other == name) {
                return Err(wrong(format!("{name} is listed twice")));
            }
            group.push(name.to_owned());
        }
        if group.is_empty() {
            return Err(wrong("a group is empty".into()));
        }
        groups.push(group);
    }
    let rest: Vec<String> = lab
        .members
        .iter()
        .map(|m| m.name.clone())
        .filter(|name| !groups.iter().flatten().any(|g| g == name))
        .collect();
    if !rest.is_empty() {
        groups.push(rest);
    }
    if groups.len() < 2 {
        return Err(wrong("all members are in one group".into()));
    }
    Ok(groups)
}

impl LabHome<'_> {
    /// Stops a lab and removes its files, or keeps them with `keep`. Returns the directory if it still exists.
    pub fn take_down(&self, entry: &LabEntry, keep: bool) -> Result<Option<std::path::PathBuf>, LabError> {
        entry.check_version()?;
        if !entry.dir.join(home::MARKER_FILE).exists() {
            return self.remove_unmarked(entry);
        }
        let lock = home::lock_lab(&entry.name, &entry.dir)?;
        if keep {
            stop_lab(entry, KEEP_STOP_TIMEOUT)?;
            self.release_name(&entry.name)?;
            return Ok(Some(entry.dir.clone()));
        }
        remove_lab(self, entry, &lock)
    }

    /// Removes a lab whose directory is missing, or has no marker because its start was interrupted. Removes the
    /// directory only if it is empty.
    fn remove_unmarked(&self, entry: &LabEntry) -> Result<Option<std::path::PathBuf>, LabError> {
        match std::fs::remove_dir(&entry.dir) {
            Ok(()) => {}
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(_) => return Err(LabError::NotALab(entry.dir.clone())),
        }
        self.release_name(&entry.name).map(|()| None)
    }
}

/// Ends processes and removes the network.
fn stop_lab(entry: &LabEntry, timeout: Duration) -> Result<Option<Lab>, LabError> {
    let Some(mut lab) = Lab::read_current(entry)? else { return Ok(None) };
    process::stop_members(&lab, timeout)?;
    for member in lab.members.iter_mut().filter(|m| m.pid.is_some()) {
        member.state = MemberState::Exited;
    }
    refresh_states(&mut lab);
    network::remove_network(&lab)?;
    lab.network = None;
    lab.write()?;
    Ok(Some(lab))
}

/// Ends processes, removes the network, the lab's own files, and the registry entry, in this order.
pub(super) fn remove_lab(
    home: &LabHome<'_>,
    entry: &LabEntry,
    _: &LabLock,
) -> Result<Option<std::path::PathBuf>, LabError> {
    let lab = stop_lab(entry, DISCARD_STOP_TIMEOUT)?;
    if let Some(lab) = &lab {
        for member in &lab.members {
            remove_tree(&entry.dir.join(&member.name))?;
        }
        // A later lab with this name is another cluster.
        last_run::delete_last_run(&home.state_dir, &format!("{}-{}", lab.backend, lab.name));
    }
    remove_tree(&entry.dir.join(TLS_DIR))?;
    let [new, state] = Lab::state_files(&entry.dir);
    for file in [
        entry.dir.join(config::CONFIG_FILE),
        entry.dir.join(TOKEN_FILE),
        entry.dir.join(UNSEAL_KEY_FILE),
        new,
        state,
        entry.dir.join(home::MARKER_FILE),
    ] {
        match std::fs::remove_file(&file) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                return Err(io_error("cannot remove", &file)(error));
            }
            _ => {}
        }
    }
    let left =
        if entry.made_dir { std::fs::remove_dir(&entry.dir).is_err() } else { home::has_files(&entry.dir) };
    home.release_name(&entry.name)?;
    Ok(left.then(|| entry.dir.clone()))
}

fn remove_tree(dir: &Path) -> Result<(), LabError> {
    match std::fs::remove_dir_all(dir) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(io_error("cannot remove", dir)(error)),
        _ => Ok(()),
    }
}

/// Accepts a number or a name: `9`, `KILL`, `SIGKILL`.
pub fn parse_signal(text: &str) -> Result<Signal, LabError> {
    const NAMES: &[(&str, Signal)] = &[
        ("HUP", Signal::HUP),
        ("INT", Signal::INT),
        ("QUIT", Signal::QUIT),
        ("ABRT", Signal::ABORT),
        ("KILL", Signal::KILL),
        ("USR1", Signal::USR1),
        ("USR2", Signal::USR2),
        ("TERM", Signal::TERM),
        ("CONT", Signal::CONT),
        ("STOP", Signal::STOP),
    ];
    let wanted = text.trim().to_ascii_uppercase();
    let bare = wanted.strip_prefix("SIG").unwrap_or(&wanted);
    let named = NAMES.iter().find(|(name, _)| *name == bare).map(|(_, signal)| *signal);
    named
        .or_else(|| bare.parse().ok().and_then(Signal::from_named_raw))
        .ok_or_else(|| LabError::Signal(text.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn signals_by_name_and_number() {
        for text in ["9", "KILL", "SIGKILL", "sigkill"] {
            assert_eq!(parse_signal(text).expect("a signal"), Signal::KILL, "{text}");
        }
        for text in ["", "0", "99", "SIGNONE", "-9"] {
            assert!(parse_signal(text).is_err(), "{text}");
        }
    }
}
