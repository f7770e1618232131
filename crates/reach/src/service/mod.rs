//! Where a member lives: what starts its server, stops it, and keeps it from starting. Each change is verified.
//!
//! A kind of service is a file that implements [`Manager`] and [`Declared`], and a line of [`ServiceManager`]. CONTRIBUTING.md
//! lists what else it needs.

mod commands;
mod container;
mod history;
mod manager;
mod static_pod;
mod systemd;

pub use commands::CommandLines;
pub use commands::{ProcessVariable, detached_argv, find_detached_process, find_detached_process_with};
pub use container::MemberContainer;
pub use history::run_script;
pub use history::{LogSource, LogTail, ServiceHistory, read_log_file};
pub use manager::{Declared, Launch, Manager, ServiceNeed, ServiceVerb};
pub use static_pod::{
    ApiServerState, EncryptionConfig, EncryptionConfigError, MANIFESTS_DIR, Manifest, ask_api_server,
    end_back_off, find_etcd_client_certificate, moved_manifest_path, read_encryption_config,
};
pub use systemd::{BOOT_LIBRARY, HOLD_LIBRARY, Unit};

use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::diagnostic;
use crate::error::ErrorChain;
use crate::facts::{BootSetting, BootStart};
use crate::host::trusted::{self, ServerData, ServerProcesses};
use crate::host::{Host, HostError, Process, ProcessId};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::time::Duration;

/// Time between two checks while waiting.
const POLL: Duration = Duration::from_millis(200);

/// The kernel frees some GiB of memory in this time.
const EXIT_TIME: Duration = Duration::from_secs(5);

manager::service_kinds! {
    /// A systemd unit.
    Systemd(Unit),
    /// A static pod's manifest, moved out and in.
    StaticPod(Manifest),
    /// Command lines for `sh -c`.
    Commands(CommandLines),
    /// A pod or a container.
    Container(MemberContainer),
}

impl ServiceManager {
    pub fn systemd(unit: impl Into<String>) -> ServiceManager {
        ServiceManager::Systemd(Unit(unit.into()))
    }

    pub fn static_pod(manifest: impl Into<std::path::PathBuf>) -> ServiceManager {
        ServiceManager::StaticPod(Manifest(manifest.into()))
    }
}

/// A service on its host.
#[derive(Clone, Copy)]
pub struct Service<'a> {
    host: &'a dyn Host,
    manager: &'a dyn Manager,
    processes: Option<&'a ProcessMatcher>,
}

/// Recognises the processes of a service. The state in the service manager does not prove that no process is running.
pub struct ProcessMatcher {
    /// Prefixes of the environment variables that `belongs` reads.
    pub prefixes: Vec<String>,
    /// Whether a process looks like one of the service.
    pub belongs: Box<dyn Fn(&Process) -> bool + Send + Sync>,
    /// Any user can start a process that looks like the service, but not one that owns and locks its data.
    pub data: ServerData,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RunStatus {
    /// For systemd, this includes a unit that is starting.
    Running,
    /// It has no process, but its service manager starts one, now or after a pause.
    Starting,
    Stopped,
    /// Holds the reason why the status is unknown.
    Unknown(String),
}

/// State of a service before a recovery disabled it. It is stored in the journal, so that an undo can restore it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ServiceState {
    /// State of the unit file in systemd, for example `enabled`, `linked`, `static`.
    Unit(String),
    /// The unit was already disabled by an earlier run of quorate that was not completed.
    Held,
    /// The manifest of a static pod.
    Manifest {
        /// False if it had been moved away.
        in_place: bool,
    },
    /// The manifest of a static pod is in place, but no kubelet is running.
    WithoutKubelet,
    /// A service with commands has no such state, nor has a container.
    Commands,
}

impl ServiceState {
    /// Why the service could not be started again after a stop, as a phrase; `None` if it could.
    pub fn prevents_start(&self) -> Option<&'static str> {
        match self {
            ServiceState::Unit(word) if word.starts_with("masked") => Some("is masked"),
            ServiceState::Unit(word) if word == "transient" => {
                Some("is transient: it ceases to exist when it is stopped")
            }
            ServiceState::WithoutKubelet => Some("needs the kubelet, which is stopped"),
            _ => None,
        }
    }

    /// Whether quorate had already disabled the service.
    pub fn is_held(&self) -> bool {
        matches!(self, ServiceState::Held | ServiceState::Manifest { in_place: false })
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum HoldResult {
    /// Nothing on its host can start it.
    Firmly,
    /// Something on its host may start it; why.
    Loosely(String),
}

#[derive(Debug, thiserror::Error)]
pub enum ServiceError {
    #[error(transparent)]
    Host(#[from] HostError),
    #[error("{service} has not stopped after {}: {status}", humantime::format_duration(*after))]
    StillRunning { service: String, status: RunStatus, after: Duration },
    #[error("{service} did not start: {reason}")]
    NotStarted {
        service: String,
        #[source]
        reason: ErrorChain,
    },
    #[error("cannot verify that {service} has stopped: {reason}")]
    Unproven {
        service: String,
        #[source]
        reason: ErrorChain,
    },
    #[error("{service} does not exist: {reason}")]
    Missing { service: String, reason: String },
    #[error("{service} does not start this server: {reason}")]
    OtherServer { service: String, reason: String },
    #[error("{service} is not the only one that starts this server: {reason}")]
    SecondManifest { service: String, reason: String },
    #[error("cannot read or change whether {service} starts after a reboot: {reason}")]
    Boot {
        service: String,
        #[source]
        reason: ErrorChain,
    },
}

impl<'a> Service<'a> {
    /// Without a process matcher, only the service manager is asked, and a stop of a static pod cannot be verified.
    pub fn new(
        host: &'a dyn Host,
        declared: &'a ServiceManager,
        processes: Option<&'a ProcessMatcher>,
    ) -> Service<'a> {
        // The processes of a container are not visible from its volumes.
        Service { host, manager: declared.kind(), processes: processes.filter(|_| host.volumes().is_none()) }
    }

    /// A running process counts more than the state in the service manager.
    pub async fn status(&self, deadline: Deadline) -> Result<RunStatus, ServiceError> {
        self.judge_status(self.find_processes(deadline).await?.as_ref(), deadline).await
    }

    /// [`Service::status`] for a caller that has already searched for the processes. `None` if they would not be recognised.
    pub async fn judge_status(
        &self,
        found: Option<&ServerProcesses>,
        deadline: Deadline,
    ) -> Result<RunStatus, ServiceError> {
        if found.is_some_and(|found| found.running().next().is_some()) {
            return Ok(RunStatus::Running);
        }
        let no_process = found.is_some();
        let status = self.manager.status(self, no_process, deadline).await?;
        Ok(match found.and_then(|found| found.doubtful.clone()) {
            Some(why) if status != RunStatus::Running => RunStatus::Unknown(why),
            _ => status,
        })
    }

    /// Whether its service manager runs it. A server that something else has started does not count for a unit.
    pub async fn managed_status(&self, deadline: Deadline) -> Result<RunStatus, ServiceError> {
        self.manager.managed_status(self, deadline).await
    }

    /// The service's running processes; `None` without a process matcher.
    pub async fn process_ids(&self, deadline: Deadline) -> Result<Option<Vec<ProcessId>>, ServiceError> {
        let found = self.find_processes(deadline).await?;
        Ok(found.map(|found| found.running().map(|process| process.id).collect()))
    }

    /// Its running processes with details, and how certain each is; `None` without a process matcher.
    pub async fn find_processes(&self, deadline: Deadline) -> Result<Option<ServerProcesses>, ServiceError> {
        let Some(matcher) = self.processes else { return Ok(None) };
        let prefixes: Vec<&str> = matcher.prefixes.iter().map(String::as_str).collect();
        let mut candidates = self.host.list_processes(&prefixes, deadline).await?;
        candidates.retain(|process| (matcher.belongs)(process));
        Ok(Some(trusted::identify_server_processes(self.host, candidates, &matcher.data, deadline).await?))
    }

    /// Starts it and waits until the service manager reports that it is starting or running, but not until it is ready: with
    /// `Type=notify` that can last until the cluster has a quorum.
    pub async fn start(&self, consent: &Consent, deadline: Deadline) -> Result<(), ServiceError> {
        self.manager.start(self, consent, deadline).await
    }

    /// Like [`Service::start`], but it does not start after the next boot of its host, until it is released.
    pub async fn start_until_reboot(
        &self,
        consent: &Consent,
        deadline: Deadline,
    ) -> Result<(), ServiceError> {
        self.manager.start_until_reboot(self, consent, deadline).await
    }

    /// Stops it and waits until it has stopped: by its service manager and, with a process matcher, by its processes.
    pub async fn stop(&self, consent: &Consent, deadline: Deadline) -> Result<(), ServiceError> {
        self.manager.stop(self, consent, deadline).await?;
        self.wait_until_stopped(deadline).await?;
        self.wait_until_unlocked(deadline).await;
        Ok(())
    }

    /// The state that [`Service::enable`] restores. Read and store it before [`Service::disable`].
    pub async fn read_state(&self, deadline: Deadline) -> Result<ServiceState, ServiceError> {
        self.manager.read_state(self, deadline).await
    }

    /// Stops it and prevents it from starting: a unit gets a drop-in with a condition that fails, a manifest is moved away.
    /// Can be repeated.
    pub async fn disable(&self, consent: &Consent, deadline: Deadline) -> Result<HoldResult, ServiceError> {
        let held = self.manager.hold(self, consent, deadline).await?;
        self.stop(consent, deadline).await?;
        Ok(held)
    }

    /// Undoes [`Service::disable`], unless the service was already disabled `before`. Does not start a unit, but the kubelet
    /// starts a pod whose manifest is back.
    pub async fn enable(
        &self,
        consent: &Consent,
        before: &ServiceState,
        deadline: Deadline,
    ) -> Result<(), ServiceError> {
        if before.is_held() {
            return Ok(());
        }
        self.allow_start(consent, deadline).await
    }

    /// Undoes [`Service::disable`] of any run of quorate.
    pub async fn allow_start(&self, consent: &Consent, deadline: Deadline) -> Result<(), ServiceError> {
        self.manager.release(self, consent, deadline).await
    }

    pub async fn read_boot(&self, deadline: Deadline) -> Result<BootStart, ServiceError> {
        self.manager.read_boot(self, deadline).await
    }

    /// Sets whether it starts after a reboot of its host.
    pub async fn set_boot(
        &self,
        consent: &Consent,
        setting: &BootSetting,
        deadline: Deadline,
    ) -> Result<(), ServiceError> {
        self.manager.set_boot(self, consent, setting, deadline).await
    }

    /// After [`Service::disable`]: keeps the server of a removed member down for good.
    pub async fn retire(&self, consent: &Consent, deadline: Deadline) -> Result<(), ServiceError> {
        self.manager.retire(self, consent, deadline).await
    }

    /// A start or stop that is still in progress, as a phrase. It continues when the process that requested it has exited.
    pub async fn pending_command(&self, deadline: Deadline) -> Result<Option<String>, ServiceError> {
        self.manager.pending_command(self, deadline).await
    }

    async fn wait_until_stopped(&self, deadline: Deadline) -> Result<(), ServiceError> {
        let mut last = RunStatus::Unknown("its state could not be read".into());
        let _wait =
            diagnostic::Wait::begin(format!("the server on {} has not stopped yet", self.host.name()));
        loop {
            match self.status(deadline).await {
                Ok(RunStatus::Stopped) => return Ok(()),
                Ok(status) => last = status,
                // The previous status says more than this timeout.
                Err(ServiceError::Host(HostError::TimedOut { .. })) => {}
                Err(error) => return Err(error),
            }
            if deadline.remaining() <= POLL {
                let after = Duration::from_secs((deadline.elapsed_ms() / 1000.0).ceil() as u64);
                return Err(ServiceError::StillRunning { service: self.to_string(), status: last, after });
            }
            diagnostic::pause(deadline.poll_interval(POLL / 4).min(POLL)).await;
        }
    }

    /// A process that exits loses its command line first, and its locks only after its memory. A lock that stays is that of another
    /// process: the steps that need the data refuse it.
    async fn wait_until_unlocked(&self, deadline: Deadline) {
        let patience = deadline.limited_to(EXIT_TIME);
        for database in self.processes.iter().flat_map(|matcher| &matcher.data.databases) {
            while matches!(self.host.is_locked(database, deadline).await, Ok(true))
                && !patience.remaining().is_zero()
            {
                diagnostic::pause(POLL).await;
            }
        }
    }

    fn not_started_error(&self, reason: impl Into<ErrorChain>) -> ServiceError {
        ServiceError::NotStarted { service: self.to_string(), reason: reason.into() }
    }

    fn boot_error(&self, reason: impl Into<ErrorChain>) -> ServiceError {
        ServiceError::Boot { service: self.to_string(), reason: reason.into() }
    }

    fn missing_error(&self, reason: impl fmt::Display) -> ServiceError {
        ServiceError::Missing { service: self.to_string(), reason: reason.to_string() }
    }
}

impl fmt::Display for Service<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} on {}", self.manager.describe(), self.host.name())
    }
}

impl fmt::Display for RunStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            RunStatus::Running => f.write_str("it is running"),
            RunStatus::Starting => f.write_str("it is starting"),
            RunStatus::Stopped => f.write_str("it is not running"),
            RunStatus::Unknown(why) => write!(f, "its state is unknown ({why})"),
        }
    }
}

fn to_argv(words: &[&str]) -> Vec<std::ffi::OsString> {
    words.iter().map(Into::into).collect()
}

fn to_words(words: &[&str]) -> Vec<String> {
    words.iter().map(|word| (*word).to_owned()).collect()
}
