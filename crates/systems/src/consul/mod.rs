//! Consul: its client, its servers on machines and in containers, its locks and its labs.

pub mod client;
mod contained;
pub(crate) mod discovery;
pub mod lab;
mod lock;
mod validator;

use crate::backend::{Backend, OpenError};
use crate::discovery::contained::{ContainedServer, ContainerSpec, ServerLogin, ServerReader};
use crate::discovery::launched::LaunchedServer;
use crate::discovery::{Discovery, InstalledServer, SettingsError};
use crate::error::ErrorChain;
use crate::host::Host;
use crate::host::launch::LaunchCommand;
use crate::lab::member::LabServer;
use crate::lock::LockService;
use crate::system::System;
use crate::target::Target;
use crate::transport::Deadline;
use async_trait::async_trait;
use std::path::Path;

pub(crate) struct ConsulSystem;

impl System for ConsulSystem {
    fn open(&self, target: &Target) -> Result<Box<dyn Backend>, OpenError> {
        Ok(Box::new(client::Consul::open(target.clone())?))
    }

    fn open_locks(&self, target: &Target) -> Result<Box<dyn LockService>, OpenError> {
        Ok(Box::new(lock::ConsulLocks::open(target)?))
    }

    fn discovery(&self) -> &dyn Discovery {
        self
    }

    fn lab(&self) -> &dyn LabServer {
        &lab::ConsulServer
    }
}

#[async_trait(?Send)]
impl Discovery for ConsulSystem {
    fn is_server(&self, command: &LaunchCommand) -> bool {
        discovery::is_server(command)
    }

    async fn describe_server(
        &self,
        server: &LaunchedServer,
        host: &dyn Host,
        deadline: Deadline,
    ) -> Result<InstalledServer, SettingsError> {
        discovery::describe_server(server, host, deadline).await
    }

    async fn read_start_settings(
        &self,
        server: &LaunchedServer,
        _: &Path,
        host: &dyn Host,
        deadline: Deadline,
    ) -> Result<crate::discovery::start::StartReading, ErrorChain> {
        discovery::read_start_settings(server, host, deadline).await
    }

    async fn find_validator(
        &self,
        server: &LaunchedServer,
        host: &dyn Host,
        deadline: Deadline,
    ) -> Option<crate::discovery::validator::Validator> {
        validator::find_validator(server, host, deadline).await
    }

    fn guess_command(&self, is_file: bool) -> Option<&'static [&'static str]> {
        Some(if is_file { &["consul", "agent", "-config-file"] } else { &["consul", "agent", "-config-dir"] })
    }

    fn is_server_image(&self, image: &str, spec: &ContainerSpec) -> bool {
        image.contains("consul")
            && (spec.has_word(&["agent"])
                || spec.has_variable(&["CONSUL_AGENT_MODE", "CONSUL_BOOTSTRAP_EXPECT"]))
    }

    fn describe_container(&self, reader: &ServerReader<'_>) -> Result<ContainedServer, ErrorChain> {
        contained::describe_server(reader)
    }

    fn find_container_login(&self, reader: &ServerReader<'_>, server: &ContainedServer) -> ServerLogin {
        contained::find_login(reader, server)
    }
}
