//! Replicas of a job under `quorate elect run`. Each has its own member of the cluster, as on a machine of its own, and a connection
//! that can be interrupted.

use super::context::DrillContext;
use super::proxy::Proxy;
use crate::error::{ErrorChain, format_err};
use crate::host::descendants::{kill_descendants, list_descendants};
use crate::lab::state::LabMember;
use crate::private;
use crate::trust;
use rustix::process::{Pid, Signal, kill_process};
use std::fs::File;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Stdio};

/// Name of the election.
const JOB: &str = "job";

/// Between TERM and KILL.
const GRACE: &str = "500ms";

pub(super) struct Replica {
    pub(super) name: String,
    pub(super) proxy: Proxy,
    argv: Vec<String>,
    /// The file with the messages of the replica and of its job.
    log: PathBuf,
    process: Child,
}

impl Replica {
    /// `dir`: for its config file.
    pub(super) fn start(
        drill: &DrillContext<'_>,
        number: usize,
        member: &LabMember,
        dir: &Path,
        job: &[String],
    ) -> Result<Replica, ErrorChain> {
        let name = format!("replica {number}");
        let proxy = Proxy::start(&member.endpoint)?;
        let config = dir.join(format!("replica-{number}.toml"));
        private::write_private_file(&config, config_text(drill, member, &proxy)?.as_bytes())?;
        let log = drill.evidence.dir().join(format!("replica-{number}.log"));
        private::write_private_file(&log, b"")?;
        let ttl = format!("{}s", drill.system.lock_timing().ttl.as_secs());
        let quorate = drill.request.quorate.display().to_string();
        let config = config.display().to_string();
        // If this process is killed, the replica gives the lock back and ends.
        let words = ["setpriv", "--pdeathsig", "TERM", "--", &quorate, "elect", "run", "--config", &config];
        let options = ["--ttl", &ttl, "--grace", GRACE, JOB, "--"];
        let mut argv: Vec<String> = words.into_iter().chain(options).map(str::to_owned).collect();
        argv.extend(job.iter().cloned());
        let process = spawn(&argv, &log)?;
        Ok(Replica { name, proxy, argv, log, process })
    }

    /// The process of quorate. The one that guards the job is its child, and the job is below that.
    pub(super) fn pid(&self) -> u32 {
        self.process.id()
    }

    pub(super) fn read_log(&self) -> Result<String, ErrorChain> {
        Ok(String::from_utf8_lossy(&trust::read_record(&self.log)?).into_owned())
    }

    /// Starts it again if it has ended, as a service manager does.
    pub(super) fn restart_if_ended(&mut self) -> Result<(), ErrorChain> {
        if self.process.try_wait()?.is_some() {
            self.process = spawn(&self.argv, &self.log)?;
        }
        Ok(())
    }

    pub(super) fn kill(&mut self) -> Result<(), ErrorChain> {
        self.process.kill()?;
        self.process.wait()?;
        Ok(())
    }
}

impl Drop for Replica {
    fn drop(&mut self) {
        if let Ok(None) = self.process.try_wait() {
            // It must not start another job.
            let _ = kill_process(Pid::from_child(&self.process), Signal::STOP);
            kill_descendants(self.pid());
            let _ = self.process.kill();
            let _ = self.process.wait();
        }
    }
}

/// In a process group of its own: Ctrl-C is for the drill.
fn spawn(argv: &[String], log: &Path) -> Result<Child, ErrorChain> {
    let log = File::options().append(true).open(log)?;
    let mut command = trust::command(&argv[0]);
    command.args(&argv[1..]).stdin(Stdio::null()).stdout(Stdio::null()).stderr(log).process_group(0);
    Ok(command.spawn()?)
}

/// The lab's config file, with this connection instead of the endpoints of all members.
fn config_text(drill: &DrillContext<'_>, member: &LabMember, proxy: &Proxy) -> Result<String, ErrorChain> {
    let lab = drill.read_lab()?;
    let mut config: toml::Table = trust::read_text(&lab.config)?.parse()?;
    let cluster = config.get_mut("clusters").and_then(|clusters| clusters.get_mut(&lab.name));
    let Some(toml::Value::Table(cluster)) = cluster else {
        return Err(format_err!("{} has no cluster", lab.config.display()));
    };
    let scheme = member.endpoint.split_once("://").map_or("http", |(scheme, _)| scheme);
    let endpoint = format!("{scheme}://127.0.0.1:{}", proxy.port);
    cluster.insert("endpoints".into(), vec![endpoint].into());
    cluster.remove("members");
    Ok(config.to_string())
}

pub(super) fn signal_all(processes: &[u32], signal: Signal) {
    for pid in processes {
        if let Some(pid) = i32::try_from(*pid).ok().and_then(Pid::from_raw) {
            let _ = kill_process(pid, signal);
        }
    }
}

/// The children of a process come first, then theirs.
pub(super) fn list_pids_below(pid: u32) -> Vec<u32> {
    list_descendants(pid).into_iter().map(|process| process.pid).collect()
}
