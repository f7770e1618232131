//! The volumes of a pod or a container as a host. A helper works on them: a small program (`helper.c`) in a container of the
//! member's own image, as the member's user. So they are reached while the member is stopped, and without a shell.

mod child;
mod files;
mod programs;
mod session;
#[cfg(test)]
mod tests;

pub use child::ChildStream;

use super::{HOST_TIMEOUT, HostError, HostOperation};
use crate::advice::Advice;
use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::error::{ErrorChain, ErrorContext};
use crate::facts::{BootSetting, BootStart};
use async_trait::async_trait;
use serde::{Deserialize, Serialize};
use session::{Call, Reply, Request, Session, Sink};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io::ErrorKind;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// By the name that Kubernetes and container images give the architecture. `scripts/build-helpers` compiles them.
pub const HELPER_PROGRAMS: [(&str, &[u8]); 2] =
    [("amd64", include_bytes!("helper-amd64")), ("arm64", include_bytes!("helper-arm64"))];

/// It marks the pods and containers of helpers.
pub const HELPER_LABEL: &str = "quorate.recovery/helper";

/// The security context of the process that reads it.
pub const CONTEXT_FILE: &str = "/proc/self/attr/current";

/// A volume may have to be attached to a node first.
const OPEN_TIMEOUT: Duration = Duration::from_secs(180);

/// A session that was not used for so long is tried first: proxies end idle connections.
const TRUSTED_FOR: Duration = Duration::from_secs(5);

#[derive(Debug, Clone, Copy)]
pub enum HoldEnd<'a> {
    RolledBack,
    /// The run is over, but stopped pods stay stopped until the next run ends.
    GateStays,
    /// All volumes have the data of this cluster now.
    Filled {
        cluster_id: Option<&'a str>,
    },
}

/// What a recovery needs of the platform that runs the containers of one cluster. Errors are phrases.
#[async_trait]
pub trait ContainerRuntime: Debug + Send + Sync {
    /// The URL of the API server or the engine.
    fn place(&self) -> String;

    /// What would stop a recovery halfway. Otherwise what a hold has to restore, for [`ContainerHold::before`].
    async fn check_hold(&self, deadline: Deadline) -> Result<HoldCheck, ErrorChain>;

    /// From now on, a container that is stopped stays so. None is stopped yet. Can be repeated.
    async fn hold(&self, _: &Consent, hold: &ContainerHold, deadline: Deadline) -> Result<(), ErrorChain>;

    /// Holds them again if something has ended the hold, and then returns true. Only Kubernetes has controllers that do so.
    async fn renew_hold(&self, _: &Consent, _: &ContainerHold, _: Deadline) -> Result<bool, ErrorChain> {
        Ok(false)
    }

    /// `None` if the platform has no place for a text: the volumes are used then.
    fn journal_note(self: Arc<Self>) -> Option<Arc<dyn JournalNote>> {
        None
    }

    /// Puts the settings back, and lets the containers run that ran before. Can be repeated.
    async fn release(
        &self,
        _: &Consent,
        hold: &ContainerHold,
        end: HoldEnd<'_>,
        deadline: Deadline,
    ) -> Result<(), ErrorChain>;

    /// The state that the platform reports now. It is never inferred from a failed connection.
    async fn read_state(&self, container: &str, deadline: Deadline) -> Result<ContainerState, ErrorChain>;

    /// Works only during a hold. It may return before the container has stopped.
    async fn stop(&self, _: &Consent, container: &str, deadline: Deadline) -> Result<(), ErrorChain>;

    async fn start(&self, _: &Consent, container: &str, deadline: Deadline) -> Result<(), ErrorChain>;

    /// Whether the container starts after a reboot of its host. Kubernetes has no setting for that.
    async fn read_boot(&self, _container: &str, _: Deadline) -> Result<BootStart, BootPolicyError> {
        Ok(BootStart::Hidden)
    }

    async fn set_boot(
        &self,
        _: &Consent,
        _container: &str,
        _: &BootSetting,
        _: Deadline,
    ) -> Result<(), BootPolicyError> {
        Err(BootPolicyError::NoPolicy)
    }

    /// What a person would type to stop it, and to start it.
    fn name_commands(&self, container: &str) -> [Vec<String>; 2];

    /// A helper that serves, with the volumes of the container at the same paths.
    async fn open_helper(
        &self,
        container: &str,
        deadline: Deadline,
    ) -> Result<Box<dyn HelperStream>, ErrorChain>;

    /// Removes what is left of this process's helpers, and of helpers that have ended.
    async fn remove_helpers(&self, deadline: Deadline);
}

#[derive(Debug, thiserror::Error)]
pub enum BootPolicyError {
    #[error("its platform has no restart policy that quorate can set")]
    NoPolicy,
    #[error("the container {0} is gone")]
    Gone(String),
    #[error("{output}")]
    Engine { output: String },
}

/// One text that the platform keeps with a cluster. Errors are phrases.
#[async_trait]
pub trait JournalNote: Send + Sync {
    async fn read_note(&self, deadline: Deadline) -> Result<Option<String>, ErrorChain>;

    /// False if the note is not `expected`, or has to be read again. `None` stands for no note.
    async fn swap_note(
        &self,
        _: &Consent,
        expected: Option<&str>,
        new: Option<&str>,
        deadline: Deadline,
    ) -> Result<bool, ErrorChain>;

    /// The id of the run that holds the containers.
    async fn find_holding_run(&self, deadline: Deadline) -> Result<Option<String>, ErrorChain>;
}

/// The standard input and output of a helper.
#[async_trait]
pub trait HelperStream: Send {
    async fn send(&mut self, bytes: &[u8]) -> Result<(), ErrorChain>;

    /// Returns at least one byte.
    async fn receive(&mut self) -> Result<Vec<u8>, ErrorChain>;

    /// Whether its helper is being removed: it may still answer, for volumes that are not the member's any more.
    fn is_outdated(&self) -> bool {
        false
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ContainerState {
    Running,
    /// It starts, ends, or will be started.
    Changing,
    /// The container is stopped, and its platform does not start it.
    Stopped,
}

#[derive(Debug, Default)]
pub struct HoldCheck {
    pub before: String,
    pub obstacles: Vec<HoldObstacle>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HoldObstacle {
    pub kind: ObstacleKind,
    /// The reason, as a phrase.
    pub why: String,
    /// What to do instead, in whole sentences.
    pub instead: Advice,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ObstacleKind {
    OtherRun,
    /// Something else changes the settings, and is not paused.
    Owner,
    /// Something else changes the settings, and it cannot be seen whether that is paused.
    UnseenOwner,
    Other,
}

/// The hold of one run on the pods or containers of a cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ContainerHold {
    /// The URL of the API server or the engine.
    pub place: String,
    /// Id of the run.
    pub run: String,
    /// Name of the machine where the run was begun.
    pub machine: String,
    /// Directory of its journal there.
    pub journal: PathBuf,
    /// The settings that it changes, as they were: JSON of the platform.
    pub before: String,
}

/// The hosts of one cluster. A plan and its run use the same helpers.
#[derive(Debug)]
pub struct VolumeHosts {
    pub runtime: Arc<dyn ContainerRuntime>,
    hosts: Mutex<BTreeMap<String, VolumeHost>>,
}

impl VolumeHosts {
    pub fn new(runtime: Arc<dyn ContainerRuntime>) -> VolumeHosts {
        VolumeHosts { runtime, hosts: Mutex::default() }
    }

    /// Opening a host starts nothing.
    pub fn open(&self, container: &str) -> VolumeHost {
        let mut hosts = self.hosts.lock().unwrap_or_else(PoisonError::into_inner);
        let new = || VolumeHost {
            container: container.to_owned(),
            runtime: self.runtime.clone(),
            session: Arc::default(),
        };
        hosts.entry(container.to_owned()).or_insert_with(new).clone()
    }

    /// Helpers that this does not reach end by themselves.
    pub async fn close(&self, deadline: Deadline) {
        let hosts = std::mem::take(&mut *self.hosts.lock().unwrap_or_else(PoisonError::into_inner));
        if !hosts.is_empty() {
            drop(hosts);
            self.runtime.remove_helpers(deadline).await;
        }
    }
}

#[derive(Clone)]
pub struct VolumeHost {
    container: String,
    pub runtime: Arc<dyn ContainerRuntime>,
    /// The session, and the time until which it is assumed to work.
    session: Arc<tokio::sync::Mutex<Option<(Session, Deadline)>>>,
}

impl Debug for VolumeHost {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("VolumeHost").field(&self.container).finish()
    }
}

impl<'a> Request<'a> {
    /// Names in a directory, or the end of a log.
    const REPLY_BYTES: u64 = 16 << 20;

    fn new(call: Call, words: Vec<&'a [u8]>) -> Request<'a> {
        Request { call, numbers: [0; 2], words, input: None, sink: Sink::Memory(Self::REPLY_BYTES) }
    }

    fn with_numbers(self, first: u64, second: u64) -> Request<'a> {
        Request { numbers: [first, second], ..self }
    }
}

impl VolumeHost {
    /// The time that a helper takes to start does not count. A request that is given up ends its session.
    async fn send(
        &self,
        operation: &HostOperation,
        request: Request<'_>,
        deadline: Deadline,
    ) -> Result<Reply, HostError> {
        let unreachable =
            |reason| HostError::Unreachable { host: format!("the volume of {}", self.container), reason };
        if request.words.iter().any(|word| word.contains(&0)) {
            return Err(operation.clone().refused_error("an argument contains a NUL byte"));
        }
        let activity = operation.begin();
        let mut place = self.session.lock().await;
        let mut session = match keep_working(place.take()).await {
            Some(session) => session,
            None => self.begin_session().await.map_err(unreachable)?,
        };
        let after = deadline.remaining().max(HOST_TIMEOUT);
        let reply = Deadline::after(after).run(session.exchange(request)).await;
        let reply = reply.ok_or_else(|| HostError::TimedOut { operation: operation.clone(), after })?;
        let reply = reply.map_err(unreachable)?;
        *place = Some((session, Deadline::after(TRUSTED_FOR)));
        activity.end_with(reply).map_err(|error| operation.clone().error_from(error.into()))
    }

    async fn begin_session(&self) -> Result<Session, ErrorChain> {
        let deadline = Deadline::after(OPEN_TIMEOUT);
        let stream = self.runtime.open_helper(&self.container, deadline).await?;
        deadline.run(Session::begin(stream)).await.context("its helper does not answer")?
    }
}

async fn keep_working(earlier: Option<(Session, Deadline)>) -> Option<Session> {
    let (mut session, trusted) = earlier.filter(|(session, _)| !session.is_outdated())?;
    if trusted.remaining().is_zero() {
        let asked = session.exchange(Request::new(Call::User, Vec::new()));
        Deadline::after(TRUSTED_FOR).run(asked).await?.ok()?.ok()?;
    }
    Some(session)
}

/// As the kernel shows it in [`CONTEXT_FILE`]; empty if it has no security module. The error is a phrase.
pub async fn read_security_context(
    stream: Box<dyn HelperStream>,
    deadline: Deadline,
) -> Result<String, ErrorChain> {
    let request = Request::new(Call::Read, vec![CONTEXT_FILE.as_bytes()]).with_numbers(0, 4096);
    let asked = deadline.run(async { Session::begin(stream).await?.exchange(request).await }).await;
    match asked.context("its helper does not answer")?? {
        Ok(reply) => Ok(String::from_utf8_lossy(&reply.bytes).into_owned()),
        Err(error) if matches!(error.kind(), ErrorKind::InvalidInput | ErrorKind::NotFound) => {
            Ok(String::new())
        }
        Err(error) => Err(ErrorChain::from(error).context(format!("its helper cannot read {CONTEXT_FILE}"))),
    }
}

/// The error is a phrase.
pub fn find_helper_program(architecture: &str) -> Result<&'static [u8], ErrorChain> {
    let found = HELPER_PROGRAMS.into_iter().find(|(name, _)| *name == architecture);
    found.map(|(_, program)| program).with_context(|| {
        let known = HELPER_PROGRAMS.map(|(name, _)| name).join(" and ");
        format!("quorate has no helper for the architecture {architecture:?}, only for {known}")
    })
}

/// A name for a helper, or for a file that is not finished.
pub fn make_random_name() -> Result<String, ErrorChain> {
    Ok(format!("quorate-{}", crate::trust::random_hex::<5>()?))
}
