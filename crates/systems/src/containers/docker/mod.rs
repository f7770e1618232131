//! Clusters in containers of Docker or podman.

mod boot;
mod container;
mod discover;
mod engine;
mod hold;
mod obstacles;
mod ports;
mod units;

pub use discover::{DockerSearch, find_clusters};

use super::LOG_LINES;
use crate::consent::Consent;
use crate::deadline::Deadline;
use crate::dialer::{FarEnd, Network};
use crate::discovery::contained::ContainedServer;
use crate::error::{ErrorChain, ErrorContext, format_err};
use crate::facts::{
    ContainerLook, MemberMachine, Observed, PodObstacle, ServerActivity, ServerContainer, ServiceRuns,
    Trouble, TroubleKind, Workload, is_among_hosts,
};
use crate::host::CommandOutput;
use crate::service::{LogSource, LogTail};
use crate::target::{ContainerInstance, ContainerLimits, Platform};
use async_trait::async_trait;
use container::Container;
use engine::Engine;
use ports::PortAccess;
use std::collections::BTreeMap;
use std::fs::File;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// The containers are not read again within this time.
const FRESH_FOR: Duration = Duration::from_secs(2);

const LIST_TIMEOUT: Duration = Duration::from_secs(5);

/// The engine passes on the server's standard error as its own, so its warnings are switched off.
const READ_LOG: &str = r#""$1" --log-level=error logs --tail "$2" "$3" 2>&1 | tail -c 524288"#;
const COPY_LOG: &str =
    r#""$1" --log-level=error logs --timestamps --since "$2" "$3" 2>&1 | tail -c 67108864"#;

struct MemberContainer {
    container: Container,
    server: ContainedServer,
}

struct DockerCluster {
    engine: Arc<Engine>,
    place: String,
    access: PortAccess,
    members: Mutex<Arc<Vec<MemberContainer>>>,
    fresh_until: tokio::sync::Mutex<Deadline>,
    /// Read once for all members of a restart, whose checks share one deadline.
    units: tokio::sync::OnceCell<Vec<units::EngineUnit>>,
}

/// The containers have secrets.
impl std::fmt::Debug for DockerCluster {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("DockerCluster").field(&self.place).finish()
    }
}

/// `None` if no container, or more than one, has this name.
fn find_member<'a>(members: &'a [MemberContainer], host: &str) -> Option<&'a MemberContainer> {
    let mut found = members.iter().filter(|member| is_among_hosts(&member.container.list_hosts(), host));
    found.next().filter(|_| found.next().is_none())
}

impl DockerCluster {
    fn list_members(&self) -> Arc<Vec<MemberContainer>> {
        self.members.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// The last list, if the engine gives no new one.
    async fn refresh_members(&self) -> Arc<Vec<MemberContainer>> {
        let mut fresh_until = self.fresh_until.lock().await;
        if fresh_until.remaining().is_zero() {
            if let Ok(listing) = self.engine.list_containers(Deadline::after(LIST_TIMEOUT)).await {
                let mut now: Vec<Container> = listing.containers.into_iter().map(Container).collect();
                let renew = |old: &MemberContainer| {
                    let name = old.container.name();
                    let found = now.iter().position(|one| one.name() == name).map(|at| now.swap_remove(at));
                    let removed =
                        || Container(serde_json::json!({ "Name": name, "State": { "Status": "removed" } }));
                    MemberContainer { container: found.unwrap_or_else(removed), server: old.server.clone() }
                };
                let members = self.list_members().iter().map(renew).collect();
                *self.members.lock().unwrap_or_else(PoisonError::into_inner) = Arc::new(members);
            }
            *fresh_until = Deadline::after(FRESH_FOR);
        }
        self.list_members()
    }
}

#[async_trait]
impl Network for DockerCluster {
    fn find_ip(&self, host: &str) -> Option<IpAddr> {
        find_member(&self.list_members(), host)
            .and_then(|member| member.container.find_ip())
            .or(host.parse().ok())
    }

    /// Any other address is that of a published port, or of a member on another machine.
    async fn connect(&self, host: &str, port: u16, _: bool) -> Result<Box<dyn FarEnd>, Trouble> {
        let members = self.refresh_members().await;
        let found = find_member(&members, host).map(|member| &member.container);
        let Some(container) = found.filter(|container| !container.has_network_of_host()) else {
            return self.engine.connect(host, port).await;
        };
        let name = container.name();
        if container.read_activity() != ServerActivity::Running {
            return Err(Trouble::new(
                TroubleKind::ConnectionRefused,
                format!("the container {name} is {}", container.state()),
            ));
        }
        self.connect_to_port(container, port).await
    }
}

#[async_trait]
impl Platform for DockerCluster {
    fn describe(&self) -> Workload {
        let describe = |MemberContainer { container, server }: &MemberContainer| ServerContainer {
            name: container.name().to_owned(),
            member_name: server.name.clone(),
            hosts: container.list_hosts(),
            zone: Observed::Known(None),
            storage: container.find_storage(&server.dirs),
            ..ServerContainer::default()
        };
        Workload {
            place: self.place.clone(),
            containers: self.list_members().iter().map(describe).collect(),
            stateful_set: None,
        }
    }

    fn find_dirs(&self, container: &str) -> Vec<std::path::PathBuf> {
        let members = self.list_members();
        members
            .iter()
            .find(|member| member.container.name() == container)
            .map(|member| member.server.dirs.clone())
            .unwrap_or_default()
    }

    fn bootstraps_alone(&self, container: &str) -> Option<bool> {
        self.list_members()
            .iter()
            .find(|member| member.container.name() == container)?
            .server
            .bootstraps_alone
    }

    fn find_variables(&self, container: &str) -> Option<BTreeMap<String, String>> {
        self.list_members()
            .iter()
            .find(|member| member.container.name() == container)?
            .server
            .variables
            .clone()
    }

    async fn look(
        &self,
        name: &str,
        deadline: Deadline,
    ) -> Result<(MemberMachine, Vec<LogTail>), ErrorChain> {
        let members = self.refresh_members().await;
        let MemberContainer { container, server } =
            members.iter().find(|member| member.container.name() == name).context("its container is gone")?;
        let command = |verb: &str| self.engine.format_command(&[verb, name]);
        let log = self
            .engine
            .run(&["sh", "-c", READ_LOG, "sh", self.engine.program, LOG_LINES, name], None, deadline)
            .await;
        let log = log.map(|output| LogTail {
            command: self.engine.format_command(&["logs", "--tail=50", name]),
            text: output.stdout,
            source: LogSource::Container,
        });
        let obstacle = match container.find_start_error() {
            Some(why) => Some((PodObstacle::Settings, why.to_owned())),
            None => (container.state() == "paused").then(|| (PodObstacle::Paused, command("unpause"))),
        };
        let settings = container
            .find_compose_file()
            .map_or_else(|| format!("the settings of the container {name}"), str::to_owned);
        let service = ServiceRuns {
            name: format!("the container {name}"),
            restarts: container.count_restarts(),
            ending: container.read_ending(),
            start_line: Some(command("start")),
            stop_line: Some(command("stop")),
            definition: Some(settings.clone()),
            ..ServiceRuns::default()
        };
        let machine = MemberMachine {
            activity: Observed::Known(container.read_activity()),
            service: Some(service),
            log: Observed::unknown(log.as_ref().err().map(ErrorChain::to_string).unwrap_or_default()),
            settings: Some(settings),
            data_dir: server.dirs.first().map(|dir| dir.display().to_string()),
            disk: Observed::unknown("it is in a container"),
            container: Some(ContainerLook {
                name: name.to_owned(),
                obstacle,
                has_never_run: ["created", "configured"].contains(&container.state()),
                describe_command: command("inspect"),
            }),
            ..MemberMachine::default()
        };
        Ok((machine, log.into_iter().collect()))
    }

    async fn run_read_only(
        &self,
        container: &str,
        argv: &[&str],
        into: Option<&File>,
        deadline: Deadline,
    ) -> Result<CommandOutput, ErrorChain> {
        self.engine.run(&[&[self.engine.program, "exec", container], argv].concat(), into, deadline).await
    }

    async fn copy_log(
        &self,
        name: &str,
        span: Duration,
        into: &File,
        deadline: Deadline,
    ) -> Result<(), ErrorChain> {
        let span = format!("{}s", span.as_secs());
        self.engine
            .run(&["sh", "-c", COPY_LOG, "sh", self.engine.program, &span, name], Some(into), deadline)
            .await
            .map(drop)
    }

    fn find_limits(&self, name: &str) -> ContainerLimits {
        let members = self.list_members();
        let own = members.iter().find(|member| member.container.name() == name);
        let read = |key: &str| own?.container.0["HostConfig"][key].as_u64().filter(|number| *number > 0);
        let by_quota = || Some(read("CpuQuota")? as f64 / read("CpuPeriod").unwrap_or(100_000) as f64);
        ContainerLimits {
            memory_bytes: read("Memory"),
            cpu_cores: read("NanoCpus").map(|nanos| nanos as f64 / 1e9).or_else(by_quota),
        }
    }

    async fn name_address(&self, address: IpAddr, deadline: Deadline) -> Option<String> {
        let mut all = self.engine.list_containers(deadline).await.ok()?.containers.into_iter().map(Container);
        all.find(|one| one.list_hosts().contains(&address.to_string())).map(|one| one.name().to_owned())
    }

    async fn read_instance(&self, name: &str, deadline: Deadline) -> Result<ContainerInstance, ErrorChain> {
        let all = self.engine.list_containers(deadline).await?.containers.into_iter().map(Container);
        let container = all
            .into_iter()
            .find(|one| one.name() == name)
            .with_context(|| format!("the container {name} is gone"))?;
        let is_running = container.read_activity() == ServerActivity::Running;
        Ok(ContainerInstance {
            id: container.read_start().to_owned(),
            is_running,
            is_ready: is_running,
            has_failed: !is_running,
            state: container.state().to_owned(),
        })
    }

    async fn check_restart(&self, name: &str, deadline: Deadline) -> Result<(), ErrorChain> {
        let members = self.refresh_members().await;
        let member =
            members.iter().find(|member| member.container.name() == name).context("its container is gone")?;
        let units = self.units.get_or_try_init(|| units::list_units(&self.engine, deadline)).await?;
        let found = obstacles::list_obstacles(&member.container, units);
        match found.iter().find(|obstacle| obstacle.forbids_restart) {
            Some(obstacle) => Err(format_err!("it {}. {}", obstacle.why, obstacle.instead)),
            None => Ok(()),
        }
    }

    async fn restart(
        &self,
        _: &Consent,
        name: &str,
        instance: &str,
        deadline: Deadline,
    ) -> Result<Option<String>, ErrorChain> {
        if self.read_instance(name, deadline).await?.id != instance {
            return Ok(None);
        }
        let output = self.engine.run(&[self.engine.program, "restart", name], None, deadline).await?;
        *self.fresh_until.lock().await = Deadline::after(Duration::ZERO);
        if output.code == 0 { Ok(None) } else { Err(ErrorChain::msg(output.messages())) }
    }

    fn restart_command(&self, name: &str) -> Vec<String> {
        self.engine.name_command(&["restart", name])
    }
}
