//! A pod or a container. Only its platform proves that it is stopped. It is held with all others of its cluster
//! ([`crate::host::volumes::ContainerRuntime::hold`]).

use super::{
    Declared, HoldResult, Launch, Manager, POLL, RunStatus, Service, ServiceError, ServiceHistory,
    ServiceState, ServiceVerb,
};
use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::diagnostic;
use crate::error::{ErrorChain, format_err};
use crate::facts::{BootSetting, BootStart};
use crate::host::Host;
use crate::host::cgroup::ProcessOrigin;
use crate::host::trusted::ServerData;
use crate::host::volumes::{ContainerRuntime, ContainerState};
use async_trait::async_trait;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The pod or the container of a member.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct MemberContainer {
    /// Its name.
    pub name: String,
    /// What a person would type to stop it. It is never run.
    pub stop: Vec<String>,
    /// The same to start it.
    pub start: Vec<String>,
}

/// It follows from the target, and has no keys in the config file.
impl Declared for MemberContainer {
    const KEYS: &[(&str, &str)] = &[];

    fn from_values(_: impl Fn(&str) -> String) -> Self {
        MemberContainer { name: String::new(), stop: Vec::new(), start: Vec::new() }
    }

    fn values(&self) -> Vec<String> {
        Vec::new()
    }

    fn from_keys(_: &[(&str, &str)]) -> Option<Self> {
        None
    }
}

fn find_runtime<'a>(service: &Service<'a>) -> Result<&'a dyn ContainerRuntime, ServiceError> {
    let volumes = service.host.volumes().ok_or_else(|| service.missing_error("its host is no container"))?;
    Ok(volumes.runtime.as_ref())
}

#[async_trait]
impl Manager for MemberContainer {
    fn describe(&self) -> String {
        "the container".to_owned()
    }

    fn describe_with(&self, _: &std::path::Path) -> String {
        self.name.clone()
    }

    async fn status(
        &self,
        service: &Service<'_>,
        _: bool,
        deadline: Deadline,
    ) -> Result<RunStatus, ServiceError> {
        Ok(match find_runtime(service)?.read_state(&self.name, deadline).await {
            Ok(ContainerState::Running) => RunStatus::Running,
            Ok(ContainerState::Changing) => RunStatus::Starting,
            Ok(ContainerState::Stopped) => RunStatus::Stopped,
            Err(why) => RunStatus::Unknown(why.to_string()),
        })
    }

    async fn read_state(&self, _: &Service<'_>, _: Deadline) -> Result<ServiceState, ServiceError> {
        Ok(ServiceState::Commands)
    }

    async fn start(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        deadline: Deadline,
    ) -> Result<(), ServiceError> {
        let started = find_runtime(service)?.start(consent, &self.name, deadline).await;
        started.map_err(|why| service.not_started_error(why))
    }

    /// A pod that was created just before the hold may follow the one that is deleted.
    async fn stop(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        deadline: Deadline,
    ) -> Result<(), ServiceError> {
        let runtime = find_runtime(service)?;
        let unproven = |reason| ServiceError::Unproven { service: service.to_string(), reason };
        loop {
            runtime.stop(consent, &self.name, deadline).await.map_err(unproven)?;
            let state = runtime.read_state(&self.name, deadline).await.map_err(unproven)?;
            if state == ContainerState::Stopped || deadline.remaining() <= POLL * 5 {
                return Ok(());
            }
            diagnostic::pause(deadline.poll_interval(POLL / 2)).await;
        }
    }

    async fn hold(&self, _: &Service<'_>, _: &Consent, _: Deadline) -> Result<HoldResult, ServiceError> {
        Ok(HoldResult::Firmly)
    }

    async fn release(&self, _: &Service<'_>, _: &Consent, _: Deadline) -> Result<(), ServiceError> {
        Ok(())
    }

    async fn read_boot(&self, service: &Service<'_>, deadline: Deadline) -> Result<BootStart, ServiceError> {
        find_runtime(service)?
            .read_boot(&self.name, deadline)
            .await
            .map_err(|error| service.boot_error(error))
    }

    async fn set_boot(
        &self,
        service: &Service<'_>,
        consent: &Consent,
        setting: &BootSetting,
        deadline: Deadline,
    ) -> Result<(), ServiceError> {
        let changed = find_runtime(service)?.set_boot(consent, &self.name, setting, deadline).await;
        changed.map_err(|error| service.boot_error(error))
    }

    async fn pending_command(&self, _: &Service<'_>, _: Deadline) -> Result<Option<String>, ServiceError> {
        Ok(None)
    }

    async fn read_launch(&self, _: &dyn Host, _: Deadline) -> Result<Launch, ErrorChain> {
        Err(format_err!("its platform has its command"))
    }

    async fn read_history(&self, _: &dyn Host, _: Deadline) -> Result<ServiceHistory, ErrorChain> {
        Err(format_err!("its platform has its log"))
    }

    async fn has_started(&self, _: &ProcessOrigin, _: &dyn Host, _: Deadline) -> Option<bool> {
        None
    }

    fn start_delay(&self) -> (Duration, Duration) {
        (Duration::from_secs(3), Duration::from_secs(120))
    }

    fn commands(&self, verb: ServiceVerb, _: &ServerData) -> Vec<Vec<String>> {
        match verb {
            ServiceVerb::Stop => vec![self.stop.clone()],
            ServiceVerb::Start => vec![self.start.clone()],
            ServiceVerb::Release | ServiceVerb::Status => Vec::new(),
        }
    }
}
