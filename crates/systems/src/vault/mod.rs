//! Vault with its integrated storage: its client, its servers on machines and in containers, and its labs.

pub mod client;
mod contained;
pub(crate) mod discovery;
pub mod lab;
mod seal_service;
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

pub(crate) struct VaultSystem;

impl System for VaultSystem {
    fn open(&self, target: &Target) -> Result<Box<dyn Backend>, OpenError> {
        Ok(Box::new(client::Vault::open(target.clone())?))
    }

    fn open_locks(&self, _: &Target) -> Result<Box<dyn LockService>, OpenError> {
        Err(OpenError::Unsupported(
            "Vault has no locks: none of its keys ends with the session of a client. Take the lock in etcd, \
 ZooKeeper, Consul or Kubernetes",
        ))
    }

    fn discovery(&self) -> &dyn Discovery {
        self
    }

    fn lab(&self) -> &dyn LabServer {
        &lab::VaultServer
    }
}

#[async_trait(?Send)]
impl Discovery for VaultSystem {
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
        _: &dyn Host,
        _: Deadline,
    ) -> Option<crate::discovery::validator::Validator> {
        validator::find_validator(server)
    }

    fn guess_command(&self, _: bool) -> Option<&'static [&'static str]> {
        Some(&["vault", "server", "-config"])
    }

    fn is_server_image(&self, image: &str, spec: &ContainerSpec) -> bool {
        ["vault", "vault-enterprise", "openbao"].contains(&image) && spec.has_word(&["server"])
    }

    fn describe_container(&self, reader: &ServerReader<'_>) -> Result<ContainedServer, ErrorChain> {
        contained::describe_server(reader)
    }

    fn find_container_login(&self, reader: &ServerReader<'_>, server: &ContainedServer) -> ServerLogin {
        contained::find_login(reader, server)
    }
}
