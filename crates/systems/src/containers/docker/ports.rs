//! The way to a port of a container: its own address, or a published port.

use super::DockerCluster;
use super::container::Container;
use crate::dialer::FarEnd;
use crate::facts::{Trouble, TroubleKind};
use std::time::Duration;

const LOOPBACK: &str = "127.0.0.1";

/// How long the address of a container is tried alone. A bridge on the same machine answers at once.
const HEAD_START: Duration = Duration::from_millis(150);

/// A tunnel gives up by itself after 2 s.
const HEAD_START_OVER_SSH: Duration = Duration::from_secs(3);

#[derive(Debug)]
pub(super) enum PortAccess {
    /// Or the published port, if the address does not answer: Docker Desktop has the usual socket under WSL and on macOS.
    OwnAddress,
    /// The port is published on this host.
    Published(String),
}

impl DockerCluster {
    pub(super) async fn connect_to_port(
        &self,
        container: &Container,
        port: u16,
    ) -> Result<Box<dyn FarEnd>, Trouble> {
        let (own_ip, machine) = match &self.access {
            PortAccess::OwnAddress => (container.find_ip().map(|ip| ip.to_string()), LOOPBACK),
            PortAccess::Published(machine) => (None, machine.as_str()),
        };
        let published = match container.find_published(port) {
            Some(("" | "0.0.0.0" | "::", port)) => Some((machine, port)),
            other => other.filter(|(ip, _)| machine == LOOPBACK || !ip.starts_with("127.")),
        };
        match (own_ip, published) {
            (Some(ip), Some((host, published))) => {
                let head_start =
                    if self.engine.find_ssh().is_some() { HEAD_START_OVER_SSH } else { HEAD_START };
                connect_to_either(
                    self.engine.connect(&ip, port),
                    self.engine.connect(host, published),
                    head_start,
                )
                .await
            }
            (Some(ip), None) => self.engine.connect(&ip, port).await,
            (None, Some((host, published))) => self.engine.connect(host, published).await,
            (None, None) => Err(Trouble::new(
                TroubleKind::HostUnreachable,
                format!("the container {} does not publish port {port}", container.name()),
            )),
        }
    }
}

/// The error is always that of `own`. A refusal at the published port does not prove that the server is down: quorate may be in
/// a container itself.
async fn connect_to_either<T>(
    own: impl Future<Output = Result<T, Trouble>>,
    published: impl Future<Output = Result<T, Trouble>>,
    head_start: Duration,
) -> Result<T, Trouble> {
    tokio::pin!(own, published);
    let result = match tokio::time::timeout(head_start, &mut own).await {
        Ok(result) => result,
        Err(_) => tokio::select! {
            biased;
            result = &mut own => result,
            other = &mut published => return if other.is_ok() { other } else { own.await },
        },
    };
    match result {
        Err(trouble) if trouble.kind != TroubleKind::ConnectionRefused => {
            published.await.map_err(|_| trouble)
        }
        result => result,
    }
}
