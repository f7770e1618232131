//! Where a member's server runs: a machine or a container. Both run scripts that only read.

use super::Measurement;
use crate::error::{ErrorChain, ErrorContext, format_err};
use crate::facts::{Member, ServiceRuns};
use crate::host::{CommandOutput, Host, Hosts};
use crate::service::LogSource;
use crate::site::machine::{find_declaration, locate_server};
use crate::target::{ContainerLimits, Platform, Target};
use crate::transport::Deadline;
use crate::trust;
use std::ffi::OsString;
use std::fs::File;
use std::io::Seek;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

const NO_MACHINE: &str =
    "its machine is not known: run quorate there, or set `host` of the member in the config file";
const EMPTY_LOG: &str = "its container has no output: the server may log to a file";
/// The tables of a machine with a million sockets.
const MAX_TEXT_BYTES: u64 = 256 << 20;

pub(super) enum Place {
    Machine(Rc<dyn Host>),
    Container(Arc<dyn Platform>, String),
}

pub(super) struct Server {
    pub(super) place: Place,
    /// The process id, if the server runs directly on a machine. In a container, the process is found by the name of its program.
    pub(super) pid: Option<u32>,
    pub(super) service: Option<ServiceRuns>,
    /// The source of the log, and the command that shows it.
    pub(super) log: Result<(LogSource, String), ErrorChain>,
    pub(super) data_dir: Option<PathBuf>,
    /// The directory of the transaction log, if that is elsewhere.
    pub(super) log_dir: Option<PathBuf>,
    pub(super) limits: ContainerLimits,
}

pub(super) async fn find_server(
    target: &Target,
    member: &Member,
    hosts: &Hosts,
    run: &Measurement<'_>,
) -> Result<Server, ErrorChain> {
    let deadline = Deadline::after(run.search_time);
    let search = async {
        match &target.containers {
            Some(containers) => find_in_container(&containers.platform, member, run, deadline).await,
            None => find_on_machine(target, member, hosts, deadline).await,
        }
    };
    deadline.run(search).await.unwrap_or_else(|| Err(format_err!("its machine did not answer in time")))
}

async fn find_on_machine(
    target: &Target,
    member: &Member,
    hosts: &Hosts,
    deadline: Deadline,
) -> Result<Server, ErrorChain> {
    let declared = find_declaration(target, member).context(NO_MACHINE)?;
    let at = declared.host.as_ref().context(NO_MACHINE)?;
    let host = hosts.open(at)?;
    let found = locate_server(target.backend, declared, at, host.as_ref(), deadline).await?;
    Ok(Server {
        place: Place::Machine(host),
        pid: found.pid,
        service: found.service,
        log: found.log.map(|log| (log.source, log.command)),
        data_dir: declared.data_dir.clone(),
        log_dir: declared.wal_dir.clone(),
        limits: ContainerLimits::default(),
    })
}

async fn find_in_container(
    platform: &Arc<dyn Platform>,
    member: &Member,
    run: &Measurement<'_>,
    deadline: Deadline,
) -> Result<Server, ErrorChain> {
    let workload = run.facts.common.workload.as_ref();
    let name = &workload
        .and_then(|workload| workload.find_container(member))
        .context("no container is known to be its own")?
        .name;
    let (machine, logs) = platform.look(name, deadline).await?;
    let mut dirs = platform.find_dirs(name).into_iter();
    let has_log = !logs.is_empty();
    let log = match logs.into_iter().find(|log| !log.text.is_empty()) {
        Some(log) => Ok((log.source, log.command)),
        None => Err(machine
            .log
            .reason()
            .filter(|_| !has_log)
            .map_or_else(|| ErrorChain::msg(EMPTY_LOG), |why| why.clone().into())),
    };
    Ok(Server {
        place: Place::Container(platform.clone(), name.clone()),
        pid: None,
        service: machine.service,
        log,
        data_dir: dirs.next(),
        log_dir: dirs.next(),
        limits: platform.find_limits(name),
    })
}

/// It has no name, because logs and data can have secrets.
pub(super) fn create_copy() -> Result<File, ErrorChain> {
    tempfile::tempfile().context("no temporary file")
}

impl Place {
    pub(super) fn is_here(&self) -> bool {
        matches!(self, Place::Machine(host) if host.is_local())
    }

    /// The output of a script, of any length. The error is its message.
    pub(super) async fn run(
        &self,
        script: &str,
        arguments: &[&str],
        deadline: Deadline,
    ) -> Result<File, ErrorChain> {
        let argv = [&["sh", "-c", script, "sh"], arguments].concat();
        let mut file = create_copy()?;
        let output: CommandOutput = match self {
            Place::Machine(host) => {
                let argv: Vec<OsString> = argv.iter().map(Into::into).collect();
                host.run_into(&argv, &file, deadline).await?
            }
            Place::Container(platform, name) => platform
                .run_read_only(name, &argv, Some(&file), deadline)
                .await
                .or_else(explain_missing_shell)?,
        };
        match (output.code, self) {
            (0, _) => file.rewind().map(|()| file).map_err(ErrorChain::from),
            (126 | 127, Place::Container(..)) => Err(ErrorChain::msg(NO_SHELL)),
            _ => Err(ErrorChain::msg(
                output.messages().lines().last().unwrap_or("a command failed there").to_owned(),
            )),
        }
    }

    pub(super) async fn read_text(
        &self,
        script: &str,
        arguments: &[&str],
        deadline: Deadline,
    ) -> Result<String, ErrorChain> {
        let bytes = trust::read_to_limit(self.run(script, arguments, deadline).await?, MAX_TEXT_BYTES);
        Ok(String::from_utf8_lossy(&bytes?).into_owned())
    }

    /// A regular file from `offset` on: the file itself on this machine, else a copy.
    pub(super) async fn open_file(
        &self,
        path: &Path,
        offset: u64,
        deadline: Deadline,
    ) -> Result<File, ErrorChain> {
        const COPY: &str = r#"[ -f "$1" ] && [ ! -L "$1" ] || { echo "$1 is not a regular file" >&2; exit 1; }; exec tail -c "+$2" "$1""#;
        if !self.is_here() {
            return self.run(COPY, &[&path.to_string_lossy(), &(offset + 1).to_string()], deadline).await;
        }
        let open = || -> std::io::Result<File> {
            if path.symlink_metadata()?.is_symlink() {
                return Err(std::io::Error::other("it is a link"));
            }
            let mut file = trust::open_regular(path)?;
            file.seek(std::io::SeekFrom::Start(offset))?;
            Ok(file)
        };
        open().with_context(|| path.display().to_string())
    }
}

const NO_SHELL: &str = "its image has no shell";

/// The kubelet passes on the words of the container runtime.
fn explain_missing_shell(why: ErrorChain) -> Result<CommandOutput, ErrorChain> {
    Err(if why.to_string().contains("executable file not found") { ErrorChain::msg(NO_SHELL) } else { why })
}
