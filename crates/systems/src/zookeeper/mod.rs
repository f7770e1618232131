//! ZooKeeper: its client, its servers on machines and in containers, its locks and its labs.

pub mod client;
mod contained;
mod discovery;
mod login_files;
pub mod lab;
mod lock;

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

pub(crate) struct ZookeeperSystem;

impl System for ZookeeperSystem {
    fn open(&self, target: &Target) -> Result<Box<dyn Backend>, OpenError> {
        Ok(Box::new(client::Zookeeper::open(target.clone())?))
    }

    fn open_locks(&self, target: &Target) -> Result<Box<dyn LockService>, OpenError> {
        Ok(Box::new(lock::ZookeeperLocks::open(target)?))
    }

    fn discovery(&self) -> &dyn Discovery {
        self
    }

    fn lab(&self) -> &dyn LabServer {
        &lab::ZookeeperServer
    }
}

#[async_trait(?Send)]
impl Discovery for ZookeeperSystem {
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
        data_dir: &Path,
        host: &dyn Host,
        deadline: Deadline,
    ) -> Result<crate::discovery::start::StartReading, ErrorChain> {
        discovery::read_start_settings(server, data_dir, host, deadline).await
    }

    fn guess_command(&self, is_file: bool) -> Option<&'static [&'static str]> {
        const WORDS: &[&str] = &["java", client::parse::SERVER_CLASSES[0]];
        is_file.then_some(WORDS)
    }

    fn is_server_image(&self, image: &str, spec: &ContainerSpec) -> bool {
        image.contains("zookeeper")
            && !spec.has_word(&["zkCli.sh"])
            && (spec.runs_own_program() || spec.has_port(2181) || spec.has_port(3888))
            || spec.has_port(2888) && spec.has_port(3888)
    }

    fn describe_container(&self, reader: &ServerReader<'_>) -> Result<ContainedServer, ErrorChain> {
        Ok(contained::describe_server(reader))
    }

    fn find_container_login(&self, reader: &ServerReader<'_>, server: &ContainedServer) -> ServerLogin {
        contained::find_login(reader, server)
    }
}
